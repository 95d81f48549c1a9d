//! `If-Range` (RFC 9110, section 13.1.5). A client that resumes a download gets the whole object if that has changed, so that it
//! does not join the bytes of two objects.

use actix_web::http::StatusCode;

use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::ops::object::get::Selection;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Name of the header.
pub(in crate::api) const HEADER: &str = "if-range";

/// Headers of a reply that identify an object in S3.
pub(in crate::api) const ETAG_OR_DATE: &[&str] = &["etag", "last-modified"];

/// Reads the selection, or the whole object if the request has a range of another one. `validators` are the headers of the
/// reply that identify the object.
pub(in crate::api) async fn read(
    request: &Request<'_>,
    selection: &Selection,
    validators: &[&str],
    read: impl AsyncFn(Selection) -> Result<Reply, Error>,
) -> Result<Reply, Error> {
    let (Some(known), Selection::Range(_)) = (request.text(HEADER)?, selection) else {
        return read(selection.clone()).await;
    };
    let is_known = |reply: &Reply| {
        validators.iter().any(|name| reply.headers.get(*name).is_some_and(|value| value == known))
    };
    let beyond_the_end = match read(selection.clone()).await {
        Ok(part) if part.status == StatusCode::PARTIAL_CONTENT && !is_known(&part) => None,
        Err(error) if error.code == ErrorCode::InvalidRange => Some(error),
        answer => return answer,
    };
    if has_presigned_range(request) {
        return Err(beyond_the_end.unwrap_or_else(|| Error::precondition("If-Range")));
    }
    let whole = read(Selection::Whole).await?;
    beyond_the_end.filter(|_| is_known(&whole)).map_or(Ok(whole), Err)
}

/// Returns whether the URL grants only the range.
fn has_presigned_range(request: &Request<'_>) -> bool {
    let is_range = |name: &str| name.eq_ignore_ascii_case("range");
    request.query.parameters().any(|(name, value)| {
        is_range(name) || name.eq_ignore_ascii_case("x-amz-signedheaders") && value.split(';').any(is_range)
    })
}
