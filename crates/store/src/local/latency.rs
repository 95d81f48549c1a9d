//! Recent latencies of a volume.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::slot::LAG_MAX;
use crate::volume::DiskOperation;

/// The newest latency has this fraction of the weight: one eighth. So the average depends on the last ten to
/// twenty operations.
const WEIGHT_DIVISOR: u64 = 8;

/// Shortest time before another copy is read as well. With a shorter one, disks that are only busy would do
/// all work twice.
const HEDGE_MIN: Duration = Duration::from_millis(50);

/// Multiple of the recent latency after which another copy is read as well. A healthy disk rarely takes this
/// long.
const HEDGE_FACTOR: u32 = 4;

/// Latency from which a read counts as slow. Flash reads a chunk faster even when it is busy; hard disks and
/// network storage can take this long.
const SLOW_MIN: Duration = match cfg!(test) {
    false => Duration::from_millis(10),
    true => Duration::from_millis(100),
};

/// Moving averages in microseconds, from the time when an operation is queued to its end. If two threads
/// update an average at the same time, one of the two values is lost, which does not matter.
#[derive(Default)]
pub(crate) struct Latencies {
    reads: AtomicU64,
    syncs: AtomicU64,
}

impl Latencies {
    /// Adds the latency of an operation to its average. Only reads and syncs have one.
    pub(super) fn record(&self, operation: DiskOperation, latency: Duration) {
        let average = match operation {
            DiskOperation::Read => &self.reads,
            DiskOperation::Sync => &self.syncs,
            DiskOperation::Look | DiskOperation::Write => return,
        };
        let (old, new) = (average.load(Ordering::Relaxed), latency.as_micros() as u64);
        let updated = match old {
            0 => new,
            old => old - old / WEIGHT_DIVISOR + new / WEIGHT_DIVISOR,
        };
        average.store(updated.max(1), Ordering::Relaxed);
    }

    /// Returns the average latency of reading a chunk. It is 0 before the first read.
    pub(crate) fn reads(&self) -> Duration {
        Duration::from_micros(self.reads.load(Ordering::Relaxed))
    }

    /// Returns the average latency of making a part file durable. It is 0 before the first sync.
    pub(crate) fn syncs(&self) -> Duration {
        Duration::from_micros(self.syncs.load(Ordering::Relaxed))
    }

    /// Returns whether a read with this latency was slow. The average must not contain this read yet. A
    /// single slow read of a volume that is usually fast does not count.
    pub(super) fn is_slow(&self, latency: Duration) -> bool {
        let recent = self.reads();
        latency >= SLOW_MIN && (recent.is_zero() || recent >= SLOW_MIN)
    }

    /// Returns how long a read may take before the copy on the `next` volume is read as well. This is a
    /// multiple of the recent latency of this volume or of the next one, whichever is lower. Otherwise a disk
    /// that has become slow would get more time because it is slow.
    pub(super) fn hedge_after(&self, next: &Self) -> Duration {
        let recent = match next.reads() {
            Duration::ZERO => self.reads(),
            next => self.reads().min(next),
        };
        (recent * HEDGE_FACTOR).clamp(HEDGE_MIN, LAG_MAX)
    }
}

#[cfg(test)]
#[path = "latency_tests.rs"]
mod tests;
