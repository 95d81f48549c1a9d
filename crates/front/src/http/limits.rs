//! Limits of the S3 listener.

use std::time::Duration;

use crate::config;

/// Limits of the S3 listener. The configuration defines their bounds and defaults.
#[derive(Debug, Clone)]
pub struct Limits {
    /// Threads that serve requests.
    pub workers: usize,
    /// Maximum number of open connections. Further connections wait in the backlog.
    pub connections_max: usize,
    /// Maximum size of the request line and headers together, in bytes; at most 128 KiB, the buffer size of
    /// actix.
    pub header_bytes_max: usize,
    /// Maximum number of headers; at most [`super::guard::HEADERS_CAP`].
    pub headers_max: usize,
    /// Maximum time from the first byte of a request to the end of its headers.
    pub header_timeout: Duration,
    /// Maximum time without progress of a request or reply body. A body that is slower than a minimum rate
    /// makes no progress.
    pub body_idle_timeout: Duration,
    /// Maximum time between two requests on a connection.
    pub keep_alive: Duration,
    /// Maximum time for running requests to end when the server stops; whole seconds.
    pub shutdown_grace: Duration,
}

impl Limits {
    /// Creates the limits from the configuration.
    pub const fn new(listen: &config::Listen, limits: &config::Limits) -> Self {
        Self {
            workers: listen.workers,
            connections_max: limits.connections_max,
            header_bytes_max: limits.header_bytes_max,
            headers_max: limits.headers_max,
            header_timeout: limits.header_timeout,
            body_idle_timeout: limits.body_idle_timeout,
            keep_alive: limits.keep_alive,
            shutdown_grace: listen.shutdown_grace,
        }
    }
}

/// Defaults of the configuration, with one worker.
impl Default for Limits {
    fn default() -> Self {
        let limits = config::Limits::default();
        Self {
            workers: 1,
            connections_max: limits.connections_max,
            header_bytes_max: limits.header_bytes_max,
            headers_max: limits.headers_max,
            header_timeout: limits.header_timeout,
            body_idle_timeout: limits.body_idle_timeout,
            keep_alive: limits.keep_alive,
            shutdown_grace: Duration::from_secs(30),
        }
    }
}
