//! Compression of an upload, between its buffers and its part file.
//!
//! ```text
//!   buffer ─┬─▶ digests
//!           └─▶ frames ─▶ output buffer ─▶ block checksums ─▶ volumes
//! ```
//!
//! Until a frame shrinks, the buffers are written as they are, and the result is an ordinary part file. An upload never waits
//! for an output buffer: if none is free, the buffer that was just compressed becomes the output buffer. And it writes its
//! output buffer before it waits for another buffer. So one buffer is enough for an upload, as without compression.

use futures_util::future::LocalBoxFuture;

use super::frame_encoder::FrameEncoder;
use super::stage::HasherState;
use super::stage::Upload;
use crate::base::Md5Digest;
use crate::local::NewBlob;
use crate::local::StoredLength;
use crate::meta::records::BlobOwner;
use crate::resources::upload_buffers::Buffer;
use crate::resources::upload_buffers::SharedBuffer;
use crate::store::Error;
use crate::store::StageOptions;
use crate::store::Store;
use crate::sys::disk::ALIGNMENT;
use crate::volume::BlockSums;
use crate::volume::Tail;
use crate::volume::frames_section;

/// State of an upload that compresses its body.
pub(super) struct UploadCompression {
    encoder: FrameEncoder,
    /// Length of the body, if it is known.
    content_length: Option<u64>,
    storage_class: String,
    /// Buffer that collects stored bytes until it is full.
    output: Option<Buffer>,
    /// A few stored bytes that are in no buffer. The next output buffer begins with them.
    unwritten_rest: Vec<u8>,
    /// Block checksums of the bytes that were written. `None` until a frame shrinks, because the digests have them until then.
    sums: Option<BlockSums>,
}

impl UploadCompression {
    /// Returns the state for a new body, or `None` if the body must not be compressed.
    pub(super) async fn for_body(
        store: &Store,
        StageOptions { owner, cipher, .. }: &StageOptions,
        content_length: Option<u64>,
    ) -> Result<Option<Box<Self>>, Error> {
        // The lengths of the frames would tell something about encrypted content.
        if cipher.is_some() {
            return Ok(None);
        }
        let is_enabled = match store.buckets().get_by_name(&owner.bucket_name).await? {
            Some(bucket) => store.compresses(&bucket.record)?,
            None => store.compresses_by_default(),
        };
        Ok(is_enabled.then(|| {
            Box::new(Self {
                encoder: FrameEncoder::default(),
                content_length,
                storage_class: owner.storage_class.clone(),
                output: None,
                unwritten_rest: Vec::new(),
                sums: None,
            })
        }))
    }

    /// Returns whether the upload holds an output buffer.
    pub(super) const fn has_output(&self) -> bool {
        self.output.is_some()
    }

    /// Hashes and compresses a buffer, and writes the output buffers that are full. Returns the buffer if it must be written
    /// as it is.
    async fn add(&mut self, upload: &mut Upload<'_>, buffer: Buffer) -> Result<Option<SharedBuffer>, Error> {
        let (store, buffer) = (upload.store, buffer.share());
        // Content that shrinks a lot causes few writes.
        store.engines().keep_reserved(&mut upload.guard).await?;
        // The first frame that shrinks needs the block checksums without this buffer.
        let is_hashed_first = self.sums.is_some();
        if is_hashed_first {
            upload.hash_buffer(&buffer).await?;
        }
        let must_copy = self.output.is_some() || !self.unwritten_rest.is_empty();
        let encoded = match !must_copy && self.encoder.skip(buffer.len()) {
            true => None,
            false => {
                Some(store.transfers.compressors.encode(&mut self.encoder, buffer.clone(), must_copy).await?)
            }
        };
        let encoded = encoded.filter(|encoded| encoded.bytes().is_some());
        if !is_hashed_first {
            if encoded.is_some() {
                let mut hasher = upload.idle_hasher().await?;
                self.sums = Some(hasher.take_blocks());
                upload.hasher = HasherState::Idle(hasher);
            }
            upload.hash_buffer(&buffer).await?;
        }
        let Some(stored) = encoded.as_ref().and_then(|encoded| encoded.bytes()) else {
            return Ok(Some(buffer));
        };
        let full = self.collect(upload, stored, buffer).await?;
        drop(encoded);
        for full in [full, self.output.take_if(|output| output.is_full())].into_iter().flatten() {
            self.write(upload, full.share()).await?;
        }
        Ok(None)
    }

    /// Copies the stored form of `content` to the output. Returns the previous output buffer if a new one was needed.
    async fn collect(
        &mut self,
        upload: &mut Upload<'_>,
        mut stored: &[u8],
        content: SharedBuffer,
    ) -> Result<Option<Buffer>, Error> {
        if let Some(output) = &mut self.output {
            stored = &stored[output.fill_from(stored)..];
        }
        if stored.is_empty() {
            return Ok(None);
        }
        let mut next = match upload.store.transfers.upload_buffers.try_take() {
            Some(free) => free,
            None => {
                upload.hasher = HasherState::Idle(upload.idle_hasher().await?);
                content
                    .into_empty()
                    .ok_or_else(|| Error::internal("compress", "the buffer is still in use"))?
            }
        };
        next.fill_from(&self.unwritten_rest);
        self.unwritten_rest = stored[next.fill_from(stored)..].to_vec();
        Ok(self.output.replace(next))
    }

