//! File locks. The kernel releases them when the process ends, even after a crash.

use std::fs::File;
use std::fs::OpenOptions;
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use rustix::fs::FlockOperation;
use rustix::io::Errno;

/// A file lock, held until it is dropped or the process ends.
pub struct FileLock(
    #[expect(dead_code, reason = "the lock is released when the file is closed")] Option<File>,
);

impl FileLock {
    /// Returns a lock without a file, for a disk that only this process can access.
    pub(super) const fn private() -> Self {
        Self(None)
    }
}

/// Locks a file and creates it if it does not exist; `None` if another process holds the lock.
pub(super) fn lock_file(path: &Path) -> io::Result<Option<FileLock>> {
    let file = OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(path);
    match file {
        // An existing file can be locked without writing to it.
        Err(error) if error.kind() == io::ErrorKind::ReadOnlyFilesystem => {
            File::open(path).map_or(Err(error), lock)
        }
        file => lock(file?),
    }
}

fn lock(file: File) -> io::Result<Option<FileLock>> {
    match rustix::fs::flock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(Some(FileLock(Some(file)))),
        Err(Errno::WOULDBLOCK) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
#[path = "lock_tests.rs"]
mod tests;
