//! Operations on policies, ACLs, object ownership and public access.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::s3::extract::access;
use crate::api::s3::reply;
use crate::base::AccountId;
use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::ops::account;
use crate::ops::bucket;
use crate::ops::object;
use crate::s3::document;
use crate::s3::error::Error;

pub(super) async fn put_policy(input: RequestWithDocument<'_>) -> ReplyResult {
    bucket::policy::put(&input.context, &input.bucket()?, &input.document).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn put_public_access(input: RequestWithDocument<'_>) -> ReplyResult {
    let block = document::public_access_block(&input.document)?;
    bucket::public_access::put(&input.context, &input.bucket()?, block).await?;
    Ok(Reply::empty(StatusCode::OK))
}

/// Returns the account that a request of S3 Control is for.
fn account_of(request: &Request<'_>) -> Result<Option<AccountId>, Error> {
    Ok(request.text("x-amz-account-id")?.and_then(|id| id.parse().ok()))
}

pub(super) async fn get_account_public_access(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let account = account_of(authorized.request)?;
    Ok(reply::access::public_access_block(account::public_access(&authorized.call, account).await?))
}

pub(super) async fn put_account_public_access(input: RequestWithDocument<'_>) -> ReplyResult {
    let block = document::public_access_block(&input.document)?;
    account::set_public_access(&input.context, account_of(input.request)?, Some(block)).await?;
    Ok(Reply::empty(StatusCode::CREATED))
}

pub(super) async fn delete_account_public_access(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    account::set_public_access(&authorized.call, account_of(authorized.request)?, None).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn put_ownership(input: RequestWithDocument<'_>) -> ReplyResult {
    let ownership = document::ownership_controls(&input.document)?;
    bucket::ownership::put(&input.context, &input.bucket()?, ownership).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn put_bucket_acl(input: RequestWithDocument<'_>) -> ReplyResult {
    let new_acl = access::new_acl(input.request, &input.document)?;
    bucket::acl::put(&input.context, &input.bucket()?, &new_acl).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_object_acl(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (output, version) = object::acl::get(&authorized.call, &authorized.object()?).await?;
    Ok(reply::access::acl(&output).of_version(version))
}

pub(super) async fn put_object_acl(input: RequestWithDocument<'_>) -> ReplyResult {
    let new_acl = access::new_acl(input.request, &input.document)?;
    let version = object::acl::put(&input.context, &input.object()?, &new_acl).await?;
    Ok(Reply::empty(StatusCode::OK).of_version(version))
}
