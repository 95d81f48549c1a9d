//! Scrub: reads every copy on every volume and every metadata replica completely and verifies the checksums,
//! so that damage is found while other copies are good. Idle volumes are read in one stretch, so that their disks
//! can sleep afterwards. Beside clients, a pass is spread over days, unless an operator has requested it.
//! In shared mode, one server reads every referenced part from the part store instead.
//!
//! Blob ids are random, so half of the directories contain about half of the bytes. From this the job
//! estimates the total size and the speed it needs.

mod cursor;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream;

use crate::base::BlobId;
use crate::base::VolumeId;
use crate::config::LiveSetting;
use crate::jobs::control::JobControl;
use crate::jobs::control::Progress;
use crate::jobs::worker::Job;
use crate::jobs::worker::Sharing;
use crate::jobs::worker::Step;
use crate::jobs::worker::StepFuture;
use crate::store::Error;
use crate::store::ScrubResult;
use crate::store::ScrubSummary;
use crate::store::Store;
use crate::sys::clock::Clock;

/// Directories of each volume.
const SHARDS: u16 = 256;

/// Stands for the part store in the place of a volume.
const PART_STORE: VolumeId = VolumeId::from_bytes([0; 16]);

/// Files of each volume that are read in one step, and in parallel.
const BATCH: usize = 128;
const PARALLEL: usize = 3;

/// Minimum speed in bytes per second. With little data, a pass needs not be spread further.
const RATE_MIN: u64 = 4 << 20;

/// Time without a client after which the volumes count as idle.
const IDLE_TIME: Duration = Duration::from_secs(60);

/// Percentage of the interval in which a pass should finish. The rest is a reserve.
const MARGIN_PERCENT: u64 = 80;

/// Reads and verifies all copies.
pub struct ScrubJob {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    interval: LiveSetting<Duration>,
    pass: Option<Pass>,
    last: Option<ScrubSummary>,
}

/// A running pass.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
struct Pass {
    summary: ScrubSummary,
    lanes: Vec<VolumeProgress>,
    /// Metadata replicas that are not verified yet. Set when all volumes are done; not saved over a restart.
    replicas: Option<Vec<String>>,
    /// True if this process has started or continued the pass.
    is_begun: bool,
}

/// Progress of a pass on one volume.
#[derive(Debug, Clone, PartialEq, Eq)]
struct VolumeProgress {
    volume: VolumeId,
    /// Directory that is read next or now; 256 when the volume is done.
    shard: u16,
    /// Files of this directory up to this id are verified.
    after: Option<BlobId>,
    /// Files of this directory that are not verified yet.
    waiting: VecDeque<BlobId>,
    is_listed: bool,
}

/// Result of one step on one volume.
#[derive(Default)]
struct Read {
    files: u64,
    bytes: u64,
    bad: u64,
    unread: u64,
}

