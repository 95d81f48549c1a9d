//! Temporary directories in memory, for a child process whose files must not reach a disk.

use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::path::PathBuf;
use std::time::Duration;

use super::clock::Clock as _;
use super::clock::SystemClock;
use super::entropy::SystemEntropy;
use super::entropy::random_text;
use crate::base::Timestamp;

/// The file system in memory that Linux and its containers have.
pub const PARENT: &str = "/dev/shm";

const PREFIX: &str = "holdall-scratch-";

/// Age from which a directory is that of a killed server. No child runs so long.
const ABANDONED: Duration = Duration::from_secs(10 * 60);

/// Memory that an empty file takes in the kernel, in bytes.
const INODE_BYTES: u64 = 4096;

/// A private directory, which is deleted with this value.
pub struct ScratchDirectory {
    path: PathBuf,
    used_before: u64,
}

impl ScratchDirectory {
    /// Creates a directory, and deletes the abandoned ones.
    pub fn create() -> io::Result<Self> {
        for entry in fs::read_dir(PARENT)?.flatten() {
            let age = || {
                Some(
                    SystemClock
                        .now()
                        .since(Timestamp::from_secs(entry.metadata().ok()?.mtime().unsigned_abs())),
                )
            };
            if entry.file_name().to_string_lossy().starts_with(PREFIX) && age() > Some(ABANDONED) {
                // It can belong to another user.
                let _ = fs::remove_dir_all(entry.path());
            }
        }
        let name = PREFIX.to_owned() + &random_text(&SystemEntropy, b"0123456789abcdef", 32);
        let (path, used_before) = (Path::new(PARENT).join(name), used_bytes()?);
        fs::DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self { path, used_before })
    }

    /// Returns its path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the bytes by which the file system has grown. They include deleted files that are open, and files of other processes.
    pub fn growth(&self) -> io::Result<u64> {
        Ok(used_bytes()?.saturating_sub(self.used_before))
    }
}

impl Drop for ScratchDirectory {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.path);
    }
}

fn used_bytes() -> io::Result<u64> {
    let system = rustix::fs::statvfs(PARENT)?;
    let (blocks, files) =
        (system.f_blocks.saturating_sub(system.f_bfree), system.f_files.saturating_sub(system.f_ffree));
    Ok(blocks * system.f_frsize + files * INODE_BYTES)
}
