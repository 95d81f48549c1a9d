//! The watchdog of a job, which notices a step that makes no progress.
//!
//! It counts its checks instead of measuring time, so a jump of the clock or a suspended machine counts as one check.

use std::time::Duration;
use std::time::Instant;

use parking_lot::Mutex;

use crate::sys::timer;

/// Time between two checks of a running step.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// Number of checks without progress after which a step hangs: an hour, far above the timeouts of disks and targets.
const SILENT_CHECKS_MAX: u32 = 60;

/// Time without progress after which earlier steps no longer prove that the job works. It needs no checks, so it also covers a
/// step that blocks the thread of the jobs.
const SILENCE_MAX: Duration = Duration::from_secs(600);

/// Watches the steps of one job.
#[derive(Default)]
pub(super) struct Watchdog(Mutex<WatchedStep>);

#[derive(Default)]
struct WatchedStep {
    /// Time of the last progress; `None` between two steps.
    progressed: Option<Instant>,
    /// Number of checks since then.
    silent_checks: u32,
    /// Number of workers of the step that wait for the rate limit or for the end of a pause.
    throttled: usize,
}

/// Guard of a running step.
pub(super) struct StepGuard<'a>(&'a Watchdog);

/// Guard of a wait that is intended, however long it takes.
pub(super) struct ThrottleGuard<'a>(&'a Watchdog);

impl Watchdog {
    /// Watches a step until the guard is dropped.
    pub(super) fn watch_step(&self) -> StepGuard<'_> {
        self.0.lock().progressed = Some(timer::now());
        StepGuard(self)
    }

    /// Counts the time until the guard is dropped as progress.
    pub(super) fn excuse_wait(&self) -> ThrottleGuard<'_> {
        self.note_progress();
        self.0.lock().throttled += 1;
        ThrottleGuard(self)
    }

    pub(super) fn note_progress(&self) {
        let mut step = self.0.lock();
        (step.progressed, step.silent_checks) = (step.progressed.map(|_| timer::now()), 0);
    }

    /// Records that [`CHECK_INTERVAL`] has passed.
    pub(super) fn check(&self) {
        let mut step = self.0.lock();
        step.silent_checks = step.silent_checks.saturating_add(u32::from(step.throttled == 0));
    }

    /// Returns whether a step runs that has made no progress for [`SILENCE_MAX`].
    pub(super) fn is_silent(&self) -> bool {
        let step = self.0.lock();
        step.throttled == 0 && step.progressed.is_some_and(|at| timer::since(at) > SILENCE_MAX)
    }

    /// Returns the error of a step that hangs.
    pub(super) fn alarm(&self) -> Option<&'static str> {
        (self.0.lock().silent_checks >= SILENT_CHECKS_MAX).then_some(
            "its step has made no progress for an hour; check the disks and targets that it uses, or restart the server",
        )
    }
}

impl Drop for StepGuard<'_> {
    fn drop(&mut self) {
        let mut step = self.0.0.lock();
        (step.progressed, step.silent_checks) = (None, 0);
    }
}

impl Drop for ThrottleGuard<'_> {
    fn drop(&mut self) {
        self.0.note_progress();
        self.0.0.lock().throttled -= 1;
    }
}
