//! Requests to the servers on both sides, and what their answers mean.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use holdall_core::client::ClientError;
use holdall_core::client::HttpClient;
use holdall_core::client::S3Client;
use holdall_core::client::S3Endpoint;
pub use holdall_core::client::S3Request as Request;
use holdall_core::client::StreamedResponse;
pub use holdall_core::client::header;
use holdall_core::client::is_transient;
use holdall_core::client::text_header;
use holdall_core::s3::xml::read::Element;
use holdall_core::s3::xml::read::parse;
use holdall_core::sys::backoff::Backoff;
use holdall_core::sys::clock::Clock;
use holdall_core::sys::timer;
use holdall_service::ops::old_server::OFF;
use holdall_service::ops::old_server::READ_THROUGH_HEADER;

/// Time for which requests are repeated while a server is away. An operator can restart it in the meantime.
const AWAY_MAX: Duration = Duration::from_secs(600);

/// Longest pause between two attempts.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// Longest `Retry-After` that is obeyed for one object. MinIO demands a minute for an object that it cannot
/// read any more. A server that is busy as a whole also says so to the check between two attempts.
const OBJECT_PAUSE_MAX: Duration = Duration::from_secs(1);

/// Attempts to copy a version while both servers answer other requests.
const ATTEMPTS_MAX: u32 = 8;

/// Reason why a request had no success.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The server has answered with an error.
    #[error("{method} {path}: {status} {code} {message}")]
    Refused {
        /// HTTP method.
        method: &'static str,
        /// Encoded path.
        path: String,
        /// HTTP status.
        status: u16,
        /// Code of the error; empty for a response without a document.
        code: String,
        /// Message of the error.
        message: String,
    },
    /// Each attempt has failed, although both servers answer other requests. The version may be damaged.
    #[error("{ATTEMPTS_MAX} attempts have failed: {0}")]
    Broken(String),
    /// The disks of the source cannot be read, or a server has answered with data that cannot be used.
    #[error("{0}")]
    Disk(String),
    /// The parts of a multipart object have another ETag, so the source has sent something else than it has stored.
    #[error("the content has the ETag {found} and not {expected}")]
    Damaged {
        /// ETag of the original.
        expected: String,
        /// ETag of the parts that the source has sent.
        found: String,
    },
    /// A listing is not in the order of keys, so it cannot be compared with another one.
    #[error("the listing of the bucket {bucket} is not in the order of keys: {key:?} follows {previous:?}")]
    Unordered {
        /// Name of the bucket.
        bucket: String,
        /// Key that is listed first.
        previous: String,
        /// Key that follows, although it is lower.
        key: String,
    },
    /// The server cannot be reached, or the transfer ended early. It can be repeated.
    #[error("{0}")]
    Unavailable(String),
}

impl RequestError {
    /// Returns whether a later attempt may have success.
    fn is_transient(&self) -> bool {
        match self {
            Self::Refused { status, code, .. } => is_transient(*status, code),
            Self::Damaged { .. } | Self::Disk(_) | Self::Broken(_) | Self::Unordered { .. } => false,
            Self::Unavailable(_) => true,
        }
    }

    /// Returns whether the server has answered with this code.
    pub(crate) fn has_code(&self, expected: &str) -> bool {
        matches!(self, Self::Refused { code, .. } if code == expected)
    }

    /// Returns whether the server has answered with this status.
    pub fn has_status(&self, expected: u16) -> bool {
        matches!(self, Self::Refused { status, .. } if *status == expected)
    }
}

/// An S3 server on one of the two sides.
pub struct Server {
    client: S3Client,
    connection: S3Endpoint,
}

impl Server {
    /// Returns the server of a connection. This sends no request.
    pub fn new(connection: S3Endpoint, clock: Arc<dyn Clock>) -> Self {
        Self { client: S3Client::new(clock), connection }
    }

