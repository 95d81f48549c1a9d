//! Limit for the bytes that all copies together send in a second.

use std::cell::Cell;
use std::time::Duration;
use std::time::Instant;

use crate::sys::timer;

/// Unused part of the limit that copies can catch up on.
const BURST: Duration = Duration::from_millis(100);

/// Longest sleep, after which a new limit applies.
const SLEEP_MAX: Duration = Duration::from_secs(1);

/// The limit, which an operator can change at any time.
pub struct Bandwidth {
    bytes_per_second: Cell<u64>,
    /// The limit is used up until this time.
    used_until: Cell<Instant>,
}

impl Default for Bandwidth {
    fn default() -> Self {
        Self { bytes_per_second: Cell::new(0), used_until: Cell::new(timer::now()) }
    }
}

impl Bandwidth {
    /// Sets the limit; 0 for none.
    pub fn limit(&self, bytes_per_second: u64) {
        if self.bytes_per_second.replace(bytes_per_second) != bytes_per_second {
            self.used_until.set(timer::now());
        }
    }

    /// Waits until these bytes can be sent.
    pub async fn take(&self, bytes: u64) {
        let rate = self.bytes_per_second.get();
        if rate == 0 {
            return;
        }
        let earliest = timer::now().checked_sub(BURST).unwrap_or_else(timer::now);
        let begin = self.used_until.get().max(earliest);
        let cost = Duration::from_secs_f64(bytes as f64 / rate as f64);
        let end = begin + cost;
        self.used_until.set(end);
        while self.bytes_per_second.get() == rate {
            let rest = end.saturating_duration_since(timer::now());
            if rest.is_zero() {
                return;
            }
            timer::sleep(rest.min(SLEEP_MAX)).await;
        }
    }
}

#[cfg(test)]
#[path = "bandwidth_tests.rs"]
mod tests;
