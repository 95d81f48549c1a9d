//! Signature Version 2, for clients that do not support version 4
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/RESTAuthentication.html>). It is based on SHA-1 and covers
//! neither the body nor all query parameters. By default, only presigned URLs and forms can have it, because boto3,
//! aws-cli 1 and s3cmd still create them so.
//!
//! As with version 4, a request is rejected if it contains unsigned parameters or headers that could change
//! its meaning.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use hmac::Hmac;
use hmac::KeyInit as _;
use hmac::Mac as _;
use percent_encoding::percent_decode_str;
use sha1::Sha1;
use subtle::ConstantTimeEq as _;

use super::AuthError;
use super::CredentialProvider;
use super::PayloadVerification;
use super::RequestHead;
use super::ResolvedCredentials;
use super::Secret;
use super::canonical::raw_parameters;
use super::credential::AuthType;
use super::credential::check_skew;
use super::payload::ContentSha256;
use super::refusal;
use super::verifier::content_sha256_header;
use super::verifier::date_header;
use super::verifier::find_credentials;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
use crate::base::Version2Requests;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::replication::ORIGINAL_HEADER;

/// Prefix of an `Authorization` header of version 2.
const AUTHORIZATION_SCHEME: &str = "AWS ";

/// Query parameters that the signature covers.
const SIGNED_PARAMETERS: [&str; 38] = [
    "accelerate",
    "acl",
    "analytics",
    "cors",
    "defaultObjectAcl",
    "delete",
    "encryption",
    "inventory",
    "legal-hold",
    "lifecycle",
    "location",
    "logging",
    "metrics",
    "notification",
    "object-lock",
    "partNumber",
    "policy",
    "replication",
    "requestPayment",
    "response-cache-control",
    "response-content-disposition",
    "response-content-encoding",
    "response-content-language",
    "response-content-type",
    "response-expires",
    "restore",
    "retention",
    "select",
    "select-type",
    "storageClass",
    "tagging",
    "torrent",
    "uploadId",
    "uploads",
    "versionId",
    "versioning",
    "versions",
    "website",
];

/// Query parameters that the signature does not cover. They only select which part of a result is returned.
const UNSIGNED_PARAMETERS: [&str; 22] = [
    "AWSAccessKeyId",
    "Expires",
    "Signature",
    "content-md5",
    "content-type",
    "continuation-token",
    "delimiter",
    "encoding-type",
    "fetch-owner",
    "key-marker",
    "list-type",
    "marker",
    "max-keys",
    "max-parts",
    "max-uploads",
    "part-number-marker",
    "prefix",
    "start-after",
    "upload-id-marker",
    "version-id-marker",
    "x-id",
    "allow-unordered",
];

/// A signature of version 2 as the request contains it. It is not verified yet.
pub(super) struct SignatureV2<'a> {
    pub(super) access_key: String,
    signature: String,
    /// `Expires` of a signed URL: end of its validity in seconds since 1970.
    expires: Option<String>,
    head: RequestHead<'a>,
}

impl<'a> SignatureV2<'a> {
    /// Reads the signature from the headers or the query. Returns `None` if the request has no signature of
    /// version 2.
    pub(super) fn of(head: &RequestHead<'a>) -> Option<Self> {
        let header = head.value("authorization").and_then(|value| std::str::from_utf8(value).ok());
        if let Some(rest) = header.and_then(|value| value.trim().strip_prefix(AUTHORIZATION_SCHEME)) {
            let (access_key, signature) = rest.trim().rsplit_once(':').unwrap_or((rest.trim(), ""));
            let (access_key, signature) = (access_key.to_owned(), signature.to_owned());
            return Some(Self { access_key, signature, expires: None, head: *head });
        }
        if header.is_some() {
            return None;
        }
        let find = |name| parameter(head.query, name);
        let (access_key, signature) = (find("AWSAccessKeyId"), find("Signature"));
        if access_key.is_none() && signature.is_none() {
            return None;
        }
        let expires = Some(find("Expires").unwrap_or_default());
        Some(Self {
            access_key: access_key.unwrap_or_default(),
            signature: signature.unwrap_or_default(),
            expires,
            head: *head,
        })
    }

