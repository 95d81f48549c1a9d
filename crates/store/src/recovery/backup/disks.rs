//! The disks of a target on a pool.
//!
//! A pool without one of its disks shows only some backups, and the files of the others would look unused. The list of disks is in the
//! plan, because a file in the target could be on the missing disk.

use std::path::Path;

use super::catalog::MANIFESTS;
use super::catalog::PACKS;
use super::catalog::PAGES;
use super::repository::DESCRIPTION;
use super::target::TargetFiles;
use crate::meta::records::BackupPlan;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::sys::disk::FileSystemId;
use crate::sys::disk::pool_mounts;

impl TargetFiles {
    /// Returns each mount point of the pool of a folder, with its file system.
    pub(super) async fn disks(&self) -> Result<Vec<(String, Option<FileSystemId>)>, Error> {
        let Self::Folder(root, threads) = self else { return Ok(Vec::new()) };
        let (root, identified) =
            (root.clone(), |mount: String| (mount.clone(), FileSystemId::of(Path::new(&mount))));
        threads.run(move || pool_mounts(&root).into_iter().map(identified).collect()).await
    }

    /// Refuses a folder whose pool lacks a disk that it had at the last backup.
    pub(super) async fn check_disks(&self, plan: &BackupPlan) -> Result<(), RecoveryError> {
        let disks = self.disks().await?;
        plan.disks.iter().find(|disk| !disks.contains(disk)).map_or(Ok(()), |(lost, _)| {
            refuse(format!(
                "{}: its pool lacks the disk that it had at {lost}; mount that disk, and then the pool. If it has left the pool \
                 for good, add --take-over, and verify the older backups",
                plan.name
            ))
        })
    }

    /// Refuses a folder on a pool that already has files of backups, for a server that does not know its disks.
    pub(super) async fn check_unused_pool(&self) -> Result<(), RecoveryError> {
        let Self::Folder(root, threads) = self else { return Ok(()) };
        let path = root.clone();
        let is_used = move || {
            !pool_mounts(&path).is_empty()
                && [DESCRIPTION, MANIFESTS, PAGES, PACKS, "parts"].iter().any(|name| path.join(name).exists())
        };
        match threads.run(is_used).await? {
            true => refuse(format!(
                "{} has backups on a pool whose disks this server does not know. Check that all are mounted, and add --take-over",
                root.display()
            )),
            false => Ok(()),
        }
    }
}
