//! Finds out whether the flushes of a disk are slow even when it has nothing else to do (`docs/internals/decisions/parts.md`).
//!
//! One fast flush proves that a disk is fast. A slow one proves little, because a disk is often busy when the server starts.
//! So a disk that seems slow is measured again, with longer and longer pauses.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::Weak;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::Volume;
use super::VolumeIdentity;
use super::probe::PROBE_MAX;
use super::probe::remove_probe;
use super::probe::write_probe;
use super::sync_group;
use super::sync_group::SyncGroup;
use crate::sys::disk::Disk;
use crate::sys::timer;

/// Time for two syncs from which the flushes of a disk count as slow: a hard disk, or a volume of a cloud provider without a cache.
const SLOW_FLUSH: Duration = Duration::from_millis(10);

/// Number of measurements before the volume is used.
const FIRST_ATTEMPTS: u32 = 3;

/// Pause before the next measurement. Each further pause is half as long again.
const PAUSE_MIN: Duration = Duration::from_secs(1);

/// Pause at which the measurements end, after about an hour. They would keep an idle hard disk from sleeping.
const PAUSE_MAX: Duration = Duration::from_secs(30 * 60);

/// Ways to save flushes on a disk where they are slow.
pub(super) struct SlowFlushes {
    pub(super) group: Arc<SyncGroup>,
    /// `true` if the sync of a new file also makes its directory entry durable.
    pub(super) syncs_entries_with_files: bool,
    /// `true` if a later measurement has shown that the disk was only busy.
    is_fast: Arc<AtomicBool>,
}

impl SlowFlushes {
    pub(super) fn new(syncs_entries_with_files: bool) -> Self {
        Self {
            group: SyncGroup::new(sync_group::WAIT_MAX),
            syncs_entries_with_files,
            is_fast: Arc::default(),
        }
    }
}

impl Volume {
    /// Measures how long the disk needs to make a block durable, and whether it can write past the page cache. Must be called before clients use the volume. Without it, large
    /// part files are written as on a fast disk.
    pub fn measure_flushes(&mut self) {
        let probe = FlushProbe {
            disk: Arc::clone(&self.disk),
            root: self.root.clone(),
            identity: self.identity.clone(),
            has_direct_writes: Arc::clone(&self.has_direct_writes),
        };
        let slow = SlowFlushes::new(false);
        let is_fast = Arc::downgrade(&slow.is_fast);
        let (sender, receiver) = crossbeam_channel::unbounded();
        // A disk that hangs must not keep the server from its start, so it gets a thread and a time limit.
        let measuring = move || {
            let is_slow = (0..FIRST_ATTEMPTS).all(|_| probe.measure().is_some_and(|time| time >= SLOW_FLUSH));
            let _ = sender
                .send((is_slow, is_slow && probe.disk.syncs_entries_with_files(&probe.root.join("blobs"))));
            probe.repeat(&is_fast);
        };
        if std::thread::Builder::new().name("flushes".to_owned()).spawn(measuring).is_ok() {
            let (is_slow, syncs_entries_with_files) =
                timer::receive_within(&receiver, PROBE_MAX).unwrap_or((true, false));
            self.slow_flushes = is_slow.then_some(SlowFlushes { syncs_entries_with_files, ..slow });
            tracing::debug!(volume = %self.root.display(), is_slow, syncs_entries_with_files, "flushes were measured");
        }
    }

    /// Returns the ways to save flushes, if all measurements so far were slow.
    pub(super) fn slow_flushes(&self) -> Option<&SlowFlushes> {
        self.slow_flushes.as_ref().filter(|slow| !slow.is_fast.load(Ordering::Relaxed))
    }
}

/// Measures the flushes of a volume, without keeping the volume open.
struct FlushProbe {
    disk: Arc<dyn Disk>,
    root: PathBuf,
    identity: VolumeIdentity,
    has_direct_writes: Arc<AtomicBool>,
}

impl FlushProbe {
    /// Returns the time in which a block becomes durable, or `None` if it cannot be written.
    fn measure(&self) -> Option<Duration> {
        let begun = timer::now();
        let time = write_probe(self.disk.as_ref(), &self.root, &self.has_direct_writes)
            .ok()
            .map(|()| timer::since(begun));
        // A file that stays is removed by the next probe.
        let _ = remove_probe(self.disk.as_ref(), &self.root);
        time
    }

    /// Measures until a flush is fast, and then sets `is_fast`. Ends earlier if no volume needs the result.
    fn repeat(&self, is_fast: &Weak<AtomicBool>) {
        let pauses = std::iter::successors(Some(PAUSE_MIN), |pause| Some(*pause * 3 / 2));
        for pause in pauses.take_while(|pause| *pause < PAUSE_MAX) {
            timer::block_for(pause);
            let Some(is_fast) = is_fast.upgrade() else { return };
            // Below an empty mount point, there is another disk.
            let is_there = VolumeIdentity::read(self.disk.as_ref(), &self.root)
                .is_ok_and(|found| found == self.identity);
            if is_there && self.measure().is_some_and(|time| time < SLOW_FLUSH) {
                tracing::debug!(volume = %self.root.display(), "flushes are fast: the disk was only busy");
                return is_fast.store(true, Ordering::Relaxed);
            }
        }
    }
}
