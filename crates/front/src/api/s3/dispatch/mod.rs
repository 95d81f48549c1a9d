//! Runs each S3 operation: reads its input from the request, calls `ops`, and builds the reply. Operations that
//! Holdall does not have are listed too, and return 501.

mod access_control;
mod configuration;
mod encryption;
mod lifecycle;
mod listing;
mod object_lock;
mod restore;
mod select;
mod tagging;
mod versioning;

use super::dialect::Dialect;
use super::extract;
use super::extract::bucket_of;
use super::extract::name_of;
use super::extract::not_implemented;
use super::if_range;
use crate::api::minio::extensions;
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
use crate::ops::object::NewObjectAttributes;
use crate::ops::object::ObjectRef;
use crate::ops::object::copy::CopySource;
use crate::s3::document;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::store::ByteSource as _;

use actix_web::http::StatusCode;

/// Maximum size of the document of a configuration in bytes: fifty bucket tags with every character escaped.
/// PutObjectTagging is authorized after the document is read, so any client can send one.
const CONFIGURATION_BYTES_MAX: usize = 256 << 10;

type ReplyResult = Result<Reply, Error>;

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

impl AuthorizedRequest<'_> {
    fn bucket(&self) -> Result<BucketName, Error> {
        bucket_of(&self.route.target)
    }

    fn object(&self) -> Result<ObjectRef, Error> {
        name_of(self.request, &self.route.target)
    }

    fn dialect(&self) -> Dialect {
        Dialect::of(self.request, self.call.is_like_minio())
    }

    /// Converts the user metadata of the request for a new object.
    fn convert_metadata(&self, attributes: &mut NewObjectAttributes) {
        if !attributes.user_metadata.is_empty() {
            let is_in_query = |name: &str| {
                self.request.hoisted.iter().any(|(other, _)| other.strip_prefix("x-amz-meta-") == Some(name))
            };
            self.dialect().convert_metadata(&mut attributes.user_metadata, is_in_query);
        }
    }

    /// Gives the source of a copy the key that was authorized. Its header can have two readings.
    fn resolve_source(&self, source: &mut CopySource) {
        self.call.source_key().into_iter().for_each(|key| source.name.key.clone_from(key));
    }
}

/// Authorized request with its document.
struct RequestWithDocument<'a> {
    request: &'a Request<'a>,
    target: &'a Target,
    context: OperationContext<'a>,
    document: Vec<u8>,
}

