//! The directories `blobs/00` to `blobs/ff` of a volume.
//!
//! A deleted directory counts as empty, and is created again with the next part file, so that repair refills the
//! volume. That is wrong if a disk may be missing instead: in a union file system, and if `blobs/` may be a mount point.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use parking_lot::RwLock;

use super::Error;
use super::Volume;
use super::VolumeErrorKind;
use crate::base::BlobId;
use crate::sys::disk::Disk;
use crate::sys::disk::is_temporary;
use crate::sys::machine::device_number;
use crate::sys::machine::is_on_fuse;

const BLOBS: &str = "blobs";

/// The state of a volume's directories for part files.
pub(super) struct PartDirectories {
    /// `true` if `blobs/` had content on the file system of the volume when that was opened, and so is no mount point.
    is_own: bool,
    /// Locked for writing until new directories are durable, because files in them must not be acknowledged earlier.
    creation: RwLock<()>,
    /// `true` if the last operation has missed its directory, and `blobs/` may be a mount point.
    is_in_doubt: AtomicBool,
}

impl PartDirectories {
    pub(super) fn of(disk: &dyn Disk, root: &Path) -> Self {
        let blobs = root.join(BLOBS);
        let has_content = disk.list(&blobs).is_ok_and(|names| !names.is_empty());
        let is_own = has_content && device_number(&blobs) == device_number(root);
        Self { is_own, creation: RwLock::default(), is_in_doubt: AtomicBool::default() }
    }
}

/// Creates the directories that a volume lacks, and makes them durable.
pub(super) fn create_all(disk: &dyn Disk, root: &Path) -> io::Result<()> {
    // They take 1 MiB, so a temporary volume creates them when it needs them.
    let last = if is_temporary(root) { 0 } else { u8::MAX };
    (0..=last).try_for_each(|first| disk.create_dirs(&directory_of(root, first)))?;
    disk.sync_dir(&root.join(BLOBS))
}

fn directory_of(root: &Path, first: u8) -> PathBuf {
    root.join(BLOBS).join(format!("{first:02x}"))
}

fn is_not_found<T>(result: &io::Result<T>) -> bool {
    result.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

impl Volume {
    /// Returns the directory of the part files whose ids begin with this byte.
    pub(super) fn shard(&self, first: u8) -> PathBuf {
        directory_of(&self.root, first)
    }

    /// Lists all names in the directory for part files whose ids begin with this byte. They are unordered,
    /// and may be names of other files.
    pub fn names(&self, first: u8) -> Result<Vec<String>, Error> {
        let (directory, _no_creation) = (self.shard(first), self.directories.creation.read());
        let listed = self.disk.list(&directory);
        let is_empty = is_not_found(&listed) && (is_temporary(&self.root) || self.has_lost_directories());
        self.check_directory("list", &directory, if is_empty { Ok(Vec::new()) } else { listed })
    }

    /// Runs an operation that puts a file into the directory of a blob.
    pub(super) fn add_file<T>(&self, blob: BlobId, add: impl Fn() -> io::Result<T>) -> io::Result<T> {
        let no_creation = self.directories.creation.read();
        let added = add();
        drop(no_creation);
        match is_not_found(&added) {
            true => self.create_lost_directories(blob.as_bytes()[0]).and_then(|()| add()),
            false => added,
        }
    }

    fn create_lost_directories(&self, first: u8) -> io::Result<()> {
        let (directory, _creation) = (self.shard(first), self.directories.creation.write());
        if is_temporary(&self.root) {
            return self.disk.create_dirs(&directory);
        }
        if !(is_not_found(&self.disk.list(&directory)) && self.has_lost_directories()) {
            return Ok(());
        }
        tracing::error!(volume = %self.root.display(), "directories for part files were deleted, and are created again");
        create_all(self.disk.as_ref(), &self.root).and_then(|()| self.disk.sync_dir(&self.root))
    }

    /// Returns whether a missing directory was deleted, and is not on a missing disk.
    fn has_lost_directories(&self) -> bool {
        let lacks_blobs = || self.disk.list(&self.root).is_ok_and(|names| names.iter().all(|it| it != BLOBS));
        !is_on_fuse(&self.root) && self.is_there() && (self.directories.is_own || lacks_blobs())
    }

    /// Converts the result of an operation in a directory for part files. If that is missing, so is a disk.
    pub(super) fn check_directory<T>(
        &self,
        operation: &'static str,
        path: &Path,
        result: io::Result<T>,
    ) -> Result<T, Error> {
        let is_missing = is_not_found(&result);
        let is_in_doubt =
            is_missing && !self.directories.is_own && !is_on_fuse(&self.root) && self.is_there();
        self.directories.is_in_doubt.store(is_in_doubt, Ordering::Relaxed);
        result.map_err(|error| match (is_in_doubt, is_missing) {
            (true, _) => Error::io(operation, path, io::Error::other("its directory is missing")),
            (_, true) => Error::new(operation, path, VolumeErrorKind::Missing),
            _ => Error::io(operation, path, error),
        })
    }

    /// Returns whether `blobs/` lacks its directories, and may be the mount point of a missing disk. This reads no disk.
    #[doc(hidden)]
    pub fn may_lack_mount(&self) -> bool {
        self.directories.is_in_doubt.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
#[path = "directories_tests.rs"]
mod tests;
