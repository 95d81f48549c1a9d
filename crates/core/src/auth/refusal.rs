//! Authentication errors with additional elements, in AWS's wording.

use std::fmt::Write as _;

use super::AuthError;
use super::CredentialError;
use crate::s3::error_code::ErrorCode;

/// Maximum length of a canonical request that the error document repeats. Without a limit, a client that
/// knows an access key id could request replies that are several times as large as its requests.
const CANONICAL_REQUEST_BYTES_MAX: usize = 8 * 1024;

/// Headers and parameters whose values are secrets. Error documents end up in logs of clients.
const SECRETS: [&str; 3] = [
    "x-amz-security-token",
    "x-amz-server-side-encryption-customer-key",
    "x-amz-copy-source-server-side-encryption-customer-key",
];

/// The signature does not match. The error contains the text that the server signed, so that developers of
/// clients can compare it. All of it comes from the client. Secrets are replaced, as [`without_secrets`] describes.
pub(super) fn signature_mismatch(
    access_key: &str,
    provided: &str,
    message: &[u8],
    request: &[u8],
) -> AuthError {
    let (message, request) = (&without_secrets(message), &without_secrets(request));
    let error = AuthError::of(ErrorCode::SignatureDoesNotMatch)
        .with("AWSAccessKeyId", access_key)
        .with("StringToSign", printable(message))
        .with("SignatureProvided", provided)
        .with("StringToSignBytes", spaced_hex(message));
    if request.len() > CANONICAL_REQUEST_BYTES_MAX {
        return error;
    }
    error.with("CanonicalRequest", printable(request)).with("CanonicalRequestBytes", spaced_hex(request))
}

/// Replaces the values of [`SECRETS`] with `***`, in lines `name:value` and in queries.
fn without_secrets(text: &[u8]) -> Vec<u8> {
    let without_parameters = |line: &[u8]| {
        let parameters = line.split(|byte| *byte == b'&');
        parameters.map(|parameter| without_value(parameter, b'=')).collect::<Vec<_>>().join(&b'&')
    };
    let lines = text.split(|byte| *byte == b'\n');
    lines.map(|line| without_parameters(&without_value(line, b':'))).collect::<Vec<_>>().join(&b'\n')
}

/// Replaces the value of a field if its name is one of [`SECRETS`].
fn without_value(field: &[u8], separator: u8) -> Vec<u8> {
    let name = field.split(|byte| *byte == separator).next().unwrap_or_default();
    let is_secret = SECRETS.iter().any(|secret| name.eq_ignore_ascii_case(secret.as_bytes()));
    match field.get(name.len()) {
        Some(separator) if is_secret => [name, &[*separator], b"***"].concat(),
        _ => field.to_vec(),
    }
}

/// Converts bytes to text that XML can contain. Invalid UTF-8 and control characters are replaced.
fn printable(bytes: &[u8]) -> String {
    let replaced = |c: char| {
        if c.is_control() && c != '\n' { char::REPLACEMENT_CHARACTER } else { c }
    };
    String::from_utf8_lossy(bytes).chars().map(replaced).collect()
}

fn spaced_hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() * 3);
    for (index, byte) in bytes.iter().enumerate() {
        let space = if index > 0 { " " } else { "" };
        // Writing to a string cannot fail.
        let _ = write!(text, "{space}{byte:02x}");
    }
    text
}

/// The request contains two signatures.
pub(super) fn two_mechanisms(value: &str) -> AuthError {
    AuthError::new(
        ErrorCode::InvalidArgument,
        "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature query string \
         parameter or the Authorization header should be specified",
    )
    .with("ArgumentName", "Authorization")
    .with("ArgumentValue", value)
}

/// Headers that must be signed are not signed.
pub(super) fn headers_not_signed(names: &[&str]) -> AuthError {
    AuthError::new(ErrorCode::AccessDenied, "There were headers present in the request which were not signed")
        .with("HeadersNotSigned", names.join(", "))
}

/// Advice for a client that may have signed the digest of its body without sending it. The server reads no body before it has verified
/// the signature.
pub(super) const DECLARE_PAYLOAD: &str = "If the signature covers a body, send its SHA-256 or UNSIGNED-PAYLOAD in the header \
                                          x-amz-content-sha256.";

/// A request that is signed in its headers does not declare its payload, although it must.
pub(super) fn no_content_sha256() -> AuthError {
    AuthError::new(
        ErrorCode::InvalidRequest,
        "Missing required header for this request: x-amz-content-sha256",
    )
}

/// The date is missing or invalid.
pub(super) fn no_date() -> AuthError {
    AuthError::new(ErrorCode::AccessDenied, "AWS authentication requires a valid Date or x-amz-date header")
}

/// Requests with this access key cannot be authenticated.
pub(super) fn credential_error(access_key: &str, why: CredentialError) -> AuthError {
    match why {
        CredentialError::InvalidAccessKeyId => {
            AuthError::of(ErrorCode::InvalidAccessKeyId).with("AWSAccessKeyId", access_key)
        }
        CredentialError::InvalidToken => AuthError::of(ErrorCode::InvalidToken),
        CredentialError::ExpiredToken => AuthError::of(ErrorCode::ExpiredToken),
    }
}

#[cfg(test)]
#[path = "refusal_tests.rs"]
mod tests;
