//! Turns the verified payload of a compressed part into content, for reads from the volumes and from remote storages.
//!
//! A frame is decoded on the thread of the request, which takes about as long as sending it. A download that may hold only
//! small chunks does not keep the decoded frame. It copies one chunk, and leaves the frame in [`RecentFrames`] for the next.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::ops::Range;

use bytes::Buf as _;
use bytes::Bytes;
use parking_lot::Mutex;
use zstd_safe::DCtx;

use super::read::chunk_end;
use crate::base::BlobId;
use crate::resources::read_cache;
use crate::resources::read_cache::EntryKind;
use crate::resources::read_cache::PIECE_BYTES;
use crate::resources::read_cache::REFERENCE_FROM_BYTES;
use crate::resources::read_cache::ReadCache;
use crate::volume::FRAME_BYTES;
use crate::volume::Frame;
use crate::volume::Frames;

const _: () = assert!(FRAME_BYTES as u64 == PIECE_BYTES, "a decoded frame is a piece of the read cache");

/// Number of frames in [`RecentFrames`], which is 8 MiB. A socket takes several chunks in a row, so few frames are enough.
const RECENT_FRAMES_MAX: usize = 32;

thread_local! {
    static CONTEXT: RefCell<DCtx<'static>> = RefCell::default();
}

/// Returns the range of the payload that is needed for a range of the content: complete compressed frames, and of raw frames
/// only the bytes in the range. Returns `None` if the range is empty or not inside the content.
pub(in crate::store) fn payload_range(frames: &Frames, content: &Range<u64>) -> Option<Range<u64>> {
    let whole = frames.stored_range(content)?;
    let (first, last) = (frames.frame_at(content.start)?, frames.frame_at(content.end - 1)?);
    let at = |frame: &Frame, offset: u64| frame.stored.start + (offset - frame.content.start);
    let start = if is_raw(&first) { at(&first, content.start) } else { whole.start };
    let end = if is_raw(&last) { at(&last, content.end) } else { whole.end };
    Some(start..end)
}

const fn is_raw(frame: &Frame) -> bool {
    frame.stored.end - frame.stored.start == frame.content.end - frame.content.start
}

/// Next chunk of a download from a compressed part. It is inside one frame.
pub(in crate::store) struct FrameChunk {
    blob: BlobId,
    frame: Frame,
    content: Range<u64>,
    /// Range of the payload that is needed for the chunk.
    pub(in crate::store) stored: Range<u64>,
    /// Number of bytes that the download may hold.
    bytes_max: u64,
    /// Length of the content of the part.
    part_length: u64,
}

impl FrameChunk {
    /// Returns the first chunk of a range of the content, or the reason why the part has none.
    pub(in crate::store) fn first_of(
        (blob, frames): (BlobId, &Frames),
        range: &Range<u64>,
        bytes_max: u64,
    ) -> Result<Self, String> {
        let outside = || "the range is outside the compressed part".to_owned();
        let frame = frames.frame_at(range.start).ok_or_else(outside)?;
        let end = if is_raw(&frame) { chunk_end(range, bytes_max) } else { range.end };
        let content = range.start..end.min(frame.content.end);
        let stored = payload_range(frames, &content).ok_or_else(outside)?;
        Ok(Self { blob, frame, content, stored, bytes_max, part_length: frames.content_length() })
    }

    /// Returns whether the download may hold less than a frame.
    pub(in crate::store) const fn is_small(&self) -> bool {
        self.bytes_max < REFERENCE_FROM_BYTES
    }

    /// Returns the chunk from its decoded frame.
    fn cut(&self, frame: &Bytes) -> Option<Bytes> {
        read_cache::cut(frame, EntryKind::Piece, &self.content, self.bytes_max)
    }
}

/// Verified bytes of the payload that a download has read and still needs.
#[derive(Default)]
pub(in crate::store) struct PayloadWindow {
    start: u64,
    bytes: Bytes,
}

