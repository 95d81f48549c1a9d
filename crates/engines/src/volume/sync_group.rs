//! Lets the part files of a disk with slow flushes share their syncs.
//!
//! A file system commits its journal once for all syncs that wait. A sync that comes a moment later waits for the end of that
//! commit, and then for its own. So a complete file waits a moment for the other files that are being written.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Condvar;
use parking_lot::Mutex;

/// Longest wait: about one commit of the journal on a hard disk, which is the time that the wait can save.
pub(super) const WAIT_MAX: Duration = Duration::from_millis(20);

/// Number of files that do not wait after a wait that brought no other file, as behind a slow client.
const FILES_WITHOUT_WAIT: u32 = 8;

/// Files of one volume that will need a sync.
pub(super) struct SyncGroup {
    wait_max: Duration,
    state: Mutex<State>,
    released: Condvar,
}

#[derive(Default)]
struct State {
    /// Number of files that are not complete yet.
    incomplete: usize,
    /// Number of complete files that wait for them.
    waiting: usize,
    /// Increases when the waiting files begin their syncs.
    generation: u64,
    /// Number of files that still do not wait.
    without_wait: u32,
}

/// A file that is being written. The others wait for it until it is dropped.
pub(super) struct Member(Arc<SyncGroup>);

impl SyncGroup {
    /// Creates a group whose files wait up to `wait_max` for each other.
    pub(super) fn new(wait_max: Duration) -> Arc<Self> {
        Arc::new(Self { wait_max, state: Mutex::default(), released: Condvar::new() })
    }

    /// Adds a new file.
    pub(super) fn join(self: &Arc<Self>) -> Member {
        self.state.lock().incomplete += 1;
        Member(Arc::clone(self))
    }

    fn release(&self, state: &mut State) {
        (state.generation, state.waiting) = (state.generation + 1, 0);
        self.released.notify_all();
    }
}

impl Member {
    /// Waits until the other files are complete too, or until the time of the first waiting file is over.
    pub(super) fn wait_for_others(self) {
        let group = Arc::clone(&self.0);
        drop(self);
        let mut state = group.state.lock();
        if state.incomplete == 0 || state.without_wait > 0 {
            state.without_wait = state.without_wait.saturating_sub(1);
            return;
        }
        state.waiting += 1;
        let generation = state.generation;
        group.released.wait_while_for(&mut state, |state| state.generation == generation, group.wait_max);
        if state.generation == generation {
            if state.waiting == 1 {
                state.without_wait = FILES_WITHOUT_WAIT;
            }
            group.release(&mut state);
        }
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.incomplete -= 1;
        if state.incomplete == 0 {
            self.0.release(&mut state);
        }
    }
}

#[cfg(test)]
#[path = "sync_group_tests.rs"]
mod tests;
