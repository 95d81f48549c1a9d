//! GetBucketCors, PutBucketCors and DeleteBucketCors
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketCors.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketCors.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketCors.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::cors::CorsRule;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::records::BucketCors;

use super::configured;

/// Returns the CORS rules.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Vec<CorsRule>, Error> {
    let missing = || Error::new(ErrorCode::NoSuchCORSConfiguration).element("BucketName", bucket.as_str());
    configured::<BucketCors>(&call.bucket(bucket).await?.record)?.map(|cors| cors.0).ok_or_else(missing)
}

/// Replaces the CORS rules.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    rules: Vec<CorsRule>,
) -> Result<(), Error> {
    let rules = BucketCors(rules);
    call.configure(bucket, |row| row.configure(&rules)).await
}

/// Deletes the CORS rules.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.forget::<BucketCors>()).await
}

/// Returns the CORS rules of a bucket without authorization, because browsers send no credentials with a preflight request.
///
/// # Errors
/// The stored rules cannot be read.
pub fn rules(bucket: &Bucket) -> Result<Option<Vec<CorsRule>>, Error> {
    Ok(configured::<BucketCors>(&bucket.record)?.map(|cors| cors.0))
}
