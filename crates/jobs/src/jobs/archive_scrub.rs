//! Runs the scrub of the archive on the primary, and shows its findings as the error of the job.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::Progress;
use super::backup::CountingThrottle;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::config::LiveSetting;
use crate::meta::transfer;
use crate::recovery::archive_scrub::ArchiveScrub;
use crate::store::Error;
use crate::store::Store;

/// Verifies and repairs archived content.
pub struct ArchiveScrubJob {
    store: Arc<Store>,
    interval: LiveSetting<Duration>,
    scrub: ArchiveScrub,
    /// `true` while the progress of the job is that of a running pass.
    is_begun: bool,
}

impl ArchiveScrubJob {
    pub fn new(store: Arc<Store>, interval: LiveSetting<Duration>) -> Self {
        Self { store, interval, scrub: ArchiveScrub::default(), is_begun: false }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let is_primary = self.store.role().current().await?.is_primary();
        control.set_obstacle(self.scrub.problem().filter(|_| is_primary));
        let is_requested = control.take_request();
        let is_running = is_primary && self.scrub.begin(&self.store, is_requested, self.interval.get());
        match (std::mem::replace(&mut self.is_begun, is_running) && !is_requested, is_running) {
            (_, false) => return Ok(Step::Idle),
            // The beginning is a step of its own, after which a requested pass is saved.
            (false, true) => control.begin(Progress::default()),
            (true, true) => {
                control.advance(0, self.scrub.advance(&self.store, &CountingThrottle(control)).await?)
            }
        }
        Ok(Step::Busy)
    }
}

impl Job for ArchiveScrubJob {
    fn name(&self) -> &'static str {
        ArchiveScrub::JOB
    }

    fn pause(&self) -> Duration {
        Duration::from_secs(5)
    }

    fn yields(&self) -> u32 {
        4
    }

    fn cursor(&self) -> Vec<u8> {
        transfer::encode(&self.scrub)
    }

    fn resume(&mut self, cursor: &[u8]) {
        self.scrub = ArchiveScrub::resume(&self.store, cursor);
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
