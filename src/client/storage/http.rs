//! Sends requests to the HTTP servers of other storage systems, and repeats them after network and server errors.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::ops::Range;
use std::pin::Pin;
use std::task::Context;
use std::task::Poll;
use std::time::Duration;

use actix_web::body::BodySize;
use actix_web::body::MessageBody;
use actix_web::http::Method;
use actix_web::http::StatusCode;
use actix_web::http::header;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use bytes::BytesMut;
use futures_util::StreamExt as _;
use md5::Digest as _;
use md5::Md5;

use crate::client::http::Client;
use crate::client::http::Fetcher;
use crate::s3::xml::read::parse;

/// Maximum size of a response in bytes. The largest are a slice of an archived part file, the end of a 5 GiB part file, and a
/// listing.
const RESPONSE_BYTES_MAX: usize = 17 << 20;

/// Maximum number of attempts after network and server errors. All requests can be repeated safely.
const ATTEMPTS_MAX: u32 = 3;

/// Delay before the second attempt. The delay before the third attempt is twice as long.
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// Time limit of an attempt.
#[derive(Debug, Clone, Copy)]
pub(super) struct TimeLimit {
    /// Time of a request that transfers no data.
    pub(super) base: Duration,
    /// Minimum transfer rate. Requests that transfer data get additional time for it.
    pub(super) bytes_per_second_min: u64,
}

/// HTTP client for one storage system.
pub(super) struct StorageRequests {
    /// Scheme and host, optionally with a port.
    pub(super) endpoint: String,
    pub(super) fetcher: Fetcher,
    pub(super) limit: TimeLimit,
}

/// Request without its signature.
pub(super) struct StorageRequest<'a> {
    pub(super) method: Method,
    /// Path and query.
    pub(super) target: &'a str,
    pub(super) body: &'a [Bytes],
    /// Number of bytes that the response can have.
    pub(super) response_bytes: u64,
}

/// Names and values of headers.
pub(super) type Headers = Vec<(&'static str, String)>;

impl StorageRequests {
    /// Returns the host and the port.
    pub(super) fn host(&self) -> &str {
        self.endpoint.split_once("://").map_or(self.endpoint.as_str(), |(_, host)| host)
    }

    /// Returns the HTTP client of this thread. These requests have their own connections, so they do not delay other requests.
    fn client(&self) -> Result<Client, String> {
        thread_local!(static CLIENT: RefCell<Option<Client>> = const { RefCell::new(None) });
        CLIENT.with_borrow_mut(|client| match client {
            Some(client) => Ok(client.clone()),
            None => Ok(client.insert(self.fetcher.client(None)?).clone()),
        })
    }

    /// Sends a request, and repeats it after network and server errors. `sign` returns the headers of each attempt, because the
    /// signature contains the time. Returns status and body of the response.
    pub(super) async fn send(
        &self,
        request: StorageRequest<'_>,
        sign: impl Fn() -> Headers,
    ) -> Result<(StatusCode, Bytes), String> {
        let transferred = request.response_bytes + length(request.body);
        let timeout =
            self.limit.base + Duration::from_secs(transferred / self.limit.bytes_per_second_min.max(1));
        let mut attempt = 1;
        loop {
            let response = match tokio::time::timeout(timeout, self.send_once(&request, sign())).await {
                Ok(Ok((status, body))) if is_temporary(status, &body) => {
                    Err(format!("the server returned {status}"))
                }
                Ok(response) => response,
                Err(_) => Err("no response in time".to_owned()),
            };
            match response {
                Ok(response) => return Ok(response),
                Err(_) if attempt < ATTEMPTS_MAX => {
                    tokio::time::sleep(RETRY_DELAY * attempt).await;
                    attempt += 1;
                }
                Err(reason) => return Err(format!("{} {}: {reason}", request.method, self.endpoint)),
            }
        }
    }

    async fn send_once(
        &self,
        request: &StorageRequest<'_>,
        headers: Headers,
    ) -> Result<(StatusCode, Bytes), String> {
        let url = format!("{}{}", self.endpoint, request.target);
        let mut sent = self.client()?.request(request.method.clone(), url).no_decompress();
        sent = sent.insert_header((header::HOST, self.host())).insert_header((header::USER_AGENT, "Holdall"));
        for header in headers {
            sent = sent.insert_header(header);
        }
        let body = Segments(request.body.to_vec().into());
        let mut response = sent.send_body(body).await.map_err(|error| error.to_string())?;
        let length = response.headers().get(header::CONTENT_LENGTH).and_then(|length| length.to_str().ok());
        let length = length.and_then(|length| length.parse().ok()).unwrap_or(0);
        // The memory is reserved at once. Otherwise it would be copied each time that the body outgrows it.
        let mut received = BytesMut::with_capacity(length.min(RESPONSE_BYTES_MAX));
        while let Some(chunk) = response.next().await {
            let chunk = chunk.map_err(|error| error.to_string())?;
            if received.len() + chunk.len() > RESPONSE_BYTES_MAX {
                return Err("the response is too long".to_owned());
            }
            received.extend_from_slice(&chunk);
        }
        Ok((response.status(), received.freeze()))
    }
}

/// Returns whether another attempt can succeed.
fn is_temporary(status: StatusCode, body: &[u8]) -> bool {
    let is_slow = matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT);
    // S3 returns 400 with this code if the connection was idle for too long.
    let has_timed_out =
        status == StatusCode::BAD_REQUEST && body.windows(14).any(|word| word == b"RequestTimeout");
    status.is_server_error() || is_slow || has_timed_out
}

