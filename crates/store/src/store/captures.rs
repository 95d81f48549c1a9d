//! Capture dates of photos and films: a cache in rows, which no copy of the deployment gets.
//!
//! An entry belongs to a content, not to a key, so no change of objects can make it wrong. An entry that is lost, also to a
//! concurrent write of its row, is read from its file again.

use std::collections::BTreeSet;

use super::Error;
use super::Store;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::CaptureShard;
use crate::meta::records::StoredCapture;
use crate::s3::name::BucketName;

/// Bits of the id of a content. JavaScript can represent such numbers.
const ID_BITS: u32 = 52;

/// Rows of a bucket. Together they hold more files than a timeline.
const SHARDS: u16 = 2048;

/// Entries of a row, at up to 22 bytes each. A longer row would lie among the previews, and keep their file from its deletion.
const ENTRIES_MAX: usize = records::PreviewChunk::BYTES_MIN / 23;

/// The stored capture dates of a store.
#[derive(Clone, Copy)]
pub struct CaptureStore<'a> {
    store: &'a Store,
}

/// Returns the id of the content of a version.
pub fn content_id(head: &records::ObjectHead) -> u64 {
    (u128::from_be_bytes(head.etag.md5()) as u64 ^ head.size) % (1 << ID_BITS)
}

const fn shard_of(content: u64) -> u16 {
    (content >> (ID_BITS - SHARDS.ilog2())) as u16
}

fn row_of(bucket: &str, shard: u16) -> RowKey {
    SystemRow::Captures.key(format_args!("{bucket}/{shard:03x}"))
}

impl Store {
    /// Returns the stored capture dates.
    #[doc(hidden)]
    pub const fn captures(&self) -> CaptureStore<'_> {
        CaptureStore { store: self }
    }
}

impl CaptureStore<'_> {
    /// Returns the entries of these contents, together with the others in their rows.
    pub async fn get(
        self,
        bucket: &str,
        contents: impl Iterator<Item = u64>,
    ) -> Result<Vec<StoredCapture>, Error> {
        let shards = BTreeSet::from_iter(contents.map(shard_of));
        if shards.is_empty() {
            return Ok(Vec::new());
        }
        let rows = shards.into_iter().map(|shard| row_of(bucket, shard)).collect();
        match self.store.metadata.get_all::<CaptureShard>(rows).await {
            Err(Error::Metadata(error)) if error.is_undecodable() => {
                tracing::warn!(%error, bucket, "the stored capture dates are deleted, because one of their rows is damaged");
                self.clear(bucket).await.map(|()| Vec::new())
            }
            rows => Ok(rows?.into_iter().flatten().flat_map(|row| row.record.0).collect()),
        }
    }

    /// Adds entries. The rows that get them lose the entries of contents that are not in use.
    pub async fn add(
        self,
        bucket: &str,
        mut entries: Vec<StoredCapture>,
        is_in_use: impl Fn(u64) -> bool,
    ) -> Result<(), Error> {
        if !self.store.parts.has_room_for_caches() {
            return Err(Error::NoSpace);
        }
        let new = BTreeSet::from_iter(entries.iter().map(|entry| entry.content));
        let old = self.get(bucket, new.iter().copied()).await?;
        entries.extend(old.into_iter().filter(|old| !new.contains(&old.content) && is_in_use(old.content)));
        // The sort is stable, so a full row loses its oldest entries.
        entries.sort_by_key(|entry| shard_of(entry.content));
        let mut transaction = Transaction::new();
        for shard in entries.chunk_by(|one, next| shard_of(one.content) == shard_of(next.content)) {
            let record = CaptureShard(shard.iter().take(ENTRIES_MAX).copied().collect());
            transaction.put(row_of(bucket, shard_of(shard[0].content)), &record);
        }
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Deletes the entries of deleted buckets. It reads one row for each bucket that has entries.
    pub async fn sweep(self) -> Result<(), Error> {
        let (prefix, mut after) = (SystemRow::Captures.row(), None);
        while let Some((row, _)) =
            self.store.metadata.scan::<records::Empty>(prefix.clone(), after, 1).await?.pop()
        {
            let name = String::from_utf8_lossy(&row.bytes()[prefix.bytes().len()..]).into_owned();
            after = Some(row);
            if let Some(bucket) = name.split_once('/').and_then(|(bucket, _)| BucketName::new(bucket).ok()) {
                if self.store.buckets().get(&bucket).await?.is_none() {
                    self.clear(bucket.as_str()).await?;
                }
                let last = row_of(bucket.as_str(), SHARDS - 1);
                after = after.filter(|row| row.bytes() > last.bytes()).or(Some(last));
            }
        }
        Ok(())
    }

    async fn clear(self, bucket: &str) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        (0..SHARDS).for_each(|shard| transaction.delete(row_of(bucket, shard)));
        self.store.try_commit(transaction).await.map(drop)
    }
}
