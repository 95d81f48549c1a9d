//! Continues the restores that administrators have started. They take turns, so a small one does not wait for a large one.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::recovery::Recovery as _;
use crate::store::Error;
use crate::store::Store;

/// Time until the job looks for a restore without a command.
const PAUSE: Duration = Duration::from_secs(30);

/// Runs restores.
pub struct RestoreJob {
    store: Arc<Store>,
    is_busy: bool,
}

impl RestoreJob {
    pub const fn new(store: Arc<Store>) -> Self {
        Self { store, is_busy: false }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let mut running = self.store.restores().list().await?;
        running.retain(|(_, task)| task.ended.is_none());
        if !running.is_empty() && !self.is_busy {
            control.begin(Progress::default());
        }
        self.is_busy = !running.is_empty();
        let mut failed = None;
        for (id, before) in running {
            match self.store.restores().advance(&id, control).await {
                Ok(Some(after)) => control.advance(
                    after.counts.bytes - before.counts.bytes,
                    after.counts.keys - before.counts.keys,
                ),
                Ok(None) => {}
                Err(error) => failed = Some(error),
            }
        }
        failed.map_or(Ok(if self.is_busy { Step::Busy } else { Step::Idle }), Err)
    }
}

impl Job for RestoreJob {
    fn name(&self) -> &'static str {
        "restore"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
