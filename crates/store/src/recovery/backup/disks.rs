//! The disks of a target on a pool.
//!
//! A pool without one of its disks shows only some backups, and the files of the others would look unused. The list of disks is in the
//! description of the repository: a pool that lacks that file is not opened at all.

use std::collections::BTreeMap;
use std::path::Path;

use super::repository::Repository;
use super::repository::RepositoryDescription;
use super::target::TargetFiles;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::sys::disk::FileSystemId;
use crate::sys::disk::pool_mounts;

/// The file system at each mount point.
pub(super) type PoolDisks = BTreeMap<String, Option<FileSystemId>>;

impl Repository {
    /// Refuses a folder whose pool lacks a disk that it had, unless the operator accepts that. Records the present disks.
    pub(super) async fn check_disks(&self, accepts_loss: bool) -> Result<(), RecoveryError> {
        let TargetFiles::Folder(root, threads) = &self.files else { return Ok(()) };
        let root = root.clone();
        let (disks, old) = (threads.run(move || disks_of(&root)).await?, self.description().await?);
        match old.disks.iter().find(|(mount, id)| disks.get(*mount) != Some(id)) {
            Some((lost, _)) if !accepts_loss => refuse(format!(
                "{}: its pool lacks the disk that it had at {lost}; mount that disk, and then the pool. If it has left the pool \
                 for good, add --take-over, and verify the older backups",
                self.location
            )),
            _ if disks == old.disks => Ok(()),
            _ => self.describe(&RepositoryDescription { disks, ..old }).await,
        }
    }
}

fn disks_of(folder: &Path) -> PoolDisks {
    let identified = |mount: String| (mount.clone(), FileSystemId::of(Path::new(&mount)));
    pool_mounts(folder).into_iter().map(identified).collect()
}
