//! Decides how long a group waits for more transactions.
//!
//! Clients that write one object after the other send the next one a moment after the reply. On a disk with slow syncs, those
//! that come just too late wait for a whole sync, so two halves of the clients take turns. A group that waits a moment for the
//! clients that were just answered gets all of them: twice as many writes for each sync.

use std::time::Duration;

/// Faster writes are not worth waiting for.
const SLOW_WRITE: Duration = Duration::from_millis(2);

/// Longest wait, as a part of the last write.
const SHARE: u32 = 8;

/// Longest wait of all, also after a write that a failing disk has held up for seconds.
const WAIT_MAX: Duration = Duration::from_millis(10);

/// Number of groups that do not wait after a wait that brought nothing.
const GROUPS_WITHOUT_WAIT: u32 = 32;

/// Results of the last group, which decide how long the next one waits.
#[derive(Default)]
pub(super) struct Gathering {
    /// Time that the last group took to write.
    last_write: Duration,
    /// Number of transactions that the next group can have: those that were just answered, and those that were waiting.
    expected: usize,
    /// Number of groups that still do not wait.
    without_wait: u32,
}

impl Gathering {
    /// Records a group: its size, the time that it took, and the number of transactions that are waiting at its end.
    pub(super) fn written(&mut self, size: usize, took: Duration, waiting: usize) {
        (self.last_write, self.expected) = (took, size + waiting);
        self.without_wait = self.without_wait.saturating_sub(1);
    }

    /// Returns the number of transactions that a group of this size should wait for, and the longest time for it.
    pub(super) fn wait_for(&self, size: usize) -> Option<(usize, Duration)> {
        let is_useful = size < self.expected && self.last_write >= SLOW_WRITE && self.without_wait == 0;
        is_useful.then(|| (self.expected, (self.last_write / SHARE).min(WAIT_MAX)))
    }

    /// Records how many transactions a wait brought.
    pub(super) fn waited(&mut self, brought: usize) {
        if brought == 0 {
            self.without_wait = GROUPS_WITHOUT_WAIT;
        }
    }
}

#[cfg(test)]
#[path = "gathering_tests.rs"]
mod tests;
