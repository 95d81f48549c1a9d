//! Deletes the stored previews of files that are gone, and those that have expired or exceed the size limit. It also deletes
//! the capture dates of deleted buckets.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::store::Error;
use crate::store::Store;

/// Time between two passes. A pass reads two small rows for each preview.
const PAUSE: Duration = Duration::from_secs(5 * 60);

/// Visits all stored previews.
pub struct PreviewJob {
    store: Arc<Store>,
    after: Option<RowKey>,
    /// `true` in a pass that an operator has started, perhaps after installing a decoder; after a scrub has found damage; and after many deletions.
    is_thorough: bool,
    /// The start of the job, or the end of the last scrub to which it has responded.
    handled: Timestamp,
}

impl PreviewJob {
    pub fn new(store: Arc<Store>) -> Self {
        Self { handled: store.now(), store, after: None, is_thorough: false }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let damage =
            self.store.maintenance().last_scrub().filter(|scrub| scrub.bad > 0 && scrub.ended > self.handled);
        self.handled = damage.map_or(self.handled, |scrub| scrub.ended);
        if control.take_request()
            || damage.is_some()
            || self.after.is_none() && self.store.previews().is_fragmented().await
        {
            (self.after, self.is_thorough) = (None, true);
        }
        let swept = self.store.previews().sweep(self.after.clone(), self.is_thorough).await?;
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
        (self.after, self.is_thorough) = (None, false);
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
