//! Sends traces to their receiver, with the OTLP exporter of OpenTelemetry.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use opentelemetry_http::Bytes;
use opentelemetry_http::HttpClient;
use opentelemetry_http::HttpError;
use opentelemetry_http::Request;
use opentelemetry_http::Response;

use super::http::Fetcher;

/// Maximum time for a request. Spans wait meanwhile, and some are dropped if there are many.
const TIMEOUT: Duration = Duration::from_secs(10);

/// HTTP client of the exporter.
#[derive(Default)]
pub struct TraceTransport {
    fetcher: Fetcher,
    /// `true` if the last request failed. Only changes are logged.
    is_failing: AtomicBool,
}

impl std::fmt::Debug for TraceTransport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TraceTransport")
    }
}

#[async_trait]
impl HttpClient for TraceTransport {
    /// Blocks the thread, which belongs to the exporter.
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let url = request.uri().to_string();
        let result = actix_rt::System::new().block_on(self.send(request));
        let failure = match &result {
            Ok(response) if response.status().is_success() => None,
            Ok(response) => Some(format!("the receiver returned {}", response.status())),
            Err(error) => Some(error.clone()),
        };
        if self.is_failing.swap(failure.is_some(), Ordering::Relaxed) != failure.is_some() {
            match failure {
                Some(reason) => tracing::warn!(url, reason, "traces cannot be sent and are lost"),
                None => tracing::info!(url, "traces can be sent again"),
            }
        }
        result.map_err(HttpError::from)
    }
}

impl TraceTransport {
    async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, String> {
        let (head, body) = request.into_parts();
        let mut sent = self.fetcher.client(Some(TIMEOUT))?.post(head.uri.to_string());
        for (name, value) in &head.headers {
            sent = sent.insert_header((name.as_str(), value.as_bytes()));
        }
        let mut response = sent.send_body(body).await.map_err(|error| error.to_string())?;
        let body = response.body().await.map_err(|error| error.to_string())?;
        Response::builder().status(response.status().as_u16()).body(body).map_err(|error| error.to_string())
    }
}
