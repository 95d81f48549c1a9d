//! A download from a part store or from the archive: one request for each stored object, and several of them ahead.
//!
//! ```text
//!   segments ─▶ steps:  closed part ─▶ opening part ─▶ spans, each a range of one object ─▶ verified blocks
//! ```
//!
//! A span that gets a loan from the memory budget arrives at the speed of the network. The others arrive as the client takes
//! them, still with one request each. The spans of a compressed part are those of the frames that the segments need. Their
//! bytes arrive only once, so a download keeps the stored bytes of one frame until it has sent its content.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use bytes::BytesMut;
use futures_util::FutureExt as _;

use super::format::ObjectRange;
use super::format::last_name;
use super::opening::Opening;
use super::opening::PartLocation;
use super::opening::PartMap;
use super::opening::PartOpener;
use super::opening::SharedPart;
use super::opening::SharedRest;
use super::opening::WantedPart;
use super::transfer::ReadFailure;
use super::transfer::Transfer;
use super::transfer::TransferMemory;
use crate::base::BlobId;
use crate::resources::read_cache::PIECE_BYTES;
use crate::resources::read_cache::ReadCache;
use crate::store::Error;
use crate::store::blobs::downloads::BorrowingDownload;
use crate::store::blobs::downloads::Download;
use crate::store::blobs::frame_decoder::FrameChunk;
use crate::store::blobs::frame_decoder::PayloadWindow;
use crate::store::blobs::frame_decoder::payload_range;
use crate::store::blobs::read::Segment;
use crate::store::blobs::read::SegmentBody;
use crate::store::blobs::read::chunk_end;
use crate::volume::BLOCK_BYTES;

/// Maximum number of steps that run at the same time. Eight pieces are 32 MiB, which 10 Gbit/s transfer in 27 ms.
const STEPS_AHEAD: usize = 8;

/// Bytes of its chunk size for which a download may run one transfer without a loan: four while downloads are few, and one
/// while they are many.
const BYTES_PER_TRANSFER: u64 = 128 << 10;

/// Reader of the segments of an object.
pub(in crate::store) struct RemoteDownload {
    opener: Arc<PartOpener>,
    location: PartLocation,
    /// Segments that are not sent yet. The range of the first one begins with the next byte to send.
    segments: VecDeque<Segment>,
    /// Work for the first `planned` segments, in order.
    steps: VecDeque<DownloadStep>,
    planned: usize,
    memory: BorrowingDownload,
    cache: Option<Arc<ReadCache>>,
    /// `true` after the first bytes were returned.
    has_begun: bool,
    /// State of the first segment if its part is compressed, from its first bytes on.
    compressed: Option<Box<CompressedSegment>>,
}

/// Segment of a compressed part that is being sent.
struct CompressedSegment {
    map: Arc<PartMap>,
    /// Blocks of the segment that are still in its spans.
    unread: Range<u64>,
    window: PayloadWindow,
}

enum DownloadStep {
    Closed(WantedPart),
    /// The flag is `true` if the request runs without a loan.
    Opening(WantedPart, Opening, bool),
    Open(ObjectSpan),
    Failed(BlobId, ReadFailure),
}

/// Range of one object that a download needs.
struct ObjectSpan {
    map: Arc<PartMap>,
    unread: ObjectRange,
    source: SpanSource,
}

enum SpanSource {
    NotRequested,
    Transfer(Transfer),
    Memory(SharedRest),
}

/// A failure, and the part that has it.
type PartFailure = (BlobId, ReadFailure);

impl RemoteDownload {
    /// Creates a download. Sends no request. With a `cache`, it reads and keeps content that is read often.
    pub(in crate::store) fn new(
        (opener, location): (Arc<PartOpener>, PartLocation),
        mut segments: VecDeque<Segment>,
        download: Download,
        cache: Option<Arc<ReadCache>>,
    ) -> Self {
        segments.retain(|segment| !segment.range.is_empty());
        let memory = BorrowingDownload::new(download);
        Self {
            opener,
            location,
            segments,
            steps: VecDeque::new(),
            planned: 0,
            memory,
            cache,
            has_begun: false,
            compressed: None,
        }
    }

    /// Returns the next bytes, which are verified. Nothing follows an error.
    pub(in crate::store) async fn next(&mut self) -> Option<Result<Bytes, Error>> {
        let segment = self.segments.front()?;
        let read = match &segment.body {
            SegmentBody::Inline(bytes) => Ok(bytes.clone()),
            SegmentBody::Blob(blob, _) => self.read(*blob).await,
        };
        self.has_begun = true;
        match (&read, self.segments.front_mut()) {
            (Ok(bytes), Some(segment)) => {
                segment.range.start += bytes.len() as u64;
                if segment.range.is_empty() {
                    self.segments.pop_front();
                    self.compressed = None;
                    self.planned = self.planned.saturating_sub(1);
                }
            }
            _ => self.segments.clear(),
        }
        Some(read)
    }

