//! Runs each S3 operation: reads its input from the request, calls `ops`, and builds the reply. Operations that
//! Holdall does not have are listed too, and return 501.

mod access_control;
mod configuration;
mod encryption;
mod object_lock;
mod select;

use super::extract;
use super::extract::bucket_of;
use super::extract::not_implemented;
use crate::api::s3::reply;
use crate::auth::PayloadVerification;
use crate::gateway::ClientInfo;
use crate::gateway::request::Request;
use crate::http::body::document::DOCUMENT_BYTES_MAX;
use crate::http::body::document::LIST_BYTES_MAX;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::OperationContext;
use crate::ops::bucket;
use crate::ops::multipart;
use crate::ops::object;
use crate::s3::document;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::store::ByteSource as _;

use actix_web::http::StatusCode;

/// Authenticated and authorized request.
pub struct AuthorizedRequest<'a> {
    /// Head of the request.
    pub request: &'a Request<'a>,
    /// Operation and target.
    pub route: &'a Route,
    /// First argument of the operation, which contains the proof of authorization.
    pub call: OperationContext<'a>,
    /// True if the request is signed. Anonymous requests are not.
    pub is_signed: bool,
    /// The client that sent the request.
    pub client: ClientInfo,
    /// Verification of the body that the signature requires.
    pub payload: PayloadVerification,
}

