//! Settings of rate limits.

use std::time::Duration;

/// Rate limits. `None` means unlimited.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rate {
    /// Limit for all requests together.
    pub all: Allowance,
    /// Limit for each access key.
    pub per_key: Allowance,
    /// Limit for each client address.
    pub per_address: Allowance,
    /// Number of requests with a wrong signature that one address may send within the window; 100. After that, its failed requests get SlowDown.
    pub failed_sign_ins: Option<u64>,
    /// Length of the window, 1 s to 1 day; 1 minute.
    pub failed_sign_ins_window: Duration,
}

/// Limits per second; none by default.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Allowance {
    /// Number of requests, 1 to 10,000,000.
    pub requests: Option<u64>,
    /// Bytes of request and reply bodies together, 64 KiB to 1 TiB.
    pub bytes: Option<u64>,
}

impl Default for Rate {
    fn default() -> Self {
        Self {
            all: Allowance::default(),
            per_key: Allowance::default(),
            per_address: Allowance::default(),
            failed_sign_ins: Some(100),
            failed_sign_ins_window: Duration::from_secs(60),
        }
    }
}
