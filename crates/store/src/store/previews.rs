//! Stored previews: a cache in rows, which no copy of the deployment gets.
//!
//! Invariants:
//! - The id of a preview derives from the row and the content of its version, so only a caller that has read this version finds it.
//!   Changes of objects therefore ignore previews, and [`PreviewStore::sweep`] deletes those that nobody can find any more.
//! - The preview of an encrypted version is encrypted with the data key of that version.
//! - A description, its chunks and the total change in one commit, which requires that the total is unchanged.

use std::time::Duration;

use futures_util::future::join_all;

use super::Error;
use super::Object;
use super::Store;
use super::file_ids::digest;
use crate::crypto;
use crate::crypto::BodyKey;
use crate::crypto::DataKey;
use crate::crypto::Sealing;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::PreviewChunk;
use crate::meta::records::PreviewTotal;
use crate::meta::records::StoredPreview;

/// Size of all previews in bytes: about 100,000 thumbnails of photos. Each replica of the metadata has them.
const TOTAL_BYTES_MAX: u64 = 2 << 30;

/// Largest stored preview in bytes. Other commits wait while it is written.
pub const PREVIEW_BYTES_MAX: usize = 4 << 20;

/// Size of a chunk in bytes: that of the largest inline body.
const CHUNK_BYTES: usize = 64 << 10;

/// Bytes that a description counts for, beside the key of its version.
const DESCRIPTION_BYTES: u64 = 1024;

/// Descriptions that one step of a sweep examines.
const PAGE: usize = 250;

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

/// The result of one step of a sweep.
pub struct SweptPreviews {
    /// Number of deleted previews.
    pub deleted: u64,
    /// The row after which the next step begins, or `None` at the end.
    pub next: Option<RowKey>,
}