/// Runs the operation and returns its reply. The match has one line for each operation and no catch-all, so a new
/// operation does not compile without one. Rare operations are boxed, so that frequent requests do not carry their
/// state.
#[rustfmt::skip] // One operation a line.
#[expect(clippy::too_many_lines, reason = "one line for each operation")]
pub async fn dispatch(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    use Operation as O;
    let operation = authorized.route.operation;
    match operation {
        O::ListBuckets => list_buckets(&authorized).await,
        O::CreateBucket => Box::pin(create_bucket(authorized, request_body)).await,
        O::HeadBucket => head_bucket(&authorized).await,
        O::DeleteBucket => Box::pin(delete_bucket(&authorized)).await,
        O::GetBucketLocation => bucket_location(&authorized).await,
        O::ListObjects => list_objects(&authorized).await,
        O::ListObjectsV2 => list_objects_v2(&authorized).await,
        O::ListObjectVersions => Box::pin(list_object_versions(&authorized)).await,
        O::PutObject => put_object(authorized, request_body).await,
        O::GetObject => get_object(&authorized).await,
        O::HeadObject => head_object(&authorized).await,
        O::DeleteObject => delete_object(&authorized).await,
        O::DeleteObjects => Box::pin(delete_objects(authorized, request_body)).await,
        O::RenameObject => Box::pin(rename_object(&authorized)).await,
        O::CopyObject => Box::pin(copy_object(&authorized)).await,
        O::GetObjectAttributes => Box::pin(object_attributes(&authorized)).await,
        O::SelectObjectContent => Box::pin(select::select(authorized, request_body)).await,
        O::CreateMultipartUpload => Box::pin(create_upload(&authorized)).await,
        O::UploadPart => upload_part(authorized, request_body).await,
        O::UploadPartCopy => Box::pin(copy_part(&authorized)).await,
        O::CompleteMultipartUpload => Box::pin(complete_upload(authorized, request_body)).await,
        O::AbortMultipartUpload => Box::pin(abort_upload(&authorized)).await,
        O::ListParts => Box::pin(list_parts(&authorized)).await,
        O::ListMultipartUploads => Box::pin(list_uploads(&authorized)).await,

        O::GetBucketAcl => Box::pin(access_control::get_bucket_acl(&authorized)).await,
        O::PutBucketAcl => Box::pin(access_control::put_bucket_acl(authorized, request_body)).await,
        O::GetBucketPolicy => Box::pin(access_control::get_policy(&authorized)).await,
        O::PutBucketPolicy => Box::pin(access_control::put_policy(authorized, request_body)).await,
        O::DeleteBucketPolicy => Box::pin(access_control::delete_policy(&authorized)).await,
        O::GetBucketPolicyStatus => Box::pin(access_control::policy_status(&authorized)).await,
        O::GetPublicAccessBlock => Box::pin(access_control::get_public_access(&authorized)).await,
        O::PutPublicAccessBlock => Box::pin(access_control::put_public_access(authorized, request_body)).await,
        O::DeletePublicAccessBlock => Box::pin(access_control::delete_public_access(&authorized)).await,
        O::GetAccountPublicAccessBlock => Box::pin(access_control::get_account_public_access(&authorized)).await,
        O::PutAccountPublicAccessBlock => Box::pin(access_control::put_account_public_access(authorized, request_body)).await,
        O::DeleteAccountPublicAccessBlock => Box::pin(access_control::delete_account_public_access(&authorized)).await,
        O::GetBucketOwnershipControls => Box::pin(access_control::get_ownership(&authorized)).await,
        O::PutBucketOwnershipControls => Box::pin(access_control::put_ownership(authorized, request_body)).await,
        O::DeleteBucketOwnershipControls => Box::pin(access_control::delete_ownership(&authorized)).await,
        O::GetBucketTagging => Box::pin(access_control::get_bucket_tags(&authorized)).await,
        O::PutBucketTagging => Box::pin(access_control::put_bucket_tags(authorized, request_body)).await,
        O::DeleteBucketTagging => Box::pin(access_control::delete_bucket_tags(&authorized)).await,
        O::ListTagsForResource => Box::pin(access_control::list_resource_tags(&authorized)).await,
        O::TagResource => Box::pin(access_control::tag_resource(authorized, request_body)).await,
        O::UntagResource => Box::pin(access_control::untag_resource(&authorized)).await,
        O::GetObjectAcl => Box::pin(access_control::get_object_acl(&authorized)).await,
        O::PutObjectAcl => Box::pin(access_control::put_object_acl(authorized, request_body)).await,
        O::GetObjectTagging => Box::pin(access_control::get_object_tags(&authorized)).await,
        O::PutObjectTagging => Box::pin(access_control::put_object_tags(authorized, request_body)).await,
        O::DeleteObjectTagging => Box::pin(access_control::delete_object_tags(&authorized)).await,

        O::GetBucketCors => Box::pin(configuration::get_cors(&authorized)).await,
        O::PutBucketCors => Box::pin(configuration::put_cors(authorized, request_body)).await,
        O::DeleteBucketCors => Box::pin(configuration::delete_cors(&authorized)).await,
        O::GetBucketWebsite => Box::pin(configuration::get_website(&authorized)).await,
        O::PutBucketWebsite => Box::pin(configuration::put_website(authorized, request_body)).await,
        O::DeleteBucketWebsite => Box::pin(configuration::delete_website(&authorized)).await,
        O::GetBucketLogging => Box::pin(configuration::get_logging(&authorized)).await,
        O::PutBucketLogging => Box::pin(configuration::put_logging(authorized, request_body)).await,
        O::GetBucketNotificationConfiguration => Box::pin(configuration::get_notifications(&authorized)).await,
        O::PutBucketNotificationConfiguration => Box::pin(configuration::put_notifications(authorized, request_body)).await,
        O::ListenBucketNotification => Box::pin(configuration::listen(&authorized)).await,
        O::GetBucketRequestPayment => Box::pin(configuration::get_request_payment(&authorized)).await,
        O::PutBucketRequestPayment => Box::pin(configuration::put_request_payment(authorized, request_body)).await,
        O::GetBucketAccelerateConfiguration => Box::pin(configuration::get_acceleration(&authorized)).await,
        O::PutBucketAccelerateConfiguration => Box::pin(configuration::put_acceleration(authorized, request_body)).await,
        O::GetBucketAnalyticsConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketAnalyticsConfiguration => Box::pin(configuration::put_one(authorized, request_body)).await,
        O::DeleteBucketAnalyticsConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketAnalyticsConfigurations => Box::pin(configuration::list(&authorized)).await,
        O::GetBucketIntelligentTieringConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketIntelligentTieringConfiguration => Box::pin(configuration::put_one(authorized, request_body)).await,
        O::DeleteBucketIntelligentTieringConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketIntelligentTieringConfigurations => Box::pin(configuration::list(&authorized)).await,
        O::GetBucketInventoryConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketInventoryConfiguration => Box::pin(configuration::put_one(authorized, request_body)).await,
        O::DeleteBucketInventoryConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketInventoryConfigurations => Box::pin(configuration::list(&authorized)).await,
        O::GetBucketMetricsConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketMetricsConfiguration => Box::pin(configuration::put_one(authorized, request_body)).await,
        O::DeleteBucketMetricsConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketMetricsConfigurations => Box::pin(configuration::list(&authorized)).await,

        O::GetBucketEncryption => Box::pin(encryption::get(&authorized)).await,
        O::PutBucketEncryption => Box::pin(encryption::put(authorized, request_body)).await,
        O::DeleteBucketEncryption => Box::pin(encryption::delete(&authorized)).await,
        O::UpdateObjectEncryption => Box::pin(encryption::update(authorized, request_body)).await,

        O::GetBucketVersioning => Box::pin(object_lock::get_versioning(&authorized)).await,
        O::PutBucketVersioning => Box::pin(object_lock::put_versioning(authorized, request_body)).await,
        O::GetBucketLifecycleConfiguration => Box::pin(object_lock::get_lifecycle(&authorized)).await,
        O::PutBucketLifecycleConfiguration => Box::pin(object_lock::put_lifecycle(authorized, request_body)).await,
        O::DeleteBucketLifecycle => Box::pin(object_lock::delete_lifecycle(&authorized)).await,
        O::GetObjectLockConfiguration => Box::pin(object_lock::get_configuration(&authorized)).await,
        O::PutObjectLockConfiguration => Box::pin(object_lock::put_configuration(authorized, request_body)).await,
        O::GetObjectRetention => Box::pin(object_lock::get_retention(&authorized)).await,
        O::PutObjectRetention => Box::pin(object_lock::put_retention(authorized, request_body)).await,
        O::GetObjectLegalHold => Box::pin(object_lock::get_legal_hold(&authorized)).await,
        O::PutObjectLegalHold => Box::pin(object_lock::put_legal_hold(authorized, request_body)).await,
        O::RestoreObject => Box::pin(object_lock::restore(authorized, request_body)).await,

        O::GetBucketReplication => Box::pin(configuration::get_replication(&authorized)).await,
        O::PutBucketReplication => Box::pin(configuration::put_replication(authorized, request_body)).await,
        O::DeleteBucketReplication => Box::pin(configuration::delete_replication(&authorized)).await,

        // `pipeline` handles forms, preflight requests and IAM calls before they get here: a form contains
        // its own signature, and a preflight request has none.
        O::PostObject | O::Preflight
        | O::BucketMetadata | O::BucketAbac | O::BucketDefaultStorageClass | O::CreateSession
        | O::GetObjectTorrent | O::GetPart | O::ObjectAnnotation
        | O::Iam => Err(not_implemented("Operation", operation.name())),
    }
}

