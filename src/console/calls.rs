//! Calls of the page that are neither S3 nor IAM. Documents are JSON in both directions.
//!
//! A call is signed like a request of S3, and its signature covers the body. The path of a request is that of `pipeline`: authenticate,
//! read the body, authorize, answer. These calls belong to the page, and change with it.

use std::net::IpAddr;
use std::pin::pin;
use std::time::Instant;

use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::dev;
use actix_web::http::StatusCode;
use actix_web::http::header;
use actix_web::http::header::HeaderValue;
use serde::Deserialize;
use serde::Serialize;

use super::Console;
use super::administration;
use super::administration::AdminApi;
use super::people;
use super::sessions;
use super::share_links;
use crate::api::s3::pipeline::Pipeline;
use crate::api::s3::pipeline::in_scope;
use crate::api::s3::pipeline::respond;
use crate::auth::PayloadVerification;
use crate::auth::UnverifiedCredentials;
use crate::base::Identity;
use crate::config;
use crate::http::body::request_body::RequestBody;
use crate::http::rate_limit::RETRY_AFTER;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::http::request::Request;
use crate::http::request_log::RequestLog;
use crate::iam::login_profile;
use crate::iam::share_link::is_visitor;
use crate::ops::RequestContext;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Largest document of a call in bytes.
const BODY_BYTES_MAX: usize = 64 << 10;

/// An authenticated call with its body.
pub(super) struct Call<'a> {
    pub pipeline: &'a Pipeline,
    pub admin: Option<&'a dyn AdminApi>,
    pub settings: &'a config::Console,
    pub context: RequestContext<'a>,
    /// Query as sent, without the question mark.
    pub query: &'a str,
    pub body: &'a [u8],
    /// Address that limits by address count.
    pub address: IpAddr,
}

impl<'a> Call<'a> {
    /// Reads the document of the request.
    pub(super) fn document<T: Deserialize<'a>>(&self) -> Result<T, Error> {
        let invalid = |error: serde_json::Error| {
            Error::with(ErrorCode::InvalidRequest, format!("The document is not valid: {error}"))
        };
        serde_json::from_slice(self.body).map_err(invalid)
    }
}

/// Answers a call.
pub async fn serve(console: &Console, head: &HttpRequest, payload: dev::Payload) -> HttpResponse {
    let log = console.pipeline.begin_log(head);
    let scope = log.scope().clone();
    let served = pin!(serve_logged(console, head, payload, log));
    in_scope(&scope, served).await
}

async fn serve_logged(
    console: &Console,
    head: &HttpRequest,
    payload: dev::Payload,
    mut log: RequestLog,
) -> HttpResponse {
    let mut body = RequestBody::new(payload);
    let request = Request::new(head);
    let result = match &request {
        Ok(request) => process(console, request, &mut body, &mut log).await,
        Err(error) => Err(error.clone()),
    };
    let is_fully_read = request.as_ref().is_ok_and(|request| body.is_fully_read(request));
    log.received = body.received();
    let reply = result.unwrap_or_else(|error| {
        log.code = Some(error.code);
        error_reply(&error)
    });
    respond(reply, log, is_fully_read)
}

async fn process(
    console: &Console,
    request: &Request<'_>,
    body: &mut RequestBody,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let pipeline = console.pipeline.as_ref();
    let (service, now) = (pipeline.service.as_ref(), Instant::now());
    pipeline.admission.check_address(&log.client, &mut log.bill, now)?;
    // Cached callers are outdated if another server has changed something since.
    service.request_buckets(None).await?;
    let claimed_caller = service.look_up_caller(request.with_head(UnverifiedCredentials::of)).await?;
    let (identity, payload) = pipeline.authenticate(request, &claimed_caller, &log.client)?.into_parts();
    log.identity = Some(identity.clone());
    if identity != Identity::Anonymous && !matches!(payload, PayloadVerification::Sha256(_)) {
        let message = "x-amz-content-sha256 must be the SHA-256 of the body";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    if identity.caller().is_some_and(is_visitor) {
        return Err(Error::with(ErrorCode::AccessDenied, "Visitors of a share link cannot do this."));
    }
    pipeline.admission.admit(&identity, &mut log.bill, now)?;
    let body = body.document(request, payload, BODY_BYTES_MAX).await?;
    let name = request.path.strip_prefix("/-/api/").unwrap_or_default();
    let context = RequestContext {
        identity: &identity,
        permissions: claimed_caller.permissions(&identity),
        request,
        source_ip: log.client.address,
        is_secure: log.client.is_secure,
        signed: None,
        request_id: log.id(),
        operation: name,
    };
    let address = log.client.rate_limit_address();
    let (admin, query) = (console.admin.as_deref(), request.raw_query);
    answer(
        &Call { pipeline, admin, settings: &console.settings, context, query, body: &body, address },
        request.method,
        name,
    )
    .await
}

/// Answers an authenticated call. There is one line for each.
async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    match (method, name) {
        ("GET", "settings") => settings(call).await,
        ("POST", "sign-in") => sessions::sign_in(call).await,
        ("POST", "session") => sessions::start(call).await,
        ("DELETE", "sessions") => sessions::end_all(call).await,
        ("GET", "invitations") => people::list_invitations(call).await,
        ("POST", "invitations") => people::invite(call).await,
        ("DELETE", "invitations") => people::revoke_invitation(call).await,
        ("POST", "invitation") => people::read_invitation(call).await,
        ("POST", "register") => people::register(call).await,
        ("GET", "login") => people::login(call).await,
        ("PUT", "login") => people::set_disabled(call).await,
        ("PUT", "home") => people::set_home(call).await,
        _ if name.starts_with("admin/") => administration::answer(call, method, name).await,
        (method, name) if name.starts_with("share-links") => share_links::answer(call, method, name).await,
        _ => {
            Err(Error::with(ErrorCode::MethodNotAllowed, format!("The console has no call {method} {name}.")))
        }
    }
}

/// Returns what the page must know before anybody has signed in.
async fn settings(call: &Call<'_>) -> Result<Reply, Error> {
    let region = call.pipeline.service.region();
    let provider = call.settings.provider.as_ref().map(|provider| {
        serde_json::json!({
            "issuer": provider.issuer,
            "client_id": provider.client_id,
            "role": provider.role,
            "label": provider.label,
        })
    });
    Ok(json(&serde_json::json!({
        "version": env!("CARGO_PKG_VERSION"),
        "region": region,
        "registration": call.settings.registration,
        "home_quota": call.settings.home_quota,
        "passwords": login_profile::exist(call.pipeline.service.iam()).await?,
        "provider": provider,
    })))
}

/// Builds a reply with a JSON document.
pub(super) fn json(document: &impl Serialize) -> Reply {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    reply.headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Serialization into memory fails only for types that cannot be serialized at all.
    reply.body = ReplyBody::Bytes(serde_json::to_vec(document).unwrap_or_default());
    reply
}

pub(super) fn error_reply(error: &Error) -> Reply {
    let mut reply = json(&serde_json::json!({ "code": error.code.as_str(), "message": error.message }));
    reply.status = StatusCode::from_u16(error.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    if reply.status == StatusCode::SERVICE_UNAVAILABLE {
        reply.set("retry-after", error.element_value(RETRY_AFTER).unwrap_or("1"));
    }
    reply
}
