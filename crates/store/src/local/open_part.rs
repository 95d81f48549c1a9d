//! Reads a blob from its copies.
//!
//! If a copy is bad, the next one is read. If a copy is slow, the next one is read as well, and the first
//! verified result is used. The time until then depends on the recent latencies of the volumes. If no copy has
//! the whole range, each block is tried by itself. So a blob can be read while each of its blocks is good in some copy.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use bytes::Buf as _;
use bytes::Bytes;
use bytes::BytesMut;
use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;

use super::slot::LAG_MAX;
use super::slot::StartedCall;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::resources::Error;
use crate::resources::read_cache::ReadCache;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::timer::timeout_at;
use crate::volume;
use crate::volume::AlignedBuffer;
use crate::volume::BLOCK_BYTES;
use crate::volume::DiskOperation;
use crate::volume::PartReader;
use crate::volume::PartTail;

/// Volume that may have a copy.
#[derive(Clone)]
pub(super) struct Candidate {
    pub(super) slot: Arc<VolumeSlot>,
    /// `true` if a copy belongs on this volume. If it is missing there, it must be repaired.
    pub(super) is_home: bool,
}

/// Opened copy with the requested bytes.
type ReadBytes = (Arc<PartReader>, Bytes);

/// Read of one copy that was started.
struct StartedRead {
    candidate: Candidate,
    /// `true` if the copy was read before. If it is missing now, it must be repaired.
    was_open: bool,
    call: StartedCall<ReadBytes>,
}

/// Blob that is being read: the copy in use, and the volumes that were not tried yet.
pub(crate) struct OpenPart {
    blob: BlobId,
    /// Copy that was read last. `None` before the first copy is open, and after the last one has failed.
    current: Option<(Candidate, Arc<PartReader>)>,
    /// Read of the next range, which was started before the range is requested.
    read_ahead: Option<(Range<u64>, StartedRead)>,
    untried: VecDeque<Candidate>,
    /// Volumes whose copy is bad. Its other blocks may be good.
    damaged: Vec<Candidate>,
    /// Number of bad and missing copies since the last call of [`OpenPart::take_bad`].
    pub(super) bad: usize,
    /// Tail of the blob, if it is compressed.
    pub(super) compressed_tail: Option<Arc<PartTail>>,
    /// Error of the last copy that failed.
    last_error: Option<String>,
    /// `true` if a volume that may have a sound copy could not be read.
    has_unreachable_volume: bool,
    /// `true` after a copy was so slow that another one was read as well. All blocks that are read later go
    /// to the cache, even if the other copy is fast, because the next reader would start with the slow copy
    /// again.
    was_hedged: bool,
    /// Cache for blocks that are slow to read. Jobs that read each blob once have none.
    pub(crate) cache: Option<Arc<ReadCache>>,
    metrics: Arc<Metrics>,
}

impl OpenPart {
    /// Opens the first copy that can be opened. Returns `None` if no volume has a copy.
    pub(super) async fn open(
        blob: BlobId,
        candidates: impl Iterator<Item = Candidate>,
        metrics: Arc<Metrics>,
    ) -> Result<Option<Self>, Error> {
        let mut part = Self {
            blob,
            current: None,
            read_ahead: None,
            untried: candidates.collect(),
            damaged: Vec::new(),
            bad: 0,
            compressed_tail: None,
            last_error: None,
            has_unreachable_volume: false,
            was_hedged: false,
            cache: None,
            metrics,
        };
        match part.read_hedged(None, None).await {
            Some(_) => {
                let compressed = part.current.as_ref().filter(|(_, reader)| reader.is_compressed());
                let tail = compressed.map(|(_, reader)| reader.blob_tail()).transpose();
                let tail = tail.map_err(|error| Error::Damaged { blob, reason: error.to_string() })?;
                part.compressed_tail = tail.map(Arc::new);
                Ok(Some(part))
            }
            None if part.last_error.is_none() => Ok(None),
            None => Err(part.no_copy_error()),
        }
    }

