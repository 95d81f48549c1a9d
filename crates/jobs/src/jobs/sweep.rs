//! Deletes orphans: part files that no row references (a crash or a restore left them), uploads
//! of deleted buckets, and old rows of finished uploads.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::config::LiveSetting;
use crate::meta::RowKey;
use crate::meta::records::UploadOutcome;
use crate::store::Error;
use crate::store::PartListing;
use crate::store::Store;
use crate::sys::clock::Clock;
use crate::sys::timer;

/// Part files or rows handled in one step.
const BATCH: usize = 512;

/// Time for which a repeated completion, abort or rename gets the same reply. Clients retry for less time.
const KEEP_ENDED: Duration = Duration::from_secs(24 * 3600);

/// Error code of a listing in a bucket without an index. Its operator has chosen to do without the search for orphans.
const NO_INDEX: &str = "MethodNotAllowed";

/// A pass that has failed in part is repeated after this many times its duration, and after [`RETRY_MAX`] at the latest.
const RETRY_COST_MAX: u32 = 5;
const RETRY_MAX: Duration = Duration::from_secs(300);

/// Position in a pass.
enum Cursor {
    PartFiles(usize, Option<BlobId>),
    /// The names come from [`OrphanSweepJob::listing`].
    PartStore,
    OpenUploads(Option<RowKey>),
    FinishedUploads(Option<RowKey>),
}

/// Checks all volumes and all upload rows, then sleeps.
pub struct OrphanSweepJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    volumes: Vec<VolumeId>,
    settings: LiveSetting<SweepSettings>,
    cursor: Cursor,
    listing: Option<PartListing>,
    began: Instant,
    /// Duration of the last pass, if it has failed in part.
    failed_pass: Option<Duration>,
    removed: usize,
}

/// Settings of the sweep.
#[derive(Debug, Clone, Copy)]
pub struct SweepSettings {
    /// Sleep between two passes.
    pub pause: Duration,
    /// Minimum age of an orphan. Part files of running uploads are never deleted. The delay gives an operator
    /// time to notice that the metadata was restored from an old backup.
    pub age: Duration,
}

impl Default for SweepSettings {
    fn default() -> Self {
        Self { pause: Duration::from_secs(3600), age: Duration::from_secs(24 * 3600) }
    }
}

impl OrphanSweepJob {
    /// Creates the job. Its first step starts a pass.
    pub fn new(
        store: Arc<Store>,
        clock: Arc<dyn Clock>,
        settings: impl Into<LiveSetting<SweepSettings>>,
    ) -> Self {
        let volumes = store.volumes().ids();
        Self {
            store,
            clock,
            volumes,
            settings: settings.into(),
            cursor: Cursor::PartFiles(0, None),
            listing: None,
            began: timer::now(),
            failed_pass: None,
            removed: 0,
        }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if matches!(self.cursor, Cursor::PartFiles(0, None)) {
            // Volumes may have been added or removed since the last pass.
            (self.volumes, self.began) = (self.store.volumes().ids(), timer::now());
            control.begin(Progress { total_items: self.volumes.len() as u64, ..Progress::default() });
        }
        self.cursor = match &self.cursor {
            Cursor::PartFiles(number, after) => self.sweep_part_files((*number, *after), control).await?,
            Cursor::PartStore => self.sweep_part_store(control).await?,
            Cursor::OpenUploads(after) => match self.store.uploads().sweep(after.clone(), BATCH).await? {
                Some(last) => Cursor::OpenUploads(Some(last)),
                None => Cursor::FinishedUploads(None),
            },
            Cursor::FinishedUploads(after) => match self.delete_finished_uploads(after.clone()).await? {
                Some(last) => Cursor::FinishedUploads(Some(last)),
                None => {
                    self.log_removed();
                    self.failed_pass = control.end_pass().then(|| timer::since(self.began));
                    self.cursor = Cursor::PartFiles(0, None);
                    return Ok(Step::Idle);
                }
            },
        };
        Ok(Step::Busy)
    }

    async fn sweep_part_files(
        &mut self,
        (number, after): (usize, Option<BlobId>),
        control: &JobControl,
    ) -> Result<Cursor, Error> {
        let Some(volume) = self.volumes.get(number) else {
            self.listing = self.store.maintenance().list_parts();
            return Ok(Cursor::PartStore);
        };
        let age = self.settings.get().age.as_millis() as u64;
        // After a jump of the clock, the age of a file is unknown.
        let now = if self.store.holds().doubts_clock().await? { 0 } else { self.clock.now().as_millis() };
        let (blobs, before) = (self.store.maintenance(), Timestamp::from_millis(now.saturating_sub(age)));
        let page = blobs.sweep_page(*volume, after, BATCH, before).await?;
        if let Some(error) = page.failure.filter(|_| blobs.has_all_volumes()) {
            control.report_task_failure(format_args!(
                "orphans on the volume {volume} cannot be deleted: {error}"
            ));
        }
        self.removed += page.deleted;
        Ok(match page.last {
            Some(last) => Cursor::PartFiles(number, Some(last)),
            None => {
                control.advance(0, 1);
                Cursor::PartFiles(number + 1, None)
            }
        })
    }

    async fn sweep_part_store(&mut self, control: &JobControl) -> Result<Cursor, Error> {
        let Some(listing) = &mut self.listing else { return Ok(Cursor::OpenUploads(None)) };
        let page = listing.next().await;
        let error = page.as_ref().err().map(ToString::to_string).filter(|error| !error.contains(NO_INDEX));
        // A part store that cannot be listed must not block the other steps.
        let Ok(Some(names)) = page else {
            if let Some(error) = error {
                control.report_task_failure(format_args!(
                    "the part store cannot be searched for orphans: {error}"
                ));
            }
            self.listing = None;
            return Ok(Cursor::OpenUploads(None));
        };
        control.advance(0, names.len() as u64);
        self.removed += self.store.maintenance().sweep_parts(names).await?;
        Ok(Cursor::PartStore)
    }

    async fn delete_finished_uploads(&self, after: Option<RowKey>) -> Result<Option<RowKey>, Error> {
        let rows = self.store.uploads().ended(after, BATCH).await?;
        for (key, row) in &rows {
            if self.clock.now().since(row.record.at) > KEEP_ENDED {
                self.store.uploads().forget(key, row.record.id, row.revision).await?;
            } else if row.record.outcome == UploadOutcome::Aborted {
                self.store.uploads().release_late_parts(key, row.record.id).await?;
            }
        }
        Ok(rows.into_iter().last().map(|(key, _)| key))
    }

    fn log_removed(&mut self) {
        if self.removed > 0 && self.store.is_distributed() {
            tracing::info!(
                orphans = self.removed,
                "found parts that no object references; they are deleted after the reclaim delay"
            );
        } else if self.removed > 0 {
            tracing::info!(removed = self.removed, "deleted part files that no object references");
        }
        self.removed = 0;
    }
}

impl Job for OrphanSweepJob {
    fn name(&self) -> &'static str {
        "sweep"
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn pause(&self) -> Duration {
        let pause = self.settings.get().pause;
        self.failed_pass.map_or(pause, |took| {
            pause.min((took * RETRY_COST_MAX).clamp(self.pause_after_error(), RETRY_MAX))
        })
    }

    fn reset(&mut self) {
        (self.cursor, self.listing) = (Cursor::PartFiles(0, None), None);
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
#[path = "sweep_tests.rs"]
mod tests;