impl PayloadWindow {
    /// Drops the bytes before a chunk. Returns the offset of the first byte that the chunk still lacks.
    pub(in crate::store) fn first_missing(&mut self, chunk: &FrameChunk) -> Option<u64> {
        match (self.start..self.end()).contains(&chunk.stored.start) {
            true => self.bytes.advance((chunk.stored.start - self.start) as usize),
            false => self.bytes = Bytes::new(),
        }
        self.start = chunk.stored.start;
        Some(self.end()).filter(|end| *end < chunk.stored.end)
    }

    /// Adds the bytes that begin at [`Self::first_missing`].
    pub(in crate::store) fn append(&mut self, bytes: Bytes) {
        self.bytes =
            if self.bytes.is_empty() { bytes } else { [&self.bytes[..], &bytes[..]].concat().into() };
    }

    /// Returns the content of a chunk that lacks no bytes, or the reason why its frame is damaged.
    pub(in crate::store) fn content(
        &self,
        chunk: &FrameChunk,
        recent: &RecentFrames,
        cache: Option<&ReadCache>,
    ) -> Result<Bytes, String> {
        let stored = self.bytes.slice(..(chunk.stored.end - chunk.stored.start) as usize);
        let record = |range: &Range<u64>, bytes: &Bytes| {
            cache.inspect(|cache| cache.record_chunk(chunk.blob, range.clone(), bytes, chunk.part_length));
        };
        if is_raw(&chunk.frame) {
            record(&chunk.content, &stored);
            return Ok(stored);
        }
        if let Some(bytes) = recent.get(chunk) {
            return Ok(bytes);
        }
        let range = &chunk.frame.content;
        let frame = decode(&stored, (range.end - range.start) as usize)?;
        // A download with small chunks can decode a frame several times, which counts as one read.
        if !chunk.is_small() || chunk.content.start == range.start {
            record(range, &frame);
        }
        let bytes = chunk.cut(&frame).ok_or("the range is outside its frame")?;
        if chunk.is_small() && (bytes.len() as u64) < chunk.content.end - chunk.content.start {
            recent.insert(chunk, frame);
        }
        Ok(bytes)
    }

    const fn end(&self) -> u64 {
        self.start + self.bytes.len() as u64
    }
}

/// Decodes a frame whose content must have exactly this length.
fn decode(stored: &[u8], length: usize) -> Result<Bytes, String> {
    // zstd writes no more than the capacity.
    let mut content = Vec::with_capacity(length);
    match CONTEXT.with_borrow_mut(|context| context.decompress(&mut content, stored)) {
        Ok(decoded) if decoded == length => Ok(content.into()),
        Ok(decoded) => Err(format!("a compressed frame has {decoded} bytes instead of {length}")),
        Err(code) => Err(format!("a compressed frame is invalid: {}", zstd_safe::get_error_name(code))),
    }
}

/// Frames that downloads with small chunks have decoded last, with their blob and their offset in the content.
pub(in crate::store) struct RecentFrames(Mutex<VecDeque<(BlobId, u64, Bytes)>>);

impl RecentFrames {
    pub(super) const fn new() -> Self {
        Self(Mutex::new(VecDeque::new()))
    }

    /// Returns a copy of a small chunk if its frame is here.
    pub(super) fn get(&self, chunk: &FrameChunk) -> Option<Bytes> {
        if !chunk.is_small() {
            return None;
        }
        let key = (chunk.blob, chunk.frame.content.start);
        let frame = self.0.lock().iter().find(|(blob, start, _)| (*blob, *start) == key)?.2.clone();
        chunk.cut(&frame)
    }

    fn insert(&self, chunk: &FrameChunk, frame: Bytes) {
        let mut frames = self.0.lock();
        frames.truncate(RECENT_FRAMES_MAX - 1);
        frames.push_front((chunk.blob, chunk.frame.content.start, frame));
    }
}
