//! GetBucketTagging, PutBucketTagging and DeleteBucketTagging, and the same tags in the S3 Control API:
//! ListTagsForResource, TagResource and UntagResource
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_control_TagResource.html>).

use std::cell::Cell;
use std::collections::BTreeSet;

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
    replace(call, bucket, &tags).await
}

/// Deletes the tags of a bucket.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    replace(call, bucket, &Tags::new()).await
}

/// Replaces all tags. TagResource has the same action, so a policy that protects a tag there must see its key here.
async fn replace(call: &OperationContext<'_>, bucket: &BucketName, new: &Tags) -> Result<(), Error> {
    let mut old = list(call, bucket).await?;
    loop {
        let keys: BTreeSet<&str> = old.iter().chain(new).map(|(key, _)| key.as_str()).collect();
        require_tags(call, new, &Vec::from_iter(keys)).await?;
        let overtaking = Cell::new(None);
        let write = |row: &mut records::Bucket| {
            let current = tags_of(row)?;
            if current != old {
                overtaking.set(Some(current));
                return Err(Error::new(ErrorCode::ConditionalRequestConflict));
            }
            set_tags(row, new.clone());
            Ok(())
        };
        let written = call.try_configure(bucket, write).await;
        let Some(current) = overtaking.take() else { return written };
        old = current;
    }
}

async fn require_tags(
    call: &OperationContext<'_>,
    tags: &[(String, String)],
    tag_keys: &[&str],
) -> Result<(), Error> {
    let required = required_permissions(&call.operation_request, call.context.request);
    let of_body = &Vec::from_iter(tag_keys.iter().map(|key| ("aws:TagKeys", *key)));
    call.require(&required, RequestedChange { tags, of_body, ..RequestedChange::default() }).await.map(drop)
}

/// Returns the tags of a bucket. The list is empty if it has none.
pub async fn list(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Tags, Error> {
    tags_of(&call.bucket(bucket).await?.record)
}

/// Adds tags to those of a bucket. A tag replaces the one with the same key.
pub async fn add(call: &OperationContext<'_>, bucket: &BucketName, added: &Tags) -> Result<(), Error> {
    require_tags(call, added, &[]).await?;
    change(call, bucket, |mut tags| {
        tags.retain(|(key, _)| added.iter().all(|(other, _)| other != key));
        tags.extend_from_slice(added);
        Ok(checked(tags, BUCKET_TAGS_MAX)?)
    })
    .await
}

/// Removes the tags with these keys. Unknown keys are ignored.
pub async fn remove(call: &OperationContext<'_>, bucket: &BucketName, keys: &[&str]) -> Result<(), Error> {
    require_tags(call, &[], keys).await?;
    change(call, bucket, |mut tags| {
        tags.retain(|(key, _)| !keys.contains(&key.as_str()));
        Ok(tags)
    })
    .await
}

/// Changes the tags in one commit, so that two requests at once do not lose tags.
async fn change(
    call: &OperationContext<'_>,
    bucket: &BucketName,

    change: impl Fn(Tags) -> Result<Tags, Error>,
) -> Result<(), Error> {
    call.try_configure(bucket, |row| {
        let tags = change(tags_of(row)?)?;
        set_tags(row, tags);
        Ok(())
    })
    .await
}

fn set_tags(row: &mut records::Bucket, tags: Tags) {
    if tags.is_empty() { row.forget::<BucketTags>() } else { row.configure(&BucketTags(tags)) }
}

/// Returns the tags in a bucket row.
pub(super) fn tags_of(row: &records::Bucket) -> Result<Tags, Error> {
    Ok(configured::<BucketTags>(row)?.map(|tags| tags.0).unwrap_or_default())
}
