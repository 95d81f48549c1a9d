//! Disk space of a replica, for starts and deletions on a full disk.
//!
//! RocksDB opens a database by writing the rows of its logs to new files. On a full disk this fails, and then
//! nothing could be deleted to make room. Therefore:
//! - The replica's directory contains a reserve: preallocated files, and empty ones for their inodes. They are
//!   removed when the disk is full, portion by portion, because other programs may take the free space before the
//!   next start.
//! - If there is no room for the rows of the logs, the database is opened with these rows in memory, and they
//!   stay in the logs until there is room ([`super::db`]).

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use rocksdb::Cache;
use rocksdb::WriteBufferManager;

use super::Error;
use super::error::ReplicaFault;
use crate::sys::disk::Disk;
use crate::sys::disk::NewFile;
use crate::sys::disk::is_temporary;

/// Maximum size of the rows that stay in memory: those of all logs.
pub(super) const ROWS_IN_MEMORY_MAX_BYTES: usize = 512 << 20;

/// Limit for the memtables of all replicas. It is raised while a replica keeps the rows of its logs in memory.
pub(super) struct WriteBuffers {
    pub(super) manager: WriteBufferManager,
    limit_bytes: usize,
    /// Number of [`RowsInMemory`].
    raised: AtomicUsize,
}

/// Raises the limit until it is dropped.
pub(super) struct RowsInMemory(Arc<WriteBuffers>);

impl WriteBuffers {
    pub(super) fn new(limit_bytes: usize, cache: Cache) -> Arc<Self> {
        let manager = WriteBufferManager::new_write_buffer_manager_with_cache(limit_bytes, false, cache);
        Arc::new(Self { manager, limit_bytes, raised: AtomicUsize::new(0) })
    }

    pub(super) fn raise(self: &Arc<Self>) -> RowsInMemory {
        self.raised.fetch_add(1, Ordering::Relaxed);
        self.manager.set_buffer_size(ROWS_IN_MEMORY_MAX_BYTES);
        RowsInMemory(Arc::clone(self))
    }
}

impl Drop for RowsInMemory {
    fn drop(&mut self) {
        if self.0.raised.fetch_sub(1, Ordering::Relaxed) == 1 {
            self.0.manager.set_buffer_size(self.0.limit_bytes);
        }
    }
}

/// Names of the preallocated files, one for each portion of the reserve. RocksDB ignores files with other names than
/// its own.
const PORTIONS: [&str; 4] = ["reserve-1", "reserve-2", "reserve-3", "reserve-4"];

/// Size of each preallocated file: enough for a manifest, and for the log of many deletions.
const FILE_BYTES: u64 = 4 << 20;

/// Number of empty files in each portion. RocksDB creates several files when it opens a database. With a portion less, a
/// disk without inodes has room again (`FREE_INODES_MIN` in `sys::disk`).
const EMPTY_FILES: usize = 16;

const RESERVE_BYTES: u64 = PORTIONS.len() as u64 * FILE_BYTES;

/// Name of a file that is created to find out whether there is room, and removed at once.
const PROBE: &str = "space.probe";

/// The reserve is created if this multiple of it is free.
const FREE_FACTOR: u64 = 4;

/// Returns whether a new file of this size fits. The free space of a file system does not show quotas, so this
/// creates the file and removes it. An unknown disk counts as one with enough space.
fn has_room(disk: &dyn Disk, replica: &Path, bytes: u64) -> bool {
    let path = replica.join(PROBE);
    // A crash may have left this file.
    let _ = disk.remove(&path);
    if disk.space(replica).is_ok_and(|space| space.available_bytes < bytes) {
        return false;
    }
    let created = disk.create(&path, NewFile { direct: false, reserve_bytes: bytes });
    let _ = disk.remove(&path);
    !created.is_err_and(|error| is_full(&error))
}

fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Returns the paths of a portion of the reserve, each with its size. The preallocated file comes first.
fn portion(replica: &Path, name: &str) -> impl Iterator<Item = (PathBuf, u64)> {
    let empty = (1..=EMPTY_FILES).map(move |number| (replica.join(format!("{name}.{number}")), 0));
    std::iter::once((replica.join(name), FILE_BYTES)).chain(empty)
}

/// Creates the missing files of the reserve if the disk has enough free space. Returns whether it is complete.
/// A temporary server keeps no reserve.
pub(super) fn keep_reserve(disk: &dyn Disk, replica: &Path) -> io::Result<bool> {
    if is_temporary(replica) {
        return Ok(true);
    }
    let files = PORTIONS.iter().flat_map(|name| portion(replica, name));
    let missing: Vec<_> = files.filter(|(path, _)| disk.stat(path).is_err()).collect();
    if missing.is_empty() {
        return Ok(true);
    }
    if !has_room(disk, replica, FREE_FACTOR * RESERVE_BYTES) {
        return Ok(false);
    }
    for (path, reserve_bytes) in missing {
        match disk.create(&path, NewFile { direct: false, reserve_bytes }) {
            Err(error) if is_full(&error) => return Ok(false),
            created if reserve_bytes > 0 => created?.sync()?,
            created => drop(created?),
        }
    }
    Ok(true)
}

/// Removes a portion of the reserve if the disk is full, so that the replica can use its space. Returns whether it
/// did.
pub(super) fn release_reserve(disk: &dyn Disk, replica: &Path) -> bool {
    if has_room(disk, replica, FILE_BYTES) {
        return false;
    }
    let remove =
        |name: &&str| portion(replica, name).filter(|(path, _)| disk.remove(path).is_ok()).count() > 0;
    let is_released = PORTIONS.iter().any(remove);
    if is_released {
        tracing::warn!(replica = %replica.display(), "the disk is full: the metadata uses its reserve; free some space");
    }
    is_released
}

/// Free space for work that can wait.
#[derive(Default)]
pub(super) struct SpareRoom {
    is_awaited: bool,
}

impl SpareRoom {
    /// Returns whether the work may write this many bytes. The beginning of a wait is logged.
    pub(super) fn suffices(&mut self, disk: &dyn Disk, replica: &Path, bytes: u64) -> bool {
        let needed_bytes = bytes.saturating_add(RESERVE_BYTES);
        // A probe of the whole size would take the room of running uploads.
        let suffices = disk.space(replica).is_ok_and(|space| space.available_bytes >= needed_bytes)
            && has_room(disk, replica, RESERVE_BYTES);
        if !suffices && !self.is_awaited {
            tracing::warn!(replica = %replica.display(), needed_bytes, "the metadata needs free space to release that of deleted objects");
        }
        self.is_awaited = !suffices;
        suffices
    }
}

/// Returns whether the rows of all logs fit on the disk once more.
pub(super) fn has_room_for_logs(disk: &dyn Disk, replica: &Path) -> bool {
    let names = disk.list(replica).unwrap_or_default();
    let logs = names.iter().filter(|name| name.ends_with(".log"));
    let bytes: u64 =
        logs.filter_map(|name| disk.stat(&replica.join(name)).ok()).map(|stat| stat.length).sum();
    has_room(disk, replica, bytes.saturating_add(RESERVE_BYTES))
}

/// Repeats what a replica needs for a start until it succeeds, if it fails on a full disk that has a reserve.
pub(super) fn with_reserve<T>(
    disk: &dyn Disk,
    replica: &Path,
    mut attempt: impl FnMut() -> Result<T, Error>,
) -> Result<T, Error> {
    loop {
        match attempt() {
            Err(error) if error.fault() == ReplicaFault::Exhausted && release_reserve(disk, replica) => {}
            result => return result,
        }
    }
}

#[cfg(test)]
#[path = "space_tests.rs"]
mod tests;