    /// Reads and verifies a range. If the current copy is bad or slow, this reads the next ones.
    pub(crate) async fn read(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        let read_ahead = self.read_ahead.take().filter(|(ahead, _)| *ahead == range).map(|(_, read)| read);
        let first = read_ahead.or_else(|| self.start_current(&range));
        match self.read_hedged(first, Some(range.clone())).await {
            Some(bytes) => Ok(bytes),
            None => Box::pin(self.combine_blocks(range)).await.ok_or_else(|| self.no_copy_error()),
        }
    }

    /// Reads each block of a range from any of the damaged copies.
    async fn combine_blocks(&mut self, mut range: Range<u64>) -> Option<Bytes> {
        let mut joined = BytesMut::new();
        loop {
            let block = range.start..range.end.min((range.start + 1).next_multiple_of(BLOCK_BYTES as u64));
            range.start = block.end;
            let current = self.current.as_ref().map(|(candidate, _)| candidate.slot.id());
            self.untried = self.damaged.iter().filter(|it| Some(it.slot.id()) != current).cloned().collect();
            let first = self.start_current(&block);
            joined.extend_from_slice(&self.read_hedged(first, Some(block)).await?);
            if range.is_empty() {
                return Some(joined.freeze());
            }
        }
    }

    /// Reads and verifies a range that fits into the empty `buffer`, if it is in the page cache and the
    /// volume has not failed. Otherwise the caller must use [`Self::read`], which also handles errors.
    pub(super) fn read_at_once(&mut self, range: &Range<u64>, mut buffer: AlignedBuffer) -> Option<Bytes> {
        let (candidate, reader) = self.current.as_ref()?;
        if !candidate.slot.may_read() {
            return None;
        }
        let within = reader.read_at_once(range, &mut buffer)?;
        if let Some(cache) = self.cache.as_ref().filter(|_| self.was_hedged) {
            cache.insert_blocks(self.blob, range.start - within.start as u64, buffer.bytes());
        }
        Some(Bytes::from_owner(buffer).slice(within))
    }

    /// Starts to read the copy that was read last.
    fn start_current(&mut self, range: &Range<u64>) -> Option<StartedRead> {
        let (candidate, reader) = self.current.take()?;
        match self.start(&candidate, Some(Arc::clone(&reader)), Some(range.clone())) {
            Ok(call) => {
                self.current = Some((candidate.clone(), reader));
                Some(StartedRead { candidate, was_open: true, call })
            }
            Err(failure) => {
                self.record_failure(&candidate, &failure, true);
                None
            }
        }
    }

    /// Starts to read the next copy whose volume accepts the read.
    fn start_next(&mut self, range: Option<&Range<u64>>) -> Option<StartedRead> {
        while let Some(candidate) = self.untried.pop_front() {
            match self.start(&candidate, None, range.cloned()) {
                Ok(call) => return Some(StartedRead { candidate, was_open: false, call }),
                Err(failure) => self.record_failure(&candidate, &failure, false),
            }
        }
        None
    }

