//! The bucket rows of one request.
//!
//! They are read once, after routing, so that authorization, the operation, the access log and the CORS headers use the same
//! configuration. Commits read the current row again, because a long upload must follow the versioning and lifecycle rules that
//! apply when it ends.

use std::cell::RefCell;
use std::sync::Arc;

use crate::base::BucketId;
use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::Service;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::CurrentRow;

/// The rows of the buckets that a request names.
#[derive(Clone, Default)]
pub struct RequestBuckets {
    /// The newest commit before the rows were read. Newer rows need another authorization.
    pub(super) read_at: u64,
    target: Option<Arc<Bucket>>,
    source: Option<Arc<Bucket>>,
    /// Current object of the request's key, if it was read together with the buckets.
    pub(super) current: CurrentRow,
    /// The object whose ACL or tags authorization has used, with its revision.
    authorized: RefCell<Option<AuthorizedObject>>,
}

#[derive(Clone)]
struct AuthorizedObject {
    bucket: BucketId,
    key: ObjectKey,
    version: Option<VersionId>,
    revision: u64,
}

impl RequestBuckets {
    /// Notes the revision of an object that authorization uses.
    pub(super) fn note_authorized(
        &self,
        (bucket, key, version): (BucketId, &ObjectKey, Option<VersionId>),
        revision: u64,
    ) {
        let key = key.clone();
        self.authorized.replace(Some(AuthorizedObject { bucket, key, version, revision }));
    }

    /// Returns the revision of an object that authorization has used, if it depended on this object.
    pub(super) fn authorized_revision(
        &self,
        object: (BucketId, &ObjectKey, Option<VersionId>),
    ) -> Option<u64> {
        let authorized = self.authorized.borrow();
        let used = authorized.as_ref()?;
        ((used.bucket, &used.key, used.version) == object).then_some(used.revision)
    }

    /// The bucket that the request is sent to, if it exists.
    pub const fn target(&self) -> Option<&Arc<Bucket>> {
        self.target.as_ref()
    }

    /// The target bucket, and the bucket that a copy reads.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Bucket>> {
        self.target.iter().chain(&self.source)
    }

    /// The bucket that a copy reads, if it exists.
    pub const fn source(&self) -> Option<&Arc<Bucket>> {
        self.source.as_ref()
    }

    /// The row of a bucket that the request names.
    pub(super) fn find(&self, name: &BucketName) -> Option<&Arc<Bucket>> {
        self.iter().find(|bucket| bucket.record.name == name.as_str())
    }
}

impl Service {
    /// Reads the row of the bucket that a request is sent to. A bucket that does not exist is no error here.
    ///
    /// # Errors
    /// The store failed.
    pub async fn request_buckets(&self, target: Option<&BucketName>) -> Result<RequestBuckets, Error> {
        self.store.refresh().await?;
        self.fresh_buckets(target, CurrentRow::default()).await
    }

    /// Reads the row of the bucket like [`Self::request_buckets`], for an operation that needs the current object of `key`.
    ///
    /// # Errors
    /// The store failed.
    pub async fn request_buckets_for(
        &self,
        target: &BucketName,
        key: &ObjectKey,
        reads_body: bool,
    ) -> Result<RequestBuckets, Error> {
        let current = self.store.objects().refresh_with(target, key, reads_body).await?;
        self.fresh_buckets(Some(target), current).await
    }

    async fn fresh_buckets(
        &self,
        target: Option<&BucketName>,
        current: CurrentRow,
    ) -> Result<RequestBuckets, Error> {
        // The number is read first: a row that changes in between counts as newer.
        let read_at = self.store.engines().authorized_commit();
        Ok(RequestBuckets {
            read_at,
            target: self.find_bucket(target).await?,
            source: None,
            current,
            authorized: RefCell::default(),
        })
    }

    /// Adds the row of the bucket that a copy reads.
    ///
    /// # Errors
    /// The store failed.
    pub async fn with_source(
        &self,
        buckets: RequestBuckets,
        source: Option<&BucketName>,
    ) -> Result<RequestBuckets, Error> {
        Ok(RequestBuckets { source: self.find_bucket(source).await?, ..buckets })
    }

    async fn find_bucket(&self, name: Option<&BucketName>) -> Result<Option<Arc<Bucket>>, Error> {
        match name {
            Some(name) => Ok(self.store.buckets().get(name).await?),
            None => Ok(None),
        }
    }

    /// Reads the row of a bucket, or returns `NoSuchBucket`.
    pub(super) async fn bucket(&self, name: &BucketName) -> Result<Arc<Bucket>, Error> {
        self.store.buckets().get(name).await?.ok_or_else(|| Error::no_such_bucket(name.as_str()))
    }
}