    /// Starts to write stored bytes.
    async fn write(&mut self, upload: &mut Upload<'_>, stored: SharedBuffer) -> Result<(), Error> {
        self.create_sink(upload).await?;
        if let Some(sums) = &mut self.sums {
            sums.update(stored.bytes());
        }
        upload.write_stored(stored).await
    }

    /// Creates the part file unless it exists. This happens late, because the number of its shards depends on its length.
    async fn create_sink(&self, upload: &mut Upload<'_>) -> Result<(), Error> {
        if upload.sink.is_some() {
            return Ok(());
        }
        let (content, stored) = (self.encoder.content_bytes(), self.encoder.stored_bytes());
        let estimate = |length: u64| u128::from(length) * u128::from(stored) / u128::from(content.max(1));
        let stored = match self.content_length {
            Some(length) if length == content && !self.encoder.has_shrunk() => StoredLength::Same,
            Some(length) => StoredLength::About(estimate(length) as u64),
            None => StoredLength::Unknown,
        };
        let new = NewBlob { stored, ..upload.store.new_blob(self.content_length, &self.storage_class) };
        upload.sink = Some(upload.store.parts.create_with(upload.guard.id(), new).await?);
        Ok(())
    }

    /// Returns the tail of the part file. `last_buffer` has the stored bytes that were not written, if they are in a buffer.
    /// `content_sums` are the block checksums of the digests.
    pub(super) fn tail(
        self,
        upload: &Upload<'_>,
        (last_buffer, content_sums): (Option<&SharedBuffer>, BlockSums),
        md5: Md5Digest,
        owner: &BlobOwner,
    ) -> Tail {
        let Self { encoder, unwritten_rest, sums, .. } = self;
        let rest = last_buffer.map_or(&unwritten_rest[..], SharedBuffer::bytes);
        let (sums, section) = match sums {
            Some(mut sums) => {
                sums.update(rest);
                (sums, frames_section(encoder.content_bytes(), encoder.stored_lengths(), &owner.encode()))
            }
            None => (content_sums, owner.encode()),
        };
        let metrics = &upload.store.metrics;
        metrics.compression_content_bytes.inc_by(encoder.content_bytes());
        metrics.compression_stored_bytes.inc_by(encoder.stored_bytes());
        let blob = (upload.guard.id(), upload.store.clock.now());
        Tail::new(blob, encoder.stored_bytes(), rest, sums, md5, &section)
    }
}

/// Steps of an upload with compression. They are in boxes, so that the future of other uploads stays small.
impl Upload<'_> {
    /// Hashes and compresses the next buffer, and starts the writes that are due.
    pub(super) fn compress_buffer(&mut self, buffer: Buffer) -> LocalBoxFuture<'_, Result<(), Error>> {
        self.with_compression(async |compression, upload| match compression.add(upload, buffer).await? {
            Some(unchanged) => compression.write(upload, unchanged).await,
            None => Ok(()),
        })
    }

    /// Starts to write the output buffer, although it is not full.
    pub(super) fn write_output(&mut self) -> LocalBoxFuture<'_, Result<(), Error>> {
        self.with_compression(async |compression, upload| {
            let Some(mut output) = compression.output.take() else { return Ok(()) };
            compression.unwritten_rest = output.split_rest(ALIGNMENT);
            match output.bytes().is_empty() {
                true => Ok(()),
                false => compression.write(upload, output.share()).await,
            }
        })
    }

    /// Hashes and compresses the end of the body. Returns the buffer with the stored bytes that go into the tail.
    pub(super) fn compress_end(&mut self) -> LocalBoxFuture<'_, Result<Option<SharedBuffer>, Error>> {
        self.with_compression(async |compression, upload| {
            let last = upload.buffer.take().filter(|buffer| !buffer.bytes().is_empty());
            let length = last.as_ref().map_or(0, |buffer| buffer.bytes().len() as u64);
            compression.content_length = Some(compression.encoder.content_bytes() + length);
            let unchanged = match last {
                Some(buffer) => compression.add(upload, buffer).await?,
                None => None,
            };
            if upload.batched.is_none() {
                compression.create_sink(upload).await?;
            }
            Ok(unchanged.or_else(|| compression.output.take().map(Buffer::share)))
        })
    }

    /// Runs a step that needs both the upload and its compression.
    fn with_compression<'s, T>(
        &'s mut self,
        step: impl AsyncFnOnce(&mut UploadCompression, &mut Self) -> Result<T, Error> + 's,
    ) -> LocalBoxFuture<'s, Result<T, Error>> {
        Box::pin(async move {
            let missing = || Error::internal("compress", "the upload has no compression");
            let mut compression = self.compression.take().ok_or_else(missing)?;
            let result = step(&mut compression, self).await;
            self.compression = Some(compression);
            result
        })
    }
}
