//! Processes each S3 request, with one call for each stage:
//!
//! ```text
//!   route ─▶ authenticate ─▶ authorize ─▶ extract ─▶ run ─▶ reply
//!            headers,        policies     └─ dispatch: one line per operation
//!            query or form   and ACLs
//! ```
//!
//! No byte of a body is read before the request is authenticated and authorized. POST forms are the
//! exception: their signature is in the body, so the fields before the file are read first. `rate_limit`
//! applies the limits by address before authentication, and the other limits after authorization.

use std::future::poll_fn;
use std::pin::Pin;
use std::pin::pin;
use std::sync::Arc;
use std::time::Instant;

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
use opentelemetry_sdk::trace::SdkTracer;

use super::cors;
use super::dispatch::AuthorizedRequest;
use super::dispatch::dispatch;
use super::error;
use super::extract;
use super::extract::unsupported::refuse_unsupported;
use super::post_object;
use super::route;
use crate::api::iam;
use crate::api::iam::LargeFormLimit;
use crate::api::minio;
use crate::api::minio::MinioRequest;
use crate::api::minio::RemoteTargets;
use crate::auth::AuthenticatedRequest;
use crate::auth::Identity;
use crate::auth::UnverifiedCredentials;
use crate::auth::Verifier;
use crate::base::RequestId;
use crate::base::Timestamp;
use crate::http::body::request_body::RequestBody;
use crate::http::client::ClientInfo;
use crate::http::guard::SocketBody;
use crate::http::rate_limit;
use crate::http::rate_limit::RateLimiter;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::http::reply::stream::LengthOnly;
use crate::http::reply::stream::ObjectBody;
use crate::http::reply::stream::StreamedBody;
use crate::http::request::Request;
use crate::http::request_log::RequestLog;
use crate::http::server_access_log::begin_entry;
use crate::http::signed_host;
use crate::ops;
use crate::ops::ClaimedCaller;
use crate::ops::OperationRequest;
use crate::ops::RequestBuckets;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::SourceObject;
use crate::ops::bucket::request_payment::check_requester_pays;
use crate::ops::object::ObjectRef;
use crate::s3::HOST_ID;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::store::Bucket;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;
use crate::sys::trace;
use crate::sys::trace::RequestScope;

/// Shared state of all requests: operations, signature verification, limits and metrics.
pub struct Pipeline {
    pub(crate) service: Arc<Service>,
    pub(crate) verifier: Verifier,
    /// Domains whose subdomains are bucket names, in lower case.
    pub(crate) domains: Vec<String>,
    metrics: Arc<Metrics>,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) admission: Arc<RateLimiter>,
    pub(crate) long_forms: LargeFormLimit,
    /// Time at which the server started.
    pub(crate) started: Timestamp,
    pub(crate) remote_targets: Option<Arc<dyn RemoteTargets>>,
    tracer: Option<SdkTracer>,
}

impl Pipeline {
    /// Creates the pipeline. The subdomains of `domains` are bucket names.
    pub fn new(
        service: Arc<Service>,
        verifier: Verifier,
        domains: &[String],
        metrics: Arc<Metrics>,
        entropy: Arc<dyn Entropy>,
        admission: impl Into<Arc<RateLimiter>>,
    ) -> Self {
        let domains = domains.iter().map(|domain| domain.to_ascii_lowercase()).collect();
        let (admission, long_forms) = (admission.into(), LargeFormLimit::default());
        let started = service.clock().now();
        Self {
            service,
            verifier,
            domains,
            metrics,
            entropy,
            admission,
            long_forms,
            started,
            remote_targets: None,
            tracer: None,
        }
    }

    /// Sets the replication targets, which clients of MinIO's admin API can change.
    #[must_use]
    pub fn with_remote_targets(self, remote_targets: Arc<dyn RemoteTargets>) -> Self {
        Self { remote_targets: Some(remote_targets), ..self }
    }

    /// Sets the tracer of requests.
    #[must_use]
    pub fn tracing(self, tracer: Option<SdkTracer>) -> Self {
        Self { tracer, ..self }
    }

