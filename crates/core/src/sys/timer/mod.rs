//! Monotonic time, sleeps and timeouts. No other module reads or waits for time by itself, so a test that moves the
//! clock (`TestClock`) moves all of it. `tests/tidy/time.rs` checks this.
//!
//! The timers inside libraries, such as the keep-alive of actix, always follow the clock of the machine.

mod sleep;
#[cfg(any(test, feature = "testing"))]
mod test_clock;

use std::borrow::Borrow;
use std::time::Duration;
use std::time::Instant;

use crossbeam_channel::Receiver;
use crossbeam_channel::RecvTimeoutError;

pub use sleep::Sleep;
pub use sleep::TimedOut;
pub use sleep::Timeout;
pub use sleep::sleep;
pub use sleep::sleep_until;
pub use sleep::timeout;
pub use sleep::timeout_at;
#[cfg(any(test, feature = "testing"))]
pub use test_clock::StoppedClock;
#[cfg(any(test, feature = "testing"))]
pub use test_clock::TestClock;

/// Interval in which a blocked thread looks whether a test has moved the clock.
const TEST_POLL: Duration = Duration::from_millis(5);

/// Returns the time by which a test has moved the clock forward, or `None` if no test controls it.
#[inline]
pub(super) fn skipped() -> Option<Duration> {
    #[cfg(any(test, feature = "testing"))]
    return test_clock::skipped();
    #[cfg(not(any(test, feature = "testing")))]
    None
}

/// Returns the milliseconds by which a test has set the wall clock ahead.
#[inline]
pub(super) fn wall_error() -> i64 {
    #[cfg(any(test, feature = "testing"))]
    return test_clock::wall_error();
    #[cfg(not(any(test, feature = "testing")))]
    0
}

/// Returns the time of the machine at which a test has stopped the clock, or `None` if it runs.
#[inline]
fn stopped_at() -> Option<Instant> {
    #[cfg(any(test, feature = "testing"))]
    return test_clock::stopped_at();
    #[cfg(not(any(test, feature = "testing")))]
    None
}

/// Returns the monotonic time.
#[inline]
pub fn now() -> Instant {
    let now = stopped_at().unwrap_or_else(|| tokio::time::Instant::now().into_std());
    skipped().map_or(now, |skipped| now + skipped)
}

/// Returns the time that has passed since an instant; zero for one in the future.
#[inline]
pub fn since(earlier: impl Borrow<Instant>) -> Duration {
    now().saturating_duration_since(*earlier.borrow())
}

/// Blocks the thread for a time.
pub fn block_for(time: Duration) {
    match skipped() {
        None => std::thread::sleep(time),
        Some(_) => drop(receive_within(&crossbeam_channel::never::<()>(), time)),
    }
}

/// Blocks the thread until a message arrives, for at most this time.
pub fn receive_within<T>(channel: &Receiver<T>, time: Duration) -> Result<T, RecvTimeoutError> {
    match now().checked_add(time) {
        Some(deadline) => receive_by(channel, deadline),
        None => Ok(channel.recv()?),
    }
}

/// Blocks the thread until a message arrives, at most until the deadline.
pub fn receive_by<T>(channel: &Receiver<T>, deadline: Instant) -> Result<T, RecvTimeoutError> {
    let mut left = Duration::MAX;
    loop {
        left = left.min(deadline.saturating_duration_since(now()));
        let step = if skipped().is_some() { left.min(TEST_POLL) } else { left };
        match channel.recv_timeout(step) {
            Err(RecvTimeoutError::Timeout) if step < left => left -= step,
            received => return received,
        }
    }
}

#[cfg(test)]
mod tests;
