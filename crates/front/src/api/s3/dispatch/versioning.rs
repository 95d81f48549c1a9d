//! Operations on the versioning state of a bucket.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::minio::extensions;
use crate::api::s3::extract::not_implemented;
use crate::api::s3::reply;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::s3::document;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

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
    extensions::refuse_exclusions(&input.document)?;
    let versioning =
        versioning.ok_or_else(|| Error::new(ErrorCode::IllegalVersioningConfigurationException))?;
    bucket::versioning::put(&input.context, &input.bucket()?, versioning, mfa_delete).await?;
    Ok(Reply::empty(StatusCode::OK))
}
