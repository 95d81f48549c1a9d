//! GetBucketVersioning and PutBucketVersioning
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketVersioning.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::versioning::Versioning;
use crate::store::records::BucketMfaDelete;
use crate::store::records::BucketObjectLock;
use crate::store::records::BucketReplication;
use crate::store::records::BucketVersioning;

use super::configured;

/// Returns the versioning state of a bucket, and MFA delete if a client configured it.
pub async fn get(
    call: &OperationContext<'_>,
    bucket: &BucketName,
) -> Result<(Versioning, Option<bool>), Error> {
    let bucket = call.bucket(bucket).await?;
    let versioning = configured::<BucketVersioning>(&bucket.record)?.map(|set| set.0).unwrap_or_default();
    Ok((versioning, configured::<BucketMfaDelete>(&bucket.record)?.map(|set| set.0)))
}

/// Sets the versioning state of a bucket, and MFA delete if the client sent it. Versioning cannot be suspended while
/// object lock is enabled.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    versioning: Versioning,
    mfa_delete: Option<bool>,
) -> Result<(), Error> {
    call.try_configure(bucket, |row| {
        if versioning != Versioning::Enabled && configured::<BucketObjectLock>(row)?.is_some() {
            let message = "An Object Lock configuration is present on this bucket, so the versioning state cannot be \
                           changed.";
            return Err(Error::with(ErrorCode::InvalidBucketState, message));
        }
        if versioning != Versioning::Enabled && configured::<BucketReplication>(row)?.is_some() {
            let message = "A replication configuration is present on this bucket, so you cannot change the versioning \
                           state. To change the versioning state, first delete the replication configuration.";
            return Err(Error::with(ErrorCode::InvalidBucketState, message));
        }
        row.configure(&BucketVersioning(versioning));
        if let Some(mfa_delete) = mfa_delete {
            row.configure(&BucketMfaDelete(mfa_delete));
        }
        Ok(())
    })
    .await
}
