//! Encrypted bodies. Uploads are encrypted after their digests are calculated and before they are written. Downloads are
//! decrypted after they are read and before they are sent.
//!
//! The payload of a part file is the encrypted body, and its key is derived from the id of the blob. An inline body begins
//! with a random salt, from which its key is derived, because a copy of an inline body gets a new id.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::Bytes;
use bytes::BytesMut;
use futures_util::Stream;
use futures_util::StreamExt as _;

use crate::base::BlobId;
use crate::base::Md5Digest;
use crate::crypto::BodyKey;
use crate::crypto::DataKey;
use crate::crypto::Sealing;
use crate::crypto::Tampered;
use crate::crypto::Window;
use crate::crypto::sealed_bytes;
use crate::crypto::windows;
use crate::store::Error;
use crate::sys::entropy::Entropy;
use crate::volume::BlockSums;

/// Length of the salt before an encrypted inline body.
const SALT_BYTES: usize = 16;

/// Encryption of the bytes of a new object.
#[derive(Clone)]
pub struct Cipher {
    /// Data key of the object.
    pub key: DataKey,
    /// `true` if the ETag must not be the MD5 of the content.
    pub hides_md5: bool,
}

impl Cipher {
    /// Returns the ETag of content with this MD5.
    pub(in crate::store) fn etag(&self, md5: Md5Digest) -> Md5Digest {
        if self.hides_md5 { self.key.veil(&md5) } else { md5 }
    }

    /// Returns the encrypted length of an inline body of `size` bytes, with its salt.
    pub const fn inline_bytes(size: u64) -> u64 {
        SALT_BYTES as u64 + sealed_bytes(size)
    }

    /// Encrypts an inline body.
    pub(in crate::store) fn encrypt_inline(&self, body: &[u8], entropy: &dyn Entropy) -> Bytes {
        let mut salt = [0; SALT_BYTES];
        entropy.fill(&mut salt);
        let mut encrypted = BytesMut::with_capacity(Self::inline_bytes(body.len() as u64) as usize);
        encrypted.extend_from_slice(&salt);
        encrypted.extend_from_slice(body);
        let mut sealing = self.key.body_key(&salt).sealing();
        sealing.seal(&mut encrypted[SALT_BYTES..]);
        encrypted.extend_from_slice(&sealing.finish());
        encrypted.freeze()
    }
}

/// Decrypts a range of an inline body. `size` is the length of the complete body before encryption.
pub(in crate::store) fn decrypt_inline(
    (id, encrypted): (BlobId, &[u8]),
    key: &DataKey,
    size: u64,
    range: Range<u64>,
) -> Result<Bytes, Error> {
    if range.is_empty() {
        return Ok(Bytes::new());
    }
    let damaged = || damaged(id);
    let (salt, encrypted) = encrypted.split_first_chunk::<SALT_BYTES>().ok_or_else(damaged)?;
    let key = key.body_key(salt);
    let slice =
        |range: &Range<u64>| encrypted.get(range.start as usize..range.end as usize).ok_or_else(damaged);
    let mut plain = BytesMut::new();
    for window in windows(size, range.clone()) {
        let (tags, begin) = (slice(&window.tags)?, plain.len());
        plain.extend_from_slice(slice(&window.bytes)?);
        let mut offset = window.bytes.start;
        for segment in plain[begin..].chunks_mut(Sealing::SEGMENT_BYTES) {
            window.open(&key, tags, offset, segment).map_err(|_| damaged())?;
            offset += segment.len() as u64;
        }
    }
    let first = range.start - range.start % Sealing::SEGMENT_BYTES as u64;
    Ok(plain.freeze().slice((range.start - first) as usize..(range.end - first) as usize))
}

/// Encryption of a body that is written to a part file.
pub(in crate::store) struct UploadEncryption {
    sealing: Sealing,
    blocks: BlockSums,
}

impl UploadEncryption {
    /// Starts the encryption of the body of blob `id`.
    pub(in crate::store) fn new(cipher: &Cipher, id: BlobId) -> Self {
        Self { sealing: cipher.key.body_key(id.as_bytes()).sealing(), blocks: BlockSums::new() }
    }

    /// Encrypts the next bytes in place. All calls except the last must pass complete segments.
    pub(in crate::store) fn encrypt(&mut self, bytes: &mut [u8]) {
        self.sealing.seal(bytes);
        self.blocks.update(bytes);
    }

    /// Returns the bytes to write after the body, and the block checksums of the complete payload.
    pub(in crate::store) fn finish(mut self) -> (Vec<u8>, BlockSums) {
        let tags = self.sealing.finish();
        self.blocks.update(&tags);
        (tags, self.blocks)
    }
}

/// Number of bytes of inline parts that are returned at once.
const PLAIN_CHUNK_BYTES: u64 = 64 << 10;

/// Range of an encrypted body in a part file.
pub(in crate::store) struct EncryptedRange {
    id: BlobId,
    key: BodyKey,
    /// Requested bytes of the body.
    requested: Range<u64>,
    windows: VecDeque<Window>,
    /// Number of bytes of inline parts between the previous range and this one. They are already decrypted.
    plain_before: u64,
}

