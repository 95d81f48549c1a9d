//! Sources of request bodies, and the digests that clients send with them.

use std::borrow::Cow;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use bytes::Bytes;

use crate::base::Md5Digest;
use crate::base::Sha256Digest;
use crate::resources::upload_buffers::Buffer;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::error_code::ErrorCode;

/// Body whose framing is removed and whose signatures are verified while it is read.
pub trait ByteSource {
    /// Returns the next bytes. Returns `None` after the complete body has arrived and its length, signatures and trailers
    /// were verified. This method must not be called again after it has returned an error or `None`.
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>>;

    /// Reads the next bytes into `out` and returns their number. Returns `None` if the source cannot do this, or not now: the next
    /// bytes, or the end of the body, then come from `poll_chunk`.
    fn poll_read(
        &mut self,
        _cx: &mut Context<'_>,
        _out: &mut [u8],
    ) -> Poll<Option<Result<usize, BodyError>>> {
        Poll::Ready(None)
    }

    /// Returns the length of the whole body in bytes, also after some of it was read, if the client has sent it.
    fn length(&self) -> Option<u64>;

    /// Returns the digests that the client sent. They are complete only after `poll_chunk` has returned `None`, because
    /// trailers follow the body.
    fn expected_digests(&self) -> ExpectedDigests;
}

/// Digests that the client sent with its body. All of them are compared before anything is committed.
#[derive(Debug, Clone, Default)]
pub struct ExpectedDigests {
    /// `Content-MD5`.
    pub md5: Option<Md5Digest>,
    /// `x-amz-content-sha256`, if the signature of the request covers the complete body.
    pub sha256: Option<Sha256Digest>,
    /// Checksum algorithm. It is known from the start, even if the value is in a trailer.
    pub algorithm: Option<ChecksumAlgorithm>,
    /// Checksum from a header or a trailer.
    pub checksum: Option<Checksum>,
}

/// Error in a request body, which the client receives.
#[derive(Debug, thiserror::Error)]
#[error("{code:?}: {message}")]
pub struct BodyError {
    /// Error code of the reply.
    pub code: ErrorCode,
    /// Description for the client.
    pub message: Cow<'static, str>,
    /// Additional elements of the error document.
    pub extra: Vec<(&'static str, String)>,
}

impl BodyError {
    /// Creates an error without additional elements.
    pub fn new(code: ErrorCode, message: impl Into<Cow<'static, str>>) -> Self {
        Self { code, message: message.into(), extra: Vec::new() }
    }
}

/// Waits for the next bytes of `source`.
pub(in crate::store) async fn next_chunk(source: &mut dyn ByteSource) -> Option<Result<Bytes, BodyError>> {
    std::future::poll_fn(|cx| source.poll_chunk(cx)).await
}

/// Next bytes of a body.
pub(super) enum Received {
    /// The source has put so many bytes into the buffer.
    InBuffer(usize),
    Chunk(Bytes),
}

impl Received {
    pub(super) fn len(&self) -> usize {
        match self {
            Self::InBuffer(length) => *length,
            Self::Chunk(chunk) => chunk.len(),
        }
    }
}

/// Waits for the next bytes of `source`. They go straight into the buffer if there is one, and if the source can do that.
pub(super) async fn receive(
    source: &mut dyn ByteSource,
    mut buffer: Option<&mut Buffer>,
) -> Option<Result<Received, BodyError>> {
    std::future::poll_fn(|cx| {
        if let Some(buffer) = &mut buffer
            && let Some(read) = ready!(buffer.fill_with(|out| source.poll_read(cx, out)))
        {
            return Poll::Ready(Some(read.map(Received::InBuffer)));
        }
        source.poll_chunk(cx).map(|chunk| Some(chunk?.map(Received::Chunk)))
    })
    .await
}
