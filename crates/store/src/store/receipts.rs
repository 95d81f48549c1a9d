//! Receipts: short-lived records of requests whose effect does not show that they have run.
//!
//! A rename with a client token has one, so that its repetition does nothing. So has the restore of a cold object that is not in
//! an archive, because its content does not move.
//!
//! A receipt is the row of an ended upload whose id is a digest of the request. It therefore moves with its bucket, reaches a
//! standby, and is deleted by the sweep a day after its date. A bucket with a quota keeps a limited number of these rows.
//! Those of restores are exempt: a version has at most one, which is deleted with it.

use sha2::Digest as _;
use sha2::Sha256;

use super::ChangeOrigin;
use super::Error;
use super::Store;
use super::buckets::Bucket;
use super::commit::bucket_transaction;
use super::jobs::event_source::EventSource;
use super::objects::object::CommittedObject;
use super::objects::object::Object;
use super::uploads::completed_outcome;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Archived;
use crate::meta::records::EndedUpload;
use crate::meta::records::ObjectHead;
use crate::meta::records::Restoration;
use crate::meta::records::UploadOutcome;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;
use crate::s3::name::ObjectKey;

/// Object key in the rows of restores. No object has it, and it sorts before all others.
const KEY_OF_RESTORES: &str = "";

/// Returns whether AWS would have to restore an object of this storage class before it can be read.
pub fn is_cold(head: &ObjectHead) -> bool {
    matches!(head.storage_class.as_str(), "GLACIER" | "DEEP_ARCHIVE")
}

/// Name of the receipt of one request.
#[derive(Debug, Clone)]
pub struct Receipt {
    bucket: BucketId,
    id: UploadId,
    row: RowKey,
}

impl Receipt {
    /// Names the receipt of a rename. The same token with another caller or other keys is another request.
    pub fn of_rename(
        bucket: BucketId,
        (from, to): (&ObjectKey, &ObjectKey),
        caller: &str,
        token: &str,
    ) -> Self {
        Self::new(bucket, to.as_str(), &["rename", caller, token, from.as_str()])
    }

    fn of_restore(bucket: BucketId, key: &ObjectKey, head: &ObjectHead) -> Self {
        let content = format!("{} {} {}", head.version, head.etag, head.modified.as_millis());
        Self::new(bucket, KEY_OF_RESTORES, &["restore", key.as_str(), &content])
    }

    /// Returns the key after which the rows of a bucket's ended uploads are not those of restores.
    pub(super) fn end_of_restores(bucket: BucketId) -> RowKey {
        keys::ended_upload(bucket, KEY_OF_RESTORES, &UploadId::from_bytes([u8::MAX; 16]))
    }

    /// Deletes the receipt of the restore of a version that a transaction removes.
    pub(super) fn delete_restore(
        transaction: &mut Transaction,
        bucket: BucketId,
        key: &ObjectKey,
        head: &ObjectHead,
    ) {
        if is_cold(head) {
            transaction.delete(Self::of_restore(bucket, key, head).row);
        }
    }

    fn new(bucket: BucketId, key: &str, request: &[&str]) -> Self {
        let add = |digest: Sha256, field: &&str| {
            digest.chain_update((field.len() as u64).to_be_bytes()).chain_update(field)
        };
        let digest = request.iter().fold(Sha256::new(), add).finalize();
        let id = UploadId::from_bytes(std::array::from_fn(|index| digest[index]));
        Self { bucket, id, row: keys::ended_upload(bucket, key, &id) }
    }

    /// Adds the receipt to the transaction of its request, which fails if another one has written it first.
    pub(super) fn issue(&self, transaction: &mut Transaction, at: Timestamp, committed: &CommittedObject) {
        transaction.expect(Expect::Absent(self.row.clone()));
        transaction
            .put(self.row.clone(), &EndedUpload { id: self.id, at, outcome: completed_outcome(committed) });
    }
}

/// Operations on receipts.
#[derive(Clone, Copy)]
pub struct ReceiptTable<'a> {
    store: &'a Store,
}

impl Store {
    /// Returns the receipts of requests.
    #[doc(hidden)]
    pub const fn receipts(&self) -> ReceiptTable<'_> {
        ReceiptTable { store: self }
    }
}

impl ReceiptTable<'_> {
    /// Returns the version id that a request has written, or `None` if the request has no receipt.
    pub async fn written_version(self, receipt: &Receipt) -> Result<Option<Option<VersionId>>, Error> {
        let epoch = self.store.read_epoch();
        let Some(UploadOutcome::Completed { version, .. }) =
            self.get(receipt).await?.map(|ended| ended.outcome)
        else {
            return Ok(None);
        };
        self.store.confirm_unchanged(epoch, Some(receipt.bucket)).await?;
        self.store.role().check_receipts().await?;
        Ok(Some(version))
    }

    /// Returns the expiry date of the restore of a version that is not in an archive, unless it has passed.
    pub async fn restored_until(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        head: &ObjectHead,
    ) -> Result<Option<Timestamp>, Error> {
        let ended = self.get(&Receipt::of_restore(bucket, key, head)).await?;
        Ok(ended.map(|ended| ended.at).filter(|until| *until > self.store.clock.now()))
    }

    /// Records that a version which is not in an archive is restored until this date, and sends the events of a restore.
    /// `version` is its id in replies. Returns `false` if the bucket or the version has changed.
    pub async fn restore(
        self,
        (bucket, key, version): (&Bucket, &ObjectKey, Option<VersionId>),
        Object { row, revision, record: object }: &Object,
        until: Timestamp,
        cause: &ChangeOrigin,
    ) -> Result<bool, Error> {
        self.store.check_room()?;
        self.store.role().check_primary().await?;
        let (receipt, head) = (Receipt::of_restore(bucket.record.id, key, &object.head), &object.head);
        let mut transaction = bucket_transaction(bucket.record.id);
        transaction.expect(Expect::Revision(row.clone(), *revision));
        let outcome = UploadOutcome::Completed {
            etag: head.etag,
            size: head.size,
            modified: head.modified,
            checksum: None,
            version,
        };
        transaction.put(receipt.row.clone(), &EndedUpload { id: receipt.id, at: until, outcome });
        // The event of a finished restore has the expiry date of an archived object.
        let mut restored = object.clone();
        let archived =
            Archived { id: BlobId::from_bytes([0; 16]), restoration: Some(Restoration::Until(until)) };
        restored.body.archived = Some(Box::new(archived));
        for kind in [EventType::RestorePost, EventType::RestoreCompleted] {
            let (name, content) = (EventName::Typed(kind), Some(&restored));
            let source =
                EventSource { bucket: &bucket.record, key: key.as_str(), name, cause, content, version };
            self.store
                .outbox()
                .events_of(&source)?
                .iter()
                .for_each(|event| transaction.add_detailed_event(event));
        }
        self.store.try_commit(transaction).await
    }

    /// Limits the number of receipts in a bucket with a quota, which does not charge them.
    pub(super) async fn limit(self, bucket: BucketId) {
        let has_quota =
            self.store.buckets().usage(bucket).await.is_ok_and(|usage| usage.quota.bytes.is_some());
        self.store.uploads().limit_ended_uploads(bucket, has_quota).await;
    }

    pub(super) async fn get(self, receipt: &Receipt) -> Result<Option<EndedUpload>, Error> {
        Ok(self.store.metadata.get::<EndedUpload>(&receipt.row).await?.map(|row| row.record))
    }
}
