//! Staging of request bodies: calculates their digests and makes their bytes durable, before a row references them.
//!
//! ```text
//!            ≤ inline limit ─▶ digests; the body stays in memory and is committed with its rows
//!   chunks ─┤
//!            larger ─▶ buffer ─┬─▶ digests (one buffer at a time, in order)
//!                              └─▶ R volumes (positional writes, in any order)
//!                      at the end: tail (rest of the payload, block table, owner, footer), sync, directory sync
//! ```
//!
//! With a parity, a body that fits into one buffer can share these syncs with others ([`super::packs::batch`]).
//!
//! If the object is encrypted, each buffer is encrypted in place between these two steps. So digests cover the bytes that
//! the client sent, and block checksums cover the bytes that are written. Other bodies can be compressed
//! instead ([`super::upload_compression`]).
//!
//! An upload needs three buffers: one is filled while the others are hashed and written. While buffers are plentiful, a few
//! more can wait for their digests ([`super::hash_backlog`]). So a slow disk or a busy core slows the client down, and no data
//! piles up in memory. A slow client must not slow other uploads down: if buffers are scarce and its buffer does not fill up,
//! the upload writes what it has and releases the buffer.

use std::borrow::Cow;
use std::time::Duration;
use std::time::Instant;

use bytes::Bytes;

use super::byte_source::Received;
use super::byte_source::receive;
use super::digest::BodyHasher;
use super::encryption::Cipher;
use super::encryption::UploadEncryption;
use super::frame_encoder::PIECE_UNIT_BYTES;
use super::hashers::PendingDigests;
use super::hashers::UploadGuard;
use super::stage_inline::FirstChunks;
use super::uncommitted_blobs::BlobGuard;
use super::upload_compression::UploadCompression;
use crate::base::BlobId;
use crate::base::Md5Digest;
use crate::crypto::Sealing;
use crate::local::NewBlob;
use crate::meta::records::BlobOwner;
use crate::resources::upload_buffers::Buffer;
use crate::resources::upload_buffers::SharedBuffer;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::store::BlobStore;
use crate::store::BodyError;
use crate::store::ByteSource;
use crate::store::Digests;
use crate::store::Error;
use crate::store::ExpectedDigests;
use crate::store::Store;
use crate::store::engines::Sink;
use crate::store::engines::Writes;
use crate::sys::disk::ALIGNMENT;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::sys::timer::timeout;
use crate::volume::BlockSums;
use crate::volume::Tail;

/// Time that a buffer can take to fill up while other uploads wait for one. A client that sends 1 MiB/s fills a buffer in
/// half a second.
const FILL_MAX: Duration = Duration::from_secs(1);

/// Properties of a body that are known before it arrives.
pub struct StageOptions {
    /// Maximum length of the body in bytes.
    pub max_bytes: u64,
    /// S3 checksum to calculate. If neither this nor the source names one, it is CRC64NVME, as on AWS.
    pub algorithm: Option<ChecksumAlgorithm>,
    /// Owner section of the part file, from which objects can be rebuilt without metadata. Its checksum is filled in.
    pub owner: BlobOwner,
    /// Encryption of the body, if it is encrypted.
    pub cipher: Option<Cipher>,
}

