//! Outgoing requests, and their responses.

use std::ops::Range;
use std::pin::Pin;

use bytes::Bytes;
use bytes::BytesMut;
use futures_util::Stream;
use futures_util::StreamExt as _;

use super::ClientError;
use super::ErrorReply;

/// Maximum size of a response in memory. The largest are a slice of an archived part file, the end of a
/// 5 GiB part file, and a page of versions.
const RESPONSE_BYTES_MAX: usize = 17 << 20;

/// Maximum size of a small document, such as an error. The keys of an OIDC provider take a few KiB.
const DOCUMENT_BYTES_MAX: usize = 256 << 10;

/// Names in lower case, and values.
pub type HeaderList = Vec<(String, Vec<u8>)>;

/// Content that is not in memory. An error breaks off the transfer.
pub type BodyStream = Pin<Box<dyn Stream<Item = Result<Bytes, String>>>>;

/// A request without its server.
pub struct OutgoingRequest {
    /// HTTP method.
    pub method: &'static str,
    /// Encoded path, which is appended to the URL.
    pub path: String,
    /// Encoded query.
    pub query: String,
    /// Names in lower case, and values.
    pub headers: HeaderList,
    /// Body.
    pub body: OutgoingBody,
}

/// Body of a request.
pub enum OutgoingBody {
    /// In memory.
    Bytes(Bytes),
    /// Length and content of an object or a part.
    Stream(u64, BodyStream),
}

/// Response whose body has not been read.
pub struct StreamedResponse {
    /// HTTP status.
    pub status: u16,
    /// Names in lower case, and values.
    pub headers: HeaderList,
    /// Body. It ends with an error if it is incomplete, or if nothing arrives for a while.
    pub body: BodyStream,
}

/// Response whose body is in memory.
#[derive(Debug, Clone, Default)]
pub struct BufferedResponse {
    /// HTTP status.
    pub status: u16,
    /// Names in lower case, and values.
    pub headers: Vec<(String, String)>,
    /// Body.
    pub body: Bytes,
}

/// Returns the value of a header, if it is text.
pub fn header<'a>(headers: &'a [(String, Vec<u8>)], name: &str) -> Option<&'a str> {
    let (_, value) = headers.iter().find(|(other, _)| other == name)?;
    std::str::from_utf8(value).ok()
}

/// Returns a header with this name and value.
pub fn text_header(name: &str, value: impl Into<String>) -> (String, Vec<u8>) {
    (name.to_owned(), value.into().into_bytes())
}

/// Returns the value of a header that requests a range of bytes.
pub fn byte_range(range: &Range<u64>) -> String {
    format!("bytes={}-{}", range.start, range.end.saturating_sub(1))
}

impl OutgoingRequest {
    /// Returns a request for a URL that already has its path.
    #[doc(hidden)]
    pub fn new(method: &'static str, headers: HeaderList, body: impl Into<Bytes>) -> Self {
        let body = OutgoingBody::Bytes(body.into());
        Self { method, path: String::new(), query: String::new(), headers, body }
    }
}

impl StreamedResponse {
    /// Returns a header.
    pub fn header(&self, name: &str) -> Option<&str> {
        header(&self.headers, name)
    }

    /// Returns the response if it is a success, and otherwise the error that it describes.
    #[doc(hidden)]
    pub async fn success(self) -> Result<Self, ClientError> {
        match self.status {
            200..300 | 304 => Ok(self),
            _ => Err(ErrorReply::new(self.document().await?).into()),
        }
    }

    /// Reads the body into memory.
    ///
    /// # Errors
    /// The connection ended, or the body is too long.
    pub async fn read(self) -> Result<BufferedResponse, String> {
        self.read_up_to(RESPONSE_BYTES_MAX).await
    }

    /// Reads a body that must be small.
    #[doc(hidden)]
    pub async fn document(self) -> Result<BufferedResponse, ClientError> {
        self.read_up_to(DOCUMENT_BYTES_MAX).await.map_err(ClientError::Unavailable)
    }

    /// Reads a body of at most `bytes_max` bytes.
    #[doc(hidden)]
    pub async fn read_up_to(mut self, bytes_max: usize) -> Result<BufferedResponse, String> {
        let length: usize = self.header("content-length").and_then(|length| length.parse().ok()).unwrap_or(0);
        let mut received = BytesMut::new();
        while let Some(chunk) = self.body.next().await.transpose()? {
            if received.len() + chunk.len() > bytes_max {
                return Err("the response is too long".to_owned());
            }
            // All memory is reserved at once. Otherwise the body would be copied each time that it grows.
            received.reserve(length.min(bytes_max).min(RESPONSE_BYTES_MAX).saturating_sub(received.len()));
            received.extend_from_slice(&chunk);
        }
        let text = |(name, value): (String, Vec<u8>)| (name, String::from_utf8_lossy(&value).into_owned());
        let headers = self.headers.into_iter().map(text).collect();
        Ok(BufferedResponse { status: self.status, headers, body: received.freeze() })
    }
}

impl BufferedResponse {
    /// Returns a header.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }
}
