//! GetBucketEncryption, PutBucketEncryption and DeleteBucketEncryption
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketEncryption.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketEncryption.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketEncryption.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::encryption::BucketEncryption;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::records;

use super::configured;

/// Returns the default encryption of a bucket. If the bucket has no configuration, this is the default of the
/// deployment.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<BucketEncryption, Error> {
    let row = call.bucket(bucket).await?;
    if let Some(configured) = configured::<records::BucketEncryption>(&row.record)? {
        return Ok(configured.0);
    }
    match &call.service.settings.encryption.default {
        Some(default) => {
            Ok(BucketEncryption { default: Some(default.clone()), ..BucketEncryption::default() })
        }
        None => Err(Error::new(ErrorCode::ServerSideEncryptionConfigurationNotFoundError)
            .element("BucketName", bucket.as_str())),
    }
}

/// Replaces the configuration. Existing objects are not changed.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    encryption: BucketEncryption,
) -> Result<(), Error> {
    let encryption = records::BucketEncryption(encryption);
    call.configure(bucket, |row| row.configure(&encryption)).await
}

/// Deletes the configuration. The default of the deployment applies again.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.forget::<records::BucketEncryption>()).await
}
