//! Parser for `multipart/form-data` (RFC 7578) as browsers send it to a bucket: small fields, then one file
//! that is streamed.
//!
//! The part with the name `file` is the file. All other parts are fields, even if they have a file name. The
//! size of the fields is limited, because they are read before authentication. Everything after the file is
//! discarded.

use std::pin::Pin;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use actix_web::dev;
use bytes::Buf as _;
use bytes::Bytes;
use bytes::BytesMut;
use futures_util::Stream as _;
use memchr::memmem;

use crate::http::body::payload_error;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::BodyError;
use crate::store::ByteSource;
use crate::store::ExpectedDigests;

/// Maximum number of bytes before the content of the file: 20 KB
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html>).
pub const FIELDS_BYTES_MAX: usize = 20 << 10;

/// Maximum number of bytes after the file that are read to keep the connection open.
const EPILOGUE_BYTES_MAX: usize = 64 << 10;

/// Maximum length of a boundary (RFC 2046, section 5.1.1).
const BOUNDARY_BYTES_MAX: usize = 70;

/// Fields before the file, and the name of the file.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct PostForm {
    /// Fields in the order sent. Names are in lower case and unique.
    pub fields: Vec<(String, String)>,
    /// Name of the file on the client, without folders.
    pub filename: String,
}

/// Content of the file.
pub struct FormFile {
    payload: dev::Payload,
    /// Received bytes that are not returned yet.
    buffer: BytesMut,
    /// End of each part: a line end, two hyphens and the boundary.
    delimiter: memmem::Finder<'static>,
    position: ReadPosition,
}

/// Position of the reader.
enum ReadPosition {
    Content,
    /// After the file, with the number of bytes that were discarded.
    Epilogue(usize),
    End,
}

/// Returns the boundary in a `Content-Type` header.
pub fn boundary(content_type: &str) -> Result<String, Error> {
    let form = content_type.split(';').next().unwrap_or_default().trim();
    if !form.eq_ignore_ascii_case("multipart/form-data") {
        return Err(Error::new(ErrorCode::PreconditionFailed)
            .element("Condition", "Bucket POST must be of the enclosure-type multipart/form-data"));
    }
    match parameter(content_type, "boundary") {
        Some(boundary) if (1..=BOUNDARY_BYTES_MAX).contains(&boundary.len()) => Ok(boundary),
        _ => Err(malformed()),
    }
}

/// Reads the fields up to the content of the file.
pub async fn read(payload: dev::Payload, boundary: &str) -> Result<(PostForm, FormFile), Error> {
    let delimiter = memmem::Finder::new(&format!("\r\n--{boundary}")).into_owned();
    // The buffer begins with a line end, so the first delimiter looks like all others.
    let mut file = FormFile {
        payload,
        buffer: BytesMut::from(&b"\r\n"[..]),
        delimiter,
        position: ReadPosition::Content,
    };
    let mut budget = FIELDS_BYTES_MAX;
    let mut form = PostForm::default();
    file.read_to_delimiter(&mut budget).await?;
    loop {
        let part = file.part_head(&mut budget).await?;
        if part.name == "file" {
            form.filename = part.filename.unwrap_or_default();
            return Ok((form, file));
        }
        let value = file.read_to_delimiter(&mut budget).await?;
        let value = String::from_utf8(value.to_vec()).map_err(|_| malformed())?;
        if form.fields.iter().any(|(name, _)| *name == part.name) {
            // It would be unclear which of the two values the policy allows.
            return Err(Error::invalid_argument("field", &part.name, "The form has two fields of this name"));
        }
        form.fields.push((part.name, value));
    }
}

/// Name and file name of a part.
struct PartHead {
    name: String,
    filename: Option<String>,
}

impl FormFile {
    /// Reads up to the next delimiter. The delimiter is consumed but not returned.
    async fn read_to_delimiter(&mut self, budget: &mut usize) -> Result<Bytes, Error> {
        let delimiter = self.delimiter.clone();
        self.read_to(&delimiter, budget).await
    }

    /// Reads up to `end`, which is consumed but not returned. Reduces `budget` by the number of bytes; if it
    /// is too small, an error is returned.
    async fn read_to(&mut self, end: &memmem::Finder<'_>, budget: &mut usize) -> Result<Bytes, Error> {
        loop {
            if let Some(at) = end.find(&self.buffer) {
                let length = at + end.needle().len();
                *budget = budget.checked_sub(length).ok_or_else(fields_too_large)?;
                let bytes = self.buffer.split_to(length).freeze();
                return Ok(bytes.slice(..at));
            }
            if self.buffer.len() > *budget {
                return Err(fields_too_large());
            }
            self.receive_or_fail().await?;
        }
    }

    async fn receive_or_fail(&mut self) -> Result<(), Error> {
        match std::future::poll_fn(|cx| self.poll_receive(cx)).await {
            Some(received) => Ok(received?),
            None => Err(malformed()),
        }
    }

