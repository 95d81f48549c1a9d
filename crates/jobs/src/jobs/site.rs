//! The jobs that depend on the role of this site.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::backup::CountingThrottle;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::recovery::standby::send::SiteSender;
use crate::store::Store;

/// Time until a site without a standby looks for one without a command.
const PAUSE_ALONE: Duration = Duration::from_secs(30);

/// Time between two updates of the metrics. A server of a new standby gets its master key within this time.
const METRICS_PAUSE: Duration = Duration::from_secs(5);

/// Keeps the standby equal to this site.
pub struct SiteJob {
    store: Arc<Store>,
    sender: SiteSender,
}

/// Updates the metrics of the trash, the backups and the standby. Every server runs it.
pub struct RecoveryMetricsJob(pub Arc<Store>);

/// A job that changes what a standby gets from its primary, or what both share. It rests unless this site is the primary.
pub struct OnPrimary(pub Arc<Store>, pub Box<dyn Job>);

impl SiteJob {
    pub fn new(store: Arc<Store>) -> Self {
        Self { store, sender: SiteSender::default() }
    }
}

impl Job for SiteJob {
    fn name(&self) -> &'static str {
        "site"
    }

    fn pause(&self) -> Duration {
        if self.sender.is_active() { self.store.job_state().queue_poll_interval() } else { PAUSE_ALONE }
    }

    // A standby takes a primary for dead that is silent for five seconds.
    fn pause_after_error(&self) -> Duration {
        Duration::from_secs(2)
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        self.sender = SiteSender::default();
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            let rows = self.sender.step(&self.store, &CountingThrottle(control)).await?;
            control.advance(0, rows.unwrap_or(0));
            Ok(if rows.is_some() { Step::Busy } else { Step::Idle })
        })
    }
}

impl Job for RecoveryMetricsJob {
    fn name(&self) -> &'static str {
        "recovery-metrics"
    }

    fn pause(&self) -> Duration {
        METRICS_PAUSE
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move { crate::recovery::update_metrics(&self.0).await.map(|()| Step::Idle) })
    }
}

impl Job for OnPrimary {
    fn name(&self) -> &'static str {
        self.1.name()
    }

    fn pause(&self) -> Duration {
        self.1.pause()
    }

    fn yields(&self) -> u32 {
        self.1.yields()
    }

    fn sharing(&self) -> Sharing {
        self.1.sharing()
    }

    fn has_silent_phases(&self) -> bool {
        self.1.has_silent_phases()
    }

    fn cursor(&self) -> Vec<u8> {
        self.1.cursor()
    }

    fn has_news_since(&self, saved: &[u8]) -> bool {
        self.1.has_news_since(saved)
    }

    fn resume(&mut self, cursor: &[u8]) {
        self.1.resume(cursor);
    }

    fn reset(&mut self) {
        self.1.reset();
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            if self.0.role().current().await?.is_primary() {
                self.1.step(control).await
            } else {
                Ok(Step::Idle)
            }
        })
    }
}
