//! Part files on local disks: format, durable writes, verified reads, placement, free space.
//!
//! Invariants:
//! - A finished part file is immutable and durable: its bytes, and the entry in its directory.
//! - A part file describes and verifies itself. It has a footer with its id, length and owner, and a checksum
//!   per block. A byte is only returned after the checksum of its block was verified.
//! - The name of a part file is a random id. No bytes from a client become part of a path.
//! - A volume is identified by its identity file. A path without this file is a missing disk, and nothing is
//!   written to it.
//! - The roster file lists the volumes of the deployment. Each volume has a copy of it.
//!
//! This module is synchronous, and independent of S3 and of the metadata. `store` calls it on threads of the
//! volume.

mod buffer;
pub mod capacity;
mod copies;
mod directories;
mod encoder;
mod error;
mod flushes;
mod format;
mod frames;
mod health;
mod identity;
mod name;
mod pack;
mod part_reader;
mod part_tail;
mod part_writer;
mod placement;
mod pool;
mod probe;
mod quarantine;
pub mod released;
mod roster;
mod space;
mod sync_group;

use std::collections::HashSet;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

use crate::base::BlobId;
use crate::base::DeploymentId;
use crate::base::VolumeId;
use crate::sys::disk::Disk;
use crate::sys::disk::FileLock;
use crate::sys::disk::FileStat;
use crate::sys::disk::Medium;
use crate::sys::disk::NewFile;
use crate::sys::disk::Space;
use crate::sys::disk::is_readable_by_others;
use crate::sys::disk::lacks_modes;
use crate::sys::disk::minio_data_around;
use crate::sys::failpoint::failpoint;
use crate::sys::machine::device_number;
use flushes::SlowFlushes;
use pool::WatchedPool;

pub use crate::base::erasure::CELL_BLOCKS_MAX;
pub use crate::base::erasure::CellPiece;
pub use crate::base::erasure::PARITY_SHARDS_MAX;
pub use buffer::AlignedBuffer;
pub use buffer::BUFFER_BYTES;
pub use buffer::BufferPool;
pub use encoder::ShardEncoder;
pub use encoder::ShardWrite;
pub use error::Error;
pub use error::VolumeErrorKind;
pub use format::BLOCK_BYTES;
pub use format::BlockSums;
pub use format::FOOTER_BYTES;
pub use format::Footer;
pub use format::Tail;
pub use frames::FRAME_BYTES;
pub use frames::Frame;
pub use frames::Frames;
pub use frames::frames_section;
pub use health::CircuitState;
pub use health::DiskOperation;
pub use health::Health;
pub use health::PROBE_AFTER;
pub use identity::VolumeIdentity;
pub use identity::is_foreign;
pub use identity::is_incidental;
pub use name::PartName;
pub use name::ShardId;
pub use pack::PackContent;
pub use pack::PackEntry;
pub use part_reader::PartReader;
pub use part_tail::PartTail;
pub use part_writer::PartWriter;
pub use placement::Ring;
pub use placement::Weight;
pub use placement::order_by_free_space;
pub use probe::Probe;
pub use quarantine::Quarantined;
pub use roster::Roster;
pub use roster::RosterMember;
pub use roster::VOTERS_MAX;
pub use roster::VolumeState;
pub use roster::voters_for;
pub use space::has_free_space;
pub use space::reserve_bytes;

/// Files of at least this size do not stay in the page cache, because an upload would evict the data that clients
/// read.
const UNCACHED_FROM_BYTES: u64 = 1 << 20;

// A cell of a shard fits into one buffer.
const _: () = assert!(CELL_BLOCKS_MAX as usize * BLOCK_BYTES == BUFFER_BYTES);

/// Names of the part files that are being written.
type Writing = Arc<Mutex<HashSet<PartName>>>;

