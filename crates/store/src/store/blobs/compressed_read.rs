//! Reads of a compressed part from the volumes.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::downloads::Download;
use super::frame_decoder::FrameChunk;
use super::frame_decoder::PayloadWindow;
use super::frame_decoder::payload_range;
use super::read::chunk_end;
use crate::local::AT_ONCE_BYTES;
use crate::resources::read_cache::ReadCache;
use crate::store::Error;
use crate::store::engines::OpenPart;
use crate::store::engines::PartEngine;
use crate::volume::BLOCK_BYTES;
use crate::volume::FRAME_BYTES;
use crate::volume::PartTail;

/// State of a download in a compressed part.
pub(super) struct CompressedRead {
    tail: Arc<PartTail>,
    window: PayloadWindow,
    /// Range of the payload that is being read ahead.
    range_ahead: Option<Range<u64>>,
    /// `true` after bytes were not in the page cache.
    needs_disk: bool,
}

impl CompressedRead {
    pub(super) fn new(tail: Arc<PartTail>) -> Box<Self> {
        Box::new(Self { tail, window: PayloadWindow::default(), range_ahead: None, needs_disk: false })
    }

    /// Returns the first bytes of a range of the content. `length` is that of the content according to the metadata.
    pub(super) async fn read(
        &mut self,
        (parts, part): (&PartEngine, &mut OpenPart),
        (range, length): (&Range<u64>, u64),
        download: &Download,
        cache: &ReadCache,
    ) -> Result<Bytes, Error> {
        if range.is_empty() {
            return Ok(Bytes::new());
        }
        let (blob, chunk_bytes) = (self.tail.footer().id, download.chunk_bytes());
        let damaged = |reason: String| Error::Damaged { blob, reason };
        let frames = self.tail.frames().filter(|frames| frames.content_length() == length);
        let frames =
            frames.ok_or_else(|| damaged("its frames do not have the length of the part".to_owned()))?;
        let chunk = FrameChunk::first_of((blob, frames), range, chunk_bytes).map_err(damaged)?;
        if let Some(bytes) = download.recent_frames().get(&chunk) {
            return Ok(bytes);
        }
        // A download with small chunks reads only what this chunk needs, and keeps nothing.
        let all = payload_range(frames, range).filter(|_| !chunk.is_small());
        let end = all.map_or(chunk.stored.end, |all| all.end);
        while let Some(start) = self.window.first_missing(&chunk) {
            let bytes = self.read_payload((parts, part), start..end, chunk_bytes).await?;
            self.window.append(bytes);
        }
        let content = self.window.content(&chunk, download.recent_frames(), Some(cache));
        if chunk.is_small() {
            self.window = PayloadWindow::default();
        }
        content.map_err(damaged)
    }

    /// Returns the first bytes of a range of the payload. If they come from the disk, the next ones are read ahead.
    async fn read_payload(
        &mut self,
        (parts, part): (&PartEngine, &mut OpenPart),
        range: Range<u64>,
        chunk_bytes: u64,
    ) -> Result<Bytes, Error> {
        let chunk_bytes = chunk_bytes.max(BLOCK_BYTES as u64);
        if !self.needs_disk {
            let end = chunk_end(&range, chunk_bytes.min(AT_ONCE_BYTES as u64));
            match parts.read_at_once(part, range.start..end) {
                Some(bytes) => return Ok(bytes),
                None => self.needs_disk = true,
            }
        }
        let ahead = self.range_ahead.take().filter(|ahead| ahead.start == range.start);
        let now = ahead.unwrap_or(range.start..chunk_end(&range, chunk_bytes));
        let rest = now.end..range.end;
        let bytes = parts.read(part, now).await?;
        // With smaller chunks, a decoded frame already takes the memory of the download.
        if !rest.is_empty() && chunk_bytes >= FRAME_BYTES as u64 {
            let next = rest.start..chunk_end(&rest, chunk_bytes);
            self.range_ahead = part.read_ahead(next.clone()).then_some(next);
        }
        Ok(bytes)
    }
}
