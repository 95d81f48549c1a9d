//! GetPublicAccessBlock, PutPublicAccessBlock and DeletePublicAccessBlock
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetPublicAccessBlock.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutPublicAccessBlock.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeletePublicAccessBlock.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::public_access::PublicAccessBlock;
use crate::store::records::BucketPublicAccess;

use super::configured;

/// Returns the public access block.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<PublicAccessBlock, Error> {
    let missing =
        || Error::new(ErrorCode::NoSuchPublicAccessBlockConfiguration).element("BucketName", bucket.as_str());
    match configured::<BucketPublicAccess>(&call.bucket(bucket).await?.record)? {
        None => Ok(PublicAccessBlock::ALL),
        Some(configured) => configured.0.ok_or_else(missing),
    }
}

/// Replaces the public access block.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    block: PublicAccessBlock,
) -> Result<(), Error> {
    call.configure(bucket, |row| row.configure(&BucketPublicAccess(Some(block)))).await
}

/// Deletes the public access block. Public access is then allowed.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.configure(&BucketPublicAccess(None))).await
}