/// Reason why a body was rejected. Nothing of it is kept.
#[derive(Debug, thiserror::Error)]
pub enum StageError {
    /// The body is invalid.
    #[error(transparent)]
    Source(#[from] BodyError),
    /// The body is longer than allowed.
    #[error("the body is larger than {max_bytes} bytes")]
    TooLarge {
        /// Maximum length in bytes.
        max_bytes: u64,
    },
    /// `Content-MD5` does not match.
    #[error("the body does not match its Content-MD5")]
    Md5Mismatch,
    /// `x-amz-content-sha256` does not match.
    #[error("the body does not match x-amz-content-sha256")]
    Sha256Mismatch,
    /// `x-amz-checksum-…` does not match.
    #[error("the body does not match its {algorithm:?} checksum")]
    ChecksumMismatch {
        /// Algorithm of the checksum.
        algorithm: ChecksumAlgorithm,
    },
    /// The store failed.
    #[error(transparent)]
    Store(#[from] Error),
}

/// Body that is complete, verified and durable, but not referenced by a row yet. An inline body becomes durable with its
/// rows. Dropping this value deletes the bytes.
pub struct Staged {
    /// Length in bytes.
    pub size: u64,
    /// Digests of the body.
    pub digests: Digests,
    pub(in crate::store) body: StagedBody,
}

/// Location of the bytes of a staged body.
pub(in crate::store) enum StagedBody {
    Empty,
    Inline(BlobId, Bytes),
    Blob(BlobGuard),
}

impl<'a> BlobStore<'a> {
    /// Reads a body to its end and compares it with the digests that the client sent. On success, the bytes are durable on
    /// a quorum of volumes, or so few that they are committed with their metadata.
    pub async fn stage(
        self,
        source: &mut dyn ByteSource,
        options: StageOptions,
    ) -> Result<Staged, StageError> {
        self.stage_with(source, options, ("", true)).await
    }

    /// The same for the caller `holder`, who takes turns with others when buffers are scarce. Unless `may_be_inline` is set, even a short body gets a part file.
    #[doc(hidden)]
    pub async fn stage_with(
        self,
        source: &mut dyn ByteSource,
        options: StageOptions,
        (holder, may_be_inline): (&str, bool),
    ) -> Result<Staged, StageError> {
        if let Some(length) = source.length()
            && length > options.max_bytes
        {
            return Err(StageError::TooLarge { max_bytes: options.max_bytes });
        }
        self.store.check_room()?;
        let _activity = self.store.requests.client_activity.enter();
        let hasher = BodyHasher::expecting(&source.expected_digests(), options.algorithm);
        let inline_limit = if may_be_inline { self.store.settings.inline_limit } else { 0 };
        match self.read_first_chunks(source, options.max_bytes, inline_limit).await? {
            FirstChunks::Complete(body) => {
                self.stage_inline(body, hasher, &source.expected_digests(), options.cipher).await
            }
            // Boxed, because its future would enlarge that of every request.
            FirstChunks::Partial(chunks) => {
                Box::pin(self.stage_long((chunks, source), options, hasher, holder)).await
            }
        }
    }

    /// Writes a body to the volumes. `chunks` have been read from its source already.
    async fn stage_long(
        self,
        (chunks, source): (Vec<Bytes>, &mut dyn ByteSource),
        options: StageOptions,
        hasher: BodyHasher,
        holder: &str,
    ) -> Result<Staged, StageError> {
        let waiting = self.store.metrics.load.uploads.enter();
        let buffer = self.store.transfers.upload_buffers.take_first(holder).await?;
        drop(waiting);
        // The blob is registered before its first byte is written, so that the sweep never treats it as an orphan.
        let guard = self.register_new(options.owner.bucket).await?;
        let compression = UploadCompression::for_body(self.store, &options, source.length()).await?;
        let new = self.store.new_blob(source.length(), &options.owner.storage_class);
        let batched = self.may_batch(&new).then_some(new);
        let sink = match compression.is_some() || batched.is_some() {
            true => None,
            false => Some(self.store.parts.create_with(guard.id(), new).await?),
        };
        let mut upload = Upload::new(self.store, (guard, sink), compression, buffer, hasher);
        upload.batched = batched;
        upload.run(chunks, source, options).await
    }
}

/// Upload of a body to the volumes.
pub(super) struct Upload<'a> {
    pub(super) store: &'a Store,
    pub(super) guard: BlobGuard,
    /// Writes of the previous buffer. They must be dropped before the sink, which closes the files.
    writes: Option<Writes>,
    /// `None` until an upload with compression has its first stored bytes.
    pub(super) sink: Option<Sink>,
    /// Set if the blob may join a batch. It gets a sink only if it must write before its end.
    pub(super) batched: Option<NewBlob>,
    pub(super) hasher: HasherState,
    _hashing: UploadGuard,
    /// Encryption of the body, if it is encrypted. It is in a box because its keys are large and most bodies have none.
    encryption: Option<Box<UploadEncryption>>,
    pub(super) compression: Option<Box<UploadCompression>>,
    /// Buffer that is being filled.
    pub(super) buffer: Option<Buffer>,
    /// Time when the upload got its latest buffer.
    buffer_since: Instant,
    /// Last bytes of a released buffer. They were not written because they do not fill an aligned block, an encrypted
    /// segment or a piece of a frame.
    unwritten_rest: Box<[u8]>,
    /// Number of payload bytes that were passed to the volumes.
    offset: u64,
}

/// State of the digests of an upload. Buffers are added in order, so only one task can have the digests.
pub(super) enum HasherState {
    Idle(Box<BodyHasher>),
    Busy(PendingDigests),
    /// A task failed and did not return the digests.
    Lost,
}

impl<'a> Upload<'a> {
    fn new(
        store: &'a Store,
        (guard, sink): (BlobGuard, Option<Sink>),
        compression: Option<Box<UploadCompression>>,
        buffer: Buffer,
        hasher: BodyHasher,
    ) -> Self {
        Self {
            store,
            guard,
            writes: None,
            sink,
            batched: None,
            hasher: HasherState::Idle(Box::new(hasher)),
            _hashing: store.transfers.hashers.enter(),
            encryption: None,
            compression,
            buffer: Some(buffer),
            buffer_since: timer::now(),
            unwritten_rest: Box::default(),
            offset: 0,
        }
    }

