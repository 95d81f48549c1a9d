//! An authenticated call of MinIO's admin API: its parameters, its documents, and the permissions that it needs.
//!
//! Documents with secrets are encrypted with the secret key of the caller, in both directions.

use actix_web::http::StatusCode;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::dispatch;
use super::error::CallError;
use super::metrics;
use super::remote_targets::RemoteTargets;
use crate::api::s3::pipeline::Pipeline;
use crate::auth::Secret;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Timestamp;
use crate::gateway::Entrance;
use crate::gateway::proof::BearerToken;
use crate::gateway::proof::RequiredSignature;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::iam::IamContext;
use crate::iam::Page;
use crate::iam::Paging;
use crate::ops::ClaimedCaller;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::policy::RequiredPermission;
use crate::s3::error::Error;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;

/// Largest document of a call in bytes. It has room for the longest policy that IAM accepts.
const BODY_BYTES_MAX: usize = 256 << 10;

/// An authenticated call with its body.
pub(super) struct Call<'a> {
    pub service: &'a Service,
    pub context: RequestContext<'a>,
    pub request: &'a Request<'a>,
    /// Time at which the server started.
    pub started: Timestamp,
    pub remote_targets: Option<&'a dyn RemoteTargets>,
    pub pipeline: &'a Pipeline,
    /// The credentials that the gateway has verified.
    pub caller: &'a ClaimedCaller,
    secret: &'a Secret,
    body: Vec<u8>,
}

/// Result of a call.
pub(super) type Answer = Result<Reply, CallError>;

/// Answers a call of the admin API, or a request for metrics.
pub async fn serve(
    pipeline: &Pipeline,
    request: &Request<'_>,
    body: &mut RequestBody,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let (path, entrance) = (request.path.strip_prefix("/minio/").unwrap_or_default(), Entrance::MinioAdmin);
    if metrics::is_page(path) {
        let (admitted, ()) = pipeline.gateway.admit(entrance, request, None, BearerToken, log).await?;
        return metrics::page(pipeline, &admitted, request, path).await;
    }
    let (admitted, (payload, secret)) =
        pipeline.gateway.admit(entrance, request, None, RequiredSignature, log).await?;
    body.sent_by(&admitted);
    let answered = admitted.call(path, async |service, context| {
        let _document = admitted.reserve_document(BODY_BYTES_MAX).await?;
        let body = body.text_document(request, payload, BODY_BYTES_MAX).await?;
        let (started, remote_targets) = (pipeline.started, pipeline.remote_targets.as_deref());
        let (caller, secret) = (admitted.caller(), &secret);
        let call =
            Call { service, context, request, started, remote_targets, pipeline, caller, secret, body };
        Ok(dispatch::answer(&call, path).await)
    });
    let answer = answered.await?;
    // Errors before this line are documents of S3, which the clients of MinIO understand, and not of IAM.
    log.operation = Some(Operation::Iam);
    Ok(answer.unwrap_or_else(|error| {
        log.code = Some(error.error.code);
        error.reply(log.id())
    }))
}

impl<'a> Call<'a> {
    /// Returns the context for functions of `iam`, which require this action of MinIO.
    pub fn iam(&'a self, action: &'a str) -> Result<IamContext<'a>, CallError> {
        let iam = IamContext::new(self.service.iam(), &self.context, action)?;
        // The key for an encrypted document takes 64 MiB to compute.
        iam.require_possible()?;
        Ok(iam)
    }

    /// Requires an action about the whole deployment, or about a bucket.
    pub fn authorize(&self, action: &str, bucket: Option<&BucketName>) -> Result<(), CallError> {
        let permission = RequiredPermission::new(action, bucket, None);
        Ok(self.service.authorize_administration(&self.context, &permission, MAIN_CANONICAL_ID)?)
    }

    /// Returns whether an action about the caller's own account is allowed.
    pub fn allows(&self, action: &str) -> bool {
        let permission = RequiredPermission::new(action, None, None);
        let owner = self.context.identity.caller().map(|caller| &*caller.canonical_id).unwrap_or_default();
        self.service.may_administer(&self.context, &permission, owner)
    }

    /// Returns a query parameter; empty if it was not sent.
    pub fn parameter(&self, name: &str) -> &str {
        self.request.query.get(name).unwrap_or_default()
    }

    /// Reads the query parameter that names a bucket.
    pub fn bucket(&self) -> Result<BucketName, CallError> {
        BucketName::new(self.parameter("bucket")).map_err(|error| CallError::invalid(error.to_string()))
    }

    /// The body as text.
    pub fn text(&self) -> Result<&str, CallError> {
        std::str::from_utf8(&self.body).map_err(|_| CallError::invalid("The document is not UTF-8."))
    }

    /// Reads a document that is not encrypted.
    pub fn plain_document<T: DeserializeOwned>(&self) -> Result<T, CallError> {
        parse(&self.body)
    }

    /// Reads an encrypted document.
    pub async fn document<T: DeserializeOwned>(&self) -> Result<T, CallError> {
        parse(&self.service.iam().decrypt_document(self.secret, self.body.clone()).await?)
    }

    /// Builds a reply with an encrypted document.
    pub async fn encrypted(&self, document: &impl Serialize) -> Answer {
        // Serialization into memory fails only for types that cannot be serialized at all.
        let plain = serde_json::to_vec(document).unwrap_or_default();
        let encrypted = self.service.iam().encrypt_document(self.secret, plain).await?;
        Ok(Reply::bytes("application/octet-stream", encrypted))
    }
}

fn parse<T: DeserializeOwned>(document: &[u8]) -> Result<T, CallError> {
    serde_json::from_slice(document)
        .map_err(|error| CallError::invalid(format!("The document is not valid: {error}")))
}

/// Returns the items of all pages of a list.
pub(super) async fn all_pages<T>(
    list: impl AsyncFn(&Paging) -> Result<Page<T>, Error>,
) -> Result<Vec<T>, Error> {
    let (mut items, mut paging) = (Vec::new(), Paging::all());
    loop {
        let page = list(&paging).await?;
        items.extend(page.items);
        let Some(next) = page.next else { return Ok(items) };
        paging = Paging::new(Some(&next), Some(Paging::LIMIT_MAX))?;
    }
}

/// Builds the reply to a change.
pub(super) fn done() -> Reply {
    Reply::empty(StatusCode::OK)
}
