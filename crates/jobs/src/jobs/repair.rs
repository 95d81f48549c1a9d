//! Drains the repair queue: blobs with missing or corrupt copies, those with the fewest good copies first.
//!
//! A pass reads the queue once for each number of missing copies, the highest first, and checks regularly
//! whether worse blobs were added. A blob that cannot be repaired now (a volume is absent, or no copy is
//! good) waits for a while, or until a volume comes back.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::records::RepairTask;
use crate::store::Error;
use crate::store::Placement;
use crate::store::Redundancy;
use crate::store::RepairOutcome;
use crate::store::RepairSummary;
use crate::store::Store;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

/// Rows read in one step.
const BATCH: usize = 256;

/// Blobs repaired in parallel: enough to keep the disks busy with small files.
const PARALLEL: usize = 24;

/// Blobs repaired in parallel while there are requests of clients, which share the threads of each volume
/// with the repair.
const PARALLEL_WITH_CLIENTS: usize = 12;

/// Minimum and maximum time until a failed repair is tried again. The time doubles with each attempt.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);

/// Maximum number of remembered failed repairs, about 8 MiB. Further blobs are tried again in every pass.
const POSTPONED_MAX: usize = 200_000;

/// Minimum time between two counts of the queue, for the metrics and to notice worse blobs. After a long
/// count it is [`COUNT_COST_MAX`] times as long as the count.
const COUNT_INTERVAL: Duration = Duration::from_secs(10);
const COUNT_COST_MAX: u32 = 20;

/// Drains the repair queue.
pub struct RepairJob {
    store: Arc<Store>,
    pass: Option<Pass>,
    postponed: HashMap<BlobId, Retry>,
    placement: Placement,
    /// Result of the last count of the queue.
    counted: Option<Counted>,
}

/// Time until a failed repair is tried again.
#[derive(Clone, Copy)]
struct Retry {
    at: Instant,
    backoff: Backoff,
}

struct Counted {
    queue: Redundancy,
    next: Instant,
}

/// A pass over the repair queue.
struct Pass {
    /// The pass now repairs the blobs of this level; see [`level_of`].
    level: usize,
    after: Option<RowKey>,
    repaired: u64,
    failed: u64,
}

