//! Recode: converts stored blobs to the parity, the width and the class that the settings ask for.
//!
//! The job always works on the recode queue. It reads all blobs only when an operator starts it, so that a start with a
//! forgotten setting rewrites nothing. Such a pass continues after a restart. It passes locked and damaged blobs to the
//! queue, and is repeated if blobs are left for lack of room or volumes.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use futures_util::StreamExt as _;
use futures_util::stream;

use super::JobControl;
use super::Progress;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::BlobId;
use crate::meta::keys;
use crate::store::Error;
use crate::store::Placement;
use crate::store::RecodeOutcome;
use crate::store::Store;
use crate::sys::timer;

/// Blobs of one step.
const BATCH: usize = 32;

/// Blobs converted in parallel. Each needs room for its old and its new files.
const PARALLEL: usize = 4;

/// Time until blobs that are left are tried again, unless the volumes change. It doubles with each pass that leaves some.
const RETRY_AFTER: Duration = Duration::from_secs(2);

/// Limit of that time.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(600);

/// First byte of the cursor while a pass over all blobs is running. The last blob follows, if there is one.
const ALL_BLOBS: u8 = 1;

/// Converts blobs.
pub struct RecodeJob {
    store: Arc<Store>,
    /// Pass over the queue. It has priority, because a drain may wait for it.
    queue: RecodePass,
    /// Pass over all blobs, if an operator has started one.
    all: Option<RecodePass>,
    placement: Placement,
    is_begun: bool,
}

/// A pass over blobs in the order of their ids.
#[derive(Default)]
struct RecodePass {
    after: Option<BlobId>,
    converted: u64,
    /// Number of blobs that could not be converted.
    left: u64,
    /// Number of those blobs that were locked.
    locked: u64,
    /// Reason why the last blob was left. It is kept while the pass rests.
    failure: Option<String>,
    /// Time until which the pass rests after its end, because blobs were left.
    rests_until: Option<Instant>,
    /// Length of the last rest; zero if the last pass has left no blob.
    rest: Duration,
}

impl RecodeJob {
    pub fn new(store: Arc<Store>) -> Self {
        let placement = store.maintenance().placement();
        Self { store, queue: RecodePass::default(), all: None, placement, is_begun: false }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let (is_requested, placement) = (control.take_request(), self.store.maintenance().placement());
        if is_requested {
            (self.all, self.is_begun) = (Some(RecodePass::default()), false);
            // The request is saved before any work, so that a crash does not lose it.
            self.begin(control).await?;
            self.queue.rests_until = None;
            return Ok(Step::Busy);
        }
        if placement.has_changed_since(&std::mem::replace(&mut self.placement, placement.clone())) {
            self.all.iter_mut().chain([&mut self.queue]).for_each(|pass| pass.rests_until = None);
        }
        if self.advance_queue(control).await? || self.advance_all(control).await? {
            return Ok(Step::Busy);
        }
        if std::mem::take(&mut self.is_begun) {
            self.store.maintenance().request_census();
        }
        match self.all.iter().chain([&self.queue]).find_map(|pass| pass.failure.clone()) {
            Some(reason) => Err(Error::Unavailable { reason }),
            None if self.all.is_some() || self.queue.locked > 0 => {
                timer::sleep(RETRY_AFTER).await;
                Ok(Step::Busy)
            }
            None => Ok(Step::Idle),
        }
    }

    /// Converts the next blobs of the queue. Returns `false` if there is nothing to do now.
    async fn advance_queue(&mut self, control: &JobControl) -> Result<bool, Error> {
        if self.queue.is_resting() {
            return Ok(false);
        }
        let rows = self.store.maintenance().recodes(self.queue.after.map(keys::recode), BATCH).await?;
        let blobs: Vec<BlobId> = rows.iter().filter_map(|(key, _)| keys::blob_of_system_row(key)).collect();
        if blobs.is_empty() {
            return Ok(self.queue.end());
        }
        self.begin(control).await?;
        self.queue.convert(&self.store, &blobs, (control, self.all.is_none()), false).await;
        Ok(true)
    }

    /// The same for the pass over all blobs.
    async fn advance_all(&mut self, control: &JobControl) -> Result<bool, Error> {
        if self.all.as_ref().is_none_or(RecodePass::is_resting) {
            return Ok(false);
        }
        self.begin(control).await?;
        let Some(pass) = &mut self.all else { return Ok(false) };
        let blobs = self.store.maintenance().recodable_page(pass.after, BATCH).await?;
        if let Some(last) = blobs.last() {
            pass.convert(&self.store, &blobs, (control, true), true).await;
            // Ids are random, so the position of the last one is the share that is done.
            let done = u128::from(u16::from_be_bytes([last.as_bytes()[0], last.as_bytes()[1]])) + 1;
            let Progress { done_bytes, done_items, total_items, .. } = control.progress();
            let total_bytes = (u128::from(done_bytes) << 16) / done;
            control.set_total(u64::try_from(total_bytes).unwrap_or(u64::MAX), total_items.max(done_items));
            return Ok(true);
        }
        tracing::info!(converted = pass.converted, left = pass.left, "the recoding has read all blobs");
        let (is_done, continues) = (pass.left == 0, pass.end());
        self.all.take_if(|_| is_done);
        self.is_begun &= !continues;
        self.queue.rests_until = None;
        Ok(true)
    }

