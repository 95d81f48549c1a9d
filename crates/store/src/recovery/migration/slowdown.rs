//! Slows clients down at the end of a migration, if they write faster than their changes are sent. Otherwise it would never end.

use std::convert::Infallible;
use std::time::Duration;

use crate::sys::timer;

/// Time for which commits are accepted between two pauses.
const OPEN: Duration = Duration::from_millis(100);

/// Maximum length of a pause, as a multiple of [`OPEN`]. Clients that repeat a refused request for some seconds do not fail.
const PAUSE_MAX: u32 = 9;

/// Length of the pauses, which grows until the changes can be sent in time.
#[derive(Default)]
pub(super) struct Slowdown {
    /// Length of a pause, as a multiple of [`OPEN`].
    pause: u32,
    /// Duration of the last round.
    last: Option<Duration>,
}

impl Slowdown {
    /// Takes the duration of a round of changes into account that took too long.
    pub(super) fn adapt(&mut self, round: Duration) {
        if self.last.is_some_and(|last| round > last / 2) && self.pause < PAUSE_MAX {
            self.pause += 1;
            tracing::info!("clients write faster than their changes are copied, and are slowed down");
        }
        self.last = Some(round);
    }

    /// Pauses commits again and again with `pause`, as long as this future runs.
    pub(super) async fn run(&self, pause: impl AsyncFn(Duration)) -> Infallible {
        if self.pause == 0 {
            std::future::pending::<()>().await;
        }
        loop {
            pause(OPEN * self.pause).await;
            timer::sleep(OPEN).await;
        }
    }
}