/// A volume: a directory on a disk of its own.
pub struct Volume {
    disk: Arc<dyn Disk>,
    root: PathBuf,
    identity: VolumeIdentity,
    directories: directories::PartDirectories,
    writing: Writing,
    /// `true` if the last sync of a part file was slow.
    has_slow_syncs: Arc<AtomicBool>,
    /// Set if flushes were slow when the volume was opened.
    slow_flushes: Option<SlowFlushes>,
    /// `false` after a probe has shown that direct writes fail.
    has_direct_writes: Arc<AtomicBool>,
    /// Device number of the file system, if it is known.
    device: Option<String>,
    media: Vec<Medium>,
    /// `true` if its file system lets other users read all its files. It is known once the volume is locked.
    lacks_modes: bool,
    /// Set if it is locked, and on a mergerfs pool.
    pool: Option<WatchedPool>,
    /// Directory of a MinIO server that contained the volume when it was opened.
    minio_around: Option<PathBuf>,
    /// The highest revision that [`Self::advance_roster`] has written. It is locked during a write.
    roster_revision: Mutex<u64>,
    /// Lock that keeps other processes from opening the volume.
    _lock: Option<FileLock>,
}

/// File that is locked while a process has the volume open.
const LOCK: &str = "lock";

impl Volume {
    /// Formats an empty or missing directory as a volume.
    ///
    /// The identity file is written last, so an interrupted format can be repeated.
    pub fn format(disk: Arc<dyn Disk>, root: &Path, identity: VolumeIdentity) -> Result<Self, Error> {
        let made = disk.create_dirs(root).and_then(|()| disk.list(root));
        let names = made.map_err(|error| Error::io("format", root, error))?;
        if names.iter().any(|name| identity::is_foreign(name)) {
            return Err(Error::new("format", root, VolumeErrorKind::Foreign));
        }
        directories::create_all(disk.as_ref(), root).map_err(|error| Error::io("format", root, error))?;
        identity.write(disk.as_ref(), root)?;
        // The directory may be new. Its entry in the parent directory must be durable too, or a crash would
        // lose the volume.
        let parent = root.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
        disk.sync_dir(parent).map_err(|error| Error::io("format", parent, error))?;
        Ok(Self::with(disk, root, identity))
    }

    /// Opens a formatted volume. Fails with [`VolumeErrorKind::Missing`] if there is no identity file.
    pub fn open(disk: Arc<dyn Disk>, root: &Path) -> Result<Self, Error> {
        if let Some(problem) = Self::pool_problem(disk.as_ref(), root) {
            return Err(Error::io("open", root, std::io::Error::other(problem)));
        }
        let identity = VolumeIdentity::read(disk.as_ref(), root)?;
        Ok(Self::with(disk, root, identity))
    }

    fn with(disk: Arc<dyn Disk>, root: &Path, identity: VolumeIdentity) -> Self {
        Self {
            directories: directories::PartDirectories::of(disk.as_ref(), root),
            disk,
            root: root.to_owned(),
            identity,
            writing: Arc::default(),
            has_slow_syncs: Arc::default(),
            slow_flushes: None,
            has_direct_writes: Arc::new(AtomicBool::new(true)),
            device: device_number(root),
            media: Medium::all_of(root),
            lacks_modes: false,
            pool: None,
            minio_around: minio_data_around(root),
            roster_revision: Mutex::default(),
            _lock: None,
        }
    }

    /// Stores the lock of the volume, so that it is released when the volume is closed.
    pub fn hold(&mut self, lock: FileLock) {
        self._lock = Some(lock);
        self.lacks_modes =
            is_readable_by_others(&self.root.join(LOCK)).unwrap_or(false) && lacks_modes(&self.root);
        self.watch_pool();
    }

    /// Locks the directory of a volume. Returns `None` if another process has the lock.
    pub fn lock(disk: &dyn Disk, root: &Path) -> std::io::Result<Option<FileLock>> {
        disk.lock(&root.join(LOCK))
    }

    /// Writes a roster into a directory before it is formatted as a volume.
    #[doc(hidden)]
    pub fn prepare_directory(disk: &dyn Disk, root: &Path, roster: &Roster) -> Result<(), Error> {
        roster.write(disk, root)
    }

    /// Writes the volume's copy of the roster. Fails if the disk is missing or was replaced by another one.
    #[doc(hidden)]
    pub fn store_roster(&self, roster: &Roster) -> Result<(), Error> {
        match self.is_there() {
            true => roster.write(self.disk.as_ref(), &self.root),
            false => Err(Error::new("write", &self.root, VolumeErrorKind::Missing)),
        }
    }

    /// The same for a running server, unless a later revision was written. A change does not wait for the slowest volume, so its write
    /// can overlap with that of the next change.
    #[doc(hidden)]
    pub fn advance_roster(&self, roster: &Roster) -> Result<(), Error> {
        let mut written = self.roster_revision.lock();
        if roster.revision >= *written {
            self.store_roster(roster)?;
            *written = roster.revision;
        }
        drop(written);
        Ok(())
    }

