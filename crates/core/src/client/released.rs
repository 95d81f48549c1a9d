//! A released method that the server itself no longer calls.

use super::OutgoingRequest;
use super::S3Client;
use super::S3Endpoint;
use super::StreamedResponse;

impl S3Client {
    /// Sends a request once.
    ///
    /// # Errors
    /// The server cannot be reached, or the connection ended.
    #[doc(hidden)]
    pub async fn send(
        &self,
        server: &S3Endpoint,
        request: OutgoingRequest,
    ) -> Result<StreamedResponse, String> {
        self.request(server, request).await.map_err(|error| server.describe(error))
    }
}
