//! The old server, during an import. It has objects that have not arrived here yet.
//!
//! After the switch to Holdall, clients see both servers as one: what does not exist here is read from the old server, and what is
//! deleted is deleted there too, so that the next pass of the import does not bring it back. `object::not_arrived` has these
//! operations.

use std::pin::Pin;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;

use super::Error;
use super::RequestContext;
use super::Service;
use super::bucket::configured;
use super::object::ObjectRef;
use crate::base::MAIN_CANONICAL_ID;
pub use crate::client::BodyStream as ResponseBody;
use crate::client::ErrorReply;
use crate::client::OutgoingRequest;
use crate::client::Retries;
use crate::client::S3Client;
use crate::client::S3Endpoint;
use crate::client::S3Request;
pub use crate::client::StreamedResponse as OldServerResponse;
use crate::client::is_transient;
use crate::client::text_header;
use crate::client::within;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::replication::ORIGINAL_HEADER;
use crate::store::BodyError;
use crate::store::Bucket;
use crate::store::ByteSource;
use crate::store::ExpectedDigests;
use crate::store::records::BucketIsLocal;
use crate::sys::clock::Clock;
use crate::sys::metrics::Metrics;

/// Header that all requests to the old server have, with [`FORWARDED`]. A server that has an old server itself refuses them.
/// Otherwise two servers could ask each other for ever.
pub const READ_THROUGH_HEADER: &str = "x-holdall-read-through";

/// Value of [`READ_THROUGH_HEADER`] in requests to the old server.
pub const FORWARDED: &str = "forwarded";

/// Value of [`READ_THROUGH_HEADER`] in requests that are only about what exists on the server that gets them.
pub const OFF: &str = "off";

/// Maximum time until a response begins, with all attempts.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A request to the old server.
pub struct OldServerRequest<'a> {
    /// HTTP method.
    pub method: &'static str,
    /// The object, possibly with a version. `None` lists the buckets.
    pub object: Option<&'a ObjectRef>,
    /// A query parameter, such as `tagging`.
    pub parameter: Option<(&'static str, String)>,
    /// Names in lower case, and values.
    pub headers: Vec<(&'static str, String)>,
}

/// Boxed future of [`OldServerClient::send`].
pub type OldServerFuture<'a> = Pin<Box<dyn Future<Output = Result<OldServerResponse, String>> + 'a>>;

/// Signs requests, marks them with [`READ_THROUGH_HEADER`], and sends them.
pub trait OldServerClient: Send + Sync {
    /// Sends a request. It ends with an error if the server does not answer in time.
    fn send<'a>(&'a self, request: OldServerRequest<'a>) -> OldServerFuture<'a>;

    /// Sends a GET request with these parameters to a bucket. Returns `None` if this client cannot do that.
    #[doc(hidden)]
    fn list<'a>(
        &'a self,
        _bucket: &'a str,
        _query: &'a [(&'static str, &'a str)],
    ) -> Option<OldServerFuture<'a>> {
        None
    }
}

/// Client of the old server.
pub struct OldServerTransport {
    client: S3Client,
    server: S3Endpoint,
}

impl OldServerTransport {
    /// Creates the client. It sends no request.
    pub fn new(server: S3Endpoint, clock: Arc<dyn Clock>) -> Self {
        Self { client: S3Client::new(clock), server }
    }

    fn request(&self, request: &OldServerRequest<'_>) -> OutgoingRequest {
        let (bucket, key) =
            request.object.map_or(("", ""), |object| (object.bucket.as_str(), object.key.as_str()));
        let version = request.object.and_then(|object| Some(("versionId", object.version?.to_string())));
        let mut sent = S3Request::new(request.method, bucket, key);
        sent.query
            .extend(request.parameter.iter().chain(&version).map(|(name, value)| (*name, value.as_str())));
        // Keys of clients must not cross the network in plain text.
        let is_secure = self.server.endpoint.starts_with("https://");
        let is_allowed =
            |name: &str| is_secure || !name.starts_with("x-amz-server-side-encryption-customer-");
        let headers = request.headers.iter().filter(|(name, _)| is_allowed(name));
        let sent = sent.with_headers(headers.map(|(name, value)| text_header(name, value)));
        sent.with_headers([text_header(READ_THROUGH_HEADER, FORWARDED)]).encode()
    }

    fn send_with_retries<'a>(&'a self, request: impl Fn() -> OutgoingRequest + 'a) -> OldServerFuture<'a> {
        Box::pin(async move {
            let attempt = async || match self.client.request(&self.server, request()).await? {
                response if is_transient(response.status, "") => response.success().await,
                response => Ok(response),
            };
            within(TIMEOUT, Retries::QUICK.run(attempt)).await.map_err(|error| self.server.describe(error))
        })
    }
}

impl OldServerClient for OldServerTransport {
    fn send<'a>(&'a self, request: OldServerRequest<'a>) -> OldServerFuture<'a> {
        self.send_with_retries(move || self.request(&request))
    }

