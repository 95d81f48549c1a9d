//! Limits on requests and bytes per second for each sender.

use std::convert::Infallible;
use std::hash::BuildHasher as _;
use std::hash::Hash;
use std::hash::RandomState;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use quick_cache::sync::Cache;

use crate::config;
use crate::sys::token_bucket::Rate;
use crate::sys::token_bucket::TokenBucket;

/// Maximum number of senders of one kind whose usage is kept, which takes a few MiB. If a sender is evicted,
/// it starts again with full token buckets. Senders with many requests are not evicted.
pub(super) const SENDERS_MAX: usize = 1 << 16;

/// Limits for one kind of sender, with the names of their settings.
pub(super) struct Limits {
    requests: Option<Rate>,
    bytes: Option<Rate>,
    /// Settings of the request limit and of the byte limit.
    settings: [&'static str; 2],
}

/// Token buckets of one sender.
pub(super) struct SenderUsage {
    requests: TokenBucket,
    bytes: TokenBucket,
}

/// A limit is exceeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Exceeded {
    /// Setting that defines the limit.
    pub setting: &'static str,
    /// Time until the next request is accepted.
    pub wait: Duration,
}

impl Limits {
    /// Creates the limits. Returns `None` if neither requests nor bytes are limited.
    pub(super) fn new(allowed: config::Allowance, settings: [&'static str; 2]) -> Option<Self> {
        let rate = |tokens| Rate { tokens, per: Duration::from_secs(1) };
        let (requests, bytes) = (allowed.requests.map(rate), allowed.bytes.map(rate));
        (requests.is_some() || bytes.is_some()).then_some(Self { requests, bytes, settings })
    }

    /// Checks the limits of a sender and counts the request. The number of bytes is known only later, so the
    /// sender is added to `byte_accounts` and charged then.
    pub(super) fn admit(
        &self,
        usage: &Arc<SenderUsage>,
        byte_accounts: &mut ByteAccounts,
        now: Instant,
    ) -> Result<(), Exceeded> {
        let [requests, bytes] = self.settings;
        if let Some(rate) = self.bytes {
            usage.bytes.check(rate, now).map_err(|wait| Exceeded { setting: bytes, wait })?;
        }
        if let Some(rate) = self.requests {
            usage.requests.take(rate, now).map_err(|wait| Exceeded { setting: requests, wait })?;
        }
        byte_accounts.0.extend(self.bytes.map(|rate| (Arc::clone(usage), rate)));
        Ok(())
    }
}

impl SenderUsage {
    /// Creates full token buckets.
    pub(super) fn new(now: Instant) -> Arc<Self> {
        Arc::new(Self { requests: TokenBucket::new(now), bytes: TokenBucket::new(now) })
    }
}

/// Limits for all senders of one kind, each with its own token buckets.
pub(super) struct SenderLimits {
    limits: Limits,
    /// Usage by a 64-bit hash of the sender with a random key, so collisions are negligible.
    usage: Cache<u64, Arc<SenderUsage>>,
    hash_builder: RandomState,
}

impl SenderLimits {
    pub(super) fn new(limits: Limits) -> Self {
        Self { limits, usage: Cache::new(SENDERS_MAX), hash_builder: RandomState::new() }
    }

    /// Applies [`Limits::admit`] to one sender.
    pub(super) fn admit(
        &self,
        sender: impl Hash,
        byte_accounts: &mut ByteAccounts,
        now: Instant,
    ) -> Result<(), Exceeded> {
        let hash = self.hash_builder.hash_one(sender);
        let Ok(usage) = self.usage.get_or_insert_with(&hash, || Ok::<_, Infallible>(SenderUsage::new(now)));
        self.limits.admit(&usage, byte_accounts, now)
    }
}

/// Senders whose byte limits a request is charged to. Empty if no byte limit applies.
#[derive(Default)]
pub struct ByteAccounts(Vec<(Arc<SenderUsage>, Rate)>);

impl ByteAccounts {
    /// Charges bytes that were transferred in either direction.
    pub fn charge(&self, bytes: u64, now: Instant) {
        for (usage, rate) in &self.0 {
            usage.bytes.charge(bytes, *rate, now);
        }
    }
}

#[cfg(test)]
#[path = "limits_tests.rs"]
mod tests;