impl ScrubJob {
    /// Creates the job. A pass may take up to `interval`, and starts when the last one started that long ago.
    pub fn new(store: Arc<Store>, clock: Arc<dyn Clock>, interval: impl Into<LiveSetting<Duration>>) -> Self {
        Self { store, clock, interval: interval.into(), pass: None, last: None }
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            // A pass reads the files that exist, and only a census finds missing ones. Scheduled passes rely on the daily census.
            self.store.maintenance().request_census();
            self.pass = None;
            self.begin(control);
        } else if self.pass.is_none() && self.is_due() {
            self.begin(control);
        }
        let Some(pass) = &mut self.pass else { return Ok(Step::Idle) };
        if !pass.is_begun {
            pass.is_begun = true;
            control.begin(pass.progress());
        }
        let is_idle =
            !self.store.is_distributed() && !self.store.client_activity().was_busy_within(IDLE_TIME);
        control.set_own_rate(if control.is_urgent() || is_idle { 0 } else { pass.rate(self.interval.get()) });
        let store = &self.store;
        let reads = join_all(pass.lanes.iter_mut().map(|lane| lane.read_batch(store, control))).await;
        for read in reads {
            let Read { files, bytes, bad, unread } = read?;
            let summary = &mut pass.summary;
            (summary.files, summary.bytes) = (summary.files + files, summary.bytes + bytes);
            (summary.bad, summary.unread) = (summary.bad + bad, summary.unread + unread);
        }
        let now = pass.progress();
        let before = control.progress();
        control.set_total(now.total_bytes, now.total_items);
        control.advance(now.done_bytes - before.done_bytes, now.done_items - before.done_items);
        if !pass.lanes.iter().all(VolumeProgress::is_done) {
            return Ok(Step::Busy);
        }
        // The metadata comes last. It is small, so each replica is read completely in one step.
        if let Some(replica) = pass.replicas.get_or_insert_with(|| store.maintenance().open_replicas()).pop()
        {
            match store.maintenance().verify_replica(replica, control).await {
                Some((bytes, bad)) => {
                    pass.summary.bytes += bytes;
                    pass.summary.bad += bad;
                }
                None => pass.summary.unread += 1,
            }
            return Ok(Step::Busy);
        }
        let scrubbed = ScrubSummary { ended: self.clock.now(), ..pass.summary };
        let ScrubSummary { files, bytes, bad, unread, .. } = scrubbed;
        tracing::info!(files, bytes, bad, unread, "the scrub has read every copy");
        self.store.maintenance().set_last_scrub(scrubbed);
        (self.last, self.pass) = (Some(scrubbed), None);
        Ok(Step::Idle)
    }

    /// Shows the findings of the running pass in the status, because a pass can take days.
    fn publish_damage(&self) {
        self.store.maintenance().set_scrub_damage(self.pass.as_ref().map_or(0, |pass| pass.summary.bad));
    }

    fn is_due(&self) -> bool {
        self.last.is_none_or(|last| self.clock.now().distance(last.began) >= self.interval.get())
    }

    fn begin(&mut self, control: &JobControl) {
        let lane = |volume: VolumeId| VolumeProgress {
            volume,
            shard: 0,
            after: None,
            waiting: VecDeque::new(),
            is_listed: false,
        };
        // In shared mode, the start is compared with the time of a restore, which is by the clock of the database.
        let began = if self.store.is_distributed() { self.store.shared_time() } else { self.clock.now() };
        let summary = ScrubSummary { began, ..ScrubSummary::default() };
        let places = if self.store.is_distributed() { vec![PART_STORE] } else { self.store.volumes().ids() };
        let lanes = places.into_iter().map(lane).collect();
        let pass = Pass { summary, lanes, replicas: None, is_begun: true };
        control.begin(pass.progress());
        self.pass = Some(pass);
    }
}

/// Takes over the result of the last pass, which another server may have made.
pub(super) async fn load_last(store: &Store) -> Result<(), Error> {
    let row = store.job_state().load("scrub").await?;
    if let Some((Some(last), _)) = row.and_then(|row| cursor::decode(&row.cursor)) {
        store.maintenance().set_last_scrub(last);
    }
    Ok(())
}

impl Pass {
    fn progress(&self) -> Progress {
        let total_items = self.lanes.len() as u64 * u64::from(SHARDS);
        let done_items = self.lanes.iter().map(|lane| u64::from(lane.shard)).sum();
        let done_bytes = self.summary.bytes;
        let total_bytes = match done_items {
            0 => 0,
            done => (u128::from(done_bytes) * u128::from(total_items) / u128::from(done)) as u64,
        };
        Progress { done_bytes, total_bytes: total_bytes.max(done_bytes), done_items, total_items }
    }

    /// Returns the speed in bytes per second at which the pass finishes in time.
    fn rate(&self, interval: Duration) -> u64 {
        let seconds = (interval.as_secs() * MARGIN_PERCENT / 100).max(1);
        (self.progress().total_bytes / seconds).max(RATE_MIN)
    }
}

impl VolumeProgress {
    const fn is_done(&self) -> bool {
        self.shard >= SHARDS
    }

