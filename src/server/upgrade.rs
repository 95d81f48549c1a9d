//! The job that repeats a failed upgrade of the data. A server starts without it, for example on full disks, and the status shows the
//! failure of the job until the upgrade is complete.

use std::sync::Arc;
use std::time::Duration;

use holdall_jobs::jobs::JobControl;
use holdall_jobs::jobs::worker::Job;
use holdall_jobs::jobs::worker::Step;
use holdall_jobs::jobs::worker::StepFuture;
use holdall_service::ops::Service;
use holdall_store::store::Error;

/// Time between two attempts.
const PAUSE: Duration = Duration::from_secs(10);

/// Upgrades the data of a primary.
pub(super) struct UpgradeJob {
    service: Arc<Service>,
    is_complete: bool,
}

impl UpgradeJob {
    pub(super) fn new(service: &Arc<Service>) -> Self {
        Self { service: Arc::clone(service), is_complete: false }
    }
}

impl Job for UpgradeJob {
    fn name(&self) -> &'static str {
        "upgrade"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn has_silent_phases(&self) -> bool {
        true
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            if !self.is_complete {
                let failed = |error| format!("the data of an earlier release is not upgraded yet: {error}");
                self.service.upgrade().await.map_err(|error| Error::Unavailable { reason: failed(error) })?;
                self.is_complete = true;
            }
            Ok(Step::Idle)
        })
    }
}