    /// Uploads the first chunks, then the rest of the source.
    async fn run(
        mut self,
        first_chunks: Vec<Bytes>,
        source: &mut dyn ByteSource,
        options: StageOptions,
    ) -> Result<Staged, StageError> {
        self.encryption =
            options.cipher.as_ref().map(|cipher| Box::new(UploadEncryption::new(cipher, self.guard.id())));
        let mut received = 0;
        for chunk in first_chunks {
            received += chunk.len() as u64;
            self.add_chunk(&chunk).await?;
        }
        while let Some(next) = self.receive(source).await? {
            let next = next?;
            received += next.len() as u64;
            if received > options.max_bytes {
                return Err(StageError::TooLarge { max_bytes: options.max_bytes });
            }
            match next {
                Received::InBuffer(_) => self.write_buffer_if_full().await?,
                Received::Chunk(chunk) => self.add_chunk(&chunk).await?,
            }
            // Without a buffer, the next bytes would be copied.
            if source.length().is_some_and(|length| received < length)
                && self.store.transfers.upload_buffers.are_plentiful()
            {
                self.ensure_buffer().await?;
            }
        }
        self.finish(received, &source.expected_digests(), options).await
    }

    /// Waits for the next bytes. If the client is slow and other uploads wait for a buffer, the buffer is released meanwhile.
    async fn receive(
        &mut self,
        source: &mut dyn ByteSource,
    ) -> Result<Option<Result<Received, BodyError>>, Error> {
        loop {
            if self.buffer.is_none() && self.writes.is_none() && !self.has_output() {
                return Ok(receive(source, None).await);
            }
            if timer::since(self.buffer_since) >= FILL_MAX && self.store.transfers.upload_buffers.are_scarce()
            {
                self.release_buffers().await?;
                continue;
            }
            if let Ok(received) = timeout(FILL_MAX, receive(source, self.buffer.as_mut())).await {
                return Ok(received);
            }
        }
    }

    /// Returns whether the upload holds a buffer with compressed bytes.
    fn has_output(&self) -> bool {
        self.compression.as_ref().is_some_and(|compression| compression.has_output())
    }

    /// Writes the content of the current buffer, and waits until the upload uses no buffer any more.
    async fn release_buffers(&mut self) -> Result<(), Error> {
        if let Some(mut buffer) = self.buffer.take() {
            let unit = match (&self.encryption, &self.compression) {
                (Some(_), _) => Sealing::SEGMENT_BYTES,
                (None, Some(_)) => PIECE_UNIT_BYTES,
                (None, None) => ALIGNMENT,
            };
            self.unwritten_rest = buffer.split_rest(unit).into();
            if !buffer.bytes().is_empty() {
                self.write_buffer(buffer).await?;
            }
        }
        if self.has_output() {
            self.write_output().await?;
        }
        self.hasher = HasherState::Idle(self.idle_hasher().await?);
        self.finish_writes().await?;
        let Some(sink) = &mut self.sink else { return Ok(()) };
        sink.release().await
    }