/// Body of a request. It is sent without copying its segments together.
struct Segments(VecDeque<Bytes>);

impl MessageBody for Segments {
    type Error = Infallible;

    fn size(&self) -> BodySize {
        BodySize::Sized(self.0.iter().map(|segment| segment.len() as u64).sum())
    }

    fn poll_next(mut self: Pin<&mut Self>, _cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, Infallible>>> {
        Poll::Ready(self.0.pop_front().map(Ok))
    }
}

/// Returns the length of a body.
pub(super) fn length(body: &[Bytes]) -> u64 {
    body.iter().map(|segment| segment.len() as u64).sum()
}

/// Returns the value of `Content-MD5`. Other requests of this thread continue between the segments.
pub(super) async fn content_md5(body: &[Bytes]) -> String {
    let mut digest = Md5::new();
    for segment in body {
        digest.update(segment);
        tokio::task::yield_now().await;
    }
    BASE64.encode(digest.finalize())
}

/// Returns an error with the status and the error code of the response.
pub(super) fn unexpected_status<T>(status: StatusCode, body: &Bytes) -> Result<T, String> {
    let code = parse(body).ok().and_then(|error| error.text_of("Code").map(str::to_owned));
    Err(format!("the server refused the request with {status} {}", code.unwrap_or_default()))
}

/// Returns the result of a GET. `missing` is the error code for an object that does not exist.
pub(super) fn read_object(
    (status, body): (StatusCode, Bytes),
    range: Option<Range<u64>>,
    missing: &str,
) -> Result<Option<Bytes>, String> {
    match (status, range) {
        // The server ignores ranges.
        (StatusCode::OK, Some(range)) => {
            let end = range.end.min(body.len() as u64);
            Ok(Some(body.slice(range.start.min(end) as usize..end as usize)))
        }
        (StatusCode::OK | StatusCode::PARTIAL_CONTENT, _) => Ok(Some(body)),
        // The object ends before the range begins.
        (StatusCode::RANGE_NOT_SATISFIABLE, _) => Ok(Some(Bytes::new())),
        (StatusCode::NOT_FOUND, _) if has_code(&body, missing) => Ok(None),
        (status, _) => unexpected_status(status, &body),
    }
}

/// Returns the result of a DELETE. `missing` is the error code for an object that does not exist. A missing bucket or container
/// has another one, and is an error.
pub(super) fn delete_object((status, body): (StatusCode, Bytes), missing: &str) -> Result<(), String> {
    match status {
        StatusCode::OK | StatusCode::NO_CONTENT | StatusCode::ACCEPTED => Ok(()),
        StatusCode::NOT_FOUND if has_code(&body, missing) => Ok(()),
        _ => unexpected_status(status, &body),
    }
}

fn has_code(body: &[u8], code: &str) -> bool {
    body.windows(code.len()).any(|word| word == code.as_bytes())
}

#[cfg(test)]
#[path = "http_tests.rs"]
mod tests;
