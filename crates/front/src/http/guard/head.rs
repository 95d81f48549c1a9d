//! Validates the head of a request before actix parses it.
//!
//! actix-http accepts input that two parsers could read differently (a bare LF), supports fewer headers than
//! S3 (96), and sends its own errors without a body. So the head is parsed here first. A head that is
//! accepted is unambiguous (RFC 9112 sections 2 to 6), and the framing of its body is known.

use std::mem::MaybeUninit;
use std::ops::Range;

use super::framing::Framing;
use super::protocol_error::ProtocolError;
use crate::s3::error_code::ErrorCode;

/// Upper bound of `Limits::headers_max`.
pub const HEADERS_CAP: usize = 256;

/// Maximum number of headers that actix-http parses. From a head with more, only the headers that actix needs
/// are passed on.
const PARSER_HEADERS: usize = 96;

/// Maximum length of the request target in bytes. The URI parser of actix fails at 65,534.
const TARGET_BYTES_MAX: usize = 32 << 10;

/// Maximum length of a header name in bytes. The header parser of actix panics beyond 65,535.
const NAME_BYTES_MAX: usize = 1024;

/// Maximum number of empty lines before a request line. RFC 9112 section 2.2 requires servers to ignore at
/// least one.
const EMPTY_LINES_MAX: usize = 2;

/// Code of the errors for too many or too large headers.
pub(super) const TOO_LARGE: ErrorCode = ErrorCode::RequestHeaderSectionTooLarge;

/// Name and value of a header as bytes.
pub(super) type RawHeader = (Vec<u8>, Vec<u8>);

/// Valid request head.
#[derive(Debug)]
pub(super) struct AcceptedHead {
    /// Framing of the body.
    pub framing: Framing,
    /// For a head with too many headers for actix: the shortened head, and the headers that were left out, in
    /// the order sent.
    pub shortened: Option<(Vec<u8>, Vec<RawHeader>)>,
}

/// Searches for the end of a head and remembers the position.
#[derive(Debug, Default)]
pub(super) struct Scan {
    line_start: usize,
    scanned: usize,
}

impl Scan {
    /// Returns whether no byte of the head was scanned yet.
    pub(super) fn is_fresh(&self) -> bool {
        self.scanned == 0
    }

    /// Returns the length of the head at the beginning of `bytes`, or `None` if its empty line is missing.
    /// Fails at once for a bare LF, and for bytes that cannot begin an HTTP/1 request, such as a TLS
    /// handshake.
    pub(super) fn end(&mut self, bytes: &[u8]) -> Result<Option<usize>, ProtocolError> {
        if bytes.first().is_some_and(|first| !first.is_ascii_alphabetic()) {
            return Err(ProtocolError::malformed("This is not HTTP/1.1."));
        }
        for offset in memchr::memchr_iter(b'\n', &bytes[self.scanned..]) {
            let newline = self.scanned + offset;
            let line = &bytes[self.line_start..newline];
            if line.last() != Some(&b'\r') {
                return Err(ProtocolError::malformed("A line ends without a carriage return."));
            }
            self.line_start = newline + 1;
            if line.len() == 1 {
                return Ok(Some(newline + 1));
            }
        }
        self.scanned = bytes.len();
        Ok(None)
    }
}

/// Returns the size in bytes of the empty lines before a request.
pub(super) fn empty_lines(bytes: &[u8]) -> Result<usize, ProtocolError> {
    let mut skipped = 0;
    while bytes[skipped..].starts_with(b"\r\n") {
        skipped += 2;
        if skipped > 2 * EMPTY_LINES_MAX {
            return Err(ProtocolError::malformed("Too many empty lines before a request."));
        }
    }
    Ok(skipped)
}

/// Validates a complete head, including its empty line.
pub(super) fn validate(bytes: &[u8], headers_max: usize) -> Result<AcceptedHead, ProtocolError> {
    let mut headers = [const { MaybeUninit::uninit() }; HEADERS_CAP];
    let slots = &mut headers[..headers_max.min(HEADERS_CAP)];
    let mut request = httparse::Request::new(&mut []);
    match request.parse_with_uninit_headers(bytes, slots) {
        Ok(httparse::Status::Complete(length)) if length == bytes.len() => {}
        Ok(_) => return Err(ProtocolError::malformed("The request head is not well-formed.")),
        Err(httparse::Error::TooManyHeaders) => {
            return Err(ProtocolError::over_limit(TOO_LARGE, headers_max.min(HEADERS_CAP), "headers"));
        }
        Err(httparse::Error::Version) => {
            return Err(ProtocolError::malformed("Only HTTP/1.0 and HTTP/1.1 are supported."));
        }
        Err(_) => return Err(ProtocolError::malformed("The request head is not well-formed.")),
    }
    validate_request_line(&request)?;
    let framing = validate_headers(&request)?;
    let shortened = (request.headers.len() > PARSER_HEADERS).then(|| shorten(&request));
    Ok(AcceptedHead { framing, shortened })
}

fn validate_request_line(request: &httparse::Request<'_, '_>) -> Result<(), ProtocolError> {
    let method = request.method.unwrap_or_default();
    let target = request.path.unwrap_or_default();
    if method == "CONNECT" {
        return Err(ProtocolError::new(ErrorCode::MethodNotAllowed));
    }
    if target.len() > TARGET_BYTES_MAX {
        return Err(ProtocolError::over_limit(ErrorCode::InvalidURI, TARGET_BYTES_MAX, "bytes in its URI"));
    }
    let has_valid_form = target.starts_with('/')
        || target.starts_with("http://")
        || target.starts_with("https://")
        || (target == "*" && method == "OPTIONS");
    // The URI parser of actix removes fragments: `a#b` would become the key `a`.
    let has_valid_bytes = target.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#');
    if has_valid_form && has_valid_bytes { Ok(()) } else { Err(ProtocolError::new(ErrorCode::InvalidURI)) }
}

