//! Operations on versioning, object lock, lifecycle rules and restoration from the archive.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::s3::extract::not_implemented;
use crate::api::s3::extract::switch;
use crate::api::s3::reply;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::ops::object;
use crate::s3::document;
use crate::s3::document::RestoreRequest;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::lifecycle;
use crate::s3::lifecycle::MinimumSize;
use crate::s3::object_lock;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Retention;

/// Header with the minimum object size for transitions.
const MINIMUM_SIZE: &str = "x-amz-transition-default-minimum-object-size";

pub(super) async fn get_versioning(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = authorized.bucket()?;
    let (versioning, mfa_delete) = bucket::versioning::get(&authorized.call, &bucket).await?;
    Ok(reply::bucket::versioning(versioning, mfa_delete))
}

pub(super) async fn put_versioning(input: RequestWithDocument<'_>) -> ReplyResult {
    let (versioning, mfa_delete) = document::versioning_configuration(&input.document)?;
    if mfa_delete == Some(true) {
        return Err(not_implemented("Element", "MfaDelete"));
    }
    let versioning =
        versioning.ok_or_else(|| Error::new(ErrorCode::IllegalVersioningConfigurationException))?;
    bucket::versioning::put(&input.context, &input.bucket()?, versioning, mfa_delete).await?;
    Ok(Reply::empty(StatusCode::OK))
}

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

pub(super) async fn restore(input: RequestWithDocument<'_>) -> ReplyResult {
    let RestoreRequest { days, unknown } = document::restore_request(&input.document)?;
    if let Some(element) = unknown {
        return Err(not_implemented("Element", element));
    }
    Ok(Reply::empty(match object::restore::run(&input.context, &input.object()?, days).await? {
        object::restore::Output::Begun => StatusCode::ACCEPTED,
        object::restore::Output::Extended => StatusCode::OK,
    }))
}

pub(super) async fn get_lifecycle(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = authorized.bucket()?;
    let rules = bucket::lifecycle::get(&authorized.call, &bucket).await?;
    let mut reply = Reply::document(lifecycle::write(&rules));
    reply.set(MINIMUM_SIZE, rules.minimum.name());
    Ok(reply)
}

pub(super) async fn put_lifecycle(input: RequestWithDocument<'_>) -> ReplyResult {
    let minimum = match input.request.text(MINIMUM_SIZE)? {
        None => MinimumSize::default(),
        Some(name) => MinimumSize::from_name(name)
            .ok_or_else(|| Error::invalid_argument(MINIMUM_SIZE, name, "There is no such minimum size"))?,
    };
    bucket::lifecycle::put(&input.context, &input.bucket()?, &input.document, minimum).await?;
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set(MINIMUM_SIZE, minimum.name());
    Ok(reply)
}
