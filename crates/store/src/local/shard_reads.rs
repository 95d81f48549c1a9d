//! Reads the same range of several shards of a blob, until one wanted shard or enough others have answered.
//!
//! If a shard is slow, others are read as well. That costs a read on each of several volumes, so only a tenth of the reads
//! may do it before [`LAG_MAX`].

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering;
use std::time::Instant;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;

use super::slot::LAG_MAX;
use super::slot::StartedCall;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::resources::Error;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::timer::timeout_at;
use crate::volume::AlignedBuffer;
use crate::volume::BufferPool;
use crate::volume::DiskOperation;
use crate::volume::PartName;
use crate::volume::PartReader;
use crate::volume::PartTail;

/// Number of reads that pay for one hedged read.
const READS_PER_HEDGE: u32 = 10;

/// Number of hedged reads that are allowed at once after a quiet time.
const HEDGE_BURST: u32 = 200;

/// Limit on hedged reads of all blobs: the number of reads that must still pay for earlier ones.
#[derive(Default)]
pub(super) struct HedgeBudget(AtomicU32);

impl HedgeBudget {
    fn count_read(&self) {
        let _ = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |debt| debt.checked_sub(1));
    }

    fn allows_hedge(&self) -> bool {
        self.0.load(Ordering::Relaxed) < HEDGE_BURST * READS_PER_HEDGE
    }

    fn count_hedge(&self) {
        self.0.fetch_add(if self.allows_hedge() { READS_PER_HEDGE } else { 0 }, Ordering::Relaxed);
    }
}

/// Pools for the bytes of shards. A new buffer must be filled with zeros first, which costs as much as a read from the page cache.
#[derive(Clone)]
pub(super) struct ShardBuffers {
    pub(super) short: Arc<BufferPool>,
    pub(super) long: Arc<BufferPool>,
}

impl ShardBuffers {
    /// Returns an empty buffer for `length` bytes.
    pub(super) fn take(&self, length: usize) -> AlignedBuffer {
        if self.short.suits(length) { self.short.take() } else { self.long.take_for(length) }
    }
}

/// Result of reading a shard: the open file, the tail of the blob if the file was opened by this read, and the bytes.
pub(super) type ShardBytes = (Arc<PartReader>, Option<PartTail>, Bytes);

/// Reads that are running, each with the index of its shard.
type RunningReads = FuturesUnordered<BoxFuture<'static, (usize, Result<ShardBytes, VolumeFailure>)>>;

/// Place of one shard.
#[derive(Default)]
pub(super) struct ShardSource {
    /// `None` if the shard has no volume, or cannot be opened.
    pub(super) slot: Option<Arc<VolumeSlot>>,
    pub(super) reader: Option<Arc<PartReader>>,
    /// Time until which other shards are preferred.
    slow_until: Option<Instant>,
    /// `true` if the file is missing or has a damaged block.
    pub(super) is_bad: bool,
}

impl ShardSource {
    pub(super) fn new(slot: Option<Arc<VolumeSlot>>, reader: Option<Arc<PartReader>>) -> Self {
        Self { slot, reader, ..Self::default() }
    }

    /// Returns whether the shard is expected to answer soon.
    pub(super) fn is_fast(&self) -> bool {
        let is_usable = |slot: &Arc<VolumeSlot>| slot.may_read() && !slot.lag().is_suspended();
        self.slot.as_ref().is_some_and(is_usable) && self.slow_until.is_none_or(|until| until <= timer::now())
    }
}

/// Shards of one blob.
pub(super) struct ShardSources {
    pub(super) blob: BlobId,
    pub(super) code: ErasureCode,
    pub(super) shards: Vec<ShardSource>,
    /// Tail of the blob, from the first shard that was opened.
    pub(super) tail: Option<Arc<PartTail>>,
    /// Number of bad shards that are not reported yet.
    pub(super) bad: usize,
    pub(super) metrics: Arc<Metrics>,
    pub(super) buffers: ShardBuffers,
    /// `true` if only the shard that was read last stays open, because the process has few file descriptors.
    pub(super) closes_files: bool,
    hedges: Arc<HedgeBudget>,
    last_error: Option<String>,
    has_unreachable_volume: bool,
}

/// Shards that a read asks for.
pub(super) struct ShardQuery {
    pub(super) range: Range<u64>,
    /// Shard that is enough by itself. It is read first, and alone.
    pub(super) wanted: Option<usize>,
    /// Read of the wanted shard that was started before.
    pub(super) started: Option<StartedCall<ShardBytes>>,
    /// Number of other shards that are enough.
    pub(super) needed: usize,
    /// Shard that must not be used.
    pub(super) skipped: Option<usize>,
}

