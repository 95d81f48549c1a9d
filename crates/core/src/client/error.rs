//! Reasons why a request has no success, and whether another attempt can have it.

use std::fmt;
use std::time::Duration;

use super::BufferedResponse;
use crate::s3::date;
use crate::s3::xml::read::parse;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

/// Reason why a request has no success.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ClientError {
    /// The server has answered with an error status.
    #[error("the server returned {0}")]
    Status(Box<ErrorReply>),
    /// A certificate, the proxy or a setting prevents the request until an operator changes something.
    #[error("{0}")]
    Setup(String),
    /// The server cannot be reached, or the transfer ended early.
    #[error("{0}")]
    Unavailable(String),
}

/// Response with an error status.
#[derive(Debug, Clone)]
pub struct ErrorReply {
    /// Error code of S3 or Azure; empty if the response has none.
    pub code: String,
    /// Message in the error document; empty if there is none.
    pub message: String,
    pub response: BufferedResponse,
}

/// Returns whether a request that got this status and error code can succeed later.
pub fn is_transient(status: u16, code: &str) -> bool {
    // S3 returns RequestTimeout with status 400. Statuses from 520 on come from content delivery networks.
    matches!(status, 408 | 429 | 500 | 502..=504 | 520..) || matches!(code, "SlowDown" | "RequestTimeout")
}

impl ClientError {
    /// Returns the response, if the server has answered.
    pub fn reply(&self) -> Option<&ErrorReply> {
        match self {
            Self::Status(reply) => Some(reply),
            Self::Setup(_) | Self::Unavailable(_) => None,
        }
    }

    /// Returns the error code of the response, or an empty text.
    pub fn code(&self) -> &str {
        self.reply().map_or("", |reply| &reply.code)
    }

    /// Returns the response, for callers that interpret error statuses themselves.
    pub fn into_response(self) -> Result<BufferedResponse, Self> {
        match self {
            Self::Status(reply) => Ok(reply.response),
            error => Err(error),
        }
    }

    /// Returns whether another attempt can succeed.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Status(reply) => is_transient(reply.response.status, &reply.code),
            Self::Setup(_) => false,
            Self::Unavailable(_) => true,
        }
    }

    /// Returns whether the server asks for fewer requests.
    pub(crate) fn is_throttling(&self) -> bool {
        self.reply()
            .is_some_and(|reply| matches!(reply.response.status, 429 | 503) || reply.code == "SlowDown")
    }

    /// Returns the pause that the server demands before the next attempt, as seconds or as a date.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        let response = &self.reply().filter(|_| self.is_transient())?.response;
        let text = response.header("retry-after")?;
        let now = || response.header("date").and_then(date::parse_http).unwrap_or_else(|| SystemClock.now());
        text.parse().ok().map(Duration::from_secs).or_else(|| Some(date::parse_http(text)?.since(now())))
    }
}

impl ErrorReply {
    /// Reads code and message from the error document, if the response has one.
    pub fn new(response: BufferedResponse) -> Self {
        // The documents of Azure begin with a byte order mark.
        let body = response.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&response.body);
        let document = parse(body).unwrap_or_default();
        let text = |name| document.text_of(name).unwrap_or_default().to_owned();
        // Servers in Go and nginx answer plain HTTP on a port with TLS like this.
        let expects_tls = response.status == 400 && memchr::memmem::find(body, b" HTTPS ").is_some();
        let message = match text("Message") {
            none if none.is_empty() && expects_tls => {
                "the server expects TLS: begin its URL with https://".to_owned()
            }
            message => message,
        };
        Self { code: text("Code"), message, response }
    }
}

impl From<ErrorReply> for ClientError {
    fn from(reply: ErrorReply) -> Self {
        Self::Status(Box::new(reply))
    }
}

impl fmt::Display for ErrorReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{} {} {}", self.response.status, self.code, self.message).trim_end())
    }
}
