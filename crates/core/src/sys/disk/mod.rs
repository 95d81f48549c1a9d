//! Disk access for part files, behind a trait that tests can replace.
//!
//! [`RealDisk`] is the file system of the operating system. [`SimDisk`] keeps everything in memory, loses
//! unsynced data in a crash, and can inject errors. RocksDB does its own file I/O and does not use this
//! trait; tests check its durability by killing processes.

mod content;
mod file_system;
mod fstab;
mod lock;
mod log_file;
mod medium;
mod minio_data;
mod pool;
mod pool_ledger;
mod pool_returns;
mod pool_witnesses;
mod private;
mod real;
mod root;
mod sim;
mod temporary;
mod text;
mod tree;

use std::io;
use std::path::Path;

use crate::base::Timestamp;

pub use file_system::FileSystem;
pub use file_system::check_writable;
pub use file_system::is_in_memory;
pub use file_system::is_mount_point;
pub use file_system::mode_of;
pub use fstab::unmounted_disk;
pub use lock::FileLock;
pub use log_file::LogFile;
pub use medium::FileSystemId;
pub use medium::Medium;
pub use medium::StorageHazard;
pub use minio_data::MINIO;
pub use minio_data::danger_inside;
pub use minio_data::minio_data_around;
pub use minio_data::resolve_links;
pub use pool::PoolDisks;
pub use pool::advice_on_hidden_files;
pub use pool::branch_copies;
pub use pool::conflicting_copies;
pub use pool::is_on_pool;
pub use pool::unmounted_branch;
pub use pool_ledger::LedgerError;
pub use pool_ledger::PoolLedger;
pub use pool_ledger::is_pool_marker;
pub use pool_witnesses::PoolWitnesses;
pub use private::create_private_file;
pub use private::is_readable_by_others;
pub use private::lacks_modes;
pub use private::read_private_file;
pub use private::read_volume_secret;
pub use private::replace_private_file;
pub use private::would_lock_out_owner;
pub use real::RealDisk;
pub use root::is_on_root;
pub use sim::Lasts;
pub use sim::SimDisk;
pub use temporary::TemporaryDirectory;
pub use temporary::has_temporary_directory;
pub use temporary::is_temporary;
pub use temporary::remove_temporary_directory;
pub use text::read_short_file;
pub(crate) use text::read_short_text_file;
pub use text::read_text_file;
pub(crate) use tree::list_directory;
pub use tree::remove_tree;

/// Alignment of addresses, offsets and lengths that direct I/O requires on common disks. On others, a write that does not
/// fit their alignment passes through the page cache, and so do all later writes to the same file.
pub const ALIGNMENT: usize = 4096;

/// Options for a new file.
#[derive(Debug, Clone, Copy, Default)]
pub struct NewFile {
    /// Bypass the page cache if the file system supports it. Offsets and lengths should then be multiples of
    /// [`ALIGNMENT`].
    pub direct: bool,
    /// Number of bytes to preallocate.
    pub reserve_bytes: u64,
}

/// Metadata of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileStat {
    /// Length in bytes.
    pub length: u64,
    /// Time of the last write.
    pub modified: Timestamp,
}

/// Size and free space of a file system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Space {
    /// Size in bytes.
    pub total_bytes: u64,
    /// Free space in bytes; 0 if no files can be created, because there are no inodes. A quota can be lower.
    pub available_bytes: u64,
}

/// A file system.
pub trait Disk: Send + Sync {
    /// Creates a file for writing. Fails if the file exists.
    fn create(&self, path: &Path, new: NewFile) -> io::Result<Box<dyn DiskFile>>;
    /// Opens a file for reading.
    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>>;
    /// Deletes a file.
    fn remove(&self, path: &Path) -> io::Result<()>;
    /// Renames a file and replaces an existing file with the new name.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Creates a directory and its missing parents.
    fn create_dirs(&self, path: &Path) -> io::Result<()>;
    /// Makes the entries of a directory durable.
    fn sync_dir(&self, path: &Path) -> io::Result<()>;
    /// Returns the names in a directory, in any order.
    fn list(&self, path: &Path) -> io::Result<Vec<String>>;
    /// Returns the length and modification time of a file.
    fn stat(&self, path: &Path) -> io::Result<FileStat>;
    /// Returns the size and free space of the file system of `path`.
    fn space(&self, path: &Path) -> io::Result<Space>;
    /// Locks a file until the lock is dropped, and creates it if it does not exist; `None` if another process
    /// holds the lock.
    fn lock(&self, path: &Path) -> io::Result<Option<FileLock>>;
    /// Returns whether the sync of a new file below `directory` is known to make its directory entry durable too. POSIX does
    /// not promise this.
    fn syncs_entries_with_files(&self, _directory: &Path) -> bool {
        false
    }
}

/// An open file. Reads and writes have explicit offsets, so threads can share it.
pub trait DiskFile: Send + Sync {
    /// Fills `out` from `offset`. Fails with `UnexpectedEof` if the file is too short.
    fn read_at(&self, out: &mut [u8], offset: u64) -> io::Result<()>;
    /// Fills `out` from `offset` without waiting, if all bytes are in memory. Returns `false` if they are
    /// not, if the system does not support this, or after any error. The contents of `out` are then
    /// undefined.
    fn read_at_once(&self, out: &mut [u8], offset: u64) -> bool;
    /// Writes all of `bytes` at `offset`.
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
    /// Writes `bytes` at `offset`, and ends the file there. `padded` begins with them and has an aligned length.
    fn write_end(&self, bytes: &[u8], padded: &[u8], offset: u64) -> io::Result<()> {
        if !self.is_direct() {
            return self.write_at(bytes, offset);
        }
        self.write_at(padded, offset)?;
        self.set_length(offset + bytes.len() as u64)
    }
    /// Truncates or extends the file.
    fn set_length(&self, length: u64) -> io::Result<()>;
    /// Returns the length in bytes.
    fn length(&self) -> io::Result<u64>;
    /// Makes the bytes durable. After an error, the state of the bytes is unknown, and the call must not be
    /// repeated.
    fn sync(&self) -> io::Result<()>;
    /// Returns whether writes bypass the page cache.
    fn is_direct(&self) -> bool;
    /// Tells the operating system that these bytes will not be needed soon, so the page cache can drop them.
    fn forget(&self, offset: u64, length: u64);
}

/// Replaces a small file atomically: after a crash there is either the old or the new file. Steps: write a
/// temporary file, sync it, rename it, sync the directory.
pub fn replace_file(disk: &dyn Disk, path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("new");
    match disk.remove(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let file = disk.create(&temporary, NewFile::default())?;
    file.write_at(bytes, 0)?;
    file.sync()?;
    disk.rename(&temporary, path)?;
    disk.sync_dir(path.parent().unwrap_or_else(|| Path::new(".")))
}

/// Reads a complete small file.
pub fn read_file(disk: &dyn Disk, path: &Path) -> io::Result<Vec<u8>> {
    let file = disk.open(path)?;
    let mut bytes = vec![0; file.length()? as usize];
    file.read_at(&mut bytes, 0)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests;
