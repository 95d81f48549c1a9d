//! Decoder of the aws-chunked encoding: signed chunks, signed chunks with a signed trailer, and unsigned
//! chunks with a trailer (<https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-streaming.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-streaming-trailers.html>).
//!
//! The decoder is incremental and does no I/O. It accepts input in pieces of any size and returns slices of
//! it; only a line that is split over two pieces is copied. Data is returned before the signature of its
//! chunk is verified, because a chunk can be larger than any buffer. Callers may stage the data, but may
//! commit it only after [`Decoder::finish`] succeeds. Chunks of any size are accepted, whereas AWS requires
//! at least 8 KiB.

use std::collections::VecDeque;

use bytes::Buf as _;
use bytes::Bytes;

use crate::auth::AwsChunked;
use crate::auth::ChunkSigner;
use crate::base::ascii_fields;
use crate::base::split_at_ascii;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::error_code::ErrorCode;

/// Maximum length of the line that begins a chunk, in bytes: sixteen digits, a signature, and space for an
/// extension.
const CHUNK_LINE_MAX: usize = 512;
/// Maximum length of a trailer line in bytes.
const TRAILER_LINE_MAX: usize = 4 * 1024;
/// Maximum number of trailer lines, including empty ones.
const TRAILER_LINES_MAX: usize = 16;
/// Maximum number of bytes with line ends after the body. A common client sends one line end too many.
const TRAILING_BYTES_MAX: usize = 4;

/// Error in an aws-chunked body. The data must be discarded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The body is longer or shorter than `x-amz-decoded-content-length`, or ends before its last chunk.
    #[error("You did not provide the number of bytes specified by the x-amz-decoded-content-length header")]
    Incomplete,
    /// A chunk does not begin with its size in hexadecimal digits, or does not have that size.
    #[error("The chunked encoding of the request body is not well-formed")]
    MalformedChunk,
    /// The signature of a chunk or of the trailer does not match.
    #[error(
        "The request signature we calculated does not match the signature you provided. Check your key and signing \
         method."
    )]
    SignatureMismatch,
    /// The trailer is malformed, or its headers differ from those in `x-amz-trailer`.
    #[error(
        "The request contained trailing data that was not well-formed or did not conform to our published schema."
    )]
    MalformedTrailer,
}

impl DecodeError {
    /// Returns the S3 error code. The message is the text of the error.
    pub const fn code(self) -> ErrorCode {
        match self {
            Self::Incomplete => ErrorCode::IncompleteBody,
            Self::MalformedChunk => ErrorCode::InvalidRequest,
            Self::SignatureMismatch => ErrorCode::SignatureDoesNotMatch,
            Self::MalformedTrailer => ErrorCode::MalformedTrailerError,
        }
    }
}

/// Verified trailer headers: names in lower case, in the order sent.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Trailers(Vec<(String, String)>);

impl Trailers {
    /// Returns the value of a header.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// Returns the text that the signature of the trailer covers: one line for each header, sorted.
    fn canonical(&self) -> Vec<u8> {
        let mut lines: Vec<String> = self.0.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        lines.sort_unstable();
        lines.concat().into_bytes()
    }

    /// Iterates over the checksums: algorithm and value as text.
    pub fn checksums(&self) -> impl Iterator<Item = (ChecksumAlgorithm, &str)> {
        self.0
            .iter()
            .filter_map(|(name, value)| Some((ChecksumAlgorithm::from_header(name)?, value.as_str())))
    }
}

enum State {
    /// In the line that begins a chunk.
    ChunkLine,
    /// In the data of a chunk, with the number of bytes left, at least one.
    Data(u64),
    /// In the line end after the data of a chunk.
    DataEnd,
    /// In the line end after the last chunk, if there is no trailer.
    LastEnd,
    /// In the lines of the trailer.
    Trailer,
    /// In the line end after the signature of the trailer.
    TrailerEnd,
    /// After the end of the body, with the number of line-end bytes so far.
    Done(usize),
    /// The body is invalid.
    Failed(DecodeError),
}

/// Decoder of one aws-chunked body.
pub struct Decoder {
    signer: Option<ChunkSigner>,
    trailer: bool,
    /// Names of expected trailers that have not arrived yet, in lower case.
    declared: Vec<String>,
    /// Bytes of data that belong to later chunks.
    remaining: u64,
    state: State,
    /// Signature of the current chunk.
    signature: Vec<u8>,
    input: VecDeque<Bytes>,
    /// Received part of the current line.
    line: Vec<u8>,
    trailers: Trailers,
    trailer_lines: usize,
}

