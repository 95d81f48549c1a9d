//! The one way into the server. [`Gateway::admit`] admits every request, whatever its [`Entrance`]:
//!
//! ```text
//!   limit by address ─▶ bucket row ─▶ authentication ─▶ access log ─▶ use of the key ─▶ queue ─▶ Admitted
//!          │                                │                                                        │
//!          └──▶ audit log ◀── count of failures                             limit by key ◀───────────┘
//! ```
//! Invariants:
//! - A request over the limit of its address causes no read of the database, and its body is not read.
//! - An entrance gets the context for `ops` and `iam` only from [`Admitted`], which applies the limit by key.
//!   `tests/tidy/gateway.rs` checks that no entrance builds a context, or verifies a signature, by itself.
//! - A request that has waited in the queue, or for its body, is refused if its credentials were revoked meanwhile.
//! - [`RequestLog`] writes the log line, the access log, the trace and the metrics when it is dropped, so cancelled
//!   requests have them too.
//!
//! `api` and `console` call this module. It does not depend on actix, or on the format of a reply.

pub mod access_log;
mod admitted;
mod budgets;
mod client_info;
mod entrance;
pub mod live_trace;
pub(crate) mod proof;
pub mod query;
mod query_headers;
pub mod rate_limit;
pub mod read_marks;
pub(crate) mod redaction;
mod refusal;
pub mod request;
pub mod request_log;
mod request_queue;
pub(crate) mod revocation_check;
pub mod signed_host;

use std::future::poll_fn;
use std::sync::Arc;

use opentelemetry_sdk::trace::SdkTracer;

use crate::auth::Verifier;
use crate::base::RequestId;
use crate::iam::budget_holder;
use crate::ops::RequestBuckets;
use crate::ops::Service;
use crate::s3::error::Error;
use crate::s3::host::with_localhost;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::store::ReadEpoch;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::trace;
use live_trace::LiveTrace;
use proof::Proof;
use rate_limit::RateLimiter;
use request::Request;
use request_log::RequestLog;
use request_log::RequestSummary;
use revocation_check::RevocationCheck;

pub(crate) use admitted::Admitted;
pub use client_info::ClientInfo;
pub(crate) use entrance::Entrance;

/// State that the requests of all entrances share.
pub struct Gateway {
    service: Arc<Service>,
    verifier: Verifier,
    pub metrics: Arc<Metrics>,
    /// Domains whose subdomains are bucket names, in lower case.
    pub domains: Vec<String>,
    domains_with_localhost: Vec<String>,
    pub entropy: Arc<dyn Entropy>,
    pub limiter: Arc<RateLimiter>,
    pub tracer: Option<SdkTracer>,
    pub live_trace: Arc<LiveTrace>,
    budgets: budgets::RequestBudgets,
    queue: request_queue::RequestQueue,
}

/// A request whose sender is not authenticated yet, as the audit log describes it.
#[derive(Clone, Copy)]
pub struct Arrival<'a> {
    pub id: RequestId,
    pub client: ClientInfo,
    pub request: &'a Request<'a>,
    pub operation: &'a str,
    /// Action of the operation in policies.
    pub action: &'a str,
    pub target: &'a Target,
    has_local_bucket_host: bool,
    tls_version: Option<&'static str>,
}

impl<'a> Arrival<'a> {
    /// Describes a call that is no operation of S3.
    pub(crate) fn of_call(
        name: &'a str,
        request: &'a Request<'a>,
        id: RequestId,
        client: ClientInfo,
    ) -> Self {
        const NO_TARGET: &Target = &Target { bucket: None, key: None };
        Self {
            id,
            client,
            request,
            operation: name,
            action: Operation::Iam.action(),
            target: NO_TARGET,
            has_local_bucket_host: false,
            tls_version: None,
        }
    }

    /// Describes an operation of S3.
    pub(crate) const fn of_route(route: &'a Route, request: &'a Request<'a>, log: &RequestLog) -> Self {
        let (operation, action) = (route.operation.name(), route.operation.action());
        Self {
            id: log.id(),
            client: log.client,
            request,
            operation,
            action,
            target: &route.target,
            has_local_bucket_host: log.has_local_bucket_host,
            tls_version: log.tls_version,
        }
    }
}

impl Gateway {
    /// Creates the gateway. The subdomains of `domains` are bucket names.
    pub fn new(
        service: Arc<Service>,
        verifier: Verifier,
        domains: &[String],
        metrics: Arc<Metrics>,
        entropy: Arc<dyn Entropy>,
        limiter: Arc<RateLimiter>,
    ) -> Self {
        let domains: Vec<String> = domains.iter().map(|domain| domain.to_ascii_lowercase()).collect();
        Self {
            service,
            verifier,
            metrics,
            domains_with_localhost: with_localhost(&domains),
            domains,
            entropy,
            limiter,
            tracer: None,
            live_trace: Arc::default(),
            budgets: budgets::RequestBudgets::new(),
            queue: request_queue::RequestQueue::new(),
        }
    }

    /// Returns the id of a new request.
    pub(crate) fn new_request_id(&self) -> RequestId {
        let mut id = [0; 8];
        self.entropy.fill(&mut id);
        RequestId(u64::from_be_bytes(id))
    }

    /// Starts the log entry and the trace of a request that has just arrived.
    pub(crate) fn begin_log(&self, client: ClientInfo, request: &impl RequestSummary) -> RequestLog {
        let metrics = Arc::clone(&self.metrics);
        let mut log =
            RequestLog::start(metrics, self.tracer.as_ref(), self.new_request_id(), client, request);
        if self.live_trace.is_followed() {
            log.follow(&self.live_trace, self.service.clock().now(), request);
        }
        log
    }

