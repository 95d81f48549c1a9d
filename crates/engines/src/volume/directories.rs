//! The directories `blobs/00` to `blobs/ff` of a volume.
//!
//! A deleted directory counts as empty, and is created again, so that repair refills the volume. That is wrong if a disk may be
//! missing instead: in a union file system, and if `blobs/` may be a bare mount point.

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
use crate::sys::disk::check_writable;
use crate::sys::disk::is_mount_point;
use crate::sys::disk::is_temporary;
use crate::sys::machine::is_on_fuse;

const BLOBS: &str = "blobs";

/// Number of directories of a volume.
pub(super) const ALL: usize = 256;

/// The state of a volume's directories for part files.
#[derive(Default)]
pub(super) struct PartDirectories {
    /// `true` if `blobs/` has been an ordinary directory of the volume since that was opened.
    is_ordinary: AtomicBool,
    /// Locked for writing until new directories are durable, because files in them must not be acknowledged earlier.
    creation: RwLock<()>,
    /// `true` if the last creation of directories has failed, or one of them has refused a file for its permissions.
    is_unmended: AtomicBool,
    /// `true` if directories are missing, and so may be a disk.
    may_lack_mount: AtomicBool,
    /// `true` if directories were deleted, and no census has been requested since.
    has_new_loss: AtomicBool,
}

impl PartDirectories {
    pub(super) fn of(disk: &dyn Disk, root: &Path) -> Self {
        Self { is_ordinary: (!is_elsewhere(root) && has_disk(disk, root)).into(), ..Self::default() }
    }
}

/// Creates the directories that a volume lacks, and makes them durable.
pub(super) fn create_all(disk: &dyn Disk, root: &Path) -> io::Result<()> {
    // They take 1 MiB, so a temporary volume creates them when it needs them.
    let last = if is_temporary(root) { 0 } else { u8::MAX };
    (0..=last).try_for_each(|first| disk.create_dirs(&directory_of(root, first)))?;
    disk.sync_dir(&root.join(BLOBS))
}

/// Returns the number of directories that a volume has.
pub(super) fn count(disk: &dyn Disk, root: &Path) -> io::Result<usize> {
    let is_directory =
        |name: &&String| name.len() == 2 && name.bytes().all(|it| b"0123456789abcdef".contains(&it));
    let listed = disk.list(&root.join(BLOBS));
    if is_not_found(&listed) { Ok(0) } else { Ok(listed?.iter().filter(is_directory).count()) }
}

/// Returns whether `blobs/` is a symbolic link or has a mount.
fn is_elsewhere(root: &Path) -> bool {
    let blobs = root.join(BLOBS);
    blobs.is_symlink() || is_mount_point(&blobs)
}

/// Returns whether `blobs/` cannot be a bare mount point: it has a directory or a mount, or does not exist.
fn has_disk(disk: &dyn Disk, root: &Path) -> bool {
    count(disk, root).is_ok_and(|count| count > 0)
        || is_mount_point(&root.join(BLOBS))
        || disk.list(root).is_ok_and(|names| names.iter().all(|name| name != BLOBS))
}

fn directory_of(root: &Path, first: u8) -> PathBuf {
    root.join(BLOBS).join(format!("{first:02x}"))
}

fn is_not_found<T>(result: &io::Result<T>) -> bool {
    result.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

fn is_denied<T>(result: &io::Result<T>) -> bool {
    result.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied)
}

/// Fails if the permissions of a directory keep this process from writing there.
fn check_permissions(root: &Path) -> io::Result<()> {
    (0..=u8::MAX).map(|first| check_writable(&directory_of(root, first))).find(is_denied).unwrap_or(Ok(()))
}

impl Volume {
    /// Returns the directory of the part files whose ids begin with this byte.
    pub(super) fn shard(&self, first: u8) -> PathBuf {
        directory_of(&self.root, first)
    }

    /// Lists all names in the directory for part files whose ids begin with this byte. They are unordered,
    /// and may be names of other files.
    pub fn names(&self, first: u8) -> Result<Vec<String>, Error> {
        let directory = self.shard(first);
        let listed = self.disk.list(&directory);
        match is_not_found(&listed) && (is_temporary(&self.root) || self.shows_all_files()) {
            true => Ok(Vec::new()),
            false => listed.map_err(|error| self.directory_error("list", &directory, error)),
        }
    }