impl Decoder {
    /// Creates a decoder for a body of `decoded_length` bytes (`x-amz-decoded-content-length`).
    /// `x_amz_trailer` is the header with the comma-separated trailer names; empty if it was not sent.
    pub fn new(chunked: AwsChunked, decoded_length: u64, x_amz_trailer: &str) -> Self {
        let names = ascii_fields(x_amz_trailer, b',').map(str::trim).filter(|name| !name.is_empty());
        Self {
            signer: chunked.signer,
            trailer: chunked.trailer,
            declared: names.map(str::to_ascii_lowercase).collect(),
            remaining: decoded_length,
            state: State::ChunkLine,
            signature: Vec::new(),
            input: VecDeque::new(),
            line: Vec::new(),
            trailers: Trailers::default(),
            trailer_lines: 0,
        }
    }

    /// Adds the next bytes of the body. Before the next push, call [`Self::next_data`] until it returns
    /// `None`, because pushed bytes are kept in memory.
    pub fn push(&mut self, bytes: Bytes) {
        if !bytes.is_empty() {
            self.input.push_back(bytes);
        }
    }

    /// Returns the next data, which is never empty. Returns `None` if more input is needed or the body is at
    /// its end.
    ///
    /// # Errors
    /// The first [`DecodeError`]; further calls return the same error.
    pub fn next_data(&mut self) -> Result<Option<Bytes>, DecodeError> {
        let result = self.advance();
        if let Err(error) = result {
            self.state = State::Failed(error);
            self.input.clear();
        }
        result
    }

    /// Checks that the body is complete. Call this when the body has ended and [`Self::next_data`] returns
    /// `None`.
    ///
    /// # Errors
    /// As [`Self::next_data`]; `Incomplete` if the end is missing.
    pub fn finish(self) -> Result<Trailers, DecodeError> {
        match self.state {
            State::Done(_) if self.input.is_empty() => Ok(self.trailers),
            State::Failed(error) => Err(error),
            _ => Err(DecodeError::Incomplete),
        }
    }

    fn advance(&mut self) -> Result<Option<Bytes>, DecodeError> {
        loop {
            let (line_max, too_long) = match self.state {
                State::Data(left) => return self.take_data(left),
                State::Done(trailing) => return self.skip_trailing_line_ends(trailing),
                State::Failed(error) => return Err(error),
                State::ChunkLine => (CHUNK_LINE_MAX, DecodeError::MalformedChunk),
                State::DataEnd | State::LastEnd => (2, DecodeError::MalformedChunk),
                State::TrailerEnd => (2, DecodeError::MalformedTrailer),
                State::Trailer => (TRAILER_LINE_MAX, DecodeError::MalformedTrailer),
            };
            if !self.read_line(line_max, too_long)? {
                return Ok(None);
            }
            let line = std::mem::take(&mut self.line);
            self.state = match self.state {
                State::ChunkLine => self.begin_chunk(&line)?,
                State::DataEnd if line == b"\r" => State::ChunkLine,
                State::LastEnd if line == b"\r" => State::Done(0),
                State::TrailerEnd if line == b"\r" => State::Done(0),
                State::Trailer => self.take_trailer_line(&line)?,
                _ => return Err(too_long),
            };
            // Reuse the buffer: one allocation is enough for all lines.
            self.line = line;
            self.line.clear();
        }
    }