impl RequestWithDocument<'_> {
    fn bucket(&self) -> Result<BucketName, Error> {
        bucket_of(self.target)
    }

    fn object(&self) -> Result<ObjectRef, Error> {
        name_of(self.request, self.target)
    }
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
        O::ListBuckets => listing::list_buckets(&authorized).await,
        O::CreateBucket => Box::pin(create_bucket(authorized, request_body)).await,
        O::HeadBucket => head_bucket(&authorized).await,
        O::DeleteBucket => Box::pin(delete_bucket(&authorized)).await,
        O::GetBucketLocation => on_bucket(&authorized, bucket::head::run, |head| reply::bucket::location(&head)).await,
        O::ListObjects => listing::list_objects(&authorized).await,
        O::ListObjectsV2 => listing::list_objects_v2(&authorized).await,
        O::ListObjectVersions => Box::pin(listing::list_object_versions(&authorized)).await,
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
        O::UploadPart => Box::pin(upload_part(authorized, request_body)).await,
        O::UploadPartCopy => Box::pin(copy_part(&authorized)).await,
        O::CompleteMultipartUpload => Box::pin(complete_upload(authorized, request_body)).await,
        O::AbortMultipartUpload => Box::pin(abort_upload(&authorized)).await,
        O::ListParts => Box::pin(list_parts(&authorized)).await,
        O::ListMultipartUploads => Box::pin(listing::list_uploads(&authorized)).await,

        O::GetBucketAcl => Box::pin(on_bucket(&authorized, bucket::acl::get, |acl| reply::access::acl(&acl))).await,
        O::PutBucketAcl => Box::pin(with_document(authorized, request_body, access_control::put_bucket_acl)).await,
        O::GetBucketPolicy => Box::pin(on_bucket(&authorized, bucket::policy::get, reply::access::policy)).await,
        O::PutBucketPolicy => Box::pin(with_document(authorized, request_body, access_control::put_policy)).await,
        O::DeleteBucketPolicy => Box::pin(on_bucket(&authorized, bucket::policy::delete, no_content)).await,
        O::GetBucketPolicyStatus => Box::pin(on_bucket(&authorized, bucket::policy::status, reply::access::policy_status)).await,
        O::GetPublicAccessBlock => Box::pin(on_bucket(&authorized, bucket::public_access::get, reply::access::public_access_block)).await,
        O::PutPublicAccessBlock => Box::pin(with_document(authorized, request_body, access_control::put_public_access)).await,
        O::DeletePublicAccessBlock => Box::pin(on_bucket(&authorized, bucket::public_access::delete, no_content)).await,
        O::GetAccountPublicAccessBlock => Box::pin(access_control::get_account_public_access(&authorized)).await,
        O::PutAccountPublicAccessBlock => Box::pin(with_document(authorized, request_body, access_control::put_account_public_access)).await,
        O::DeleteAccountPublicAccessBlock => Box::pin(access_control::delete_account_public_access(&authorized)).await,
        O::GetBucketOwnershipControls => Box::pin(on_bucket(&authorized, bucket::ownership::get, reply::access::ownership)).await,
        O::PutBucketOwnershipControls => Box::pin(with_document(authorized, request_body, access_control::put_ownership)).await,
        O::DeleteBucketOwnershipControls => Box::pin(on_bucket(&authorized, bucket::ownership::delete, no_content)).await,
        O::GetBucketTagging => Box::pin(on_bucket(&authorized, bucket::tagging::get, |tags| reply::access::tags(&tags))).await,
        O::PutBucketTagging => Box::pin(with_document(authorized, request_body, tagging::put_bucket_tags)).await,
        O::DeleteBucketTagging => Box::pin(on_bucket(&authorized, bucket::tagging::delete, no_content)).await,
        O::ListTagsForResource => Box::pin(on_bucket(&authorized, bucket::tagging::list, |tags| reply::access::resource_tags(&tags))).await,
        O::TagResource => Box::pin(with_document(authorized, request_body, tagging::tag_resource)).await,
        O::UntagResource => Box::pin(tagging::untag_resource(&authorized)).await,
        O::GetObjectAcl => Box::pin(access_control::get_object_acl(&authorized)).await,
        O::PutObjectAcl => Box::pin(with_document(authorized, request_body, access_control::put_object_acl)).await,
        O::GetObjectTagging => Box::pin(tagging::get_object_tags(&authorized)).await,
        O::PutObjectTagging => Box::pin(with_document(authorized, request_body, tagging::put_object_tags)).await,
        O::DeleteObjectTagging => Box::pin(tagging::delete_object_tags(&authorized)).await,

        O::GetBucketCors => Box::pin(on_bucket(&authorized, bucket::cors::get, |rules| reply::configuration::cors(&rules))).await,
        O::PutBucketCors => Box::pin(with_document(authorized, request_body, configuration::put_cors)).await,
        O::DeleteBucketCors => Box::pin(on_bucket(&authorized, bucket::cors::delete, no_content)).await,
        O::GetBucketWebsite => Box::pin(on_bucket(&authorized, bucket::website::get, |website| reply::configuration::website(&website))).await,
        O::PutBucketWebsite => Box::pin(with_document(authorized, request_body, configuration::put_website)).await,
        O::DeleteBucketWebsite => Box::pin(on_bucket(&authorized, bucket::website::delete, no_content)).await,
        O::GetBucketLogging => Box::pin(on_bucket(&authorized, bucket::logging::get, |logging| reply::configuration::logging(logging.as_ref()))).await,
        O::PutBucketLogging => Box::pin(with_document(authorized, request_body, configuration::put_logging)).await,
        O::GetBucketNotificationConfiguration => Box::pin(on_bucket(&authorized, bucket::notification::get, |rules| extensions::notifications(authorized.request, &rules))).await,
        O::PutBucketNotificationConfiguration => Box::pin(with_document(authorized, request_body, configuration::put_notifications)).await,
        O::ListenBucketNotification => Box::pin(configuration::listen(&authorized)).await,
        O::GetBucketRequestPayment => Box::pin(on_bucket(&authorized, bucket::request_payment::get, reply::configuration::request_payment)).await,
        O::PutBucketRequestPayment => Box::pin(with_document(authorized, request_body, configuration::put_request_payment)).await,
        O::GetBucketAccelerateConfiguration => Box::pin(on_bucket(&authorized, bucket::accelerate::get, reply::configuration::acceleration)).await,
        O::PutBucketAccelerateConfiguration => Box::pin(with_document(authorized, request_body, configuration::put_acceleration)).await,
        O::GetBucketAnalyticsConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketAnalyticsConfiguration => Box::pin(with_document(authorized, request_body, configuration::put_one)).await,
        O::DeleteBucketAnalyticsConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketAnalyticsConfigurations => Box::pin(configuration::list(&authorized)).await,
        O::GetBucketIntelligentTieringConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketIntelligentTieringConfiguration => Box::pin(with_document(authorized, request_body, configuration::put_one)).await,
        O::DeleteBucketIntelligentTieringConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketIntelligentTieringConfigurations => Box::pin(configuration::list(&authorized)).await,
        O::GetBucketInventoryConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketInventoryConfiguration => Box::pin(with_document(authorized, request_body, configuration::put_one)).await,
        O::DeleteBucketInventoryConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketInventoryConfigurations => Box::pin(configuration::list(&authorized)).await,
        O::GetBucketMetricsConfiguration => Box::pin(configuration::get_one(&authorized)).await,
        O::PutBucketMetricsConfiguration => Box::pin(with_document(authorized, request_body, configuration::put_one)).await,
        O::DeleteBucketMetricsConfiguration => Box::pin(configuration::delete_one(&authorized)).await,
        O::ListBucketMetricsConfigurations => Box::pin(configuration::list(&authorized)).await,

        O::GetBucketEncryption => Box::pin(on_bucket(&authorized, bucket::encryption::get, |encryption| Reply::document(encryption.write()))).await,
        O::PutBucketEncryption => Box::pin(with_document(authorized, request_body, encryption::put)).await,
        O::DeleteBucketEncryption => Box::pin(on_bucket(&authorized, bucket::encryption::delete, no_content)).await,
        O::UpdateObjectEncryption => Box::pin(with_document(authorized, request_body, encryption::update)).await,

        O::GetBucketVersioning => Box::pin(versioning::get_versioning(&authorized)).await,
        O::PutBucketVersioning => Box::pin(with_document(authorized, request_body, versioning::put_versioning)).await,
        O::GetBucketLifecycleConfiguration => Box::pin(lifecycle::get_lifecycle(&authorized)).await,
        O::PutBucketLifecycleConfiguration => Box::pin(with_document(authorized, request_body, lifecycle::put_lifecycle)).await,
        O::DeleteBucketLifecycle => Box::pin(on_bucket(&authorized, bucket::lifecycle::delete, no_content)).await,
        O::GetObjectLockConfiguration => Box::pin(on_bucket(&authorized, bucket::object_lock::get, reply::bucket::object_lock)).await,
        O::PutObjectLockConfiguration => Box::pin(with_document(authorized, request_body, object_lock::put_configuration)).await,
        O::GetObjectRetention => Box::pin(object_lock::get_retention(&authorized)).await,
        O::PutObjectRetention => Box::pin(with_document(authorized, request_body, object_lock::put_retention)).await,
        O::GetObjectLegalHold => Box::pin(object_lock::get_legal_hold(&authorized)).await,
        O::PutObjectLegalHold => Box::pin(with_document(authorized, request_body, object_lock::put_legal_hold)).await,
        O::RestoreObject => Box::pin(with_document(authorized, request_body, restore::restore)).await,

        O::GetBucketReplication => Box::pin(on_bucket(&authorized, bucket::replication::get, |rules| reply::configuration::replication(&rules))).await,
        O::PutBucketReplication => Box::pin(with_document(authorized, request_body, configuration::put_replication)).await,
        O::DeleteBucketReplication => Box::pin(on_bucket(&authorized, bucket::replication::delete, |()| extensions::no_content_or_ok(authorized.request))).await,

        // `pipeline` handles forms, preflight requests and IAM calls before they get here: a form contains
        // its own signature, and a preflight request has none.
        O::PostObject | O::Preflight
        | O::BucketMetadata | O::BucketAbac | O::BucketDefaultStorageClass | O::CreateSession
        | O::GetObjectTorrent | O::GetPart | O::ObjectAnnotation
        | O::Iam => Err(not_implemented("Operation", operation.name())),
    }
}

