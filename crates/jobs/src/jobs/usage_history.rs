//! Records the size of each bucket once a day, for the charts of administrators.
//!
//! The first pass begins with the first start, later ones soon after midnight (UTC). One server counts for all.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::control::Progress;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::store::CountedUsage;
use crate::store::Error;
use crate::store::Store;
use crate::store::records::UsagePoint;
use crate::sys::clock::Clock;

/// Time between two checks whether a new day has begun.
const PAUSE: Duration = Duration::from_secs(10 * 60);

/// Records the sizes of buckets.
pub struct UsageHistoryJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    /// Day and sizes of the current pass.
    pass: Option<(u32, CountedUsage)>,
}

impl UsageHistoryJob {
    /// Creates the job.
    pub const fn new(store: Arc<Store>, clock: Arc<dyn Clock>) -> Self {
        Self { store, clock, pass: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let table = self.store.usage_history();
        let Some((day, counted)) = &mut self.pass else {
            let today = UsagePoint::day_of(self.clock.now());
            let is_requested = control.take_request();
            if !is_requested && table.last_day().await? == Some(today) {
                return Ok(Step::Idle);
            }
            control.begin(Progress::default());
            self.pass = Some((today, CountedUsage::default()));
            return Ok(Step::Busy);
        };
        let before = counted.buckets;
        let has_more = table.count_buckets(*day, counted).await?;
        control.advance(0, counted.buckets - before);
        if has_more {
            return Ok(Step::Busy);
        }
        table.finish(*day, counted).await?;
        self.pass = None;
        Ok(Step::Idle)
    }
}

impl Job for UsageHistoryJob {
    fn name(&self) -> &'static str {
        "usage-history"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        self.pass = None;
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
#[path = "usage_history_tests.rs"]
mod tests;
