//! Moves part files to the archive and back, as the rows of their objects require, and deletes archived
//! objects that no row references.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::RowKey;
use crate::store::Error;
use crate::store::Store;
use crate::sys::clock::Clock;
use crate::sys::timer;

/// Versions moved in one step. The number is small because restore requests go first in the next step.
const MOVES: usize = 4;

/// Archived objects deleted in one step.
const DELETES: usize = 64;

/// Time between two passes over the delete queue, for each row that must wait. Rows can wait for backups for months.
const REST_PER_ROW: Duration = Duration::from_millis(10);

/// Sleep when there is nothing to do. A restore request waits up to this long before it starts.
const PAUSE: Duration = Duration::from_secs(2);

/// Minimum time until a failed move is tried again. After a long attempt it is [`RETRY_COST_MAX`] times as
/// long as the attempt.
const RETRY_AFTER: Duration = Duration::from_secs(60);
const RETRY_COST_MAX: u32 = 10;

/// Longest time until a failed move is tried again. An attempt can include days in which the job was paused or the machine suspended.
const RETRY_MAX: Duration = Duration::from_secs(600);

/// Time after which the next attempt of a failed move has begun and has probably ended.
const ATTEMPT: Duration = Duration::from_secs(30);

/// Returns the time until a move is tried again whose attempt has failed after `took`.
fn retry_delay(took: Duration) -> Duration {
    (took * RETRY_COST_MAX).clamp(RETRY_AFTER, RETRY_MAX)
}

/// Returns the reason of an error without its kind, for an [`Error::Unavailable`].
fn reason_of(error: &Error) -> String {
    match error {
        Error::Unavailable { reason } => reason.clone(),
        error => error.to_string(),
    }
}

/// Moves part files to and from the archive, the oldest task first.
pub struct ArchiveJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    /// Last row of the delete queue that was handled in this pass.
    after: Option<RowKey>,
    /// Time before which the next pass over the delete queue does not begin, and the rows that the running one has left.
    rest: (Instant, u32),
    /// Time of the last successful check of the archive.
    checked: Option<Instant>,
    /// Reason of the last failed move, and the time at which its next attempt is over. Until then it is the
    /// error of the job, so that operators see it between the attempts, too.
    failed_move: Option<(Instant, String)>,
}

impl ArchiveJob {
    /// Creates the job.
    pub fn new(store: Arc<Store>, clock: Arc<dyn Clock>) -> Self {
        Self { store, clock, after: None, rest: (timer::now(), 0), checked: None, failed_move: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            self.store.archive_queue().retry_failed_moves().await?;
            self.checked = None;
            self.rest.0 = timer::now();
            self.failed_move = None;
        }
        // Operators see in the status of the job that the archive is unreachable, before a client needs an
        // object from it.
        if self.checked.is_none_or(|checked| timer::since(checked) > RETRY_AFTER) {
            self.store.archive_queue().check().await?;
            self.checked = Some(timer::now());
        }
        let tasks = self.store.archive_queue().moves(MOVES).await?;
        if !tasks.is_empty() && control.status().state != super::State::Running {
            control.begin(Progress::default());
        }
        let mut failed = None;
        for task in &tasks {
            let begun = timer::now();
            match self.store.archive_queue().settle_move(task, control).await {
                Ok(bytes) => control.advance(bytes, 1),
                // A failed move must not delay the others.
                Err(error) => {
                    tracing::warn!(%error, "an object could not be moved to or from the archive; the job will retry");
                    let pause = retry_delay(timer::since(begun));
                    self.store.archive_queue().postpone(task, self.clock.now().plus(pause)).await?;
                    self.failed_move = Some((timer::now() + pause + ATTEMPT, reason_of(&error)));
                    failed = Some(error);
                }
            }
        }
        self.failed_move.take_if(|(until, _)| timer::now() >= *until);
        let pending = self.failed_move.clone().map(|(_, reason)| Error::Unavailable { reason });
        control.set_obstacle(pending.as_ref().map(ToString::to_string));
        let is_busy = self.delete_archived(&mut failed, control).await? || tasks.len() == MOVES;
        if is_busy { Ok(Step::Busy) } else { failed.or(pending).map_or(Ok(Step::Idle), Err) }
    }

    /// Deletes the next archived objects. Returns whether there may be more.
    async fn delete_archived(
        &mut self,
        failed: &mut Option<Error>,
        control: &JobControl,
    ) -> Result<bool, Error> {
        if timer::now() < self.rest.0 {
            return Ok(false);
        }
        let rows = self.store.archive_queue().discards(self.after.take(), DELETES).await?;
        for (key, row) in &rows {
            match self.store.archive_queue().discard(key, row, self.clock.now()).await {
                Ok(is_deleted) => self.rest.1 += u32::from(!is_deleted),
                Err(error) => {
                    control.report_task_failure(&error);
                    failed.get_or_insert(error);
                }
            }
        }
        let is_full = rows.len() == DELETES;
        self.after = rows.into_iter().last().map(|(key, _)| key).filter(|_| is_full);
        if !is_full {
            let rest = REST_PER_ROW * self.rest.1;
            self.rest = (timer::now() + if control.end_pass() { rest.min(RETRY_AFTER) } else { rest }, 0);
        }
        Ok(is_full)
    }
}

impl Job for ArchiveJob {
    fn name(&self) -> &'static str {
        "archive"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn yields(&self) -> u32 {
        1
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
#[path = "archive_tests.rs"]
mod tests;
