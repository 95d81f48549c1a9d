//! Sizes over time: of a bucket, of all buckets of an account, or of the deployment.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;

/// Sizes by day, for the last 13 months. Only changes have a point: until the next one, the size stays the same. The history of the
/// deployment has a point for each day that was counted.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct UsageHistory {
    /// Points in the order of their days.
    pub points: Vec<UsagePoint>,
}

/// Size on a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct UsagePoint {
    /// Number of days since 1970-01-01, in UTC.
    pub day: u32,
    /// Number of objects, including all versions and delete markers.
    pub objects: u64,
    /// Total size of all versions in bytes.
    pub bytes: u64,
}

/// Totals of a deployment. Objects and bytes include all versions, and not the trash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct TotalCounts {
    pub users: u64,
    pub buckets: u64,
    pub objects: u64,
    pub bytes: u64,
}

/// The totals of the last daily count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DailyTotals {
    pub at: Timestamp,
    pub counts: TotalCounts,
}

impl Record for UsageHistory {}

impl Record for DailyTotals {}

impl UsagePoint {
    /// Milliseconds of a day.
    const DAY: u64 = 24 * 3600 * 1000;

    /// Returns the day of a time.
    pub fn day_of(time: Timestamp) -> u32 {
        u32::try_from(time.as_millis() / Self::DAY).unwrap_or(u32::MAX)
    }

    /// Returns the time when the day begins.
    pub fn begin(&self) -> Timestamp {
        Timestamp::from_millis(u64::from(self.day) * Self::DAY)
    }
}

impl UsageHistory {
    /// Number of days before a point is removed: 13 months.
    pub const DAYS: u32 = 396;

    /// Adds the size of a day, and removes points that are too old. A point of the same or a later day is replaced: the day was
    /// counted twice, or the clock was wrong.
    pub fn add(&mut self, point: UsagePoint) {
        self.points.retain(|old| old.day < point.day);
        self.points.push(point);
        let start = (point.day + 1).saturating_sub(Self::DAYS);
        // The last point before the start has the size on the first day.
        let before = self.points.iter().filter(|old| old.day <= start).count();
        self.points.drain(..before.saturating_sub(1));
    }

    /// Adds the size of a day if it differs from the day before. Returns whether the history has changed.
    pub fn add_change(&mut self, point: UsagePoint) -> bool {
        let size = |point: &UsagePoint| (point.objects, point.bytes);
        let before = self.points.iter().rfind(|old| old.day < point.day);
        if before.map(size).unwrap_or_default() != size(&point) {
            let is_known = self.points.last() == Some(&point);
            if !is_known {
                self.add(point);
            }
            return !is_known;
        }
        let count = self.points.len();
        self.points.retain(|old| old.day < point.day);
        self.points.len() != count
    }

    /// Returns whether the size was zero on all days since `day`, so that the history is of no use any more.
    pub fn is_empty_since(&self, day: u32) -> bool {
        let at_start = self.points.iter().rfind(|point| point.day <= day);
        let later = self.points.iter().filter(|point| point.day > day);
        later.chain(at_start).all(|point| (point.objects, point.bytes) == (0, 0))
    }

    /// Returns the size on each of these days, from the first point on.
    pub fn on_days(&self, days: impl IntoIterator<Item = u32>) -> Vec<UsagePoint> {
        let size = |day: u32| {
            self.points.iter().rfind(|point| point.day <= day).map(|point| UsagePoint { day, ..*point })
        };
        days.into_iter().filter_map(size).collect()
    }
}

#[cfg(test)]
#[path = "usage_history_tests.rs"]
mod tests;
