//! Tells a disk that returns to a pool after it was given up from a new one. Either can have files before the server sees it.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use super::Disk as _;
use super::RealDisk;
use super::pool::branch_copies;
use super::pool_witnesses::has_copy;

/// Seconds and nanoseconds. They are compared only with the times of other files, whose clock is coarser than that of the server.
pub(super) type FileTime = (i64, i64);

/// Returns the modification time of a file.
pub(super) fn modified(path: &Path) -> Option<FileTime> {
    path.symlink_metadata().ok().map(|found| (found.mtime(), found.mtime_nsec()))
}

/// Returns whether a branch has a file of the folder that is older than `since`. A file that another branch has too counts as such,
/// because the pool shows the time of only one. The subfolder `skipped` is not examined.
pub(super) fn has_outdated_files(folder: &Path, branch: &str, skipped: &str, since: FileTime) -> bool {
    let mut waiting = RealDisk.list(folder).unwrap_or_default();
    waiting.retain(|name| name != skipped);
    while let Some(name) = waiting.pop() {
        let path = folder.join(&name);
        let copies = branch_copies(&path);
        if !has_copy(&copies, branch, &name) {
            continue;
        }
        if path.symlink_metadata().is_ok_and(|found| found.is_dir()) {
            waiting.extend(
                RealDisk.list(&path).unwrap_or_default().iter().map(|inner| format!("{name}/{inner}")),
            );
        } else if copies.len() > 1 || modified(&path).is_some_and(|time| time < since) {
            return true;
        }
    }
    false
}