    /// Processes one request and returns the response.
    pub async fn serve(&self, head: HttpRequest, payload: dev::Payload) -> HttpResponse {
        let request_log = self.begin_log(&head);
        let scope = request_log.scope().clone();
        let served = pin!(self.serve_logged(head, payload, request_log));
        in_scope(&scope, served).await
    }

    async fn serve_logged(
        &self,
        head: HttpRequest,
        payload: dev::Payload,
        mut request_log: RequestLog,
    ) -> HttpResponse {
        let socket = head.extensions().get::<SocketBody>().cloned();
        let mut request_body = RequestBody::new(payload).with_socket(socket);
        let request = Request::new(&head);
        let mut bucket = None;
        let result = match &request {
            Ok(request) => self.process(request, &mut request_body, &mut request_log, &mut bucket).await,
            Err(error) => Err(error.clone()),
        };
        let is_fully_read = request.as_ref().is_ok_and(|request| request_body.is_fully_read(request));
        request_log.received = request_body.received();
        let mut reply = match result {
            Ok(reply) => reply,
            Err(error) => self.error_reply(&head, &error, &mut request_log),
        };
        if let (Ok(request), Some(bucket)) = (&request, &bucket) {
            cors::add_headers(request, bucket, &mut reply);
        }
        if let Ok(request) = &request {
            report_unread(request, || request.unread(), &mut reply);
        }
        respond(reply, request_log, is_fully_read)
    }

    /// Starts the log entry of a request that has just arrived.
    pub(crate) fn begin_log(&self, head: &HttpRequest) -> RequestLog {
        let mut id = [0; 8];
        self.entropy.fill(&mut id);
        let id = RequestId(u64::from_be_bytes(id));
        let reports = (Arc::clone(&self.metrics), self.tracer.as_ref());
        RequestLog::begin(reports, id, self.admission.client(head), head)
    }

    pub(crate) async fn process(
        &self,
        request: &Request<'_>,
        request_body: &mut RequestBody,
        request_log: &mut RequestLog,
        bucket: &mut Option<Arc<Bucket>>,
    ) -> Result<Reply, Error> {
        match minio::answer(request, &self.domains, &self.service) {
            None => {}
            Some(MinioRequest::Answered(answer)) => return answer,
            Some(MinioRequest::Call) => {
                // These calls are rare, and their future would enlarge that of every request.
                let served = Box::pin(minio::serve(self, request, request_body, request_log)).await;
                let route = Route { operation: Operation::Iam, target: Target::default() };
                return served.map_err(|error| {
                    self.admission.limit_auth_failures(request, &route, request_log, error)
                });
            }
        }
        let route = self.route(request)?;
        request_log.operation = Some(route.operation);
        let buckets = match (&route.target.bucket, &route.target.key) {
            (Some(bucket), Some(key)) if reads_current_object(route.operation) => {
                let reads_body = route.operation == Operation::GetObject;
                self.service.request_buckets_for(bucket, key, reads_body).await
            }
            (bucket, _) => self.service.request_buckets(bucket.as_ref()).await,
        };
        *bucket = buckets.as_ref().ok().and_then(|buckets| buckets.target().cloned());
        let result = self.handle_routed(request, &route, buckets, (request_body, request_log)).await;
        request_log.access_log_entry = bucket.as_ref().and_then(|bucket| {
            begin_entry(&self.service, request, (bucket, &route.target), request_log, "REST")
        });
        result.map_err(|error| self.admission.limit_auth_failures(request, &route, request_log, error))
    }

