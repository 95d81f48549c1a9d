//! Replies whose body the stream writes to the socket itself.
//!
//! actix copies every body into its own write buffer first. For a large body, that copy costs more than the write to the
//! socket, because the buffer no longer fits into the cache of the core. So actix only writes the head of such a reply: it gets
//! a body that is empty, and the `Content-Length` of the real one. The stream holds the head back and sends it together with
//! the first bytes of the body.

use std::io;
use std::io::IoSlice;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use actix_web::body::BodySize;
use actix_web::body::BoxBody;
use actix_web::body::MessageBody;
use bytes::Buf as _;
use bytes::Bytes;
use bytes::BytesMut;
use tokio::io::AsyncWrite;

use super::body::poll_unwinding;
use crate::sys::metrics::Metrics;

/// Minimum length of a body that is written without actix. Copying less costs nothing that can be measured.
const LENGTH_MIN: u64 = 16 << 10;

/// Reply that is being written.
pub(super) struct DirectReply {
    /// Head, as actix encoded it, that is not written yet.
    head: BytesMut,
    body: BoxBody,
    /// Bytes of the body that are not written yet.
    chunk: Bytes,
    /// Length of the body after `chunk`.
    left: u64,
    metrics: Arc<Metrics>,
}

/// Returns the length of a body that can be written without actix.
pub(super) fn length(body: &BoxBody) -> Option<u64> {
    match body.size() {
        BodySize::Sized(length) if length >= LENGTH_MIN => Some(length),
        _ => None,
    }
}

impl DirectReply {
    pub(super) fn new(body: BoxBody, length: u64, metrics: Arc<Metrics>) -> Self {
        Self { head: BytesMut::new(), body, chunk: Bytes::new(), left: length, metrics }
    }

    /// Adds bytes that actix writes. They come before the body.
    pub(super) fn add_head(&mut self, bytes: &[u8]) {
        self.head.extend_from_slice(bytes);
    }

    /// Writes the next bytes to the socket. Returns their number, or 0 when the reply is complete.
    pub(super) fn poll_write_to<S: AsyncWrite + Unpin>(
        &mut self,
        socket: &mut S,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        while self.chunk.is_empty() && self.left > 0 {
            match self.poll_chunk(cx) {
                Poll::Ready(chunk) => self.chunk = chunk?,
                // The client gets the head while the first bytes are read.
                Poll::Pending if !self.head.is_empty() => break,
                Poll::Pending => return Poll::Pending,
            }
        }
        if self.head.is_empty() && self.chunk.is_empty() {
            return Poll::Ready(Ok(0));
        }
        let pieces = [IoSlice::new(&self.head), IoSlice::new(&self.chunk)];
        let pieces = if self.head.is_empty() { &pieces[1..] } else { &pieces[..] };
        let written = ready!(Pin::new(socket).poll_write_vectored(cx, pieces))?;
        if written == 0 {
            return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
        }
        let of_head = written.min(self.head.len());
        self.head.advance(of_head);
        self.chunk.advance(written - of_head);
        Poll::Ready(Ok(written))
    }

    /// Returns whether bytes wait for the socket, and not for the body.
    pub(super) fn is_blocked(&self) -> bool {
        !self.head.is_empty() || !self.chunk.is_empty()
    }

    /// Returns the next bytes of the body. The length was already sent, so a body of another length is an error.
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Bytes>> {
        let chunk = match ready!(poll_unwinding(&mut self.body, cx, &self.metrics)) {
            Some(chunk) => chunk.map_err(|error| io::Error::other(error.to_string()))?,
            None => return Poll::Ready(Err(io::ErrorKind::UnexpectedEof.into())),
        };
        let left = self.left.checked_sub(chunk.len() as u64);
        self.left = left.ok_or_else(|| io::Error::other("the body is longer than its Content-Length"))?;
        Poll::Ready(Ok(chunk))
    }
}

#[cfg(test)]
#[path = "direct_reply_tests.rs"]
mod tests;
