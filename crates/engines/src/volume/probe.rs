//! The probe that checks whether a failed volume works again. It treats a block like a part file: writes it
//! past the page cache, makes it durable, reads it back and deletes it.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use super::AlignedBuffer;
use super::BLOCK_BYTES;
use super::Error;
use super::Volume;
use super::VolumeErrorKind;
use crate::sys::disk::Disk;
use crate::sys::disk::NewFile;
use crate::sys::timer;

/// Name of the file in the root directory of the volume.
const NAME: &str = "probe";

/// Time limit for writing and for reading the block. No client uses the disk during a probe, so a slower disk
/// has failed.
pub(super) const PROBE_MAX: Duration = Duration::from_secs(2);

/// Result of a probe.
#[derive(Debug)]
pub struct Probe {
    /// `true` if the volume exists and its files can be read.
    pub read: Result<(), Error>,
    /// `true` if the volume can be written to.
    pub written: Result<(), Error>,
}

impl Volume {
    /// Probes the volume. Writes nothing if the volume is missing: see [`VolumeErrorKind::Missing`].
    pub fn probe(&self) -> Probe {
        let begun = timer::now();
        let missing = || Error::new("probe", &self.root, VolumeErrorKind::Missing);
        if !self.is_there() || self.may_lack_mount() {
            return Probe { read: Err(missing()), written: Err(missing()) };
        }
        let written = write_probe(self.disk.as_ref(), &self.root, &self.has_direct_writes)
            .and_then(|()| self.check_time(begun));
        let begun = timer::now();
        let read = match &written {
            Ok(()) => self.read_probe().and_then(|()| self.check_time(begun)),
            // There is no block to read back. The identity file could be read, which must be enough.
            Err(_) => Ok(()),
        };
        let written = written.and_then(|()| remove_probe(self.disk.as_ref(), &self.root));
        Probe { read, written }
    }

    fn read_probe(&self) -> Result<(), Error> {
        let path = self.root.join(NAME);
        let mut bytes = vec![0; BLOCK_BYTES];
        let read = self.disk.open(&path).and_then(|file| file.read_at(&mut bytes, 0));
        read.map_err(|error| Error::io("read", &path, error))?;
        match bytes == pattern().bytes() {
            true => Ok(()),
            false => Err(Error::new(
                "read",
                &path,
                VolumeErrorKind::Corrupt("the probe was read back with different bytes"),
            )),
        }
    }

    fn check_time(&self, begun: Instant) -> Result<(), Error> {
        match timer::since(begun) <= PROBE_MAX {
            true => Ok(()),
            false => Err(Error::io("probe", &self.root, std::io::ErrorKind::TimedOut.into())),
        }
    }
}

/// Writes the block. Clears `has_direct_writes` if the file system opens a file for direct I/O but cannot write it, as mergerfs does.
pub(super) fn write_probe(disk: &dyn Disk, root: &Path, has_direct_writes: &AtomicBool) -> Result<(), Error> {
    let path = root.join(NAME);
    let failed = |operation| move |error| Error::io(operation, &root.join(NAME), error);
    // An interrupted earlier probe may have left its file.
    match disk.remove(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            return Err(failed("remove")(error));
        }
        _ => {}
    }
    let new = NewFile { direct: has_direct_writes.load(Ordering::Relaxed), reserve_bytes: 0 };
    let file = disk.create(&path, new).map_err(failed("create"))?;
    match file.write_at(pattern().bytes(), 0) {
        Err(error) if new.direct && error.kind() == std::io::ErrorKind::InvalidInput => {
            tracing::info!(volume = %root.display(), "this file system has no direct writes; large files pass through the page cache");
            has_direct_writes.store(false, Ordering::Relaxed);
            drop(file);
            return write_probe(disk, root, has_direct_writes);
        }
        written => written.map_err(failed("write"))?,
    }
    file.sync().map_err(failed("sync"))?;
    if !file.is_direct() {
        // The block must be read back from the disk.
        file.forget(0, BLOCK_BYTES as u64);
    }
    disk.sync_dir(root).map_err(failed("sync"))
}

pub(super) fn remove_probe(disk: &dyn Disk, root: &Path) -> Result<(), Error> {
    let path = root.join(NAME);
    disk.remove(&path).map_err(|error| Error::io("remove", &path, error))
}

fn pattern() -> AlignedBuffer {
    let mut buffer = AlignedBuffer::with_capacity(BLOCK_BYTES);
    while !buffer.is_full() {
        buffer.fill_from(b"holdall probe \n\n");
    }
    buffer
}