    /// Gets a buffer if there is none. It begins with the rest of the buffer that was released before.
    async fn ensure_buffer(&mut self) -> Result<(), Error> {
        if self.buffer.is_none() {
            let mut buffer = match self.store.transfers.upload_buffers.try_take() {
                Some(free) => free,
                None => Box::pin(self.wait_for_buffer()).await?,
            };
            buffer.fill_from(&std::mem::take(&mut self.unwritten_rest));
            (self.buffer, self.buffer_since) = (Some(buffer), timer::now());
        }
        Ok(())
    }

    /// Gives up every buffer that the upload holds, and then waits for a free one. Uploads that kept a buffer while they wait
    /// could wait for each other.
    async fn wait_for_buffer(&mut self) -> Result<Buffer, Error> {
        if self.has_output() {
            self.write_output().await?;
        }
        self.sink.iter_mut().for_each(Sink::send_held);
        self.store.transfers.hashers.flush()?;
        // The previous buffer counts as used until then, and could be the one that this upload waits for.
        self.finish_writes().await?;
        self.store.transfers.upload_buffers.take_next().await
    }

    /// Copies a chunk into buffers, and writes each buffer that is full.
    async fn add_chunk(&mut self, mut chunk: &[u8]) -> Result<(), Error> {
        while !chunk.is_empty() {
            self.ensure_buffer().await?;
            let Some(buffer) = self.buffer.as_mut() else { break };
            let copied = buffer.fill_from(chunk);
            chunk = &chunk[copied..];
            self.write_buffer_if_full().await?;
        }
        Ok(())
    }

    async fn write_buffer_if_full(&mut self) -> Result<(), Error> {
        match self.buffer.take_if(|buffer| buffer.is_full()) {
            Some(full) => self.write_buffer(full).await,
            None => Ok(()),
        }
    }

    /// Starts to hash a buffer, after the previous ones.
    pub(super) async fn hash_buffer(&mut self, buffer: &SharedBuffer) -> Result<(), Error> {
        if let HasherState::Busy(digests) = &self.hasher
            && self.store.transfers.upload_buffers.are_plentiful()
            && digests.append(buffer.to_bytes()).await?
        {
            return Ok(());
        }
        let hasher = self.idle_hasher().await?;
        self.hasher = HasherState::Busy(self.store.transfers.hashers.start(hasher, buffer.to_bytes())?);
        if self.store.transfers.upload_buffers.are_scarce() {
            self.store.transfers.hashers.flush()?;
        }
        Ok(())
    }

    /// Starts to hash a buffer, and to write it when the previous buffer is written.
    async fn write_buffer(&mut self, buffer: Buffer) -> Result<(), Error> {
        if self.compression.is_some() {
            return self.compress_buffer(buffer).await;
        }
        let mut buffer = buffer.share();
        self.hash_buffer(&buffer).await?;
        if self.encryption.is_some() {
            // The digests cover the bytes before encryption, so they must be complete before the buffer is changed.
            self.hasher = HasherState::Idle(self.idle_hasher().await?);
            self.encrypt(&mut buffer)?;
        }
        self.write_stored(buffer).await
    }

    /// Starts to write the next bytes of the payload when the previous ones are written.
    pub(super) async fn write_stored(&mut self, buffer: SharedBuffer) -> Result<(), Error> {
        self.finish_writes().await?;
        self.store.engines().keep_reserved(&mut self.guard).await?;
        if let Some(new) = self.batched.filter(|_| self.sink.is_none()) {
            self.sink = Some(Box::pin(self.store.parts.create_with(self.guard.id(), new)).await?);
        }
        let length = buffer.len() as u64;
        self.writes = Some(self.sink.as_mut().ok_or_else(no_sink)?.write(buffer, self.offset));
        self.offset += length;
        Ok(())
    }

