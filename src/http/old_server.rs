//! Sends requests to the old server of an import.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use crate::auth::sign::encoded;
use crate::client::s3::S3Client;
use crate::jobs::Connection;
use crate::jobs::TargetBody;
use crate::jobs::TargetRequest;
use crate::ops::old_server::FORWARDED;
use crate::ops::old_server::OldServerClient;
use crate::ops::old_server::OldServerFuture;
use crate::ops::old_server::OldServerRequest;
use crate::ops::old_server::OldServerResponse;
use crate::ops::old_server::READ_THROUGH_HEADER;
use crate::sys::clock::Clock;

/// Maximum time until a response begins.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Attempts to send a request. A server can close a connection that is not used while the next request is on its way.
const ATTEMPTS_MAX: usize = 2;

/// HTTP client for the old server.
pub struct OldServerTransport {
    client: S3Client,
    connection: Connection,
}

impl OldServerTransport {
    /// Creates the client. It sends no request.
    pub fn new(connection: Connection, clock: Arc<dyn Clock>) -> Self {
        Self { client: S3Client::new(clock), connection }
    }

    fn request(&self, request: &OldServerRequest<'_>) -> TargetRequest {
        let path = request.object.map_or("/".to_owned(), |object| {
            format!("/{}/{}", object.bucket.as_str(), encoded(object.key.as_str()).replace("%2F", "/"))
        });
        let version = request.object.and_then(|object| object.version);
        let version = version.map(|version| ("versionId", version.to_string()));
        let parameters = request.parameter.iter().chain(&version);
        let parameters: Vec<String> =
            parameters.map(|(name, value)| format!("{name}={}", encoded(value))).collect();
        // Keys of clients must not cross the network in plain text.
        let is_secure = self.connection.endpoint.starts_with("https://");
        let is_allowed =
            |name: &str| is_secure || !name.starts_with("x-amz-server-side-encryption-customer-");
        let headers = request.headers.iter().filter(|(name, _)| is_allowed(name));
        let mut headers: Vec<(String, Vec<u8>)> =
            headers.map(|(name, value)| ((*name).to_owned(), value.clone().into_bytes())).collect();
        headers.push((READ_THROUGH_HEADER.to_owned(), FORWARDED.into()));
        let (query, body) = (parameters.join("&"), TargetBody::Bytes(Bytes::new()));
        TargetRequest { method: request.method, path, query, headers, body }
    }
}

impl OldServerClient for OldServerTransport {
    fn send<'a>(&'a self, request: OldServerRequest<'a>) -> OldServerFuture<'a> {
        Box::pin(async move {
            let mut attempt = 1;
            loop {
                let sent = self.client.send(&self.connection, self.request(&request));
                let sent = tokio::time::timeout(TIMEOUT, sent).await;
                let sent = sent.map_err(|_| format!("{}: no response in time", self.connection.endpoint))?;
                match sent {
                    Ok(response) => {
                        let (status, headers, body) = (response.status, response.headers, response.body);
                        return Ok(OldServerResponse { status, headers, body });
                    }
                    Err(reason) if attempt == ATTEMPTS_MAX => return Err(reason),
                    Err(_) => attempt += 1,
                }
            }
        })
    }
}

#[cfg(test)]
#[path = "old_server_tests.rs"]
mod tests;
