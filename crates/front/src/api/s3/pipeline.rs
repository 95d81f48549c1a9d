//! Processes each request of the S3 listener, with one call for each stage:
//!
//! ```text
//!   route ─▶ gateway ─▶ authorize ─▶ extract ─▶ run ─▶ reply
//!            limits,    policies     └─ dispatch: one line per operation
//!            signature  and ACLs
//! ```
//!
//! No byte of a body is read before the request is authenticated and authorized. POST forms and calls of IAM are the
//! exceptions, because their signatures are in the body or cover it.

use std::sync::Arc;

use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::dev;
use opentelemetry_sdk::trace::SdkTracer;

use super::cors::ServerCors;
use super::dialect;
use super::dialect::Dialect;
use super::dispatch::AuthorizedRequest;
use super::dispatch::dispatch;
use super::error;
use super::extract;
use super::extract::unsupported::refuse_unsupported;
use super::local_host;
use super::misrouted;
use super::plus_sign;
use super::plus_sign::ResolvedCopy;
use super::post_object;
use super::route;
use crate::api::iam;
use crate::api::iam::LargeFormLimit;
use crate::api::minio;
use crate::api::minio::MinioRequest;
use crate::api::minio::RemoteTargets;
use crate::api::minio::ReplicationProgress;
use crate::auth::PayloadVerification;
use crate::auth::Verifier;
use crate::base::Identity;
use crate::base::Timestamp;
use crate::gateway::Admitted;
use crate::gateway::Entrance;
use crate::gateway::Gateway;
use crate::gateway::proof::HeadSignature;
use crate::gateway::proof::NoCredentials;
use crate::gateway::query::decoded;
use crate::gateway::rate_limit::RateLimiter;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::document::LIST_BYTES_MAX;
use crate::http::body::request_body::RequestBody;
use crate::http::exchange;
use crate::http::exchange::FrontEnd;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::OperationRequest;
use crate::ops::RequestBuckets;
use crate::ops::Service;
use crate::ops::SourceObject;
use crate::ops::bucket::head::region_of;
use crate::ops::bucket::request_payment::check_requester_pays;
use crate::ops::copies_original;
use crate::ops::object::ObjectRef;
use crate::policy::RequestValues;
use crate::s3::HOST_ID;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::name_below_localhost;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::replication::POSITION_HEADER;
use crate::s3::replication::VIA_HEADER;
use crate::s3::target::Route;
use crate::store::budget::BudgetUnits;
use crate::store::site;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;

/// Longest page that is sent without a budget, in bytes. An ordinary page of a thousand keys fits.
const SMALL_REPLY_BYTES: usize = 512 << 10;

/// The application of the S3 listener. The console and websites share its gateway.
pub struct Pipeline {
    #[doc(hidden)]
    pub gateway: Gateway,
    /// For health checks and the facts in replies. Operations get their context from the gateway.
    pub(in crate::api) service: Arc<Service>,
    #[doc(hidden)]
    pub large_forms: LargeFormLimit,
    cors: ServerCors,
    /// Time at which the server started.
    #[doc(hidden)]
    pub started: Timestamp,
    #[doc(hidden)]
    pub remote_targets: Option<Arc<dyn RemoteTargets>>,
    #[doc(hidden)]
    pub replication_progress: Option<Arc<dyn ReplicationProgress>>,
}

impl Pipeline {
    /// Creates the pipeline. The subdomains of `domains` are bucket names.
    pub fn new(
        service: Arc<Service>,
        verifier: Verifier,
        domains: &[String],
        metrics: Arc<Metrics>,
        entropy: Arc<dyn Entropy>,
        limiter: impl Into<Arc<RateLimiter>>,
    ) -> Self {
        let gateway = Gateway::new(Arc::clone(&service), verifier, domains, metrics, entropy, limiter.into());
        let started = service.clock().now();
        Self {
            gateway,
            service,
            large_forms: LargeFormLimit::default(),
            cors: ServerCors::default(),
            started,
            remote_targets: None,
            replication_progress: None,
        }
    }

    /// Sets the replication targets, which clients of MinIO's admin API can change.
    #[must_use]
    pub fn with_remote_targets(self, remote_targets: Arc<dyn RemoteTargets>) -> Self {
        Self { remote_targets: Some(remote_targets), ..self }
    }

    /// Lets pages of these origins use the buckets that have no CORS rules.
    #[must_use]
    #[doc(hidden)]
    pub fn allowing_origins(self, origins: Vec<String>) -> Self {
        Self { cors: ServerCors::new(origins), ..self }
    }

    /// Sets the source of what `mc replicate status` shows.
    #[must_use]
    #[doc(hidden)]
    pub fn with_replication_progress(self, progress: Arc<dyn ReplicationProgress>) -> Self {
        Self { replication_progress: Some(progress), ..self }
    }

    /// Sets the tracer of requests.
    #[must_use]
    pub fn tracing(mut self, tracer: Option<SdkTracer>) -> Self {
        self.gateway.tracer = tracer;
        self
    }

