//! Request bodies as a [`ByteSource`]: decodes aws-chunked bodies and checks lengths, chunk signatures and
//! trailers.
//!
//! Invariant: a body ends with `None` only if it arrived completely, and its sender is not revoked. In all other cases the source returns an
//! error, so a short, interrupted or forged body is never committed. The consumer of the body compares the
//! digests.

pub mod chunked;
pub mod document;
pub mod headers;
pub mod request_body;

use std::pin::Pin;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use actix_web::dev;
use actix_web::error::PayloadError;
use bytes::Bytes;
use futures_util::Stream as _;
use sha2::Digest as _;
use sha2::Sha256;

use crate::base::Sha256Digest;
use crate::gateway::revocation_check::RevocationCheck;
use crate::http::guard::SocketBody;
use crate::s3::checksum::Checksum;
use crate::s3::error_code::ErrorCode;
use crate::store::BodyError;
use crate::store::ByteSource;
use crate::store::ExpectedDigests;

use chunked::DecodeError;
use chunked::Decoder;
use chunked::Trailers;
use headers::BodyEncoding;
use headers::BodyHeaders;

/// Decoded body of a request.
pub struct DecodedBody {
    payload: dev::Payload,
    /// Reader of the same bytes without a buffer in between.
    socket: Option<SocketBody>,
    framing: Framing,
    length: Option<u64>,
    received: u64,
    expected_digests: ExpectedDigests,
    ended: bool,
    revocation_check: RevocationCheck,
}

enum Framing {
    Plain,
    Chunked(Box<AwsChunkedDecoder>),
}

/// aws-chunked decoder with the digest over the encoded bytes.
struct AwsChunkedDecoder {
    /// `None` after the trailer was read.
    decoder: Option<Decoder>,
    /// Digest over the encoded bytes, and its expected value if the signature contains one.
    signed: Option<(Sha256, Sha256Digest)>,
}

impl DecodedBody {
    /// Creates the decoded body of `payload`, which `headers` describe.
    pub fn new(payload: dev::Payload, headers: BodyHeaders) -> Self {
        let BodyHeaders { length, framing, expected_digests, trailer } = headers;
        let framing = match framing {
            BodyEncoding::Plain => Framing::Plain,
            BodyEncoding::AwsChunked(chunked, signed) => Framing::Chunked(Box::new(AwsChunkedDecoder {
                decoder: Some(Decoder::new(chunked, length.unwrap_or(0), &trailer)),
                signed: signed.map(|digest| (Sha256::new(), digest)),
            })),
        };
        Self {
            payload,
            socket: None,
            framing,
            length,
            received: 0,
            expected_digests,
            ended: false,
            revocation_check: RevocationCheck::Done,
        }
    }

    /// Reads large pieces of the body from the socket, without a buffer in between.
    #[must_use]
    pub fn with_socket(self, socket: Option<SocketBody>) -> Self {
        Self { socket, ..self }
    }

    /// Returns the number of decoded bytes so far.
    pub const fn received(&self) -> u64 {
        self.received
    }

    /// Returns whether the body was read to its end, so that the connection can be reused.
    pub const fn has_ended(&self) -> bool {
        self.ended
    }

