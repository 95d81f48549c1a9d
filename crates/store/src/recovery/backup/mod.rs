//! Backups of a running deployment, as of one moment, in a folder or in a bucket of another server.
//!
//! ```text
//!   copy new parts ─▶ snapshot ─▶ rows that the last backup lacks, and their parts ─▶ manifest ─▶ delete old backups
//! ```
//!
//! `target`, `repository` and `description` are the files, `catalog` and `segments` the rows in them, and `parts` and `archived` the part files. `create`,
//! `prune`, `verify`, `restore_all` and `restore_bucket` are the operations. `admission` and `retention` decide which backups are
//! made and kept, and `watch` examines the targets in between. This file has the plans, which the job `backup` follows. `docs/internals/format.md` describes the bytes.
//!
//! Invariants:
//! - The manifest is written last. A backup without it does not exist, and one with it has all files but those that it names as omitted.
//! - Files never change, and each has a checksum that includes its name. A file that fails it is never used.
//! - A file is deleted only after every manifest that names it.

mod admission;
pub(super) mod archived;
pub(crate) mod catalog;
mod create;
mod damage;
mod description;
mod disks;
mod locks;
pub(super) mod parts;
mod prune;
pub mod repository;
mod restore_all;
mod restore_bucket;
mod retention;
mod segments;
mod spans;
pub mod target;
mod tombstones;
pub mod verify;
pub mod watch;

use std::time::Duration;

use zeroize::Zeroizing;

use crate::base::Timestamp;
use crate::meta::keys::recovery;
use crate::meta::records::BackupPlan;
use crate::meta::transfer;
use crate::recovery::RecoveryError;
use crate::recovery::backup::repository::Repository;
use crate::recovery::backup::target::BackupTarget;
use crate::recovery::backup::target::TargetFiles;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::RecoveryKeys;
use crate::store::Store;
use crate::store::Throttle;
use crate::sys::failpoint::failpoint;

/// Maximum number of targets. Each has a row, and two series in the metrics.
const PLANS_MAX: usize = 32;

/// Operations on backups.
#[derive(Clone, Copy)]
pub struct Backups<'a> {
    pub(in crate::recovery) store: &'a Store,
}

/// The options of `holdall backup create`. A schedule that is not given stays as it is.
#[derive(Debug, Clone, Copy, Default)]
pub struct BackupOptions {
    pub every: Option<Duration>,
    pub keep: Option<u32>,
    /// Numbers of hours, days, weeks and months with a backup that stays.
    pub periods: [Option<u32>; 4],
    pub reads_back: bool,
    pub includes_archived: Option<bool>,
    /// `true` if the target may have backups of another deployment or of a later state, or may have lost all.
    pub takes_over: bool,
    /// `true` if the operator has checked that the pool of the target has all the disks that it should have.
    pub confirms_disks: bool,
}