    fn list<'a>(
        &'a self,
        bucket: &'a str,
        query: &'a [(&'static str, &'a str)],
    ) -> Option<OldServerFuture<'a>> {
        Some(self.send_with_retries(move || {
            let request = S3Request { query: query.to_vec(), ..S3Request::new("GET", bucket, "") };
            request.with_headers([text_header(READ_THROUGH_HEADER, FORWARDED)]).encode()
        }))
    }
}

/// Content of an object that is copied from the old server.
pub(super) struct Content {
    /// Length in bytes.
    pub(super) length: u64,
    pub(super) body: ResponseBody,
}

impl ByteSource for Content {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        self.body.as_mut().poll_next(cx).map_err(|reason| {
            tracing::warn!(reason, "the old server aborted the transfer of a copy's source");
            BodyError::new(ErrorCode::ServiceUnavailable, "The old server has the source, and broke it off.")
        })
    }

    fn length(&self) -> Option<u64> {
        Some(self.length)
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}

/// The old server, with its metrics.
pub(super) struct OldServer {
    client: Arc<dyn OldServerClient>,
    metrics: Arc<Metrics>,
}

/// Answer to a valid request.
pub(super) enum Answer {
    /// The object exists, or the request has done its work.
    Done(OldServerResponse),
    /// The object, the version or the bucket does not exist there.
    Missing,
    /// The object exists, but not in the way that the request needs.
    Refused(ErrorReply),
}

/// Reason why the old server cannot be used.
#[derive(Debug, thiserror::Error)]
enum Failure {
    /// It reads from another server itself.
    #[error(
        "import.source names this server, or one that has an import.source itself; it must name the old server"
    )]
    Loop,
    #[error("{0}")]
    Other(String),
}

/// Returns whether the credentials or their permissions are the reason of an error, and not the object. A
/// locked version is `AccessDenied` too, which only matters for deletes.
fn is_about_credentials(reply: &ErrorReply, method: &str) -> bool {
    match reply.response.status {
        403 => method != "DELETE" || reply.code != ErrorCode::AccessDenied.as_str(),
        status => !matches!(status, 400 | 405 | 409 | 412 | 416),
    }
}

impl OldServer {
    /// Sends a request.
    ///
    /// # Errors
    /// `ServiceUnavailable` if the server does not answer or refuses the credentials, and `LoopDetected`. Both are logged here.
    pub(super) async fn send(&self, request: OldServerRequest<'_>) -> Result<Answer, Error> {
        let (result, answer) = match self.exchange(request).await {
            Ok(answer @ Answer::Done(_)) => ("done", Ok(answer)),
            Ok(answer @ Answer::Missing) => ("missing", Ok(answer)),
            Ok(answer @ Answer::Refused(_)) => ("refused", Ok(answer)),
            Err(failure) => ("failed", Err(self.to_error(&failure))),
        };
        self.metrics.old_server_request(result);
        answer
    }

