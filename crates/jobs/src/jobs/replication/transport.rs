//! The interface through which replication sends requests to its targets.

use std::pin::Pin;

pub use crate::client::BodyStream;
pub use crate::client::BufferedResponse as TargetResponse;
pub use crate::client::OutgoingBody as TargetBody;
pub use crate::client::OutgoingRequest as TargetRequest;
use crate::client::S3Client;
pub use crate::client::S3Endpoint as Connection;

/// Boxed future of [`TargetTransport::send`].
pub type TransportFuture<'a> = Pin<Box<dyn Future<Output = Result<TargetResponse, String>> + 'a>>;

/// Signs and sends requests.
pub trait TargetTransport: Send + Sync {
    /// Sends a request once. It has no total time limit, but ends with an error if nothing moves for a while.
    fn send<'a>(&'a self, connection: &'a Connection, request: TargetRequest) -> TransportFuture<'a>;
}

impl TargetTransport for S3Client {
    fn send<'a>(&'a self, server: &'a Connection, request: TargetRequest) -> TransportFuture<'a> {
        Box::pin(async move {
            let response = self.request(server, request).await.map_err(|error| server.describe(error))?;
            response.read().await.map_err(|reason| server.describe(reason))
        })
    }
}
