//! Sends the requests of replication to other S3 servers.

use std::sync::Arc;

use crate::client::s3::S3Client;
use crate::jobs::Connection;
use crate::jobs::TargetRequest;
use crate::jobs::TargetTransport;
use crate::jobs::TransportFuture;
use crate::sys::clock::Clock;

/// HTTP client for replication targets.
pub struct ReplicationTransport {
    client: S3Client,
}

impl ReplicationTransport {
    /// Creates the client. It sends no request.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self { client: S3Client::new(clock) }
    }
}

impl TargetTransport for ReplicationTransport {
    fn send<'a>(&'a self, connection: &'a Connection, request: TargetRequest) -> TransportFuture<'a> {
        Box::pin(async move {
            let response = self.client.send(connection, request).await?;
            response.read().await.map_err(|reason| format!("{}: {reason}", connection.endpoint))
        })
    }
}
