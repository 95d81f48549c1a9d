//! Cuts a body into frames and compresses those that shrink.
//!
//! A frame usually arrives in one piece. After an upload has released its buffer in the middle of a frame, it arrives in
//! several. Then each piece becomes a zstd frame of its own, and the first piece decides whether the frame is compressed.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;
use zstd_safe::CCtx;

use crate::resources::blocking::ThreadPool;
use crate::store::Error;
use crate::volume::BUFFER_BYTES;
use crate::volume::FRAME_BYTES;

/// Level of zstd. Higher levels save a few percent for twice the CPU time.
const LEVEL: i32 = 1;

/// The length of each piece except the last one of a body is a multiple of this. So a first piece that shrinks by an eighth
/// saves more than the other pieces can grow, and a compressed frame is always shorter than its content.
pub(super) const PIECE_UNIT_BYTES: usize = 32 << 10;

/// Room for the growth of the pieces of one buffer. zstd asks for 1/256 of each piece, and up to 64 bytes more.
const GROWTH_BYTES_MAX: usize = 4 << 10;

/// Number of attempts in a row that must fail before frames are skipped.
const FAILURES_BEFORE_SKIPPING: u32 = 4;

/// Distance of the attempts in content that does not shrink, in frames: one in 4 MiB.
const PROBE_FRAMES: u64 = 16;

/// Number of compressors for each thread. While an upload empties one, the thread fills another.
const COMPRESSORS_PER_THREAD: usize = 4;

/// Threads and memory for the compression of all uploads.
pub(in crate::store) struct CompressorPool {
    threads: ThreadPool,
    permits: Arc<Semaphore>,
    idle: Arc<Mutex<Vec<Compressor>>>,
}

/// Context of zstd, and room for the stored form of one buffer. Both need about 1 MiB together.
#[derive(Default)]
struct Compressor {
    context: CCtx<'static>,
    output: Vec<u8>,
}

/// Stored form of a buffer. Other uploads wait for its memory, so its owner must not wait for a disk or a client.
pub(super) struct EncodedBuffer {
    /// `None` only while this is dropped.
    compressor: Option<Compressor>,
    /// Length of the output. `None` if the buffer is stored as it is, and was not copied.
    length: Option<usize>,
    idle: Arc<Mutex<Vec<Compressor>>>,
    _permit: OwnedSemaphorePermit,
}

impl CompressorPool {
    /// Creates a pool of up to `threads` threads. Threads and memory are allocated when they are needed.
    pub(in crate::store) fn new(threads: usize) -> Self {
        let permits = Arc::new(Semaphore::new(threads * COMPRESSORS_PER_THREAD));
        Self { threads: ThreadPool::new("compress", threads), permits, idle: Arc::default() }
    }

    /// Encodes the next buffer of a body on a thread of the pool. With `must_copy`, the result has the stored bytes even if
    /// they are those of the buffer.
    pub(super) async fn encode(
        &self,
        encoder: &mut FrameEncoder,
        content: impl AsRef<[u8]> + Send + 'static,
        must_copy: bool,
    ) -> Result<EncodedBuffer, Error> {
        let permit = Arc::clone(&self.permits).acquire_owned().await;
        let permit = permit.map_err(|_| Error::internal("compress", "the compressors are gone"))?;
        let (mut moved, idle) = (std::mem::take(encoder), Arc::clone(&self.idle));
        let work = move || {
            let reused = idle.lock().pop();
            let mut compressor = reused.unwrap_or_default();
            let length = moved.encode(content.as_ref(), &mut compressor, must_copy)?;
            Ok::<_, Error>((
                moved,
                EncodedBuffer { compressor: Some(compressor), length, idle, _permit: permit },
            ))
        };
        let (moved, encoded) = self.threads.run(work).await??;
        *encoder = moved;
        Ok(encoded)
    }
}

impl EncodedBuffer {
    /// Returns the stored bytes, or `None` if they are those of the buffer.
    pub(super) fn bytes(&self) -> Option<&[u8]> {
        Some(&self.compressor.as_ref()?.output[..self.length?])
    }
}

impl Drop for EncodedBuffer {
    fn drop(&mut self) {
        self.idle.lock().extend(self.compressor.take());
    }
}