/// Runs an operation whose only input is the bucket, and builds the reply from its output.
async fn on_bucket<T>(
    authorized: &AuthorizedRequest<'_>,
    run: impl AsyncFnOnce(&OperationContext<'_>, &BucketName) -> Result<T, Error>,
    reply: impl FnOnce(T) -> Reply,
) -> ReplyResult {
    run(&authorized.call, &authorized.bucket()?).await.map(reply)
}

fn no_content((): ()) -> Reply {
    Reply::empty(StatusCode::NO_CONTENT)
}

/// Reads the document of a request, and passes both to the handler of the operation.
async fn with_document<'a>(
    authorized: AuthorizedRequest<'a>,
    request_body: &mut RequestBody,
    handle: impl AsyncFnOnce(RequestWithDocument<'a>) -> ReplyResult,
) -> ReplyResult {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let document = request_body.document(request, payload, CONFIGURATION_BYTES_MAX).await?;
    handle(RequestWithDocument { request, target: &route.target, context: call, document }).await
}

async fn create_bucket(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let document = request_body.document(request, payload, DOCUMENT_BYTES_MAX).await?;
    let input = extract::bucket::create(request, &route.target, &document)?;
    let name = bucket_of(&route.target)?;
    Ok(reply::bucket::create(&bucket::create::run(&call, input).await?, &name))
}

async fn delete_bucket(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let deleted = on_bucket(authorized, bucket::delete::run, no_content).await;
    deleted.map_err(|error| extensions::explain_forced_deletion(authorized.request, error))
}

async fn head_bucket(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let name = authorized.bucket()?;
    Ok(reply::bucket::head(&bucket::head::run(&authorized.call, &name).await?, &name))
}

async fn put_object(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
    let mut input = extract::object::put(authorized.request, &authorized.route.target)?;
    authorized.convert_metadata(&mut input.attributes);
    let AuthorizedRequest { request, call, payload, .. } = authorized;
    let offset = extract::object::write_offset(request)?;
    let body = request_body.decode(request, payload)?;
    let Some(offset) = offset else {
        return Ok(reply::object::put(&object::put::run(&call, input, body).await?));
    };
    Ok(reply::object::append(&Box::pin(object::append::run(&call, input, offset, body)).await?))
}

async fn rename_object(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let input = extract::object::rename(authorized.request, &authorized.route.target)?;
    let version = match authorized.request.text("x-amz-client-token")?.filter(|token| !token.is_empty()) {
        Some(token) => object::rename::run_once(&authorized.call, &input, token).await?,
        None => object::rename::run(&authorized.call, &input).await?,
    };
    Ok(Reply::empty(StatusCode::OK).of_version(version))
}

async fn get_object(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, options) =
        extract::object::get(authorized.request, &authorized.route.target, authorized.is_signed)?;
    if authorized.request.has(if_range::HEADER) {
        let read = async |selection| {
            let input = object::get::Input { selection, ..input.clone() };
            Ok(reply::object::get(object::get::run(&authorized.call, &input).await?, &options))
        };
        return Box::pin(if_range::read(authorized.request, &input.selection, if_range::ETAG_OR_DATE, read))
            .await;
    }
    Ok(reply::object::get(object::get::run(&authorized.call, &input).await?, &options))
}