    /// Lists the next directories until one has files to verify. Returns `false` if the volume does not
    /// respond. The rest of its copies is then skipped.
    async fn find_files(&mut self, store: &Store) -> bool {
        // The limit keeps the step short if most directories are empty.
        for _ in 0..SHARDS {
            if self.is_done() || !self.waiting.is_empty() {
                break;
            }
            if self.is_listed {
                (self.shard, self.after, self.is_listed) = (self.shard + 1, None, false);
                continue;
            }
            let Some(listed) = store.maintenance().list_shard(self.volume, self.shard as u8).await else {
                self.shard = SHARDS;
                return false;
            };
            let after = self.after;
            self.waiting = listed.into_iter().filter(|id| after.is_none_or(|after| *id > after)).collect();
            self.is_listed = true;
        }
        true
    }

    /// Reads the next references. The first byte of their ids takes the place of the directory.
    async fn find_parts(&mut self, store: &Store) -> Result<(), Error> {
        self.waiting = store.maintenance().referenced_blob_page(self.after, BATCH).await?.into();
        self.shard = self.waiting.front().map_or(SHARDS, |blob| u16::from(blob.as_bytes()[0]));
        Ok(())
    }

    async fn read_batch(&mut self, store: &Store, control: &JobControl) -> Result<Read, Error> {
        let is_readable = match store.is_distributed() {
            true => self.find_parts(store).await.map(|()| true)?,
            false => self.find_files(store).await,
        };
        let mut read = Read { unread: u64::from(!is_readable), ..Read::default() };
        let batch: Vec<BlobId> = self.waiting.iter().copied().take(BATCH).collect();
        let volume = self.volume;
        let verify = async |blob: BlobId| match store.is_distributed() {
            true => store.maintenance().verify_part(blob, control).await,
            false => store.maintenance().verify_copy(volume, blob, control).await,
        };
        let mut results = stream::iter(batch.iter().copied().map(verify)).buffer_unordered(PARALLEL);
        while let Some(result) = results.next().await {
            let (result, bytes) = result?;
            read.bytes += bytes;
            match result {
                ScrubResult::Good => read.files += 1,
                ScrubResult::Bad => (read.files, read.bad) = (read.files + 1, read.bad + 1),
                ScrubResult::Skipped => {}
                ScrubResult::Unread => read.unread += 1,
            }
        }
        drop(results);
        self.waiting.drain(..batch.len());
        self.after = batch.last().copied().or(self.after);
        if self.waiting.is_empty() && self.is_listed {
            (self.shard, self.after, self.is_listed) = (self.shard + 1, None, false);
        }
        Ok(read)
    }
}

impl Job for ScrubJob {
    fn name(&self) -> &'static str {
        "scrub"
    }

    fn pause(&self) -> Duration {
        Duration::from_secs(5)
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        self.pass = None;
    }

    fn yields(&self) -> u32 {
        4
    }

    fn cursor(&self) -> Vec<u8> {
        cursor::encode(self.last.as_ref(), self.pass.as_ref())
    }

    fn has_news_since(&self, saved: &[u8]) -> bool {
        let known = || cursor::decode(saved).unwrap_or_default().1.map_or(0, |pass| pass.summary.bad);
        self.pass.as_ref().is_some_and(|pass| pass.summary.bad > 0 && pass.summary.bad != known())
    }

    fn resume(&mut self, cursor: &[u8]) {
        (self.last, self.pass) = cursor::decode(cursor).unwrap_or_default();
        // After a migration, the pass is about the other engine.
        let is_shared = self.store.is_distributed();
        let has_such_volume = self.store.volumes().ids().contains(&PART_STORE);
        let is_of_part_store =
            |pass: &Pass| !has_such_volume && pass.lanes.iter().any(|lane| lane.volume == PART_STORE);
        self.pass.take_if(|pass| is_of_part_store(pass) != is_shared);
        self.publish_damage();
        if let Some(last) = self.last {
            self.store.maintenance().set_last_scrub(last);
        }
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            let step = self.advance(control).await;
            self.publish_damage();
            step
        })
    }
}

#[cfg(test)]
mod tests;
