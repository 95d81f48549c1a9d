//! Transactions that put, update and copy objects.

use std::convert::Infallible;

use bytes::Bytes;

use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::Expect;
use crate::meta::ListPage;
use crate::meta::ListQuery;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::ContentHeaders;
use crate::meta::records::Encryption;
use crate::meta::records::Layout;
use crate::meta::records::ObjectBody;
use crate::meta::records::ObjectHead;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::s3::acl::Grant;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::tagging::Tags;
use crate::store::ObjectIndex;
use crate::store::blobs::recode::enqueue_recodes;
use crate::store::folder_marks;

use super::current_row::CurrentRow;
use super::versioned_key::VersionedKey;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Staged;
use crate::store::UpdateError;
use crate::store::blobs::stage::StagedBody;
use crate::store::buckets::Bucket;
use crate::store::commit::CommitOutcome;
use crate::store::commit::StagedBlobs;
use crate::store::commit::bucket_transaction;
use crate::store::commit::versioned_transaction;
use crate::store::jobs::events::ObjectChange;

/// Version of an object as it was read.
#[derive(Debug, Clone)]
pub struct Object {
    pub(in crate::store) row: RowKey,
    /// Number of the commit that wrote the row.
    pub revision: u64,
    /// Metadata of the version.
    pub record: records::Object,
}

/// Metadata of a new object.
#[derive(Debug, Clone, Default)]
pub struct NewObject {
    /// `Content-Type` and the other content headers.
    pub headers: ContentHeaders,
    /// `x-amz-meta-…` headers: names without the prefix, in the order in which they were sent.
    pub user_metadata: Vec<(String, String)>,
    /// `x-amz-storage-class`.
    pub storage_class: String,
    /// Canonical id of the owner.
    pub owner: String,
    /// Access control list. Without one, only the owner has access, which is full control.
    pub acl: Option<Vec<Grant>>,
    /// `x-amz-tagging`.
    pub tags: Tags,
    /// Object lock retention.
    pub retention: Option<Retention>,
    /// Object lock legal hold.
    pub legal_hold: Option<bool>,
    /// Encryption of the content.
    pub encryption: Option<Box<Encryption>>,
    /// The request that writes the object, for event notifications.
    pub cause: ChangeOrigin,
    /// Current object of the key, if the request has read it. The commit finds out whether it is outdated.
    pub known_current: CurrentRow,
}

/// Object that was committed, with the data that the reply needs.
#[derive(Debug, Clone)]
pub struct CommittedObject {
    /// Entity tag.
    pub etag: ETag,
    /// Date of the last modification.
    pub modified: Timestamp,
    /// Length in bytes.
    pub size: u64,
    /// Checksum of the content.
    pub checksum: Option<ObjectChecksum>,
    /// Version id, if the bucket has versioning enabled.
    pub version: Option<VersionId>,
    /// Encryption of the content. `None` if the object comes from an upload that was completed earlier.
    pub encryption: Option<Box<Encryption>>,
}

impl CommittedObject {
    pub(in crate::store) fn of(versioned_key: &VersionedKey<'_>, object: &records::Object) -> Self {
        Self {
            version: versioned_key.public_version(object.head.version),
            etag: object.head.etag,
            modified: object.head.modified,
            size: object.head.size,
            checksum: object.body.checksum.clone(),
            encryption: object.body.encryption.clone(),
        }
    }
}

/// Object row that is ready to be committed, and everything that the same transaction writes.
pub(in crate::store) struct PendingObject {
    pub(in crate::store) object: records::Object,
    /// All parts of a multipart object, also if the layout contains them in a manifest.
    pub(in crate::store) parts: Vec<PartEntry>,
    /// Inline bodies and manifests.
    pub(in crate::store) inline: Vec<(BlobId, Bytes)>,
    pub(in crate::store) cause: ChangeOrigin,
}

/// Result of a copy.
#[derive(Debug, Clone)]
pub enum CopyOutcome {
    /// The destination was written.
    Done(CommittedObject),
    /// The source was overwritten or deleted. The caller must read it again.
    SourceChanged,
}

