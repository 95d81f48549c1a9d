//! Adds the buckets of earlier formats, of a migration and of a restored backup to the index of buckets.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::control::Progress;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::store::Error;
use crate::store::Store;

/// Time between two checks whether the index is complete. The row of a server that has crashed lasts longer.
const PAUSE: Duration = Duration::from_secs(30);

/// Builds the index of buckets.
pub struct BucketIndexJob {
    store: Arc<Store>,
    /// The name after which the running pass continues.
    after: Option<String>,
}

impl BucketIndexJob {
    pub const fn new(store: Arc<Store>) -> Self {
        Self { store, after: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let buckets = self.store.buckets();
        let has_index = buckets.has_index().await?;
        if buckets.has_unindexed_writer().await? {
            if has_index {
                buckets.set_has_index(false).await?;
            }
            self.after = None;
            return Ok(Step::Idle);
        }
        if self.after.is_none() {
            if !control.take_request() && has_index {
                return Ok(Step::Idle);
            }
            control.begin(Progress::default());
        }
        let (count, next) = buckets.add_entries(self.after.as_deref()).await?;
        control.advance(0, count);
        if next.is_none() {
            buckets.set_has_index(true).await?;
        }
        self.after = next;
        Ok(if self.after.is_some() { Step::Busy } else { Step::Idle })
    }
}

impl Job for BucketIndexJob {
    fn name(&self) -> &'static str {
        "bucket-index"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn yields(&self) -> u32 {
        1
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        self.after = None;
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
