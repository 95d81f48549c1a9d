//! A small HTTP/1.1 client with one connection and very little overhead.
//!
//! General HTTP clients use more CPU time for a small request than a fast server does. This client supports
//! only the replies that S3 servers send (a length or chunks, keep-alive), and no redirects or pipelining.

mod connection;
mod endpoint;
mod reply;
mod signer;

pub use connection::Body;
pub use connection::Call;
pub use connection::Connection;
pub use connection::Keep;
pub use connection::Options;
pub use endpoint::Endpoint;
pub use signer::Credentials;
pub use signer::Signer;

/// Reason why an operation failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The server returned an error status: status code and S3 error code.
    #[error("{0} {1}")]
    Status(u16, String),
    /// The connection could not be opened, or it broke.
    #[error("connection: {0}")]
    Connection(std::io::ErrorKind),
    /// TLS cannot be used with this server.
    #[error("TLS: {0}")]
    Tls(String),
    /// The reply is not valid HTTP.
    #[error("malformed reply: {0}")]
    Malformed(&'static str),
    /// The reply is valid, but does not match the request.
    #[error("wrong reply: {0}")]
    Wrong(&'static str),
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        match error.kind() {
            // Only TLS reports invalid data of a connection.
            std::io::ErrorKind::InvalidData => Self::Tls(error.to_string()),
            kind => Self::Connection(kind),
        }
    }
}

#[cfg(test)]
mod tests;
