//! Token buckets.

use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

/// Capacity of a token bucket, and the time in which an empty bucket fills up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rate {
    /// Capacity of the bucket.
    pub tokens: u64,
    /// Time in which an empty bucket fills up.
    pub per: Duration,
}

impl Rate {
    /// Returns the time in which this number of tokens is added.
    fn time_of(self, tokens: u64) -> Duration {
        let nanos = self.per.as_nanos() * u128::from(tokens) / u128::from(self.tokens.max(1));
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

/// Token bucket that stores only the time when it will be full again, so it takes 16 bytes and needs no
/// refill task. Callers pass the time of the monotonic clock: if a wall clock were set back, all senders
/// would be locked out.
pub struct TokenBucket(Mutex<Instant>);

impl TokenBucket {
    /// Creates a full bucket.
    pub const fn new(now: Instant) -> Self {
        Self(Mutex::new(now))
    }

    /// Takes a token. If there is none, returns the time until the next one.
    pub fn take(&self, rate: Rate, now: Instant) -> Result<(), Duration> {
        let mut full_at = self.0.lock();
        let new_full_at = (*full_at).max(now) + rate.time_of(1);
        check_debt(new_full_at, rate, now)?;
        *full_at = new_full_at;
        Ok(())
    }

    /// Returns the remaining time if the bucket is in debt.
    pub fn check(&self, rate: Rate, now: Instant) -> Result<(), Duration> {
        check_debt(*self.0.lock(), rate, now)
    }

    /// Takes tokens that were already used. The bucket can go into debt.
    pub fn charge(&self, tokens: u64, rate: Rate, now: Instant) {
        let mut full_at = self.0.lock();
        *full_at = (*full_at).max(now) + rate.time_of(tokens);
    }
}

/// Returns the time until a bucket is out of debt. An empty bucket needs the full `per` of its rate to fill
/// up; a bucket that needs longer is in debt.
fn check_debt(full_at: Instant, rate: Rate, now: Instant) -> Result<(), Duration> {
    match full_at.saturating_duration_since(now).saturating_sub(rate.per) {
        Duration::ZERO => Ok(()),
        wait => Err(wait),
    }
}

#[cfg(test)]
#[path = "token_bucket_tests.rs"]
mod tests;
