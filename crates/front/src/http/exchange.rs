//! One request and its reply, on every public listener: log entry, head, body, and the headers that all replies have.

use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;

use actix_web::HttpMessage as _;
use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::body::BoxBody;
use actix_web::dev;
use actix_web::http::StatusCode;
use actix_web::http::header;
use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;
use bytes::Bytes;

use super::body::request_body::RequestBody;
use super::guard::SocketBody;
use super::head::tls_version;
use super::reply::Reply;
use super::reply::ReplyBody;
use super::reply::stream::LengthOnly;
use super::reply::stream::ObjectBody;
use super::reply::stream::StreamedBody;
use crate::gateway::Gateway;
use crate::gateway::rate_limit::RETRY_AFTER;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::s3::HOST_ID;
use crate::s3::error::Error;
use crate::s3::operation::Operation;
use crate::sys::peer::Peer;

/// The application of a listener.
pub trait FrontEnd {
    /// Lets the gateway admit a request, and answers it.
    async fn handle(
        &self,
        request: &Request<'_>,
        body: &mut RequestBody,
        log: &mut RequestLog,
    ) -> Result<Reply, Error>;

    /// Builds the reply for an error, in the format of this front end.
    fn error_reply(&self, head: &HttpRequest, error: &Error, log: &RequestLog) -> Reply;

    /// Adds headers that both results and errors have.
    fn add_headers(&self, _request: &Request<'_>, _log: &RequestLog, _reply: &mut Reply) {}
}

/// Answers a request. All log lines that it causes have its id, and its stages are part of its trace.
pub async fn serve(
    gateway: &Gateway,
    front_end: &impl FrontEnd,
    head: &HttpRequest,
    payload: dev::Payload,
) -> HttpResponse {
    let mut log = gateway.begin_log(gateway.limiter.client(head), head);
    log.tls_version = tls_version(head, log.client);
    let (scope, id, peer) = (log.scope().clone(), log.id(), head.conn_data::<Rc<Peer>>());
    let mut served = pin!(serve_logged(gateway, front_end, head, payload, log));
    poll_fn(|cx| {
        let _entered = (scope.enter(), peer.map(|peer| peer.enter(id.0)));
        served.as_mut().poll(cx)
    })
    .await
}

async fn serve_logged(
    gateway: &Gateway,
    front_end: &impl FrontEnd,
    head: &HttpRequest,
    payload: dev::Payload,
    mut log: RequestLog,
) -> HttpResponse {
    let socket = head.extensions().get::<SocketBody>().cloned();
    let mut body = RequestBody::new(payload).with_socket(socket);
    let (request, epoch) = (Request::new(head), gateway.read_epoch());
    let mut result = match &request {
        Ok(request) => front_end.handle(request, &mut body, &mut log).await,
        Err(error) => Err(error.clone()),
    };
    let status = result.as_ref().map_or_else(|error| error.code.status(), |reply| reply.status.as_u16());
    if log.identity.is_some()
        && let Err(error) = gateway.confirm_refusal(head.method().as_str(), status, epoch).await
    {
        result = Err(error);
    }
    let is_fully_read = request.as_ref().is_ok_and(|request| body.is_fully_read(request));
    log.received = body.received();
    let mut reply = result.unwrap_or_else(|error| {
        log.code = Some(error.code);
        let mut reply = front_end.error_reply(head, &error, &log);
        if reply.status == StatusCode::SERVICE_UNAVAILABLE {
            reply.set("retry-after", error.element_value(RETRY_AFTER).unwrap_or("1"));
        }
        reply
    });
    if let Ok(request) = &request {
        front_end.add_headers(request, &log, &mut reply);
    }
    respond(reply, log, is_fully_read)
}

/// Adds the headers that all replies have and converts the body for actix. Closes the connection if the
/// request body was not read to its end: the rest must not be parsed as the next request.
fn respond(mut reply: Reply, mut request_log: RequestLog, is_fully_read: bool) -> HttpResponse {
    request_log.set_status(reply.status.as_u16());
    let id = request_log.id().digits();
    reply.set_owned(const { HeaderName::from_static("x-amz-request-id") }, id.to_vec());
    if request_log.operation == Some(Operation::Iam) {
        // SDKs look for the id of IAM and STS requests here.
        reply.set_owned(HeaderName::from_static("x-amzn-requestid"), id.to_vec());
    }
    reply
        .headers
        .insert(const { HeaderName::from_static("x-amz-id-2") }, const { HeaderValue::from_static(HOST_ID) });
    reply.headers.insert(header::SERVER, HeaderValue::from_static("Holdall"));
    let headers = &reply.headers;
    request_log.note_reply_headers(|| headers.iter().map(|(name, value)| (name.as_str(), value.as_bytes())));
    let body = match reply.body {
        ReplyBody::Empty => BoxBody::new(()),
        ReplyBody::Bytes(bytes) => {
            request_log.sent = bytes.len() as u64;
            BoxBody::new(Bytes::from(bytes))
        }
        ReplyBody::Length(length) => BoxBody::new(LengthOnly(length)),
        ReplyBody::Stream(length, stream) => BoxBody::new(StreamedBody::new(length, stream, request_log)),
        ReplyBody::Object(mut reader) => match reader.take_inline() {
            Some(bytes) => {
                request_log.sent = bytes.len() as u64;
                BoxBody::new(bytes)
            }
            None => BoxBody::new(ObjectBody::new(reader, request_log)),
        },
    };
    let mut response = HttpResponse::with_body(reply.status, body);
    *response.headers_mut() = reply.headers;
    if !is_fully_read {
        response.head_mut().set_connection_type(actix_web::http::ConnectionType::Close);
    }
    response
}
