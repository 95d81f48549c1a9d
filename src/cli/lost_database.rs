//! `holdall database remove --lost`: shows what a lost database takes with it, and makes sure that it is lost.

use anyhow::ensure;

use super::confirmation::ConfirmationArgs;
use super::confirmation::DryRunEnd;
use super::human;
use super::terminal::say;
use holdall_core::s3::date;
use holdall_engines::meta::Databases;
use holdall_store::recovery::Recovery as _;
use holdall_store::recovery::lost_database;
use holdall_store::recovery::lost_database::LostBuckets;
use holdall_store::store::Store;
use holdall_store::store::records::BucketFiles;

/// The command with its options.
pub(super) struct LostRemoval<'a> {
    pub(super) store: &'a Store,
    pub(super) databases: &'a Databases,
    pub(super) name: &'a str,
    pub(super) gives_up: bool,
    pub(super) confirmation: ConfirmationArgs,
}

impl LostRemoval<'_> {
    pub(super) async fn run(self) -> anyhow::Result<()> {
        let Self { store, databases, name, .. } = self;
        let database = databases.lost(name).await?;
        if database.is_in_use() {
            let is_lost = |bucket| database.has(bucket);
            let lost = lost_database::lost_buckets(store, &is_lost).await?;
            self.ask(&lost).await?;
            self.check_servers(&lost).await?;
            let now = lost_database::lost_buckets(store, &is_lost).await?;
            ensure!(
                databases.lost(name).await? == database && now.buckets == lost.buckets,
                "buckets have moved or changed meanwhile, so nothing was given up"
            );
            lost_database::give_up(store, &lost, &is_lost).await?;
        }
        ensure!(!self.confirmation.dry_run, DryRunEnd);
        Ok(databases.remove_lost(database).await?)
    }

    async fn ask(&self, lost: &LostBuckets) -> anyhow::Result<()> {
        let (name, buckets) = (self.name, human::count(lost.buckets.len() as u64, "bucket", "buckets"));
        ensure!(
            self.gives_up,
            "the database {name} has {buckets}, so it must be restored, or removed with --give-up-buckets (docs/guides/databases.md)"
        );

        self.show(lost).await?;
        self.confirmation.require(
            "give up",
            &format!(
                "This gives up {buckets} with all objects, shares and links, and the trash of this database. It cannot return afterwards."
            ),
        )
    }

    /// Prints the loss, its cause, and the last backup of each target. Later backups lack the buckets.
    async fn show(&self, lost: &LostBuckets) -> anyhow::Result<()> {
        for bucket in &lost.buckets {
            let team = bucket.shared::<BucketFiles>()?.and_then(|files| files.team.clone());
            let team = team.map(|team| format!(", the team folder {team:?}")).unwrap_or_default();
            say!("bucket  {}{team}, created {}", bucket.name, date::iso(bucket.created));
        }
        for share in &lost.shares {
            let (kind, right) = (
                if share.is_group { "group" } else { "user" },
                if share.may_change { "change" } else { "read" },
            );
            say!("share   {}/{}: the {kind} {} may {right}", share.bucket, share.key, share.recipient);
        }
        let failures = self.databases.summaries().into_iter().filter_map(|summary| summary.state.failure);
        failures.chain(self.databases.unfinished_move()).for_each(|problem| say!("error   {problem}"));
        let plans = self.store.backups().plans().await?;
        let backups =
            Vec::from_iter(plans.iter().filter_map(|plan| Some((&plan.name, &plan.last.as_ref()?.id))));
        say!(
            "{}",
            if backups.is_empty() {
                "The deployment knows no backup."
            } else {
                "To bring back a bucket that is older than the backup:"
            }
        );
        backups
            .iter()
            .for_each(|(target, id)| say!("  holdall backup restore {target} --id {id} --bucket NAME"));
        Ok(())
    }

    /// Requires that the servers cannot use the database either. This command may just have a wrong URL.
    /// None may serve sync clients while their folders are gone.
    async fn check_servers(&self, lost: &LostBuckets) -> anyhow::Result<()> {
        let (name, engines) = (self.name, self.store.engines());
        let using = engines.await_servers(name, false).await?.join(", ");
        ensure!(
            using.is_empty(),
            "these servers still use the database {name}, so check the settings of this command: {using}"
        );
        let running = Vec::from_iter(
            engines
                .servers()
                .await?
                .into_iter()
                .filter(|server| server.is_running)
                .filter_map(|server| server.description),
        );
        let syncing = Vec::from_iter(
            running.iter().filter(|server| server.has_webdav).map(|server| server.name.as_str()),
        )
        .join(", ");
        ensure!(
            lost.shares.is_empty() || syncing.is_empty(),
            "nothing was given up: sync clients would delete their copies of these shares, which may be the last ones. Restart these \
             servers with webdav.address set to off (docs/guides/databases.md): {syncing}"
        );
        ensure!(
            !running.is_empty(),
            "no running server confirms the loss; start one. If it refuses a new, empty database {name}, drop that first"
        );
        Ok(())
    }
}