    /// Returns the next bytes of the first segment, which is in this blob.
    async fn read(&mut self, blob: BlobId) -> Result<Bytes, Error> {
        if let (0, Some(cache), Some(segment)) = (self.planned, &self.cache, self.segments.front())
            && let Some(bytes) = cache.get(blob, &segment.range, self.memory.chunk_bytes())
        {
            return Ok(bytes);
        }
        let mut is_repeated = false;
        loop {
            let (blob, failure) = match self.read_blocks(blob).await {
                Ok(bytes) => return Ok(bytes),
                Err(failure) => failure,
            };
            self.opener.recent.forget((self.location, blob));
            self.steps.clear();
            self.planned = 0;
            match (failure, self.location) {
                // A copy of the other system may be damaged while its others are not.
                (ReadFailure::Damaged(_), _) if !is_repeated => is_repeated = true,
                (ReadFailure::Damaged(reason), PartLocation::PartStore) => {
                    return Err(Error::Damaged { blob, reason: format!("in the part store, {reason}") });
                }
                (ReadFailure::Damaged(reason), PartLocation::Archive(_)) => {
                    return Err(Error::Damaged { blob, reason: format!("in the archive, {reason}") });
                }
                (ReadFailure::Unavailable(reason), _) => return Err(Error::Unavailable { reason }),
            }
        }
    }

    /// Reads and verifies the next blocks of the first segment. Returns the bytes of the segment among them.
    async fn read_blocks(&mut self, blob: BlobId) -> Result<Bytes, PartFailure> {
        if !self.has_begun {
            self.wait_for_answers().await?;
        }
        let range = self.segments.front().map_or(0..0, |segment| segment.range.clone());
        if let Some(segment) = self.compressed.take() {
            return Box::pin(self.read_frame(blob, segment, range)).await;
        }
        let map = Arc::clone(&self.first_span(blob).await?.map);
        let blocks = map.tail().blocks_of(&stored_range(&map, &range).map_err(|failure| (blob, failure))?);
        if map.tail().frames().is_some() {
            let segment = CompressedSegment { map, unread: blocks, window: PayloadWindow::default() };
            return Box::pin(self.read_frame(blob, Box::new(segment), range)).await;
        }
        let bytes = self.read_verified(blob, &map, &blocks).await?;
        let blocks = blocks.start..blocks.start + bytes.len() as u64;
        if let Some(cache) = &self.cache {
            cache.record_chunk(blob, blocks.clone(), &bytes, map.tail().footer().length);
        }
        Ok(bytes.slice(
            (range.start - blocks.start) as usize..(range.end.min(blocks.end) - blocks.start) as usize,
        ))
    }

    /// Returns the first bytes of a range of a compressed part. After a failure, the segment begins again with new spans.
    async fn read_frame(
        &mut self,
        blob: BlobId,
        mut segment: Box<CompressedSegment>,
        range: Range<u64>,
    ) -> Result<Bytes, PartFailure> {
        let damaged = |reason: String| (blob, ReadFailure::Damaged(reason));
        let CompressedSegment { map, unread, window } = &mut *segment;
        let frames = map.tail().frames().ok_or_else(|| damaged("the part has no frames".to_owned()))?;
        let chunk =
            FrameChunk::first_of((blob, frames), &range, self.memory.chunk_bytes()).map_err(damaged)?;
        while let Some(start) = window.first_missing(&chunk) {
            let bytes = self.read_verified(blob, map, unread).await?;
            // The first block can begin before the first frame.
            window.append(bytes.slice((start - unread.start) as usize..));
            unread.start += bytes.len() as u64;
        }
        let content = window.content(&chunk, self.memory.recent_frames(), self.cache.as_deref());
        let content = content.map_err(damaged)?;
        self.compressed = Some(segment);
        Ok(content)
    }

    /// Reads and verifies the first chunk of these blocks, with which the spans continue.
    async fn read_verified(
        &mut self,
        blob: BlobId,
        map: &PartMap,
        blocks: &Range<u64>,
    ) -> Result<Bytes, PartFailure> {
        let blocks = blocks.start..chunk_end(blocks, self.chunk_bytes());
        let length = blocks.end - blocks.start;
        let mut bytes = self.read_span(blob, length).await?;
        if (bytes.len() as u64) < length {
            let mut joined = BytesMut::with_capacity(length as usize);
            joined.extend_from_slice(&bytes);
            while (joined.len() as u64) < length {
                joined.extend_from_slice(&self.read_span(blob, length - joined.len() as u64).await?);
            }
            bytes = joined.freeze();
        }
        if !map.tail().is_sound(&bytes, blocks.start) {
            return Err((blob, ReadFailure::Damaged("the checksum of a block is wrong".to_owned())));
        }
        Ok(bytes)
    }

