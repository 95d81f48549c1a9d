//! GetBucketLogging and PutBucketLogging
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketLogging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLogging.html>). The permission to write into
//! the target bucket is checked later, when logs are written.

use std::sync::Arc;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::Service;
use crate::s3::acl::RequestedAcl;
use crate::s3::error_code::ErrorCode;
use crate::s3::logging::LogKeySource;
use crate::s3::logging::Logging;
use crate::s3::logging::LoggingRequest;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::AccessLogs;
use crate::store::Bucket;
use crate::store::records::BucketLogging;
use crate::store::records::BucketObjectLock;
use crate::store::records::BucketRequestPayment;
use crate::store::records::Configuration as _;

use super::configured;

/// Returns the logging configuration; `None` if requests are not logged.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Option<Logging>, Error> {
    Ok(configured::<BucketLogging>(&call.bucket(bucket).await?.record)?.map(|logging| logging.0))
}

/// Replaces the logging configuration. `None` disables logging.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    request: Option<LoggingRequest>,
) -> Result<(), Error> {
    let source = call.bucket(bucket).await?;
    if call.authorized.canonical_id() != source.record.owner {
        return Err(Error::new(ErrorCode::AccessDenied));
    }
    let Some(request) = request else {
        return call.configure(bucket, |row| row.forget::<BucketLogging>()).await;
    };
    let acls_enabled = check_target(call, &source, &request.bucket).await?;
    let mut grants = Vec::new();
    if !request.grants.is_empty() {
        if !acls_enabled {
            return Err(Error::new(ErrorCode::InvalidBucketAclWithObjectOwnership));
        }
        let owner = &source.record.owner;
        grants =
            call.resolve_acl(&RequestedAcl::Grants(request.grants), owner, owner).await?.unwrap_or_default();
    }
    let LoggingRequest { bucket: target, prefix, format, .. } = request;
    let logging = BucketLogging(Logging { bucket: target, prefix, grants, format });
    Box::pin(authorize_grants(call, &source, &logging.0)).await?;
    call.configure(bucket, |row| row.configure(&logging)).await
}

/// Authorizes the grants for the key that a log would get now.
async fn authorize_grants(
    call: &OperationContext<'_>,
    source: &Bucket,
    logging: &Logging,
) -> Result<(), Error> {
    let (row, now) = (&source.record, call.service.clock.now());
    let account = call.service.iam.account_of(&row.owner).await?;
    let key = |account| {
        logging.key(
            &LogKeySource { account, region: &row.region, bucket: &row.name, day: now },
            now,
            &"0".repeat(16),
        )
    };
    match (BucketName::new(&logging.bucket), account.map(key).map(ObjectKey::new)) {
        (Ok(target), Some(Ok(key))) => call.authorize_log_grants(&target, &key, &logging.grants).await,
        // No log can be written.
        _ => Ok(()),
    }
}

/// Checks that a bucket can receive logs. Returns whether ACLs are enabled in it.
async fn check_target(call: &OperationContext<'_>, source: &Bucket, name: &str) -> Result<bool, Error> {
    let invalid = |message: &'static str| {
        Err(Error::with(ErrorCode::InvalidTargetBucketForLogging, message).element("TargetBucket", name))
    };
    let target = match BucketName::new(name) {
        Ok(name) => call.service.store.buckets().get(&name).await?,
        Err(_) => None,
    };
    let Some(target) = target else { return invalid("The target bucket for logging does not exist") };
    let (source_row, target_row) = (&source.record, &target.record);
    if source_row.owner != target_row.owner {
        return invalid("The owner for the bucket to be logged and the target bucket must be the same.");
    }
    if source_row.region != target_row.region {
        let error = Error::new(ErrorCode::CrossLocationLoggingProhibitted);
        return Err(error.element("TargetBucketLocation", target_row.region.as_str()));
    }
    if configured::<BucketRequestPayment>(target_row)?.is_some_and(|payment| payment.0) {
        return invalid("The target bucket for logging must not have Requester Pays enabled");
    }
    if configured::<BucketObjectLock>(target_row)?.is_some_and(|lock| lock.0.default.is_some()) {
        return invalid("The target bucket for logging must not have a default retention period");
    }
    Ok(call.service.access_control(&target).await?.acls_enabled())
}

/// Returns whether requests to a bucket are logged.
pub fn is_logged(bucket: &Bucket) -> bool {
    bucket.record.documents.contains_key(BucketLogging::SUB_RESOURCE)
}

impl Service {
    /// Log records that are not written to their bucket yet.
    pub fn access_logs(&self) -> &Arc<AccessLogs> {
        self.store.access_logs()
    }
}