impl ShardSources {
    pub(super) const fn new(
        (blob, code): (BlobId, ErasureCode),
        shards: Vec<ShardSource>,
        metrics: Arc<Metrics>,
        buffers: ShardBuffers,
        hedges: Arc<HedgeBudget>,
    ) -> Self {
        Self {
            blob,
            code,
            shards,
            tail: None,
            bad: 0,
            metrics,
            buffers,
            closes_files: false,
            hedges,
            last_error: None,
            has_unreachable_volume: false,
        }
    }

    /// Fails if it is known that too few volumes answer for a range. A client then gets an error, and not a body that breaks off.
    pub(super) fn check_enough(&mut self, range: &Range<u64>) -> Result<(), Error> {
        let slots = || self.shards.iter().filter_map(|shard| shard.slot.as_ref());
        let is_readable = |index: usize| self.shards[index].slot.as_ref().is_some_and(|slot| slot.may_read());
        // Without enough shards, a data shard is missing, so this looks at one stripe at most.
        if slots().filter(|slot| slot.may_read()).count() >= self.code.needed()
            || self.code.pieces(range.clone()).all(|piece| is_readable(piece.index))
        {
            return Ok(());
        }
        self.has_unreachable_volume = slots().any(|slot| !slot.may_read());
        self.last_error = Some("their volumes are absent, have failed, or were removed".to_owned());
        Err(self.error())
    }

    /// Starts to read a range of a shard, as far as the shard is long. Returns `None` if its volume cannot be read.
    pub(super) fn start(&mut self, index: usize, range: &Range<u64>) -> Option<StartedCall<ShardBytes>> {
        let (slot, reader) = (self.shards[index].slot.as_ref()?, self.shards[index].reader.clone());
        let (name, range) = (PartName::of_shard(self.blob, self.code, index), range.clone());
        let operation = if range.is_empty() { DiskOperation::Look } else { DiskOperation::Read };
        let buffers = self.buffers.clone();
        self.hedges.count_read();
        let started = slot.volume().ok_or(VolumeFailure::Absent).and_then(|volume| {
            slot.start_call(operation, move || {
                let is_open = reader.is_some();
                let reader = reader.map_or_else(|| volume.open_file(name).map(Arc::new), Ok)?;
                let tail = (!is_open).then(|| reader.blob_tail()).transpose()?;
                let range = range.start..range.end.min(reader.footer().length);
                let bytes = match range.is_empty() {
                    true => Bytes::new(),
                    false => reader.read_range(&range, |length| buffers.take(length))?,
                };
                Ok((reader, tail, bytes))
            })
        });
        started.inspect_err(|failure| self.record_failure(index, failure)).ok()
    }

    /// Reads shards into `found`, which has an entry for each, until the query is answered or no shard is left.
    pub(super) async fn gather(&mut self, query: ShardQuery, found: &mut [Option<Bytes>]) {
        let ShardQuery { range, wanted, started, needed, skipped } = query;
        let mut untried: Vec<usize> =
            (0..found.len()).filter(|it| found[*it].is_none() && Some(*it) != skipped).collect();
        untried.sort_by_cached_key(|index| (!self.shards[*index].is_fast(), Some(*index) != wanted));
        let mut untried = VecDeque::from(untried);
        let mut reads = ShardReads::default();
        if let Some(index) = wanted.filter(|index| started.is_some() || untried.front() == Some(index))
            && let Some(call) = started.or_else(|| self.start(index, &range))
        {
            untried.retain(|other| *other != index);
            reads.add(index, &self.shards[index], call);
        }
        let mut is_alone = !reads.awaited.is_empty();
        while wanted.is_none_or(|index| found[index].is_none()) {
            let Some(lacking) = needed.checked_sub(found.iter().flatten().count()).filter(|it| *it > 0)
            else {
                break;
            };
            while !is_alone
                && reads.awaited.len() < lacking
                && let Some(index) = untried.pop_front()
            {
                if let Some(call) = self.start(index, &range) {
                    reads.add(index, &self.shards[index], call);
                }
            }
            let answer = match untried.front().and_then(|next| self.hedge_at(&reads, *next)) {
                Some(deadline) => timeout_at(deadline, reads.running.next()).await,
                None => Ok(reads.running.next().await),
            };
            match answer {
                Ok(Some((index, result))) => {
                    reads.remove(index);
                    found[index] = self.accept(index, result);
                }
                Ok(None) => break,
                Err(_) => {
                    self.hedges.count_hedge();
                    self.metrics.reads_hedged.inc();
                    reads.overdue.append(&mut reads.awaited);
                }
            }
            is_alone = false;
        }
        for read in &reads.overdue {
            self.shards[read.index].slow_until = Some(timer::now() + LAG_MAX);
        }
        reads.track_overdue();
    }

