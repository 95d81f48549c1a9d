//! Operations on encryption.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::access_control::read_document;
use crate::api::s3::extract::bucket_of;
use crate::api::s3::extract::encryption;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::ops::object;
use crate::s3::error::Error;

type ReplyResult = Result<Reply, Error>;

pub(super) async fn get(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(Reply::document(bucket::encryption::get(&authorized.call, &bucket).await?.write()))
}

pub(super) async fn put(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let configuration = encryption::of_bucket(&input.document)?;
    bucket::encryption::put(&input.call, &bucket_of(input.target)?, configuration).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn delete(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::encryption::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn update(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let (key_id, bucket_key) = encryption::of_object(&input.document)?;
    object::encryption::update(&input.call, &input.name()?, (&key_id, bucket_key)).await?;
    Ok(Reply::empty(StatusCode::OK))
}