    fn poll_receive(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<(), BodyError>>> {
        Poll::Ready(match ready!(Pin::new(&mut self.payload).poll_next(cx)) {
            Some(Ok(bytes)) => {
                self.buffer.extend_from_slice(&bytes);
                Some(Ok(()))
            }
            Some(Err(error)) => Some(Err(payload_error(&error))),
            None => None,
        })
    }

    /// Reads the head of the part after a delimiter.
    async fn part_head(&mut self, budget: &mut usize) -> Result<PartHead, Error> {
        while self.buffer.len() < 2 {
            self.receive_or_fail().await?;
        }
        if self.buffer.starts_with(b"--") {
            let message = "POST requires exactly one file upload per request.";
            return Err(Error::with(ErrorCode::InvalidArgument, message)
                .element("ArgumentName", "file")
                .element("ArgumentValue", "0"));
        }
        // The head reaches from the end of the delimiter line to the empty line. A head without headers has
        // no name, so it is invalid.
        let head = self.read_to(&memmem::Finder::new("\r\n\r\n"), budget).await?;
        let head = std::str::from_utf8(&head).map_err(|_| malformed())?;
        let lines = head.split("\r\n").skip(1);
        let disposition = lines
            .filter_map(|line| line.split_once(':'))
            .find(|(name, _)| name.trim().eq_ignore_ascii_case("content-disposition"))
            .map(|(_, value)| value.trim())
            .ok_or_else(malformed)?;
        let name = parameter(disposition, "name").ok_or_else(malformed)?.to_ascii_lowercase();
        Ok(PartHead { name, filename: filename(disposition) })
    }

    fn poll_content(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        let overlap = self.delimiter.needle().len() - 1;
        loop {
            if let Some(at) = self.delimiter.find(&self.buffer) {
                let bytes = self.buffer.split_to(at).freeze();
                self.buffer.clear();
                self.position = ReadPosition::Epilogue(0);
                match bytes.is_empty() {
                    true => return self.poll_epilogue(cx, 0),
                    false => return Poll::Ready(Some(Ok(bytes))),
                }
            }
            // The last bytes of the buffer are kept: they may be the beginning of a delimiter.
            if self.buffer.len() > overlap {
                let length = self.buffer.len() - overlap;
                return Poll::Ready(Some(Ok(self.buffer.split_to(length).freeze())));
            }
            match ready!(self.poll_receive(cx)) {
                Some(Ok(())) => {}
                Some(Err(error)) => return Poll::Ready(Some(Err(error))),
                None => {
                    let code = ErrorCode::IncompleteBody;
                    return Poll::Ready(Some(Err(BodyError::new(code, code.message()))));
                }
            }
        }
    }

    fn poll_epilogue(
        &mut self,
        cx: &mut Context<'_>,
        discarded: usize,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        let mut discarded = discarded;
        loop {
            match ready!(self.poll_receive(cx)) {
                Some(Ok(())) => {
                    discarded += self.buffer.remaining();
                    self.buffer.clear();
                    self.position = ReadPosition::Epilogue(discarded);
                    if discarded > EPILOGUE_BYTES_MAX {
                        return Poll::Ready(None);
                    }
                }
                Some(Err(error)) => return Poll::Ready(Some(Err(error))),
                None => {
                    self.position = ReadPosition::End;
                    return Poll::Ready(None);
                }
            }
        }
    }

    /// Returns whether the connection has no more bytes for this request.
    pub const fn has_ended(&self) -> bool {
        matches!(self.position, ReadPosition::End)
    }
}

impl ByteSource for FormFile {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        match self.position {
            ReadPosition::Content => self.poll_content(cx),
            ReadPosition::Epilogue(discarded) => self.poll_epilogue(cx, discarded),
            ReadPosition::End => Poll::Ready(None),
        }
    }

    fn length(&self) -> Option<u64> {
        None
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}

/// Returns a parameter of a header, with or without quotes. In a quoted value, `\"` is a quote. Other
/// backslashes are kept, because old browsers send complete Windows paths.
fn parameter(header: &str, parameter_name: &str) -> Option<String> {
    let mut rest = header;
    while let Some(at) = rest.find(';') {
        rest = rest[at + 1..].trim_start();
        let (name, value) = rest.split_once('=')?;
        let Some(quoted) = value.strip_prefix('"') else {
            let end = value.find(';').unwrap_or(value.len());
            if name.trim().eq_ignore_ascii_case(parameter_name) {
                return Some(value[..end].trim().to_owned());
            }
            rest = &value[end..];
            continue;
        };
        let (text, after_quote) = unquoted(quoted)?;
        if name.trim().eq_ignore_ascii_case(parameter_name) {
            return Some(text);
        }
        rest = after_quote;
    }
    None
}

/// Returns the text up to the closing quote, and the rest after it.
fn unquoted(quoted: &str) -> Option<(String, &str)> {
    let mut text = String::new();
    let mut chars = quoted.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '"' => return Some((text, &quoted[at + 1..])),
            '\\' if quoted[at + 1..].starts_with('"') => {
                text.push('"');
                chars.next();
            }
            c => text.push(c),
        }
    }
    None
}

/// Returns the name of the file without folders: the part after the last slash or backslash.
/// Browsers send a quote in the name as `%22`.
fn filename(disposition: &str) -> Option<String> {
    let extended = parameter(disposition, "filename*").and_then(|value| {
        let (_, encoded) = value.split_once("''")?;
        percent_encoding::percent_decode_str(encoded).decode_utf8().ok().map(|name| name.into_owned())
    });
    let name =
        extended.or_else(|| parameter(disposition, "filename").map(|name| name.replace("%22", "\"")))?;
    Some(name.rsplit(['/', '\\']).next().unwrap_or_default().to_owned())
}

fn malformed() -> Error {
    Error::new(ErrorCode::MalformedPOSTRequest)
}

fn fields_too_large() -> Error {
    Error::new(ErrorCode::MaxPostPreDataLengthExceededError)
        .element("MaxPostPreDataLength", FIELDS_BYTES_MAX.to_string())
}

#[cfg(test)]
#[path = "multipart_form_tests.rs"]
mod tests;