    /// Returns the time when the shard `next` must be read as well.
    fn hedge_at(&self, reads: &ShardReads, next: usize) -> Option<Instant> {
        let last = reads.awaited.last()?;
        let next = self.shards[next].slot.as_ref().unwrap_or(&last.slot);
        let usual = last.slot.latencies().hedge_after(next.latencies());
        Some(last.since + if self.hedges.allows_hedge() { usual } else { LAG_MAX })
    }

    /// Returns the bytes of a read, unless it has failed or its shard is of another blob with the same id.
    fn accept(&mut self, index: usize, result: Result<ShardBytes, VolumeFailure>) -> Option<Bytes> {
        let (reader, tail, bytes) = result.inspect_err(|failure| self.record_failure(index, failure)).ok()?;
        match (&self.tail, tail) {
            (Some(known), Some(tail)) if known.footer() != tail.footer() => {
                self.last_error = Some(format!("shard {index} differs from the other shards"));
                self.shards[index].slot = None;
                self.mark_bad(index);
                return None;
            }
            (None, tail) => self.tail = tail.map(Arc::new),
            _ => {}
        }
        if self.closes_files {
            self.shards.iter_mut().for_each(|shard| shard.reader = None);
        }
        self.shards[index].reader = Some(reader);
        Some(bytes)
    }

    fn record_failure(&mut self, index: usize, failure: &VolumeFailure) {
        if failure.is_of_copy() {
            self.mark_bad(index);
        }
        self.has_unreachable_volume |= !failure.is_of_copy();
        self.last_error = Some(failure.to_string());
        // The other blocks of a damaged shard can still be used.
        if !failure.is_bad_copy() {
            self.shards[index].slot = None;
        }
        if failure.is_bad_copy() {
            tracing::warn!(blob = %self.blob, index, %failure, "a shard cannot be read");
        }
    }

    /// Records that a shard needs a repair.
    pub(super) fn mark_bad(&mut self, index: usize) {
        self.bad += usize::from(!std::mem::replace(&mut self.shards[index].is_bad, true));
    }

    /// Returns the error for a range that too few shards have.
    pub(super) fn error(&self) -> Error {
        let ErasureCode { data, parity, .. } = self.code;
        let last =
            self.last_error.as_deref().unwrap_or("their volumes were removed, or their parity is wrong");
        let reason = format!("fewer than {data} of the {data}+{parity} shards can be read: {last}");
        match self.has_unreachable_volume {
            true => Error::unavailable(reason),
            false => Error::Damaged { blob: self.blob, reason },
        }
    }
}

/// Running reads of one query.
#[derive(Default)]
struct ShardReads {
    running: RunningReads,
    /// Reads that are still in time, the oldest first.
    awaited: Vec<ShardRead>,
    /// Reads in whose place other shards are read.
    overdue: Vec<ShardRead>,
}

struct ShardRead {
    index: usize,
    slot: Arc<VolumeSlot>,
    since: Instant,
}

impl ShardReads {
    fn add(&mut self, index: usize, source: &ShardSource, call: StartedCall<ShardBytes>) {
        let Some(slot) = source.slot.clone() else { return };
        self.awaited.push(ShardRead { index, slot: Arc::clone(&slot), since: call.since() });
        self.running.push(Box::pin(async move { (index, slot.finish_call(call).await) }));
    }

    fn remove(&mut self, index: usize) {
        self.awaited.retain(|read| read.index != index);
        self.overdue.retain(|read| read.index != index);
    }

    /// Waits in the background for the overdue reads. A read that takes [`LAG_MAX`] is a failure of its volume.
    fn track_overdue(mut self) {
        let Some(deadline) = self.overdue.iter().map(|read| read.since + LAG_MAX).max() else { return };
        tokio::spawn(async move {
            while let Ok(Some((index, _))) = timeout_at(deadline, self.running.next()).await {
                self.remove(index);
            }
            self.overdue.iter().for_each(|read| read.slot.record_abandoned(DiskOperation::Read, read.since));
        });
    }
}