async fn list_buckets(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let input = extract::bucket::list(authorized.request)?;
    Ok(reply::bucket::list(&bucket::list::run(&authorized.call, input).await?))
}

async fn create_bucket(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let document = request_body.document(request, payload, DOCUMENT_BYTES_MAX).await?;
    let input = extract::bucket::create(request, &route.target, &document)?;
    let name = bucket_of(&route.target)?;
    Ok(reply::bucket::create(&bucket::create::run(&call, input).await?, &name))
}

async fn head_bucket(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let name = bucket_of(&authorized.route.target)?;
    Ok(reply::bucket::head(&bucket::head::run(&authorized.call, &name).await?, &name))
}

async fn delete_bucket(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    bucket::delete::run(&authorized.call, &bucket_of(&authorized.route.target)?).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

async fn bucket_location(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let name = bucket_of(&authorized.route.target)?;
    Ok(reply::bucket::location(&bucket::head::run(&authorized.call, &name).await?))
}

async fn list_objects(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, form) = extract::bucket::objects(authorized.request, &authorized.route.target)?;
    Ok(reply::bucket::objects(&object::list::run(&authorized.call, &input).await?, &input, form))
}

async fn list_objects_v2(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, form) = extract::bucket::objects_v2(authorized.request, &authorized.route.target)?;
    Ok(reply::bucket::objects_v2(&object::list_v2::run(&authorized.call, &input).await?, &input, form))
}

async fn list_object_versions(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, encoding) = extract::bucket::versions(authorized.request, &authorized.route.target)?;
    let output = object::list_versions::run(&authorized.call, &input).await?;
    Ok(reply::bucket::versions(&output, &input, encoding))
}

