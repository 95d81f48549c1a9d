//! Stored previews: a cache in rows, which no copy of the deployment gets.
//!
//! Invariants:
//! - The id of a preview derives from the row and the content of its version, so only a caller that has read this version finds it.
//!   Changes of objects therefore ignore previews, and [`PreviewStore::sweep`] deletes those that nobody can find any more.
//! - The preview of a folder, its [`excerpt`], has no version. Its reader checks whether it is outdated.
//! - The preview of an encrypted version is encrypted with the data key of that version.
//! - A description, its chunks and the total change in one commit, which requires that the total is unchanged.
//! - A sweep deletes or replaces only the preview that it has examined, never one that a request has stored since.

pub mod excerpt;
mod sweep;

use std::time::Duration;

use super::Error;
use super::Object;
use super::Store;
use super::file_ids::digest;
use super::file_ids::key_id;
use crate::base::BucketId;
use crate::crypto;
use crate::crypto::BodyKey;
use crate::crypto::DataKey;
use crate::crypto::Sealing;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::PreviewChunk;
use crate::meta::records::PreviewTotal;
use crate::meta::records::StoredPreview;
use crate::meta::transfer::RawBytes;

/// Size of all previews in bytes: about 100,000 thumbnails of photos. Each replica of the metadata has them.
const TOTAL_BYTES_MAX: u64 = 2 << 30;

/// Largest stored preview in bytes. Other commits wait while it is written.
pub const PREVIEW_BYTES_MAX: usize = 4 << 20;

/// Size of a chunk in bytes: that of the largest inline body.
const CHUNK_BYTES: usize = 64 << 10;

/// Bytes that a description counts for, beside the key of its version.
const DESCRIPTION_BYTES: u64 = 1024;

/// The previews of a store.
#[derive(Clone, Copy)]
pub struct PreviewStore<'a> {
    store: &'a Store,
    bytes_max: u64,
}

/// A version, and one of the previews that it can have.
pub struct PreviewSubject<'a> {
    pub version: &'a Object,
    pub data_key: Option<&'a DataKey>,
    /// Tells the previews of a version apart.
    pub variant: String,
}

/// The identity of a stored preview.
pub struct PreviewName<'a> {
    row: RowKey,
    source: RowKey,
    fingerprint: String,
    data_key: Option<&'a DataKey>,
}

/// A row whose preview is deleted or replaced.
struct OldPreview {
    row: RowKey,
    /// The salt of the preview that was examined; `None` for whichever the row has.
    salt: Option<[u8; 16]>,
}

impl PreviewSubject<'_> {
    /// Returns the id of the preview.
    pub fn id(&self) -> String {
        digest(&[&hex::encode(self.version.row.bytes()), &fingerprint(&self.version.record), &self.variant])
    }
}

impl PreviewName<'_> {
    /// Returns the name of the preview of a folder.
    pub fn of_folder(bucket: BucketId, folder: &str) -> Self {
        let row = SystemRow::Preview.key(key_id(bucket, folder));
        Self { row, source: keys::current(bucket, folder), fingerprint: String::new(), data_key: None }
    }
}

impl<'a> From<&PreviewSubject<'a>> for PreviewName<'a> {
    fn from(subject: &PreviewSubject<'a>) -> Self {
        Self {
            row: SystemRow::Preview.key(subject.id()),
            source: subject.version.row.clone(),
            fingerprint: fingerprint(&subject.version.record),
            data_key: subject.data_key,
        }
    }
}

impl Store {
    /// Returns the stored previews.
    #[doc(hidden)]
    pub const fn previews(&self) -> PreviewStore<'_> {
        PreviewStore { store: self, bytes_max: TOTAL_BYTES_MAX }
    }
}

