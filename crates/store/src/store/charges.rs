//! Charges: what counts against a quota besides the content of objects.
//!
//! In a bucket with a quota on bytes, each open upload has a charge, and so has each version with large metadata or
//! with many small parts. A charge is a row with its amount. One transaction changes the row and the usage of the bucket,
//! so the usage is always the size of all versions plus all charges, whatever quota the bucket has later.

use super::Error;
use super::Store;
use crate::base::BucketId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::ContentHeaders;
use crate::meta::records::Encryption;
use crate::meta::records::EndedUpload;
use crate::meta::records::KeyHolder;
use crate::meta::records::Part;
use crate::meta::records::Quota;
use crate::meta::records::QuotaCharge;
use crate::meta::records::Upload;
use crate::s3::acl::Grant;
use crate::store::authors::client_metadata;

use super::receipts::Receipt;
use super::uploads::PARTS_MAX;

/// Size of metadata that costs nothing, because the limit on objects bounds it.
const FREE_METADATA_BYTES: u64 = 1024;

/// Least size for which a part after the first counts.
const PART_BYTES_MIN: u64 = 256;

/// Size for which a grant of an access control list counts.
const GRANT_BYTES: usize = 80;

/// Rows of ended uploads that a bucket with a quota keeps, and rows that are read at once.
const ENDED_UPLOADS_MAX: usize = 1000;

/// Returns the bytes for which metadata counts.
fn metadata_bytes(
    headers: &ContentHeaders,
    [metadata, tags]: [&[(String, String)]; 2],
    acl: Option<&[Grant]>,
    encryption: Option<&Encryption>,
) -> u64 {
    let pairs =
        client_metadata(metadata).chain(tags).map(|(name, value)| name.len() + value.len()).sum::<usize>();
    let key = match encryption.map(|encryption| &encryption.holder) {
        Some(KeyHolder::KeyService { key_id, context, .. }) => key_id.len() + context.len(),
        _ => 0,
    };
    let bytes = (headers.bytes() + pairs + key + acl.map_or(0, <[Grant]>::len) * GRANT_BYTES) as u64;
    if bytes > FREE_METADATA_BYTES { bytes } else { 0 }
}

/// Returns the bytes for which parts count.
fn parts_bytes(count: u64, size: u64) -> u64 {
    size.max(count.saturating_sub(1) * PART_BYTES_MIN)
}

/// Returns the bytes for which a version counts in addition to its size.
pub(super) fn version_bytes(records::Object { head, body }: &records::Object) -> u64 {
    let parts = parts_bytes(body.layout.parts_count().unwrap_or(0) as u64, head.size) - head.size;
    parts
        + metadata_bytes(
            &body.headers,
            [&body.user_metadata, &body.tags],
            body.acl.as_deref(),
            body.encryption.as_deref(),
        )
}

/// Returns the charge of an upload with these parts. An upload without parts counts too, so their number has a limit.
fn upload_charge(upload: &Upload, quota: Option<u64>, parts: u64, part_bytes: u64) -> QuotaCharge {
    let metadata = metadata_bytes(
        &upload.headers,
        [&upload.user_metadata, &upload.tags],
        upload.acl.as_deref(),
        upload.encryption.as_deref(),
    );
    let least = (quota.unwrap_or(u64::MAX) / Quota::OBJECTS_MIN).clamp(1, Quota::BYTES_PER_OBJECT);
    QuotaCharge { bytes: least.max(metadata + parts_bytes(parts, part_bytes)), parts, part_bytes }
}

/// Replaces the charge in a row, and changes the usage by the difference.
fn replace(transaction: &mut Transaction, bucket: BucketId, row: RowKey, old: u64, new: Option<QuotaCharge>) {
    transaction.count(bucket, UsageDelta::new(0, new.map_or(0, |new| new.bytes as i64) - old as i64));
    match new {
        Some(new) => transaction.put(row, &new),
        None => transaction.delete(row),
    }
}

/// Operations on charges.
#[derive(Clone, Copy)]
pub struct Charges<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Returns the operations on charges.
    #[doc(hidden)]
    pub const fn charges(&self) -> Charges<'_> {
        Charges { store: self }
    }
}

