//! Timestamps.

/// Milliseconds since 1970-01-01T00:00:00Z, the resolution of dates in S3.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize,
)]
#[serde(transparent)]
pub struct Timestamp(u64);

impl Timestamp {
    /// Creates a timestamp from milliseconds since 1970.
    pub const fn from_millis(millis: u64) -> Self {
        Self(millis)
    }

    /// Creates a timestamp from seconds since 1970.
    pub const fn from_secs(seconds: u64) -> Self {
        Self(seconds.saturating_mul(1000))
    }

    /// Returns the milliseconds since 1970.
    pub const fn as_millis(self) -> u64 {
        self.0
    }

    /// Returns the seconds since 1970, rounded down. This is the resolution of HTTP dates.
    pub const fn as_secs(self) -> u64 {
        self.0 / 1000
    }

    /// Returns the time since `earlier`; zero if `earlier` is later.
    pub const fn since(self, earlier: Timestamp) -> std::time::Duration {
        std::time::Duration::from_millis(self.0.saturating_sub(earlier.0))
    }

    /// Returns the time between two timestamps in any order. Use it for the age of a recorded date: one that a fast clock has
    /// written must not count as recent.
    #[doc(hidden)]
    pub const fn distance(self, other: Timestamp) -> std::time::Duration {
        std::time::Duration::from_millis(self.0.abs_diff(other.0))
    }

    /// Returns the timestamp after `span`.
    pub const fn plus(self, span: std::time::Duration) -> Self {
        Self(self.0.saturating_add(span.as_millis() as u64))
    }
}
