//! Operations on object lock: the configuration of a bucket, retention and legal holds.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::s3::extract::switch;
use crate::api::s3::reply;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::ops::object;
use crate::s3::object_lock;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Retention;

pub(super) async fn put_configuration(input: RequestWithDocument<'_>) -> ReplyResult {
    let lock = ObjectLock::read(&input.document)?;
    bucket::object_lock::put(&input.context, &input.bucket()?, lock).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_retention(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = authorized.object()?;
    Ok(reply::object::retention(object::object_lock::retention::get(&authorized.call, &name).await?))
}

pub(super) async fn put_retention(input: RequestWithDocument<'_>) -> ReplyResult {
    let retention = Retention::read(&input.document)?;
    let bypass = switch(input.request, "x-amz-bypass-governance-retention")?;
    object::object_lock::retention::put(&input.context, &input.object()?, retention, bypass).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_legal_hold(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = authorized.object()?;
    Ok(reply::object::legal_hold(object::object_lock::legal_hold::get(&authorized.call, &name).await?))
}

pub(super) async fn put_legal_hold(input: RequestWithDocument<'_>) -> ReplyResult {
    let holds = object_lock::legal_hold(&input.document)?;
    object::object_lock::legal_hold::put(&input.context, &input.object()?, holds).await?;
    Ok(Reply::empty(StatusCode::OK))
}
