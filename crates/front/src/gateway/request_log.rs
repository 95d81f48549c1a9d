//! Log line and metrics of each request, written when its reply has ended.
//!
//! Headers and the query are not logged, because both can contain signatures. The live trace gets them without secrets.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use opentelemetry::KeyValue;
use opentelemetry_sdk::trace::SdkTracer;

use super::ClientInfo;
use super::Entrance;
use super::access_log::PendingLogEntry;
use super::live_trace::LiveTrace;
use super::live_trace::TracedRequest;
use super::rate_limit::ByteAccounts;
use super::redaction;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::Timestamp;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::Bucket;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::trace::CallerTrace;
use crate::sys::trace::RequestScope;
use crate::sys::trace::RequestTrace;

/// Status of a request whose client disconnected before there was a reply.
const CLIENT_GONE: u16 = 499;

/// Parts of a request that the log needs, even if the request cannot be parsed.
pub trait RequestSummary {
    /// Returns method and path as the client sent them.
    fn method_and_path(&self) -> (&str, &str);

    /// Returns the trace of the caller, if the request has one.
    fn caller_trace(&self) -> CallerTrace<'_>;

    /// Returns the query as the client sent it, and the headers.
    fn query_and_headers(&self) -> (&str, impl Iterator<Item = (&str, &[u8])>);
}

/// Returns a path without the token of a share link, which gives access to files. A client or a proxy may have put
/// something in front of the path of the link.
pub(super) fn logged_path(path: &str) -> Cow<'_, str> {
    let link = ["/-/s/", "#/s/"].iter().find_map(|start| Some(path.find(start)? + start.len()));
    link.map_or(Cow::Borrowed(path), |end| format!("{}…", &path[..end]).into())
}

/// Log data of one request. The entry is written on drop, so cancelled requests are logged too.
pub struct RequestLog {
    metrics: Arc<Metrics>,
    started_at: Instant,
    scope: RequestScope,
    /// Boxed, because most requests have none, and all move their entry.
    fields: Option<Box<RequestFields>>,
    /// Entrance of the request; `None` until the gateway is asked to admit it.
    pub(super) entrance: Option<Entrance>,
    /// `true` if the request was counted against the limit of its address.
    pub(super) is_address_counted: bool,
    /// `true` if the host is a subdomain of `localhost` that names the bucket.
    pub(crate) has_local_bucket_host: bool,
    /// Bucket of the request, as the gateway read it. Its CORS rules also apply to errors.
    #[doc(hidden)]
    pub bucket: Option<Arc<Bucket>>,
    /// Address and TLS state of the client.
    pub client: ClientInfo,
    /// Version of TLS that the client has used.
    pub(crate) tls_version: Option<&'static str>,
    /// Identity of the caller; `None` until the request is authenticated.
    pub identity: Option<Identity>,
    /// Senders whose byte limits the request is charged to.
    pub bill: ByteAccounts,
    /// Operation of the request; `None` until it is routed.
    pub operation: Option<Operation>,
    /// Status of the reply.
    pub status: u16,
    /// Error code of the reply, if the request failed.
    pub code: Option<ErrorCode>,
    /// Received bytes of the request body.
    pub received: u64,
    /// Sent bytes of the reply body.
    pub sent: u64,
    /// Time from the arrival of the request to its reply.
    pub turn_around: Duration,
    /// Entry of the S3 server access log, if the bucket has one.
    pub access_log_entry: Option<Box<PendingLogEntry>>,
}

/// Fields of the log line and the traces that come from the request head. They are copied only if one of these is written.
struct RequestFields {
    remote: Option<IpAddr>,
    method: String,
    path: String,
    trace_id: Option<String>,
    /// The entry of the live trace, if it had a follower when the request arrived.
    followed: Option<(Arc<LiveTrace>, TracedRequest)>,
}

impl RequestFields {
    fn new(client: ClientInfo, request: &impl RequestSummary, trace: Option<&RequestTrace>) -> Box<Self> {
        let (method, path) = request.method_and_path();
        Box::new(Self {
            remote: client.address,
            method: method.to_owned(),
            path: logged_path(path).into_owned(),
            trace_id: trace.map_or_else(|| request.caller_trace().id(), |trace| Some(trace.id())),
            followed: None,
        })
    }
}

impl RequestLog {
    /// Starts the entry when the request arrives.
    #[doc(hidden)]
    pub fn start(
        metrics: Arc<Metrics>,
        tracer: Option<&SdkTracer>,
        id: RequestId,
        client: ClientInfo,
        request: &impl RequestSummary,
    ) -> Self {
        let trace = tracer.and_then(|tracer| RequestTrace::begin(tracer, request.caller_trace()));
        let is_logged = tracing::enabled!(target: "holdall::access", tracing::Level::INFO);
        let fields =
            (is_logged || trace.is_some()).then(|| RequestFields::new(client, request, trace.as_deref()));
        Self {
            metrics,
            started_at: timer::now(),
            scope: RequestScope { id, trace },
            fields,
            entrance: None,
            is_address_counted: false,
            has_local_bucket_host: false,
            bucket: None,
            client,
            tls_version: None,
            identity: None,
            bill: ByteAccounts::default(),
            operation: None,
            status: CLIENT_GONE,
            code: None,
            received: 0,
            sent: 0,
            turn_around: Duration::ZERO,
            access_log_entry: None,
        }
    }

