//! Released methods of the gateway's types that the server itself no longer calls.

use std::sync::Arc;

use actix_web::HttpRequest;
use opentelemetry_sdk::trace::SdkTracer;

use crate::base::Identity;
use crate::base::RequestId;
use crate::gateway::Arrival;
use crate::gateway::ClientInfo;
use crate::gateway::rate_limit::RateLimiter;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::s3::error::Error;
use crate::s3::target::Route;
use crate::sys::metrics::Metrics;

impl RequestLog {
    #[doc(hidden)]
    pub fn begin(
        (metrics, tracer): (Arc<Metrics>, Option<&SdkTracer>),
        id: RequestId,
        client: ClientInfo,
        request: &HttpRequest,
    ) -> Self {
        Self::start(metrics, tracer, id, client, request)
    }
}

impl RateLimiter {
    #[doc(hidden)]
    pub fn limit_auth_failures(
        &self,
        request: &Request<'_>,
        route: &Route,
        log: &RequestLog,
        error: Error,
    ) -> Error {
        match &log.identity {
            Some(Identity::Anonymous) if error.code.status() == 403 => error,
            identity => {
                let caller = identity.as_ref().and_then(Identity::caller);
                Arrival::of_route(route, request, log).refuse(self, caller, error)
            }
        }
    }
}