    /// Returns the first verified result, or `None` if all copies have failed. If a copy is slow, the next
    /// one is read at the same time.
    async fn read_hedged(&mut self, first: Option<StartedRead>, range: Option<Range<u64>>) -> Option<Bytes> {
        let mut reads = HedgedRead::default();
        let mut started = first.or_else(|| self.start_next(range.as_ref()));
        loop {
            if let Some(read) = started.take() {
                reads.add(read);
            }
            let hedge_at = self.untried.front().and_then(|next| reads.hedge_at(next));
            let next = match hedge_at {
                Some(hedge_at) => timeout_at(hedge_at, reads.results.next()).await,
                None => Ok(reads.results.next().await),
            };
            match next {
                Ok(Some((index, Ok((reader, bytes))))) => {
                    self.current = reads.take(index).map(|read| (read.candidate, reader));
                    self.untried.extend(reads.running.iter().flatten().map(|read| read.candidate.clone()));
                    reads.track_slow_copies();
                    return Some(bytes);
                }
                Ok(Some((index, Err(failure)))) => {
                    if let Some(RunningRead { candidate, was_open, .. }) = reads.take(index) {
                        self.record_failure(&candidate, &failure, was_open);
                    }
                    if reads.results.is_empty() {
                        started = self.start_next(range.as_ref());
                    }
                }
                Ok(None) => {
                    self.current = None;
                    return None;
                }
                Err(_) => {
                    self.was_hedged = true;
                    started = self.start_next(range.as_ref());
                    self.metrics.reads_hedged.inc_by(u64::from(started.is_some()));
                }
            }
        }
    }

    /// Starts to open a copy, unless `reader` is given, and to read `range` if there is one.
    fn start(
        &self,
        candidate: &Candidate,
        reader: Option<Arc<PartReader>>,
        range: Option<Range<u64>>,
    ) -> Result<StartedCall<ReadBytes>, VolumeFailure> {
        let volume = candidate.slot.volume().ok_or(VolumeFailure::Absent)?;
        let operation = if range.is_some() { DiskOperation::Read } else { DiskOperation::Look };
        let (blob, cache, was_hedged) = (self.blob, self.cache.clone(), self.was_hedged);
        let (latencies, since) = (Arc::clone(candidate.slot.latencies()), timer::now());
        candidate.slot.start_call(operation, move || {
            let reader = match reader {
                Some(reader) => reader,
                None => Arc::new(volume.open_part(blob)?),
            };
            if range.is_none() && reader.is_compressed() {
                // The frame table is needed before the first read, and on a thread that must not wait.
                reader.owner()?;
            }
            let Some(range) = range else { return Ok((reader, Bytes::new())) };
            let cache_if_slow = |offset, blocks: &[u8]| {
                // The next reader can use the blocks, even if this one no longer waits for them.
                if let Some(cache) = cache.filter(|_| was_hedged || latencies.is_slow(timer::since(since))) {
                    cache.insert_blocks(blob, offset, blocks);
                }
            };
            let bytes = read(&reader, &range, cache_if_slow)?;
            Ok((reader, bytes))
        })
    }

    /// Returns the error for a blob without a copy that can be read.
    fn no_copy_error(&self) -> Error {
        let reason = self.last_error.clone().unwrap_or_else(|| "every copy has failed".to_owned());
        match self.has_unreachable_volume {
            true => Error::unavailable(reason),
            false => Error::Damaged { blob: self.blob, reason },
        }
    }

    /// Records and logs that a copy could not be read.
    fn record_failure(&mut self, candidate: &Candidate, failure: &VolumeFailure, was_open: bool) {
        let (blob, volume, is_expected) = (self.blob, candidate.slot.id(), was_open || candidate.is_home);
        self.has_unreachable_volume |= !failure.is_of_copy();
        if !failure.is_not_found() {
            self.last_error = Some(failure.to_string());
        }
        // Each copy is counted and logged once.
        if self.damaged.iter().any(|damaged| damaged.slot.id() == volume) {
            return;
        }
        if failure.is_bad_copy() {
            self.damaged.push(candidate.clone());
        }
        if failure.is_bad_copy() || (failure.is_not_found() && is_expected) {
            self.bad += 1;
        }
        match failure {
            // This was logged when the volume failed or became absent.
            VolumeFailure::Failed | VolumeFailure::Absent => {}
            failure if failure.is_not_found() && !is_expected => {}
            failure => tracing::warn!(%blob, %volume, %failure, "a copy cannot be read"),
        }
    }

    pub(crate) fn length(&self) -> Option<u64> {
        self.current.as_ref().map(|(_, reader)| reader.footer().length)
    }

