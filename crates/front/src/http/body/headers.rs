//! Parses the headers that describe a request body: length, encoding and digests.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use crate::auth::AwsChunked;
use crate::auth::PayloadVerification;
use crate::base::Md5Digest;
use crate::base::Sha256Digest;
use crate::gateway::request::Request;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::ExpectedDigests;

/// Description of a request body from its headers.
pub struct BodyHeaders {
    /// Length of the decoded body in bytes.
    pub length: Option<u64>,
    /// Encoding of the body.
    pub framing: BodyEncoding,
    /// Digests that the headers contain. Checksums in a trailer are added later.
    pub expected_digests: ExpectedDigests,
    /// Names of the trailer headers: the value of `x-amz-trailer`.
    pub trailer: String,
}

/// Encoding of a body within its HTTP message.
#[expect(
    clippy::large_enum_variant,
    reason = "one for each request, taken apart at once; a box would be an allocation"
)]
pub enum BodyEncoding {
    /// No encoding.
    Plain,
    /// aws-chunked encoding. The digest is set if the signature covers the encoded bytes as a whole.
    AwsChunked(AwsChunked, Option<Sha256Digest>),
}

/// Parses the headers of a request whose `x-amz-checksum-…` header is the checksum of the body. `payload` is
/// the verification that the signature requires.
pub fn parse_body_headers(request: &Request<'_>, payload: PayloadVerification) -> Result<BodyHeaders, Error> {
    let sent = checksum(request)?;
    let trailer = trailer(request)?;
    if sent.is_some() && trailer.is_some() {
        return Err(multiple_checksums());
    }
    check_sdk_algorithm(request, sent.as_ref().map(Checksum::algorithm).or(trailer))?;
    let is_placeholder = sent.as_ref().is_some_and(|sent| is_placeholder(request, sent));
    let mut headers = parse(request, payload, sent, trailer)?;
    if is_placeholder {
        // The algorithm stays, so the object gets the checksum of the bytes that arrive.
        headers.expected_digests.checksum = None;
    }
    Ok(headers)
}

/// Returns whether an SDK calculated this checksum while it presigned a URL, when there was no body yet. The SDK for JavaScript
/// does so by default. A checksum that the application has set comes without `x-amz-sdk-checksum-algorithm`, or is not that of
/// an empty body.
fn is_placeholder(request: &Request<'_>, sent: &Checksum) -> bool {
    let is_in_query = |name: &str| request.hoisted.iter().any(|(hoisted, _)| hoisted == name);
    is_in_query(sent.algorithm().header())
        && is_in_query("x-amz-sdk-checksum-algorithm")
        && *sent == Hasher::new(sent.algorithm()).finish()
}

/// Parses the headers of CompleteMultipartUpload, whose `x-amz-checksum-…` header is the checksum of the
/// object.
pub fn parse_completion_headers(
    request: &Request<'_>,
    payload: PayloadVerification,
) -> Result<BodyHeaders, Error> {
    let trailer = trailer(request)?;
    parse(request, payload, None, trailer)
}

