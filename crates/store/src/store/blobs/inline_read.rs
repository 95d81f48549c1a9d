//! Reads of bodies that are stored with their metadata.

use std::ops::Range;

use bytes::Bytes;

use super::encryption;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::crypto::DataKey;
use crate::resources::read_cache::PIECE_BYTES;
use crate::store::BlobStore;
use crate::store::Error;
use crate::store::OpenError;

impl BlobStore<'_> {
    /// Returns a complete inline body, as it is stored.
    async fn inline_body(self, bucket: Option<BucketId>, id: BlobId) -> Result<Bytes, OpenError> {
        let cache = &self.store.transfers.read_cache;
        if let Some(bytes) = cache.get(id, &(0..PIECE_BYTES), PIECE_BYTES) {
            return Ok(bytes);
        }
        let bytes = self.store.metadata.inline(bucket, id).await?.ok_or(OpenError::Changed)?;
        if cache.record(id, 0) {
            cache.insert(id, 0, &bytes);
        }
        Ok(bytes)
    }

    /// Reads a range of an inline body. `size` is the length of the complete body before encryption.
    pub(super) async fn read_inline(
        self,
        (bucket, id): (Option<BucketId>, BlobId),
        size: u64,
        range: &Range<u64>,
        data_key: Option<&DataKey>,
    ) -> Result<Bytes, OpenError> {
        let bytes = self.inline_body(bucket, id).await?;
        if let Some(data_key) = data_key {
            return Ok(encryption::decrypt_inline((id, &bytes), data_key, size, range.clone())?);
        }
        let (start, end) = (range.start as usize, range.end as usize);
        if end > bytes.len() {
            let reason = "an inline body is shorter than its row says".to_owned();
            return Err(OpenError::Store(Error::Damaged { blob: id, reason }));
        }
        Ok(bytes.slice(start..end))
    }
}