    /// This does not wait for a disk if some of the tail was read before.
    pub(crate) fn tail(&self) -> Option<Vec<u8>> {
        self.current.as_ref().and_then(|(_, reader)| reader.tail().ok())
    }

    pub(crate) fn take_bad(&mut self) -> usize {
        let bad = std::mem::replace(&mut self.bad, 0);
        self.metrics.copies_bad.inc_by(bad as u64);
        bad
    }

    /// Nothing is started if the queue of the volume is full.
    pub(crate) fn read_ahead(&mut self, range: Range<u64>) -> bool {
        self.read_ahead = None;
        if let Some((candidate, reader)) = self.current.clone()
            && let Ok(call) = self.start(&candidate, Some(reader), Some(range.clone()))
        {
            self.read_ahead = Some((range, StartedRead { candidate, was_open: true, call }));
        }
        self.read_ahead.is_some()
    }
}

/// Reads and verifies `range`. Only whole blocks can be verified, so `on_blocks` gets all blocks that contain
/// a part of the range, and the offset of the first one.
fn read(
    reader: &PartReader,
    range: &Range<u64>,
    on_blocks: impl FnOnce(u64, &[u8]),
) -> Result<Bytes, volume::Error> {
    // A range after the end has no blocks. The read returns an error for it.
    let blocks = reader.blocks_of(range).unwrap_or(range.clone());
    let mut bytes = Vec::with_capacity((blocks.end - blocks.start) as usize);
    reader.read_verified(blocks.clone(), &mut bytes)?;
    on_blocks(blocks.start, &bytes);
    let mut bytes = Bytes::from(bytes);
    bytes.truncate((range.end - blocks.start) as usize);
    bytes.advance((range.start - blocks.start) as usize);
    Ok(bytes)
}

/// Reads of the same range from several copies.
#[derive(Default)]
struct HedgedRead {
    results: FuturesUnordered<BoxFuture<'static, (usize, Result<ReadBytes, VolumeFailure>)>>,
    /// Reads in the order in which they were started. The index is part of the result. `None` after the
    /// result was received.
    running: Vec<Option<RunningRead>>,
}

struct RunningRead {
    candidate: Candidate,
    was_open: bool,
    since: Instant,
}

impl HedgedRead {
    fn add(&mut self, read: StartedRead) {
        let StartedRead { candidate, was_open, call } = read;
        let (index, slot) = (self.running.len(), Arc::clone(&candidate.slot));
        self.running.push(Some(RunningRead { candidate, was_open, since: call.since() }));
        self.results.push(Box::pin(async move { (index, slot.finish_call(call).await) }));
    }

    /// Removes a read whose result was received.
    fn take(&mut self, index: usize) -> Option<RunningRead> {
        self.running.get_mut(index)?.take()
    }

    /// Returns the time when the copy on the `next` volume must be read as well.
    fn hedge_at(&self, next: &Candidate) -> Option<Instant> {
        let last = self.running.iter().flatten().next_back()?;
        let latencies = last.candidate.slot.latencies();
        Some(last.since + latencies.hedge_after(next.slot.latencies()))
    }

    /// Waits in the background for the reads that were slower than the one that was used. If a read takes
    /// [`LAG_MAX`], this counts as a failure of its volume.
    fn track_slow_copies(self) {
        let Self { mut results, mut running, .. } = self;
        let Some(since) = running.iter().flatten().map(|read| read.since).min() else { return };
        let deadline = since + LAG_MAX;
        tokio::spawn(async move {
            // `finish_call` has already recorded the results of these reads.
            while let Ok(Some((index, _))) = timeout_at(deadline, results.next()).await {
                running[index] = None;
            }
            let late = running.into_iter().flatten().filter(|read| timer::since(read.since) >= LAG_MAX);
            late.for_each(|read| read.candidate.slot.record_abandoned(DiskOperation::Read, read.since));
        });
    }
}
