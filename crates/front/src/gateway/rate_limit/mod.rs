//! Rate limits by address, by access key and for all requests together, and limits on failed authentications.
//!
//! Invariants:
//! - A request that exceeds a limit gets a 503 `SlowDown` with `Retry-After`, before its body is read.
//! - The limits by access key and for all requests count only authenticated and authorized requests. So a
//!   client cannot use up the limit of another access key, and anonymous clients cannot use up the overall
//!   limit.
//! - The limit by access key is checked before the overall limit. A request that exceeds the first does not
//!   count for the second.
//! - The memory for senders is bounded. Without configured limits, a request needs no allocation and no lock.
//!
//! The gateway calls this module, which does not depend on the operation of a request.

mod auth_failures;
mod limits;

use std::sync::Arc;
use std::time::Instant;

use parking_lot::MappedRwLockReadGuard;
use parking_lot::RwLock;
use parking_lot::RwLockReadGuard;

use super::ClientInfo;
use super::request::Request;
use super::request::latin1;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::Network;
use crate::base::Principal;
use crate::config;
use crate::gateway::request_log::logged_path;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::token_bucket::Rate;

use auth_failures::AuthFailureLimiter;
use auth_failures::SeenRequest;
use limits::Exceeded;
use limits::Limits;
use limits::SenderLimits;
use limits::SenderUsage;

pub use limits::ByteAccounts;

/// Element of the error document with the setting that defines the limit. Users can report it to their
/// operator.
pub(super) const LIMIT_ELEMENT: &str = "Limit";

/// Element of the error document with the time to wait. The reply repeats it in `Retry-After`.
pub const RETRY_AFTER: &str = "RetryAfterSeconds";

/// Rate limits of the server.
pub struct RateLimiter {
    configured: RwLock<ConfiguredLimits>,
    metrics: Arc<Metrics>,
}

/// Limits of the current settings, with the usage of all senders.
struct ConfiguredLimits {
    trusted_proxies: Vec<Network>,
    addresses: Option<SenderLimits>,
    keys: Option<SenderLimits>,
    all: Option<(Limits, Arc<SenderUsage>)>,
    auth_failures: AuthFailureLimiter,
}

impl ConfiguredLimits {
    fn new(rate: &config::Rate, trusted_proxies: &[Network]) -> Self {
        let now = timer::now();
        let per_address =
            Limits::new(rate.per_address, ["rate.requests_per_address", "rate.bytes_per_address"]);
        let per_key = Limits::new(rate.per_key, ["rate.requests_per_key", "rate.bytes_per_key"]);
        let overall = Limits::new(rate.all, ["rate.requests", "rate.bytes"]);
        let max_auth_failures =
            rate.failed_sign_ins.map(|tokens| Rate { tokens, per: rate.failed_sign_ins_window });
        Self {
            trusted_proxies: trusted_proxies.to_vec(),
            addresses: per_address.map(SenderLimits::new),
            keys: per_key.map(SenderLimits::new),
            all: overall.map(|limits| (limits, SenderUsage::new(now))),
            auth_failures: AuthFailureLimiter::new(max_auth_failures, now),
        }
    }
}

impl RateLimiter {
    /// Creates the configured limits. Client addresses are read from the headers of `trusted_proxies`.
    pub fn new(rate: &config::Rate, trusted_proxies: &[Network], metrics: Arc<Metrics>) -> Self {
        Self { configured: RwLock::new(ConfiguredLimits::new(rate, trusted_proxies)), metrics }
    }

    /// Replaces the limits and the trusted proxies. All senders begin with unused limits.
    pub fn configure(&self, rate: &config::Rate, trusted_proxies: &[Network]) {
        *self.configured.write() = ConfiguredLimits::new(rate, trusted_proxies);
    }

    /// Returns the proxies whose headers name the client.
    pub(crate) fn trusted_proxies(&self) -> MappedRwLockReadGuard<'_, [Network]> {
        RwLockReadGuard::map(self.configured.read(), |configured| configured.trusted_proxies.as_slice())
    }

    /// Checks the limit by address, before authentication.
    pub fn check_address(
        &self,
        client: &ClientInfo,
        byte_accounts: &mut ByteAccounts,
        now: Instant,
    ) -> Result<(), Error> {
        match &self.configured.read().addresses {
            Some(addresses) => {
                let result = addresses.admit(client.rate_limit_address(), byte_accounts, now);
                result.map_err(|exceeded| self.slow_down(exceeded))
            }
            None => Ok(()),
        }
    }

    /// Checks the limits by access key and for all requests, after authorization.
    pub fn admit(
        &self,
        identity: &Identity,
        byte_accounts: &mut ByteAccounts,
        now: Instant,
    ) -> Result<(), Error> {
        let configured = self.configured.read();
        if let (Some(keys), Some(caller)) = (&configured.keys, identity.caller()) {
            keys.admit(rate_limit_key(caller), byte_accounts, now)
                .map_err(|exceeded| self.slow_down(exceeded))?;
        }
        if let Some((limits, usage)) = &configured.all {
            limits.admit(usage, byte_accounts, now).map_err(|exceeded| self.slow_down(exceeded))?;
        }
        Ok(())
    }

    /// Counts a failed authentication. Returns `SlowDown` if the address failed too often.
    pub(super) fn count_failure(
        &self,
        request: &Request<'_>,
        client: &ClientInfo,
        code: ErrorCode,
    ) -> Option<Error> {
        self.metrics.failed_sign_in(code.as_str());
        let host = request.bytes("host").map(latin1).unwrap_or_default();
        let path = logged_path(request.path);
        let (address, seen) = (client.rate_limit_address(), SeenRequest::new(&host, &path));
        let recorded = self.configured.read().auth_failures.record(address, code, seen, timer::now());
        recorded.err().map(|exceeded| self.slow_down(exceeded))
    }

    fn slow_down(&self, exceeded: Exceeded) -> Error {
        self.metrics.limited(exceeded.setting);
        // Rounds up to whole seconds, because an earlier request would be refused again.
        let seconds = exceeded.wait.as_secs() + u64::from(exceeded.wait.subsec_nanos() > 0);
        Error::new(ErrorCode::SlowDown)
            .element(LIMIT_ELEMENT, exceeded.setting)
            .element(RETRY_AFTER, seconds.to_string())
    }
}

/// Returns the key that requests of a caller are counted by: the access key, or for temporary credentials the
/// id of their user, role or account. Otherwise a caller could get a new limit by requesting new credentials.
fn rate_limit_key(caller: &Caller) -> &str {
    match (&caller.session, &caller.principal) {
        (None, _) => &caller.access_key,
        (Some(_), Principal::User { id, .. } | Principal::AssumedRole { id, .. }) => id,
        (Some(_), Principal::Root | Principal::FederatedUser { .. }) => &caller.canonical_id,
    }
}

#[cfg(test)]
mod tests;
