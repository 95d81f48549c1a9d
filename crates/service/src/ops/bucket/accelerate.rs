//! GetBucketAccelerateConfiguration and PutBucketAccelerateConfiguration
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketAccelerateConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketAccelerateConfiguration.html>). The setting
//! is stored, but has no effect: the server has no accelerated endpoints.

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::records::BucketAcceleration;

use super::configured;

/// Returns whether transfer acceleration is enabled; `None` if it was never configured.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Option<bool>, Error> {
    Ok(configured::<BucketAcceleration>(&call.bucket(bucket).await?.record)?.map(|set| set.0))
}

/// Enables or suspends transfer acceleration.
pub async fn put(call: &OperationContext<'_>, bucket: &BucketName, is_enabled: bool) -> Result<(), Error> {
    check_name(bucket)?;
    call.configure(bucket, |row| row.configure(&BucketAcceleration(is_enabled))).await
}

/// Refuses a bucket whose name cannot be part of an accelerated endpoint.
pub fn check_name(bucket: &BucketName) -> Result<(), Error> {
    if bucket.as_str().contains('.') {
        let message = "S3 Transfer Acceleration is not supported for buckets with periods (.) in their names";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    Ok(())
}
