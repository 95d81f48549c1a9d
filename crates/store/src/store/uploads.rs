//! Multipart uploads: their parts, and the step that creates an object from them.
//!
//! ```text
//!             create           complete
//!   (none) ──────────▶ open ──────────────▶ ended: completed ──▶ (deleted by the sweep, a day later)
//!                      │  ▲ put_part             ▲ complete again: the same reply
//!                      └──▶ ended: aborted ──▶ (deleted by the sweep, a day later)
//! ```
//!
//! - An open upload has one row, an ended upload has another. One transaction replaces the first with the second.
//! - Every new part requires the row of the open upload, so parts are refused after the upload has ended.
//! - A completion requires that the part rows are unchanged. If a part is replaced in the meantime, the completion starts again.
//! - A completion writes the object's row in the same transaction, so there is no time when only one of the two is visible.
//! - If a part is committed at the same time as a completion or an abort, the sweep finds it through the row of the ended upload.

use super::ChangeOrigin;
use super::CurrentRow;
use super::Error;
use super::Staged;
use super::Store;
use super::UpdateError;
use super::blobs::stage::StagedBody;
use super::buckets::Bucket;
use super::change::KeyChange;
use super::change::Provenance;
use super::commit::CommitOutcome;
use super::commit::StagedBlobs;
use super::commit::bucket_transaction;
use super::objects::object::CommittedObject;
use super::objects::object::NewObject;
use super::objects::object::PendingObject;
use super::upload_parts::composite_of;
use super::upload_parts::split_details;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UploadPage;
use crate::meta::UploadQuery;
use crate::meta::keys;
use crate::meta::records::CreationHeaders;
use crate::meta::records::DetailedEndedUpload;
use crate::meta::records::DetailedPart;
use crate::meta::records::DetailedUpload;
use crate::meta::records::EndedUpload;
use crate::meta::records::ObjectHead;
use crate::meta::records::Part;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::meta::records::Predecessor;
use crate::meta::records::Upload;
use crate::meta::records::UploadOutcome;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;

/// Operations on multipart uploads and their parts.
#[derive(Clone, Copy)]
pub struct UploadTable<'a> {
    pub(in crate::store) store: &'a Store,
}

/// Maximum number of parts of an upload.
pub const PARTS_MAX: usize = 10_000;

/// Result of UploadPart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PutPartOutcome {
    /// The part is durable.
    Done {
        /// Date of the part.
        modified: Timestamp,
    },
    /// The upload never existed, or was completed or aborted.
    NoSuchUpload,
}

/// The object that a completion creates from the parts.
#[derive(Debug, Clone)]
pub struct Completion {
    /// Entity tag of the object.
    pub etag: ETag,
    /// Checksum of the object.
    pub checksum: Option<ObjectChecksum>,
    /// The parts that the client has chosen, in order.
    pub parts: Vec<PartEntry>,
}

/// Result of CompleteMultipartUpload.
#[derive(Debug, Clone)]
pub enum CompleteOutcome {
    /// The object was created.
    Done(CommittedObject),
    /// An earlier completion of the same upload created the object.
    Already(CommittedObject),
    /// The upload never existed, or was aborted.
    NoSuchUpload,
}

impl<'a> UploadTable<'a> {
    /// Starts an upload.
    pub async fn create(
        self,
        bucket: &Bucket,
        upload: &Upload,
    ) -> Result<(), UpdateError<std::convert::Infallible>> {
        self.create_detailed(
            bucket,
            &DetailedUpload { upload: upload.clone(), predecessor: None, headers: Vec::new() },
        )
        .await
    }

    /// The same, and records what the key and the request are at this time.
    #[doc(hidden)]
    pub async fn create_detailed(
        self,
        bucket: &Bucket,
        detailed: &DetailedUpload,
    ) -> Result<(), UpdateError<std::convert::Infallible>> {
        self.store.check_room()?;
        let upload = &detailed.upload;
        let mut transaction = bucket_transaction(bucket.record.id);
        let row = keys::open_upload(bucket.record.id, &upload.key, &upload.id);
        transaction.put(row, detailed);
        self.store.outbox().schedule_abortion(&mut transaction, &bucket.record, upload)?;
        self.store.charges().charge_upload(&mut transaction, (bucket.record.id, upload), None, None).await?;
        transaction.expect_quota(bucket.record.id);
        match self.store.commit_with_blobs(transaction, &mut StagedBlobs::default()).await? {
            CommitOutcome::Committed => Ok(()),
            CommitOutcome::OverQuota => Err(UpdateError::OverQuota),
            CommitOutcome::BucketChanged => Err(UpdateError::NoSuchBucket),
            // Another request has just started the same copy of a replicated object.
            CommitOutcome::Conflict => Err(Error::Overloaded.into()),
        }
    }