    /// Like [`Self::new`], with other settings of connections.
    pub(crate) fn with_http(connection: S3Endpoint, http: HttpClient, clock: Arc<dyn Clock>) -> Self {
        Self { client: S3Client::with_http(http, clock), connection }
    }

    /// Returns the URL.
    pub fn endpoint(&self) -> &str {
        &self.connection.endpoint
    }

    /// Sends a request once. Answers that are no success are errors.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the request.
    pub async fn send(&self, request: Request<'_>) -> Result<StreamedResponse, RequestError> {
        let is_about_object = !request.key.is_empty();
        // A Holdall must neither show what it has not got yet, nor delete anything on the source.
        let request = request.with_headers([text_header(READ_THROUGH_HEADER, OFF)]).encode();
        let (method, path) = (request.method, request.path.clone());
        let sent = async { self.client.request(&self.connection, request).await?.success().await };
        let error = match sent.await {
            Ok(response) => return Ok(response),
            Err(error) if is_about_object => error.after_pause_up_to(OBJECT_PAUSE_MAX).await,
            Err(error) => error.after_pause().await,
        };
        let ClientError::Status(reply) = error else {
            return Err(RequestError::Unavailable(self.connection.describe(error)));
        };
        let (status, code, message) = (reply.response.status, reply.code, reply.message);
        Err(RequestError::Refused { method, path, status, code, message })
    }

    /// Sends a request, and reads the response into memory.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the request.
    pub async fn read(&self, request: Request<'_>) -> Result<Bytes, RequestError> {
        let response = self.send(request).await?.read().await;
        let away = |reason| RequestError::Unavailable(self.connection.describe(reason));
        response.map(|response| response.body).map_err(away)
    }

    /// Sends a request, and returns the document in the response.
    ///
    /// # Errors
    /// The server cannot be reached, refuses the request, or does not answer with XML.
    pub async fn document(&self, request: Request<'_>) -> Result<Element, RequestError> {
        let body = self.read(request).await?;
        let invalid = |_| RequestError::Unavailable(format!("{}: the response is not XML", self.endpoint()));
        parse(&body).map_err(invalid)
    }
}

/// Repeats an attempt while a server is away or busy.
///
/// # Errors
/// The server refuses the request, or is away for too long.
pub async fn persist<T>(attempt: impl AsyncFn() -> Result<T, RequestError>) -> Result<T, RequestError> {
    let (began, mut backoff) = (timer::now(), Backoff::new(Duration::from_millis(100), PAUSE_MAX));
    loop {
        match attempt().await {
            Err(error) if error.is_transient() && timer::since(began) < AWAY_MAX => {
                timer::sleep(backoff.next_delay()).await;
            }
            result => return result,
        }
    }
}

/// Repeats an attempt that is about one version. `wait` returns when both servers answer. So a version that its server cannot read
/// does not stop the others.
///
/// # Errors
/// The server refuses the request, all attempts have failed, or a server is away for too long.
pub async fn repeat<T>(
    attempt: impl AsyncFn() -> Result<T, RequestError>,
    wait: impl AsyncFn() -> Result<(), RequestError>,
) -> Result<T, RequestError> {
    let mut backoff = Backoff::new(Duration::from_millis(50), PAUSE_MAX);
    for _ in 1..ATTEMPTS_MAX {
        match attempt().await {
            Err(error) if error.is_transient() => wait().await?,
            result => return result,
        }
        timer::sleep(backoff.next_delay()).await;
    }
    let broken = |error: RequestError| match error.is_transient() {
        true => RequestError::Broken(error.to_string()),
        false => error,
    };
    attempt().await.map_err(broken)
}

/// Repeats an attempt for a few seconds. It is for a request whose failure does not stop the import.
pub(super) async fn retry<T>(attempt: impl AsyncFn() -> Result<T, RequestError>) -> Result<T, RequestError> {
    repeat(attempt, async || Ok(())).await
}

#[cfg(test)]
#[path = "server_tests.rs"]
mod tests;
