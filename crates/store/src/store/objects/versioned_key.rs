//! The key of an object together with its bucket, and the row keys of its versions.

use std::sync::Arc;

use super::current_row::CurrentRow;
use crate::base::BucketId;
use crate::base::VersionId;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::records;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Object;

/// Key of an object with the cached row and the versioning state of its bucket. Builds the row keys of its
/// versions.
pub(crate) struct VersionedKey<'a> {
    pub(crate) bucket: BucketId,
    pub(crate) key: &'a ObjectKey,
    pub(crate) versioning: Versioning,
    row: Arc<Bucket>,
    /// Current object of the key, if the request has read it before.
    pub(super) known_current: CurrentRow,
}

impl<'a> VersionedKey<'a> {
    /// Returns a key of the bucket with this row.
    pub(crate) fn new(row: Arc<Bucket>, key: &'a ObjectKey) -> Result<Self, Error> {
        let (bucket, versioning) = (row.record.id, row.record.versioning()?);
        Ok(Self { bucket, key, versioning, row, known_current: CurrentRow::default() })
    }

    /// Returns another key of the same bucket, with the same bucket row.
    pub(in crate::store) fn with_key<'b>(&self, key: &'b ObjectKey) -> VersionedKey<'b> {
        VersionedKey {
            bucket: self.bucket,
            key,
            versioning: self.versioning,
            row: Arc::clone(&self.row),
            known_current: CurrentRow::default(),
        }
    }

    /// Returns the value by which writers of this key find their common lock.
    pub(in crate::store) const fn lock(&self) -> (BucketId, &ObjectKey) {
        (self.bucket, self.key)
    }

    /// Returns the row of the bucket.
    pub(in crate::store) fn bucket(&self) -> &records::Bucket {
        &self.row.record
    }

    /// Returns the row key of an object that is the latest version.
    pub(in crate::store) fn current(&self) -> RowKey {
        keys::current(self.bucket, self.key.as_str())
    }

    /// Returns the row key of a delete marker that is the latest version.
    pub(in crate::store) fn delete_marker(&self) -> RowKey {
        keys::delete_marker(self.bucket, self.key.as_str())
    }

    /// Returns the row key of a version that is not the latest.
    pub(in crate::store) fn noncurrent(&self, id: VersionId) -> RowKey {
        keys::version(self.bucket, self.key.as_str(), id)
    }

    /// Returns whether a version is the latest one in a bucket that can have others.
    pub(in crate::store) fn is_latest_of_many(&self, version: &Object) -> bool {
        self.versioning != Versioning::Never && version.row != self.noncurrent(version.record.head.version)
    }

    /// Returns the row key that references from blobs to a version contain. It stays the same when the
    /// version becomes noncurrent.
    pub(in crate::store) fn owner(&self, id: VersionId) -> RowKey {
        keys::owner(self.bucket, self.key.as_str(), id)
    }

    /// Returns the version id of a new version for the reply. There is none unless versioning is enabled.
    pub(in crate::store) fn public_version(&self, id: VersionId) -> Option<VersionId> {
        (self.versioning == Versioning::Enabled).then_some(id)
    }
}