impl Backups<'_> {
    /// Returns the plans of all targets.
    pub async fn plans(self) -> Result<Vec<BackupPlan>, Error> {
        let rows =
            self.store.metadata.scan::<BackupPlan>(recovery::backup_plan(""), None, PLANS_MAX * 2).await?;
        Ok(rows.into_iter().map(|(_, row)| row.record).collect())
    }

    /// Prepares a target, and asks the job for a backup to it. Only this creates a repository, so a schedule never writes to
    /// the mount point of a disk that is away.
    pub async fn request(
        self,
        target: &BackupTarget,
        options: BackupOptions,
    ) -> Result<BackupPlan, RecoveryError> {
        let (name, plans) = (&target.location, self.plans().await?);
        let known = plans.iter().find(|plan| plan.name == *name);
        let is_known = known.is_some();
        if plans.len() >= PLANS_MAX && !is_known {
            return refuse(format!(
                "there are {PLANS_MAX} targets already; remove one with `holdall backup remove`"
            ));
        }
        let files = TargetFiles::new(target, self.store.machine().clock)?;
        // An interrupted take-over leaves a plan that has not examined its target.
        let is_new = known.is_none_or(|plan| plan.repository.is_empty() && plan.last.is_none());
        let doubt = if is_new { files.doubt_about_earlier_backups().await? } else { None };
        let repository = self.claim_target(target, known, options).await;
        if let (Err(_), Some(plan)) = (&repository, known) {
            self.record_broken_target(plan).await?;
        }
        let repository = repository?;
        let had_archived = (!is_known || options.takes_over)
            && repository.newest_sound_manifest().await?.origin.includes_archived;
        let (sealed, now) = (self.seal(target)?, self.store.clock.now());
        let confirmed = if options.confirms_disks { Some(files.present_pool().await?) } else { None };
        let change = |old: Option<BackupPlan>| {
            let mut old = old.unwrap_or_else(|| BackupPlan { created: now, ..BackupPlan::default() });
            old.unconfirmed = doubt.clone().or(old.unconfirmed);
            if let Some(confirmed) = confirmed.clone() {
                old = BackupPlan { confirms_disks: true, ..with_pool_of(old, confirmed) };
            }
            Some(BackupPlan {
                name: name.clone(),
                target: sealed.clone(),
                every: options.every.or(old.every),
                keep: options.keep.or(old.keep),
                periods: std::array::from_fn(|kind| options.periods[kind].unwrap_or(old.periods[kind])),
                reads_back: options.reads_back,
                includes_archived: options.includes_archived.unwrap_or(old.includes_archived || had_archived),
                verified: old.verified.filter(|_| old.repository == repository.salt),
                requested: Some(now),
                repository: repository.salt.clone(),
                locks: old.locks.filter(|_| old.repository == repository.salt),
                failure: None,
                ..old
            })
        };
        self.change(name, change).await?.ok_or_else(|| RecoveryError::Unknown(name.clone()))
    }

    /// Deletes a plan. The backups stay, and so does their archived content unless `releases_archive`.
    pub async fn forget(self, id: &str, releases_archive: bool) -> Result<(), RecoveryError> {
        let row = recovery::backup_plan(id);
        let plan = self.store.metadata.get::<BackupPlan>(&row).await?;
        if let Some(plan) = plan.as_ref().filter(|_| !releases_archive) {
            self.complete_span(&plan.record).await?;
        }
        match (plan, releases_archive && self.forget_spans(id).await?) {
            (Some(plan), _) => Ok(self.change(&plan.record.name, |_| None).await.map(drop)?),
            (None, true) => Ok(()),
            (None, false) => {
                Err(RecoveryError::Unknown("the server makes no backups to this target".to_owned()))
            }
        }
    }

    /// Withdraws the confirmations whose backups have not been made. A disk may have been unmounted while the server was stopped.
    pub async fn withdraw_confirmations(self) -> Result<(), Error> {
        for plan in self.plans().await?.iter().filter(|plan| plan.confirms_disks) {
            self.change(&plan.name, |plan| Some(BackupPlan { confirms_disks: false, ..plan? })).await?;
        }
        Ok(())
    }

    /// Makes the next backup of a plan, deletes old ones, and records the result in the plan.
    pub async fn run<P: Throttle>(self, plan: &BackupPlan, throttle: &P) -> Result<(), Error> {
        let mut after = BackupPlan { failure: None, ..plan.clone() };
        if let Err(error) = self.attempt(&mut after, throttle).await {
            after.failure = Some((self.store.clock.now(), error.to_string()));
        }
        match after.error() {
            Some(reason) => tracing::warn!(target = plan.name, reason, "a backup has failed"),
            None => tracing::info!(target = plan.name, "a backup is complete"),
        }
        let record = |now: Option<BackupPlan>| {
            let (mut now, after) = (now?, after.clone());
            // A request that came during the backup wants a later moment.
            now.requested.take_if(|requested| Some(*requested) == plan.requested);
            now.begins_branch &= after.begins_branch || !plan.begins_branch;
            now.has_damage &= after.has_damage || !plan.has_damage;
            now.confirms_disks &= now.requested.is_some();
            // That request may have confirmed other disks.
            let now = if now.confirms_disks { now } else { with_pool_of(now, after.clone()) };
            let BackupPlan {
                last, failure, omission, locks, verified, hazard, finding, last_repository, ..
            } = after;
            Some(BackupPlan {
                last,
                failure,
                omission,
                locks,
                verified,
                hazard,
                finding,
                last_repository,
                ..now
            })
        };
        self.change(&plan.name, record).await.map(drop)
    }

    /// Does the steps of a backup, and writes their results into the plan.
    async fn attempt<P: Throttle>(self, plan: &mut BackupPlan, throttle: &P) -> Result<(), RecoveryError> {
        let (mut repository, origin) = self.admit(plan).await?;
        repository.witnesses = repository.files.begin_on_pool(plan).await?;
        // This makes room in a full target. Its failure must not prevent a backup.
        let collected = repository.collect_garbage(plan, self.store).await;
        if collected.is_ok() {
            repository.files.delete_tombstones(plan).await?;
        }
        repository.renew_description().await?;
        let was_damaged = repository.begin_repair(plan).await?;
        if was_damaged {
            repository.remove_damaged_files().await?;
        }
        let created = self.create(&repository, origin, throttle).await;
        disks::keep_witnesses(plan, repository.witnesses.as_deref());
        if created.is_err() && repository.witnesses.is_some() {
            // A lost disk explains any other error.
            repository.files.check_pool(plan).await?;
        }
        let manifest = match (created, collected) {
            (Err(error), Err(cause)) if target::is_full(&error) => {
                return refuse(format!(
                    "the target is full, and its unused files cannot be deleted: {cause}"
                ));
            }
            (Err(error), _) if target::is_full(&error) => {
                // The next attempt may no longer need what this one has written.
                let _ = repository.note_garbage().await;
                return refuse(format!("{error}; `holdall backup delete` makes room"));
            }
            (created, _) => created?,
        };
        (plan.begins_branch, plan.finding) = (false, None);
        let time = manifest.summary.time;
        // Older backups stay while the new one is damaged.
        if was_damaged || plan.is_verification_due(time) {
            plan.verified = None;
            repository.verify_and_remove(&manifest.summary.id).await?;
            plan.verified = Some(time);
        }
        if was_damaged {
            repository.end_repair().await?;
        }
        plan.finding = repository.recorded_damage().await?.map(watch::with_remedy);
        repository.files.end_on_pool(plan).await?;
        plan.last_repository.clone_from(&repository.salt);
        plan.hazard = self.hazard_of(&repository.files).await?;
        (plan.omission, plan.last) =
            (self.describe_omission(&manifest).await?, Some(manifest.summary.clone()));
        if let Some(reason) = plan.unconfirmed.clone() {
            add_omission(
                plan,
                format!("the backup was written, but no old one is deleted, because {reason}"),
            );
        }
        let pruned = self.expire(&repository, plan).await;
        plan.pooled = repository.files.pooled_backups().await?;
        extend_locks(&repository, plan, &manifest.summary.id).await;
        Ok(self.narrow_span(&repository, pruned?).await?)
    }

    /// Deletes old backups, and then their files. Returns the time of [`Repository::prune`].
    async fn expire(self, repository: &Repository, plan: &BackupPlan) -> Result<Timestamp, String> {
        let pruned = repository.prune(plan, self.store).await;
        let oldest = pruned.map_err(|error| format!("old backups were not deleted: {error}"))?;
        if plan.unconfirmed.is_none() {
            failpoint!("store::backup::before_unlink");
            repository.collect_garbage(plan, self.store).await.map_err(|error| {
                let is_damage = matches!(error, RecoveryError::Damaged { .. });
                let advice = "; find the damaged backup with `holdall backup verify --id`, and remove it with `holdall backup delete`";
                format!("the space of deleted backups was not freed: {error}{}", if is_damage { advice } else { "" })
            })?;
        }
        Ok(oldest)
    }

    /// Opens the repository of a plan.
    pub(in crate::recovery) async fn open(self, plan: &BackupPlan) -> Result<Repository, RecoveryError> {
        let target = self.unseal(&plan.target)?;
        TargetFiles::new(&target, self.store.machine().clock)?.check_pool(plan).await?;
        let repository = Repository::open(&target, &self.store.machine()).await?;
        Ok(repository.reading_back(plan.reads_back))
    }

    /// Replaces or deletes a plan.
    async fn change(
        self,
        name: &str,
        change: impl Fn(Option<BackupPlan>) -> Option<BackupPlan>,
    ) -> Result<Option<BackupPlan>, Error> {
        let row = recovery::backup_plan(&BackupPlan::id_of(name));
        loop {
            let old = self.store.metadata.get::<BackupPlan>(&row).await?;
            let revision = old.as_ref().map(|old| old.revision);
            let new = change(old.map(|old| old.record));
            let is_written = match &new {
                Some(new) => self.store.replace_row(row.clone(), revision, new).await?,
                None => self.store.delete_row(row.clone(), revision).await?,
            };
            if is_written {
                return Ok(new);
            }
        }
    }

    async fn deployment(self) -> Result<String, Error> {
        Ok(hex::encode(self.store.engines().deployment_id().await?.unwrap_or_default()))
    }

    fn seal(self, target: &BackupTarget) -> Result<Vec<u8>, Error> {
        let plain = Zeroizing::new(transfer::encode(target));
        Ok(self.store.recovery_keys()?.sealing.seal(
            &plain,
            RecoveryKeys::PURPOSE,
            self.store.entropy.as_ref(),
        ))
    }

    fn unseal(self, sealed: &[u8]) -> Result<BackupTarget, RecoveryError> {
        let plain = self.store.recovery_keys()?.sealing.open(sealed, RecoveryKeys::PURPOSE).ok();
        let target = plain.and_then(|plain| transfer::decode(&plain));
        target
            .map_or_else(|| refuse("its keys were sealed with another master key; run the command again"), Ok)
    }
}

