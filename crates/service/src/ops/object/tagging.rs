//! GetObjectTagging, PutObjectTagging and DeleteObjectTagging
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectTagging.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObjectTagging.html>).

use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::RequestedChange;
use crate::ops::authorization::required_permissions;
use crate::s3::tagging::Tags;

use super::ObjectRef;
use super::not_arrived;
use super::public_version;

/// Returns the tags of an object, and its version id unless the bucket was never versioned.
pub async fn get(call: &OperationContext<'_>, name: &ObjectRef) -> Result<(Tags, Option<VersionId>), Error> {
    let (bucket, object) = match call.object(name).await {
        Err(missing) if call.may_be_elsewhere.get() => return not_arrived::tags(call, name, missing).await,
        result => result?,
    };
    Ok((object.record.body.tags, public_version(&bucket, object.record.head.version)?))
}

/// Replaces the tags of an object. Authorization was deferred until the body was read, because a policy
/// condition can depend on the new tags.
pub async fn put(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    tags: &Tags,
) -> Result<Option<VersionId>, Error> {
    let authorize = async || {
        let permissions =
            required_permissions::required_permissions(&call.operation_request, call.context.request);
        call.require(&permissions, RequestedChange { tags, is_new: false, ..RequestedChange::default() })
            .await
    };
    // Such a caller learns that an object is missing without the permission to list the bucket.
    if call.follows_minio(&name.bucket) {
        Box::pin(authorize()).await?;
    }
    call.update_metadata(name, async |_, object| {
        authorize().await?;
        object.record.body.tags.clone_from(tags);
        Ok(())
    })
    .await
}

/// Deletes the tags of an object.
pub async fn delete(call: &OperationContext<'_>, name: &ObjectRef) -> Result<Option<VersionId>, Error> {
    call.update_metadata(name, async |_, object| {
        object.record.body.tags.clear();
        Ok(())
    })
    .await
}
