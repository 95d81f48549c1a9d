//! AbortMultipartUpload (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_AbortMultipartUpload.html>).

use crate::ops::Error;
use crate::ops::OperationContext;

use super::UploadRef;

/// Aborts an upload and deletes its parts.
pub async fn run(call: &OperationContext<'_>, target: &UploadRef) -> Result<(), Error> {
    let open = call.open_upload(target).await?;
    match call.store().uploads().abort(open.bucket.record.id, &target.key, &open.id).await? {
        true => Ok(()),
        false => Err(Error::no_such_upload(&target.upload_id)),
    }
}