    /// Processes a request after routing: authenticates, authorizes, and runs the operation.
    async fn handle_routed(
        &self,
        request: &Request<'_>,
        route: &Route,
        buckets: Result<RequestBuckets, ops::Error>,
        (request_body, request_log): (&mut RequestBody, &mut RequestLog),
    ) -> Result<Reply, Error> {
        self.admission.check_address(&request_log.client, &mut request_log.bill, Instant::now())?;
        if route.operation == Operation::PostObject {
            // Forms are rare, and their future would enlarge that of every request.
            let served = post_object::serve(self, request, (route, buckets?), request_body, request_log);
            return Box::pin(served).await;
        }
        if route.operation == Operation::Iam {
            // Cached callers are outdated if the database did not answer.
            buckets?;
            return iam::serve(self, request, request_body, request_log).await;
        }
        if route.operation == Operation::Preflight {
            request_log.identity = Some(Identity::Anonymous);
            return cors::preflight(request, &route.target, buckets?.target());
        }
        let span = trace::span("authenticate");
        let claimed_caller =
            self.service.look_up_caller(request.with_head(UnverifiedCredentials::of)).await?;
        let authenticated = self.authenticate(request, &claimed_caller, &request_log.client)?;
        drop(span);
        let signed = authenticated.signed();
        let (identity, payload) = authenticated.into_parts();
        request_log.identity = Some(identity.clone());
        self.service.record_key_use(&claimed_caller, "s3", self.service.region());
        let context = RequestContext {
            identity: &identity,
            permissions: claimed_caller.permissions(&identity),
            request,
            source_ip: request_log.client.address,
            is_secure: request_log.client.is_secure,
            signed,
            request_id: request_log.id(),
            operation: route.operation.name(),
        };
        let source = match route.operation {
            Operation::CopyObject | Operation::UploadPartCopy => Some(extract::copy_source::name(request)?),
            _ => None,
        };
        let span = trace::span("authorize");
        let buckets = self.service.with_source(buckets?, source.as_ref().map(|name| &name.bucket)).await?;
        let operation_request = operation_request(route, source.as_ref());
        let call = self.service.call(&context, operation_request, buckets.clone()).await?;
        drop(span);
        self.admission.admit(&identity, &mut request_log.bill, Instant::now())?;
        self.check_owners(request, &buckets).await?;
        refuse_unsupported(request, route.operation)?;
        let is_charged = is_charged_to_requester(request, &identity, &buckets)?;
        let is_signed = identity != Identity::Anonymous;
        let client = request_log.client;
        let authorized = AuthorizedRequest { request, route, call, is_signed, client, payload };
        let mut reply = dispatch(authorized, request_body).await?;
        if is_charged {
            reply.set("x-amz-request-charged", "requester");
        }
        Ok(reply)
    }

    fn route(&self, request: &Request<'_>) -> Result<Route, Error> {
        let line = route::RequestLine {
            method: request.method,
            host: request.bytes("host").and_then(|host| std::str::from_utf8(host).ok()),
            path: request.path,
            copies: request.has("x-amz-copy-source"),
            is_control: request.has("x-amz-account-id"),
            is_signed_in_header: request.has("authorization"),
        };
        route::route(&line, &request.query, &self.domains)
    }

    pub(crate) fn authenticate(
        &self,
        request: &Request<'_>,
        claimed_caller: &ClaimedCaller,
        client: &ClientInfo,
    ) -> Result<AuthenticatedRequest, Error> {
        let verify = |headers: &[(&str, &[u8])]| {
            signed_host::verify(request, headers, (client, &self.domains), |head| {
                self.verifier.authenticate(head, claimed_caller, self.service.clock().now())
            })
        };
        let error = match verify(&request.headers) {
            Ok(authenticated) => return Ok(authenticated),
            Err(error) => error,
        };
        // Python clients sign header values as UTF-8 but send them as ISO 8859-1.
        let utf8_headers = match error.code {
            ErrorCode::SignatureDoesNotMatch => request.headers_as_utf8(),
            _ => None,
        };
        let Some(utf8_headers) = utf8_headers else { return Err(error.into()) };
        let utf8_headers: Vec<(&str, &[u8])> =
            utf8_headers.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
        Ok(verify(&utf8_headers)?)
    }

    /// Checks `x-amz-expected-bucket-owner` and `x-amz-source-expected-bucket-owner`.
    async fn check_owners(&self, request: &Request<'_>, buckets: &RequestBuckets) -> Result<(), Error> {
        for (header, bucket) in [
            ("x-amz-expected-bucket-owner", buckets.target()),
            ("x-amz-source-expected-bucket-owner", buckets.source()),
        ] {
            if let (Some(expected), Some(bucket)) = (request.text(header)?, bucket) {
                self.service.check_expected_owner(bucket, expected).await?;
            }
        }
        Ok(())
    }