    async fn begin(&mut self, control: &JobControl) -> Result<(), Error> {
        if !self.is_begun {
            let maintenance = self.store.maintenance();
            let total_items = match self.all.is_some() {
                true => maintenance.redundancy().await?.blobs_by_copies.iter().flatten().sum(),
                false => 0,
            };
            control.begin(Progress { total_items, ..Progress::default() });
            self.is_begun = true;
        }
        Ok(())
    }
}

impl RecodePass {
    fn is_resting(&self) -> bool {
        self.rests_until.is_some_and(|until| until > timer::now())
    }

    /// Converts blobs. In a pass over all blobs, a lack of volumes is a failure; a blob of the queue just waits for them.
    async fn convert(
        &mut self,
        store: &Store,
        blobs: &[BlobId],
        (control, shows_progress): (&JobControl, bool),
        is_over_all: bool,
    ) {
        if self.after.is_none() {
            *self = Self { rest: self.rest, ..Self::default() };
        }
        let recode = |blob: BlobId| async move {
            let result = match store.maintenance().recode(blob, control).await {
                Ok(RecodeOutcome::Locked) | Err(Error::Damaged { .. }) if is_over_all => {
                    store.maintenance().enqueue_recode(blob).await.map(|()| RecodeOutcome::Unchanged)
                }
                result => result,
            };
            (blob, result)
        };
        let mut results = stream::iter(blobs.iter().copied().map(recode)).buffer_unordered(PARALLEL);
        while let Some((blob, result)) = results.next().await {
            let bytes = if let Ok(RecodeOutcome::Converted(bytes)) = result { bytes } else { 0 };
            if shows_progress {
                control.advance(bytes, 1);
            }
            match result {
                Ok(RecodeOutcome::Converted(_)) => self.converted += 1,
                Ok(RecodeOutcome::Unchanged) => {}
                Ok(RecodeOutcome::Locked) => (self.left, self.locked) = (self.left + 1, self.locked + 1),
                Ok(RecodeOutcome::LacksVolumes) if !is_over_all => self.left += 1,
                Ok(RecodeOutcome::LacksVolumes) => self.leave(blob, "too few volumes can be written"),
                Err(Error::NoSpace) => self.leave(blob, "the volumes would have less than 2 % of free space"),
                Err(Error::Unavailable { reason }) => self.leave(blob, &reason),
                Err(error) => self.leave(blob, &error.to_string()),
            }
        }
        self.after = blobs.last().copied();
    }

    fn leave(&mut self, blob: BlobId, reason: &str) {
        self.left += 1;
        self.failure =
            Some(format!("{} blobs could not be recoded, the last one ({blob}) because {reason}", self.left));
    }

    /// Ends the pass. Returns whether the next one begins at once, because this one has made room for blobs that are left.
    fn end(&mut self) -> bool {
        if self.after.take().is_none() {
            *self = Self::default();
        }
        let continues = self.left > 0 && self.converted > 0;
        let rests = self.left > 0 && !continues;
        self.rest = if rests { (self.rest * 2).clamp(RETRY_AFTER, RETRY_AFTER_MAX) } else { Duration::ZERO };
        self.rests_until = rests.then(|| timer::now() + self.rest);
        continues
    }
}

impl Job for RecodeJob {
    fn name(&self) -> &'static str {
        "recode"
    }

    fn pause(&self) -> Duration {
        Duration::from_secs(1)
    }

    fn yields(&self) -> u32 {
        4
    }

    fn cursor(&self) -> Vec<u8> {
        let Some(pass) = &self.all else { return Vec::new() };
        // If blobs were left, the pass must reach them again after a restart.
        let after = pass.after.filter(|_| pass.left == 0);
        [ALL_BLOBS].into_iter().chain(after.iter().flat_map(|blob| *blob.as_bytes())).collect()
    }

    fn resume(&mut self, cursor: &[u8]) {
        let after = |bytes: &[u8]| bytes.try_into().ok().map(BlobId::from_bytes);
        self.all = cursor
            .strip_prefix(&[ALL_BLOBS])
            .map(|rest| RecodePass { after: after(rest), ..RecodePass::default() });
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}
