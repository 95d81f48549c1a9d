//! GetBucketTagging, PutBucketTagging and DeleteBucketTagging, and the same tags in the S3 Control API:
//! ListTagsForResource, TagResource and UntagResource
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_control_TagResource.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::ops::authorization::required_permissions::required_permissions;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::tagging::BUCKET_TAGS_MAX;
use crate::s3::tagging::Tags;
use crate::s3::tagging::checked;
use crate::store::records;
use crate::store::records::BucketTags;

use super::configured;

/// Returns the tags of a bucket, or `NoSuchTagSet` if it has none.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Tags, Error> {
    let missing = || Error::new(ErrorCode::NoSuchTagSet).element("BucketName", bucket.as_str());
    Some(list(call, bucket).await?).filter(|tags| !tags.is_empty()).ok_or_else(missing)
}

/// Replaces the tags of a bucket.
pub async fn put(call: &OperationContext<'_>, bucket: &BucketName, tags: Tags) -> Result<(), Error> {
    let tags = BucketTags(tags);
    call.configure(bucket, |row| row.configure(&tags)).await
}

/// Deletes the tags of a bucket.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.forget::<BucketTags>()).await
}

/// Returns the tags of a bucket. The list is empty if it has none.
pub async fn list(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Tags, Error> {
    tags_of(&call.bucket(bucket).await?.record)
}

/// Adds tags to those of a bucket. A tag replaces the one with the same key.
pub async fn add(call: &OperationContext<'_>, bucket: &BucketName, added: &Tags) -> Result<(), Error> {
    change(call, bucket, added, |mut tags| {
        tags.retain(|(key, _)| added.iter().all(|(other, _)| other != key));
        tags.extend_from_slice(added);
        Ok(checked(tags, BUCKET_TAGS_MAX)?)
    })
    .await
}

/// Removes the tags with these keys. Unknown keys are ignored.
pub async fn remove(call: &OperationContext<'_>, bucket: &BucketName, keys: &[&str]) -> Result<(), Error> {
    let removed: Tags = keys.iter().map(|key| ((*key).to_owned(), String::new())).collect();
    change(call, bucket, &removed, |mut tags| {
        tags.retain(|(key, _)| !keys.contains(&key.as_str()));
        Ok(tags)
    })
    .await
}

/// Changes the tags in one commit, so that two requests at once do not lose tags. Conditions of policies read `named`.
async fn change(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    named: &Tags,
    change: impl Fn(Tags) -> Result<Tags, Error>,
) -> Result<(), Error> {
    let permissions = required_permissions(&call.operation_request, call.context.request);
    call.require(&permissions, RequestedChange { tags: named, ..RequestedChange::default() }).await?;
    call.try_configure(bucket, |row| {
        match change(tags_of(row)?)? {
            none if none.is_empty() => row.forget::<BucketTags>(),
            tags => row.configure(&BucketTags(tags)),
        }
        Ok(())
    })
    .await
}

/// Returns the tags in a bucket row.
pub(super) fn tags_of(row: &records::Bucket) -> Result<Tags, Error> {
    Ok(configured::<BucketTags>(row)?.map(|tags| tags.0).unwrap_or_default())
}
