//! GetBucketLifecycleConfiguration, PutBucketLifecycleConfiguration and DeleteBucketLifecycle
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketLifecycleConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLifecycleConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketLifecycle.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::document::check_rule_count;
use crate::s3::error_code::ErrorCode;
use crate::s3::lifecycle;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::MinimumSize;
use crate::s3::name::BucketName;
use crate::store::records::BucketLifecycle;

use super::configured;

/// Returns the lifecycle rules.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<LifecycleConfiguration, Error> {
    let missing =
        || Error::new(ErrorCode::NoSuchLifecycleConfiguration).element("BucketName", bucket.as_str());
    configured::<BucketLifecycle>(&call.bucket(bucket).await?.record)?.map(|set| set.0).ok_or_else(missing)
}

/// Replaces the lifecycle rules. Rules without an id get a random one.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    document: &[u8],
    minimum: MinimumSize,
) -> Result<(), Error> {
    let name = || {
        let mut id = [0; 24];
        call.service.entropy.fill(&mut id);
        hex::encode(id)
    };
    check_rule_count(document, lifecycle::RULES_MAX)?;
    let rules = BucketLifecycle(LifecycleConfiguration { minimum, ..lifecycle::read(document, name)? });
    call.configure(bucket, |row| row.configure(&rules)).await
}

/// Deletes the lifecycle rules.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.forget::<BucketLifecycle>()).await
}
