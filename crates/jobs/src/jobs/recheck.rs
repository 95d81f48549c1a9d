//! The job `repair` in shared mode: forgets the damage of parts that were restored in the part store, or whose objects were deleted.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::RowKey;
use crate::store::Error;
use crate::store::Store;
use crate::sys::timer;

/// Rows handled in one step.
const BATCH: usize = 64;

/// Shortest pause between two passes. After a long pass, the pause is ten times its duration.
const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(600);

/// Goes through the repair queue of a part store.
pub struct RecheckJob {
    store: Arc<Store>,
    /// Last row of the running pass, and the start of the pass.
    position: Option<(RowKey, Instant)>,
    /// `true` if an operator has asked for the running pass, which then reads every part.
    is_urgent: bool,
    pause: Duration,
}

impl RecheckJob {
    pub const fn new(store: Arc<Store>) -> Self {
        Self { store, position: None, is_urgent: false, pause: PAUSE_MIN }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            (self.position, self.is_urgent) = (None, true);
        }
        let (after, begun) = self.position.clone().map_or((None, timer::now()), |(key, at)| (Some(key), at));
        let rows = self.store.maintenance().repairs(after, BATCH).await?;
        for row in &rows {
            self.store.maintenance().recheck_part(row, self.is_urgent, control).await?;
        }
        self.position = rows.last().filter(|_| rows.len() == BATCH).map(|(key, _)| (key.clone(), begun));
        if self.position.is_some() {
            return Ok(Step::Busy);
        }
        (self.is_urgent, self.pause) = (false, (timer::since(begun) * 10).clamp(PAUSE_MIN, PAUSE_MAX));
        Ok(Step::Idle)
    }
}

impl Job for RecheckJob {
    fn name(&self) -> &'static str {
        "repair"
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn pause(&self) -> Duration {
        self.pause
    }

    fn reset(&mut self) {
        self.position = None;
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
