//! Operations on the tags of buckets and objects.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::minio::extensions;
use crate::api::s3::extract::access;
use crate::api::s3::reply;
use crate::http::reply::Reply;
use crate::ops::bucket;
use crate::ops::object;
use crate::s3::tagging::BUCKET_TAGS_MAX;

pub(super) async fn put_bucket_tags(input: RequestWithDocument<'_>) -> ReplyResult {
    let tags = access::new_tags(&input.document, BUCKET_TAGS_MAX)?;
    bucket::tagging::put(&input.context, &input.bucket()?, tags).await?;
    Ok(extensions::no_content_or_ok(input.request))
}

pub(super) async fn tag_resource(input: RequestWithDocument<'_>) -> ReplyResult {
    let tags = access::added_tags(&input.document)?;
    bucket::tagging::add(&input.context, &input.bucket()?, &tags).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn untag_resource(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = authorized.bucket()?;
    let keys = access::removed_tag_keys(authorized.request)?;
    bucket::tagging::remove(&authorized.call, &bucket, &keys).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_object_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = authorized.object()?;
    let (tags, version) = object::tagging::get(&authorized.call, &name).await?;
    Ok(reply::access::tags(&tags).of_version(version))
}

pub(super) async fn put_object_tags(input: RequestWithDocument<'_>) -> ReplyResult {
    let tags = access::new_object_tags(input.request, &input.document)?;
    let version = object::tagging::put(&input.context, &input.object()?, &tags).await?;
    Ok(Reply::empty(StatusCode::OK).of_version(version))
}

pub(super) async fn delete_object_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = authorized.object()?;
    let version = object::tagging::delete(&authorized.call, &name).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).of_version(version))
}
