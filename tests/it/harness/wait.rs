//! Waits for an event that a test can only observe by polling.

use std::time::Duration;
use std::time::Instant;

/// Time after which an event counts as missing. It detects a hung server and says nothing about speed. It is shorter than the limit of
/// the runner, so that the failure can describe the last state.
pub const PATIENCE: Duration = Duration::from_secs(180);

const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// One wait, with pauses that grow so that a long wait does not take the processors from the server.
pub struct Wait(Instant);

impl Wait {
    /// Begins a wait.
    pub fn begin() -> Self {
        Self(Instant::now())
    }

    /// Pauses before the next look. Panics with `state` if the event is overdue.
    #[track_caller]
    pub fn pause(&self, state: impl FnOnce() -> String) {
        let waited = self.0.elapsed();
        assert!(waited < PATIENCE, "waited in vain: {}", state());
        std::thread::sleep((waited / 4).clamp(PAUSE_MIN, PAUSE_MAX));
    }
}
