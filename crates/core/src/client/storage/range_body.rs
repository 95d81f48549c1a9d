//! The body of a response to a request for a range, in chunks of equal size.

use std::ops::Range;
use std::time::Duration;

use bytes::Buf as _;
use bytes::Bytes;
use bytes::BytesMut;
use futures_util::FutureExt as _;
use futures_util::StreamExt as _;

use super::http::BASE_TIME;
use crate::client::BodyStream;
use crate::client::ClientError;
use crate::client::StreamedResponse;
use crate::sys::timer::timeout;

/// Maximum size of a chunk. It fits into the cache of a core, and larger ones save no time.
const CHUNK_BYTES_MAX: u64 = 256 << 10;

/// Time after which an incomplete chunk is returned, so that the caller can tell a slow storage from a silent one.
const CHUNK_TIME: Duration = Duration::from_secs(1);

/// Reader of the requested bytes in a response.
pub(super) struct RangeBody {
    body: BodyStream,
    /// Bytes that have arrived and are in no chunk yet.
    arrived: Bytes,
    /// Number of bytes before the range. A server that ignores ranges sends them.
    skipped: u64,
    /// Maximum number of bytes that follow.
    left: u64,
    /// `true` if the head of the response says that all of them follow.
    is_exact: bool,
    chunk_bytes: u64,
    /// Error that follows the bytes that were returned last.
    failure: Option<String>,
}

impl RangeBody {
    /// Checks the head of a response with the status 200 or 206. Chunks have at most `bytes_max` bytes.
    pub(super) fn new(
        response: StreamedResponse,
        range: &Range<u64>,
        bytes_max: u64,
    ) -> Result<Self, ClientError> {
        let skipped = if response.status == 200 { range.start } else { 0 };
        let length = response.header("content-length").and_then(|length| length.parse::<u64>().ok());
        let announced = match response.header("content-range").filter(|_| response.status == 206) {
            Some(header) => Some(length_from(header, range.start).ok_or_else(|| {
                ClientError::Unavailable(format!("the response has another range: {header}"))
            })?),
            None => length.map(|length| length.saturating_sub(skipped)),
        };
        Ok(Self {
            body: response.body,
            arrived: Bytes::new(),
            skipped,
            left: announced.unwrap_or(u64::MAX).min(range.end - range.start),
            is_exact: announced.is_some(),
            chunk_bytes: bytes_max.clamp(1, CHUNK_BYTES_MAX),
            failure: None,
        })
    }

    /// Returns the next chunk, or `None` at the end. All bytes that arrived before an error are returned first.
    pub(super) async fn next(&mut self) -> Result<Option<Bytes>, String> {
        if let Some(reason) = self.failure.take() {
            return Err(reason);
        }
        let length = self.chunk_bytes.min(self.left) as usize;
        let (mut chunk, mut silence) = (BytesMut::with_capacity(length), Duration::ZERO);
        let filled = loop {
            let skipped = self.skipped;
            match timeout(CHUNK_TIME, self.fill(&mut chunk, length)).await {
                Ok(filled) => break filled,
                Err(_) if !chunk.is_empty() => break Ok(()),
                Err(_) if self.skipped < skipped => silence = Duration::ZERO,
                Err(_) => silence += CHUNK_TIME,
            }
            if silence >= BASE_TIME {
                break Err("the server sends nothing".to_owned());
            }
        };
        if chunk.is_empty() {
            return filled.map(|()| None);
        }
        self.failure = filled.err();
        Ok(Some(chunk.freeze()))
    }

    /// Adds bytes until the chunk has this length or the body ends.
    async fn fill(&mut self, chunk: &mut BytesMut, length: usize) -> Result<(), String> {
        while chunk.len() < length && self.left > 0 {
            if self.arrived.is_empty() {
                match self.body.next().await.transpose()? {
                    Some(bytes) => self.arrived = bytes,
                    None if self.is_exact => return Err("the response ends before its range".to_owned()),
                    None => self.left = 0,
                }
                let skipped = self.skipped.min(self.arrived.len() as u64);
                self.arrived.advance(skipped as usize);
                self.skipped -= skipped;
            }
            let count = self.arrived.len().min(length - chunk.len());
            chunk.extend_from_slice(&self.arrived[..count]);
            self.arrived.advance(count);
            self.left -= count as u64;
            if self.left == 0 && self.is_exact {
                // The connection is only used again if the end of the body was read.
                let _ = self.body.next().now_or_never();
            }
        }
        Ok(())
    }
}

/// Returns the number of bytes in a `Content-Range`, if it begins at `start`.
fn length_from(header: &str, start: u64) -> Option<u64> {
    let (first, last) = header.strip_prefix("bytes ")?.split('/').next()?.split_once('-')?;
    let (first, last): (u64, u64) = (first.parse().ok()?, last.parse().ok()?);
    last.checked_sub(first).filter(|_| first == start)?.checked_add(1)
}

#[cfg(test)]
#[path = "range_body_tests.rs"]
mod tests;
