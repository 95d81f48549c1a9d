//! Decides whether a read that has found no leader waits for one. Pure.

use std::time::Duration;
use std::time::Instant;

/// Time for an election among open replicas, which needs no write.
const ELECTION_WAIT: Duration = Duration::from_secs(3);

/// Time without a leader after which reads fail at once, because a disk can hang for ever.
const WAIT_MAX: Duration = Duration::from_secs(15);

/// The time after a leader was closed. To open a replica again takes many syncs, and so seconds on a busy disk.
#[derive(Default)]
pub(super) struct LeaderVacancy {
    began: Option<Instant>,
    /// Number of replicas that are being opened again.
    reopening: usize,
    last_reopened: Option<Instant>,
}

impl LeaderVacancy {
    pub(super) const fn begin(&mut self, now: Instant) {
        self.began = Some(now);
    }

    pub(super) const fn begin_reopening(&mut self) {
        self.reopening += 1;
    }

    /// `opened` is the present time, or `None` if the attempt has failed.
    pub(super) fn end_reopening(&mut self, opened: Option<Instant>) {
        self.reopening -= 1;
        self.last_reopened = opened.or(self.last_reopened);
    }

    pub(super) fn expects_leader(&self, now: Instant) -> bool {
        let is_within = |time: Option<Instant>, limit| time.is_some_and(|time| now < time + limit);
        is_within(self.began, WAIT_MAX)
            && (self.reopening > 0 || is_within(self.began.max(self.last_reopened), ELECTION_WAIT))
    }
}

#[cfg(test)]
#[path = "vacancy_tests.rs"]
mod tests;
