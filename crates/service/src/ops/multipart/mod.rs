//! Operations on multipart uploads, in one file each
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html>).

pub mod abort;
pub mod complete;
pub mod copy_part;
pub mod create;
pub mod list_parts;
pub mod list_uploads;
mod sent_checksums;
pub mod upload_part;

use std::sync::Arc;

use crate::base::Caller;
use crate::base::UploadId;
use crate::iam::share_link::link_header;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::policy::ANONYMOUS_CANONICAL_ID;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::NewObject;
use crate::store::PARTS_MAX;
use crate::store::records::BlobOwner;
use crate::store::records::Upload;

/// Bucket, key and upload id of a request.
#[derive(Debug, Clone)]
pub struct UploadRef {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Key of the new object.
    pub key: ObjectKey,
    /// `uploadId`, as the client sent it.
    pub upload_id: String,
}

/// An upload in progress, with its bucket.
struct OpenUpload {
    bucket: Arc<Bucket>,
    id: UploadId,
    upload: Upload,
}

impl OperationContext<'_> {
    /// Returns the bucket and the id of an upload, which need not exist. An invalid id is `NoSuchUpload`. So is, for the visitor
    /// of a share link, an upload that was not begun through this link.
    async fn named_upload(&self, target: &UploadRef) -> Result<(Arc<Bucket>, UploadId), Error> {
        let bucket = self.bucket(&target.bucket).await?;
        let missing = || Error::no_such_upload(&target.upload_id);
        let id: UploadId = target.upload_id.parse().map_err(|_| missing())?;
        if let Some(link) = link_header(self.authorized.caller()) {
            let headers =
                Box::pin(self.store().uploads().creation_headers(bucket.record.id, &target.key, &id)).await?;
            // An upload that was open during the upgrade has no headers.
            if headers.is_some_and(|headers| !headers.contains(link)) {
                return Err(missing());
            }
        }
        Ok((bucket, id))
    }

    /// Returns an upload in progress, `NoSuchBucket` or `NoSuchUpload`.
    async fn open_upload(&self, target: &UploadRef) -> Result<OpenUpload, Error> {
        let (bucket, id) = self.named_upload(target).await?;
        let missing = || Error::no_such_upload(&target.upload_id);
        let upload =
            self.store().uploads().get(bucket.record.id, &target.key, &id).await?.ok_or_else(missing)?;
        Ok(OpenUpload { bucket, id, upload: upload.record })
    }

    /// Returns the metadata that the part file of an upload part contains.
    fn part_blob_owner(&self, open: &OpenUpload, key: &ObjectKey, number: u16) -> BlobOwner {
        let upload = &open.upload;
        let new = NewObject {
            headers: upload.headers.clone(),
            user_metadata: upload.user_metadata.clone(),
            storage_class: upload.storage_class.clone(),
            owner: upload.owner.clone(),
            encryption: upload.encryption.clone(),
            ..NewObject::default()
        };
        let owner = self.blob_owner(&open.bucket, key, &new);
        BlobOwner { part: Some((open.id, number)), begun: upload.initiated, ..owner }
    }
}

/// Returns the `Initiator` id of a caller: the canonical id of an account, or the ARN of a user or role.
fn initiator(caller: Option<&Caller>) -> &str {
    match caller {
        None => ANONYMOUS_CANONICAL_ID,
        Some(caller) if caller.is_root() => &caller.canonical_id,
        Some(caller) => &caller.arn,
    }
}

/// Returns the `Initiator` id of an upload.
pub fn initiator_of(upload: &Upload) -> &str {
    upload.initiator_id()
}

/// Returns whether the caller belongs to the account of an initiator.
pub(super) fn is_initiator(initiator: &str, caller: Option<&Caller>) -> bool {
    let of_account = |caller: &Caller| {
        // `arn:aws:iam::123456789012:user/alice`
        initiator.starts_with("arn:") && initiator.split(':').nth(4) == Some(&caller.account.to_string())
            || initiator == &*caller.canonical_id
    };
    caller.map_or(initiator == ANONYMOUS_CANONICAL_ID, of_account)
}

/// Returns the error for a checksum with another algorithm than that of the upload.
fn other_algorithm(expected: Option<ChecksumAlgorithm>, sent: ChecksumAlgorithm) -> Error {
    let expected = expected.map_or("null".to_owned(), |expected| expected.name().to_lowercase());
    let sent = sent.name().to_lowercase();
    let message = format!(
        "Checksum Type mismatch occurred, expected checksum Type: {expected}, actual checksum Type: {sent}"
    );
    Error::with(ErrorCode::InvalidRequest, message)
}

/// Checks that a part number is between 1 and 10,000.
fn part_number(number: i64) -> Result<u16, Error> {
    match u16::try_from(number) {
        Ok(number @ 1..) if usize::from(number) <= PARTS_MAX => Ok(number),
        _ => Err(Error::invalid_argument(
            "partNumber",
            &number.to_string(),
            "Part number must be an integer between 1 and 10000, inclusive",
        )),
    }
}

#[cfg(test)]
#[path = "part_number_tests.rs"]
mod tests;
