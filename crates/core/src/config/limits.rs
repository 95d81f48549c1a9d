//! Limits for each client.

use std::time::Duration;

use crate::sys::machine::Machine;

/// Limits for each client. No limit can be turned off, because each bounds memory or connections.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Maximum number of connections to the S3 listener, 16 to 1,000,000; one for each 100 KiB of memory, and at least 10,000.
    pub connections_max: usize,
    /// Maximum length of request line and headers together in bytes, 16 KiB to 128 KiB; 64 KiB. A presigned
    /// URL with a session token takes 3 KiB, user metadata 2 KiB.
    pub header_bytes_max: usize,
    /// Maximum number of headers in a request, 32 to 256; 200. 2 KiB of user metadata can be a hundred
    /// headers.
    pub headers_max: usize,
    /// Maximum time from the first byte of a request to the end of its headers, 1 s to 10 minutes; 30 s.
    pub header_timeout: Duration,
    /// Maximum time without a byte of a request or reply body, 1 s to 1 hour; 30 s.
    pub body_idle_timeout: Duration,
    /// Maximum idle time of a connection between two requests, 1 s to 1 hour; 75 s, which is longer than the
    /// default of common proxies.
    pub keep_alive: Duration,
}

/// Memory that a connection can need outside the budget: its buffers, its request, and a short body.
const CONNECTION_BYTES: u64 = 100 << 10;

impl Limits {
    #[doc(hidden)]
    pub fn defaults(machine: &Machine) -> Self {
        let connections_max = (machine.memory_bytes / CONNECTION_BYTES).min(1_000_000) as usize;
        let least = Self::default();
        Self { connections_max: connections_max.max(least.connections_max), ..least }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections_max: 10_000,
            header_bytes_max: 64 << 10,
            headers_max: 200,
            header_timeout: Duration::from_secs(30),
            body_idle_timeout: Duration::from_secs(30),
            keep_alive: Duration::from_secs(75),
        }
    }
}
