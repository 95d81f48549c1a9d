//! Requests to the servers on both sides, and what their answers mean.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use bytes::Bytes;

use crate::auth::sign::encoded;
use crate::client::s3::S3Client;
use crate::client::s3::StreamedResponse;
use crate::jobs::Connection;
use crate::jobs::TargetBody;
use crate::jobs::TargetRequest;
use crate::ops::old_server::OFF;
use crate::ops::old_server::READ_THROUGH_HEADER;
use crate::s3::xml::read::Element;
use crate::s3::xml::read::parse;
use crate::sys::clock::Clock;

/// Time for which requests are repeated while a server is away. An operator can restart it in the meantime.
const AWAY_MAX: Duration = Duration::from_secs(600);

/// Longest pause between two attempts.
const PAUSE_MAX: Duration = Duration::from_secs(5);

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
    /// The disks of the source cannot be read.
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
    fn can_pass(&self) -> bool {
        match self {
            Self::Refused { status, code, .. } => {
                matches!(status, 408 | 429 | 500 | 502..=504)
                    || code == "SlowDown"
                    || code == "RequestTimeout"
            }
            Self::Damaged { .. } | Self::Disk(_) | Self::Broken(_) | Self::Unordered { .. } => false,
            Self::Unavailable(_) => true,
        }
    }

    /// Returns whether the server has answered with this status.
    pub fn has_status(&self, expected: u16) -> bool {
        matches!(self, Self::Refused { status, .. } if *status == expected)
    }
}

/// A request to an S3 server.
pub struct Request<'a> {
    /// HTTP method.
    pub method: &'static str,
    /// Name of the bucket; empty for requests about the server.
    pub bucket: &'a str,
    /// Key of the object; empty for requests about the bucket.
    pub key: &'a str,
    /// Parameters, not encoded.
    pub query: Vec<(&'static str, &'a str)>,
    /// Names in lower case, and values.
    pub headers: Vec<(String, Vec<u8>)>,
    /// Body.
    pub body: TargetBody,
}

impl<'a> Request<'a> {
    /// Returns a request without headers and body.
    pub fn new(method: &'static str, bucket: &'a str, key: &'a str) -> Self {
        let (query, headers) = (Vec::new(), Vec::new());
        Self { method, bucket, key, query, headers, body: TargetBody::Bytes(Bytes::new()) }
    }

    /// Adds a parameter.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: &'a str) -> Self {
        self.query.push((name, value));
        self
    }

    /// Adds headers.
    #[must_use]
    pub fn with_headers(mut self, headers: impl IntoIterator<Item = (String, Vec<u8>)>) -> Self {
        self.headers.extend(headers);
        self
    }

    /// Returns the path and the query as they are signed.
    fn target(&self) -> (String, String) {
        let path = match (self.bucket, self.key) {
            ("", path) => format!("/{path}"),
            (bucket, "") => format!("/{bucket}"),
            (bucket, key) => format!("/{bucket}/{}", encoded(key).replace("%2F", "/")),
        };
        let mut query = self.query.clone();
        query.sort_unstable();
        let parameter = |(name, value): &(&str, &str)| format!("{name}={}", encoded(value));
        (path, query.iter().map(parameter).collect::<Vec<_>>().join("&"))
    }
}

/// An S3 server on one of the two sides.
pub struct Server {
    client: S3Client,
    connection: Connection,
}

impl Server {
    /// Returns the server of a connection. This sends no request.
    pub fn new(connection: Connection, clock: Arc<dyn Clock>) -> Self {
        Self { client: S3Client::new(clock), connection }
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
        let method = request.method;
        let (path, query) = request.target();
        let (mut headers, body) = (request.headers, request.body);
        // A Holdall must neither show what it has not got yet, nor delete anything on the source.
        headers.push((READ_THROUGH_HEADER.to_owned(), OFF.into()));
        let sent = TargetRequest { method, path: path.clone(), query, headers, body };
        let response = self.client.send(&self.connection, sent).await.map_err(RequestError::Unavailable)?;
        let status = response.status;
        if (200..300).contains(&status) {
            return Ok(response);
        }
        let error = response.read().await.ok().and_then(|response| parse(&response.body).ok());
        let text = |name| error.as_ref().and_then(|error| error.text_of(name)).unwrap_or_default().to_owned();
        Err(RequestError::Refused { method, path, status, code: text("Code"), message: text("Message") })
    }

    /// Sends a request, and reads the response into memory.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the request.
    pub async fn read(&self, request: Request<'_>) -> Result<Bytes, RequestError> {
        let response = self.send(request).await?.read().await;
        let away = |reason| RequestError::Unavailable(format!("{}: {reason}", self.endpoint()));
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

/// Returns a header of a response.
pub fn header<'a>(headers: &'a [(String, Vec<u8>)], name: &str) -> Option<&'a str> {
    let found = headers.iter().find(|(other, _)| other == name);
    found.and_then(|(_, value)| std::str::from_utf8(value).ok())
}

/// Repeats an attempt while a server is away or busy.
///
/// # Errors
/// The server refuses the request, or is away for too long.
pub async fn persist<T>(attempt: impl AsyncFn() -> Result<T, RequestError>) -> Result<T, RequestError> {
    let (began, mut pause) = (Instant::now(), Duration::from_millis(100));
    loop {
        match attempt().await {
            Err(error) if error.can_pass() && began.elapsed() < AWAY_MAX => {
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(PAUSE_MAX);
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
    let mut pause = Duration::from_millis(50);
    for _ in 1..ATTEMPTS_MAX {
        match attempt().await {
            Err(error) if error.can_pass() => wait().await?,
            result => return result,
        }
        tokio::time::sleep(pause).await;
        pause *= 2;
    }
    let broken = |error: RequestError| match error.can_pass() {
        true => RequestError::Broken(error.to_string()),
        false => error,
    };
    attempt().await.map_err(broken)
}

#[cfg(test)]
#[path = "server_tests.rs"]
mod tests;
