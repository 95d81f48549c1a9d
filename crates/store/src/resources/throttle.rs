//! Rate limits of background work, which gives priority to clients.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use crate::sys::timer;

/// Time after the last client operation until the disks count as idle. Consecutive requests of one client
/// follow each other faster.
const IDLE_AFTER: Duration = Duration::from_millis(100);

/// Limits the rate of background work and gives priority to clients.
pub trait Throttle {
    /// Records that background work has read and written `bytes` in the time `took`. Waits until it is
    /// allowed to continue.
    fn spent(&self, bytes: u64, took: Duration) -> impl Future<Output = ()>;
}

/// Throttle without a limit.
pub struct Unthrottled;

impl Throttle for Unthrottled {
    async fn spent(&self, _bytes: u64, _took: Duration) {}
}

/// Number of client operations in progress: uploads, downloads and commits.
#[derive(Default)]
pub struct ClientActivity {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    in_progress: usize,
    last_end: Option<Instant>,
}

impl ClientActivity {
    /// Returns whether a client operation is in progress or has just ended.
    pub fn is_busy(&self) -> bool {
        self.was_busy_within(IDLE_AFTER)
    }

    /// Returns whether a client operation is in progress or has ended within this time.
    #[doc(hidden)]
    pub fn was_busy_within(&self, time: Duration) -> bool {
        let state = self.state.lock();
        state.in_progress > 0 || state.last_end.is_some_and(|last_end| timer::since(last_end) < time)
    }

    /// Counts a client operation until the returned guard is dropped.
    #[doc(hidden)]
    pub fn enter(self: &Arc<Self>) -> ActivityGuard {
        self.state.lock().in_progress += 1;
        ActivityGuard(Arc::clone(self))
    }
}

/// Client operation in progress.
pub struct ActivityGuard(Arc<ClientActivity>);

impl Drop for ActivityGuard {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.in_progress -= 1;
        state.last_end = Some(timer::now());
    }
}
