//! Sends traces to their receiver, for the OTLP exporter of OpenTelemetry.

use std::io::Write as _;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use flate2::Compression;
use flate2::write::GzEncoder;
use opentelemetry_http::Bytes;
use opentelemetry_http::HttpError;
use opentelemetry_http::Request;
use opentelemetry_http::Response;

use super::HeaderList;
use super::HttpClient;
use super::OutgoingRequest;
use super::Retries;
use super::text_header;
use super::within;

/// Default of the maximum time for a request. Spans wait meanwhile, and some are dropped if there are many.
const TIMEOUT: Duration = Duration::from_secs(10);

/// HTTP client of the exporter.
#[derive(Default)]
pub struct TraceTransport {
    /// `true` if the last request failed. Only changes are logged.
    is_failing: AtomicBool,
    timeout: Option<Duration>,
    /// Headers beside those of the exporter. They often contain a key.
    headers: HeaderList,
    uses_gzip: bool,
}

impl TraceTransport {
    #[doc(hidden)]
    pub const fn new(timeout: Duration, headers: HeaderList, uses_gzip: bool) -> Self {
        Self { is_failing: AtomicBool::new(false), timeout: Some(timeout), headers, uses_gzip }
    }
}

impl std::fmt::Debug for TraceTransport {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TraceTransport").finish_non_exhaustive()
    }
}

#[async_trait]
impl opentelemetry_http::HttpClient for TraceTransport {
    /// Blocks the thread, which belongs to the exporter.
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        // Connections end with the runtime of this call, so each call has a client of its own.
        let (url, client) = (request.uri().to_string(), HttpClient::default());
        let headers =
            request.headers().iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec()));
        let mut headers: HeaderList = headers.chain(self.headers.iter().cloned()).collect();
        let mut body = request.into_body();
        if self.uses_gzip {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
            encoder.write_all(&body)?;
            body = encoder.finish()?.into();
            headers.push(text_header("content-encoding", "gzip"));
        }
        let attempt = async || {
            let sent = OutgoingRequest::new("POST", headers.clone(), body.clone());
            client.request(&url, sent).await?.success().await?.document().await
        };
        let timeout = self.timeout.unwrap_or(TIMEOUT);
        let result = actix_rt::System::new().block_on(within(timeout, Retries::QUICK.run(attempt)));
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