fn parse(
    request: &Request<'_>,
    payload: PayloadVerification,
    sent: Option<Checksum>,
    trailer: Option<ChecksumAlgorithm>,
) -> Result<BodyHeaders, Error> {
    let algorithm = sent.as_ref().map(Checksum::algorithm).or(trailer);
    let mut expected_digests =
        ExpectedDigests { md5: content_md5(request)?, sha256: None, algorithm, checksum: sent };
    let is_encoded = is_aws_chunked(request);
    let content_length = length(request, "content-length")?;
    let decoded_length = length(request, "x-amz-decoded-content-length")?;
    let framing = match payload {
        PayloadVerification::AwsChunked(chunked) => BodyEncoding::AwsChunked(chunked, None),
        PayloadVerification::Unsigned if is_encoded => {
            let message = "aws-chunked encoding is not supported when x-amz-content-sha256 UNSIGNED-PAYLOAD is supplied.";
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        // The body is aws-chunked, but signed with one hash over the encoded bytes.
        PayloadVerification::Sha256(digest) if is_encoded && decoded_length.is_some() => {
            BodyEncoding::AwsChunked(AwsChunked { signer: None, trailer: trailer.is_some() }, Some(digest))
        }
        PayloadVerification::Unsigned => BodyEncoding::Plain,
        PayloadVerification::Sha256(digest) => {
            expected_digests.sha256 = Some(digest);
            BodyEncoding::Plain
        }
    };
    let length = match &framing {
        BodyEncoding::Plain if trailer.is_some() => {
            let message = "x-amz-trailer needs a body with aws-chunked framing.";
            return Err(Error::with(ErrorCode::MalformedTrailerError, message));
        }
        BodyEncoding::Plain => content_length,
        BodyEncoding::AwsChunked(..) if decoded_length.is_none() => {
            return Err(Error::new(ErrorCode::MissingContentLength));
        }
        BodyEncoding::AwsChunked(..) => decoded_length,
    };
    let trailer = request.text("x-amz-trailer")?.unwrap_or_default().to_owned();
    Ok(BodyHeaders { length, framing, expected_digests, trailer })
}

/// Returns whether the request has a length or is sent in chunks. S3 requires one of the two.
pub fn has_body(request: &Request<'_>) -> bool {
    request.has("content-length") || request.has("transfer-encoding")
}

fn length(request: &Request<'_>, name: &'static str) -> Result<Option<u64>, Error> {
    let Some(text) = request.text(name)? else { return Ok(None) };
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    match text.parse() {
        Ok(length) if is_number => Ok(Some(length)),
        _ => Err(Error::invalid_argument(name, text, "The length is not a number of bytes")),
    }
}

fn is_aws_chunked(request: &Request<'_>) -> bool {
    let codings = request.joined_text("content-encoding").unwrap_or_default();
    codings.split(',').any(|coding| coding.trim().eq_ignore_ascii_case("aws-chunked"))
}

/// Parses `Content-MD5` (RFC 1864).
fn content_md5(request: &Request<'_>) -> Result<Option<Md5Digest>, Error> {
    let Some(text) = request.text("content-md5")? else { return Ok(None) };
    let digest = BASE64.decode(text).ok().and_then(|bytes| Md5Digest::try_from(bytes).ok());
    digest.map(Some).ok_or_else(|| {
        let message = "The Content-MD5 you specified was invalid.";
        Error::with(ErrorCode::InvalidDigest, message).element("Content-MD5", text)
    })
}

/// Parses the `x-amz-checksum-…` header with the checksum of the body. Only one is allowed.
fn checksum(request: &Request<'_>) -> Result<Option<Checksum>, Error> {
    let mut parsed = None;
    for name in request.names() {
        let Some(rest) = name.strip_prefix("x-amz-checksum-") else { continue };
        if matches!(rest, "algorithm" | "mode" | "type") {
            continue;
        }
        let algorithm = ChecksumAlgorithm::from_header(name).ok_or_else(unknown_algorithm)?;
        if parsed.is_some() {
            return Err(multiple_checksums());
        }
        let text = request.text(algorithm.header())?.unwrap_or_default();
        parsed = Some(Checksum::from_base64(algorithm, text).ok_or_else(|| invalid_checksum(algorithm))?);
    }
    Ok(parsed)
}

/// Returns the checksum algorithm that `x-amz-trailer` names. S3 supports no other trailers.
fn trailer(request: &Request<'_>) -> Result<Option<ChecksumAlgorithm>, Error> {
    let mut parsed = None;
    let names = request.text("x-amz-trailer")?.unwrap_or_default();
    for name in names.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        let Some(algorithm) = ChecksumAlgorithm::from_header(name) else {
            let message = "The value specified in the x-amz-trailer header is not supported";
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        };
        if parsed.replace(algorithm).is_some() {
            return Err(multiple_checksums());
        }
    }
    Ok(parsed)
}

/// Checks that `x-amz-sdk-checksum-algorithm` matches the checksum that is sent.
fn check_sdk_algorithm(request: &Request<'_>, sent: Option<ChecksumAlgorithm>) -> Result<(), Error> {
    let Some(name) = request.text("x-amz-sdk-checksum-algorithm")? else { return Ok(()) };
    match (ChecksumAlgorithm::from_name(name), sent) {
        (None, _) => Err(unknown_algorithm()),
        (Some(named), Some(sent)) if named == sent => Ok(()),
        (Some(_), Some(_)) => {
            let message = "Value for x-amz-sdk-checksum-algorithm header is invalid.";
            Err(Error::with(ErrorCode::InvalidRequest, message))
        }
        (Some(_), None) => {
            let message = "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or \
                           x-amz-trailer headers were found.";
            Err(Error::with(ErrorCode::InvalidRequest, message))
        }
    }
}

/// Creates the error for a request with more than one checksum.
pub(crate) fn multiple_checksums() -> Error {
    let message = "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.";
    Error::with(ErrorCode::InvalidRequest, message)
}

fn unknown_algorithm() -> Error {
    let message = "The algorithm type you specified in x-amz-checksum- header is invalid.";
    Error::with(ErrorCode::InvalidRequest, message)
}

/// Creates the error for an invalid checksum in a header or trailer.
pub fn invalid_checksum(algorithm: ChecksumAlgorithm) -> Error {
    let message = format!("Value for {} header is invalid.", algorithm.header());
    Error::with(ErrorCode::InvalidRequest, message)
}

#[cfg(test)]
#[path = "headers_tests.rs"]
mod tests;