    /// Returns whether this kind of request may have a signature of version 2.
    pub(super) fn is_accepted(&self, accepted: Version2Requests) -> bool {
        match accepted {
            Version2Requests::None => false,
            Version2Requests::PresignedUrls => self.expires.is_some(),
            Version2Requests::All => true,
        }
    }

    /// Returns the session token of the request.
    pub(super) fn token(&self) -> Option<String> {
        let is_token = |(name, _): &(&str, String)| *name == SECURITY_TOKEN;
        let in_header =
            self.head.value(SECURITY_TOKEN).map(|token| String::from_utf8_lossy(token).into_owned());
        in_header.or_else(|| parameters(self.head.query).find(is_token).map(|(_, token)| token))
    }

    /// Verifies the signature. Returns the credentials, and how the body must be verified.
    ///
    /// # Errors
    /// As for [`super::Verifier::authenticate`].
    pub(super) fn verify(
        &self,
        provider: &dyn CredentialProvider,
        domains: &[String],
        now: Timestamp,
    ) -> Result<(ResolvedCredentials, PayloadVerification, SignatureInfo), AuthError> {
        if let Some((name, _)) = parameters(self.head.query).find(|(name, _)| !is_known(name)) {
            return Err(refusal::headers_not_signed(&[name]));
        }
        // This version signs no other headers than those of AWS.
        if self.head.value(ORIGINAL_HEADER).is_some() {
            return Err(refusal::headers_not_signed(&[ORIGINAL_HEADER]));
        }
        let at = self.check_time(now)?;
        let resolved = find_credentials(provider, &self.access_key, self.token().as_deref())?;
        let message = self.string_to_sign(domains, self.head.path);
        // Some clients sign `/bucket/` for `/bucket`. Both name the same bucket. If the host names it, they are two keys.
        let host = self.head.value("host").and_then(|host| std::str::from_utf8(host).ok());
        let is_bucket = !self.head.path.trim_start_matches('/').contains('/')
            && host.and_then(|host| bucket_of(host, domains)).is_none();
        let with_slash = || is_bucket.then(|| self.string_to_sign(domains, &format!("{}/", self.head.path)));
        let is_signed = |message: &[u8]| is_signature_valid(&resolved.secret, message, &self.signature);
        if !is_signed(&message) && !with_slash().is_some_and(|message| is_signed(&message)) {
            return Err(refusal::signature_mismatch(&self.access_key, &self.signature, &message, &[]));
        }
        let content_sha256 = content_sha256_header(&self.head)?.map(ContentSha256::parse).transpose()?;
        let auth_type = if self.expires.is_some() { AuthType::Query } else { AuthType::Header };
        let payload = content_sha256.unwrap_or(ContentSha256::Unsigned).anonymous()?;
        Ok((resolved, payload, SignatureInfo::version2(auth_type.as_str(), at)))
    }

    /// Checks the date or the expiry. Returns the time of the signature; 1970 for signed URLs, which do not
    /// contain it.
    fn check_time(&self, now: Timestamp) -> Result<Timestamp, AuthError> {
        let Some(expires) = &self.expires else {
            let given = date_header(&self.head)?;
            let at =
                date::parse_http(given).or_else(|| date::parse_amz(given)).ok_or_else(refusal::no_date)?;
            return check_skew(at, given, now).map(|()| at);
        };
        let invalid = || {
            AuthError::new(ErrorCode::AccessDenied, "Invalid date (should be seconds since epoch)")
                .with("Expires", expires.as_str())
        };
        let end = Timestamp::from_secs(expires.parse().map_err(|_| invalid())?);
        match now <= end {
            true => Ok(Timestamp::from_secs(0)),
            false => Err(AuthError::new(ErrorCode::AccessDenied, "Request has expired")
                .with("Expires", date::iso(end))
                .with("ServerTime", date::iso(now))),
        }
    }