async fn head_object(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, options) =
        extract::object::get(authorized.request, &authorized.route.target, authorized.is_signed)?;
    Ok(reply::object::head(&object::head::run(&authorized.call, &input).await?, &options))
}

async fn delete_object(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let input = extract::object::delete(authorized.request, &authorized.route.target)?;
    Ok(reply::object::delete(&object::delete::run(&authorized.call, &input).await?))
}

async fn delete_objects(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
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
    let delete = document::limited_delete(&text)?;
    let (quiet, bypass) = (delete.quiet, extract::switch(request, "x-amz-bypass-governance-retention")?);
    Ok(reply::object::delete_many(&object::delete_many::run(&call, &bucket, delete, bypass).await?, quiet))
}

async fn copy_object(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let mut input = extract::object::copy(authorized.request, &authorized.route.target)?;
    authorized.resolve_source(&mut input.source);
    authorized.convert_metadata(&mut input.attributes);
    Ok(reply::object::copy(&object::copy::run(&authorized.call, &input).await?))
}

async fn object_attributes(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, requested_attributes) =
        extract::object::attributes(authorized.request, &authorized.route.target)?;
    let output = object::attributes::run(&authorized.call, &input).await?;
    Ok(reply::object::attributes(&output, &input, requested_attributes))
}

