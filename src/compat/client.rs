//! Released clients that are now thin wrappers of `client`.

use std::sync::Arc;

use holdall_core::client::OutgoingRequest;
use holdall_core::client::S3Client;
use holdall_core::client::S3Endpoint;
use holdall_core::sys::clock::Clock;
use holdall_jobs::jobs::TargetTransport;
use holdall_jobs::jobs::TransportFuture;

/// HTTP client for replication targets.
pub struct ReplicationTransport(S3Client);

impl ReplicationTransport {
    /// Creates the client. It sends no request.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self(S3Client::new(clock))
    }
}

impl TargetTransport for ReplicationTransport {
    fn send<'a>(&'a self, server: &'a S3Endpoint, request: OutgoingRequest) -> TransportFuture<'a> {
        TargetTransport::send(&self.0, server, request)
    }
}