/// Extends the object locks after the backup `id`, and writes the result into the plan.
async fn extend_locks(repository: &Repository, plan: &mut BackupPlan, id: &str) {
    match repository.extend_locks(id, plan.locks).await {
        Ok(None) if plan.locks.is_some() && plan.requested.is_none() => {
            let unlocked = "the backup was written, but the target no longer locks new files; `holdall backup create` accepts that";
            plan.omission.get_or_insert_with(|| unlocked.to_owned());
        }
        Ok(locks) => plan.locks = locks,
        Err(error) => {
            let unlocked = format!(
                "the backup was written, but its object locks were not extended, which needs s3:ListBucketVersions and s3:PutObjectRetention: {error}"
            );
            add_omission(plan, unlocked);
        }
    }
}

/// Returns a plan with the knowledge that another one has of the pool.
fn with_pool_of(plan: BackupPlan, other: BackupPlan) -> BackupPlan {
    let BackupPlan { disks, pooled, unconfirmed, witnesses, .. } = other;
    BackupPlan { disks, pooled, unconfirmed, witnesses, ..plan }
}

fn add_omission(plan: &mut BackupPlan, omission: String) {
    plan.omission =
        plan.omission.take().into_iter().chain([omission]).reduce(|one, other| format!("{one}; {other}"));
}

#[cfg(test)]
mod faults_tests;
#[cfg(test)]
mod tests;
