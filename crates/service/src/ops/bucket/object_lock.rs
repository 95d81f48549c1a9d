//! GetObjectLockConfiguration and PutObjectLockConfiguration
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectLockConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLockConfiguration.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::object_lock::ObjectLock;
use crate::s3::versioning::Versioning;
use crate::store::records::BucketObjectLock;
use crate::store::records::BucketVersioning;

use super::configured;

/// Returns the object lock configuration.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<ObjectLock, Error> {
    let missing =
        || Error::new(ErrorCode::ObjectLockConfigurationNotFoundError).element("BucketName", bucket.as_str());
    configured::<BucketObjectLock>(&call.bucket(bucket).await?.record)?.map(|lock| lock.0).ok_or_else(missing)
}

/// Enables object lock, or changes the default retention. The bucket must have versioning enabled.
pub async fn put(call: &OperationContext<'_>, bucket: &BucketName, lock: ObjectLock) -> Result<(), Error> {
    call.try_configure(bucket, |row| {
        if configured::<BucketVersioning>(row)? != Some(BucketVersioning(Versioning::Enabled)) {
            let message = "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration";
            return Err(Error::with(ErrorCode::InvalidBucketState, message));
        }
        row.configure(&BucketObjectLock(lock));
        Ok(())
    })
    .await
}
