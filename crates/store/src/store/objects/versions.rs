//! Reads and deletes the versions of a key. [`crate::store::change`] decides which rows they have.

use super::object::Object;
use super::versioned_key::VersionedKey;
use crate::base::BucketId;
use crate::base::VersionId;
use crate::meta::ListVersionsQuery;
use crate::meta::RowKey;
use crate::meta::VersionPage;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Layout;
use crate::meta::records::ObjectBody;
use crate::meta::records::ObjectHead;
use crate::s3::etag::ETag;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::ObjectIndex;
use crate::store::UpdateError;
use crate::store::buckets::Bucket;
use crate::store::change::KeyChange;

/// Number of versions that a search reads at a time.
const VERSIONS_PER_PAGE: usize = 1000;

/// Result of a delete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeleteOutcome {
    /// `true` if an object or a version was deleted.
    pub existed: bool,
    /// The version that was deleted permanently, or the delete marker that was created.
    pub version: Option<VersionId>,
    /// `true` if `version` is a delete marker.
    pub is_delete_marker: bool,
}

impl<'a> ObjectIndex<'a> {
    /// Returns the current object of `key`.
    pub async fn get(self, bucket: BucketId, key: &ObjectKey) -> Result<Option<Object>, Error> {
        self.read_row(keys::current(bucket, key.as_str())).await
    }

    /// Returns the delete marker that is the latest version of `key`.
    pub async fn delete_marker(self, bucket: BucketId, key: &ObjectKey) -> Result<Option<Object>, Error> {
        self.read_row(keys::delete_marker(bucket, key.as_str())).await
    }

    /// Returns a version of a key, which can be the latest version and can be a delete marker.
    pub async fn version(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        mut id: VersionId,
    ) -> Result<Option<Object>, Error> {
        if id.needs_position() {
            // Boxed, because its future would enlarge that of every request.
            match Box::pin(self.imported(bucket, key, id)).await? {
                Some(found) => id = found,
                None => return Ok(None),
            }
        }
        let places = [keys::current(bucket, key.as_str()), keys::delete_marker(bucket, key.as_str())];
        let mut before = None;
        loop {
            let [current, marker] = places.clone();
            let latest = match self.read_row(current).await? {
                Some(current) => Some(current),
                None => self.read_row(marker).await?,
            };
            let revision = latest.as_ref().map(|latest| latest.revision);
            if latest.as_ref().is_some_and(|latest| latest.record.head.version.is_same(id)) {
                return Ok(latest);
            }
            if let Some(version) = self.read_row(keys::version(bucket, key.as_str(), id)).await? {
                return Ok(Some(version));
            }
            // The version may have moved between the two rows after the first read. It has not if the latest
            // version is still the same.
            if before == Some(revision) {
                return Ok(None);
            }
            before = Some(revision);
        }
    }

    /// Returns the complete id of an imported version that a client has named by its UUID. This reads the heads of
    /// the newer versions of the key: another row for each version would have to be kept for ever, and few keys have many versions.
    async fn imported(
        self,
        bucket: BucketId,
        key: &ObjectKey,
        id: VersionId,
    ) -> Result<Option<VersionId>, Error> {
        let (key, mut version_marker) = (key.as_str().to_owned(), Some(VersionId::LAST));
        loop {
            let query = ListVersionsQuery {
                prefix: key.clone(),
                key_marker: Some(key.clone()),
                version_marker,
                limit: VERSIONS_PER_PAGE,
                ..ListVersionsQuery::default()
            };
            let page = self.store.metadata.list_versions(bucket, query).await?;
            let mut last = None;
            for head in page.items.into_iter().map_while(|item| item.into_head_of(&key)) {
                if head.version.uuid() == id.uuid() {
                    return Ok(Some(head.version));
                }
                last = Some(head.version);
            }
            match last.filter(|_| page.truncated) {
                Some(last) => version_marker = Some(last),
                None => return Ok(None),
            }
        }
    }

    /// Lists a page of all versions in a bucket, by key and then newest first.
    pub async fn list_versions(
        self,
        bucket: BucketId,
        mut query: ListVersionsQuery,
    ) -> Result<VersionPage, Error> {
        let marker = query.version_marker.filter(VersionId::needs_position);
        if let (Some(marker), Some(Ok(key))) = (marker, query.key_marker.as_deref().map(ObjectKey::new)) {
            // All versions of the key are listed again if this one no longer exists, so that the listing omits none.
            query.version_marker = self.imported(bucket, &key, marker).await?.or(Some(VersionId::LAST));
        }
        self.store.metadata.list_versions(bucket, query).await
    }

    /// Returns all versions of a key, with the current object first.
    pub(crate) async fn all_versions(self, bucket: BucketId, key: &str) -> Result<Vec<Object>, Error> {
        let mut versions = Vec::from_iter(self.read_row(keys::current(bucket, key)).await?);
        let mut after = None;
        loop {
            let rows =
                self.store.metadata.scan(keys::versions_of(bucket, key), after, VERSIONS_PER_PAGE).await?;
            after = rows.get(VERSIONS_PER_PAGE - 1).map(|(row, _)| row.clone());
            versions.extend(rows.into_iter().map(|(row, found)| Object {
                row,
                revision: found.revision,
                record: found.record,
            }));
            if after.is_none() {
                return Ok(versions);
            }
        }
    }

