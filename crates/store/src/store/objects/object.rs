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

use super::current_row::CurrentRow;
use super::versioned_key::VersionedKey;
use crate::base::VolumeClass;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Staged;
use crate::store::UpdateError;
use crate::store::blobs::stage::StagedBody;
use crate::store::buckets::Bucket;
use crate::store::change::Cause;
use crate::store::change::KeyChange;
use crate::store::change::Provenance;
use crate::store::commit::StagedBlobs;

/// Version of an object as it was read.
#[derive(Debug, Clone)]
pub struct Object {
    pub(crate) row: RowKey,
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
pub(crate) struct PendingObject {
    pub(crate) object: records::Object,
    /// All parts of a multipart object, also if the layout contains them in a manifest.
    pub(in crate::store) parts: Vec<PartEntry>,
    /// Inline bodies and manifests.
    pub(in crate::store) inline: Vec<(BlobId, Bytes)>,
    /// Class of the volumes of its content, if it shares that with another version.
    pub(in crate::store) shared_from: Option<VolumeClass>,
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
    /// Returns a version that has neither parts nor inline bodies.
    pub(in crate::store) const fn without_content(object: records::Object) -> Self {
        Self { object, parts: Vec::new(), inline: Vec::new(), shared_from: None }
    }

    /// Returns the blobs that the object references on the volumes.
    pub(crate) fn blobs(&self) -> impl Iterator<Item = BlobId> {
        let whole = if let Layout::Blob(id) = self.object.body.layout { Some(id) } else { None };
        let parts = self
            .parts
            .iter()
            .filter_map(|part| if let PartBody::Blob(id) = part.body { Some(id) } else { None });
        whole.into_iter().chain(parts).filter(|_| self.object.body.is_on_volumes())
    }

    /// Adds the inline bodies, and the references of the row `owner` to the blobs, to a transaction.
    pub(crate) fn write_content(
        &self,
        transaction: &mut Transaction,
        owner: impl Fn() -> RowKey,
        compresses: bool,
    ) {
        self.blobs().for_each(|id| transaction.put_empty(keys::blobref(id, &owner())));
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
        let mut pending = PendingObject { inline, ..PendingObject::without_content(object) };
        let mut staged_blobs = StagedBlobs::new(guard);
        // An `async fn` would also keep `new` and `staged` in the future of every request.
        async move {
            let mut versioned_key = self.versioned_key(bucket, key).await?;
            versioned_key.known_current = known_current;
            let plan = async |mut change: KeyChange<'_>, pending: &mut PendingObject| {
                if let Some(original) = cause.original()
                    && let Some(existing) =
                        Box::pin(self.existing_copy(change.key, original, &pending.object.head)).await?
                {
                    return Ok(CommittedObject::of(change.key, &existing));
                }
                change.write(pending, Provenance::Dated, &check).await?;
                Ok(CommittedObject::of(change.key, &pending.object))
            };
            self.change(versioned_key, Cause::Request(&cause), &mut staged_blobs, &mut pending, plan).await
        }
    }

    /// Replaces the metadata of a version; its content stays the same. Returns `false`
    /// if the version has changed since it was read: nothing was written, and the caller must read it again.
    #[doc(hidden)]
    pub async fn update_object(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        updated: &Object,
        cause: &ChangeOrigin,
    ) -> Result<bool, UpdateError<Infallible>> {
        self.update_if(bucket, key, updated, cause, |_| true).await
    }

    /// The same, but `is_needed` gets the stored version and decides whether it is replaced.
    #[doc(hidden)]
    pub async fn update_if(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        updated: &Object,
        cause: &ChangeOrigin,
        is_needed: impl Fn(&records::Object) -> bool,
    ) -> Result<bool, UpdateError<Infallible>> {
        let plan = async |mut change: KeyChange<'_>, _: &mut ()| {
            let Some(old) = self.reread(updated).await? else { return Ok(false) };
            if is_needed(&old.record) {
                change.update(old, updated.record.clone()).await?;
            }
            Ok(true)
        };
        self.request(bucket, key, cause, &mut (), plan).await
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
        let (from, cause) = (&source.record, new.cause.clone());
        let object = self.object_record(
            new,
            (from.head.size, from.head.etag),
            from.body.checksum.clone(),
            Layout::Empty,
        );
        let Some(mut pending) = self.sharing_content(from, object).await? else {
            return Ok(CopyOutcome::SourceChanged);
        };
        Box::pin(self.store.maintenance().verify_reused(&pending)).await?;
        let plan = async |mut change: KeyChange<'_>, pending: &mut PendingObject| {
            if change.follows_conflict() && self.has_changed(source).await? {
                return Ok(CopyOutcome::SourceChanged);
            }
            change.rows().expect(Expect::Revision(source.row.clone(), source.revision));
            change.write(pending, Provenance::Dated, &check).await?;
            Ok(CopyOutcome::Done(CommittedObject::of(change.key, &pending.object)))
        };
        self.request(bucket, key, &cause, &mut pending, plan).await
    }

    /// Runs the [change](Self::change) of a request that brings no new blob.
    pub(in crate::store) async fn request<D, T, R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        origin: &ChangeOrigin,
        draft: &mut D,
        plan: impl AsyncFnOnce(KeyChange<'_>, &mut D) -> Result<T, UpdateError<R>> + Copy,
    ) -> Result<T, UpdateError<R>> {
        let key = self.versioned_key(bucket, key).await?;
        self.change(key, Cause::Request(origin), &mut StagedBlobs::default(), draft, plan).await
    }

    /// Returns `object` with the content of `source`, or `None` if that was deleted. The source must not be archived.
    pub(in crate::store) async fn sharing_content(
        self,
        source: &records::Object,
        mut object: records::Object,
    ) -> Result<Option<PendingObject>, Error> {
        let Some((layout, parts, inline)) = self.shared_layout(source).await? else { return Ok(None) };
        object.body.layout = layout;
        let shared_from = Some(self.store.volume_class(&source.head.storage_class));
        Ok(Some(PendingObject { object, parts, inline, shared_from }))
    }

    /// Returns the stored form of a version, or `None` if it has changed since it was read.
    pub(in crate::store) async fn reread(self, object: &Object) -> Result<Option<Object>, Error> {
        Ok(self.read_row(object.row.clone()).await?.filter(|now| now.revision == object.revision))
    }

    /// Returns whether a version has changed since it was read.
    pub(in crate::store) async fn has_changed(self, object: &Object) -> Result<bool, Error> {
        Ok(self.reread(object).await?.is_none())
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
}
