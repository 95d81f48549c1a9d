//! Number of deliveries in the last minute.

use std::collections::VecDeque;
use std::time::Duration;
use std::time::Instant;

/// Period in which deliveries count.
const PERIOD: Duration = Duration::from_secs(60);

/// Deliveries that share an entry.
const TOGETHER: Duration = Duration::from_secs(1);

/// Numbers of delivered events with their times, oldest first.
#[derive(Default)]
pub(super) struct RecentDeliveries(VecDeque<(Instant, usize)>);

impl RecentDeliveries {
    pub(super) fn add(&mut self, count: usize, now: Instant) {
        self.0.retain(|(at, _)| now.duration_since(*at) < PERIOD);
        match self.0.back_mut() {
            Some((at, together)) if now.duration_since(*at) < TOGETHER => *together += count,
            _ => self.0.push_back((now, count)),
        }
    }

    pub(super) fn count(&self, now: Instant) -> u64 {
        self.0.iter().filter(|(at, _)| now.duration_since(*at) < PERIOD).map(|(_, count)| *count as u64).sum()
    }
}

#[cfg(test)]
#[path = "recent_deliveries_tests.rs"]
mod tests;
