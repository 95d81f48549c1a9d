//! DeleteBucket (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucket.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::DeleteBucketOutcome;

/// Deletes an empty bucket.
pub async fn run(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    match call.store().buckets().delete(bucket).await? {
        DeleteBucketOutcome::Deleted => Ok(()),
        DeleteBucketOutcome::NoSuchBucket => Err(Error::no_such_bucket(bucket.as_str())),
        DeleteBucketOutcome::NotEmpty => {
            Err(Error::new(ErrorCode::BucketNotEmpty).element("BucketName", bucket.as_str()))
        }
    }
}
