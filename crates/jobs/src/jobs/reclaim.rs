//! Deletes the part files of blobs that no row references any more, once no running read needs them.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::RowKey;
use crate::store::Store;

/// Rows handled in one step.
const BATCH: usize = 256;

/// Drains the reclaim queue.
pub struct ReclaimJob {
    store: Arc<Store>,
    /// Last row that was handled in this pass. Rows before it wait for running reads.
    after: Option<RowKey>,
    /// `true` if a deletion has failed in the last pass.
    has_failed: bool,
}

impl ReclaimJob {
    /// Creates the job. It starts with the oldest row.
    pub fn new(store: Arc<Store>) -> Self {
        Self { store, after: None, has_failed: false }
    }

    async fn drain(&mut self, control: &JobControl) -> Result<Step, crate::store::Error> {
        let rows = self.store.maintenance().reclaim_shard(control.shard(), self.after.take(), BATCH).await?;
        let is_full = rows.len() == BATCH;
        let mut failed = None;
        for ((_, row), outcome) in rows.iter().zip(self.store.maintenance().reclaim_many(&rows).await) {
            match outcome {
                Ok(true) => {}
                Ok(false) => {
                    tracing::debug!(blob = %row.record.blob, "the blob is still being read; it will be deleted later")
                }
                // The row stays in the queue and the others are handled: an absent volume must not block
                // them.
                Err(error) => {
                    failed.get_or_insert(error);
                }
            }
        }
        self.after = rows.last().filter(|_| is_full).map(|(key, _)| key.clone());
        if self.has_failed && failed.is_none() && !is_full {
            failed = self.store.maintenance().check_deletions().await.err();
        }
        // The status reports a missing majority only for as long as it lasts.
        if let Some(error) = failed.as_ref().filter(|_| self.store.health().check_majority().is_ok()) {
            control.report_task_failure(error);
        }
        if is_full {
            return Ok(Step::Busy);
        }
        self.has_failed = control.end_pass();
        failed.map_or(Ok(Step::Idle), Err)
    }
}

impl Job for ReclaimJob {
    fn name(&self) -> &'static str {
        "reclaim"
    }

    fn sharing(&self) -> Sharing {
        Sharing::Shards
    }

    fn pause(&self) -> Duration {
        self.store.maintenance().reclaim_pause()
    }

    fn reset(&mut self) {
        self.after = None;
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.drain(control))
    }
}
