//! Free space on the disk of one volume. It is read in the background, so that requests never wait for it.

use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use crate::sys::disk::Space;
use crate::sys::timer;
use crate::volume;

/// Age at which the last value is read again.
const REFRESH_AFTER: Duration = Duration::from_secs(1);

/// Last known size and free space of a disk.
#[derive(Default)]
pub(crate) struct FreeSpace {
    space: Mutex<Option<Space>>,
    /// Time when the last refresh began.
    refreshed_at: Mutex<Option<Instant>>,
}

impl FreeSpace {
    /// Returns the last value, or `None` if the disk has not reported any yet.
    pub(crate) fn last(&self) -> Option<Space> {
        *self.space.lock()
    }

    /// Stores a new value.
    pub(crate) fn update(&self, space: Space) {
        *self.space.lock() = Some(space);
    }

    /// Subtracts a new file until the next refresh, so that a burst of uploads does not choose the same volumes.
    pub(crate) fn reserve(&self, bytes: u64) {
        if let Some(space) = self.space.lock().as_mut() {
            // A file that is refused must not make the reserve look used.
            let reserve = volume::reserve_bytes(space.total_bytes).min(space.available_bytes);
            space.available_bytes = space.available_bytes.saturating_sub(bytes).max(reserve);
        }
    }

    /// Returns whether a multiple of the reserve is free. An unknown disk counts as one with enough space.
    pub(super) fn has_reserves(&self, count: u64) -> bool {
        self.last()
            .is_none_or(|space| space.available_bytes >= count * volume::reserve_bytes(space.total_bytes))
    }

    /// Returns whether the caller must read the free space now, because the last refresh is too old. If
    /// another thread holds the lock, that thread does it.
    pub(super) fn begin_refresh(&self) -> bool {
        let now = timer::now();
        let Some(mut refreshed_at) = self.refreshed_at.try_lock() else { return false };
        let is_due = refreshed_at.is_none_or(|at| now.duration_since(at) >= REFRESH_AFTER);
        if is_due {
            *refreshed_at = Some(now);
        }
        is_due
    }
}
