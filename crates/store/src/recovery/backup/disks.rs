//! The disks of a target on a pool.
//!
//! A pool without one of its disks shows only some backups, and the files of the others would look unused. The lists of disks and of
//! backups are in the plan, because a file in the target could be on the missing disk.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;

use super::catalog::MANIFESTS;
use super::catalog::is_backup_id;
use super::description::DESCRIPTION;
use super::description::SPARE;
use super::parts::PARTS;
use super::repository::OWNER;
use super::target::TargetFiles;
use super::tombstones::TOMBSTONE;
use crate::meta::records::BackupPlan;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::sys::disk::PoolDisks;
use crate::sys::disk::PoolWitnesses;
use crate::sys::disk::branch_copies;
use crate::sys::disk::conflicting_copies;
use crate::sys::disk::is_on_pool;

const CONFIRM: &str =
    "check that all disks of the pool are mounted, and then run `holdall backup create` with --confirm-disks";

impl TargetFiles {
    /// Returns whether the target is a folder on a pool.
    pub(super) async fn is_pooled(&self) -> Result<bool, Error> {
        let Self::Folder(root, threads) = self else { return Ok(false) };
        let path = root.clone();
        threads.run(move || is_on_pool(&path)).await
    }

    /// Returns the ids of the backups on a pool, and none for other targets.
    pub(super) async fn pooled_backups(&self) -> Result<Vec<String>, Error> {
        if self.is_pooled().await? { self.backup_ids().await } else { Ok(Vec::new()) }
    }

    /// Refuses a pool that lacks a disk, or merges repositories.
    pub(super) async fn check_pool(&self, plan: &BackupPlan) -> Result<(), RecoveryError> {
        self.check_disks(plan).await?;
        self.check_single().await
    }

    /// Refuses a pool on which a backup has vanished, or an old one has appeared. Unlike the list of disks, this needs no help from mergerfs.
    pub(super) async fn check_backups(&self, plan: &BackupPlan) -> Result<(), RecoveryError> {
        let Some(newest) = plan.pooled.last() else { return Ok(()) };
        let names = BTreeSet::from_iter(self.list(MANIFESTS).await?);
        let has_vanished =
            |id: &&String| !names.contains(*id) && !names.contains(&format!("{id}{TOMBSTONE}"));
        let has_appeared =
            |id: &&String| is_backup_id(id) && *id < newest && plan.pooled.binary_search(id).is_err();
        let change = match (plan.pooled.iter().find(has_vanished), names.iter().find(has_appeared)) {
            (Some(id), _) => format!("the backup {id} has vanished from"),
            (None, Some(id)) => format!("the old backup {id} has appeared on"),
            (None, None) => return Ok(()),
        };
        refuse(format!(
            "{}: {change} its pool; mount all disks, and then the pool. If that changes nothing, add --confirm-disks, and verify the \
             older backups",
            plan.name
        ))
    }

    /// Returns the disks of the pool of a folder.
    async fn disks(&self) -> Result<PoolDisks, Error> {
        let Self::Folder(root, threads) = self else { return Ok(PoolDisks::default()) };
        let root = root.clone();
        threads.run(move || PoolDisks::of(&root)).await
    }

    /// Refuses a folder whose pool lacks a disk that it had at the last backup.
    async fn check_disks(&self, plan: &BackupPlan) -> Result<(), RecoveryError> {
        let disks = self.disks().await?.all();
        // The witnesses cover the branches that the server could not examine.
        let mut examined = plan.disks.iter().filter(|(_, id)| id.is_some() || plan.witnesses.is_empty());
        let lost = examined.find(|disk| !disks.contains(disk)).map(|(lost, _)| lost.clone());
        let changed = match self {
            Self::Folder(root, threads) if !plan.witnesses.is_empty() => {
                let (root, witnesses) = (root.clone(), plan.witnesses.clone());
                threads.run(move || witnesses.changed_branch(&root).map(str::to_owned)).await?
            }
            _ => None,
        };
        self.refuse_without(lost.or(changed)).await
    }

    /// Fails if there is a lost disk, and names the ways out.
    async fn refuse_without(&self, lost: Option<String>) -> Result<(), RecoveryError> {
        let (Self::Folder(root, _), Some(lost)) = (self, lost) else { return Ok(()) };
        let confirm = "add --confirm-disks, and check each older backup with `holdall backup verify --id`";
        let for_good = match (self.has(DESCRIPTION).await?, self.has(SPARE).await?) {
            (true, _) => confirm.to_owned(),
            (false, true) => format!("copy {SPARE} there to {DESCRIPTION}, {confirm}"),
            (false, false) => {
                "no backup there can be read any more; run `holdall backup remove`, and use a new folder"
                    .to_owned()
            }
        };
        refuse(format!(
            "{}: its pool lacks the disk that it had at {lost}; mount that disk, and then the pool. If a disk was mounted over files of \
             the backups, unmount it, and move them all onto it, hidden ones too. If it has left the pool for good, {for_good}",
            root.display()
        ))
    }

    /// Returns a plan that has only the present disks and backups of a pool.
    pub(super) async fn present_pool(&self) -> Result<BackupPlan, RecoveryError> {
        let (disks, pooled, witnesses) =
            (self.disks().await?.all(), self.pooled_backups().await?, Arc::default());
        if self.is_pooled().await? {
            self.witness(&witnesses, None).await?;
        }
        let witnesses = witnesses.lock().clone();
        Ok(BackupPlan { disks, pooled, witnesses, ..BackupPlan::default() })
    }

