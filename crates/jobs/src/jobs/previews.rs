//! Deletes the stored previews of files that are gone, and those that have expired or exceed the size limit. It also deletes
//! the capture dates of deleted buckets.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::RowKey;
use crate::store::Error;
use crate::store::Store;

/// Time between two passes. A pass reads two small rows for each preview.
const PAUSE: Duration = Duration::from_secs(5 * 60);

/// Visits all stored previews.
pub struct PreviewJob {
    store: Arc<Store>,
    after: Option<RowKey>,
    /// `true` in a pass that an operator has started, perhaps after installing a decoder.
    retries_bad_files: bool,
}

impl PreviewJob {
    pub const fn new(store: Arc<Store>) -> Self {
        Self { store, after: None, retries_bad_files: false }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            (self.after, self.retries_bad_files) = (None, true);
        }
        let swept = self.store.previews().sweep(self.after.clone(), self.retries_bad_files).await?;
        if swept.deleted > 0 {
            control.advance(0, swept.deleted);
        }
        self.after = swept.next;
        if self.after.is_some() {
            return Ok(Step::Busy);
        }
        self.reset();
        self.store.captures().sweep().await?;
        Ok(Step::Idle)
    }
}

impl Job for PreviewJob {
    fn name(&self) -> &'static str {
        "previews"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn yields(&self) -> u32 {
        4
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        (self.after, self.retries_bad_files) = (None, false);
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