    /// Returns an upload if it is open.
    pub async fn get(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<Option<Stored<Upload>>, Error> {
        self.store.metadata.get(&keys::open_upload(bucket, key.as_str(), id)).await
    }

    /// Returns what the key of an open upload was when the upload began, if that is known.
    #[doc(hidden)]
    pub async fn predecessor(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<Option<Predecessor>, Error> {
        Ok(self.detailed(bucket, key, id).await?.and_then(|row| row.record.predecessor))
    }

    /// Returns the headers that have created an open or recently ended upload; `None` if an earlier release has opened it.
    #[doc(hidden)]
    pub async fn creation_headers(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<Option<CreationHeaders>, Error> {
        if let Some(open) = self.detailed(bucket, key, id).await? {
            return Ok(open.record.predecessor.and(Some(open.record.headers)));
        }
        let ended = self.detailed_ended(bucket, key, id).await?;
        // An ended upload without headers may be of an earlier release. A repetition changes nothing, so its own can count.
        Ok(ended.map(|ended| ended.headers).filter(|headers| !headers.is_empty()))
    }

    /// Returns the initiator of an open or recently ended upload.
    #[doc(hidden)]
    pub async fn initiator(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<Option<String>, Error> {
        if let Some(open) = self.get(bucket, key, id).await? {
            return Ok(Some(open.record.initiator_id().to_owned()));
        }
        Ok(self.detailed_ended(bucket, key, id).await?.map(|ended| ended.initiator))
    }

    /// Returns an upload if it has ended recently.
    #[doc(hidden)]
    pub async fn detailed_ended(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<Option<DetailedEndedUpload>, Error> {
        Ok(self
            .store
            .metadata
            .get(&keys::ended_upload(bucket, key.as_str(), id))
            .await?
            .map(|row| row.record))
    }

    async fn detailed(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<Option<Stored<DetailedUpload>>, Error> {
        self.store.metadata.get(&keys::open_upload(bucket, key.as_str(), id)).await
    }

    /// Returns whether an upload was aborted recently.
    #[doc(hidden)]
    pub async fn was_aborted(self, bucket: BucketId, key: &ObjectKey, id: &UploadId) -> Result<bool, Error> {
        let epoch = self.store.read_epoch();
        let ended =
            self.store.metadata.get::<EndedUpload>(&keys::ended_upload(bucket, key.as_str(), id)).await?;
        if ended.is_none_or(|ended| ended.record.outcome != UploadOutcome::Aborted) {
            return Ok(false);
        }
        // Any site can confirm it, because no other one has the open upload.
        self.store.confirm_unchanged(epoch, Some(bucket)).await.map(|()| true)
    }

    /// Stores `staged` as part `number` and replaces any earlier part with this number.
    pub async fn put_part(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
        number: u16,
        staged: Staged,
    ) -> Result<PutPartOutcome, Error> {
        self.put_part_within_quota(bucket, (key, id), number, staged, None).await.map_err(|error| match error
        {
            UpdateError::Store(error) => error,
            _ => Error::unavailable("the part exceeds the quota of its bucket"),
        })
    }

    /// The same, with an error that tells a full quota from a failure. `sent_checksum` is a verified checksum of the client with
    /// another algorithm than that of `staged`.
    #[doc(hidden)]
    pub async fn put_part_within_quota(
        self,
        bucket: BucketId,
        (key, id): (&ObjectKey, &UploadId),
        number: u16,
        staged: Staged,
        sent_checksum: Option<Checksum>,
    ) -> Result<PutPartOutcome, UpdateError<std::convert::Infallible>> {
        let Staged { size, digests, body } = staged;
        let (body, inline, guard) = match body {
            StagedBody::Empty => (PartBody::Empty, None, None),
            StagedBody::Inline(id, bytes) => (PartBody::Inline(id), Some((id, bytes)), None),
            StagedBody::Blob(guard) => (PartBody::Blob(guard.id()), None, Some(guard)),
        };
        let modified = self.store.clock.now();
        let checksum = Some(digests.checksum);
        let mut part = Part { number, size, md5: digests.md5, modified, checksum, body, is_encrypted: false };
        let mut staged_blobs = StagedBlobs::new(guard);
        let row = keys::part(id, number);
        // All parts of an upload change its charge.
        let mut retry = self.store.commit_retry(&keys::upload_charge(bucket, id));
        loop {
            retry.next_attempt().await?;
            let Some(upload) = self.get(bucket, key, id).await? else {
                return Ok(PutPartOutcome::NoSuchUpload);
            };
            part.is_encrypted = upload.record.encryption.is_some();
            let mut transaction = bucket_transaction(bucket);
            transaction
                .expect(Expect::Revision(keys::open_upload(bucket, key.as_str(), id), upload.revision));
            let old = self.store.metadata.get_in::<Part>(Some(bucket), &row).await?;
            transaction.expect_unchanged(row.clone(), old.as_ref().map(|old| old.revision));
            let old = old.map(|old| old.record);
            if let Some(old) = &old {
                self.store.objects().release_part(&mut transaction, &old.body, &row);
            }
            self.store
                .charges()
                .charge_upload(&mut transaction, (bucket, &upload.record), Some(&part), old.as_ref())
                .await?;
            transaction.expect_quota(bucket);
            if let PartBody::Blob(blob) = part.body {
                transaction.put_empty(keys::blobref(blob, &row));
            }
            if let Some((blob, bytes)) = &inline {
                transaction.put_inline(*blob, bytes);
            }
            transaction
                .put(row.clone(), &DetailedPart { part: part.clone(), sent_checksum: sent_checksum.clone() });
            match self.store.commit_with_blobs(transaction, &mut staged_blobs).await? {
                CommitOutcome::Committed => return Ok(PutPartOutcome::Done { modified }),
                // Uploads are deleted with their bucket.
                CommitOutcome::BucketChanged => return Ok(PutPartOutcome::NoSuchUpload),
                CommitOutcome::Conflict => {}
                CommitOutcome::OverQuota => return Err(UpdateError::OverQuota),
            }
        }
    }

    /// Lists a page of the open uploads.
    pub async fn list(self, bucket: BucketId, query: UploadQuery) -> Result<UploadPage, Error> {
        self.store.metadata.list_uploads(bucket, query).await
    }

    /// Creates an object from an upload. `plan` gets the upload with all its parts and chooses those of the
    /// object. `check` gets the current object, as in [`super::ObjectIndex::put_object`].
    #[doc(hidden)]
    pub async fn complete_upload<R>(
        self,
        bucket: &Bucket,
        (key, id): (&ObjectKey, &UploadId),
        cause: &ChangeOrigin,
        plan: impl Fn(&Upload, &[Part]) -> Result<Completion, R>,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CompleteOutcome, UpdateError<R>> {
        let (objects, bucket_id) = (self.store.objects(), bucket.record.id);
        let complete = async |mut change: KeyChange<'_>, (was_charged, is_redundant): &mut (bool, bool)| {
            let Some(Stored { revision, record }) = self.detailed(bucket_id, key, id).await? else {
                return self.earlier_completion(bucket_id, key, id).await;
            };
            let (upload, headers) = (Stored { revision, record: record.upload }, record.headers);
            let (rows, sent) = split_details(self.detailed_part_rows(bucket_id, id).await?);
            let parts: Vec<Part> = rows.iter().map(|(_, row)| row.record.clone()).collect();
            let completion = plan(&upload.record, &parts).map_err(UpdateError::Refused)?;
            let mut pending = self.pending_object(&upload.record, completion);
            if let Some(original) = cause.original()
                && let Some(existing) =
                    Box::pin(objects.existing_copy(change.key, original, &pending.object.head)).await?
            {
                *is_redundant = true;
                return Ok(CompleteOutcome::Done(CommittedObject::of(change.key, &existing)));
            }
            Box::pin(self.store.maintenance().verify_reused(&pending)).await?;
            self.consume_parts(change.rows(), &rows, &pending.parts);
            *was_charged = self.store.charges().discharge_upload(change.rows(), bucket_id, id).await?;
            change.write(&mut pending, Provenance::Dated, &check).await?;
            let committed = CommittedObject::of(change.key, &pending.object);
            let composite = composite_of(&sent, &pending.parts);
            self.end_upload(
                change.rows(),
                bucket_id,
                &upload,
                completed_outcome(&committed),
                headers,
                composite,
            );
            Ok(CompleteOutcome::Done(committed))
        };
        let mut cleanup = (false, false);
        let outcome = objects.request(bucket, key, cause, &mut cleanup, complete).await?;
        let (was_charged, is_redundant) = cleanup;
        if is_redundant {
            self.abort(bucket_id, key, id).await?;
        }
        self.limit_ended_uploads(bucket_id, was_charged).await;
        Ok(outcome)
    }

    /// Trims the rows of ended uploads after every 16th upload that had a charge, on average.
    pub(super) async fn limit_ended_uploads(self, bucket: BucketId, was_charged: bool) {
        if was_charged
            && self.store.new_inline_id().as_bytes()[15].is_multiple_of(16)
            && let Err(error) = Box::pin(self.store.charges().trim_ended_uploads(bucket)).await
        {
            tracing::warn!(%error, "the rows of finished uploads cannot be deleted; the sweep will delete them");
        }
    }

    /// Returns the outcome of a completion if the upload is no longer open.
    async fn earlier_completion<R>(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: &UploadId,
    ) -> Result<CompleteOutcome, UpdateError<R>> {
        let ended =
            self.store.metadata.get::<EndedUpload>(&keys::ended_upload(bucket, key.as_str(), id)).await?;
        self.store.role().check_receipts().await?;
        match ended.map(|ended| ended.record.outcome) {
            Some(UploadOutcome::Completed { etag, size, modified, checksum, version }) => {
                Ok(CompleteOutcome::Already(CommittedObject {
                    etag,
                    modified,
                    size,
                    checksum,
                    version,
                    encryption: None,
                }))
            }
            Some(UploadOutcome::Aborted) | None => Ok(CompleteOutcome::NoSuchUpload),
        }
    }

    /// Replaces the row of the open upload with the row of the ended upload.
    pub(super) fn end_upload(
        self,
        transaction: &mut Transaction,
        bucket: BucketId,
        upload: &Stored<Upload>,
        outcome: UploadOutcome,
        headers: CreationHeaders,
        composite: Option<Checksum>,
    ) {
        let Upload { key, id, .. } = &upload.record;
        let open = keys::open_upload(bucket, key, id);
        transaction.expect(Expect::Revision(open.clone(), upload.revision));
        transaction.delete(open);
        let initiator = upload.record.initiator_id().to_owned();
        let ended = EndedUpload { id: *id, at: self.store.clock.now(), outcome };
        transaction.put(
            keys::ended_upload(bucket, key, id),
            &DetailedEndedUpload { ended, headers, initiator, composite },
        );
    }

    pub(super) fn pending_object(self, upload: &Upload, completion: Completion) -> PendingObject {
        let mut inline = Vec::new();
        let size = completion.parts.iter().map(|part| part.size).sum();
        let layout = self.store.objects().layout_of(&completion.parts, &mut inline);
        let new = NewObject {
            headers: upload.headers.clone(),
            user_metadata: upload.user_metadata.clone(),
            storage_class: upload.storage_class.clone(),
            owner: upload.owner.clone(),
            acl: upload.acl.clone(),
            tags: upload.tags.clone(),
            retention: upload.retention,
            legal_hold: upload.legal_hold,
            encryption: upload.encryption.clone(),
            cause: ChangeOrigin::default(),
            known_current: CurrentRow::default(),
        };
        let object =
            self.store.objects().object_record(new, (size, completion.etag), completion.checksum, layout);
        PendingObject { object, parts: completion.parts, inline, shared_from: None }
    }

    /// Deletes the part rows. The blobs of the chosen parts lose the reference of the part; the object
    /// references them in the same transaction. All other blobs are released.
    pub(super) fn consume_parts(
        self,
        transaction: &mut Transaction,
        rows: &[(RowKey, Stored<Part>)],
        chosen: &[PartEntry],
    ) {
        for (row, part) in rows {
            transaction.expect(Expect::Revision(row.clone(), part.revision));
            transaction.delete(row.clone());
            let is_chosen = chosen.binary_search_by_key(&part.record.number, |entry| entry.number).is_ok();
            match part.record.body {
                PartBody::Blob(blob) if is_chosen => transaction.delete(keys::blobref(blob, row)),
                PartBody::Inline(_) if is_chosen => {}
                _ => self.store.objects().release_part(transaction, &part.record.body, row),
            }
        }
    }

    /// Aborts an upload and frees its parts. Returns `false` if the upload was not open.
    pub async fn abort(self, bucket: BucketId, key: &ObjectKey, id: &UploadId) -> Result<bool, Error> {
        let mut retry = self.store.commit_retry(&keys::open_upload(bucket, key.as_str(), id));
        loop {
            retry.next_attempt().await?;
            let epoch = self.store.read_epoch();
            let Some(Stored { revision, record }) = self.detailed(bucket, key, id).await? else {
                self.store.confirm_unchanged(epoch, Some(bucket)).await?;
                return Ok(false);
            };
            let (upload, headers) = (Stored { revision, record: record.upload }, record.headers);
            let rows = self.part_rows(Some(bucket), id, 0, PARTS_MAX).await?;
            let mut transaction = Transaction::new();
            self.consume_parts(&mut transaction, &rows, &[]);
            self.end_upload(&mut transaction, bucket, &upload, UploadOutcome::Aborted, headers, None);
            let was_charged = self.store.charges().discharge_upload(&mut transaction, bucket, id).await?;
            if self.store.try_commit(transaction).await? {
                self.limit_ended_uploads(bucket, was_charged).await;
                return Ok(true);
            }
        }
    }

    /// Deletes the row `key` of an upload that accepts no more parts, with all its parts. Does nothing if the
    /// row no longer has this revision. Used by the sweep.
    pub async fn forget(self, key: &RowKey, id: UploadId, revision: u64) -> Result<(), Error> {
        let rows = self.part_rows(keys::bucket_of_upload(key), &id, 0, PARTS_MAX).await?;
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Revision(key.clone(), revision));
        self.consume_parts(&mut transaction, &rows, &[]);
        transaction.delete(key.clone());
        if let Some(bucket) = keys::bucket_of_upload(key) {
            self.store.charges().discharge_upload(&mut transaction, bucket, &id).await?;
        }
        // After a conflict, the next pass of the sweep finds the row again.
        self.store.try_commit(transaction).await.map(|_| ())
    }

    /// Deletes the parts that were committed at the same time as an abort, and keeps the row `key` of the ended upload.
    #[doc(hidden)]
    pub async fn release_late_parts(self, key: &RowKey, id: UploadId) -> Result<(), Error> {
        let rows = self.part_rows(keys::bucket_of_upload(key), &id, 0, PARTS_MAX).await?;
        if rows.is_empty() {
            return Ok(());
        }
        let mut transaction = Transaction::new();
        self.consume_parts(&mut transaction, &rows, &[]);
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Deletes the uploads of a deleted bucket that the sweep has not reached yet, so that they do not return with the bucket.
    pub(crate) async fn forget_all(self, bucket: BucketId) -> Result<(), Error> {
        let prefix = keys::open_uploads_of(bucket);
        while let Some((key, upload)) =
            self.store.metadata.scan::<Upload>(prefix.clone(), None, 1).await?.pop()
        {
            self.forget(&key, upload.record.id, upload.revision).await?;
        }
        Ok(())
    }
}

/// Returns the outcome that is stored, so that a repeated completion gets the same reply.
pub(super) fn completed_outcome(committed: &CommittedObject) -> UploadOutcome {
    UploadOutcome::Completed {
        etag: committed.etag,
        size: committed.size,
        modified: committed.modified,
        checksum: committed.checksum.clone(),
        version: committed.version,
    }
}