impl RepairJob {
    /// Creates the job.
    pub fn new(store: Arc<Store>) -> Self {
        let placement = store.maintenance().placement();
        Self { store, pass: None, postponed: HashMap::new(), placement, counted: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let requested = control.take_request();
        self.retry_postponed(requested);
        let begins = self.pass.is_none() && self.has_work().await?;
        if self.pass.is_some() || begins || self.is_count_due() {
            self.count_queue(requested || begins).await?;
        }
        if begins {
            self.begin(control);
        }
        let Some(pass) = &mut self.pass else { return Ok(Step::Idle) };
        let rows = self.store.maintenance().repairs(pass.after.clone(), BATCH).await?;
        let (level, is_last) = (pass.level, rows.len() < BATCH);
        let now = timer::now();
        let due = rows.iter().map(|(_, row)| &row.record).filter(|repair| {
            let is_postponed = self.postponed.get(&repair.blob).is_some_and(|retry| retry.at > now);
            level_of(repair) == level && !is_postponed
        });
        let due: Vec<BlobId> = due.map(|repair| repair.blob).collect();
        // If the step is interrupted, the next one reads the same rows again, without the repaired ones.
        self.repair(&due, control).await?;
        let Some(pass) = &mut self.pass else { return Ok(Step::Idle) };
        pass.after = rows.into_iter().last().map(|(key, _)| key);
        if !is_last {
            return Ok(Step::Busy);
        }
        (pass.level, pass.after) = (level.saturating_sub(1), None);
        Ok(if level <= 1 { self.end() } else { Step::Busy })
    }

    /// Retries all failed repairs at once if an operator requested a pass, or if a volume was added or came
    /// back.
    fn retry_postponed(&mut self, requested: bool) {
        let placement = self.store.maintenance().placement();
        if requested || placement.has_changed_since(&self.placement) {
            self.postponed.clear();
        }
        self.placement = placement;
    }

    /// Returns whether the queue has a blob that does not wait for a retry.
    async fn has_work(&self) -> Result<bool, Error> {
        let now = timer::now();
        let waiting = self.postponed.values().filter(|retry| retry.at > now).count();
        if waiting == 0 {
            return Ok(!self.store.maintenance().repairs(None, 1).await?.is_empty());
        }
        // Waiting blobs are still in the queue, so the queue must be counted. This is slow and therefore done
        // rarely.
        if !self.is_count_due() {
            return Ok(false);
        }
        let queued = self.store.maintenance().redundancy().await?.queued();
        let has_due_retry = self.postponed.len() > waiting;
        Ok(queued > waiting as u64 || has_due_retry)
    }

    fn is_count_due(&self) -> bool {
        self.counted.as_ref().is_none_or(|counted| counted.next <= timer::now())
    }

    async fn count_queue(&mut self, force: bool) -> Result<(), Error> {
        if !force && !self.is_count_due() {
            return Ok(());
        }
        let begun = timer::now();
        let queue = self.store.maintenance().redundancy().await?;
        self.store.maintenance().update_protection_metrics(&queue).await?;
        let next = timer::now() + COUNT_INTERVAL.max(timer::since(begun) * COUNT_COST_MAX);
        let worst = queue.queue_by_missing.len().saturating_sub(1);
        // Blobs with more missing copies were added. They are repaired first.
        if let Some(pass) = &mut self.pass
            && worst > pass.level
            && self.counted.as_ref().is_some_and(|before| before.queue.queue_by_missing.len() <= worst)
        {
            (pass.level, pass.after) = (worst, None);
        }
        self.counted = Some(Counted { queue, next });
        Ok(())
    }

    fn begin(&mut self, control: &JobControl) {
        let Some(counted) = &self.counted else { return };
        let queue = &counted.queue;
        control.begin(Progress { total_items: queue.queued(), ..Progress::default() });
        let level = queue.queue_by_missing.len().saturating_sub(1).max(1);
        self.pass = Some(Pass { level, after: None, repaired: 0, failed: 0 });
        let now = timer::now();
        self.postponed.retain(|_, retry| retry.at + RETRY_MAX > now);
    }

    async fn repair(&mut self, blobs: &[BlobId], control: &JobControl) -> Result<(), Error> {
        let parallel = if self.store.client_activity().is_busy() { PARALLEL_WITH_CLIENTS } else { PARALLEL };
        let store = Arc::clone(&self.store);
        let repair = |blob: BlobId| {
            let store = &store;
            async move { (blob, store.maintenance().repair_blob(blob, control).await) }
        };
        let mut repairs = stream::iter(blobs.iter().copied().map(repair)).buffer_unordered(parallel);
        let mut failed = None;
        while let Some((blob, result)) = repairs.next().await {
            match result {
                Ok(result) => self.record(blob, result, control),
                Err(error) => failed = Some(error),
            }
        }
        failed.map_or(Ok(()), Err)
    }

    fn record(&mut self, blob: BlobId, result: RepairSummary, control: &JobControl) {
        control.advance(result.bytes, 1);
        let Some(pass) = &mut self.pass else { return };
        match result.outcome {
            RepairOutcome::Healthy | RepairOutcome::Misplaced => {
                self.postponed.remove(&blob);
                pass.repaired += 1;
            }
            RepairOutcome::Unreferenced | RepairOutcome::Locked => {}
            RepairOutcome::Degraded(_) | RepairOutcome::Lost => {
                pass.failed += 1;
                if self.postponed.len() < POSTPONED_MAX {
                    let first = Backoff::new(RETRY_MIN, RETRY_MAX);
                    let mut backoff = self.postponed.get(&blob).map_or(first, |retry| retry.backoff);
                    self.postponed.insert(blob, Retry { at: timer::now() + backoff.next_delay(), backoff });
                }
            }
        }
    }

    fn end(&mut self) -> Step {
        let (repaired, failed) = self.pass.take().map_or((0, 0), |pass| (pass.repaired, pass.failed));
        if repaired > 0 {
            tracing::info!(
                repaired,
                waiting = failed,
                "repaired blobs; the waiting ones will be tried again"
            );
        } else if failed > 0 {
            tracing::debug!(waiting = failed, "no blob could be repaired; the job will retry");
        }
        // Counts the queue again soon, so that the metrics show the result.
        if let Some(counted) = &mut self.counted {
            counted.next = timer::now();
        }
        // New blobs may have been enqueued during the pass, for example by a census.
        if repaired > 0 { Step::Busy } else { Step::Idle }
    }
}

/// Returns the number of missing copies by which the queue is ordered. It is at least 1: a row of a later
/// release may contain 0, and its blob is checked as well.
fn level_of(task: &RepairTask) -> usize {
    usize::from(task.missing).max(1)
}

impl Job for RepairJob {
    fn name(&self) -> &'static str {
        "repair"
    }

    fn pause(&self) -> Duration {
        Duration::from_millis(250)
    }

    fn yields(&self) -> u32 {
        1
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
#[path = "repair_tests.rs"]
mod tests;
