//! The durable write of a part file, step by step:
//!
//! 1. The file is created under its final name. No row references the random id yet, so no rename is needed.
//! 2. The payload is written in full buffers, in any order.
//! 3. The tail is written: the rest of the payload, block table, owner section, footer.
//! 4. The file and its directory are synced, at the same time if syncs are slow. On a disk with slow flushes, files
//!    wait for each other first, and the sync of the file is enough if the file system includes the directory entry in it.
//!
//! A crash before the end leaves no file or an orphan. An orphan from before step 3 has no valid footer. A
//! failed sync is not repeated, because the kernel may have dropped the pages; the file is given up.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::thread::ScopedJoinHandle;
use std::time::Duration;

use parking_lot::Mutex;

use super::AlignedBuffer;
use super::Error;
use super::PartName;
use super::SlowFlushes;
use super::Tail;
use super::UNCACHED_FROM_BYTES;
use super::VolumeErrorKind;
use super::Writing;
use super::space;
use super::sync_group::Member;
use crate::sys::disk::Disk;
use crate::sys::disk::DiskFile;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;

/// Syncs that take this long are worth a thread of their own.
const SLOW_SYNC: Duration = Duration::from_millis(5);

/// A copy of a blob that is being written. Several threads share it for [`PartWriter::write_at`]. If it is
/// dropped before it is finished, the file is deleted.
pub struct PartWriter {
    disk: Arc<dyn Disk>,
    file: Box<dyn DiskFile>,
    name: PartName,
    path: PathBuf,
    writing: Writing,
    /// `true` if the last sync of a part file on this volume was slow.
    has_slow_syncs: Arc<AtomicBool>,
    /// `true` if the length is unknown. No space was reserved then, so each write checks the free space.
    has_unknown_length: bool,
    /// Set until the sync, if the disk has slow flushes.
    sync_group: Mutex<Option<Member>>,
    /// `false` if the sync of the file makes its directory entry durable, and a further sync would be slow.
    needs_directory_sync: bool,
    finished: AtomicBool,
    /// `true` if `writing` still contains the id for this writer.
    owns_id: AtomicBool,
}

impl PartWriter {
    pub(super) fn new(
        disk: Arc<dyn Disk>,
        file: Box<dyn DiskFile>,
        name: PartName,
        path: PathBuf,
        (writing, has_slow_syncs, has_unknown_length): (Writing, Arc<AtomicBool>, bool),
        slow_flushes: Option<&SlowFlushes>,
    ) -> Self {
        let sync_group = Mutex::new(slow_flushes.map(|slow| slow.group.join()));
        let needs_directory_sync = slow_flushes.is_none_or(|slow| !slow.syncs_entries_with_files);
        let (finished, owns_id) = (AtomicBool::new(false), AtomicBool::new(true));
        Self {
            disk,
            file,
            name,
            path,
            writing,
            has_slow_syncs,
            has_unknown_length,
            sync_group,
            needs_directory_sync,
            finished,
            owns_id,
        }
    }

    /// Writes a full buffer of payload at `offset`.
    ///
    /// # Errors
    /// Fails if the disk fails, or if a body of unknown length reaches the reserve.
    pub fn write_at(&self, buffer: &AlignedBuffer, offset: u64) -> Result<(), Error> {
        self.write_bytes(buffer.bytes(), offset)
    }

    /// The same for bytes that are a part of a buffer.
    #[doc(hidden)]
    pub fn write_bytes(&self, bytes: &[u8], offset: u64) -> Result<(), Error> {
        if self.has_unknown_length {
            let space = self.disk.space(&self.path).map_err(|error| self.failed("statvfs", error))?;
            if !space::has_free_space(space, bytes.len() as u64) {
                return Err(Error::new("write", &self.path, VolumeErrorKind::NoSpace));
            }
        }
        failpoint!("volume::part::before_write", error).map_err(|error| self.failed("write", error))?;
        self.file.write_at(bytes, offset).map_err(|error| self.failed("write", error))?;
        if !self.file.is_direct() {
            // The system starts to write the bytes to the disk now, so the sync at the end has less to do.
            self.file.forget(offset, bytes.len() as u64);
        }
        Ok(())
    }

    /// Writes the tail and makes the part file durable. Must be called once, after every `write_at` has
    /// returned.
    pub fn finish(&self, tail: &Tail) -> Result<(), Error> {
        failpoint!("volume::part::before_tail");
        let (bytes, padded) = (tail.buffer.bytes(), tail.buffer.padded());
        self.file.write_end(bytes, padded, tail.offset).map_err(|error| self.failed("write", error))?;
        if let Some(member) = self.sync_group.lock().take() {
            member.wait_for_others();
        }
        let begun = timer::now();
        match self.needs_directory_sync && self.has_slow_syncs.load(Ordering::Relaxed) {
            true => self.sync_together()?,
            false => self.sync_file().and_then(|()| self.sync_directory())?,
        }
        self.has_slow_syncs.store(timer::since(begun) >= SLOW_SYNC, Ordering::Relaxed);
        // The sync of a deleted file succeeds too.
        self.disk.stat(&self.path).map_err(|error| self.failed("sync", error))?;
        failpoint!("volume::part::after_dir_sync");
        let length = tail.offset + bytes.len() as u64;
        if length >= UNCACHED_FROM_BYTES && !self.file.is_direct() {
            self.file.forget(0, length);
        }
        self.finished.store(true, Ordering::Release);
        // From now on the file counts as a copy, although this writer may be dropped much later.
        self.release_id();
        Ok(())
    }

    fn sync_file(&self) -> Result<(), Error> {
        failpoint!("volume::part::before_sync", error).map_err(|error| self.failed("sync", error))?;
        self.file.sync().map_err(|error| self.failed("sync", error))
    }

    fn sync_directory(&self) -> Result<(), Error> {
        failpoint!("volume::part::before_dir_sync");
        if !self.needs_directory_sync {
            return Ok(());
        }
        let directory = self.path.parent().unwrap_or_else(|| Path::new("."));
        self.disk.sync_dir(directory).map_err(|error| Error::io("sync", directory, error))
    }

    /// Syncs the file and its directory at the same time. The order does not matter, because nothing references the file yet.
    fn sync_together(&self) -> Result<(), Error> {
        std::thread::scope(|scope| {
            let spawned = std::thread::Builder::new().spawn_scoped(scope, || self.sync_directory());
            let synced = self.sync_file();
            let directory_synced = match spawned.map(ScopedJoinHandle::join) {
                Ok(Ok(result)) => result,
                // There is no thread for it, or it has panicked.
                _ => self.sync_directory(),
            };
            synced.and(directory_synced)
        })
    }

    /// Leaves the file on the disk, where the sweep deletes it if it is an orphan. This is for disks that do
    /// not answer.
    pub fn leave(&self) {
        self.finished.store(true, Ordering::Release);
    }

    /// Removes the id from the list of files that are being written.
    fn release_id(&self) {
        if self.owns_id.swap(false, Ordering::AcqRel) {
            self.writing.lock().remove(&self.name);
        }
    }

    fn failed(&self, operation: &'static str, error: std::io::Error) -> Error {
        Error::io(operation, &self.path, error)
    }
}

impl Drop for PartWriter {
    fn drop(&mut self) {
        if !self.finished.load(Ordering::Acquire)
            && let Err(error) = self.disk.remove(&self.path)
        {
            tracing::debug!(
                path = %self.path.display(), %error,
                "an incomplete part file could not be deleted; the sweep will delete it"
            );
        }
        self.release_id();
    }
}