    /// Processes one request and returns the response.
    pub async fn serve(&self, head: HttpRequest, payload: dev::Payload) -> HttpResponse {
        exchange::serve(&self.gateway, self, &head, payload).await
    }

    /// Authorizes an operation of S3 and runs it.
    #[doc(hidden)]
    pub async fn run(
        &self,
        admitted: &Admitted<'_>,
        request: &Request<'_>,
        route: &Route,
        payload: PayloadVerification,
        body: &mut RequestBody,
    ) -> Result<Reply, Error> {
        let copy = match route.operation {
            Operation::CopyObject | Operation::UploadPartCopy => {
                Some(Box::pin(ResolvedCopy::of(&self.service, request)).await?)
            }
            _ => None,
        };
        let values = admitted.values(copy.as_deref().map_or(request as &dyn RequestValues, |copy| copy));
        let operation = admitted.operation(route.operation, &values);
        let (call, buckets) =
            operation.authorize(operation_request(route, copy.as_ref().map(|copy| &copy.source))).await?;
        self.check_owners(request, &buckets).await?;
        refuse_unsupported(request, route.operation)?;
        let is_charged = is_charged_to_requester(request, admitted.identity(), &buckets)?;
        let units = reserve(admitted, route.operation).await?;
        let (is_signed, client) = (*admitted.identity() != Identity::Anonymous, admitted.client());
        let result =
            dispatch(AuthorizedRequest { request, route, call, is_signed, client, payload }, body).await;
        let mut reply = match result {
            Ok(reply) => reply,
            Err(error) => {
                let error = self.dialect(request).convert_error(request, route.operation, error);
                return Err(Box::pin(self.service.naming_quota(error, buckets.target())).await);
            }
        };
        if let (true, ReplyBody::Bytes(page)) = (is_listing(route.operation), &mut reply.body)
            && page.len() > SMALL_REPLY_BYTES
        {
            let units = admitted.reserve_bytes(page.len()).await?;
            reply.body = ReplyBody::holding(std::mem::take(page), units);
        }
        drop(units);
        if let (Operation::ListObjects | Operation::ListObjectsV2, Some(bucket)) =
            (route.operation, buckets.target())
        {
            reply.set("x-amz-bucket-region", region_of(&bucket.record.region));
        }
        if is_charged {
            reply.set("x-amz-request-charged", "requester");
        }
        Ok(reply)
    }

    /// Runs a request of another Holdall that copies to this one, and tells it the position of the bucket.
    async fn run_for_site(
        &self,
        admitted: &Admitted<'_>,
        request: &Request<'_>,
        route: &Route,
        payload: PayloadVerification,
        body: &mut RequestBody,
    ) -> Result<Reply, Error> {
        let text = request.text(VIA_HEADER)?.unwrap_or_default();
        let sites = site::parse_sites(text)
            .map_err(|error| Error::with(ErrorCode::InvalidArgument, format!("{VIA_HEADER}: {error}")))?;
        let mut reply = site::coming_via(sites, self.run(admitted, request, route, payload, body)).await?;
        // The position shows how busy the server is, so only requests that need more than read access get it.
        let is_privileged =
            route.operation == Operation::GetBucketVersioning || copies_original(route.operation, request);
        if let Some(bucket) = admitted.buckets.target().filter(|_| is_privileged) {
            reply.set_optional(POSITION_HEADER, self.service.site_position(bucket).await?.as_deref());
        }
        Ok(reply)
    }

    async fn preflight(
        &self,
        request: &Request<'_>,
        route: &Route,
        log: &mut RequestLog,
    ) -> Result<Reply, Error> {
        let (admitted, ()) =
            self.gateway.admit(Entrance::Preflight, request, Some(route), NoCredentials, log).await?;
        self.cors.preflight(request, &route.target, admitted.buckets.target())
    }

    /// Runs an anonymous read whose path contains `+`.
    async fn run_with_plus(
        &self,
        admitted: &Admitted<'_>,
        request: &Request<'_>,
        route: &Route,
        payload: PayloadVerification,
        body: &mut RequestBody,
    ) -> Result<Reply, Error> {
        let literal = extract::name_of(request, &route.target)?;
        // The key is the end of the path.
        let path = decoded(&plus_sign::as_spaces(request.path))?.into_owned();
        let key =
            path.get(path.len() - literal.key.as_str().len()..).and_then(|key| ObjectKey::new(key).ok());
        let mut route = route.clone();
        if let Some(key) = key
            && self.service.reads_plus_as_space(&literal, &key).await?
        {
            route.target.key = Some(key);
        }
        self.run(admitted, request, &route, payload, body).await
    }

