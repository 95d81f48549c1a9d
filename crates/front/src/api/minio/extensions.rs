//! MinIO's extensions of S3 requests that Holdall does not have. AWS ignores their headers, parameters and elements, so a request with
//! one of them would succeed and do something else than its sender wants. Each is refused with a reason.
//!
//! Where the clients of MinIO misread a reply of AWS, they get that of MinIO.

use actix_web::http::StatusCode;

use crate::api::s3::reply;
use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::is_minio_client;
use crate::s3::notification::NotificationRule;
use crate::s3::notification::Notifications;
use crate::s3::operation::Operation;
use crate::s3::replication::ORIGINAL_HEADER;
use crate::s3::xml::read::parse;

const FORCE_DELETE: &str = "x-minio-force-delete";

/// Builds a refusal. The reply to HEAD has no body, so MinIO's clients also read errors from two headers.
fn refusal(message: &'static str) -> Error {
    let code = ErrorCode::NotImplemented;
    Error::with(code, message)
        .header("x-minio-error-code", code.as_str())
        .header("x-minio-error-desc", message)
}

/// Returns whether a header is present with another value than `false`.
fn is_set(request: &Request<'_>, name: &str) -> bool {
    request.bytes(name).is_some_and(|value| !value.eq_ignore_ascii_case(b"false"))
}

/// Checks one header of a request.
pub(crate) fn refuse_header(request: &Request<'_>, operation: Operation, name: &str) -> Result<(), Error> {
    let message = match name {
        // In a copy from another server, this header is only metadata of the object.
        "x-amz-meta-snowball-auto-extract"
            if operation == Operation::PutObject
                && is_set(request, name)
                && !request.has(ORIGINAL_HEADER) =>
        {
            "Holdall does not unpack TAR archives. Upload the files one by one."
        }
        FORCE_DELETE if operation == Operation::DeleteObject && is_set(request, name) => {
            "Holdall does not delete a prefix with one request. `mc rm --recursive --versions --force` deletes it."
        }
        "x-minio-extract" if is_set(request, name) && names_file_in_zip(request) => {
            "Holdall does not read the files inside a ZIP archive. Download the archive."
        }
        "x-minio-source-mtime" | "x-minio-source-etag" if !request.has(REPLICATION) => {
            "Holdall does not let a client choose the date or the ETag of an object. `holdall import` keeps both."
        }
        // Without the meaning of these headers, a new delete marker would look like the deletion of a version.
        REPLICATION | "x-minio-source-deletemarker" | "x-minio-source-replication-check" => {
            "Holdall cannot be a target of MinIO's replication. `holdall import` copies from MinIO, and can be repeated."
        }
        _ => return Ok(()),
    };
    Err(refusal(message))
}

/// Header of all requests of MinIO's own replication.
const REPLICATION: &str = "x-minio-source-replication-request";

/// Returns whether the key or the prefix of a request leads into a ZIP archive.
fn names_file_in_zip(request: &Request<'_>) -> bool {
    [request.path, request.query.peek("prefix").unwrap_or_default()].iter().any(|text| text.contains(".zip/"))
}

/// Checks the query of a request.
pub(crate) fn refuse_parameters(request: &Request<'_>, operation: Operation) -> Result<(), Error> {
    use Operation as O;
    let has = |name| request.query.peek(name).is_some_and(|value| !value.is_empty());
    match operation {
        O::GetObject | O::HeadObject if has("lambdaArn") => {
            Err(refusal("Holdall does not transform objects with functions."))
        }
        O::PutObject | O::CopyObject | O::CreateMultipartUpload
            if has("versionId") && is_of_minio(request) =>
        {
            Err(refusal(
                "Holdall does not let a client choose the id of a version. `holdall import` keeps the ids.",
            ))
        }
        _ => Ok(()),
    }
}

fn is_of_minio(request: &Request<'_>) -> bool {
    request.bytes("user-agent").and_then(|agent| std::str::from_utf8(agent).ok()).is_some_and(is_minio_client)
}

/// Checks the document of PutBucketVersioning.
pub(crate) fn refuse_exclusions(document: &[u8]) -> Result<(), Error> {
    let root = parse(document)?;
    let has_prefixes = root.all("ExcludedPrefixes").any(|excluded| !excluded.children.is_empty());
    if has_prefixes || root.text_of("ExcludeFolders").is_some_and(|text| text.trim() == "true") {
        return Err(refusal(
            "Holdall keeps versions of all keys of a bucket. A lifecycle rule can delete the old versions below a prefix.",
        ));
    }
    Ok(())
}

/// Checks the field of a POST form that lists further keys for its file.
pub(crate) fn refuse_fan_out(list: Option<&str>) -> Result<(), Error> {
    match list {
        Some(_) => {
            Err(refusal("Holdall does not write one upload to several keys. Upload it once and copy it."))
        }
        None => Ok(()),
    }
}

/// Explains to a client why it could not force the deletion of a bucket with objects.
pub(crate) fn explain_forced_deletion(request: &Request<'_>, error: Error) -> Error {
    if error.code != ErrorCode::BucketNotEmpty || !is_set(request, FORCE_DELETE) {
        return error;
    }
    let message = "Holdall does not delete a bucket together with its objects. Delete all versions first, as `mc rb --force` does.";
    Error { message: message.into(), ..error }
}

/// Builds the reply to DeleteBucketReplication and PutBucketTagging. minio-go and minio-js report the status of AWS as an error.
pub(crate) fn no_content_or_ok(request: &Request<'_>) -> Reply {
    Reply::empty(if is_of_minio(request) { StatusCode::OK } else { StatusCode::NO_CONTENT })
}

/// Builds the reply to GetBucketNotificationConfiguration. `mc` finds the filters of a rule only by names in lower case.
pub fn notifications(request: &Request<'_>, notifications: &Notifications) -> Reply {
    match is_of_minio(request) {
        true => reply::configuration::notifications_with_names(notifications, ("prefix", "suffix")),
        false => reply::configuration::notifications(notifications),
    }
}

/// Refuses a new notification rule that the bucket already has. `mc event add` appends its rule each time that it runs, and
/// `--ignore-existing` relies on this error with exactly this text.
pub(crate) fn refuse_repeated_rule(
    request: &Request<'_>,
    notifications: &Notifications,
) -> Result<(), Error> {
    let Some((new, others)) = notifications.rules.split_last() else { return Ok(()) };
    let is_same = |old: &NotificationRule| NotificationRule { id: String::new(), ..old.clone() } == *new;
    if is_of_minio(request) && others.iter().any(is_same) {
        let message = "An object key name filtering rule defined with overlapping prefixes, overlapping suffixes, or overlapping \
                       combinations of prefixes and suffixes for the same event types.";
        return Err(Error::with(ErrorCode::InvalidArgument, message));
    }
    Ok(())
}
