//! Requests to the server of a replication target. `http` sends them.

use std::pin::Pin;

pub use crate::client::message::BodyStream;
pub use crate::client::message::Connection;
pub use crate::client::message::TargetBody;
pub use crate::client::message::TargetRequest;
pub use crate::client::message::TargetResponse;

/// Boxed future of [`TargetTransport::send`].
pub type TransportFuture<'a> = Pin<Box<dyn Future<Output = Result<TargetResponse, String>> + 'a>>;

/// Signs and sends requests.
pub trait TargetTransport: Send + Sync {
    /// Sends a request once. It has no total time limit, but ends with an error if nothing moves for a while.
    fn send<'a>(&'a self, connection: &'a Connection, request: TargetRequest) -> TransportFuture<'a>;
}