    /// Returns the number of bytes that are verified and sent at once: at least a block, and at most a piece of the cache.
    fn chunk_bytes(&self) -> u64 {
        self.memory.chunk_bytes().clamp(BLOCK_BYTES as u64, PIECE_BYTES)
    }

    /// Waits until the requests that run ahead are answered. They were sent together, so this takes little time, and a missing
    /// object among them is an error before the reply begins.
    async fn wait_for_answers(&mut self) -> Result<(), PartFailure> {
        let mut index = 0;
        while index < STEPS_AHEAD {
            self.start_steps();
            match self.steps.get_mut(index) {
                Some(DownloadStep::Opening(..)) => self.finish_opening(index).await,
                Some(DownloadStep::Failed(blob, failure)) => return Err((*blob, failure.clone())),
                Some(DownloadStep::Open(ObjectSpan {
                    map, source: SpanSource::Transfer(transfer), ..
                })) => {
                    transfer.answered().await.map_err(|failure| (map.tail().footer().id, failure))?;
                    index += 1;
                }
                _ => index += 1,
            }
        }
        Ok(())
    }

    /// Returns at most `bytes_max` of the next bytes, which are not verified.
    async fn read_span(&mut self, blob: BlobId, bytes_max: u64) -> Result<Bytes, PartFailure> {
        let span = self.first_span(blob).await?;
        let bytes = span.read(bytes_max).await.map_err(|failure| (blob, failure))?;
        if span.unread.range.is_empty() {
            self.steps.pop_front();
        }
        Ok(bytes)
    }

    /// Waits until the part of the first segment is open, and returns its next span.
    async fn first_span(&mut self, blob: BlobId) -> Result<&mut ObjectSpan, PartFailure> {
        self.start_steps();
        if matches!(self.steps.front(), Some(DownloadStep::Opening(..))) {
            self.finish_opening(0).await;
            self.start_steps();
        }
        match self.steps.front_mut() {
            Some(DownloadStep::Open(span)) => Ok(span),
            Some(DownloadStep::Failed(blob, failure)) => Err((*blob, failure.clone())),
            _ => Err((blob, ReadFailure::Unavailable("no request is running".to_owned()))),
        }
    }

    async fn finish_opening(&mut self, index: usize) {
        if let Some(DownloadStep::Opening(_, opening, _)) = self.steps.get_mut(index) {
            let opened = opening.await;
            self.insert_spans(index, opened);
        }
    }

    /// Starts the next steps in order, as far as there is memory. The first step always starts.
    fn start_steps(&mut self) {
        let chunk_bytes = self.chunk_bytes();
        let mut without_loan = (self.memory.chunk_bytes() / BYTES_PER_TRANSFER).max(1);
        let mut index = 0;
        while index < STEPS_AHEAD && (index < self.steps.len() || self.plan_next_part()) {
            let memory_for = |bytes: u64| match (bytes > chunk_bytes).then(|| self.memory.borrow(bytes)) {
                Some(Some(loan)) => Some(TransferMemory::Whole(Some(loan))),
                _ if without_loan == 0 => None,
                Some(None) => Some(TransferMemory::Chunk(chunk_bytes)),
                None => Some(TransferMemory::Whole(None)),
            };
            let has_no_loan = |memory: &TransferMemory| !matches!(memory, TransferMemory::Whole(Some(_)));
            match &mut self.steps[index] {
                DownloadStep::Closed(wanted) => {
                    let with_rest = wanted.bytes_with_rest();
                    let Some(memory) = memory_for(with_rest.unwrap_or(0)) else { return };
                    let is_counted = has_no_loan(&memory);
                    let opening = self.opener.open(wanted, with_rest.map(|_| memory));
                    let wanted = WantedPart { ranges: std::mem::take(&mut wanted.ranges), ..*wanted };
                    self.steps[index] = DownloadStep::Opening(wanted, opening, is_counted);
                }
                DownloadStep::Opening(_, opening, is_counted) => match opening.now_or_never() {
                    Some(opened) => self.insert_spans(index, opened),
                    None => {
                        (index, without_loan) =
                            (index + 1, without_loan.saturating_sub(u64::from(*is_counted)))
                    }
                },
                DownloadStep::Open(ObjectSpan {
                    unread, source: source @ SpanSource::NotRequested, ..
                }) => {
                    let Some(memory) = memory_for(unread.range.end - unread.range.start) else { return };
                    let object = ObjectRange { name: unread.name.clone(), range: unread.range.clone() };
                    *source = SpanSource::Transfer(Transfer::start(&self.opener.connection, object, memory));
                }
                DownloadStep::Open(ObjectSpan { source, .. }) => {
                    let is_counted =
                        matches!(source, SpanSource::Transfer(transfer) if has_no_loan(&transfer.memory));
                    (index, without_loan) = (index + 1, without_loan.saturating_sub(u64::from(is_counted)));
                }
                DownloadStep::Failed(..) => return,
            }
        }
    }

