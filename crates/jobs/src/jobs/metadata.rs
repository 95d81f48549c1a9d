//! Keeps a metadata replica on each of up to five volumes: adds replicas when volumes are added, and
//! replaces those on volumes that drain, are removed, or are absent for a long time.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::Role;
use crate::store::Error;
use crate::store::Store;
use crate::sys::timer;

/// Time between two checks of the replicas.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Time between two checks while a replica is being built.
const REBUILD_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Adds and moves metadata replicas, one step at a time.
pub struct MetadataReplicaJob {
    store: Arc<Store>,
    /// Bytes copied at the last check; `None` while there is nothing to do.
    copied_bytes: Option<u64>,
}

impl MetadataReplicaJob {
    /// Creates the job.
    pub fn new(store: Arc<Store>) -> Self {
        Self { store, copied_bytes: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let has_more = self.store.volumes().adjust_metadata_replicas().await?;
        let mut done_total = None;
        for replica in self.store.volumes().list().into_iter().filter_map(|volume| volume.metadata) {
            if let Role::Rebuilding { done_bytes, total_bytes } = replica.role {
                let (done, total) = done_total.get_or_insert((0, 0));
                *done += done_bytes;
                *total += total_bytes;
            }
        }
        if !has_more && done_total.is_none() {
            self.copied_bytes = None;
            return self.store.volumes().check_metadata_upkeep().map(|()| Step::Idle);
        }
        let (done, total) = done_total.unwrap_or_default();
        match self.copied_bytes.replace(done) {
            Some(before) => control.advance(done.saturating_sub(before), 0),
            None => control.begin(Progress { done_bytes: done, ..Progress::default() }),
        }
        control.set_total(total, 0);
        timer::sleep(REBUILD_CHECK_INTERVAL).await;
        Ok(Step::Busy)
    }
}

impl Job for MetadataReplicaJob {
    fn name(&self) -> &'static str {
        "metadata"
    }

    fn pause(&self) -> Duration {
        CHECK_INTERVAL
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
