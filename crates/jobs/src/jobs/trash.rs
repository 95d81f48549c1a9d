//! Deletes the entries of the trash that have expired or exceed a size limit, and sums up the rest.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BucketId;
use crate::meta::RowKey;
use crate::meta::records::TrashSize;
use crate::store::Error;
use crate::store::Store;
use crate::sys::timer;

/// Shortest time between two passes.
const PAUSE: Duration = Duration::from_secs(10);

/// A pass visits every bucket that has entries. The job then rests this many times as long as the visits that found nothing.
const REST_FACTOR: u32 = 100;

/// Visits the trash of each bucket.
pub struct TrashJob {
    store: Arc<Store>,
    /// Last bucket of this pass that is done.
    after: Option<BucketId>,
    /// Last row of an erased blob that was checked. Each pass checks one page.
    erased_after: Option<RowKey>,
    /// Last list of suspended links and shares that was checked. Each pass checks one page.
    suspended_after: Option<RowKey>,
    total: TrashSize,
    idle_visits: Duration,
    pause: Duration,
}

impl TrashJob {
    pub fn new(store: Arc<Store>) -> Self {
        Self {
            store,
            after: None,
            erased_after: None,
            suspended_after: None,
            total: TrashSize::default(),
            idle_visits: Duration::ZERO,
            pause: PAUSE,
        }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let trash = self.store.trash();
        loop {
            let begun = timer::now();
            let Some((bucket, name)) = trash.next_bucket(self.after).await? else { break };
            // One bucket must not hold up the others.
            let deleted = trash.expire(bucket, &name).await.unwrap_or_else(|error| {
                control.report_task_failure(format!("the bucket {name}: {error}"));
                TrashSize::default()
            });
            if deleted.entries > 0 {
                control.advance(deleted.bytes, deleted.entries);
                return Ok(Step::Busy);
            }
            let size = trash.size(bucket).await?;
            self.total = TrashSize {
                entries: self.total.entries + size.entries,
                bytes: self.total.bytes + size.bytes,
            };
            (self.after, self.idle_visits) = (Some(bucket), self.idle_visits + timer::since(begun));
        }
        let mut after = trash.expire_buckets(None).await?;
        while after.is_some() {
            after = trash.expire_buckets(after).await?;
        }
        self.erased_after = trash.expire_erasures(self.erased_after.take()).await?;
        let set_aside = |error| control.report_task_failure(error);
        self.suspended_after =
            self.store.sharing().expire_suspended(self.suspended_after.take(), set_aside).await?;
        trash.set_total(self.total).await?;
        control.end_pass();
        self.pause = PAUSE.max(self.idle_visits * REST_FACTOR);
        self.reset();
        Ok(Step::Idle)
    }
}

impl Job for TrashJob {
    fn name(&self) -> &'static str {
        "trash"
    }

    fn pause(&self) -> Duration {
        self.pause
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        (self.after, self.total, self.idle_visits) = (None, TrashSize::default(), Duration::ZERO);
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
