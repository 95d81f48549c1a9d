//! Access key id and session token of a request. They are needed to look up the secret key before the
//! signature can be verified.

use std::borrow::Cow;

use super::FormFields;
use super::RequestHead;
use super::credential::Authorization;
use super::presigned::Parameters;
use super::version2;

/// Access key id and session token as the request contains them. They are not verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnverifiedCredentials<'a> {
    /// Access key id.
    pub access_key: Cow<'a, str>,
    /// `x-amz-security-token`.
    pub token: Option<Cow<'a, str>>,
}

impl<'a> UnverifiedCredentials<'a> {
    /// Reads the credentials from the head of a request. Returns `None` if the request is not signed, or if
    /// its signature is malformed and will be rejected.
    pub fn of(head: &RequestHead<'a>) -> Option<Self> {
        if let Some(signed) = version2::SignatureV2::of(head) {
            let token = signed.token().map(Cow::Owned);
            return Some(Self::new(Cow::Owned(signed.access_key), token));
        }
        let in_header = head.value("x-amz-security-token").and_then(|token| std::str::from_utf8(token).ok());
        let authorization = head.value("authorization").and_then(|value| std::str::from_utf8(value).ok());
        if let Some(value) = authorization.map(str::trim).filter(|value| !value.is_empty()) {
            let credential = match credential_in(value) {
                Some(credential) => credential,
                None => Authorization::parse(value).ok()?.credential,
            };
            let access_key = access_key_of(credential)?;
            return Some(Self::new(Cow::Borrowed(access_key), in_header.map(Cow::Borrowed)));
        }
        let query = Parameters::parse(head.query).ok()?;
        let credential = query.credential?;
        let access_key = access_key_of(&credential)?.to_owned();
        Some(Self::new(Cow::Owned(access_key), query.security_token.or(in_header.map(Cow::Borrowed))))
    }

    /// Reads the credentials from the fields of a form.
    pub fn of_form(form: &FormFields<'a>) -> Option<Self> {
        let access_key = match form.get("x-amz-credential") {
            Some(credential) => access_key_of(credential)?,
            None => form.get("awsaccesskeyid")?,
        };
        Some(Self::new(Cow::Borrowed(access_key), form.get("x-amz-security-token").map(Cow::Borrowed)))
    }

    fn new(access_key: Cow<'a, str>, token: Option<Cow<'a, str>>) -> Self {
        Self { access_key, token: token.filter(|token| !token.is_empty()) }
    }
}

/// Returns the credential in an `Authorization` header of version 4 that has the usual form. The verification parses the complete
/// header, and refuses it if another part is malformed.
fn credential_in(value: &str) -> Option<&str> {
    let rest = value.strip_prefix("AWS4-HMAC-SHA256 Credential=")?;
    Some(rest[..memchr::memchr(b',', rest.as_bytes())?].trim_ascii())
}

/// Returns the access key id of a credential. It can contain slashes; the other fields cannot.
fn access_key_of(credential: &str) -> Option<&str> {
    let (end, _) = credential.bytes().enumerate().rev().filter(|(_, byte)| *byte == b'/').nth(3)?;
    Some(&credential[..end])
}

/// An access key cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CredentialError {
    /// The access key does not exist or is disabled.
    InvalidAccessKeyId,
    /// The session token does not belong to the access key, or was not issued by this deployment.
    InvalidToken,
    /// The session token has expired.
    ExpiredToken,
}

#[cfg(test)]
#[path = "unverified_credentials_tests.rs"]
mod tests;
