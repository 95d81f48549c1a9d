//! Limits failed authentications by address. Failures are counted and logged; after too many, the reply no
//! longer contains the reason.
//!
//! Many users can share an address, and one of them may run a script with an old key, or an attack. So every
//! signature is verified, whatever other requests came from the address, and a correctly signed request is
//! served at once. An address that exceeds the limit gets `SlowDown` instead of the error. The reply then no
//! longer reveals whether the access key exists, or which text the server signed. Clients react to `SlowDown`
//! by sending less.
//!
//! This does not prevent guessing. No limit can do that without affecting other users of the address, because
//! a correct guess gets a normal reply. Long secrets prevent it. Delayed replies would not help either: an
//! attacker who knows that correct requests are answered at once does not wait for the others, and the server
//! would have to keep the waiting connections.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use quick_cache::sync::Cache;

use super::limits::Exceeded;
use super::limits::SENDERS_MAX;
use crate::s3::error_code::ErrorCode;
use crate::sys::token_bucket::Rate;
use crate::sys::token_bucket::TokenBucket;

/// Maximum rate of log lines for one address.
const LOG_RATE_PER_ADDRESS: Rate = Rate { tokens: 1, per: Duration::from_secs(60) };

/// Maximum rate of log lines for all addresses together.
const LOG_RATE: Rate = Rate { tokens: 60, per: Duration::from_secs(60) };

/// Failed authentications by address.
pub(super) struct AuthFailureLimiter {
    /// Rate of failures per address that get a reply with the reason. `None` means no limit.
    full_reply_rate: Option<Rate>,
    failures: Cache<IpAddr, Arc<Failures>>,
    log_lines: TokenBucket,
}

/// Parts of a request that proxies often change, as the server received them. If they differ from what the client signed, no
/// signature matches.
#[derive(Clone, Copy)]
pub(super) struct SeenRequest<'a> {
    host: &'a str,
    port: &'a str,
    path: &'a str,
}

impl<'a> SeenRequest<'a> {
    /// Takes the `Host` header apart. A missing port becomes `none`, because that is a frequent cause.
    pub(super) fn new(host: &'a str, path: &'a str) -> Self {
        match host.rsplit_once(':') {
            Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => Self { host, port, path },
            _ => Self { host, port: "none", path },
        }
    }
}

/// Failures of one address.
struct Failures {
    full_replies: TokenBucket,
    log_lines: TokenBucket,
    /// Failures since the last log line.
    count: AtomicU64,
}

impl AuthFailureLimiter {
    pub(super) fn new(full_reply_rate: Option<Rate>, now: Instant) -> Self {
        Self { full_reply_rate, failures: Cache::new(SENDERS_MAX), log_lines: TokenBucket::new(now) }
    }

    /// Counts and logs a failure. Returns [`Exceeded`] if the reply must not contain the reason.
    pub(super) fn record(
        &self,
        address: IpAddr,
        code: ErrorCode,
        seen: SeenRequest<'_>,
        now: Instant,
    ) -> Result<(), Exceeded> {
        let Ok(failures) =
            self.failures.get_or_insert_with(&address, || Ok::<_, Infallible>(Arc::new(Failures::new(now))));
        failures.count.fetch_add(1, Ordering::Relaxed);
        if failures.log_lines.take(LOG_RATE_PER_ADDRESS, now).is_ok()
            && self.log_lines.take(LOG_RATE, now).is_ok()
        {
            let count = failures.count.swap(0, Ordering::Relaxed);
            let SeenRequest { host, port, path } = seen;
            tracing::warn!(%address, count, last = code.as_str(), host, port, path, "requests failed to authenticate");
        }
        match self.full_reply_rate {
            Some(rate) if is_guess(code) => {
                let full_reply = failures.full_replies.take(rate, now);
                full_reply.map_err(|wait| Exceeded { setting: "rate.failed_sign_ins", wait })
            }
            _ => Ok(()),
        }
    }
}

impl Failures {
    const fn new(now: Instant) -> Self {
        Self {
            full_replies: TokenBucket::new(now),
            log_lines: TokenBucket::new(now),
            count: AtomicU64::new(0),
        }
    }
}

/// Returns whether an error can result from guessing keys or tokens. A wrong clock or an expired URL is not a guess,
/// and these users need to see the reason.
const fn is_guess(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::InvalidAccessKeyId
            | ErrorCode::SignatureDoesNotMatch
            | ErrorCode::InvalidToken
            | ErrorCode::InvalidIdentityToken
            | ErrorCode::NoSuchEntity
    )
}

#[cfg(test)]
#[path = "auth_failures_tests.rs"]
mod tests;