    /// Returns the id of the volume.
    pub const fn id(&self) -> VolumeId {
        self.identity.volume_id
    }

    /// Returns the disk of the volume.
    pub fn disk(&self) -> &Arc<dyn Disk> {
        &self.disk
    }

    /// Returns the id of the deployment that the volume belongs to.
    pub const fn deployment(&self) -> DeploymentId {
        self.identity.deployment_id
    }

    /// Returns the device number of the volume's file system, if it is known.
    #[doc(hidden)]
    pub fn device(&self) -> Option<&str> {
        self.device.as_deref()
    }

    /// Returns the media of the volume.
    #[doc(hidden)]
    pub fn media(&self) -> &[Medium] {
        &self.media
    }

    /// Returns whether other users can read its files, whatever their modes are.
    #[doc(hidden)]
    pub const fn lacks_modes(&self) -> bool {
        self.lacks_modes
    }

    /// Returns the directory of a MinIO server that contained the volume when it was opened.
    #[doc(hidden)]
    pub fn minio_around(&self) -> Option<&Path> {
        self.minio_around.as_deref()
    }

    /// Returns the root directory of the volume.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Creates a part file of `length_hint` bytes, if the length is known. Fails if less than the reserve
    /// would stay free.
    pub fn create(&self, id: BlobId, length_hint: Option<u64>) -> Result<PartWriter, Error> {
        self.create_file(id.into(), length_hint)
    }

    /// The same for a copy or a shard.
    #[doc(hidden)]
    pub fn create_file(&self, name: PartName, length_hint: Option<u64>) -> Result<PartWriter, Error> {
        self.check_free_space(&self.path(name), length_hint.unwrap_or(UNCACHED_FROM_BYTES))?;
        self.create_unchecked(name, length_hint)
    }

    /// The same for a file that frees more space than it takes. It may use half of the reserve.
    #[doc(hidden)]
    pub fn create_in_reserve(&self, name: PartName, length: u64) -> Result<PartWriter, Error> {
        match space::fits_into_reserve(self.space()?, length) {
            true => self.create_unchecked(name, Some(length)),
            false => Err(Error::new("create", &self.path(name), VolumeErrorKind::NoSpace)),
        }
    }

    fn create_unchecked(&self, name: PartName, length_hint: Option<u64>) -> Result<PartWriter, Error> {
        let path = self.path(name);
        // Shards are short, but their blobs are long.
        let blob_length = length_hint.map(|length| length * name.code().map_or(1, |code| code.data.into()));
        let new = NewFile { reserve_bytes: length_hint.unwrap_or(0), ..self.new_file(blob_length) };
        // A pool without one of its disks could put the file into the bare mount point.
        let check_pool = |written| {
            self.check_pool(written)
                .map_err(|problem| Error::io("create", &self.root, std::io::Error::other(problem)))
        };
        check_pool(None)?;
        // Another writer has the name. Its entry in `writing` must stay.
        if !self.writing.lock().insert(name) {
            return Err(Error::io("create", &path, std::io::ErrorKind::AlreadyExists.into()));
        }
        match self.add_file(name.blob, || self.disk.create(&path, new)) {
            Ok(file) => {
                let writing =
                    (Arc::clone(&self.writing), Arc::clone(&self.has_slow_syncs), length_hint.is_none());
                let writer =
                    PartWriter::new(Arc::clone(&self.disk), file, name, path, writing, self.slow_flushes());
                // Dropping the writer deletes the file.
                check_pool(Some(name)).map(|()| writer)
            }
            Err(error) => {
                self.writing.lock().remove(&name);
                Err(self.directory_error("create", &path, error))
            }
        }
    }

    /// Returns how to create a part file. With slow flushes, a direct write waits for the one that the disk is doing. So the bytes
    /// go through the page cache, and the upload goes on meanwhile. This copies them, which a fast disk does not need.
    fn new_file(&self, length_hint: Option<u64>) -> NewFile {
        let is_large = length_hint.is_none_or(|length| length >= UNCACHED_FROM_BYTES);
        let direct =
            is_large && self.slow_flushes().is_none() && self.has_direct_writes.load(Ordering::Relaxed);
        NewFile { direct, reserve_bytes: length_hint.unwrap_or(0) }
    }

