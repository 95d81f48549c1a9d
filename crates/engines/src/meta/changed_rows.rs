//! Keys of the rows that commits change, for a migration that copies rows meanwhile.
//!
//! The sequencer adds the keys of a group after its write. So a reader that takes a key first,
//! and then reads the row, sees at least this change.

use std::collections::HashSet;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

use super::keys::RowKey;

/// Maximum number of keys in memory. They need about 100 bytes each.
const KEYS_MAX: usize = 500_000;

/// Changes since they were taken last.
#[derive(Default)]
pub struct ChangedRows {
    is_recording: AtomicBool,
    changes: Mutex<Changes>,
}

/// Keys of rows that may have changed.
#[derive(Debug, Default)]
pub struct Changes {
    /// The keys.
    pub keys: HashSet<RowKey>,
    /// `true` if other rows may have changed too. Only a comparison finds them.
    pub are_incomplete: bool,
}

impl ChangedRows {
    pub(super) fn is_recording(&self) -> bool {
        self.is_recording.load(Ordering::Acquire)
    }

    /// Adds the keys of a group. If its write has failed, its outcome is decided later, and nothing reports it.
    pub(super) fn add(&self, keys: Vec<RowKey>, is_written: bool) {
        let mut changes = self.changes.lock();
        if changes.keys.len() + keys.len() > KEYS_MAX {
            changes.keys = HashSet::new();
            changes.are_incomplete = true;
        }
        changes.are_incomplete |= !is_written;
        if !changes.are_incomplete {
            changes.keys.extend(keys);
        }
    }

    /// Starts to record, and forgets earlier changes. Commits that are running now may be missing: only those after the next
    /// commit of the caller are recorded.
    pub fn start(&self) {
        self.is_recording.store(true, Ordering::Release);
        self.take();
    }

    /// Stops to record.
    pub fn stop(&self) {
        self.is_recording.store(false, Ordering::Release);
        self.take();
    }

    /// Returns the changes since the last call.
    pub fn take(&self) -> Changes {
        std::mem::take(&mut *self.changes.lock())
    }

    /// Returns whether a row may have changed since the changes were taken last.
    pub fn may_contain(&self, key: &RowKey) -> bool {
        let changes = self.changes.lock();
        changes.are_incomplete || changes.keys.contains(key)
    }
}

#[cfg(test)]
#[path = "changed_rows_tests.rs"]
mod tests;
