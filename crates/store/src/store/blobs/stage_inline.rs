//! Staging of bodies up to the inline limit. They stay in memory, and are committed with their rows.

use bytes::Bytes;
use bytes::BytesMut;

use super::byte_source::next_chunk;
use super::digest::BodyHasher;
use super::encryption::Cipher;
use super::stage::StagedBody;
use crate::store::BlobStore;
use crate::store::ByteSource;
use crate::store::ExpectedDigests;
use crate::store::StageError;
use crate::store::Staged;

/// Minimum size of an inline body that is hashed on the digest threads, in parallel with other bodies. For smaller bodies,
/// the change of thread costs more than this saves.
const PARALLEL_HASH_MIN_BYTES: usize = 16 << 10;

impl BlobStore<'_> {
    /// Reads a body until it ends or is longer than the inline limit. Reads nothing of a body that is known to be longer, so an upload
    /// that waits for a buffer needs no memory.
    pub(super) async fn read_first_chunks(
        self,
        source: &mut dyn ByteSource,
        max_bytes: u64,
        limit: usize,
    ) -> Result<FirstChunks, StageError> {
        let mut chunks: Vec<Bytes> = Vec::new();
        if source.length().is_some_and(|length| length > limit as u64) {
            return Ok(FirstChunks::Partial(chunks));
        }
        let mut length = 0;
        while let Some(chunk) = next_chunk(source).await {
            let chunk = chunk?;
            length += chunk.len();
            if length as u64 > max_bytes {
                return Err(StageError::TooLarge { max_bytes });
            }
            chunks.push(chunk);
            if length > limit {
                return Ok(FirstChunks::Partial(chunks));
            }
        }
        Ok(FirstChunks::Complete(concat(chunks, length)))
    }

    pub(super) async fn stage_inline(
        self,
        body: Bytes,
        mut hasher: BodyHasher,
        expected_digests: &ExpectedDigests,
        cipher: Option<Cipher>,
    ) -> Result<Staged, StageError> {
        if body.len() < PARALLEL_HASH_MIN_BYTES {
            hasher.update_inline(&body);
        } else {
            hasher = *self.store.transfers.hashers.start(Box::new(hasher), body.clone())?.finish().await?;
        }
        let (mut digests, _) = hasher.verify(expected_digests)?;
        let size = body.len() as u64;
        if let Some(cipher) = &cipher {
            digests.md5 = cipher.etag(digests.md5);
        }
        let staged = match (body.is_empty(), cipher) {
            (true, _) => StagedBody::Empty,
            (false, None) => StagedBody::Inline(self.store.new_inline_id(), body),
            (false, Some(cipher)) => StagedBody::Inline(
                self.store.new_inline_id(),
                cipher.encrypt_inline(&body, self.store.entropy.as_ref()),
            ),
        };
        Ok(Staged { size, digests, body: staged })
    }
}

/// Beginning of a body.
pub(super) enum FirstChunks {
    /// The complete body, which is not longer than the inline limit.
    Complete(Bytes),
    /// The first chunks of a longer body.
    Partial(Vec<Bytes>),
}

/// Joins the chunks of a body. A single chunk is not copied.
fn concat(mut chunks: Vec<Bytes>, length: usize) -> Bytes {
    if chunks.len() <= 1 {
        return chunks.pop().unwrap_or_default();
    }
    let mut body = BytesMut::with_capacity(length);
    for chunk in chunks {
        body.extend_from_slice(&chunk);
    }
    body.freeze()
}