/// Frames of one body, as far as it has arrived.
#[derive(Default)]
pub(super) struct FrameEncoder {
    /// Stored length of each frame. The last frame can be incomplete.
    stored_lengths: Vec<u32>,
    content_bytes: u64,
    stored_bytes: u64,
    /// Offset in the content of the next piece that goes through zstd.
    next_attempt: u64,
    /// Number of attempts in a row that have left a frame raw.
    failures: u32,
}

impl FrameEncoder {
    pub(super) const fn content_bytes(&self) -> u64 {
        self.content_bytes
    }

    pub(super) const fn stored_bytes(&self) -> u64 {
        self.stored_bytes
    }

    pub(super) fn stored_lengths(&self) -> &[u32] {
        &self.stored_lengths
    }

    /// Returns whether a frame is compressed.
    pub(super) const fn has_shrunk(&self) -> bool {
        self.stored_bytes < self.content_bytes
    }

    /// Adds the next bytes as they are, if no attempt is due for them. Returns `false` if one is.
    pub(super) fn skip(&mut self, mut length: usize) -> bool {
        if self.next_attempt < self.content_bytes + length as u64 {
            return false;
        }
        while length > 0 {
            let piece = length.min(self.left_in_frame());
            self.add_piece(piece, piece);
            length -= piece;
        }
        true
    }

    /// Adds the next buffer, and returns the length of the compressor's output. Returns `None` if no piece is compressed,
    /// unless `must_copy` is set.
    fn encode(
        &mut self,
        content: &[u8],
        Compressor { context, output }: &mut Compressor,
        must_copy: bool,
    ) -> Result<Option<usize>, Error> {
        output.resize(BUFFER_BYTES + GROWTH_BYTES_MAX, 0);
        let (mut read, mut written, mut has_output) = (0, 0, must_copy);
        while read < content.len() {
            let piece = &content[read..content.len().min(read + self.left_in_frame())];
            let compressed = self.compress(piece, context, &mut output[written..])?;
            match (compressed, has_output) {
                // The raw pieces before this one were not copied.
                (Some(_), false) => output[..written].copy_from_slice(&content[..read]),
                (None, true) => output[written..written + piece.len()].copy_from_slice(piece),
                (Some(_), true) | (None, false) => {}
            }
            has_output |= compressed.is_some();
            let stored = compressed.unwrap_or(piece.len());
            self.add_piece(piece.len(), stored);
            (read, written) = (read + piece.len(), written + stored);
        }
        Ok(has_output.then_some(written))
    }

    /// Compresses the next piece into `output`. Returns its length there, or `None` if its frame stays raw.
    fn compress(
        &mut self,
        piece: &[u8],
        context: &mut CCtx<'_>,
        output: &mut [u8],
    ) -> Result<Option<usize>, Error> {
        if self.content_bytes < self.next_attempt {
            return Ok(None);
        }
        let length = context.compress(output, piece, LEVEL);
        let length = length.map_err(|code| Error::internal("compress", zstd_safe::get_error_name(code)))?;
        let is_first = self.left_in_frame() == FRAME_BYTES;
        if !is_first || length <= piece.len() - piece.len().div_ceil(8) {
            (self.failures, self.next_attempt) = (0, self.content_bytes + piece.len() as u64);
            return Ok(Some(length));
        }
        self.failures += 1;
        let frames = if self.failures < FAILURES_BEFORE_SKIPPING { 1 } else { PROBE_FRAMES };
        self.next_attempt = self.content_bytes + frames * FRAME_BYTES as u64;
        Ok(None)
    }

    const fn left_in_frame(&self) -> usize {
        FRAME_BYTES - (self.content_bytes % FRAME_BYTES as u64) as usize
    }

    fn add_piece(&mut self, content: usize, stored: usize) {
        let is_first = self.left_in_frame() == FRAME_BYTES;
        match self.stored_lengths.last_mut() {
            Some(length) if !is_first => *length += stored as u32,
            _ => self.stored_lengths.push(stored as u32),
        }
        self.content_bytes += content as u64;
        self.stored_bytes += stored as u64;
    }
}

#[cfg(test)]
#[path = "frame_encoder_tests.rs"]
mod tests;
