//! Path of a request through the listener: find the endpoint, authenticate, read the body, reply.

use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::dev::Payload;
use actix_web::http::ConnectionType;
use actix_web::http::StatusCode;
use actix_web::http::header;
use actix_web::http::header::HeaderValue;
use actix_web::web;

use super::AdminState;
use super::ReadinessCheck;
use super::body;
use super::endpoints;
use super::endpoints::EndpointMatch;
use super::endpoints::Operation;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::handler::Sender;
use super::handler::json;
use super::process;
use crate::ops::RequestContext;

/// Content type of the Prometheus text format.
const METRICS_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// OpenAPI description of the admin API.
pub(super) const DOCUMENT: &str = include_str!("../../../../../docs/openapi.json");

/// Sends all requests to [`serve`]. The table in [`endpoints`] does the routing, not actix.
pub(super) fn configure(app: &mut web::ServiceConfig) {
    app.default_service(web::to(serve));
}

async fn serve(request: HttpRequest, payload: web::Payload, state: web::Data<AdminState>) -> HttpResponse {
    let found = endpoints::find(request.method().as_str(), request.uri().path());
    let EndpointMatch::Operation(operation, parameter) = found else {
        return no_endpoint(request.uri().path(), found);
    };
    if operation.is_public() {
        return public_page(operation, &state);
    }
    let reply = api(&state, &request, payload.into_inner(), operation, parameter).await;
    reply.unwrap_or_else(|error| error_reply(&error))
}

/// A request that the console has authenticated.
pub struct ConsoleRequest<'a> {
    /// Caller and origin of the request.
    pub context: &'a RequestContext<'a>,
    /// Method.
    pub method: &'a str,
    /// Path as on the admin listener: `/admin/v1/…`.
    pub path: &'a str,
    /// Query as sent, without the question mark.
    pub query: &'a str,
    /// Body, which the signature covers.
    pub body: Vec<u8>,
}

/// Answers a request of the console. The policies of the caller decide what it may do.
pub async fn answer(state: &AdminState, request: ConsoleRequest<'_>) -> HttpResponse {
    let ConsoleRequest { context, method, path, query, body } = request;
    let found = endpoints::find(method, path);
    let EndpointMatch::Operation(operation, parameter) = found else { return no_endpoint(path, found) };
    if operation.is_public() {
        return public_page(operation, state);
    }
    let sender = Sender::Administrator(context);
    let reply = AdminRequest::new(state, sender, operation, parameter, query, body).handle().await;
    reply.unwrap_or_else(|error| error_reply(&error))
}

/// Replies to a request without an endpoint.
fn no_endpoint(path: &str, found: EndpointMatch<'_>) -> HttpResponse {
    match found {
        EndpointMatch::WrongMethod(allowed) => {
            let error =
                AdminError::new(AdminErrorKind::WrongMethod, format!("{path} supports only {allowed}"));
            let mut response = error_reply(&error);
            if let Ok(allowed) = HeaderValue::from_str(&allowed) {
                response.headers_mut().insert(header::ALLOW, allowed);
            }
            response
        }
        _ => error_reply(&AdminError::unknown(format!(
            "there is no endpoint {path:?}; /admin/v1/openapi.json describes all endpoints"
        ))),
    }
}

/// Handles a request that needs credentials. The body is read only after authentication.
async fn api(
    state: &AdminState,
    request: &HttpRequest,
    payload: Payload,
    operation: Operation,
    parameter: &str,
) -> Result<HttpResponse, AdminError> {
    let digest = state
        .authenticator
        .authenticate(request, state.pipeline.upgrade().as_ref().map(|pipeline| &pipeline.gateway))?;
    if operation.takes_body() && operation != Operation::SendSiteMessage {
        body::check_type(request)?;
    }
    let body = body::read(request, payload, &digest, operation).await?;
    let sender = Sender::Operator(request.peer_addr().map(|peer| peer.ip().to_canonical()));
    let query = request.uri().query().unwrap_or_default();
    AdminRequest::new(state, sender, operation, parameter, query, body).handle().await
}

/// Builds an error reply. The connection is closed because the body may not have been read.
fn error_reply(error: &AdminError) -> HttpResponse {
    let mut response = json(error.status(), &error.document());
    if error.kind == AdminErrorKind::Unsigned {
        let scheme = HeaderValue::from_static("AWS4-HMAC-SHA256");
        response.headers_mut().insert(header::WWW_AUTHENTICATE, scheme);
    }
    if let Some(seconds) = error.retry_after.as_deref().and_then(|seconds| seconds.parse().ok()) {
        response.headers_mut().insert(header::RETRY_AFTER, seconds);
    }
    response.head_mut().set_connection_type(ConnectionType::Close);
    response
}

/// Replies to a request that needs no credentials.
fn public_page(operation: Operation, state: &AdminState) -> HttpResponse {
    let ready_for = |index: usize| state.ready_for.as_ref().map_or(&state.ready, |checks| &checks[index]);
    match operation {
        Operation::Ready => readiness(&state.ready),
        Operation::ReadyForReads => readiness(ready_for(0)),
        Operation::ReadyForWrites => readiness(ready_for(1)),
        Operation::Metrics => {
            let text = process::metrics_text(&state.metrics);
            HttpResponse::Ok().insert_header((header::CONTENT_TYPE, METRICS_TYPE)).body(text)
        }
        Operation::Document => {
            HttpResponse::Ok().insert_header((header::CONTENT_TYPE, "application/json")).body(DOCUMENT)
        }
        _ => {
            let version = env!("CARGO_PKG_VERSION");
            json(StatusCode::OK, &serde_json::json!({ "status": "live", "version": version }))
        }
    }
}

/// Replies 200 if the check passes. A server with degraded redundancy is ready.
fn readiness(check: &ReadinessCheck) -> HttpResponse {
    match check() {
        Ok(()) => json(StatusCode::OK, &serde_json::json!({ "status": "ready" })),
        Err(reason) => {
            let status = StatusCode::SERVICE_UNAVAILABLE;
            json(status, &serde_json::json!({ "status": "not ready", "reason": reason }))
        }
    }
}