    /// Encrypts a buffer in place if the body is encrypted. The buffer must already be hashed.
    fn encrypt(&mut self, buffer: &mut SharedBuffer) -> Result<(), Error> {
        let Some(encryption) = &mut self.encryption else { return Ok(()) };
        let in_use = || Error::internal("seal", "the buffer is still in use");
        encryption.encrypt(buffer.bytes_mut().ok_or_else(in_use)?);
        Ok(())
    }

    /// Waits until the previous buffers are hashed, and takes the digests.
    pub(super) async fn idle_hasher(&mut self) -> Result<Box<BodyHasher>, Error> {
        match std::mem::replace(&mut self.hasher, HasherState::Lost) {
            HasherState::Idle(hasher) => Ok(hasher),
            HasherState::Busy(digests) => digests.finish().await,
            HasherState::Lost => Err(Error::internal("digest", "an earlier part of the body failed")),
        }
    }

    /// Waits until the previous buffer is written.
    async fn finish_writes(&mut self) -> Result<(), Error> {
        match self.writes.take() {
            Some(writes) => self.sink.as_mut().ok_or_else(no_sink)?.settle(writes).await,
            None => Ok(()),
        }
    }

    /// Verifies the digests, writes the rest of the body with the tail, and makes the blob durable.
    async fn finish(
        mut self,
        size: u64,
        expected_digests: &ExpectedDigests,
        StageOptions { mut owner, cipher, .. }: StageOptions,
    ) -> Result<Staged, StageError> {
        if !self.unwritten_rest.is_empty() {
            self.ensure_buffer().await?;
        }
        let mut last_buffer = match self.compression.is_some() {
            true => self.compress_end().await?,
            false => self.buffer.take().map(Buffer::share),
        };
        let (mut digests, blocks) =
            self.finish_hashing(last_buffer.as_ref()).await?.verify(expected_digests)?;
        if let Some(cipher) = &cipher {
            digests.md5 = cipher.etag(digests.md5);
        }
        if let Some(buffer) = &mut last_buffer {
            self.encrypt(buffer)?;
        }
        owner.checksum = Some(digests.checksum.clone());
        let tail = self.tail(last_buffer.as_ref(), (size, blocks), digests.md5, &owner);
        let blob = match (self.sink, self.batched) {
            (None, Some(new)) => Box::pin(self.store.blobs().finish_in_batch(self.guard, new, tail)).await?,
            (sink, _) => self.store.blobs().finish(self.guard, sink.ok_or_else(no_sink)?, tail).await?,
        };
        failpoint!("store::stage::landed");
        Ok(Staged { size, digests, body: StagedBody::Blob(blob) })
    }

    /// Adds the last buffer to the digests, and waits until the previous ones are written.
    async fn finish_hashing(&mut self, last_buffer: Option<&SharedBuffer>) -> Result<BodyHasher, Error> {
        // With compression, the last buffer has stored bytes, whose content is already being hashed.
        if let (Some(buffer), None) = (last_buffer, &self.compression) {
            self.hash_buffer(buffer).await?;
        }
        // As long as the upload waits for the disk, its buffers can wait for those of others.
        self.finish_writes().await?;
        Ok(*self.idle_hasher().await?)
    }

    /// Returns the tail of the part file. `size` and `blocks` are the length and the block checksums of the body before
    /// encryption. An encrypted payload is longer and has its own block checksums.
    fn tail(
        &mut self,
        last_buffer: Option<&SharedBuffer>,
        (size, mut blocks): (u64, BlockSums),
        md5: Md5Digest,
        owner: &BlobOwner,
    ) -> Tail {
        if let Some(compression) = self.compression.take() {
            return compression.tail(self, (last_buffer, blocks), md5, owner);
        }
        let mut rest = Cow::Borrowed(last_buffer.map_or(&[][..], SharedBuffer::bytes));
        let mut length = size;
        if let Some(encryption) = self.encryption.take() {
            let (tags, encrypted_blocks) = encryption.finish();
            length += tags.len() as u64;
            rest.to_mut().extend_from_slice(&tags);
            blocks = encrypted_blocks;
        }
        let blob = (self.guard.id(), self.store.clock.now());
        Tail::new(blob, length, &rest, blocks, md5, &owner.encode())
    }
}

fn no_sink() -> Error {
    Error::internal("write", "the part file was not created")
}
