//! Limits how long writes wait for slow volumes, and suspends volumes that are slow most of the time.
//!
//! A write always waits until a quorum of copies is durable, however long this takes. This module is about
//! the other copies. A write waits for them too, because a copy that is given up is missing until it is
//! repaired. But if a volume is late in most writes, waiting is useless: the copies are given up in the end,
//! and every client has waited for them.
//!
//! - A write to a volume is *late* if it ends more than [`LATE_MIN`] after the quorum, and also more than
//!   [`LATE_FACTOR`] times as long after it as the quorum took. `LATE_MIN` tolerates the jitter of syncs, and
//!   disks of different types (20 ms next to 1 ms). `LATE_FACTOR` tolerates a machine that is slow as a
//!   whole. A volume that is part of the quorum is never late. If the quorum needs every volume, none is
//!   late, because there is nothing to compare it with.
//! - The last 16 results of each volume are remembered, late or not. Results are: a copy is durable, a copy
//!   was given up, and in a long upload also each late buffer that follows another late one. When a late
//!   result is counted, later results of writes that had begun before are ignored. So one short interruption
//!   of a hundred writes is one late result, and the good results after it soon displace it.
//! - With up to [`LATE_TOLERATED`] late results, writes wait [`LAG_MAX`] for the volume. So a volume that
//!   suddenly hangs fails after three such waits (`volume::health`). Each further late result halves this
//!   time, down to the limit from which a write is late. If the wait was shorter than `LAG_MAX`, the circuit
//!   breaker counts no failure, because the disk may only be slow.
//! - With [`LATE_MAX`] late results, the volume is *suspended*. Its health is "suspect", and new copies go to
//!   the next volume on the ring. If there is none, the write ends with its quorum, and a repair row lists
//!   the missing copies. Repairs still write to the volume, as fast as it can. Reads use it after all other
//!   volumes. If a quorum is impossible without the volume, writes use it anyway.
//! - From time to time, one write tries a suspended volume, and stops waiting when it is late. If it was
//!   late, the time to the next trial doubles, up to [`TRIAL_INTERVAL_MAX`]. If it was in time, the next
//!   write is a trial too. The suspension ends after [`TRIALS`] trials in a row that were in time. During the
//!   next ten results, two late ones suspend the volume again, with twice the time to the first trial.
//!
//! Trials are so rare that they do not affect the 99th percentile of a busy server. On an idle server, a
//! trial delays its request until the volume is late.

use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use super::slot::LAG_MAX;

/// Shortest time after the quorum from which a write can be late.
const LATE_MIN: Duration = Duration::from_millis(100);

/// Multiple of the duration of the quorum. A write can be late from this time after the quorum.
const LATE_FACTOR: u32 = 4;

/// Number of late results among the last 16 that do not shorten the wait for a volume.
const LATE_TOLERATED: u32 = 3;

/// Number of late results among the last 16 that suspends a volume.
const LATE_MAX: u32 = 8;

/// Number of trials in a row that must be in time to end a suspension.
const TRIALS: u8 = 8;

/// Time from the suspension of a volume to the first trial.
const TRIAL_INTERVAL_MIN: Duration = match cfg!(test) {
    false => Duration::from_secs(2),
    true => Duration::from_millis(200),
};

/// Longest time between two trials.
const TRIAL_INTERVAL_MAX: Duration = match cfg!(test) {
    false => Duration::from_secs(30),
    true => Duration::from_millis(400),
};

/// Timer of a request to several volumes. It determines how long the request waits for the others after a
/// quorum has answered.
pub(super) struct QuorumTimer {
    began: Instant,
    /// Time when the quorum had answered, and how long that took.
    quorum: Option<(Instant, Duration)>,
}

impl QuorumTimer {
    /// Starts the timer when the volumes get the request.
    pub(super) const fn new(began: Instant) -> Self {
        Self { began, quorum: None }
    }

    /// Records that a quorum has answered. Later calls have no effect.
    pub(super) fn record_quorum(&mut self, now: Instant) {
        self.quorum = self.quorum.or(Some((now, now - self.began)));
    }

    /// Restarts the wait after the quorum, because other volumes have got the request. They get the same
    /// time.
    pub(super) fn restart_wait(&mut self, now: Instant) {
        if let Some((reached, _)) = &mut self.quorum {
            *reached = now;
        }
    }

    /// Returns whether an answer at this time is late.
    pub(super) fn is_late(&self, now: Instant) -> bool {
        self.quorum.is_some_and(|(reached, took)| now > reached + late_after(took))
    }

    /// Returns how long after the quorum the request waits for a volume. Without a quorum there is no limit.
    pub(super) fn max_wait(&self, lag: &LagTracker) -> Option<Duration> {
        self.quorum.map(|(_, took)| lag.max_wait(late_after(took)))
    }

