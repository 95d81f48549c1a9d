//! AbortMultipartUpload (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_AbortMultipartUpload.html>).

use crate::ops::Error;
use crate::ops::OperationContext;

use super::UploadRef;

/// Aborts an upload and deletes its parts. If the request is repeated, the result is the same.
pub async fn run(call: &OperationContext<'_>, target: &UploadRef) -> Result<(), Error> {
    let (bucket, id) = call.named_upload(target).await?;
    let (bucket, uploads) = (bucket.record.id, call.store().uploads());
    match uploads.abort(bucket, &target.key, &id).await?
        || uploads.was_aborted(bucket, &target.key, &id).await?
    {
        true => Ok(()),
        false => Err(Error::no_such_upload(&target.upload_id)),
    }
}