    fn poll_framed(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<Bytes>, BodyError>> {
        loop {
            if let Framing::Chunked(decoder) = &mut self.framing
                && let Some(data) = decoder.next_data()?
            {
                return Poll::Ready(Ok(Some(data)));
            }
            let bytes = match ready!(Pin::new(&mut self.payload).poll_next(cx)) {
                Some(Ok(bytes)) => bytes,
                Some(Err(error)) => return Poll::Ready(Err(payload_error(&error))),
                None => return Poll::Ready(self.end().map(|()| None)),
            };
            match &mut self.framing {
                Framing::Plain => return Poll::Ready(Ok(Some(bytes))),
                Framing::Chunked(decoder) => decoder.push(bytes),
            }
        }
    }

    /// Checks that the body is complete when the connection has no more bytes for this request.
    fn end(&mut self) -> Result<(), BodyError> {
        self.ended = true;
        if let Framing::Chunked(decoder) = &mut self.framing {
            let trailers = decoder.finish()?;
            self.take_trailer(&trailers)?;
        }
        match self.length {
            Some(length) if self.received != length => Err(incomplete()),
            _ => Ok(()),
        }
    }

    fn take_trailer(&mut self, trailers: &Trailers) -> Result<(), BodyError> {
        for (algorithm, text) in trailers.checksums() {
            let checksum = Checksum::from_base64(algorithm, text).ok_or_else(|| {
                let error = headers::invalid_checksum(algorithm);
                BodyError::new(error.code, error.message)
            })?;
            self.expected_digests.checksum = Some(checksum);
        }
        Ok(())
    }
}

impl AwsChunkedDecoder {
    fn push(&mut self, bytes: Bytes) {
        if let Some((digest, _)) = &mut self.signed {
            digest.update(&bytes);
        }
        if let Some(decoder) = &mut self.decoder {
            decoder.push(bytes);
        }
    }

    fn next_data(&mut self) -> Result<Option<Bytes>, BodyError> {
        match &mut self.decoder {
            Some(decoder) => decoder.next_data().map_err(decode_error),
            None => Ok(None),
        }
    }

    fn finish(&mut self) -> Result<Trailers, BodyError> {
        let decoder = self.decoder.take().ok_or_else(incomplete)?;
        let trailers = decoder.finish().map_err(decode_error)?;
        let Some((digest, signed)) = self.signed.take() else { return Ok(trailers) };
        match Sha256Digest::from(digest.finalize()) == signed {
            true => Ok(trailers),
            false => {
                let code = ErrorCode::XAmzContentSHA256Mismatch;
                Err(BodyError::new(code, code.message()))
            }
        }
    }
}

impl ByteSource for DecodedBody {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        let chunk = if self.ended { Ok(None) } else { ready!(self.poll_framed(cx)) };
        match &chunk {
            Ok(Some(bytes)) => self.received += bytes.len() as u64,
            Ok(None) => return self.revocation_check.poll_end(cx),
            Err(_) => {}
        }
        Poll::Ready(chunk.transpose())
    }

    fn poll_read(&mut self, cx: &mut Context<'_>, out: &mut [u8]) -> Poll<Option<Result<usize, BodyError>>> {
        let (Framing::Plain, Some(socket)) = (&self.framing, &self.socket) else { return Poll::Ready(None) };
        let read = ready!(socket.poll_read(cx, out)).map(|read| read.map_err(|error| payload_error(&error)));
        if let Some(Ok(bytes)) = &read {
            self.received += *bytes as u64;
        }
        Poll::Ready(read)
    }

    fn length(&self) -> Option<u64> {
        self.length
    }

    fn expected_digests(&self) -> ExpectedDigests {
        self.expected_digests.clone()
    }
}

fn incomplete() -> BodyError {
    BodyError::new(ErrorCode::IncompleteBody, ErrorCode::IncompleteBody.message())
}

fn decode_error(error: DecodeError) -> BodyError {
    BodyError::new(error.code(), error.to_string())
}

/// Converts an error of the connection.
pub fn payload_error(error: &PayloadError) -> BodyError {
    let broken = || BodyError::new(ErrorCode::BadRequest, "The framing of the body is broken.");
    match error {
        PayloadError::Io(error) if error.kind() == std::io::ErrorKind::TimedOut => {
            BodyError::new(ErrorCode::RequestTimeout, ErrorCode::RequestTimeout.message())
        }
        PayloadError::Io(error) if error.kind() == std::io::ErrorKind::InvalidData => broken(),
        PayloadError::EncodingCorrupted => broken(),
        _ => incomplete(),
    }
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
