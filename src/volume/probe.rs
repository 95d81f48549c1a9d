//! The probe that checks whether a failed volume works again. It treats a block like a part file: writes it
//! past the page cache, makes it durable, reads it back and deletes it.

use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc;
use std::time::Duration;
use std::time::Instant;

use super::AlignedBuffer;
use super::BLOCK_BYTES;
use super::Error;
use super::SlowFlushes;
use super::Volume;
use super::VolumeErrorKind;
use crate::sys::disk::Disk;
use crate::sys::disk::NewFile;

/// Name of the file in the root directory of the volume.
const NAME: &str = "probe";

/// Time limit for writing and for reading the block. No client uses the disk during a probe, so a slower disk
/// has failed.
const PROBE_MAX: Duration = Duration::from_secs(2);

/// Time for two syncs from which the flushes of a disk count as slow: a hard disk, or a volume of a cloud provider without a cache.
const SLOW_FLUSH: Duration = Duration::from_millis(10);

/// Number of measurements. One fast one is sufficient, because others can be slow for other reasons.
const FLUSH_ATTEMPTS: u32 = 3;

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
        let begun = Instant::now();
        let missing = || Error::new("probe", &self.root, VolumeErrorKind::Missing);
        if !self.is_there() {
            return Probe { read: Err(missing()), written: Err(missing()) };
        }
        let written = write_probe(self.disk.as_ref(), &self.root).and_then(|()| self.check_time(begun));
        let begun = Instant::now();
        let read = match &written {
            Ok(()) => self.read_probe().and_then(|()| self.check_time(begun)),
            // There is no block to read back. The identity file could be read, which must be enough.
            Err(_) => Ok(()),
        };
        let written = written.and_then(|()| remove_probe(self.disk.as_ref(), &self.root));
        Probe { read, written }
    }

    /// Measures how long the disk needs to make a block durable. Must be called before clients use the volume. Without it, large
    /// part files are written as on a fast disk.
    pub fn measure_flushes(&mut self) {
        let (disk, root) = (Arc::clone(&self.disk), self.root.clone());
        let (sender, receiver) = mpsc::channel();
        // A disk that hangs must not keep the server from its start, so it gets a thread and a time limit.
        let measuring = move || {
            let is_slow = (0..FLUSH_ATTEMPTS).all(|_| is_flush_slow(disk.as_ref(), &root));
            sender.send((is_slow, is_slow && disk.syncs_entries_with_files(&root.join("blobs"))))
        };
        if std::thread::Builder::new().name("flushes".to_owned()).spawn(measuring).is_ok() {
            let (is_slow, syncs_entries_with_files) =
                receiver.recv_timeout(PROBE_MAX).unwrap_or((true, false));
            self.slow_flushes = is_slow.then(|| SlowFlushes::new(syncs_entries_with_files));
            tracing::debug!(volume = %self.root.display(), is_slow, syncs_entries_with_files, "flushes were measured");
        }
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
        match begun.elapsed() <= PROBE_MAX {
            true => Ok(()),
            false => Err(Error::io("probe", &self.root, std::io::ErrorKind::TimedOut.into())),
        }
    }
}

/// Returns whether a block takes long to become durable.
fn is_flush_slow(disk: &dyn Disk, root: &Path) -> bool {
    let begun = Instant::now();
    let written = write_probe(disk, root);
    let elapsed = begun.elapsed();
    // A file that stays is removed by the next probe.
    let _ = remove_probe(disk, root);
    written.is_ok() && elapsed >= SLOW_FLUSH
}

fn write_probe(disk: &dyn Disk, root: &Path) -> Result<(), Error> {
    let path = root.join(NAME);
    let failed = |operation| move |error| Error::io(operation, &root.join(NAME), error);
    // An interrupted earlier probe may have left its file.
    match disk.remove(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            return Err(failed("remove")(error));
        }
        _ => {}
    }
    let new = NewFile { direct: true, reserve_bytes: 0 };
    let file = disk.create(&path, new).map_err(failed("create"))?;
    file.write_at(pattern().bytes(), 0).map_err(failed("write"))?;
    file.sync().map_err(failed("sync"))?;
    disk.sync_dir(root).map_err(failed("sync"))
}

fn remove_probe(disk: &dyn Disk, root: &Path) -> Result<(), Error> {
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