    /// Requests a page of a listing. The metric leaves it out, because it shows whether objects still need this server.
    pub(super) async fn list(&self, bucket: &str, query: &[(&'static str, &str)]) -> Result<Answer, Error> {
        let Some(response) = self.client.list(bucket, query) else { return Ok(Answer::Missing) };
        Self::answer(response, "GET", None).await.map_err(|failure| self.to_error(&failure))
    }

    /// Returns the error for a response that cannot be read.
    pub(super) fn unreadable(&self, reason: impl Into<String>) -> Error {
        self.to_error(&Failure::Other(reason.into()))
    }

    #[expect(clippy::unused_self, reason = "only an old server can fail")]
    fn to_error(&self, failure: &Failure) -> Error {
        tracing::warn!(reason = failure.to_string(), "the old server failed");
        match failure {
            Failure::Loop => Error::new(ErrorCode::LoopDetected),
            Failure::Other(_) => {
                let message =
                    "The object may be on the old server, which cannot be reached. Try again later.";
                Error::with(ErrorCode::ServiceUnavailable, message)
            }
        }
    }

    async fn exchange(&self, request: OldServerRequest<'_>) -> Result<Answer, Failure> {
        let (method, object) = (request.method, request.object);
        Self::answer(self.client.send(request), method, object).await
    }

    async fn answer(
        response: OldServerFuture<'_>,
        method: &str,
        object: Option<&ObjectRef>,
    ) -> Result<Answer, Failure> {
        let response = response.await.map_err(Failure::Other)?;
        match response.status {
            200..300 | 304 => return Ok(Answer::Done(response)),
            404 => return Ok(Answer::Missing),
            status if status == ErrorCode::LoopDetected.status() => return Err(Failure::Loop),
            _ => {}
        }
        let refusal = response.document().await.map_err(|error| Failure::Other(error.to_string()))?;
        let refusal = ErrorReply::new(refusal);
        // AWS calls version ids invalid that it has not created itself.
        let is_named = object.is_some_and(|object| object.version.is_some());
        if is_named && refusal.response.status == 400 && refusal.code == ErrorCode::InvalidArgument.as_str() {
            return Ok(Answer::Missing);
        }
        if is_about_credentials(&refusal, method) {
            return Err(Failure::Other(format!("it answers {refusal}")));
        }
        Ok(Answer::Refused(refusal))
    }
}

fn is_off(context: &RequestContext<'_>) -> bool {
    context.request.header(READ_THROUGH_HEADER).is_some_and(|value| value == OFF)
}

/// Returns whether a request is only about what exists here. Copies of other servers are. A conditional write never
/// is, because a policy can require its condition.
fn is_only_about_here(context: &RequestContext<'_>) -> bool {
    let has = |name| context.request.header(name).is_some();
    let is_conditional_write =
        || !matches!(context.operation, "GetObject" | "HeadObject") && has("if-none-match");
    (is_off(context) || has(ORIGINAL_HEADER)) && !is_conditional_write()
}

/// Returns whether a key means the same on a server that cleans paths. Otherwise that server could use another key than
/// the one that was authorized here.
pub(super) fn is_plain_path(key: &str) -> bool {
    let path = key.strip_suffix('/').unwrap_or(key);
    !path.split('/').any(str::is_empty)
        && !path.split(['/', '\\']).any(|segment| matches!(segment.trim(), "." | ".."))
}

impl Service {
    /// Sets the old server of an import.
    #[must_use]
    pub fn importing_from(mut self, client: Arc<dyn OldServerClient>, metrics: Arc<Metrics>) -> Self {
        self.old_server = Some(Box::new(OldServer { client, metrics }));
        self
    }

    /// Returns whether there is an old server.
    pub const fn has_old_server(&self) -> bool {
        self.old_server.is_some()
    }

    /// Checks that the old server answers, if there is one.
    ///
    /// # Errors
    /// The reason why it cannot be used.
    pub async fn check_old_server(&self) -> Result<(), String> {
        let Some(old_server) = &self.old_server else { return Ok(()) };
        let request = OldServerRequest { method: "GET", object: None, parameter: None, headers: Vec::new() };
        old_server.exchange(request).await.map(drop).map_err(|failure| failure.to_string())
    }

    /// Refuses a request that another Holdall has sent to its old server, if this one has an old server too.
    pub(super) fn refuse_loop(&self, context: &RequestContext<'_>) -> Result<(), Error> {
        let is_forwarded =
            || context.request.header(READ_THROUGH_HEADER).is_some_and(|value| value == FORWARDED);
        match self.has_old_server() && is_forwarded() {
            true => Err(Error::new(ErrorCode::LoopDetected)),
            false => Ok(()),
        }
    }

    /// Returns the old server if a request may reach this object on it. All requests to it use the operator's credentials.
    pub(super) async fn old_server_for(
        &self,
        context: &RequestContext<'_>,
        object: &ObjectRef,
    ) -> Result<Option<&OldServer>, Error> {
        self.old_server_at(context, &object.bucket, object.key.as_str()).await
    }

    /// The same for a key or a prefix.
    pub(super) async fn old_server_at(
        &self,
        context: &RequestContext<'_>,
        bucket: &BucketName,
        path: &str,
    ) -> Result<Option<&OldServer>, Error> {
        let Some(old_server) = self.old_server.as_deref() else { return Ok(None) };
        if is_only_about_here(context) || !(path.is_empty() || is_plain_path(path)) {
            return Ok(None);
        }
        let bucket = &self.bucket(bucket).await?.record;
        let is_imported = bucket.owner == MAIN_CANONICAL_ID && configured::<BucketIsLocal>(bucket)?.is_none();
        Ok(is_imported.then_some(old_server))
    }

    /// Returns whether a new bucket must stay apart from the old server's bucket of the same name. Only the import and
    /// administrators can join the two.
    pub(super) fn is_new_bucket_local(&self, context: &RequestContext<'_>, name: &BucketName) -> bool {
        let action = if is_off(context) { "s3:ReplicateObject" } else { "holdall:ReadThrough" };
        let objects = RequiredPermission::named(action, format!("arn:aws:s3:::{name}/*"));
        self.has_old_server() && !self.may_administer(context, &objects, MAIN_CANONICAL_ID)
    }

    /// Returns the old server if it can have an object that does not exist here. A delete marker here hides the object.
    pub(super) async fn old_server_of(
        &self,
        context: &RequestContext<'_>,
        bucket: &Bucket,
        object: &ObjectRef,
    ) -> Result<Option<&OldServer>, Error> {
        let Some(old_server) = self.old_server_for(context, object).await? else { return Ok(None) };
        let is_hidden = object.version.is_none()
            && self.store.objects().delete_marker(bucket.record.id, &object.key).await?.is_some();
        Ok((!is_hidden).then_some(old_server))
    }
}

#[cfg(test)]
#[path = "old_server_tests.rs"]
mod tests;
