//! Requests of other servers that copy a version or a change: they name the original in a header.

use crate::ops::Error;
use crate::policy::RequestValues;
use crate::s3::operation::Operation;
use crate::s3::replication::ORIGINAL_HEADER;
use crate::store::Original;

/// Returns the permission that a request needs to copy an original, in addition to that of the operation. `None` if the operation
/// copies nothing; it then ignores the header.
pub(super) const fn permission(operation: Operation) -> Option<&'static str> {
    match operation {
        Operation::PutObject
        | Operation::CreateMultipartUpload
        | Operation::CompleteMultipartUpload
        | Operation::PutObjectRetention
        | Operation::PutObjectLegalHold => Some("s3:ReplicateObject"),
        Operation::DeleteObject => Some("s3:ReplicateDelete"),
        Operation::PutObjectTagging | Operation::DeleteObjectTagging => Some("s3:ReplicateTags"),
        _ => None,
    }
}

/// Returns whether a request copies an original, so that it needs a permission of replication.
pub fn copies_original(operation: Operation, request: &dyn RequestValues) -> bool {
    permission(operation).is_some() && request.header(ORIGINAL_HEADER).is_some()
}

/// Reads the original that a request copies.
pub(super) fn read(
    operation: Operation,
    request: &dyn RequestValues,
) -> Result<Option<Box<Original>>, Error> {
    let Some(text) = request.header(ORIGINAL_HEADER).filter(|_| permission(operation).is_some()) else {
        return Ok(None);
    };
    let original = text.parse().map_err(|_| {
        Error::invalid_argument(
            ORIGINAL_HEADER,
            &text,
            "The original of a copy must have a version id, a date in milliseconds, and an ETag or a hyphen",
        )
    })?;
    Ok(Some(Box::new(original)))
}