    /// Returns the time when the request stops waiting for the volumes that have not answered. There is none
    /// without a quorum.
    pub(super) fn deadline<'a>(&self, unanswered: impl Iterator<Item = &'a LagTracker>) -> Option<Instant> {
        let (reached, _) = self.quorum?;
        unanswered.filter_map(|lag| self.max_wait(lag)).max().map(|wait| reached + wait)
    }
}

/// Returns the time after the quorum from which an answer is late. `took` is the duration of the quorum.
fn late_after(took: Duration) -> Duration {
    (took * LATE_FACTOR).clamp(LATE_MIN, LAG_MAX)
}

/// Record of late writes to one volume.
pub(super) struct LagTracker(Mutex<LagHistory>);

/// Change of a volume that is logged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LagChange {
    /// Writes no longer use the volume, except for trials.
    Suspended,
    /// Writes use the volume again.
    Resumed,
}

struct LagHistory {
    /// One bit for each of the last 16 results, the newest in the lowest bit. The bit is set if the result
    /// was late.
    results: u16,
    /// Time when the last late result was counted.
    last_late: Option<Instant>,
    suspension: Option<Suspension>,
    /// Time from a suspension or a late trial to the next trial.
    trial_interval: Duration,
}

struct Suspension {
    next_trial: Instant,
    /// Trials in a row that were in time.
    passed: u8,
}

impl Default for LagTracker {
    fn default() -> Self {
        Self(Mutex::new(LagHistory::new()))
    }
}

impl LagTracker {
    /// Returns whether a write that can do without the volume uses it. If a suspended volume is due for a
    /// trial, the write becomes this trial.
    pub(super) fn admit_write(&self, now: Instant) -> bool {
        let mut history = self.0.lock();
        let trial_interval = history.trial_interval;
        let Some(suspension) = &mut history.suspension else { return true };
        let is_due = now >= suspension.next_trial;
        if is_due {
            // This is the time of the next trial if this one has no result.
            suspension.next_trial = now + trial_interval;
        }
        is_due
    }

    /// Returns whether the volume is suspended.
    pub(super) fn is_suspended(&self) -> bool {
        self.0.lock().suspension.is_some()
    }

    /// Records the result of a write that began at `since`: whether it was late. A copy that was given up is
    /// late.
    pub(super) fn record(&self, is_late: bool, since: Instant, now: Instant) -> Option<LagChange> {
        self.0.lock().record(is_late, since, now)
    }

    /// Deletes all results, because the disk was attached again.
    pub(super) fn reset(&self) {
        *self.0.lock() = LagHistory::new();
    }

    /// Returns how long after the quorum a write waits for the volume, if it is late after `late_after`.
    fn max_wait(&self, late_after: Duration) -> Duration {
        let history = self.0.lock();
        match history.suspension {
            Some(_) => late_after,
            None => (LAG_MAX / (1 << history.late_results().saturating_sub(LATE_TOLERATED))).max(late_after),
        }
    }
}

impl LagHistory {
    const fn new() -> Self {
        Self { results: 0, last_late: None, suspension: None, trial_interval: TRIAL_INTERVAL_MIN }
    }

    const fn late_results(&self) -> u32 {
        self.results.count_ones()
    }

    fn record(&mut self, is_late: bool, since: Instant, now: Instant) -> Option<LagChange> {
        if self.last_late.is_some_and(|last_late| since < last_late) {
            return None;
        }
        if is_late {
            self.last_late = Some(now);
        }
        let trial_interval = self.trial_interval;
        let Some(suspension) = &mut self.suspension else { return self.record_active(is_late, now) };
        if is_late {
            self.trial_interval = (trial_interval * 2).min(TRIAL_INTERVAL_MAX);
            (suspension.passed, suspension.next_trial) = (0, now + self.trial_interval);
            return None;
        }
        (suspension.passed, suspension.next_trial) = (suspension.passed + 1, now);
        if suspension.passed < TRIALS {
            return None;
        }
        self.suspension = None;
        self.trial_interval = (trial_interval * 2).min(TRIAL_INTERVAL_MAX);
        // Two late results are enough for the next suspension.
        self.results = (1 << (LATE_MAX - 2)) - 1;
        Some(LagChange::Resumed)
    }

    /// Records a result of a volume that is not suspended.
    fn record_active(&mut self, is_late: bool, now: Instant) -> Option<LagChange> {
        self.results = self.results << 1 | u16::from(is_late);
        match self.late_results() {
            0 => self.trial_interval = TRIAL_INTERVAL_MIN,
            late if late >= LATE_MAX => {
                self.suspension = Some(Suspension { next_trial: now + self.trial_interval, passed: 0 });
                return Some(LagChange::Suspended);
            }
            _ => {}
        }
        None
    }
}

#[cfg(test)]
#[path = "lag_tests.rs"]
mod tests;