impl PendingObject {
    /// Returns the blobs that the object references on the volumes.
    pub(in crate::store) fn blobs(&self) -> impl Iterator<Item = BlobId> {
        let whole = if let Layout::Blob(id) = self.object.body.layout { Some(id) } else { None };
        let parts = self
            .parts
            .iter()
            .filter_map(|part| if let PartBody::Blob(id) = part.body { Some(id) } else { None });
        whole.into_iter().chain(parts).filter(|_| self.object.body.is_on_volumes())
    }

    /// Adds the inline bodies, and the references of the row `owner` to the blobs, to a transaction.
    pub(in crate::store) fn write_content(
        &self,
        transaction: &mut Transaction,
        owner: &RowKey,
        compresses: bool,
    ) {
        self.blobs().for_each(|id| transaction.put_empty(keys::blobref(id, owner)));
        for (id, bytes) in &self.inline {
            match compresses && self.object.body.encryption.is_none() {
                true => transaction.put_compressed_inline(*id, bytes),
                false => transaction.put_inline(*id, bytes),
            }
        }
    }
}

impl<'a> ObjectIndex<'a> {
    /// Lists a page of the current objects of a bucket, in the byte order of their keys.
    pub async fn list(self, bucket: BucketId, query: ListQuery) -> Result<ListPage, Error> {
        self.store.metadata.list(bucket, query).await
    }

    /// Makes `staged` the current object of `key`. `check` gets the current object and can refuse. After a
    /// conflict, it is called again with the new state. So the commit only happens on a state that has passed
    /// the check.
    #[doc(hidden)]
    pub fn put_object<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        new: NewObject,
        staged: Staged,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> impl Future<Output = Result<CommittedObject, UpdateError<R>>> {
        let (layout, inline, guard) = match staged.body {
            StagedBody::Empty => (Layout::Empty, Vec::new(), None),
            StagedBody::Inline(id, bytes) => (Layout::Inline(id), vec![(id, bytes)], None),
            StagedBody::Blob(guard) => (Layout::Blob(guard.id()), Vec::new(), Some(guard)),
        };
        let checksum = Some(ObjectChecksum::full_object(staged.digests.checksum));
        let (cause, known_current) = (new.cause.clone(), new.known_current.clone());
        let object =
            self.object_record(new, (staged.size, ETag::plain(staged.digests.md5)), checksum, layout);
        let mut pending = PendingObject { object, parts: Vec::new(), inline, cause };
        let mut staged_blobs = StagedBlobs::new(guard);
        // An `async fn` would also keep `new` and `staged` in the future of every request.
        async move {
            let mut versioned_key = self.versioned_key(bucket, key).await?;
            versioned_key.known_current = known_current;
            let mut retry = self.store.commit_retry(&versioned_key.lock());
            loop {
                retry.next_attempt().await?;
                if let Some(original) = pending.cause.original()
                    && let Some(existing) =
                        Box::pin(self.existing_copy(&versioned_key, original, &pending.object.head)).await?
                {
                    self.store.confirm_unchanged(Some(versioned_key.bucket)).await?;
                    return Ok(CommittedObject::of(&versioned_key, &existing));
                }
                let mut transaction = versioned_transaction(&versioned_key);
                self.put_latest_within_quota(&mut transaction, &versioned_key, &mut pending, &check).await?;
                match self.store.commit_with_blobs(transaction, &mut staged_blobs).await? {
                    CommitOutcome::Committed => {
                        return Ok(CommittedObject::of(&versioned_key, &pending.object));
                    }
                    CommitOutcome::BucketChanged => versioned_key = self.versioned_key(bucket, key).await?,
                    CommitOutcome::Conflict => {}
                    CommitOutcome::OverQuota => return Err(UpdateError::OverQuota),
                }
            }
        }
    }

