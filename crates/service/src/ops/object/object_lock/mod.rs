//! Object lock: retention and legal hold of versions.

pub mod legal_hold;
pub mod retention;

use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::ops::bucket::configured;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::object_lock::Retention;
use crate::store::Bucket;
use crate::store::records;
use crate::store::records::BucketObjectLock;

use super::ObjectRef;

impl OperationContext<'_> {
    /// Requires a bucket with object lock, and returns its configuration.
    pub(super) fn require_object_lock(&self, bucket: &Bucket) -> Result<BucketObjectLock, Error> {
        let message = "Bucket is missing Object Lock Configuration";
        configured::<BucketObjectLock>(&bucket.record)?
            .ok_or_else(|| Error::with(ErrorCode::InvalidRequest, message))
    }

    /// Returns the retention of a new version: from the request, else the default of the bucket.
    pub(super) fn new_object_retention(
        &self,
        bucket: &Bucket,
        requested: Option<Retention>,
        legal_hold: Option<bool>,
    ) -> Result<Option<Retention>, Error> {
        if let Some(requested) = requested {
            self.check_future(requested)?;
        }
        if requested.is_some() || legal_hold.is_some() {
            self.require_object_lock(bucket)?;
        }
        if self.cause().original().is_some_and(|original| original.is_import) {
            // The default applied when the version was written, at its source.
            return Ok(requested);
        }
        let lock = configured::<BucketObjectLock>(&bucket.record)?;
        let default =
            lock.and_then(|lock| lock.0.default).map(|default| default.from(self.service.clock.now()));
        Ok(requested.or(default))
    }

    /// Checks that the caller may import a version that gets no retention, although the bucket has a default.
    pub(super) async fn authorize_without_default_retention(&self, bucket: &Bucket) -> Result<(), Error> {
        if configured::<BucketObjectLock>(&bucket.record)?.is_none_or(|lock| lock.0.default.is_none()) {
            return Ok(());
        }
        let request = &self.operation_request;
        let permission = RequiredPermission::new("s3:PutObjectRetention", request.bucket, request.key);
        self.require(&[permission], RequestedChange { is_new: true, ..RequestedChange::default() })
            .await
            .map(drop)
    }

    pub(super) fn check_future(&self, retention: Retention) -> Result<(), Error> {
        match retention.holds(self.service.clock.now()) {
            true => Ok(()),
            false => {
                Err(Error::with(ErrorCode::InvalidArgument, "The retain until date must be in the future!"))
            }
        }
    }

    /// Returns whether governance retention is bypassed: the request specifies it, and the caller has the
    /// permission. `new` is the retention that the request sets.
    pub(super) async fn may_bypass_governance(
        &self,
        name: &ObjectRef,
        requested: bool,
        new: Option<Retention>,
    ) -> Result<bool, Error> {
        let permission =
            RequiredPermission::new("s3:BypassGovernanceRetention", Some(&name.bucket), Some(&name.key));
        let permission = permission.of_version(name.version);
        Ok(requested && Box::pin(self.is_allowed_with(&permission, new)).await?)
    }
}

/// Refuses to delete a version with a retention or legal hold.
pub(super) fn check_deletable(
    version: &records::Object,
    now: Timestamp,
    may_bypass_governance: bool,
) -> Result<(), Error> {
    match version.body.is_locked(now, may_bypass_governance) {
        true => {
            let message = "Access Denied because object protected by object lock.";
            Err(Error::with(ErrorCode::AccessDenied, message))
        }
        false => Ok(()),
    }
}
