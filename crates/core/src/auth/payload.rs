//! Verification of the payload, as `x-amz-content-sha256` declares it.

use super::AuthError;
use super::ChunkSigner;
use crate::base::Sha256Digest;
use crate::s3::error_code::ErrorCode;

/// Verification that the signature requires for the body.
pub enum PayloadVerification {
    /// The body is not verified.
    Unsigned,
    /// The body must have this SHA-256; otherwise the error is `XAmzContentSHA256Mismatch`.
    Sha256(Sha256Digest),
    /// The body is aws-chunked.
    AwsChunked(AwsChunked),
}

impl PayloadVerification {
    /// Returns whether the verification finds every change of the body.
    pub const fn covers_body(&self) -> bool {
        match self {
            Self::Sha256(_) => true,
            Self::AwsChunked(chunked) => chunked.signer.is_some(),
            Self::Unsigned => false,
        }
    }
}

/// Framing of an aws-chunked body.
pub struct AwsChunked {
    /// Verifies the chunk signatures; `None` if the chunks are not signed.
    pub signer: Option<ChunkSigner>,
    /// `true` if a trailer follows the last chunk.
    pub trailer: bool,
}

/// Parsed value of `x-amz-content-sha256`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ContentSha256 {
    Unsigned,
    Sha256(Sha256Digest),
    SignedChunks { trailer: bool },
    UnsignedChunks,
}

/// Value for requests whose payload is not signed.
pub(super) const UNSIGNED_PAYLOAD: &str = "UNSIGNED-PAYLOAD";

/// SHA-256 of an empty body.
pub(super) const EMPTY_PAYLOAD: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

impl ContentSha256 {
    /// Parses a value of `x-amz-content-sha256`
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html>).
    pub(super) fn parse(value: &str) -> Result<Self, AuthError> {
        match value {
            UNSIGNED_PAYLOAD => Ok(Self::Unsigned),
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" => Ok(Self::SignedChunks { trailer: false }),
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" => Ok(Self::SignedChunks { trailer: true }),
            "STREAMING-UNSIGNED-PAYLOAD-TRAILER" => Ok(Self::UnsignedChunks),
            _ => {
                let mut digest = Sha256Digest::default();
                match hex::decode_to_slice(value, &mut digest) {
                    Ok(()) => Ok(Self::Sha256(digest)),
                    Err(_) => Err(invalid_content_sha256(value)),
                }
            }
        }
    }

    /// Returns the verification for an anonymous request. Chunk signatures cannot be verified without a
    /// signed request.
    pub(super) fn anonymous(self) -> Result<PayloadVerification, AuthError> {
        match self {
            Self::SignedChunks { .. } => Err(AuthError::new(
                ErrorCode::InvalidRequest,
                "Signed chunks need a request that is signed with AWS4-HMAC-SHA256.",
            )),
            Self::Unsigned => Ok(PayloadVerification::Unsigned),
            Self::Sha256(digest) => Ok(PayloadVerification::Sha256(digest)),
            Self::UnsignedChunks => {
                Ok(PayloadVerification::AwsChunked(AwsChunked { signer: None, trailer: true }))
            }
        }
    }

    /// Returns the verification for a signed request. `signer` continues from its signature.
    pub(super) fn signed(self, signer: impl FnOnce() -> ChunkSigner) -> PayloadVerification {
        match self {
            Self::Unsigned => PayloadVerification::Unsigned,
            Self::Sha256(digest) => PayloadVerification::Sha256(digest),
            Self::SignedChunks { trailer } => {
                PayloadVerification::AwsChunked(AwsChunked { signer: Some(signer()), trailer })
            }
            Self::UnsignedChunks => {
                PayloadVerification::AwsChunked(AwsChunked { signer: None, trailer: true })
            }
        }
    }
}

pub(super) fn invalid_content_sha256(value: &str) -> AuthError {
    AuthError::new(
        ErrorCode::InvalidArgument,
        "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, STREAMING-UNSIGNED-PAYLOAD-TRAILER, \
         STREAMING-AWS4-HMAC-SHA256-PAYLOAD, STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER or a valid sha256 value.",
    )
    .with("ArgumentName", "x-amz-content-sha256")
    .with("ArgumentValue", value)
}
