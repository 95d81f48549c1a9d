//! GetBucketWebsite, PutBucketWebsite and DeleteBucketWebsite
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketWebsite.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketWebsite.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketWebsite.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::website::Website;
use crate::store::records;
use crate::store::records::BucketWebsite;

use super::configured;

/// Returns the website configuration.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Website, Error> {
    website(&call.bucket(bucket).await?.record)
}

/// Replaces the website configuration.
pub async fn put(call: &OperationContext<'_>, bucket: &BucketName, website: Website) -> Result<(), Error> {
    let website = BucketWebsite(website);
    call.configure(bucket, |row| row.configure(&website)).await
}

/// Deletes the website configuration.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.forget::<BucketWebsite>()).await
}

/// Returns the website configuration of a bucket, or `NoSuchWebsiteConfiguration`. Visitors need no permission for it.
///
/// # Errors
/// `NoSuchWebsiteConfiguration`.
pub fn website(row: &records::Bucket) -> Result<Website, Error> {
    let missing =
        || Error::new(ErrorCode::NoSuchWebsiteConfiguration).element("BucketName", row.name.as_str());
    configured::<BucketWebsite>(row)?.map(|website| website.0).ok_or_else(missing)
}
