//! Operations on the lifecycle rules of a bucket.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::lifecycle;
use crate::s3::lifecycle::MinimumSize;

/// Header with the minimum object size for transitions.
const MINIMUM_SIZE: &str = "x-amz-transition-default-minimum-object-size";

pub(super) async fn get_lifecycle(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = authorized.bucket()?;
    let (rules, keys) = bucket::lifecycle::get_with_keys(&authorized.call, &bucket).await?;
    let mut reply = Reply::document(lifecycle::write_with_keys(&rules, &keys));
    reply.set(MINIMUM_SIZE, rules.minimum.name());
    Ok(reply)
}

pub(super) async fn put_lifecycle(input: RequestWithDocument<'_>) -> ReplyResult {
    let minimum = match input.request.text(MINIMUM_SIZE)? {
        None => MinimumSize::default(),
        Some(name) => MinimumSize::from_name(name).ok_or_else(|| {
            Error::with(
                ErrorCode::InvalidRequest,
                format!("Invalid TransitionDefaultMinimumObjectSize found: {name}"),
            )
        })?,
    };
    bucket::lifecycle::put(&input.context, &input.bucket()?, &input.document, minimum).await?;
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set(MINIMUM_SIZE, minimum.name());
    Ok(reply)
}