    /// Begins the entry of the live trace.
    #[cold]
    pub(super) fn follow(&mut self, trace: &Arc<LiveTrace>, now: Timestamp, request: &impl RequestSummary) {
        let fields = self.fields.get_or_insert_with(|| RequestFields::new(self.client, request, None));
        let (query, headers) = request.query_and_headers();
        let entry = TracedRequest {
            time: date::iso(now),
            request_id: self.scope.id.to_string(),
            method: redaction::bounded(&fields.method),
            path: redaction::bounded(&fields.path),
            query: redaction::query(query),
            client: self.client.address,
            request_headers: redaction::headers(headers),
            ..TracedRequest::default()
        };
        fields.followed = Some((Arc::clone(trace), entry));
    }

    /// Adds the headers of the reply to the entry of the live trace, if the request has one.
    pub(crate) fn note_reply_headers<'a, I>(&mut self, headers: impl FnOnce() -> I)
    where
        I: Iterator<Item = (&'a str, &'a [u8])>,
    {
        if let Some((_, entry)) = self.fields.as_mut().and_then(|fields| fields.followed.as_mut()) {
            entry.reply_headers = redaction::headers(headers());
        }
    }

    /// Completes the entry of the live trace, if the request has one, and gives it to the followers.
    fn publish(&mut self, operation: &str, elapsed: Duration) {
        let Some((trace, entry)) = self.fields.as_mut().and_then(|fields| fields.followed.take()) else {
            return;
        };
        trace.publish(TracedRequest {
            operation: operation.to_owned(),
            is_s3: match self.entrance {
                Some(entrance) => entrance.service() == "s3",
                None => !entry.path.starts_with("/minio/") && !entry.path.starts_with("/-/"),
            },
            access_key: self
                .identity
                .as_ref()
                .and_then(Identity::caller)
                .map(|caller| caller.access_key.clone()),
            status: self.status,
            code: self.code.map(|code| code.as_str().to_owned()),
            received: self.received,
            sent: self.sent,
            micros: elapsed.as_micros() as u64,
            head_micros: self.turn_around.as_micros() as u64,
            ..entry
        });
    }

    /// Sets the status of the reply and the time that it took.
    pub fn set_status(&mut self, status: u16) {
        self.status = status;
        self.turn_around = timer::since(self.started_at);
    }

    /// Completes the entry of the S3 server access log and adds it to the log.
    fn finish_access_log_entry(&mut self, elapsed: Duration) {
        let Some(mut pending) = self.access_log_entry.take() else { return };
        let entry = &mut pending.entry;
        entry.status = self.status;
        entry.code = self.code.map(ErrorCode::as_str);
        entry.sent = self.sent;
        entry.size = match self.operation {
            Some(Operation::PutObject | Operation::PostObject | Operation::UploadPart) => Some(self.received),
            Some(Operation::GetObject) if self.status == 200 => Some(self.sent),
            _ => None,
        };
        (entry.total, entry.turn_around) = (elapsed, self.turn_around);
        let (record, at) = (pending.entry.to_string(), pending.entry.received);
        match self.bucket.as_ref().filter(|row| row.record.name == pending.entry.bucket) {
            Some(source) => pending.logs.add_for(source, at, &record),
            None => pending.logs.add(&pending.entry.bucket, at, &record),
        }
    }

    /// Returns the id of the request.
    pub const fn id(&self) -> RequestId {
        self.scope.id
    }

    /// Returns what code that runs for this request must [enter](RequestScope::enter).
    pub const fn scope(&self) -> &RequestScope {
        &self.scope
    }

    /// Ends the trace, if the request has one.
    fn end_trace(&self, operation: &'static str, fields: &RequestFields) {
        let Some(trace) = &self.scope.trace else { return };
        let number = |value| i64::try_from(value).unwrap_or(i64::MAX);
        let mut attributes = vec![
            KeyValue::new("request_id", self.id().to_string()),
            KeyValue::new("http.request.method", fields.method.clone()),
            KeyValue::new("url.path", fields.path.clone()),
            KeyValue::new("http.response.status_code", i64::from(self.status)),
            KeyValue::new("http.request.body.size", number(self.received)),
            KeyValue::new("http.response.body.size", number(self.sent)),
        ];
        attributes.extend(fields.remote.map(|address| KeyValue::new("client.address", address.to_string())));
        let code = self.code.map(ErrorCode::as_str);
        attributes.extend(code.map(|code| KeyValue::new("error.type", code)));
        trace.end(operation, code.filter(|_| self.status >= 500), attributes);
    }
}

impl Drop for RequestLog {
    fn drop(&mut self) {
        let elapsed = timer::since(self.started_at);
        let operation = self.operation.map(Operation::name).or(self.entrance.map(Entrance::name));
        let operation = operation.unwrap_or("Unknown");
        self.metrics.request(operation, self.status, elapsed.as_secs_f64());
        self.metrics.bytes(self.received, self.sent);
        self.bill.charge(self.received + self.sent, self.started_at + elapsed);
        self.finish_access_log_entry(elapsed);
        self.publish(operation, elapsed);
        let Some(fields) = &self.fields else { return };
        self.end_trace(operation, fields);
        tracing::info!(
            target: "holdall::access",
            request_id = %self.id(),
            trace_id = fields.trace_id,
            remote = fields.remote.map(tracing::field::display),
            method = fields.method,
            path = fields.path,
            operation,
            status = self.status,
            code = self.code.map(ErrorCode::as_str),
            received = self.received,
            sent = self.sent,
            micros = elapsed.as_micros() as u64,
            "request"
        );
    }
}
