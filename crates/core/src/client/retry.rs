//! Time limits and further attempts.

use std::time::Duration;

use super::ClientError;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Longest `Retry-After` for which a background job holds a request. The job has its own backoff after that.
const BACKGROUND_PAUSE_MAX: Duration = Duration::from_secs(30);

/// Rule for the attempts of a request that can be repeated safely.
pub struct Retries {
    attempts: u32,
    first_pause: Duration,
    /// If the server demands a longer pause, the request fails at once.
    pause_max: Duration,
    /// Total of the pauses up to which a server that throttles gets more attempts.
    patience: Duration,
}

impl Retries {
    /// For requests that a client or an operator waits for. The second attempt also covers a connection that
    /// the server has closed while the request was on its way.
    pub const QUICK: Self = Self {
        attempts: 2,
        first_pause: Duration::from_millis(50),
        pause_max: Duration::from_secs(2),
        patience: Duration::ZERO,
    };

    /// For part files and the archive, where one failed request fails a whole transfer. Clouds throttle for
    /// some seconds while they adapt to a load, and SDKs wait for a minute.
    pub(crate) const STORAGE: Self = Self {
        attempts: 3,
        first_pause: Duration::from_millis(200),
        pause_max: Duration::from_secs(5),
        patience: Duration::from_secs(8),
    };

    /// Repeats `attempt` after transient errors. Returns the result of the last one.
    pub async fn run<T>(&self, attempt: impl AsyncFn() -> Result<T, ClientError>) -> Result<T, ClientError> {
        let mut backoff = Backoff::new(self.first_pause, self.pause_max);
        let (mut attempts, mut paused) = (0, Duration::ZERO);
        loop {
            let error = match attempt().await {
                Err(error) if error.is_transient() && error.retry_after() <= Some(self.pause_max) => error,
                result => return result,
            };
            attempts += 1;
            if attempts >= self.attempts && !(error.is_throttling() && paused < self.patience) {
                return Err(error);
            }
            let pause = error.retry_after().unwrap_or_default() + backoff.next_delay();
            paused += pause;
            timer::sleep(pause).await;
        }
    }
}

impl ClientError {
    /// Returns the error after the pause that the server demands. For jobs that repeat a request themselves.
    pub async fn after_pause(self) -> Self {
        self.after_pause_up_to(BACKGROUND_PAUSE_MAX).await
    }

    /// Like [`Self::after_pause`], with another limit.
    pub async fn after_pause_up_to(self, limit: Duration) -> Self {
        if let Some(pause) = self.retry_after() {
            timer::sleep(pause.min(limit)).await;
        }
        self
    }
}

/// Waits for a request, but no longer than `limit`.
pub async fn within<T>(
    limit: Duration,
    request: impl Future<Output = Result<T, ClientError>>,
) -> Result<T, ClientError> {
    let late = |_| Err(ClientError::Unavailable("no response in time".to_owned()));
    timer::timeout(limit, request).await.unwrap_or_else(late)
}

#[cfg(test)]
#[path = "retry_tests.rs"]
mod tests;
