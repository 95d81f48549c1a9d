//! Operations on policies, ACLs, object ownership, public access and tags.

use actix_web::http::StatusCode;

use super::AuthorizedRequest;
use crate::api::s3::extract::access;
use crate::api::s3::extract::bucket_of;
use crate::api::s3::extract::name_of;
use crate::api::s3::reply;
use crate::base::AccountId;
use crate::gateway::request::Request;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::OperationContext;
use crate::ops::account;
use crate::ops::bucket;
use crate::ops::object;
use crate::ops::object::ObjectRef;
use crate::s3::document;
use crate::s3::error::Error;
use crate::s3::tagging::BUCKET_TAGS_MAX;
use crate::s3::tagging::OBJECT_TAGS_MAX;
use crate::s3::target::Target;

/// Maximum size of a document in bytes: fifty bucket tags with every character escaped. PutObjectTagging is
/// authorized after the document is read, so any client can send one.
const DOCUMENT_BYTES_MAX: usize = 256 << 10;

type ReplyResult = Result<Reply, Error>;

/// Authorized request with its document.
pub(super) struct RequestWithDocument<'a> {
    pub(super) request: &'a Request<'a>,
    pub(super) target: &'a Target,
    pub(super) call: OperationContext<'a>,
    pub(super) document: Vec<u8>,
}

pub(super) async fn read_document<'a>(
    authorized: AuthorizedRequest<'a>,
    request_body: &mut RequestBody,
) -> Result<RequestWithDocument<'a>, Error> {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let document = request_body.document(request, payload, DOCUMENT_BYTES_MAX).await?;
    Ok(RequestWithDocument { request, target: &route.target, call, document })
}

impl RequestWithDocument<'_> {
    pub(super) fn name(&self) -> Result<ObjectRef, Error> {
        name_of(self.request, self.target)
    }
}

pub(super) async fn get_policy(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::policy(bucket::policy::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_policy(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    bucket::policy::put(&input.call, &bucket_of(input.target)?, &input.document).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn delete_policy(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::policy::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn policy_status(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::policy_status(bucket::policy::status(&authorized.call, &bucket).await?))
}

pub(super) async fn get_public_access(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::public_access_block(bucket::public_access::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_public_access(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let block = document::public_access_block(&input.document)?;
    bucket::public_access::put(&input.call, &bucket_of(input.target)?, block).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn delete_public_access(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::public_access::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

/// Returns the account that a request of S3 Control is for.
fn account_of(request: &Request<'_>) -> Result<Option<AccountId>, Error> {
    Ok(request.text("x-amz-account-id")?.and_then(|id| id.parse().ok()))
}

pub(super) async fn get_account_public_access(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let account = account_of(authorized.request)?;
    Ok(reply::access::public_access_block(account::public_access(&authorized.call, account).await?))
}

pub(super) async fn put_account_public_access(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let block = document::public_access_block(&input.document)?;
    account::set_public_access(&input.call, account_of(input.request)?, Some(block)).await?;
    Ok(Reply::empty(StatusCode::CREATED))
}

pub(super) async fn delete_account_public_access(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    account::set_public_access(&authorized.call, account_of(authorized.request)?, None).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_ownership(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::ownership(bucket::ownership::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_ownership(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let ownership = document::ownership_controls(&input.document)?;
    bucket::ownership::put(&input.call, &bucket_of(input.target)?, ownership).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn delete_ownership(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::ownership::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_bucket_acl(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::acl(&bucket::acl::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_bucket_acl(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let new_acl = access::new_acl(input.request, &input.document)?;
    bucket::acl::put(&input.call, &bucket_of(input.target)?, &new_acl).await?;
    Ok(Reply::empty(StatusCode::OK))
}

pub(super) async fn get_object_acl(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (output, version) =
        object::acl::get(&authorized.call, &name_of(authorized.request, &authorized.route.target)?).await?;
    Ok(reply::access::acl(&output).of_version(version))
}

pub(super) async fn put_object_acl(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let new_acl = access::new_acl(input.request, &input.document)?;
    let version = object::acl::put(&input.call, &input.name()?, &new_acl).await?;
    Ok(Reply::empty(StatusCode::OK).of_version(version))
}

pub(super) async fn get_bucket_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::tags(&bucket::tagging::get(&authorized.call, &bucket).await?))
}

pub(super) async fn put_bucket_tags(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let tags = access::new_tags(&input.document, BUCKET_TAGS_MAX)?;
    bucket::tagging::put(&input.call, &bucket_of(input.target)?, tags).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn delete_bucket_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    bucket::tagging::delete(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn list_resource_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    Ok(reply::access::resource_tags(&bucket::tagging::list(&authorized.call, &bucket).await?))
}

pub(super) async fn tag_resource(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let tags = access::added_tags(&input.document)?;
    bucket::tagging::add(&input.call, &bucket_of(input.target)?, &tags).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn untag_resource(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let bucket = bucket_of(&authorized.route.target)?;
    let keys = access::removed_tag_keys(authorized.request)?;
    bucket::tagging::remove(&authorized.call, &bucket, &keys).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

pub(super) async fn get_object_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = name_of(authorized.request, &authorized.route.target)?;
    let (tags, version) = object::tagging::get(&authorized.call, &name).await?;
    Ok(reply::access::tags(&tags).of_version(version))
}

pub(super) async fn put_object_tags(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> ReplyResult {
    let input = read_document(authorized, request_body).await?;
    let tags = access::new_tags(&input.document, OBJECT_TAGS_MAX)?;
    let version = object::tagging::put(&input.call, &input.name()?, &tags).await?;
    Ok(Reply::empty(StatusCode::OK).of_version(version))
}

pub(super) async fn delete_object_tags(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = name_of(authorized.request, &authorized.route.target)?;
    let version = object::tagging::delete(&authorized.call, &name).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT).of_version(version))
}