#[derive(Default)]
struct HeaderCounts<'a> {
    host: usize,
    lengths: usize,
    length: Option<&'a [u8]>,
    codings: usize,
    coding: Option<&'a [u8]>,
}

fn validate_headers(request: &httparse::Request<'_, '_>) -> Result<Framing, ProtocolError> {
    let mut counts = HeaderCounts::default();
    for header in request.headers.iter() {
        let name = header.name;
        match name.len() {
            4 if name.eq_ignore_ascii_case("host") => counts.host += 1,
            7 if name.eq_ignore_ascii_case("upgrade") && header.value.eq_ignore_ascii_case(b"websocket") => {
                return Err(ProtocolError::new(ErrorCode::NotImplemented));
            }
            14 if name.eq_ignore_ascii_case("content-length") => {
                counts.lengths += 1;
                counts.length = Some(header.value);
            }
            17 if name.eq_ignore_ascii_case("transfer-encoding") => {
                counts.codings += 1;
                counts.coding = Some(header.value);
            }
            NAME_BYTES_MAX.. => {
                return Err(ProtocolError::over_limit(
                    TOO_LARGE,
                    NAME_BYTES_MAX - 1,
                    "bytes in a header name",
                ));
            }
            _ => {}
        }
    }
    let is_http_1_1 = request.version == Some(1);
    if counts.host > 1 || (is_http_1_1 && counts.host == 0) {
        return Err(ProtocolError::malformed("HTTP/1.1 requires exactly one Host header."));
    }
    match (counts.lengths, counts.codings) {
        (0, 0) if !is_http_1_1 && request.method == Some("POST") => {
            Err(ProtocolError::new(ErrorCode::MissingContentLength))
        }
        (0, 0) => Ok(Framing::Complete),
        (1, 0) => length(counts.length.unwrap_or_default()),
        (0, 1)
            if is_http_1_1 && counts.coding.is_some_and(|coding| coding.eq_ignore_ascii_case(b"chunked")) =>
        {
            Ok(Framing::chunked())
        }
        (0, 1) => Err(ProtocolError::malformed("The transfer coding is not chunked.")),
        _ => Err(ProtocolError::malformed("The length of the body is given more than once.")),
    }
}

/// Parses a length. Only digits are valid, because parsers read `+5`, `0x5` and `5,5` differently (RFC 9110
/// section 8.6).
fn length(value: &[u8]) -> Result<Framing, ProtocolError> {
    let digits = !value.is_empty() && value.iter().all(u8::is_ascii_digit);
    let parsed = std::str::from_utf8(value).ok().filter(|_| digits).and_then(|text| text.parse().ok());
    match parsed {
        Some(0) => Ok(Framing::Complete),
        Some(length) => Ok(Framing::Length(length)),
        None => Err(ProtocolError::malformed("The Content-Length is not a number of bytes.")),
    }
}

/// Returns a head with only the headers that actix uses, and the other headers.
fn shorten(request: &httparse::Request<'_, '_>) -> (Vec<u8>, Vec<RawHeader>) {
    const USED_BY_ACTIX: [&str; 6] =
        ["host", "content-length", "transfer-encoding", "connection", "expect", "upgrade"];
    let mut head = Vec::with_capacity(512);
    for word in [request.method.unwrap_or_default(), request.path.unwrap_or_default()] {
        head.extend_from_slice(word.as_bytes());
        head.push(b' ');
    }
    head.extend_from_slice(if request.version == Some(1) { b"HTTP/1.1\r\n" } else { b"HTTP/1.0\r\n" });
    let mut rest = Vec::with_capacity(request.headers.len());
    for header in request.headers.iter() {
        // A head with too many of these headers stays above the limit of actix and is rejected.
        if USED_BY_ACTIX.iter().any(|name| name.eq_ignore_ascii_case(header.name)) {
            head.extend_from_slice(header.name.as_bytes());
            head.extend_from_slice(b": ");
            head.extend_from_slice(header.value);
            head.extend_from_slice(b"\r\n");
        } else {
            rest.push((header.name.as_bytes().to_vec(), header.value.to_vec()));
        }
    }
    head.extend_from_slice(b"\r\n");
    (head, rest)
}

/// Returns the line with the `Content-Length` of a valid head. Returns `None` for HTTP/1.0, where actix requires this header.
pub(super) fn length_line(head: &[u8]) -> Option<Range<usize>> {
    const NAME: &[u8] = b"content-length";
    let mut start = memchr::memchr(b'\n', head)? + 1;
    if !head[..start].ends_with(b"HTTP/1.1\r\n") {
        return None;
    }
    for newline in memchr::memchr_iter(b'\n', head).skip(1) {
        let line = start..newline + 1;
        let begins = head.get(start..start + NAME.len()).is_some_and(|name| name.eq_ignore_ascii_case(NAME));
        if begins && head.get(start + NAME.len()) == Some(&b':') {
            return Some(line);
        }
        start = line.end;
    }
    None
}

/// Splits a line into name and value.
pub(super) fn header_of(line: &[u8]) -> RawHeader {
    let colon = memchr::memchr(b':', line).unwrap_or(line.len());
    let value = line.get(colon + 1..).unwrap_or_default();
    (line[..colon].to_vec(), value.trim_ascii().to_vec())
}

#[cfg(test)]
#[path = "head_tests.rs"]
mod tests;