impl PreviewSubject<'_> {
    /// Returns the id of the preview.
    pub fn id(&self) -> String {
        digest(&[&hex::encode(self.version.row.bytes()), &fingerprint(&self.version.record), &self.variant])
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
    pub async fn get(self, subject: &PreviewSubject<'_>) -> Result<Option<Vec<u8>>, Error> {
        let row = SystemRow::Preview.key(subject.id());
        let Some(preview) = self.store.metadata.get::<StoredPreview>(&row).await? else { return Ok(None) };
        if preview.record.bytes == 0 {
            return Ok(Some(Vec::new()));
        }
        let mut content = Vec::new();
        for chunk in
            self.store.metadata.get_all::<PreviewChunk>(chunk_rows(&preview.record).collect()).await?
        {
            // A sweep has deleted it meanwhile.
            let Some(chunk) = chunk else { return Ok(None) };
            content.extend(chunk.record.0);
        }
        if crc32fast::hash(&content) != preview.record.checksum {
            tracing::warn!(row = %row.describe(), "a stored preview is damaged, and is made again");
            return Ok(None);
        }
        Ok(match subject.data_key {
            Some(key) => decrypted(content, &key.body_key(&preview.record.salt)),
            None => Some(content),
        })
    }

    /// Stores a preview, at most for `lifetime`. Returns `false` if it is too large, or if there is no room.
    pub async fn put(
        self,
        subject: &PreviewSubject<'_>,
        content: &[u8],
        lifetime: Option<Duration>,
    ) -> Result<bool, Error> {
        if content.len() > PREVIEW_BYTES_MAX || !self.store.parts.has_room_for_rows() {
            return Ok(false);
        }
        let (mut content, mut salt) = (content.to_vec(), [0; 16]);
        self.store.entropy.fill(&mut salt);
        if let Some(key) = subject.data_key.filter(|_| !content.is_empty()) {
            let mut sealing = key.body_key(&salt).sealing();
            sealing.seal(&mut content);
            content.extend(sealing.finish());
        }
        let preview = StoredPreview {
            source: subject.version.row.clone(),
            fingerprint: fingerprint(&subject.version.record),
            bytes: content.len() as u32,
            salt,
            checksum: crc32fast::hash(&content),
            expires: lifetime.map(|lifetime| self.store.now().plus(lifetime)),
        };
        let row = SystemRow::Preview.key(subject.id());
        self.replace(std::slice::from_ref(&row), Some((&row, &preview, &content))).await
    }

    /// Returns the bytes that all previews count for.
    pub async fn bytes(self) -> Result<u64, Error> {
        Ok(self.total().await?.0)
    }

    /// Examines a page of previews. It deletes those that have expired or lost their version, and with `retries_bad_files` the
    /// records of files without a preview. Above 7/8 of the limit, it also deletes one in eight at random: reads leave no trace.
    pub async fn sweep(self, after: Option<RowKey>, retries_bad_files: bool) -> Result<SweptPreviews, Error> {
        match self.sweep_page(after, retries_bad_files).await {
            Err(Error::Metadata(error)) if error.is_undecodable() => {
                tracing::warn!(%error, "all stored previews are deleted, because one of their rows is damaged");
                self.clear().await
            }
            outcome => outcome,
        }
    }

    /// Deletes all previews. The total goes last, so that the next sweep notices an interruption.
    async fn clear(self) -> Result<SweptPreviews, Error> {
        // The damaged description must outlast the chunks, and a request can add chunks meanwhile.
        for kind in
            [SystemRow::PreviewChunk, SystemRow::Preview, SystemRow::PreviewChunk, SystemRow::PreviewTotal]
        {
            while let rows = self.store.metadata.scan::<records::Empty>(kind.row(), None, PAGE).await?
                && !rows.is_empty()
            {
                let mut transaction = Transaction::new();
                rows.into_iter().for_each(|(row, _)| transaction.delete(row));
                self.store.try_commit(transaction).await?;
            }
        }
        Ok(SweptPreviews { deleted: 0, next: None })
    }

    /// Reads versions. One that is damaged or in an unreachable database counts as gone, so that it does not keep the others' previews.
    async fn sources(self, rows: Vec<RowKey>) -> Vec<Option<Stored<records::Object>>> {
        match self.store.metadata.get_all(rows.clone()).await {
            Ok(versions) => versions,
            Err(_) => join_all(rows.iter().map(async |row| self.store.metadata.get(row).await.ok()?)).await,
        }
    }

    async fn sweep_page(
        self,
        after: Option<RowKey>,
        retries_bad_files: bool,
    ) -> Result<SweptPreviews, Error> {
        let (bytes, is_first) = (self.bytes().await?, after.is_none());
        let page = self.store.metadata.scan::<StoredPreview>(SystemRow::Preview.row(), after, PAGE).await?;
        if page.is_empty() {
            return if is_first && bytes > 0 {
                self.clear().await
            } else {
                Ok(SweptPreviews { deleted: 0, next: None })
            };
        }
        let versions =
            self.sources(page.iter().map(|(_, preview)| preview.record.source.clone()).collect()).await;
        let (is_crowded, now) = (bytes > self.bytes_max / 8 * 7, self.store.now());
        let (next, mut lots, mut due) =
            (page.get(PAGE - 1).map(|(row, _)| row.clone()), [0; PAGE], Vec::new());
        self.store.entropy.fill(&mut lots);
        for (((row, preview), version), lot) in page.into_iter().zip(versions).zip(lots) {
            if version.is_none_or(|version| fingerprint(&version.record) != preview.record.fingerprint)
                || preview.record.expires.is_some_and(|expires| expires <= now)
                || retries_bad_files && preview.record.bytes == 0
                || is_crowded && lot < 32
            {
                due.push(row);
            }
        }
        if !due.is_empty() {
            self.replace(&due, None).await?;
        }
        Ok(SweptPreviews { deleted: due.len() as u64, next })
    }

    /// Deletes previews, and adds one with its content. Returns `false` if that would exceed the limit.
    async fn replace(
        self,
        old: &[RowKey],
        new: Option<(&RowKey, &StoredPreview, &[u8])>,
    ) -> Result<bool, Error> {
        let counter = SystemRow::PreviewTotal.row();
        let mut retry = self.store.commit_retry(&counter);
        loop {
            retry.next_attempt().await?;
            let ((mut total, revision), mut transaction) = (self.total().await?, Transaction::new());
            transaction.expect_unchanged(counter.clone(), revision);
            for (row, preview) in
                old.iter().zip(self.store.metadata.get_all::<StoredPreview>(old.to_vec()).await?)
            {
                let Some(preview) = preview else { continue };
                chunk_rows(&preview.record).chain([row.clone()]).for_each(|row| transaction.delete(row));
                total = total.saturating_sub(counted_bytes(&preview.record));
            }
            if let Some((row, preview, content)) = new {
                total += counted_bytes(preview);
                if total > self.bytes_max {
                    return Ok(false);
                }
                transaction.put(row.clone(), preview);
                for (row, chunk) in chunk_rows(preview).zip(content.chunks(CHUNK_BYTES)) {
                    transaction.put(row, &PreviewChunk(chunk.to_vec()));
                }
            }
            transaction.put(counter.clone(), &PreviewTotal(total));
            if self.store.try_commit(transaction).await? {
                return Ok(true);
            }
        }
    }

    async fn total(self) -> Result<(u64, Option<u64>), Error> {
        let row = self.store.metadata.get::<PreviewTotal>(&SystemRow::PreviewTotal.row()).await?;
        Ok(row.map_or((0, None), |row| (row.record.0, Some(row.revision))))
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
    u64::from(preview.bytes) + preview.source.bytes().len() as u64 + DESCRIPTION_BYTES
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