impl EncryptedRange {
    /// Creates a range of the body of blob `id`. `size` is the length of the complete body before encryption.
    pub(in crate::store) fn new(key: &DataKey, id: BlobId, size: u64, range: Range<u64>) -> Self {
        let windows = windows(size, range.clone()).collect();
        Self { id, key: key.body_key(id.as_bytes()), requested: range, windows, plain_before: 0 }
    }

    /// Returns the range for a source in which this many decrypted bytes come before it.
    pub(in crate::store) fn after_plain(self, bytes: u64) -> Self {
        Self { plain_before: bytes, ..self }
    }

    /// Returns the ranges of the part file that must be read, in order.
    pub(in crate::store) fn ranges_to_read(&self) -> impl Iterator<Item = Range<u64>> {
        self.windows.iter().flat_map(|window| [window.tags.clone(), window.bytes.clone()])
    }
}

/// Decrypts encrypted ranges, one after the other. Bytes before, between and after them are returned unchanged: they are
/// inline parts, which are already decrypted.
pub(in crate::store) struct Decryption<S> {
    source: S,
    ranges: VecDeque<EncryptedRange>,
    /// Tags of the current window; `None` until they are read.
    tags: Option<BytesMut>,
    /// Start of the next segment in the body.
    offset: u64,
    /// Bytes that were read and not used yet.
    buffer: BytesMut,
    has_failed: bool,
}

impl<S: Stream<Item = Result<Bytes, Error>> + Unpin> Decryption<S> {
    /// Starts the decryption. `source` must return the bytes of all [`EncryptedRange::ranges_to_read`].
    pub(in crate::store) fn new(source: S, ranges: VecDeque<EncryptedRange>) -> Self {
        Self { source, ranges, tags: None, offset: 0, buffer: BytesMut::new(), has_failed: false }
    }

    /// Returns the next chunk and the state after it, for [`unfold`](futures_util::stream::unfold). The first error ends the
    /// stream: the bytes after it cannot be decrypted.
    pub(in crate::store) async fn step(mut self) -> Option<(Result<Bytes, Error>, Self)> {
        if self.has_failed {
            return None;
        }
        let chunk = self.next().await?;
        self.has_failed = chunk.is_err();
        Some((chunk, self))
    }

    async fn next(&mut self) -> Option<Result<Bytes, Error>> {
        while let Some(range) = self.ranges.front_mut() {
            if range.plain_before > 0 {
                let length = range.plain_before.min(PLAIN_CHUNK_BYTES);
                range.plain_before -= length;
                return Some(self.read_exactly(length).await?.map(BytesMut::freeze));
            }
            let Some(window) = range.windows.front() else {
                self.ranges.pop_front();
                continue;
            };
            let next = match self.tags {
                None => window.tags.clone(),
                Some(_) => window.segment(self.offset),
            };
            let bytes = match self.read_exactly(next.end - next.start).await? {
                Ok(bytes) => bytes,
                Err(error) => return Some(Err(error)),
            };
            match self.tags.take() {
                None => self.begin_window(bytes),
                Some(tags) => return Some(self.decrypt_segment(tags, bytes)),
            }
        }
        self.source.next().await
    }

    /// Returns the next `length` bytes of the source, or `None` if it ends before.
    async fn read_exactly(&mut self, length: u64) -> Option<Result<BytesMut, Error>> {
        let length = length as usize;
        while self.buffer.len() < length {
            match self.source.next().await? {
                Ok(chunk) => self.buffer.extend_from_slice(&chunk),
                Err(error) => return Some(Err(error)),
            }
        }
        Some(Ok(self.buffer.split_to(length)))
    }

    fn begin_window(&mut self, tags: BytesMut) {
        let window = self.ranges.front().and_then(|range| range.windows.front());
        self.offset = window.map_or(0, |window| window.bytes.start);
        self.tags = Some(tags);
    }

    /// Decrypts the next segment. Returns its requested bytes.
    fn decrypt_segment(&mut self, tags: BytesMut, mut segment: BytesMut) -> Result<Bytes, Error> {
        let no_range = || Error::internal("open", "nothing is being read");
        let range = self.ranges.front_mut().ok_or_else(no_range)?;
        let window = range.windows.front().ok_or_else(no_range)?;
        window.open(&range.key, &tags, self.offset, &mut segment).map_err(|_| damaged(range.id))?;
        let (begin, end) = (self.offset, self.offset + segment.len() as u64);
        match end == window.bytes.end {
            true => drop(range.windows.pop_front()),
            false => self.tags = Some(tags),
        }
        self.offset = end;
        let requested = range.requested.start.max(begin) - begin..range.requested.end.min(end) - begin;
        Ok(segment.freeze().slice(requested.start as usize..requested.end as usize))
    }
}

/// Returns the error for bytes that cannot be decrypted. Their block checksums were correct, so all copies are the same.
fn damaged(blob: BlobId) -> Error {
    Error::Damaged { blob, reason: Tampered.to_string() }
}

#[cfg(test)]
#[path = "encryption_tests.rs"]
mod tests;
