//! Health of the database: the results of recent statements.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

/// Time without any answer after which the database counts as unreachable.
const SILENT_MAX: Duration = Duration::from_secs(5);

/// Time without an acknowledged commit after which commits count as refused. One lost connection is not enough.
const REFUSING_MAX: Duration = Duration::from_secs(2);

/// Results of recent statements.
pub(super) struct Health {
    start: Instant,
    /// Milliseconds from the start to the last answer.
    answered: AtomicU64,
    is_away: AtomicBool,
    /// Milliseconds from the start to the first commit without a known outcome since the last one with such. 0 if
    /// there is none.
    refusing_since: AtomicU64,
}

impl Health {
    pub(super) fn new() -> Self {
        Self {
            start: Instant::now(),
            answered: AtomicU64::new(0),
            is_away: AtomicBool::new(false),
            refusing_since: AtomicU64::new(0),
        }
    }

    /// Records that the database has answered.
    pub(super) fn answered(&self) {
        self.answered.store(self.start.elapsed().as_millis() as u64, Ordering::Relaxed);
        if self.is_away.swap(false, Ordering::AcqRel) {
            tracing::info!("the metadata database answers again");
        }
    }

    /// Records whether a commit was acknowledged or refused, or had no known outcome.
    pub(super) fn committed(&self, is_known: bool) {
        let (now, order) = (self.start.elapsed().as_millis() as u64, Ordering::AcqRel);
        match is_known {
            true => self.refusing_since.store(0, Ordering::Release),
            false => drop(self.refusing_since.compare_exchange(0, now.max(1), order, Ordering::Relaxed)),
        }
    }

    /// Records that the database did not answer.
    pub(super) fn failed(&self, why: &str) {
        if self.silence() >= SILENT_MAX && !self.is_away.swap(true, Ordering::AcqRel) {
            tracing::error!(why, "the metadata database does not answer");
        }
    }

    /// Returns the time since the last answer.
    pub(super) fn silence(&self) -> Duration {
        let answered = Duration::from_millis(self.answered.load(Ordering::Relaxed));
        self.start.elapsed().saturating_sub(answered)
    }

    /// Returns whether the database has not answered for some time.
    pub(super) fn is_away(&self) -> bool {
        self.is_away.load(Ordering::Acquire)
    }

    /// Returns whether the last commit had no known outcome.
    pub(super) fn is_uncertain(&self) -> bool {
        self.refusing_since.load(Ordering::Acquire) != 0
    }

    /// Returns whether no commit has been acknowledged for some time, although there were some.
    pub(super) fn is_refusing(&self) -> bool {
        let since = Duration::from_millis(self.refusing_since.load(Ordering::Acquire));
        !since.is_zero() && self.start.elapsed().saturating_sub(since) >= REFUSING_MAX
    }
}
