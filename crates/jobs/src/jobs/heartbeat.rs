//! Shows the other servers that this one runs, compares its settings with theirs, and updates the metrics of the shared engines.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::scrub;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::store::Error;
use crate::store::KnownServer;
use crate::store::LEASE;
use crate::store::ServerDescription;
use crate::store::Store;
use crate::store::differing_settings;
use crate::sys::timer;
use crate::sys::timer::timeout;

/// Time between two updates of the metrics. It is a third of the shortest reclaim delay, after which a reserved id expires.
const PAUSE: Duration = Duration::from_secs(1);

/// Time limit for the statements of one step, so that the metrics also follow a database that hangs.
const STEP_MAX: Duration = Duration::from_secs(5);

/// Runs on each server in shared mode.
pub struct HeartbeatJob {
    store: Arc<Store>,
    description: ServerDescription,
    servers: Vec<KnownServer>,
    last_beat: Option<Instant>,
}

impl HeartbeatJob {
    pub const fn new(store: Arc<Store>, description: ServerDescription) -> Self {
        Self { store, description, servers: Vec::new(), last_beat: None }
    }

    /// Renews the row of this server, and reads what other servers have found.
    async fn beat(&mut self) -> Result<(), Error> {
        self.last_beat = Some(timer::now());
        let known = differing_settings(&self.servers);
        self.description.databases =
            self.store.engines().databases().map(|databases| databases.usable()).unwrap_or_default();
        self.servers = self.store.engines().announce(&self.description).await?;
        for difference in differing_settings(&self.servers).iter().filter(|it| !known.contains(it)) {
            tracing::warn!("{difference}");
        }
        scrub::load_last(&self.store).await?;
        self.store.maintenance().redundancy().await.map(drop)
    }

    /// Does the work that is due, within a few seconds.
    pub async fn advance(&mut self) {
        let work = async {
            self.store.engines().release_expired_blobs().await;
            if self.last_beat.is_none_or(|last| timer::since(last) >= LEASE / 3) {
                self.beat().await?;
                self.store.health().retry_part_store().await;
            }
            Ok::<_, Error>(())
        };
        // The status and the metrics report a database that fails.
        if let Ok(Err(error)) = timeout(STEP_MAX, work).await {
            tracing::debug!(%error, "the heartbeat has failed");
        }
        self.store.health().update_engine_metrics(&self.servers);
    }
}

impl Job for HeartbeatJob {
    fn name(&self) -> &'static str {
        "heartbeat"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async {
            self.advance().await;
            Ok(Step::Idle)
        })
    }
}
