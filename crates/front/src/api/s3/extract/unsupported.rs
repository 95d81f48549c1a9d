//! Denies requests with headers that Holdall does not support. Nothing that changes the meaning of a request is ignored.

use super::not_implemented;
use super::refuse_headers;
use crate::api::minio::extensions;
use crate::gateway::request::Request;
use crate::s3::error::Error;
use crate::s3::operation::Operation;

/// Headers of features that Holdall does not have. Requests with them are denied, whatever the value.
const REFUSED: &[&str] =
    &["x-amz-if-match-initiated-time", "x-amz-if-match-last-modified-time", "x-amz-if-match-size"];

/// Returns 501 if a request has a header that would change its meaning and that Holdall does not support. As on AWS,
/// unknown headers are ignored; `conformance/model` finds new ones of AWS.
pub fn refuse_unsupported(request: &Request<'_>, operation: Operation) -> Result<(), Error> {
    for name in request.names() {
        if REFUSED.contains(&name) {
            return Err(not_implemented("Header", name));
        }
        extensions::refuse_header(request, operation, name)?;
    }
    if !request.raw_query.is_empty() {
        extensions::refuse_parameters(request, operation)?;
    }
    if takes_no_conditions(operation) {
        refuse_headers(request, &["if-match", "if-none-match"])?;
    }
    Ok(())
}

/// Returns whether an operation accepts no conditions. The conditions of a multipart upload are checked when
/// it is completed; before that they would have no effect.
const fn takes_no_conditions(operation: Operation) -> bool {
    matches!(operation, Operation::CreateMultipartUpload | Operation::UploadPart | Operation::UploadPartCopy)
}

#[cfg(test)]
#[path = "unsupported_tests.rs"]
mod tests;
