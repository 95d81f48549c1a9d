//! Moves the deployment to shared engines, when an operator has named them.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::recovery::migration::Migration;
use crate::store::Error;
use crate::store::Store;

/// Time until the job looks for a new target without a command.
const PAUSE: Duration = Duration::from_secs(60);

/// Copies rows and parts to the new engines, a page at a time.
pub struct MigrationJob {
    store: Arc<Store>,
    migration: Migration,
}

impl MigrationJob {
    /// Creates the job.
    pub fn new(store: Arc<Store>) -> Self {
        Self { store, migration: Migration::default() }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let progress = self.migration.step(&self.store, control).await?;
        if progress.is_idle {
            return Ok(Step::Idle);
        }
        if let Some(total_items) = progress.begins {
            control.begin(Progress { total_items, ..Progress::default() });
        }
        control.advance(progress.bytes, progress.rows);
        Ok(Step::Busy)
    }
}

impl Job for MigrationJob {
    fn name(&self) -> &'static str {
        "migrate"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
