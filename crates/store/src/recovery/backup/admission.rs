//! Refuses backups that would protect nothing, or that would push out better ones.

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;

use super::BackupOptions;
use super::Backups;
use super::catalog::BackupManifest;
use super::catalog::BackupOrigin;
use super::parts::PARALLEL;
use super::repository::Repository;
use super::target::BackupTarget;
use super::target::TargetFiles;
use crate::meta::records::BackupPlan;
use crate::meta::records::HoldCause;
use crate::meta::records::SiteRole;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::fence::Fence;
use crate::recovery::refuse;
use crate::s3::name::ObjectKey;
use crate::store::Error;
use crate::sys::disk;
use crate::sys::disk::Medium;
use crate::sys::disk::StorageHazard;
use crate::sys::disk::resolve_links;
use crate::sys::timer;

/// Time for which the start of a server waits for its backup targets.
const CHECK_TIME_MAX: Duration = Duration::from_secs(5);

impl Backups<'_> {
    /// Opens or creates the repository that an operator has named, and makes this deployment its writer. `known` is the plan
    /// that the server has for the target.
    pub(super) async fn claim_target(
        self,
        target: &BackupTarget,
        known: Option<&BackupPlan>,
        BackupOptions { takes_over, confirms_disks, .. }: BackupOptions,
    ) -> Result<Repository, RecoveryError> {
        let machine = self.store.machine();
        let files = TargetFiles::new(target, self.store.machine().clock)?;
        files.check_mount_point().await?;
        self.check_outside(target).await?;
        self.check_writable(target).await?;
        files.check_single().await?;
        if let Some(plan) = known.filter(|_| !confirms_disks) {
            files.check_pool(plan).await?;
            files.check_backups(plan).await?;
        }
        let repository = match Repository::open(target, &machine).await {
            Err(RecoveryError::Unknown(missing)) if known.is_some() && !takes_over => {
                return refuse(format!(
                    "{missing} This deployment has used the target before, and all its servers must see the same one. If it is a new \
                     disk, add --take-over"
                ));
            }
            Err(RecoveryError::Unknown(_)) => Repository::open_or_create(target, &machine).await?,
            opened => opened?,
        };
        repository.claim(&self.deployment().await?, takes_over).await?;
        if takes_over {
            self.take_over(target, &repository).await?;
        }
        Ok(repository)
    }

    /// Records a failure in a plan if its next backup would fail too. A request can also fail through a mistake in itself.
    pub(super) async fn record_broken_target(self, plan: &BackupPlan) -> Result<(), Error> {
        let usable = async {
            self.check_writable(&self.unseal(&plan.target)?).await?;
            self.open(plan).await?.files.check_backups(plan).await
        };
        let Err(error) = usable.await else { return Ok(()) };
        let failure = Some((self.store.clock.now(), error.to_string()));
        self.change(&plan.name, |plan| Some(BackupPlan { failure: failure.clone(), ..plan? })).await.map(drop)
    }

    /// Adopts the fencing token of the newest backup in a repository, if that is from another branch of history.
    async fn take_over(self, target: &BackupTarget, repository: &Repository) -> Result<(), RecoveryError> {
        let (name, seen) = (&target.location, repository.newest_sound_manifest().await?.origin.token);
        let fence = Fence::of(self.store, &repository.salt).await?;
        if !fence.token.includes(seen) {
            // The plan comes first: once the tokens agree, a repeated command cannot tell that the branches differ.
            let (target, created) = (self.seal(target)?, self.store.clock.now());
            let new = BackupPlan { name: name.clone(), target, created, ..BackupPlan::default() };
            self.change(name, |old| {
                Some(BackupPlan { begins_branch: true, ..old.unwrap_or_else(|| new.clone()) })
            })
            .await?;
            fence.replace(self.store, seen).await?;
        }
        self.store.holds().lift(|cause| *cause == HoldCause::Outdated(name.clone())).await?;
        Ok(())
    }

    /// Opens the repository of a plan for its next backup, and commits the fencing token of that.
    pub(super) async fn admit(self, plan: &BackupPlan) -> Result<(Repository, BackupOrigin), RecoveryError> {
        if self.store.role().is_retired() {
            return refuse("this site is retired; make backups on the site that has taken over");
        }
        if self
            .store
            .sites()
            .site_status()
            .await?
            .is_some_and(|site| site.state.role == SiteRole::Standby && !site.is_complete)
        {
            return refuse("this standby has not received all data yet; wait for `holdall site status`");
        }
        let (repository, deployment) = (self.open(plan).await?, self.deployment().await?);
        // A schedule may find one of several disks that take turns.
        if plan.requested.is_some() && !plan.repository.is_empty() && plan.repository != repository.salt {
            return refuse(
                "the server that makes backups sees another folder at this path; all servers must see the same one",
            );
        }
        repository.check_owner(&deployment).await?;
        let (fence, newest) = self.check_token(&repository).await?;
        // An old snapshot misses backups too, but must get its hold first.
        repository.files.check_backups(plan).await?;
        let is_repetition = plan.requested.is_none()
            && plan.every.is_some_and(|every| self.store.now().distance(newest.interval()) < every);
        // Without commits, the plan cannot record a backup and stays due. One backup for each request or interval is enough.
        if is_repetition || plan.requested.is_some_and(|requested| requested <= newest.summary.time) {
            self.store.health().check_majority()?;
        }
        // The last backup can be on another disk that began as a copy of this one.
        let is_elsewhere = plan.last.as_ref().is_some_and(|last| last.id != newest.summary.id);
        let accepted = if is_elsewhere { fence.token } else { newest.origin.token };
        let (token, repeats) =
            (fence.advance(self.store, accepted).await?, is_repetition.then(|| newest.interval()));
        let branch = newest
            .origin
            .branch
            .saturating_add(plan.begins_branch.into())
            .max(self.store.least_backup_branch().await?);
        let includes_archived = plan.includes_archived;
        Ok((
            repository,
            BackupOrigin { deployment, branch, token, repeats, includes_archived, ..BackupOrigin::default() },
        ))
    }

    /// Places a hold if a target that answers in time has a backup of a later state. Other problems are left to the next backup.
    pub async fn check_tokens(self) -> Result<(), Error> {
        let check = async |plan: BackupPlan| {
            let repository = self.open(&plan).await?;
            repository.check_owner(&self.deployment().await?).await?;
            self.check_token(&repository).await.map(drop)
        };
        let checks = stream::iter(self.plans().await?).map(check).buffer_unordered(PARALLEL).count();
        timer::timeout(CHECK_TIME_MAX, checks)
            .await
            .map(drop)
            .map_err(|_| Error::unavailable("a backup target does not answer"))
    }

    /// Refuses a target whose newest backup is from a later state of this deployment. Otherwise returns that backup.
    pub(super) async fn check_token(
        self,
        repository: &Repository,
    ) -> Result<(Fence, BackupManifest), RecoveryError> {
        let (newest, fence) =
            (repository.newest_sound_manifest().await?, Fence::of(self.store, &repository.salt).await?);
        if fence.token.includes(newest.origin.token) {
            return Ok((fence, newest));
        }
        let name = &repository.location;
        self.store.holds().place(HoldCause::Outdated(name.to_owned())).await?;
        refuse(format!(
            "the backup {} is from a later state of this deployment, so this server runs on an old snapshot \
             or at the same time as a clone. If it replaces that state, run `holdall backup create {name} \
             --take-over`",
            newest.summary.id
        ))
    }

    /// Refuses a target that would be lost together with this deployment.
    async fn check_outside(self, target: &BackupTarget) -> Result<(), RecoveryError> {
        let (name, files) = (&target.location, TargetFiles::new(target, self.store.machine().clock)?);
        let place = match &files {
            TargetFiles::Folder(root, threads) => {
                let (root, volumes) = (root.clone(), self.store.volumes().list());
                let real = |path: &Path| resolve_links(path).unwrap_or_else(|| path.to_owned());
                let find = move || {
                    volumes.into_iter().find(|volume| real(&root).starts_with(real(Path::new(&volume.path))))
                };
                threads.run(find).await?.map(|volume| format!("the volume {}", volume.path.display()))
            }
            TargetFiles::Bucket(client) | TargetFiles::Versions(client, _) => {
                self.is_own_bucket(&files, client.location()).await?.then(|| "this deployment".to_owned())
            }
        };
        place.map_or(Ok(()), |place| refuse(format!("{name} is inside {place}, and would be lost with it")))
    }

    /// Returns the hazard of a folder. It is only reported, because such a backup still helps after a mistake.
    pub(super) async fn hazard_of(self, files: &TargetFiles) -> Result<Option<StorageHazard>, Error> {
        let TargetFiles::Folder(root, threads) = files else { return Ok(None) };
        let (root, volumes) = (root.clone(), self.store.volumes().media());
        threads.run(move || StorageHazard::of(&Medium::all_of(&root), &volumes)).await
    }

    /// Refuses a folder in which the server can create no file.
    async fn check_writable(self, target: &BackupTarget) -> Result<(), RecoveryError> {
        let TargetFiles::Folder(root, threads) = TargetFiles::new(target, self.store.machine().clock)? else {
            return Ok(());
        };
        match threads.run(move || disk::check_writable(&root)).await? {
            Ok(()) => Ok(()),
            Err(error) => {
                refuse(format!("the server cannot write to the folder {}: {error}", target.location))
            }
        }
    }

    /// Returns whether a file that is written to the target appears in this store. A server can have any number of addresses.
    async fn is_own_bucket(self, files: &TargetFiles, (bucket, prefix): (&str, &str)) -> Result<bool, Error> {
        let probe = format!("probe-{}", hex::encode(self.store.random_bytes()));
        let (Some(bucket), Ok(key)) =
            (self.store.buckets().get_by_name(bucket).await?, ObjectKey::new(format!("{prefix}{probe}")))
        else {
            return Ok(false);
        };
        files.put(&probe, Bytes::new()).await?;
        let found = self.store.objects().get(bucket.record.id, &key).await;
        files.delete(&probe).await?;
        Ok(found?.is_some())
    }
}