    /// Replaces the metadata of a version; its content stays the same. Returns `false` if the version has
    /// changed since it was read: nothing was written, and the caller must read it again.
    #[doc(hidden)]
    pub async fn update_object(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        updated: &Object,
        cause: &ChangeOrigin,
    ) -> Result<bool, UpdateError<Infallible>> {
        self.store.check_room()?;
        let versioned_key = self.versioned_key(bucket, key).await?;
        let mut transaction = bucket_transaction(bucket.record.id);
        folder_marks::touch(&mut transaction, &versioned_key);
        if !self.replace_metadata(&mut transaction, &versioned_key, updated, cause).await? {
            return Ok(false);
        }
        match self.store.commit_with_blobs(transaction, &mut StagedBlobs::default()).await? {
            CommitOutcome::Committed => Ok(true),
            CommitOutcome::Conflict => Ok(false),
            CommitOutcome::OverQuota => Err(UpdateError::OverQuota),
            CommitOutcome::BucketChanged => Err(UpdateError::NoSuchBucket),
        }
    }

    /// Adds the new metadata of a version to a transaction. Returns `false` if the version has changed since it was read.
    pub(in crate::store) async fn replace_metadata(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        updated: &Object,
        cause: &ChangeOrigin,
    ) -> Result<bool, Error> {
        transaction.expect(Expect::Revision(updated.row.clone(), updated.revision));
        let Some(old) =
            self.read_row(updated.row.clone()).await?.filter(|old| old.revision == updated.revision)
        else {
            return Ok(false);
        };
        let (id, owner) = (versioned_key.bucket, versioned_key.owner(updated.record.head.version));
        self.store.discharge_version(transaction, (id, || owner.clone()), &old.record).await?;
        self.store.charge_version(transaction, (id, owner), &updated.record).await?;
        let may_grow = old.record.body.tags != updated.record.body.tags
            || old.record.body.acl != updated.record.body.acl;
        if may_grow {
            transaction.expect_quota(id);
        }
        self.store.note_change(transaction, &updated.row);
        let change = (&old.record, &updated.record);
        self.store.trash().keep_metadata(transaction, versioned_key, change, None)?;
        let replicated = self.store.outbox().replicate_change(transaction, versioned_key, cause, change)?;
        transaction.put(updated.row.clone(), replicated.as_ref().unwrap_or(&updated.record));
        self.store.outbox().schedule_lifecycle_task(transaction, versioned_key)?;
        self.store.outbox().schedule_move(transaction, versioned_key, &updated.record);
        if self.store.changes_class(&old.record, &updated.record) {
            let parts = Box::pin(self.part_entries(&old.record.body.layout)).await?.unwrap_or_default();
            enqueue_recodes(transaction, &updated.record, &parts);
        }
        // A copied change can bring only its time.
        if old.record != updated.record {
            self.store.outbox().record_event(
                transaction,
                versioned_key,
                (ObjectChange::MetadataChanged, cause),
                &updated.record,
            )?;
        }
        Ok(true)
    }