    /// Refuses a pool that has lost a disk, and otherwise extends its witnesses. `written` is the name of a new file.
    pub(super) async fn witness(
        &self,
        witnesses: &Arc<Mutex<PoolWitnesses>>,
        written: Option<&str>,
    ) -> Result<(), RecoveryError> {
        let Self::Folder(root, threads) = self else { return Ok(()) };
        let (folder, witnesses, written) = (root.clone(), Arc::clone(witnesses), written.map(str::to_owned));
        let update = move || {
            let mut witnesses = witnesses.lock();
            let changed = witnesses.changed_branch(&folder).map(str::to_owned);
            if changed.is_none() {
                witnesses.extend(&folder, PARTS, written.as_deref());
            }
            changed
        };
        self.refuse_without(threads.run(update).await?).await
    }

    /// Prepares a backup on a pool, and returns the witnesses for its writes. A plan of an earlier release, or of a folder that has moved to
    /// the pool, knows no disks, so its deletions are suspended.
    pub(super) async fn begin_on_pool(
        &self,
        plan: &mut BackupPlan,
    ) -> Result<Option<Arc<Mutex<PoolWitnesses>>>, RecoveryError> {
        if !self.is_pooled().await? {
            return Ok(None);
        }
        if plan.pooled.is_empty() && plan.disks.is_empty() {
            if plan.last.is_some() && plan.unconfirmed.is_none() {
                plan.unconfirmed = self.doubt_about_earlier_backups().await?;
            }
            plan.disks = self.disks().await?.mounts;
        }
        if let (Self::Folder(root, threads), false) = (self, plan.witnesses.is_empty()) {
            let (root, witnesses) = (root.clone(), plan.witnesses.clone());
            threads.run(move || witnesses.remove_replaced(&root)).await?;
        }
        Ok(Some(Arc::new(Mutex::new(plan.witnesses.clone()))))
    }

    /// Records the disks of a pool after a backup, and suspends deletions if the server cannot tell that they are mounted.
    pub(super) async fn end_on_pool(&self, plan: &mut BackupPlan) -> Result<(), RecoveryError> {
        // A disk can leave the pool during a backup.
        self.check_disks(plan).await?;
        self.check_backups(plan).await?;
        let disks = self.disks().await?;
        let is_new = |copy: &&str| !plan.confirms_disks && !plan.disks.iter().any(|(known, _)| known == copy);
        let new = Vec::from_iter(disks.unseen.iter().map(String::as_str).filter(is_new)).join(" or ");
        if disks == PoolDisks::default() && self.is_pooled().await? {
            plan.unconfirmed =
                Some(format!("the pool hides its disks; mount it without xattr=nosys, {CONFIRM}"));
        } else if !new.is_empty() {
            plan.unconfirmed = Some(format!(
                "{new} may be in a bare mount point, and must then be moved onto its disk; {CONFIRM}"
            ));
        }
        plan.disks = disks.all();
        Ok(())
    }

    /// Returns the reason why a plan without a list of disks must not delete in a pool: it has backups, and an unmounted disk could have others.
    pub(super) async fn doubt_about_earlier_backups(&self) -> Result<Option<String>, Error> {
        let is_inherited = self.is_pooled().await? && self.is_used().await?;
        Ok(is_inherited.then(|| format!("this server does not know which disks the pool had; {CONFIRM}")))
    }

    /// Refuses a folder in which a pool merges two repositories. One of them was created while the disks of the other were not mounted.
    pub(super) async fn check_single(&self) -> Result<(), RecoveryError> {
        self.check_copies(DESCRIPTION).await?;
        self.check_copies(OWNER).await
    }

    /// Refuses a file that differs between the branches of a pool.
    pub(super) async fn check_copies(&self, name: &str) -> Result<(), RecoveryError> {
        let Self::Folder(root, threads) = self else { return Ok(()) };
        let (folder, file) = (root.clone(), root.join(name));
        let find = move || conflicting_copies(&file).map(|copies| (copies, branch_copies(&folder)));
        let Some((files, folders)) = threads.run(find).await? else { return Ok(()) };
        let (root, files, folders) = (root.display(), files.join(" and "), folders.join(", "));
        refuse(match name {
            DESCRIPTION => format!(
                "{root} merges several repositories: its pool has {files}. The folder is at {folders}. Rename it on every disk that was \
                 not mounted when the newer repository began, which makes the older one a target of its own. If those files are \
                 equal, keep one of them"
            ),
            _ => format!(
                "{root}: its pool has both {files}. Keep one of them, unless you have separated two repositories there; in that \
                 case, rename the older one on its other disks too. The folder is at {folders}"
            ),
        })
    }
}

/// Stores the witnesses of a backup, also of a failed one, whose files the next one reuses. A branch that needed a new witness file could
/// be a bare mount point, so it counts as new.
pub(super) fn keep_witnesses(plan: &mut BackupPlan, witnesses: Option<&Mutex<PoolWitnesses>>) {
    let new = witnesses.map(|witnesses| witnesses.lock().clone()).unwrap_or_default();
    let old = std::mem::replace(&mut plan.witnesses, new);
    plan.disks.retain(|(branch, _)| old.file_of(branch) == plan.witnesses.file_of(branch));
}
