//! Postpones the deletion of parts that long downloads of this server need, in shared mode.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::store::Store;

/// Protects the parts of running downloads from the other servers.
pub struct ReadProtectionJob {
    store: Arc<Store>,
    interval: Duration,
}

impl ReadProtectionJob {
    /// Creates the job. `interval` is that of [`crate::store::BlobMaintenance::read_protection_interval`].
    pub const fn new(store: Arc<Store>, interval: Duration) -> Self {
        Self { store, interval }
    }
}

impl Job for ReadProtectionJob {
    fn name(&self) -> &'static str {
        "read-protection"
    }

    fn pause(&self) -> Duration {
        self.interval
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async { self.store.maintenance().protect_reads().await.map(|()| Step::Idle) })
    }
}
