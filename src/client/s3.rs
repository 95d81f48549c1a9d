//! The S3 client: it signs requests with Signature Version 4, and sends them.

use std::sync::Arc;

use super::ClientError;
use super::HttpClient;
use super::OutgoingBody;
use super::OutgoingRequest;
use super::StreamedResponse;
use super::text_header;
use crate::auth::RequestHead;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::sign_head;
use crate::sys::clock::Clock;

/// An S3 server, and the credentials for it.
#[derive(Clone)]
pub struct S3Endpoint {
    /// Scheme and host, optionally with a port.
    pub endpoint: String,
    /// Credentials that sign the requests.
    pub credentials: Credentials,
}

/// Signs and sends requests to S3 servers.
pub struct S3Client {
    pub(crate) http: HttpClient,
    pub(crate) clock: Arc<dyn Clock>,
}

impl S3Client {
    /// Creates the client. It sends no request.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self { http: HttpClient::default(), clock }
    }

    /// Sends a request once, and returns the response, whatever its status is. The signature covers a body
    /// in memory, but not a stream.
    pub(crate) async fn request(
        &self,
        server: &S3Endpoint,
        request: OutgoingRequest,
    ) -> Result<StreamedResponse, ClientError> {
        let payload = match &request.body {
            OutgoingBody::Bytes(bytes) => SignedPayload::of(bytes),
            OutgoingBody::Stream(..) => SignedPayload::Unsigned,
        };
        self.request_with_digest(server, request, payload).await
    }

    /// Like [`Self::request`], for a caller that has computed the digest of the body.
    pub(crate) async fn request_with_digest(
        &self,
        server: &S3Endpoint,
        mut request: OutgoingRequest,
        payload: SignedPayload,
    ) -> Result<StreamedResponse, ClientError> {
        let host = server.endpoint.split_once("://").map_or(server.endpoint.as_str(), |(_, host)| host);
        let headers = request.headers.iter().map(|(name, value)| (name.as_str(), value.as_slice()));
        let signed = headers.filter(|(name, _)| name.starts_with("x-") || *name == "content-md5");
        let headers: Vec<_> = signed.chain([("host", host.as_bytes())]).collect();
        let OutgoingRequest { method, path, query, .. } = &request;
        let head = RequestHead { method, path, query, headers: &headers };
        let signature = sign_head(&server.credentials, &head, payload, self.clock.now());
        request.headers.extend(signature.headers.into_iter().map(|(name, value)| text_header(name, value)));
        self.http.request(&server.endpoint, request).await
    }
}

impl S3Endpoint {
    /// Returns a reason with the URL of the server in front of it.
    pub(crate) fn describe(&self, reason: impl std::fmt::Display) -> String {
        format!("{}: {reason}", self.endpoint)
    }
}
