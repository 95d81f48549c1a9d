//! Reads XML and JSON documents from request bodies, with a size limit, and checks their digests.

use std::future::poll_fn;

use sha2::Digest as _;

use super::DecodedBody;
use crate::s3::checksum::Hasher;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::ByteSource as _;
use crate::store::ExpectedDigests;

/// Maximum size of most documents in bytes.
pub const DOCUMENT_BYTES_MAX: usize = 1 << 20;

/// Maximum size of the documents of DeleteObjects and CompleteMultipartUpload in bytes: a thousand keys of
/// 1,024 bytes that need escaping, or ten thousand parts with SHA512 checksums.
pub const LIST_BYTES_MAX: usize = 4 << 20;

/// Reads the complete body, at most `max` bytes, and checks its digests.
pub async fn read(body: &mut DecodedBody, max: usize) -> Result<Vec<u8>, Error> {
    let too_large =
        || Error::with(ErrorCode::MalformedXML, format!("The document is larger than {max} bytes."));
    if body.length().is_some_and(|length| length > max as u64) {
        return Err(too_large());
    }
    let mut document = Vec::with_capacity(body.length().unwrap_or(0) as usize);
    while let Some(chunk) = poll_fn(|cx| body.poll_chunk(cx)).await {
        let chunk = chunk?;
        if document.len() + chunk.len() > max {
            return Err(too_large());
        }
        document.extend_from_slice(&chunk);
    }
    check_digests(&body.expected_digests(), &document)?;
    Ok(document)
}

/// Checks a document against the digests that the client sent.
fn check_digests(expected_digests: &ExpectedDigests, document: &[u8]) -> Result<(), Error> {
    if expected_digests.md5.is_some_and(|expected| expected != <[u8; 16]>::from(md5::Md5::digest(document))) {
        let message = "The Content-MD5 you specified did not match what we received.";
        return Err(Error::with(ErrorCode::BadDigest, message));
    }
    if expected_digests
        .sha256
        .is_some_and(|expected| expected != <[u8; 32]>::from(sha2::Sha256::digest(document)))
    {
        return Err(Error::new(ErrorCode::XAmzContentSHA256Mismatch));
    }
    let Some(expected) = &expected_digests.checksum else { return Ok(()) };
    let mut hasher = Hasher::new(expected.algorithm());
    hasher.update(document);
    match hasher.finish() == *expected {
        true => Ok(()),
        false => {
            let name = expected.algorithm().name();
            let message = format!("The {name} you specified did not match the calculated checksum.");
            Err(Error::with(ErrorCode::BadDigest, message))
        }
    }
}
