//! Denies requests with headers that Holdall does not support. Nothing that changes the meaning of a request is ignored.

use std::num::IntErrorKind;

use super::not_implemented;
use crate::api::minio::extensions;
use crate::gateway::request::Request;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;

/// Headers of features that Holdall does not have. Requests with them are denied, whatever the value.
const REFUSED: &[&str] =
    &["x-amz-if-match-initiated-time", "x-amz-if-match-last-modified-time", "x-amz-if-match-size"];

/// Beginnings of the headers that set attributes of a new object. A rename keeps the attributes, so they must not meet a policy.
const OF_NEW_OBJECTS: [&str; 7] = [
    "x-amz-acl",
    "x-amz-grant-",
    "x-amz-object-lock-",
    "x-amz-server-side-encryption",
    "x-amz-storage-class",
    "x-amz-tagging",
    "x-amz-website-redirect-location",
];

/// Returns 501 if a request has a header that would change its meaning and that Holdall does not support. As on AWS,
/// unknown headers are ignored; `conformance/model` finds new ones of AWS.
pub fn refuse_unsupported(request: &Request<'_>, operation: Operation) -> Result<(), Error> {
    for name in request.names() {
        refuse_misplaced(request, operation, name)?;
        extensions::refuse_header(request, operation, name)?;
    }
    if operation == Operation::DeleteObjects
        && request.query.peek("versionId").is_some_and(|id| !id.is_empty())
    {
        return Err(Error::with(
            ErrorCode::InvalidRequest,
            "DeleteObjects takes the VersionId of each key from its document.",
        ));
    }
    if !request.raw_query.is_empty() {
        extensions::refuse_parameters(request, operation)?;
    }
    Ok(())
}

/// Refuses the fields of a form that would be refused as headers.
pub(in crate::api::s3) fn refuse_unsupported_fields<'a>(
    request: &Request<'_>,
    mut fields: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<(), Error> {
    fields.try_for_each(|(name, value)| match name {
        "content-range" => refuse_partial_range(request, value),
        _ => refuse_misplaced(request, Operation::PostObject, name),
    })
}

/// Refuses a header that the operation does not read, if its effect would then be another one than the client wants.
fn refuse_misplaced(request: &Request<'_>, operation: Operation, name: &str) -> Result<(), Error> {
    use Operation as O;
    let (readers, advice): (&[Operation], _) = match name {
        _ if REFUSED.contains(&name) => return Err(not_implemented("Header", name)),
        // CreateBucket replaces nothing.
        "if-none-match" if operation == O::CreateBucket => return Ok(()),
        "if-match" | "if-none-match" | "if-unmodified-since"
            if is_change(request, operation) && !takes_conditions(operation) =>
        {
            return Err(not_implemented("Header", name));
        }
        _ if operation == O::RenameObject && OF_NEW_OBJECTS.iter().any(|start| name.starts_with(start)) => {
            let message = format!(
                "RenameObject does not accept the header {name}. Use CopyObject to change the attributes of an object."
            );
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        _ if names_ignored_version(request, operation, name)? => {
            let message =
                format!("{name} is a header of replies. Name a version with ?versionId= after its key.");
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        "x-amz-rename-source" => (&[O::RenameObject], "A rename needs the query parameter renameObject."),
        "x-amz-write-offset-bytes" => (&[O::PutObject], "Only PutObject appends to an object."),
        "x-amz-copy-source-range" => (&[O::UploadPartCopy], "Only UploadPartCopy copies a range."),
        "content-range" if matches!(operation, O::PutObject | O::PostObject) => {
            return refuse_partial_range(request, request.text("content-range")?.unwrap_or_default());
        }
        _ => return Ok(()),
    };
    match readers.contains(&operation) || !writes_content(operation) {
        true => Ok(()),
        false => Err(Error::with(
            ErrorCode::InvalidRequest,
            format!("{} does not accept the header {name}. {advice}", operation.name()),
        )),
    }
}

/// Returns whether a header names another version than the request would use. The operations that load their version, such as
/// a copy or a change of tags, compare `x-amz-version-id` with it themselves.
fn names_ignored_version(request: &Request<'_>, operation: Operation, name: &str) -> Result<bool, Error> {
    use Operation as O;
    let is_given = || request.bytes(name).is_some_and(|id| !id.is_empty());
    Ok(match name {
        "x-amz-version-id" if matches!(operation, O::DeleteObject | O::DeleteObjects | O::RestoreObject) => {
            // A deletion without an id can remove only the null version.
            is_given()
                && request.bytes(name) != Some(request.query.peek("versionId").unwrap_or("null").as_bytes())
        }
        "x-amz-copy-source-version-id" => {
            is_given()
                && request.text("x-amz-copy-source")?.is_some_and(|source| !source.contains("?versionId="))
        }
        _ => false,
    })
}

/// Returns whether an operation, or the upload that it belongs to, replaces the content of an object.
const fn writes_content(operation: Operation) -> bool {
    use Operation as O;
    matches!(
        operation,
        O::PutObject
            | O::PostObject
            | O::CopyObject
            | O::RenameObject
            | O::CreateMultipartUpload
            | O::UploadPart
            | O::UploadPartCopy
            | O::CompleteMultipartUpload
    )
}

fn is_change(request: &Request<'_>, operation: Operation) -> bool {
    !matches!(request.method, "GET" | "HEAD") && operation != Operation::SelectObjectContent
}

/// Returns whether a changing operation evaluates or refuses its conditions itself. Those of a multipart upload belong to its completion.
const fn takes_conditions(operation: Operation) -> bool {
    use Operation as O;
    matches!(
        operation,
        O::PutObject | O::CopyObject | O::RenameObject | O::CompleteMultipartUpload | O::DeleteObject
    )
}

/// Refuses a `Content-Range` which says that the body is only a part of the object.
fn refuse_partial_range(request: &Request<'_>, range: &str) -> Result<(), Error> {
    let lengths = [request.text("content-length")?, request.text("x-amz-decoded-content-length")?];
    check_whole_range(range, lengths.into_iter().flatten().filter_map(number).min())
}

/// Returns the number in a text. One that is too large is the maximum.
fn number(text: &str) -> Option<u64> {
    match text.trim_matches(|c: char| !c.is_ascii_digit()).parse::<u64>() {
        Err(error) if *error.kind() == IntErrorKind::PosOverflow => Some(u64::MAX),
        parsed => parsed.ok(),
    }
}

/// Checks that a `Content-Range` describes a whole object, for content of at most this length.
pub(in crate::api::s3) fn check_whole_range(range: &str, length: Option<u64>) -> Result<(), Error> {
    let (span, size) = range.split_once('/').unwrap_or((range, ""));
    let (first, last) = span.split_once('-').unwrap_or((span, ""));
    let end = number(last).map(|last| last.saturating_add(1));
    let sent = length.into_iter().chain(end).min().unwrap_or(0);
    if number(first).is_none_or(|first| first == 0) && sent >= number(size).unwrap_or(0) {
        return Ok(());
    }
    let message = "Content-Range describes a part of the object, but this request replaces all of it. Use a multipart upload, or \
                   x-amz-write-offset-bytes to append.";
    Err(Error::with(ErrorCode::InvalidRequest, message))
}

#[cfg(test)]
#[path = "unsupported_tests.rs"]
mod tests;
