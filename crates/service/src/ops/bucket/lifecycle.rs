//! GetBucketLifecycleConfiguration, PutBucketLifecycleConfiguration and DeleteBucketLifecycle
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketLifecycleConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLifecycleConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketLifecycle.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::document::check_rule_count;
use crate::s3::error_code::ErrorCode;
use crate::s3::lifecycle;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::MinimumSize;
use crate::s3::name::BucketName;
use crate::store::records::BucketKeyExpirations;
use crate::store::records::BucketLifecycle;
use crate::store::records::BucketObjectLock;

use super::configured;

/// Returns the lifecycle rules.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<LifecycleConfiguration, Error> {
    get_with_keys(call, bucket).await.map(|(lifecycle, _)| lifecycle)
}

/// Returns the lifecycle rules, and their actions that delete whole keys.
pub async fn get_with_keys(
    call: &OperationContext<'_>,
    bucket: &BucketName,
) -> Result<(LifecycleConfiguration, Vec<KeyExpiration>), Error> {
    let missing =
        || Error::new(ErrorCode::NoSuchLifecycleConfiguration).element("BucketName", bucket.as_str());
    let row = call.bucket(bucket).await?;
    let lifecycle = configured::<BucketLifecycle>(&row.record)?.ok_or_else(missing)?.0;
    let keys = row.record.key_expirations(&lifecycle).map_err(crate::store::Error::from)?;
    Ok((lifecycle, keys))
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
    let (read, keys) = lifecycle::read_with_keys(document, name)?;
    let (rules, keys) =
        (BucketLifecycle(LifecycleConfiguration { minimum, ..read }), BucketKeyExpirations(keys));
    call.try_configure(bucket, |row| {
        if keys.0.is_empty() {
            row.forget::<BucketKeyExpirations>();
        } else if configured::<BucketObjectLock>(row)?.is_some() {
            let message = "ExpiredObjectAllVersions and DelMarkerExpiration cannot be used in a bucket with Object Lock";
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        } else {
            row.configure(&keys);
        }
        row.configure(&rules);
        Ok(())
    })
    .await
}

/// Deletes the lifecycle rules.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| {
        row.forget::<BucketLifecycle>();
        row.forget::<BucketKeyExpirations>();
    })
    .await
}