    /// Admits a request. `route` is its operation of S3, if it has one. `proof` says where its credentials are; the
    /// second result is what their verification has found.
    ///
    /// # Errors
    /// The address is over its limit, the credentials are wrong, the server is overloaded, or the store failed.
    pub(crate) async fn admit<'a, P: Proof>(
        &'a self,
        entrance: Entrance,
        request: &'a Request<'a>,
        route: Option<&'a Route>,
        proof: P,
        log: &'a mut RequestLog,
    ) -> Result<(Admitted<'a>, P::Verified), Error> {
        (log.entrance, log.operation) = (Some(entrance), route.map(|route| route.operation));
        let arrival = match route {
            Some(route) => Arrival::of_route(route, request, log),
            None => Arrival {
                tls_version: log.tls_version,
                ..Arrival::of_call(entrance.name(), request, log.id(), log.client)
            },
        };
        let refuse = |error| arrival.refuse(&self.limiter, None, error);
        self.count_address(log).map_err(refuse)?;
        let mut buckets = self.read_buckets(log.operation, arrival.target).await?;
        let span = trace::span("authenticate");
        let verified = proof.verify(self, &arrival).await;
        drop(span);
        let sender = verified.as_ref().ok().map(|(sender, _)| sender);
        log.identity = sender.map(|sender| sender.identity.clone());
        let mut target = arrival.target;
        if let Some(visit) = sender.and_then(|sender| sender.visit.as_ref()) {
            // Only the credentials say which bucket the request is for.
            target = visit;
            buckets = Box::pin(self.service.request_buckets(target.bucket.as_ref())).await?;
        }
        log.bucket = buckets.target().cloned();
        log.access_log_entry = buckets.target().and_then(|bucket| {
            access_log::begin_entry(&self.service, request, bucket, target, log, entrance.protocol())
        });
        let (sender, verified) = verified.map_err(refuse)?;
        self.service.check_not_retired(&sender.identity)?;
        if entrance.is_change(request.method, log.operation) {
            // The rows of a failed commit must not decide the reply: a client takes 404 or 412 for the success of its first try.
            self.service.check_majority()?;
        }
        if sender.identity.caller().is_some() {
            self.service.record_key_use(&sender.caller, entrance.service(), self.service.region());
        }
        let mut turn = None;
        if !request_queue::has_long_body(request) {
            turn = Some(match self.queue.try_enter() {
                Some(turn) => turn,
                None => {
                    let holder = budget_holder(&sender.identity, arrival.client.address);
                    let _waiting = self.metrics.load.requests.enter();
                    let mut check = RevocationCheck::new(&self.service, sender.verified(), timer::now());
                    let turn = Box::pin(self.queue.enter(holder)).await?;
                    poll_fn(|cx| check.poll(cx)).await?;
                    turn
                }
            });
        }
        Ok((Admitted::new(self, arrival, sender, buckets, &mut log.bill, turn), verified))
    }

    /// Returns the epoch of the rows that a request reads from now on.
    pub(crate) fn read_epoch(&self) -> ReadEpoch {
        self.service.read_epoch()
    }

    /// Checks that the reply to a possible change does not rest on rows that can still be undone. A client takes 404, 409 or 412
    /// for the success of its first attempt.
    pub(crate) async fn confirm_refusal(
        &self,
        method: &str,
        status: u16,
        epoch: ReadEpoch,
    ) -> Result<(), Error> {
        let only_reads = matches!(method, "GET" | "HEAD" | "OPTIONS" | "PROPFIND" | "REPORT" | "SEARCH");
        match matches!(status, 404 | 409 | 412) && !only_reads {
            true => Box::pin(self.service.confirm_refusal(epoch)).await,
            false => Ok(()),
        }
    }

    /// Returns the domains whose subdomains are bucket names in a request.
    pub(crate) fn domains_for(&self, has_local_bucket_host: bool) -> &[String] {
        if has_local_bucket_host { &self.domains_with_localhost } else { &self.domains }
    }

    /// Returns whether a bucket exists, for a request that cannot be routed without knowing it.
    ///
    /// # Errors
    /// The address is over its limit, or the store failed.
    pub(crate) async fn has_bucket(
        &self,
        name: &BucketName,
        request: &Request<'_>,
        log: &mut RequestLog,
    ) -> Result<bool, Error> {
        let arrival = Arrival::of_call(Entrance::S3.name(), request, log.id(), log.client);
        self.count_address(log).map_err(|error| arrival.refuse(&self.limiter, None, error))?;
        Ok(self.service.request_buckets(Some(name)).await?.target().is_some())
    }

    /// Counts a request against the limit of its address, unless it was counted before.
    fn count_address(&self, log: &mut RequestLog) -> Result<(), Error> {
        match std::mem::replace(&mut log.is_address_counted, true) {
            true => Ok(()),
            false => self.limiter.check_address(&log.client, &mut log.bill, timer::now()),
        }
    }

    /// Reads the row of the target bucket, together with the object if the operation begins with it. In shared mode,
    /// this also discards cached callers that another server has changed.
    async fn read_buckets(
        &self,
        operation: Option<Operation>,
        target: &Target,
    ) -> Result<RequestBuckets, Error> {
        use Operation::GetObject;
        use Operation::HeadObject;
        use Operation::PutObject;
        match (operation, &target.bucket, &target.key) {
            (
                Some(operation @ (GetObject | HeadObject | PutObject | Operation::CreateMultipartUpload)),
                Some(bucket),
                Some(key),
            ) => self.service.request_buckets_for(bucket, key, operation == GetObject).await,
            (_, bucket, _) => self.service.request_buckets(bucket.as_ref()).await,
        }
    }
}
