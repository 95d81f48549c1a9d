//! Replies for objects that an import has not copied yet. They pass on the response of the source server.

use actix_web::http::StatusCode;
use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;
use futures_util::TryStreamExt as _;

use super::object::ReplyOptions;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::old_server::OldServerResponse;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Standard HTTP headers that describe an object.
const HEADERS: [&str; 10] = [
    "accept-ranges",
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-range",
    "content-type",
    "etag",
    "expires",
    "last-modified",
];

/// Headers of S3 that describe the source server's response or bucket, and not the object.
const OTHER_HEADERS: [&str; 4] =
    ["x-amz-bucket-region", "x-amz-id-2", "x-amz-request-charged", "x-amz-request-id"];

/// Builds the reply to GetObject.
pub(super) fn get(response: OldServerResponse, options: &ReplyOptions) -> Reply {
    let mut reply = head(&response, options);
    if let ReplyBody::Length(length) = reply.body {
        let to_error = |reason: String| {
            Error::with(
                ErrorCode::InternalError,
                format!("the old server aborted the transfer of the object: {reason}"),
            )
        };
        reply.body = ReplyBody::Stream(Some(length), Box::pin(response.body.map_err(to_error)));
    }
    reply
}

/// Builds the reply to HeadObject.
pub(super) fn head(response: &OldServerResponse, options: &ReplyOptions) -> Reply {
    let status = StatusCode::from_u16(response.status).unwrap_or(StatusCode::BAD_GATEWAY);
    let mut reply = Reply::empty(status);
    for (name, value) in response.headers.iter().filter(|(name, _)| is_of_object(name, options)) {
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), HeaderValue::from_bytes(value)) {
            reply.headers.append(name, value);
        }
    }
    if status != StatusCode::NOT_MODIFIED {
        for (name, value) in &options.overrides {
            reply.set(name, value);
        }
        let length = response.header("content-length").and_then(|length| length.parse().ok());
        reply.body = length.map_or(ReplyBody::Empty, ReplyBody::Length);
    }
    reply
}

fn is_of_object(name: &str, options: &ReplyOptions) -> bool {
    let is_checksum = name.starts_with("x-amz-checksum-");
    let is_of_s3 = name.starts_with("x-amz-") && !OTHER_HEADERS.contains(&name);
    HEADERS.contains(&name) || is_of_s3 && (options.checksum || !is_checksum)
}