    /// Adds a step for the next part. Returns `false` if there is none, or if its bytes are in memory.
    fn plan_next_part(&mut self) -> bool {
        let Some(Segment { body: SegmentBody::Blob(blob, length), range }) = self.segments.get(self.planned)
        else {
            return false;
        };
        if self.planned > 0 && self.cache.as_ref().is_some_and(|cache| cache.has_piece(*blob, range.start)) {
            return false;
        }
        let of_part = self.segments.range(self.planned..).take_while(|segment| segment.blob() == Some(*blob));
        let ranges: Vec<_> = of_part.map(|segment| segment.range.clone()).collect();
        self.planned += ranges.len();
        let wanted = WantedPart { location: self.location, blob: *blob, length: *length, ranges };
        self.steps.push_back(DownloadStep::Closed(wanted));
        true
    }

    /// Replaces the step that has opened a part with its spans.
    fn insert_spans(&mut self, index: usize, opened: Result<(SharedPart, Option<Transfer>), ReadFailure>) {
        let mut later = self.steps.split_off(index);
        if let Some(DownloadStep::Opening(wanted, ..)) = later.pop_front() {
            match opened.and_then(|(part, transfer)| spans(&wanted, &part, transfer)) {
                Ok(spans) => self.steps.extend(spans.into_iter().map(DownloadStep::Open)),
                Err(failure) => self.steps.push_back(DownloadStep::Failed(wanted.blob, failure)),
            }
        }
        self.steps.append(&mut later);
    }
}

/// Returns the range of the payload that a download needs for a range of a segment.
fn stored_range(map: &PartMap, range: &Range<u64>) -> Result<Range<u64>, ReadFailure> {
    let stored = match map.tail().frames() {
        Some(frames) => payload_range(frames, range),
        None => Some(range.clone()).filter(|range| range.end <= map.tail().footer().length),
    };
    stored.ok_or_else(|| ReadFailure::Damaged("the part is shorter than its object".to_owned()))
}

/// Returns the spans of an open part. `transfer` is that of its last object, after the head.
fn spans(
    wanted: &WantedPart,
    part: &SharedPart,
    transfer: Option<Transfer>,
) -> Result<Vec<ObjectSpan>, ReadFailure> {
    let last = last_name(wanted.blob);
    let is_before = |object: &ObjectRange, end: u64| object.name == last && object.range.end <= end;
    let span = |unread: ObjectRange| {
        let rest = part.rest.clone().filter(|rest| is_before(&unread, rest.range.end));
        let source = rest.map_or(SpanSource::NotRequested, SpanSource::Memory);
        ObjectSpan { map: Arc::clone(&part.map), unread, source }
    };
    let mut spans = Vec::new();
    for range in &wanted.ranges {
        spans.extend(part.map.locate(&stored_range(&part.map, range)?).into_iter().map(&span));
    }
    if let (Some(transfer), Some(span)) = (transfer, spans.last_mut())
        && is_before(&span.unread, transfer.unread.range.end)
    {
        span.source = SpanSource::Transfer(transfer);
    }
    Ok(spans)
}

impl ObjectSpan {
    /// Returns the next bytes: at least one, and at most `bytes_max`.
    async fn read(&mut self, bytes_max: u64) -> Result<Bytes, ReadFailure> {
        let unread = &mut self.unread.range;
        let bytes_max = bytes_max.min(unread.end - unread.start);
        let bytes = match &mut self.source {
            SpanSource::NotRequested => {
                return Err(ReadFailure::Unavailable("no request is running".to_owned()));
            }
            SpanSource::Transfer(transfer) => {
                // The transfer that has opened the part can begin before the span.
                while transfer.unread.range.start < unread.start {
                    transfer.read(unread.start - transfer.unread.range.start).await?;
                }
                transfer.read(bytes_max).await?
            }
            SpanSource::Memory(rest) => {
                let start = (unread.start - rest.range.start) as usize;
                rest.bytes.clone().await?.slice(start..start + bytes_max as usize)
            }
        };
        unread.start += bytes.len() as u64;
        Ok(bytes)
    }
}
