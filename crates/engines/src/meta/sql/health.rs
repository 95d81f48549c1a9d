//! Health of the database: the results of recent statements.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use crate::sys::timer;

/// Time without any answer after which the database counts as unreachable.
const SILENT_MAX: Duration = Duration::from_secs(5);

/// Time without an acknowledged commit after which commits count as refused. One lost connection is not enough.
const REFUSING_MAX: Duration = Duration::from_secs(2);

/// Time for which a commit that failed for lack of resources is reported. Other commits prove nothing: a full disk has gaps.
const WRITE_FAILURE_SHOWN: Duration = Duration::from_secs(60);

/// Results of recent statements.
pub(super) struct Health {
    start: Instant,
    /// Milliseconds from the start to the last answer.
    answered: AtomicU64,
    is_away: AtomicBool,
    /// Last failure, and whether it is a refusal: the database answers, but this server must not use it.
    failure: Mutex<(String, bool)>,
    /// Milliseconds from the start to the first commit without a known outcome since the last one with such. 0 if
    /// there is none.
    refusing_since: AtomicU64,
    /// `true` once the database has acknowledged a commit of this process.
    has_acknowledged: AtomicBool,
    /// Time and reason of the last commit that failed for lack of resources.
    write_failure: Mutex<Option<(Instant, String)>>,
}

impl Health {
    pub(super) fn new() -> Self {
        Self {
            start: timer::now(),
            answered: AtomicU64::new(0),
            is_away: AtomicBool::new(false),
            failure: Mutex::default(),
            refusing_since: AtomicU64::new(0),
            has_acknowledged: AtomicBool::new(false),
            write_failure: Mutex::default(),
        }
    }

    /// Records that the database has answered. A late answer of a database that was refused meanwhile does not end the refusal.
    pub(super) fn answered(&self) {
        self.answered.store(timer::since(self.start).as_millis() as u64, Ordering::Relaxed);
        if self.is_away() && self.refusal().is_none() {
            self.admitted();
        }
    }

    /// Records that a new connection was admitted and has answered.
    pub(super) fn admitted(&self) {
        self.answered.store(timer::since(self.start).as_millis() as u64, Ordering::Relaxed);
        if self.is_away.swap(false, Ordering::AcqRel) {
            *self.failure.lock() = Default::default();
            tracing::info!("the metadata database answers again");
        }
    }

    /// Records whether a commit was acknowledged or refused, or had no known outcome.
    pub(super) fn committed(&self, is_known: bool) {
        let (now, order) = (timer::since(self.start).as_millis() as u64, Ordering::AcqRel);
        self.has_acknowledged.fetch_or(is_known, order);
        match is_known {
            true => self.refusing_since.store(0, Ordering::Release),
            false => drop(self.refusing_since.compare_exchange(0, now.max(1), order, Ordering::Relaxed)),
        }
    }

    /// Records the error of a commit, if the database lacks space or memory (class 53), or its disk has failed (class 58).
    pub(super) fn note_write_error(&self, error: &tokio_postgres::Error) {
        if error.code().is_some_and(|state| matches!(state.code().get(..2), Some("53" | "58"))) {
            *self.write_failure.lock() = Some((timer::now(), super::describe(error)));
        }
    }

    /// Returns the reason of a recent error that [`Self::note_write_error`] has recorded.
    pub(super) fn write_failure(&self) -> Option<String> {
        let failure = self.write_failure.lock();
        failure.as_ref().filter(|(at, _)| timer::since(at) < WRITE_FAILURE_SHOWN).map(|(_, why)| why.clone())
    }

    /// Records that the database did not answer.
    pub(super) fn failed(&self, why: &str) {
        if self.silence() >= SILENT_MAX && !self.is_away.swap(true, Ordering::AcqRel) {
            *self.failure.lock() = (why.to_owned(), false);
            tracing::error!(why, "the metadata database does not answer");
        }
    }

    /// Records that this server must not use the database. Requests fail at once from now on.
    pub(super) fn refused(&self, why: &str) {
        let former = std::mem::replace(&mut *self.failure.lock(), (why.to_owned(), true));
        self.is_away.store(true, Ordering::Release);
        if former.0 != why {
            tracing::error!(why, "the server does not use the metadata database");
        }
    }

    /// Returns the reason why this server must not use the database.
    pub(super) fn refusal(&self) -> Option<String> {
        Some(self.failure.lock().clone()).filter(|(_, is_refusal)| *is_refusal).map(|(why, _)| why)
    }

    /// Returns the reason why the database cannot be read.
    pub(super) fn failure(&self) -> Option<String> {
        self.is_away().then(|| match &*self.failure.lock() {
            (why, true) => format!("the database is refused: {why}"),
            (why, false) => format!("the database does not answer: {why}"),
        })
    }

    /// Returns the time since the last answer.
    pub(super) fn silence(&self) -> Duration {
        let answered = Duration::from_millis(self.answered.load(Ordering::Relaxed));
        timer::since(self.start).saturating_sub(answered)
    }

    /// Returns whether the database has not answered for some time.
    pub(super) fn is_away(&self) -> bool {
        self.is_away.load(Ordering::Acquire)
    }

    /// Returns whether the last commit had no known outcome.
    pub(super) fn is_uncertain(&self) -> bool {
        self.refusing_since.load(Ordering::Acquire) != 0
    }

    /// Returns whether the database has ever acknowledged a commit of this process.
    pub(super) fn has_acknowledged(&self) -> bool {
        self.has_acknowledged.load(Ordering::Acquire)
    }

    /// Returns whether commits count as waiting. Only an earlier acknowledgement excuses a short wait.
    pub(super) fn do_commits_wait(&self) -> bool {
        self.is_refusing() || self.is_uncertain() && !self.has_acknowledged()
    }

    /// Returns whether no commit has been acknowledged for some time, although there were some.
    pub(super) fn is_refusing(&self) -> bool {
        let since = Duration::from_millis(self.refusing_since.load(Ordering::Acquire));
        !since.is_zero() && timer::since(self.start).saturating_sub(since) >= REFUSING_MAX
    }
}