    /// Runs an operation that puts a file into the directory of a blob.
    pub(super) fn add_file<T>(&self, blob: BlobId, add: impl Fn() -> io::Result<T>) -> io::Result<T> {
        let attempt = || {
            let _no_creation = self.directories.creation.read();
            add()
        };
        let added = attempt();
        // A single directory of another user fails too few writes for the volume to fail.
        if is_denied(&added) && !is_temporary(&self.root) && !is_on_fuse(&self.root) {
            self.directories.is_unmended.store(true, Ordering::Relaxed);
        }
        if !is_not_found(&added) {
            return added;
        }
        match is_temporary(&self.root) {
            true => self.disk.create_dirs(&self.shard(blob.as_bytes()[0]))?,
            false => self.mend_directories()?,
        }
        attempt()
    }

    /// Looks for missing directories. They are created again, unless their disk may be missing.
    #[doc(hidden)]
    pub fn mend_directories(&self) -> io::Result<()> {
        let (disk, root, state) = (self.disk.as_ref(), &self.root, &self.directories);
        if is_temporary(root) || is_on_fuse(root) {
            return Ok(());
        }
        state.is_ordinary.fetch_and(!is_elsewhere(root), Ordering::Relaxed);
        let is_intact = || Ok::<_, io::Error>(count(disk, root)? == ALL && !self.is_unmended());
        let is_missing = !is_intact()? && self.is_there();
        let is_deleted = is_missing && self.shows_all_files();
        state.may_lack_mount.store(is_missing && !is_deleted, Ordering::Relaxed);
        let Some(_creation) = is_deleted.then(|| state.creation.write()) else { return Ok(()) };
        // Another thread may have been first.
        if is_intact()? {
            return Ok(());
        }
        if !self.is_unmended() {
            tracing::error!(volume = %root.display(), "directories for part files were deleted, and are created again");
            state.has_new_loss.store(true, Ordering::Relaxed);
        }
        let created = create_all(disk, root).and_then(|()| disk.sync_dir(root));
        let created = created.and_then(|()| check_permissions(root));
        state.is_unmended.store(created.is_err(), Ordering::Relaxed);
        created
    }

    fn is_unmended(&self) -> bool {
        self.directories.is_unmended.load(Ordering::Relaxed)
    }

    /// Returns whether a missing directory was deleted, and is not on a missing disk.
    fn shows_all_files(&self) -> bool {
        !is_on_fuse(&self.root)
            && self.is_there()
            && (self.directories.is_ordinary.load(Ordering::Relaxed)
                || has_disk(self.disk.as_ref(), &self.root))
    }

    /// Converts the error of an operation in a directory for part files. If that is missing, so is a disk.
    pub(super) fn directory_error(&self, operation: &'static str, path: &Path, error: io::Error) -> Error {
        match error.kind() {
            io::ErrorKind::NotFound if self.is_there() => {
                Error::io(operation, path, io::Error::other("the directory is missing; is its disk mounted?"))
            }
            io::ErrorKind::NotFound => Error::new(operation, path, VolumeErrorKind::Missing),
            _ => Error::io(operation, path, error),
        }
    }

    /// Returns whether `blobs/` lacked its directories at the last look, and may be a bare mount point.
    pub(super) fn may_lack_mount(&self) -> bool {
        self.directories.may_lack_mount.load(Ordering::Relaxed)
    }

    /// Describes why directories were missing at the last look, and the remedy.
    #[doc(hidden)]
    pub fn directory_problem(&self) -> Option<&'static str> {
        let empty = "has no directories in blobs/; mount the disk that belongs there or, if its files are lost, create blobs/00 as \
                     the server's user";
        let unmended = "has directories in blobs/ that cannot be created or written; check that the server's user owns blobs/ \
                        with all its content, and that its disk has room";
        self.may_lack_mount().then_some(empty).or_else(|| self.is_unmended().then_some(unmended))
    }

    /// Returns whether directories were found deleted since the last call.
    #[doc(hidden)]
    pub fn take_new_loss(&self) -> bool {
        self.directories.has_new_loss.swap(false, Ordering::Relaxed)
    }
}

#[cfg(test)]
#[path = "directories_tests.rs"]
mod tests;
