//! Operations on encryption.

use actix_web::http::StatusCode;

use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::s3::extract::encryption;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::ops::object;

pub(super) async fn put(input: RequestWithDocument<'_>) -> ReplyResult {
    let configuration = encryption::of_bucket(&input.document)?;
    bucket::encryption::put(&input.context, &input.bucket()?, configuration).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn update(input: RequestWithDocument<'_>) -> ReplyResult {
    let (key_id, bucket_key) = encryption::of_object(&input.document)?;
    object::encryption::update(&input.context, &input.object()?, (&key_id, bucket_key)).await?;
    Ok(Reply::empty(StatusCode::OK))
}
