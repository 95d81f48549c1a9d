//! Released clients that are now thin wrappers of `client`.

use std::sync::Arc;

use crate::client::OutgoingRequest;
use crate::client::S3Client;
use crate::client::S3Endpoint;
use crate::jobs::TargetTransport;
use crate::jobs::TransportFuture;
use crate::sys::clock::Clock;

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
