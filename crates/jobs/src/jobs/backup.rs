//! Makes the backups that are requested or due, one at a time, and examines the targets in between.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::records::BackupPlan;
use crate::recovery::Recovery as _;
use crate::recovery::backup::watch::BackupWatch;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;

/// Longest time until the job looks at the plans again.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Makes backups.
pub struct BackupJob {
    store: Arc<Store>,
    pause: Duration,
    watch: BackupWatch,
}

/// Shows the bytes that a backup reads as the progress of the job.
pub(super) struct CountingThrottle<'a>(pub(super) &'a JobControl);

impl Throttle for CountingThrottle<'_> {
    async fn spent(&self, bytes: u64, took: Duration) {
        self.0.advance(bytes, 0);
        self.0.spent(bytes, took).await;
    }
}

impl BackupJob {
    pub fn new(store: Arc<Store>) -> Self {
        Self { store, pause: PAUSE_MAX, watch: BackupWatch::default() }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            self.watch.reset();
        }
        let (plans, now) = (self.store.backups().plans().await?, self.store.now());
        let first = plans
            .iter()
            .filter_map(|plan| Some((plan.due_in(now)?, plan)))
            .min_by_key(|(wait, plan)| (*wait, plan.next().filter(|next| *next <= now)));
        match first {
            Some((Duration::ZERO, plan)) => {
                control.begin(Progress::default());
                let (backups, throttle) = (self.store.backups(), CountingThrottle(control));
                if let Err(error) = backups.run(plan, &throttle).await {
                    // A plan that cannot record its result stays the first. The others get their backups all the same.
                    let is_due = |other: &&BackupPlan| {
                        other.name != plan.name && other.due_in(now) == Some(Duration::ZERO)
                    };
                    for other in plans.iter().filter(is_due) {
                        let _ = backups.run(other, &throttle).await;
                    }
                    return Err(error);
                }
                crate::recovery::update_metrics(&self.store).await?;
                Ok(Step::Busy)
            }
            _ => {
                self.pause = first.map_or(PAUSE_MAX, |(wait, _)| wait.min(PAUSE_MAX));
                self.watch.examine(self.store.backups(), &plans).await?;
                Ok(Step::Idle)
            }
        }
    }
}

impl Job for BackupJob {
    fn name(&self) -> &'static str {
        "backup"
    }

    fn pause(&self) -> Duration {
        self.pause
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    /// Verification, pruning and the extension of locks report no bytes. The target fails when its schedule is not kept.
    fn has_silent_phases(&self) -> bool {
        true
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