    /// Builds the reply for an error. The reply to a HEAD request has headers only.
    fn error_reply(&self, head: &HttpRequest, error: &Error, request_log: &mut RequestLog) -> Reply {
        request_log.code = Some(error.code);
        let mut reply = match request_log.operation {
            Some(Operation::Iam) => iam::error::reply(error, request_log.id()),
            _ => self.s3_error_reply(head, error, request_log),
        };
        if reply.status == StatusCode::SERVICE_UNAVAILABLE {
            reply.set("retry-after", error.element_value(rate_limit::RETRY_AFTER).unwrap_or("1"));
        }
        reply
    }

    fn s3_error_reply(&self, head: &HttpRequest, error: &Error, request_log: &RequestLog) -> Reply {
        let status = StatusCode::from_u16(error.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut reply = Reply::empty(status);
        if head.method() != "HEAD" {
            let (path, id) = (head.uri().path(), request_log.id());
            let is_control =
                head.headers().contains_key("x-amz-account-id") && path.starts_with(route::CONTROL_PATH);
            let document = match is_control {
                true => error::control_document(error, id, HOST_ID),
                false => error::document(error, path, id, HOST_ID),
            };
            reply = Reply::document(document);
            reply.status = status;
        }
        for (name, value) in &error.headers {
            reply.set(name, value);
        }
        if error.code == ErrorCode::InvalidRange
            && let Some(size) = error.element_value("ActualObjectSize")
        {
            reply.set("content-range", &format!("bytes */{size}"));
        }
        // Clients send HeadBucket to find out the region. The header is set even if the request is denied.
        if request_log.operation == Some(Operation::HeadBucket) && error.code != ErrorCode::NoSuchBucket {
            reply.set("x-amz-bucket-region", self.service.region());
        }
        reply
    }
}

/// Runs `future` for a request, so that its log lines have the request's id, and its stages are part of the trace.
pub(crate) async fn in_scope<F: Future>(scope: &RequestScope, mut future: Pin<&mut F>) -> F::Output {
    poll_fn(|cx| {
        let _entered = scope.enter();
        future.as_mut().poll(cx)
    })
    .await
}

/// Returns whether an operation begins with the current object of its key.
const fn reads_current_object(operation: Operation) -> bool {
    matches!(operation, Operation::GetObject | Operation::HeadObject | Operation::PutObject)
}

/// Adds the names that were not read to a reply, if this is a debug build and the client asks for them.
pub(crate) fn report_unread<'a>(
    request: &Request<'_>,
    unread: impl FnOnce() -> Vec<&'a str>,
    reply: &mut Reply,
) {
    const REPORT: &str = "x-holdall-unread";
    if cfg!(debug_assertions) && request.has(REPORT) && !reply.headers.contains_key(REPORT) {
        reply.set(REPORT, &unread().join(","));
    }
}

fn operation_request<'a>(route: &'a Route, source: Option<&'a ObjectRef>) -> OperationRequest<'a> {
    OperationRequest {
        operation: route.operation,
        bucket: route.target.bucket.as_ref(),
        key: route.target.key.as_ref(),
        source: source.map(|name| SourceObject {
            bucket: &name.bucket,
            key: &name.key,
            version: name.version,
        }),
    }
}

/// Returns whether the requester pays for the request. Returns an error if the requester has to pay but does not
/// accept charges.
fn is_charged_to_requester(
    request: &Request<'_>,
    identity: &Identity,
    buckets: &RequestBuckets,
) -> Result<bool, Error> {
    let accepts_charges = request.bytes("x-amz-request-payer") == Some(b"requester");
    let mut is_charged = false;
    for bucket in buckets.iter() {
        is_charged |= check_requester_pays(identity, bucket, accepts_charges)?;
    }
    Ok(is_charged)
}

/// Adds the headers that all replies have and converts the body for actix. Closes the connection if the
/// request body was not read to its end: the rest must not be parsed as the next request.
pub(crate) fn respond(mut reply: Reply, mut request_log: RequestLog, is_fully_read: bool) -> HttpResponse {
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
