//! Sends traces to their receiver, for the OTLP exporter of OpenTelemetry.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use opentelemetry_http::Bytes;
use opentelemetry_http::HttpError;
use opentelemetry_http::Request;
use opentelemetry_http::Response;

use super::HttpClient;
use super::OutgoingRequest;
use super::Retries;
use super::within;

/// Maximum time for a request. Spans wait meanwhile, and some are dropped if there are many.
const TIMEOUT: Duration = Duration::from_secs(10);

/// HTTP client of the exporter.
#[derive(Debug, Default)]
pub struct TraceTransport {
    /// `true` if the last request failed. Only changes are logged.
    is_failing: AtomicBool,
}

#[async_trait]
impl opentelemetry_http::HttpClient for TraceTransport {
    /// Blocks the thread, which belongs to the exporter.
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        // Connections end with the runtime of this call, so each call has a client of its own.
        let (url, client) = (request.uri().to_string(), HttpClient::default());
        let attempt = async || {
            let headers = request.headers().iter();
            let headers = headers.map(|(name, value)| (name.to_string(), value.as_bytes().to_vec()));
            let sent = OutgoingRequest::new("POST", headers.collect(), request.body().clone());
            client.request(&url, sent).await?.success().await?.document().await
        };
        let result = actix_rt::System::new().block_on(within(TIMEOUT, Retries::QUICK.run(attempt)));
        if self.is_failing.swap(result.is_err(), Ordering::Relaxed) != result.is_err() {
            match &result {
                Err(reason) => tracing::warn!(url, %reason, "traces cannot be sent and are lost"),
                Ok(_) => tracing::info!(url, "traces can be sent again"),
            }
        }
        let response = result.or_else(super::ClientError::into_response)?;
        Ok(Response::builder().status(response.status).body(response.body)?)
    }
}