impl PreviewStore<'_> {
    /// Returns the same previews with another limit for their size.
    #[cfg(any(test, feature = "testing"))]
    #[must_use]
    pub const fn limited_to(self, bytes_max: u64) -> Self {
        Self { bytes_max, ..self }
    }

    /// Returns a preview, if it is stored and intact. An empty one means that the file has none.
    pub async fn get<'k>(self, name: impl Into<PreviewName<'k>>) -> Result<Option<Vec<u8>>, Error> {
        let PreviewName { row, data_key, .. } = name.into();
        let mut unreadable = None;
        // If a preview is replaced while it is read, its chunks are gone, and the row has another salt.
        while let Some(Stored { record: preview, .. }) =
            self.store.metadata.get::<StoredPreview>(&row).await?
            && unreadable.replace(preview.salt) != Some(preview.salt)
        {
            if preview.bytes == 0 {
                return Ok(Some(Vec::new()));
            }
            if let Some(content) = self.content(&preview).await? {
                return Ok(match data_key {
                    Some(key) => decrypted(content, &key.body_key(&preview.salt)),
                    None => Some(content),
                });
            }
        }
        Ok(None)
    }

    /// Returns the stored bytes of a preview, if they are intact.
    async fn content(self, preview: &StoredPreview) -> Result<Option<Vec<u8>>, Error> {
        let mut content = Vec::new();
        for row in chunk_rows(preview) {
            // A sweep has deleted it meanwhile.
            let Some(chunk) = self.store.metadata.get::<PreviewChunk>(&row).await? else { return Ok(None) };
            content.extend_from_slice(&chunk.record.0.0);
        }
        content.truncate(preview.bytes as usize);
        if crc32fast::hash(&content) != preview.checksum {
            tracing::warn!(file = %preview.source.describe(), "a stored preview is damaged, and is made again");
            return Ok(None);
        }
        Ok(Some(content))
    }

    /// Stores a preview, at most for `lifetime`. Returns `false` if it is too large, or if there is no room.
    pub async fn put<'k>(
        self,
        name: impl Into<PreviewName<'k>>,
        content: &[u8],
        lifetime: Option<Duration>,
    ) -> Result<bool, Error> {
        self.put_over(None, name.into(), content, lifetime).await
    }

    /// With `examined`, this also returns `false` if the row no longer has the preview with that salt.
    async fn put_over(
        self,
        examined: Option<[u8; 16]>,
        PreviewName { row, source, fingerprint, data_key }: PreviewName<'_>,
        content: &[u8],
        lifetime: Option<Duration>,
    ) -> Result<bool, Error> {
        if content.len() > PREVIEW_BYTES_MAX || !self.store.parts.has_room_for_caches() {
            return Ok(false);
        }
        let (mut content, mut salt) = (content.to_vec(), [0; 16]);
        self.store.entropy.fill(&mut salt);
        if let Some(key) = data_key.filter(|_| !content.is_empty()) {
            let mut sealing = key.body_key(&salt).sealing();
            sealing.seal(&mut content);
            content.extend(sealing.finish());
        }
        let preview = StoredPreview {
            source,
            fingerprint,
            bytes: content.len() as u32,
            salt,
            checksum: crc32fast::hash(&content),
            expires: lifetime.map(|lifetime| self.store.now().plus(lifetime)),
        };
        let old = OldPreview { row: row.clone(), salt: examined };
        self.replace(&[old], Some((&row, &preview, &content))).await
    }

    /// Returns the bytes that all previews count for.
    pub async fn bytes(self) -> Result<u64, Error> {
        Ok(self.total().await?.0.stored)
    }

    /// Deletes previews, and adds one with its content. Returns `false` if that would exceed the limit, or replace a newer one.
    async fn replace(
        self,
        old: &[OldPreview],
        new: Option<(&RowKey, &StoredPreview, &[u8])>,
    ) -> Result<bool, Error> {
        let counter = SystemRow::PreviewTotal.row();
        let mut retry = self.store.commit_retry(&counter);
        loop {
            retry.next_attempt().await?;
            let ((mut total, revision), mut transaction) = (self.total().await?, Transaction::new());
            transaction.expect_unchanged(counter.clone(), revision);
            let rows = old.iter().map(|old| old.row.clone()).collect();
            for (old, preview) in old.iter().zip(self.store.metadata.get_all::<StoredPreview>(rows).await?) {
                let is_examined = old.salt.is_none() || old.salt == preview.as_ref().map(|it| it.record.salt);
                if !is_examined && new.is_some() {
                    return Ok(false);
                }
                let Some(preview) = preview.filter(|_| is_examined) else { continue };
                chunk_rows(&preview.record).chain([old.row.clone()]).for_each(|row| transaction.delete(row));
                total.stored = total.stored.saturating_sub(counted_bytes(&preview.record));
                total.deleted += counted_bytes(&preview.record);
            }
            if let Some((row, preview, content)) = new {
                total.stored += counted_bytes(preview);
                if total.stored > self.bytes_max {
                    return Ok(false);
                }
                transaction.put(row.clone(), preview);
                for (row, chunk) in chunk_rows(preview).zip(content.chunks(CHUNK_BYTES)) {
                    let mut chunk = chunk.to_vec();
                    chunk.resize(chunk.len().max(PreviewChunk::BYTES_MIN), 0);
                    transaction.put(row, &PreviewChunk(RawBytes(chunk.into())));
                }
            }
            transaction.put(counter.clone(), &total);
            if self.store.try_commit(transaction).await? {
                return Ok(true);
            }
        }
    }

    async fn total(self) -> Result<(PreviewTotal, Option<u64>), Error> {
        let row = self.store.metadata.get::<PreviewTotal>(&SystemRow::PreviewTotal.row()).await?;
        Ok(row.map(|row| (row.record, Some(row.revision))).unwrap_or_default())
    }
}

/// Returns a digest that changes with the content of a version, and when it is encrypted.
fn fingerprint(records::Object { head, body }: &records::Object) -> String {
    digest(&[&format!(
        "{} {} {} {}",
        head.etag,
        head.size,
        head.modified.as_millis(),
        body.encryption.is_some()
    )])
}

/// Returns the keys of the chunks. They have the random salt, so a reader never joins the chunks of two previews.
fn chunk_rows(preview: &StoredPreview) -> impl Iterator<Item = RowKey> {
    (0..(preview.bytes as usize).div_ceil(CHUNK_BYTES))
        .map(|index| SystemRow::PreviewChunk.key(format_args!("{}/{index:02x}", hex::encode(preview.salt))))
}

fn counted_bytes(preview: &StoredPreview) -> u64 {
    let last = preview.bytes as usize % CHUNK_BYTES;
    let padding = if last == 0 { 0 } else { PreviewChunk::BYTES_MIN.saturating_sub(last) };
    u64::from(preview.bytes) + (padding + preview.source.bytes().len()) as u64 + DESCRIPTION_BYTES
}

fn decrypted(mut content: Vec<u8>, key: &BodyKey) -> Option<Vec<u8>> {
    let size = crypto::opened_bytes(content.len() as u64);
    // One window covers the largest preview.
    let (window, tags) = (crypto::windows(size, 0..size).next()?, content.split_off(size as usize));
    for (index, segment) in content.chunks_mut(Sealing::SEGMENT_BYTES).enumerate() {
        window.open(key, &tags, (index * Sealing::SEGMENT_BYTES) as u64, segment).ok()?;
    }
    Some(content)
}
