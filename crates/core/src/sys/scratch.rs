//! Temporary directories in memory, for a child process whose files must not reach a disk.

use std::io;
use std::path::Path;

use super::disk::TemporaryDirectory;

/// The file system in memory that Linux and its containers have.
pub const PARENT: &str = "/dev/shm";

/// Memory that an empty file takes in the kernel, in bytes.
const INODE_BYTES: u64 = 4096;

/// A private directory, which is deleted with this value.
pub struct ScratchDirectory {
    directory: TemporaryDirectory,
    used_before: u64,
}

impl ScratchDirectory {
    /// Creates a directory, and deletes the abandoned ones.
    pub fn create() -> io::Result<Self> {
        Ok(Self { directory: TemporaryDirectory::create(Path::new(PARENT))?, used_before: used_bytes()? })
    }

    /// Deletes the directories of killed servers. They can have the plain content of encrypted files.
    pub fn remove_abandoned() {
        TemporaryDirectory::remove_abandoned(Path::new(PARENT));
    }

    /// Returns its path.
    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    /// Returns the bytes by which the file system has grown. They include deleted files that are open, and files of other processes.
    pub fn growth(&self) -> io::Result<u64> {
        Ok(used_bytes()?.saturating_sub(self.used_before))
    }

    /// Returns whether the files that have a name in this directory take more than this many bytes.
    pub fn has_more_than(&self, bytes_max: u64) -> bool {
        let (mut bytes, mut directories) = (0, vec![self.path().to_owned()]);
        while let Some(directory) = directories.pop() {
            for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
                // The metadata of an entry is that of a symbolic link, not of its target.
                let Ok(metadata) = entry.metadata() else { continue };
                directories.extend(metadata.is_dir().then(|| entry.path()));
                bytes += INODE_BYTES + metadata.len();
                if bytes > bytes_max {
                    return true;
                }
            }
        }
        false
    }
}

fn used_bytes() -> io::Result<u64> {
    let system = rustix::fs::statvfs(PARENT)?;
    let (blocks, files) =
        (system.f_blocks.saturating_sub(system.f_bfree), system.f_files.saturating_sub(system.f_ffree));
    Ok(blocks * system.f_frsize + files * INODE_BYTES)
}