    pub(crate) async fn read_row(self, row: RowKey) -> Result<Option<Object>, Error> {
        let found = self.store.metadata.get::<records::Object>(&row).await?;
        Ok(found.map(|found| Object { row, revision: found.revision, record: found.record }))
    }

    /// Returns the latest version, which can be a delete marker.
    pub(in crate::store) async fn latest(
        self,
        versioned_key: &VersionedKey<'_>,
    ) -> Result<Option<Object>, Error> {
        let current =
            match versioned_key.known_current.take(self.store, versioned_key.bucket, versioned_key.key) {
                Some(current) => current,
                None => self.read_row(versioned_key.current()).await?,
            };
        match versioned_key.versioning {
            Versioning::Enabled | Versioning::Suspended if current.is_none() => {
                self.read_row(versioned_key.delete_marker()).await
            }
            _ => Ok(current),
        }
    }

    /// Returns the key of a write with the current row of its bucket. `bucket` can be older, if a long
    /// request read it at its start.
    pub(in crate::store) fn versioned_key<'k, R>(
        self,
        bucket: &Bucket,
        key: &'k ObjectKey,
    ) -> impl Future<Output = Result<VersionedKey<'k>, UpdateError<R>>> {
        self.key_in(&bucket.record, key)
    }

    /// The same for the record of a bucket.
    pub(in crate::store) async fn key_in<'k, R>(
        self,
        bucket: &records::Bucket,
        key: &'k ObjectKey,
    ) -> Result<VersionedKey<'k>, UpdateError<R>> {
        let row = self.store.buckets().get_by_name(&bucket.name).await?;
        // A new bucket with the same name is not the bucket of the caller.
        let row = row.filter(|row| row.record.id == bucket.id).ok_or(UpdateError::NoSuchBucket)?;
        Ok(VersionedKey::new(row, key)?)
    }

    /// Deletes the current object of a key. Without versioning it is deleted permanently, otherwise a delete
    /// marker of `owner` becomes the latest version. `check` gets the current object and can refuse.
    #[doc(hidden)]
    pub async fn delete_object<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (owner, cause): (&str, &ChangeOrigin),
        check: impl Fn(Option<&ObjectHead>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        let plan = async |mut change: KeyChange<'_>, _: &mut ()| {
            let latest = change.latest().await?;
            let current =
                latest.as_ref().map(|latest| &latest.record.head).filter(|head| !head.is_delete_marker);
            check(current).map_err(UpdateError::Refused)?;
            let existed = current.is_some();
            let marker = change.delete(latest, owner, None).await?;
            Ok(DeleteOutcome { existed, version: marker, is_delete_marker: marker.is_some() })
        };
        self.request(bucket, key, cause, &mut (), plan).await
    }

    /// Deletes a version permanently. If it is the latest version, the newest noncurrent version becomes the
    /// latest. `check` gets the version, or `None` if it does not exist, and can refuse.
    #[doc(hidden)]
    pub async fn delete_object_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        id: VersionId,
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_one_version(bucket, key, (id, true), cause, check).await
    }

    /// Deletes a version permanently, but only if it is not the latest version.
    #[doc(hidden)]
    pub async fn delete_noncurrent_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        id: VersionId,
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        self.delete_one_version(bucket, key, (id, false), cause, check).await
    }

    async fn delete_one_version<R>(
        self,
        bucket: &Bucket,
        key: &ObjectKey,
        (id, may_be_latest): (VersionId, bool),
        cause: &ChangeOrigin,
        check: impl Fn(Option<&records::Object>) -> Result<(), R>,
    ) -> Result<DeleteOutcome, UpdateError<R>> {
        let plan = async |mut change: KeyChange<'_>, _: &mut ()| {
            let found = self.version(change.key.bucket, key, id).await?;
            check(found.as_ref().map(|version| &version.record)).map_err(UpdateError::Refused)?;
            let is_delete_marker = found.as_ref().is_some_and(|version| version.record.head.is_delete_marker);
            let found = found.filter(|version| may_be_latest || !change.key.is_latest_of_many(version));
            let existed = found.is_some();
            if let Some(version) = found {
                change.remove(version).await?;
            }
            Ok(DeleteOutcome { existed, version: Some(id), is_delete_marker })
        };
        self.request(bucket, key, cause, &mut (), plan).await
    }

    /// Returns a delete marker without a version id.
    pub(in crate::store) fn new_delete_marker(self, owner: &str) -> records::Object {
        records::Object {
            head: ObjectHead {
                size: 0,
                etag: ETag::plain([0; 16]),
                modified: self.store.clock.now(),
                version: VersionId::NULL,
                is_delete_marker: true,
                storage_class: String::new(),
                checksum: None,
                owner: owner.to_owned(),
            },
            body: ObjectBody::new(Layout::Empty),
        }
    }
}