    fn admit<'a>(
        &'a self,
        request: &'a Request<'a>,
        route: Option<&'a Route>,
        log: &'a mut RequestLog,
    ) -> impl Future<Output = Result<(Admitted<'a>, PayloadVerification), Error>> {
        self.gateway.admit(Entrance::S3, request, route, HeadSignature, log)
    }

    fn dialect(&self, request: &Request<'_>) -> Dialect {
        Dialect::of(request, self.service.is_like_minio())
    }

    pub(super) fn route(&self, request: &Request<'_>, has_local_bucket_host: bool) -> Result<Route, Error> {
        let line = route::RequestLine {
            method: request.method,
            host: host(request),
            path: request.path,
            copies: request.has("x-amz-copy-source"),
            is_control: request.has("x-amz-account-id"),
            is_signed_in_header: request.has("authorization"),
        };
        let route = route::route(&line, &request.query, self.gateway.domains_for(has_local_bucket_host))?;
        misrouted::refuse(request, &route)?;
        Ok(route)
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
}

impl FrontEnd for Pipeline {
    /// Requests other than operations of S3 are rare. Their futures are boxed, because they would enlarge that of
    /// every request.
    async fn handle(
        &self,
        request: &Request<'_>,
        body: &mut RequestBody,
        log: &mut RequestLog,
    ) -> Result<Reply, Error> {
        match minio::answer(request, &self.gateway.domains, &self.service) {
            None => {}
            Some(MinioRequest::Answered(answer)) => return answer,
            Some(MinioRequest::Call) => return Box::pin(minio::serve(self, request, body, log)).await,
        }
        if let Some(name) = host(request).and_then(name_below_localhost) {
            log.has_local_bucket_host = Box::pin(local_host::names_bucket(self, &name, request, log)).await?;
        }
        let route = &match self.route(request, log.has_local_bucket_host) {
            // A URL that was altered after signing gets the error of its signature, which shows the path as it has arrived.
            Err(error)
                if error.code == ErrorCode::InvalidBucketName && request.query.has("X-Amz-Signature") =>
            {
                Box::pin(self.admit(request, None, log)).await?;
                return Err(error);
            }
            route => route?,
        };
        match route.operation {
            Operation::PostObject => Box::pin(post_object::upload(self, request, route, body, log)).await,
            Operation::Iam => Box::pin(iam::serve(self, request, body, log)).await,
            Operation::Preflight => Box::pin(self.preflight(request, route, log)).await,
            _ => {
                let (admitted, payload) = self.admit(request, Some(route), log).await?;
                if !matches!(request.method, "GET" | "HEAD") {
                    body.sent_by(&admitted);
                }
                match request.has(VIA_HEADER) {
                    _ if route.operation == Operation::GetBucketReplication
                        && request.query.has("replication-metrics") =>
                    {
                        Box::pin(minio::replication_status(self, &admitted, request, route, payload, body))
                            .await
                    }
                    true => Box::pin(self.run_for_site(&admitted, request, route, payload, body)).await,
                    false
                        if *admitted.identity() == Identity::Anonymous
                            && matches!(route.operation, Operation::GetObject | Operation::HeadObject)
                            && request.path.contains('+') =>
                    {
                        Box::pin(self.run_with_plus(&admitted, request, route, payload, body)).await
                    }
                    false => self.run(&admitted, request, route, payload, body).await,
                }
            }
        }
    }

    /// The reply to a HEAD request has headers only.
    fn error_reply(&self, head: &HttpRequest, error: &Error, request_log: &RequestLog) -> Reply {
        if request_log.operation == Some(Operation::Iam) {
            return iam::error::reply(error, request_log.id());
        }
        let mut reply = Reply::of_error(error.code);
        if head.method() != "HEAD" {
            let (path, id) = (head.uri().path(), request_log.id());
            let is_control =
                head.headers().contains_key("x-amz-account-id") && path.starts_with(route::CONTROL_PATH);
            let document = match is_control {
                true => error::control_document(error, id, HOST_ID),
                false => error::document(error, path, id, HOST_ID),
            };
            reply = Reply::document(document).with_error_status(error.code.status());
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

    fn add_headers(&self, request: &Request<'_>, log: &RequestLog, reply: &mut Reply) {
        self.cors.add_headers(request, log.bucket.as_ref(), reply);
        if reply.headers.contains_key(dialect::KEY_ID) {
            self.dialect(request).convert_key_id(reply, self.service.region());
        }
        report_unread(request, || request.unread(), reply);
    }
}

pub(super) fn host<'a>(request: &'a Request<'_>) -> Option<&'a str> {
    request.bytes("host").and_then(|host| std::str::from_utf8(host).ok())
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

/// Reserves the memory that an operation holds while it runs. Objects pass through buffers of their own.
async fn reserve(admitted: &Admitted<'_>, operation: Operation) -> Result<Option<BudgetUnits>, Error> {
    match operation {
        Operation::PutObject | Operation::UploadPart | Operation::GetObject | Operation::HeadObject => {
            Ok(None)
        }
        _ if is_listing(operation) => admitted.reserve_listing().await.map(Some),
        _ => admitted.reserve_document(LIST_BYTES_MAX).await,
    }
}

const fn is_listing(operation: Operation) -> bool {
    use Operation as O;
    matches!(
        operation,
        O::ListObjects | O::ListObjectsV2 | O::ListObjectVersions | O::ListMultipartUploads | O::ListParts
    )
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