async fn create_upload(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let target = &authorized.route.target;
    let mut input = extract::multipart::create(authorized.request, target)?;
    authorized.convert_metadata(&mut input.attributes);
    Ok(reply::multipart::create(&multipart::create::run(&authorized.call, input).await?, target))
}

async fn upload_part(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let body = request_body.decode(request, payload)?;
    let input = extract::multipart::upload_part(request, &route.target, body.expected_digests().algorithm)?;
    Ok(reply::multipart::upload_part(&multipart::upload_part::run(&call, input, body).await?))
}

async fn copy_part(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let mut input = extract::multipart::copy_part(authorized.request, &authorized.route.target)?;
    authorized.resolve_source(&mut input.source);
    Ok(reply::multipart::copy_part(&multipart::copy_part::run(&authorized.call, &input).await?))
}

async fn complete_upload(authorized: AuthorizedRequest<'_>, request_body: &mut RequestBody) -> ReplyResult {
    let AuthorizedRequest { request, route, call, client, payload, .. } = authorized;
    let document = request_body.list_of_parts(request, payload).await?;
    let input = extract::multipart::complete(request, &route.target, &document)?;
    let output = multipart::complete::run(&call, &input).await?;
    Ok(reply::multipart::complete(&output, &route.target, &request.url(&client)))
}

async fn abort_upload(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let target = extract::multipart::target(authorized.request, &authorized.route.target)?;
    multipart::abort::run(&authorized.call, &target).await?;
    Ok(Reply::empty(StatusCode::NO_CONTENT))
}

async fn list_parts(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let target = &authorized.route.target;
    let input = extract::multipart::list_parts(authorized.request, target)?;
    let output = multipart::list_parts::run(&authorized.call, &input).await?;
    Ok(reply::multipart::list_parts(&output, &input, target))
}
