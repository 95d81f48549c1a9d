//! GetBucketRequestPayment and PutBucketRequestPayment
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketRequestPayment.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketRequestPayment.html>), and the check of
//! requests to Requester Pays buckets
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/RequesterPaysBuckets.html>).

use crate::base::Identity;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::records;
use crate::store::records::BucketRequestPayment;

use super::configured;

/// Returns whether the requester pays, instead of the bucket owner.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<bool, Error> {
    requester_pays(&call.bucket(bucket).await?.record)
}

/// Sets whether the requester pays.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    requester_pays: bool,
) -> Result<(), Error> {
    call.configure(bucket, |row| match requester_pays {
        true => row.configure(&BucketRequestPayment(true)),
        false => row.forget::<BucketRequestPayment>(),
    })
    .await
}

/// Returns whether the requester pays. Requests to a Requester Pays bucket are denied without `x-amz-request-payer: requester`,
/// unless the bucket owner sends them.
///
/// # Errors
/// `AccessDenied` for anonymous requests, and for requests without that header.
pub fn check_requester_pays(
    identity: &Identity,
    bucket: &Bucket,
    accepts_charges: bool,
) -> Result<bool, Error> {
    let is_owner = || identity.caller().is_some_and(|caller| *caller.canonical_id == *bucket.record.owner);
    if !requester_pays(&bucket.record)? || is_owner() {
        return Ok(false);
    }
    match accepts_charges && identity.caller().is_some() {
        true => Ok(true),
        false => Err(Error::new(ErrorCode::AccessDenied)),
    }
}

fn requester_pays(row: &records::Bucket) -> Result<bool, Error> {
    Ok(configured::<BucketRequestPayment>(row)?.is_some_and(|set| set.0))
}
