//! Outgoing requests, and their responses.

use std::pin::Pin;

use bytes::Bytes;
use futures_util::Stream;

use crate::auth::sign::Credentials;

/// Server of a replication target, and the credentials for it.
#[derive(Clone)]
pub struct Connection {
    /// Scheme and host, optionally with a port.
    pub endpoint: String,
    /// Credentials that sign the requests.
    pub credentials: Credentials,
}

/// An S3 request without its signature.
pub struct TargetRequest {
    /// HTTP method.
    pub method: &'static str,
    /// Encoded path.
    pub path: String,
    /// Encoded query, with its parameters in the order of their names.
    pub query: String,
    /// Names in lower case, and values.
    pub headers: Vec<(String, Vec<u8>)>,
    /// Body.
    pub body: TargetBody,
}

/// Body of a request.
pub enum TargetBody {
    /// In memory.
    Bytes(Bytes),
    /// Length and content of an object or a part.
    Stream(u64, BodyStream),
}

/// Content of an object. An error breaks off the request.
pub type BodyStream = Pin<Box<dyn Stream<Item = Result<Bytes, String>>>>;

/// Response to a request.
#[derive(Debug, Clone, Default)]
pub struct TargetResponse {
    /// HTTP status.
    pub status: u16,
    /// Names in lower case, and values.
    pub headers: Vec<(String, String)>,
    /// Body.
    pub body: Bytes,
}

impl TargetResponse {
    /// Returns a header.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }
}
