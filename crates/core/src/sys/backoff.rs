//! Exponential backoff with jitter, for everything that is tried again after a failure.

use std::time::Duration;

use super::entropy::Entropy as _;
use super::entropy::SystemEntropy;

/// Delays between attempts. To begin again after a success, assign the initial value.
#[derive(Debug, Clone, Copy)]
pub struct Backoff {
    /// Upper bound of the next delay.
    next: Duration,
    max: Duration,
}

impl Backoff {
    /// Creates delays whose upper bound doubles from `first` to `max`.
    pub const fn new(first: Duration, max: Duration) -> Self {
        Self { next: first, max }
    }

    /// Returns the delay before the next attempt: a random time in the upper half of the current bound, so that
    /// clients that failed together do not return together.
    pub fn next_delay(&mut self) -> Duration {
        let mut random = [0];
        SystemEntropy.fill(&mut random);
        let half = self.next / 2;
        self.next = self.next.saturating_mul(2).min(self.max);
        half + half / u32::from(u8::MAX) * u32::from(random[0])
    }
}

#[cfg(test)]
#[path = "backoff_tests.rs"]
mod tests;