    /// Reads input into the current line up to the next line feed, which is not included. Returns whether the
    /// line is complete.
    fn read_line(&mut self, max: usize, too_long: DecodeError) -> Result<bool, DecodeError> {
        while let Some(bytes) = self.input.front_mut() {
            let end = memchr::memchr(b'\n', bytes);
            let length = end.unwrap_or(bytes.len());
            if self.line.len() + length > max {
                return Err(too_long);
            }
            self.line.extend_from_slice(&bytes[..length]);
            bytes.advance(length + usize::from(end.is_some()));
            if bytes.is_empty() {
                self.input.pop_front();
            }
            if end.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Parses `SIZE` or `SIZE;chunk-signature=SIGNATURE` with the carriage return.
    fn begin_chunk(&mut self, line: &[u8]) -> Result<State, DecodeError> {
        let line = line.strip_suffix(b"\r").ok_or(DecodeError::MalformedChunk)?;
        let (digits, extension) = match memchr::memchr(b';', line) {
            Some(at) => (&line[..at], &line[at + 1..]),
            None => (line, &b""[..]),
        };
        let size = parse_size(digits).ok_or(DecodeError::MalformedChunk)?;
        if self.signer.is_some() {
            // A missing signature counts as a wrong signature.
            let signature = extension.strip_prefix(b"chunk-signature=").unwrap_or_default();
            self.signature.clear();
            self.signature.extend_from_slice(signature);
        }
        self.remaining = self.remaining.checked_sub(size).ok_or(DecodeError::Incomplete)?;
        if size > 0 {
            return Ok(State::Data(size));
        }
        self.check_chunk()?;
        if self.remaining > 0 {
            return Err(DecodeError::Incomplete);
        }
        Ok(if self.trailer { State::Trailer } else { State::LastEnd })
    }

    fn check_chunk(&mut self) -> Result<(), DecodeError> {
        match &mut self.signer {
            Some(signer) => signer.check(&self.signature).map_err(|_| DecodeError::SignatureMismatch),
            None => Ok(()),
        }
    }

    fn take_data(&mut self, left: u64) -> Result<Option<Bytes>, DecodeError> {
        let Some(bytes) = self.input.front_mut() else {
            return Ok(None);
        };
        let length = bytes.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        let data = bytes.split_to(length);
        if bytes.is_empty() {
            self.input.pop_front();
        }
        if let Some(signer) = &mut self.signer {
            signer.update(&data);
        }
        let left = left - length as u64;
        if left > 0 {
            self.state = State::Data(left);
        } else {
            self.check_chunk()?;
            self.state = State::DataEnd;
        }
        Ok(Some(data))
    }

    /// Parses a line of the trailer. The carriage return before the line feed is optional: a common client
    /// ends the headers with a line feed only, and sends an empty line before the signature.
    fn take_trailer_line(&mut self, line: &[u8]) -> Result<State, DecodeError> {
        self.trailer_lines += 1;
        if self.trailer_lines > TRAILER_LINES_MAX {
            return Err(DecodeError::MalformedTrailer);
        }
        let line = line.strip_suffix(b"\r").unwrap_or(line);
        if line.is_empty() {
            return match self.signer {
                Some(_) => Ok(State::Trailer),
                None => self.end_trailer().map(|()| State::Done(0)),
            };
        }
        let text = std::str::from_utf8(line).map_err(|_| DecodeError::MalformedTrailer)?;
        let (name, value) = split_at_ascii(text, b':').ok_or(DecodeError::MalformedTrailer)?;
        let (name, value) = (name.trim().to_ascii_lowercase(), value.trim());
        if let Some(signer) = &mut self.signer
            && name == "x-amz-trailer-signature"
        {
            let checked = signer.check_trailer(&self.trailers.canonical(), value.as_bytes());
            checked.map_err(|_| DecodeError::SignatureMismatch)?;
            return self.end_trailer().map(|()| State::TrailerEnd);
        }
        // Each expected trailer is allowed once, others are not.
        let at = self.declared.iter().position(|declared| *declared == name);
        self.declared.swap_remove(at.ok_or(DecodeError::MalformedTrailer)?);
        self.trailers.0.push((name, value.to_owned()));
        Ok(State::Trailer)
    }

    fn end_trailer(&self) -> Result<(), DecodeError> {
        if self.declared.is_empty() { Ok(()) } else { Err(DecodeError::MalformedTrailer) }
    }

    fn skip_trailing_line_ends(&mut self, trailing: usize) -> Result<Option<Bytes>, DecodeError> {
        let mut trailing = trailing;
        while let Some(bytes) = self.input.pop_front() {
            trailing += bytes.len();
            if trailing > TRAILING_BYTES_MAX || bytes.iter().any(|byte| !matches!(byte, b'\r' | b'\n')) {
                return Err(DecodeError::Incomplete);
            }
        }
        self.state = State::Done(trailing);
        Ok(None)
    }
}

/// Parses up to sixteen hexadecimal digits.
fn parse_size(digits: &[u8]) -> Option<u64> {
    if digits.is_empty() || digits.len() > 16 {
        return None;
    }
    digits.iter().try_fold(0_u64, |size, digit| Some(size << 4 | u64::from(char::from(*digit).to_digit(16)?)))
}

#[cfg(test)]
#[path = "chunked_tests.rs"]
mod tests;
