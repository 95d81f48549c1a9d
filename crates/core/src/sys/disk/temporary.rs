//! Temporary directories. The files of a temporary server need no syncs and no preallocation, because no later process reads them.
//!
//! The process locks the directory, and the kernel releases the lock when the process ends. So a directory without a lock belongs to a
//! process that was killed, and the next server of the same user deletes it.

use std::fs::DirBuilder;
use std::fs::File;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::path::PathBuf;
use std::sync::OnceLock;

use super::remove_tree;
use crate::sys::entropy::SystemEntropy;
use crate::sys::entropy::random_text;

/// Beginning of the name of each directory.
const PREFIX: &str = "holdall-temporary-";

/// Number of random letters after [`PREFIX`].
const RANDOM_LETTERS: usize = 16;

/// Number of attempts to delete the directory while threads of the server may create files in it.
const REMOVE_ATTEMPTS: usize = 10;

/// The temporary directory of this process.
static CURRENT: OnceLock<PathBuf> = OnceLock::new();

/// A locked directory that is deleted when this value is dropped.
pub struct TemporaryDirectory {
    path: PathBuf,
    _lock: File,
}

impl TemporaryDirectory {
    /// Creates a directory in `parent` that only this user can open, and deletes those that killed processes have left there.
    pub fn create(parent: &Path) -> io::Result<Self> {
        let parent = parent.canonicalize()?;
        Self::remove_abandoned(&parent);
        loop {
            let letters =
                random_text(&SystemEntropy, b"abcdefghijklmnopqrstuvwxyz0123456789", RANDOM_LETTERS);
            let path = parent.join(format!("{PREFIX}{letters}"));
            DirBuilder::new().mode(0o700).create(&path)?;
            // Another process can delete the directory before it is locked.
            match File::open(&path).and_then(|lock| lock.lock().map(|()| lock)) {
                Ok(lock) if path.exists() => return Ok(Self { path, _lock: lock }),
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
    }

    /// Deletes the directories that killed processes of this user have left in `parent`.
    pub(in crate::sys) fn remove_abandoned(parent: &Path) {
        let has_our_name =
            |name: &str| name.strip_prefix(PREFIX).is_some_and(|rest| rest.len() == RANDOM_LETTERS);
        let user = rustix::process::geteuid().as_raw();
        for entry in std::fs::read_dir(parent).into_iter().flatten().flatten() {
            // The metadata of an entry is that of a symbolic link, not of its target.
            let is_ours = entry.file_name().to_str().is_some_and(has_our_name)
                && entry.metadata().is_ok_and(|metadata| metadata.is_dir() && metadata.uid() == user);
            if is_ours
                && let Ok(lock) = File::open(entry.path())
                && lock.try_lock().is_ok()
            {
                remove(&entry.path());
            }
        }
    }

    /// Ends syncs and preallocation below this directory. A process can do this for one directory.
    pub fn make_current(&self) {
        let _ = CURRENT.set(self.path.clone());
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for TemporaryDirectory {
    fn drop(&mut self) {
        remove(&self.path);
    }
}

/// Returns whether a path is in the temporary directory of this process.
pub fn is_temporary(path: &Path) -> bool {
    CURRENT.get().is_some_and(|directory| path.starts_with(directory))
}

/// Returns whether this process is a temporary server.
pub fn has_temporary_directory() -> bool {
    CURRENT.get().is_some()
}

/// Deletes the temporary directory of this process, if it has one. This is for an exit that drops nothing.
pub fn remove_temporary_directory() {
    CURRENT.get().inspect(|path| remove(path));
}

fn remove(path: &Path) {
    if let Err(error) =
        (1..REMOVE_ATTEMPTS).fold(remove_tree(path), |last, _| last.or_else(|_| remove_tree(path)))
    {
        tracing::error!(path = %path.display(), %error, "the temporary directory cannot be deleted");
    }
}

#[cfg(test)]
#[path = "temporary_tests.rs"]
mod tests;
