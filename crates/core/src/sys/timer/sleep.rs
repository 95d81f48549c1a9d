//! Futures that end at a deadline.

use std::io;
use std::pin::Pin;
use std::pin::pin;
use std::task::Context;
use std::task::Poll;
use std::time::Duration;
use std::time::Instant;

use pin_project_lite::pin_project;

use super::now;
use super::skipped;
use super::stopped_at;

/// Longest sleep. A later deadline could overflow the clock.
const SLEEP_MAX: Duration = Duration::from_secs(30 * 365 * 86_400);

pin_project! {
    /// A future that ends at its deadline.
    #[must_use = "a future does nothing unless it is awaited"]
    pub struct Sleep {
        #[pin]
        timer: tokio::time::Sleep,
        deadline: Instant,
    }
}

pin_project! {
    /// A future with a deadline.
    #[must_use = "a future does nothing unless it is awaited"]
    pub struct Timeout<F> {
        #[pin]
        work: F,
        #[pin]
        limit: Sleep,
    }
}

/// The deadline of a [`Timeout`] has passed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("deadline has elapsed")]
pub struct TimedOut;

impl From<TimedOut> for io::Error {
    fn from(_: TimedOut) -> Self {
        io::ErrorKind::TimedOut.into()
    }
}

/// Sleeps for a time, which begins with this call.
pub fn sleep(time: Duration) -> Sleep {
    sleep_until(now() + time.min(SLEEP_MAX))
}

/// Sleeps until a deadline.
pub fn sleep_until(deadline: Instant) -> Sleep {
    Sleep { timer: tokio::time::sleep_until(deadline.into()), deadline }
}

/// Runs a future for at most this time, which begins with this call.
pub fn timeout<F: IntoFuture>(time: Duration, work: F) -> Timeout<F::IntoFuture> {
    Timeout { work: work.into_future(), limit: sleep(time) }
}

/// Runs a future at most until a deadline.
pub fn timeout_at<F: IntoFuture>(deadline: Instant, work: F) -> Timeout<F::IntoFuture> {
    Timeout { work: work.into_future(), limit: sleep_until(deadline) }
}

impl Sleep {
    /// Sets a new deadline, also after the old one has passed.
    pub fn reset(self: Pin<&mut Self>, deadline: Instant) {
        let this = self.project();
        *this.deadline = deadline;
        this.timer.reset(deadline.into());
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let mut this = self.project();
        // Registered before the clock is read, so that no move in between is missed.
        #[cfg(any(test, feature = "testing"))]
        super::test_clock::wake_when_moved(context.waker());
        if stopped_at().is_some() {
            return if now() >= *this.deadline { Poll::Ready(()) } else { Poll::Pending };
        }
        if let Some(skipped) = skipped() {
            let Some(real) = this.deadline.checked_sub(skipped) else { return Poll::Ready(()) };
            this.timer.as_mut().reset(real.into());
        }
        this.timer.poll(context)
    }
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, TimedOut>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        if let Poll::Ready(output) = this.work.poll(context) {
            return Poll::Ready(Ok(output));
        }
        // Work that always uses up the budget of its task would otherwise keep the timer from being polled.
        pin!(tokio::task::unconstrained(this.limit)).poll(context).map(|()| Err(TimedOut))
    }
}
