//! Finds the blobs in the repair queue that have no sound copy left, and takes them from the standby, a backup or the archive.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::backup::CountingThrottle;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BlobId;
use crate::meta::RowKey;
use crate::recovery::rescue::RescueSources;
use crate::store::Error;
use crate::store::Store;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Rows of the queue in one step. Each step opens the backup targets again.
const BATCH: usize = 4096;

/// Time between two passes, for each step of the last one. A long queue is that of a replaced disk, and has few lost blobs.
const PAUSE: Duration = Duration::from_secs(3);

/// Time after which the sources are asked again for blobs that they did not supply.
const RETRY_INTERVAL: Duration = Duration::from_secs(300);

/// The same times after errors, because a source is often unreachable only for a moment.
const AFTER_ERRORS: Backoff = Backoff::new(Duration::from_secs(10), RETRY_INTERVAL);

/// Maximum number of such blobs in memory, about 8 MiB. Further ones are tried in every pass.
const POSTPONED_MAX: usize = 200_000;

/// Rescues lost blobs.
pub struct RescueJob {
    store: Arc<Store>,
    /// Last row of the running pass.
    after: Option<RowKey>,
    /// Number of steps of the running or the last pass.
    steps: u32,
    /// `true` if that pass has met a blob that stays lost.
    has_lost: bool,
    postponed: BTreeSet<BlobId>,
    /// Time of the next attempt for those blobs, from the end of the pass that has postponed the first.
    retry_at: Option<Instant>,
    backoff: Backoff,
    /// The last error since their last attempt. It is the error of the job as long as blobs are lost.
    error: Option<String>,
}

impl RescueJob {
    pub fn new(store: Arc<Store>) -> Self {
        Self {
            store,
            after: None,
            steps: 1,
            has_lost: false,
            postponed: BTreeSet::new(),
            retry_at: None,
            backoff: AFTER_ERRORS,
            error: None,
        }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            self.reset();
        } else if self.after.is_none() && self.retry_at.is_some_and(|at| timer::now() >= at) {
            *self = Self { backoff: self.backoff, ..Self::new(Arc::clone(&self.store)) };
        }
        if self.after.is_none() {
            (self.steps, self.has_lost) = (1, false);
        }
        let Some(sources) = RescueSources::of(&self.store).await? else { return Ok(Step::Idle) };
        let rows = self.store.maintenance().repairs(self.after.take(), BATCH).await?;
        let tasks = rows.iter().map(|(_, row)| &row.record);
        let lost = tasks
            .filter(|task| self.store.is_distributed() || usize::from(task.missing) >= self.store.replicas());
        let (postponed, due): (BTreeSet<_>, BTreeSet<_>) =
            lost.map(|task| task.blob).partition(|blob| self.postponed.contains(blob));
        // One step can take minutes.
        if !due.is_empty() {
            control.begin(control.progress());
        }
        let report = sources.rescue(due, &CountingThrottle(control)).await;
        control.advance(0, report.rescued);
        self.has_lost |= !postponed.is_empty() || !report.lost.is_empty();
        self.postponed.extend(report.lost.into_iter().take(POSTPONED_MAX - self.postponed.len()));
        // The first error brings the next attempt forward.
        self.retry_at.take_if(|_| report.error.is_some() && self.error.is_none());
        self.error = report.error.map(|error| error.to_string()).or(self.error.take());
        self.after = rows.get(BATCH - 1).map(|(row, _)| row.clone());
        if self.after.is_some() {
            self.steps += 1;
            return Ok(Step::Busy);
        }
        self.plan_retry();
        self.error.clone().map_or(Ok(Step::Idle), |reason| Err(Error::Unavailable { reason }))
    }

    /// Sets the time of the next attempt at the end of a pass.
    fn plan_retry(&mut self) {
        self.error = self.error.take().filter(|_| self.has_lost);
        if self.error.is_none() {
            self.backoff = AFTER_ERRORS;
        }
        if self.retry_at.is_none() && !self.postponed.is_empty() {
            let delay = if self.error.is_some() { self.backoff.next_delay() } else { RETRY_INTERVAL };
            self.retry_at = Some(timer::now() + delay);
        }
    }
}

impl Job for RescueJob {
    fn name(&self) -> &'static str {
        "rescue"
    }

    fn pause(&self) -> Duration {
        PAUSE * self.steps
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        *self = Self::new(Arc::clone(&self.store));
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