    /// Opens a part file and checks its id, length and format.
    pub fn open_part(&self, id: BlobId) -> Result<PartReader, Error> {
        self.open_file(id.into())
    }

    /// The same for a copy or a shard.
    #[doc(hidden)]
    pub fn open_file(&self, name: PartName) -> Result<PartReader, Error> {
        let opened = PartReader::open(self.disk.as_ref(), self.path(name), name);
        match opened {
            Err(error) if error.is_not_found() && !self.is_there() => {
                Err(Error::new("open", &self.root, VolumeErrorKind::Missing))
            }
            opened => opened,
        }
    }

    /// Returns whether the disk is still mounted. If it is missing, a file that is not found may still exist
    /// on it.
    pub fn is_there(&self) -> bool {
        match VolumeIdentity::read(self.disk.as_ref(), &self.root) {
            Ok(identity) => identity == self.identity && self.check_pool(None).is_ok(),
            Err(error) => matches!(error.kind(), VolumeErrorKind::TooManyFiles),
        }
    }

    /// Deletes a part file. Returns `false` if there is none. The deletion is not synced: if a crash undoes
    /// it, the file is an orphan, which the sweep deletes.
    pub fn remove(&self, id: BlobId) -> Result<bool, Error> {
        self.remove_file(id.into())
    }

    /// The same for a copy or a shard.
    #[doc(hidden)]
    pub fn remove_file(&self, name: PartName) -> Result<bool, Error> {
        let path = self.path(name);
        match failpoint!("volume::part::before_remove", error).and_then(|()| self.disk.remove(&path)) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(Error::io("remove", &path, error))
            }
            Err(_) if self.is_there() => Ok(false),
            Err(_) => Err(Error::new("remove", &path, VolumeErrorKind::Missing)),
        }
    }

    /// Returns the length and the modification time of a part file, or `None` if there is none.
    pub fn stat(&self, id: BlobId) -> Result<Option<FileStat>, Error> {
        self.stat_file(id.into())
    }

    /// The same for a copy or a shard.
    #[doc(hidden)]
    pub fn stat_file(&self, name: PartName) -> Result<Option<FileStat>, Error> {
        let path = self.path(name);
        match self.disk.stat(&path) {
            Ok(stat) => Ok(Some(stat)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Error::io("stat", &path, error)),
        }
    }

    /// Lists up to `limit` blobs with a copy or a shard after `after`, in order. Reads one directory after the other.
    pub fn list(&self, after: Option<BlobId>, limit: usize) -> Result<Vec<BlobId>, Error> {
        let mut listed = Vec::new();
        let first = after.map_or(0, |after| after.as_bytes()[0]);
        for number in first..=u8::MAX {
            let names = self.names(number)?;
            let ids = names.iter().filter_map(|name| Some(PartName::parse(name)?.blob));
            let mut ids: Vec<BlobId> = ids.filter(|id| after.is_none_or(|after| *id > after)).collect();
            ids.sort_unstable();
            ids.dedup();
            listed.extend(ids);
            if listed.len() >= limit {
                listed.truncate(limit);
                break;
            }
        }
        Ok(listed)
    }

    /// Returns the size and the free space of the volume's disk.
    pub fn space(&self) -> Result<Space, Error> {
        self.disk.space(&self.root).map_err(|error| Error::io("statvfs", &self.root, error))
    }

    /// Returns the ids of the part files that are being written.
    pub fn writing(&self) -> Vec<BlobId> {
        self.writing.lock().iter().map(|name| name.blob).collect()
    }

    /// Returns whether the reserve stays free if `bytes` are written.
    pub fn has_free_space(&self, bytes: u64) -> Result<bool, Error> {
        Ok(space::has_free_space(self.space()?, bytes))
    }

    /// Fails if less than the reserve would stay free with a file of this length.
    #[doc(hidden)]
    pub fn check_free_space(&self, path: &Path, bytes: u64) -> Result<(), Error> {
        match self.has_free_space(bytes)? {
            true => Ok(()),
            false => Err(Error::new("create", path, VolumeErrorKind::NoSpace)),
        }
    }

    /// Returns the path of a part file.
    #[doc(hidden)]
    pub fn path(&self, name: impl Into<PartName>) -> PathBuf {
        let name = name.into();
        self.shard(name.blob.as_bytes()[0]).join(name.to_string())
    }
}

#[cfg(test)]
mod tests;