async fn put_object(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let input = extract::object::put(request, &route.target)?;
    let offset = extract::object::write_offset(request)?;
    let body = request_body.decode(request, payload)?;
    let Some(offset) = offset else {
        return Ok(reply::object::put(&object::put::run(&call, input, body).await?));
    };
    Ok(reply::object::append(&Box::pin(object::append::run(&call, input, offset, body)).await?))
}

async fn rename_object(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let input = extract::object::rename(authorized.request, &authorized.route.target)?;
    let version = object::rename::run(&authorized.call, &input).await?;
    Ok(Reply::empty(StatusCode::OK).of_version(version))
}

async fn get_object(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, options) =
        extract::object::get(authorized.request, &authorized.route.target, authorized.is_signed)?;
    Ok(reply::object::get(object::get::run(&authorized.call, &input).await?, &options))
}

async fn head_object(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, options) =
        extract::object::get(authorized.request, &authorized.route.target, authorized.is_signed)?;
    Ok(reply::object::head(&object::head::run(&authorized.call, &input).await?, &options))
}

async fn delete_object(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let input = extract::object::delete(authorized.request, &authorized.route.target)?;
    Ok(reply::object::delete(&object::delete::run(&authorized.call, &input).await?))
}

async fn delete_objects(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let bucket = bucket_of(&route.target)?;
    let is_covered = payload.covers_body();
    let body = request_body.decode(request, payload)?;
    let expected_digests = body.expected_digests();
    // A damaged list could name other objects, so something must protect it.
    if !is_covered && expected_digests.md5.is_none() && expected_digests.algorithm.is_none() {
        let message = "Missing required header for this request: Content-MD5 OR x-amz-checksum-*";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    let text = crate::http::body::document::read(body, LIST_BYTES_MAX).await?;
    let delete = document::delete(&text)?;
    let (quiet, bypass) = (delete.quiet, extract::switch(request, "x-amz-bypass-governance-retention")?);
    Ok(reply::object::delete_many(&object::delete_many::run(&call, &bucket, delete, bypass).await?, quiet))
}

async fn copy_object(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let input = extract::object::copy(authorized.request, &authorized.route.target)?;
    Ok(reply::object::copy(&object::copy::run(&authorized.call, &input).await?))
}

async fn object_attributes(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, requested_attributes) =
        extract::object::attributes(authorized.request, &authorized.route.target)?;
    let output = object::attributes::run(&authorized.call, &input).await?;
    Ok(reply::object::attributes(&output, &input, requested_attributes))
}

async fn create_upload(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let target = &authorized.route.target;
    let input = extract::multipart::create(authorized.request, target)?;
    Ok(reply::multipart::create(&multipart::create::run(&authorized.call, input).await?, target))
}

async fn upload_part(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let body = request_body.decode(request, payload)?;
    let input = extract::multipart::upload_part(request, &route.target, body.expected_digests().algorithm)?;
    Ok(reply::multipart::upload_part(&multipart::upload_part::run(&call, input, body).await?))
}

async fn copy_part(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let input = extract::multipart::copy_part(authorized.request, &authorized.route.target)?;
    Ok(reply::multipart::copy_part(&multipart::copy_part::run(&authorized.call, &input).await?))
}

async fn complete_upload(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    let AuthorizedRequest { request, route, call, client, payload, .. } = authorized;
    let document = request_body.list_of_parts(request, payload).await?;
    let input = extract::multipart::complete(request, &route.target, &document)?;
    let output = multipart::complete::run(&call, &input).await?;
    Ok(reply::multipart::complete(&output, &route.target, &request.url(&client)))
}

async fn abort_upload(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let target = extract::multipart::target(authorized.request, &authorized.route.target)?;
    multipart::abort::run(&authorized.call, &target).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

async fn list_parts(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let target = &authorized.route.target;
    let input = extract::multipart::list_parts(authorized.request, target)?;
    let output = multipart::list_parts::run(&authorized.call, &input).await?;
    Ok(reply::multipart::list_parts(&output, &input, target))
}

async fn list_uploads(authorized: &AuthorizedRequest<'_>) -> Result<Reply, Error> {
    let (input, encoding) = extract::multipart::list_uploads(authorized.request, &authorized.route.target)?;
    let page = multipart::list_uploads::run(&authorized.call, &input).await?;
    Ok(reply::multipart::list_uploads(&page, &input, encoding))
}