    fn string_to_sign(&self, domains: &[String], path: &str) -> Vec<u8> {
        let head = &self.head;
        // Some clients repeat the signed values of these headers in the URL. Only the headers count, because
        // only they have an effect.
        let plain = |name| head.value(name).unwrap_or_default();
        let date = match &self.expires {
            Some(expires) => expires.as_bytes(),
            None if head.value("x-amz-date").is_some() => b"",
            None => plain("date"),
        };
        let mut message = Vec::with_capacity(256);
        for line in [head.method.as_bytes(), plain("content-md5"), plain("content-type"), date] {
            message.extend_from_slice(line);
            message.push(b'\n');
        }
        self.add_headers(&mut message);
        let host = head.value("host").and_then(|host| std::str::from_utf8(host).ok());
        if let Some(bucket) = host.and_then(|host| bucket_of(host, domains)) {
            message.push(b'/');
            message.extend_from_slice(bucket.as_bytes());
        }
        message.extend_from_slice(path.as_bytes());
        self.add_parameters(&mut message);
        message
    }

    /// Adds the `x-amz-*` headers, sorted by name. In signed URLs, parameters with such names count as
    /// headers. A value that is sent in both places counts once.
    fn add_headers(&self, message: &mut Vec<u8>) {
        let is_header = |name: &str, value: &str| {
            self.head.value(name).is_some_and(|sent| sent.trim_ascii() == value.as_bytes())
        };
        let in_query = parameters(self.head.query)
            .filter(|(name, value)| name.starts_with(AMZ_PREFIX) && !is_header(name, value));
        let mut headers: Vec<(&str, Vec<u8>)> =
            in_query.map(|(name, value)| (name, value.into_bytes())).collect();
        let of_head = self.head.headers.iter().filter(|(name, _)| name.starts_with(AMZ_PREFIX));
        headers.extend(of_head.map(|(name, value)| (*name, value.trim_ascii().to_vec())));
        headers.sort_by_key(|(name, _)| *name);
        let mut before = "";
        for (name, value) in headers {
            if name == before {
                message.pop();
                message.push(b',');
            } else {
                message.extend_from_slice(name.as_bytes());
                message.push(b':');
            }
            message.extend_from_slice(&value);
            message.push(b'\n');
            before = name;
        }
    }

    fn add_parameters(&self, message: &mut Vec<u8>) {
        let has_value = |name: &str| {
            self.head
                .query
                .split('&')
                .any(|parameter| parameter.strip_prefix(name).is_some_and(|rest| rest.starts_with('=')))
        };
        let mut signed: Vec<(&str, String)> =
            parameters(self.head.query).filter(|(name, _)| SIGNED_PARAMETERS.contains(name)).collect();
        signed.sort_unstable();
        for (number, (name, value)) in signed.into_iter().enumerate() {
            message.push(if number == 0 { b'?' } else { b'&' });
            message.extend_from_slice(name.as_bytes());
            if !value.is_empty() || name.starts_with("response-") && has_value(name) {
                message.push(b'=');
                message.extend_from_slice(value.as_bytes());
            }
        }
    }
}

const AMZ_PREFIX: &str = "x-amz-";
const SECURITY_TOKEN: &str = "x-amz-security-token";

fn is_known(name: &str) -> bool {
    name.is_empty()
        || name.starts_with(AMZ_PREFIX)
        || SIGNED_PARAMETERS.contains(&name)
        || UNSIGNED_PARAMETERS.contains(&name)
}

/// Returns the parameters with their raw names and decoded values.
fn parameters(query: &str) -> impl Iterator<Item = (&str, String)> {
    raw_parameters(query).map(|(name, value)| (name, decoded(value)))
}

/// Returns the decoded value of one parameter. Every request is searched, so nothing else is decoded.
fn parameter(query: &str, name: &str) -> Option<String> {
    raw_parameters(query).find(|(given, _)| *given == name).map(|(_, value)| decoded(value))
}

fn decoded(value: &str) -> String {
    percent_decode_str(&value.replace('+', " ")).decode_utf8_lossy().into_owned()
}

/// Returns whether this is the signature of a message.
pub(super) fn is_signature_valid(secret: &Secret, message: &[u8], signature: &str) -> bool {
    // HMAC accepts keys of any length, so this never fails.
    let Ok(mut hmac) = Hmac::<Sha1>::new_from_slice(secret.expose().as_bytes()) else { return false };
    hmac.update(message);
    BASE64.encode(hmac.finalize().into_bytes()).as_bytes().ct_eq(signature.as_bytes()).into()
}

#[cfg(test)]
#[path = "version2_tests.rs"]
mod tests;