impl Charges<'_> {
    async fn byte_quota(self, bucket: BucketId) -> Result<Option<u64>, Error> {
        Ok(self.store.buckets().usage(bucket).await?.quota.bytes)
    }

    /// Charges a new version. `owner` is the key by which blobs reference it.
    pub(super) async fn charge_version(
        self,
        transaction: &mut Transaction,
        (bucket, owner): (BucketId, impl FnOnce() -> RowKey),
        version: &records::Object,
    ) -> Result<(), Error> {
        let bytes = version_bytes(version);
        // The reads are rare, and their futures would enlarge that of every request.
        if bytes > 0 && Box::pin(self.byte_quota(bucket)).await?.is_some() {
            let charge = QuotaCharge { bytes, ..QuotaCharge::default() };
            replace(transaction, bucket, keys::version_charge(bucket, &owner()), 0, Some(charge));
        }
        Ok(())
    }

    /// Removes the charge of a version. The transaction must expect the revision of this version.
    pub(super) async fn discharge_version(
        self,
        transaction: &mut Transaction,
        (bucket, owner): (BucketId, impl FnOnce() -> RowKey),
        version: &records::Object,
    ) -> Result<(), Error> {
        if version_bytes(version) == 0 {
            return Ok(());
        }
        let row = keys::version_charge(bucket, &owner());
        if let Some(old) = Box::pin(self.store.metadata.get::<QuotaCharge>(&row)).await? {
            replace(transaction, bucket, row, old.record.bytes, None);
        }
        Ok(())
    }

    /// Charges an open upload, whose part `added` replaces `removed`.
    pub(super) async fn charge_upload(
        self,
        transaction: &mut Transaction,
        (bucket, upload): (BucketId, &Upload),
        added: Option<&Part>,
        removed: Option<&Part>,
    ) -> Result<(), Error> {
        let row = keys::upload_charge(bucket, &upload.id);
        let (old, quota) =
            (self.store.metadata.get::<QuotaCharge>(&row).await?, self.byte_quota(bucket).await?);
        let (count, bytes) = match &old {
            Some(old) => (old.record.parts, old.record.part_bytes),
            None if quota.is_none() => return Ok(()),
            None => {
                let parts = self.store.uploads().part_rows(Some(bucket), &upload.id, 0, PARTS_MAX).await?;
                (parts.len() as u64, parts.iter().map(|(_, part)| part.record.size).sum())
            }
        };
        let size = |part: Option<&Part>| part.map_or(0, |part| part.size);
        let count = (count + u64::from(added.is_some())).saturating_sub(removed.is_some().into());
        let new = upload_charge(upload, quota, count, (bytes + size(added)).saturating_sub(size(removed)));
        transaction.expect_unchanged(row.clone(), old.as_ref().map(|old| old.revision));
        replace(transaction, bucket, row, old.map_or(0, |old| old.record.bytes), Some(new));
        Ok(())
    }

    /// Removes the charge of an upload. Its bucket may have been deleted. Returns whether it had one.
    pub(super) async fn discharge_upload(
        self,
        transaction: &mut Transaction,
        bucket: BucketId,
        upload: &crate::base::UploadId,
    ) -> Result<bool, Error> {
        let row = keys::upload_charge(bucket, upload);
        let old = self.store.metadata.get::<QuotaCharge>(&row).await?;
        transaction.expect_unchanged(row.clone(), old.as_ref().map(|old| old.revision));
        let Some(old) = old else { return Ok(false) };
        if self.store.metadata.usage(bucket).await?.is_some() {
            transaction.expect(Expect::BucketExists(bucket));
            replace(transaction, bucket, row, old.record.bytes, None);
        } else {
            transaction.delete(row);
        }
        Ok(true)
    }

    /// Charges the open uploads of a bucket that has got a quota. An upload that changes meanwhile charges itself.
    pub async fn charge_open_uploads(self, bucket: BucketId) -> Result<(), Error> {
        let mut after = None;
        loop {
            let rows = self
                .store
                .metadata
                .scan::<Upload>(keys::open_uploads(bucket), after, ENDED_UPLOADS_MAX)
                .await?;
            after = rows.get(ENDED_UPLOADS_MAX - 1).map(|(row, _)| row.clone());
            for (row, upload) in rows {
                let mut transaction = super::commit::bucket_transaction(bucket);
                transaction.expect(Expect::Revision(row, upload.revision));
                self.charge_upload(&mut transaction, (bucket, &upload.record), None, None).await?;
                self.store.try_commit(transaction).await?;
            }
            if after.is_none() {
                return Ok(());
            }
        }
    }

    /// Deletes the oldest rows of ended uploads if a bucket has too many. They are not charged, and the sweep comes late.
    pub(super) async fn trim_ended_uploads(self, bucket: BucketId) -> Result<(), Error> {
        let prefix = keys::ended_uploads_of(bucket);
        let mut rows: Vec<(RowKey, Stored<EndedUpload>)> = self
            .store
            .metadata
            .scan(prefix, Some(Receipt::end_of_restores(bucket)), ENDED_UPLOADS_MAX * 5 / 4)
            .await?;
        rows.sort_by_key(|(_, ended)| std::cmp::Reverse(ended.record.at));
        for (row, ended) in rows.iter().skip(ENDED_UPLOADS_MAX) {
            self.store.uploads().forget(row, ended.record.id, ended.revision).await?;
        }
        Ok(())
    }
}