    /// Makes the content of `source` the current object of `key` as well. Blobs are shared and not copied, so
    /// this takes the same time at any size. Inline bodies are written again. The source must not be
    /// archived.
    #[doc(hidden)]
    pub async fn copy_object<R>(
        self,
        source: &Object,
        bucket: &Bucket,
        key: &ObjectKey,
        new: NewObject,
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<CopyOutcome, UpdateError<R>> {
        self.store.check_room()?;
        let from = &source.record;
        let Some((layout, parts, inline)) = self.shared_layout(from).await? else {
            return Ok(CopyOutcome::SourceChanged);
        };
        let (checksum, cause) = (from.body.checksum.clone(), new.cause.clone());
        let object = self.object_record(new, (from.head.size, from.head.etag), checksum, layout);
        let mut pending = PendingObject { object, parts, inline, cause };
        let mut versioned_key = self.versioned_key(bucket, key).await?;
        let mut retry = self.store.commit_retry(&versioned_key.lock());
        loop {
            retry.next_attempt().await?;
            let mut transaction = versioned_transaction(&versioned_key);
            transaction.expect(Expect::Revision(source.row.clone(), source.revision));
            if self.store.changes_class(from, &pending.object) {
                enqueue_recodes(&mut transaction, &pending.object, &pending.parts);
            }
            self.put_latest_within_quota(&mut transaction, &versioned_key, &mut pending, &check).await?;
            match self.store.commit_with_blobs(transaction, &mut StagedBlobs::default()).await? {
                CommitOutcome::Committed => {
                    return Ok(CopyOutcome::Done(CommittedObject::of(&versioned_key, &pending.object)));
                }
                CommitOutcome::BucketChanged => versioned_key = self.versioned_key(bucket, key).await?,
                CommitOutcome::Conflict => {}
                CommitOutcome::OverQuota => return Err(UpdateError::OverQuota),
            }
            if self.has_changed(source).await? {
                return Ok(CopyOutcome::SourceChanged);
            }
        }
    }

    /// Returns whether a version has changed since it was read.
    pub(in crate::store) async fn has_changed(self, object: &Object) -> Result<bool, Error> {
        let now = self.store.metadata.get::<records::Object>(&object.row).await?;
        Ok(now.is_none_or(|now| now.revision != object.revision))
    }

    pub(in crate::store) fn object_record(
        self,
        new: NewObject,
        (size, etag): (u64, ETag),
        checksum: Option<ObjectChecksum>,
        layout: Layout,
    ) -> records::Object {
        records::Object {
            head: ObjectHead {
                size,
                etag,
                modified: self.store.clock.now(),
                version: VersionId::NULL,
                is_delete_marker: false,
                storage_class: new.storage_class,
                checksum: checksum.as_ref().map(|checksum| (checksum.checksum.algorithm(), checksum.kind)),
                owner: new.owner,
            },
            body: ObjectBody {
                headers: new.headers,
                user_metadata: new.user_metadata,
                checksum,
                layout,
                acl: new.acl,
                tags: new.tags,
                retention: new.retention,
                legal_hold: new.legal_hold,
                encryption: new.encryption,
                archived: None,
                replication: None,
            },
        }
    }

    /// Adds the rows that make `pending` the latest version of a key to `transaction`, and requires that the
    /// quota of the bucket permits it.
    pub(in crate::store) async fn put_latest_within_quota<R>(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        pending: &mut PendingObject,
        check: &impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<(), UpdateError<R>> {
        self.put_latest(transaction, versioned_key, pending, check).await?;
        transaction.expect_quota(versioned_key.bucket);
        Ok(())
    }

    /// Adds the rows that make `pending` the latest version of a key to `transaction`, without a quota check.
    pub(in crate::store) async fn put_latest<R>(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        pending: &mut PendingObject,
        check: &impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<(), UpdateError<R>> {
        let latest = self.latest(versioned_key).await?;
        let current = latest.as_ref().map(|latest| &latest.record.head).filter(|head| !head.is_delete_marker);
        check(current).map_err(UpdateError::Refused)?;
        if let Some(original) = pending.cause.original().cloned() {
            return Box::pin(self.put_replica(transaction, (versioned_key, latest), pending, &original))
                .await;
        }
        let change = self.demote_latest(transaction, versioned_key, latest, &pending.object.head).await?;
        change.stamp(&mut pending.object.head);
        self.apply_latest_change(transaction, versioned_key, &change).await?;
        // An append or a rename begins with the row of another version, whose copies are not those of the new one.
        pending.object.body.replication = None;
        self.store.outbox().replicate(transaction, versioned_key, &pending.cause, &mut pending.object)?;
        // Write the new references after the old version is released: a copy of an object onto itself
        // references the same blobs again.
        self.write_pending(transaction, versioned_key, pending, versioned_key.current()).await?;
        self.store.outbox().record_event(
            transaction,
            versioned_key,
            (ObjectChange::Written, &pending.cause),
            &pending.object,
        )?;
        Ok(())
    }

    /// Adds the row of a new version, and everything that it references.
    pub(in crate::store) async fn write_pending(
        self,
        transaction: &mut Transaction,
        versioned_key: &VersionedKey<'_>,
        pending: &PendingObject,
        row: RowKey,
    ) -> Result<(), Error> {
        let owner = versioned_key.owner(pending.object.head.version);
        let compresses = !pending.inline.is_empty() && self.store.compresses(versioned_key.bucket())?;
        pending.write_content(transaction, &owner, compresses);
        self.store.outbox().schedule_move(transaction, versioned_key, &pending.object);
        transaction.put(row, &pending.object);
        self.store.charge_version(transaction, (versioned_key.bucket, owner), &pending.object).await
    }
}
