//! Signs outgoing requests like a client: in the headers or in the query.

use std::time::Duration;

use sha2::Digest as _;
use sha2::Sha256;

use super::ChunkSigner;
use super::RequestHead;
use super::Secret;
use super::canonical;
use super::canonical::SignedFields;
use super::canonical::ValueOrder;
use super::payload::UNSIGNED_PAYLOAD;
use super::signing_key::Scope;
use super::signing_key::SigningKey;
use super::signing_key::hex_digest;
use super::signing_key::signature_text;
use crate::base::Sha256Digest;
use crate::base::Timestamp;
use crate::s3::date;

/// Credentials that sign requests.
#[derive(Clone)]
pub struct Credentials {
    /// Access key id.
    pub access_key: String,
    /// Secret access key.
    pub secret: Secret,
    /// Region in the scope of the signature.
    pub region: String,
}

/// Part of the payload that the signature covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignedPayload {
    /// The payload is not signed.
    Unsigned,
    /// SHA-256 of the payload.
    Sha256(Sha256Digest),
    /// The payload is aws-chunked, with a signature for each chunk.
    SignedChunks {
        /// `true` if a signed trailer follows.
        trailer: bool,
    },
    /// The payload is aws-chunked with a trailer, and not signed.
    UnsignedChunks,
}

impl SignedPayload {
    /// Returns the SHA-256 of a body in memory.
    pub fn of(body: &[u8]) -> Self {
        Self::Sha256(Sha256::digest(body).into())
    }

    fn header_value(self) -> String {
        match self {
            Self::Unsigned => UNSIGNED_PAYLOAD.to_owned(),
            Self::Sha256(digest) => signature_text(&hex_digest(&digest)).to_owned(),
            Self::SignedChunks { trailer: false } => "STREAMING-AWS4-HMAC-SHA256-PAYLOAD".to_owned(),
            Self::SignedChunks { trailer: true } => "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER".to_owned(),
            Self::UnsignedChunks => "STREAMING-UNSIGNED-PAYLOAD-TRAILER".to_owned(),
        }
    }
}

/// Signature of a request head.
pub struct SignedHead {
    /// Headers to add: names in lower case, and values.
    pub headers: Vec<(&'static str, String)>,
    /// Signs the chunks of the body, if the payload has signed chunks.
    pub chunks: ChunkSigner,
}

/// Signs an S3 request in its headers. `head` contains the path and query as they will be sent, and the
/// headers to sign: `host` and all `x-amz-*` headers of the request, except those that this function adds.
///
/// The returned headers are `x-amz-date`, `x-amz-content-sha256` and `authorization`.
pub fn sign_head(
    credentials: &Credentials,
    head: &RequestHead<'_>,
    payload: SignedPayload,
    now: Timestamp,
) -> SignedHead {
    sign_for("s3", credentials, head, payload, now)
}

/// As [`sign_head`], for another service such as `iam`.
pub fn sign_for(
    service: &str,
    credentials: &Credentials,
    head: &RequestHead<'_>,
    payload: SignedPayload,
    now: Timestamp,
) -> SignedHead {
    let time = date::amz(now);
    let payload_value = payload.header_value();
    let mut headers: Vec<(&str, &[u8])> = head.headers.to_vec();
    headers.push(("x-amz-date", time.as_bytes()));
    headers.push(("x-amz-content-sha256", payload_value.as_bytes()));
    let names = sorted_names(&headers);
    let scope = scope(credentials, &time, service);
    let key = SigningKey::derive(&credentials.secret, &scope);
    let head = RequestHead { headers: &headers, ..*head };
    let signed_fields = SignedFields {
        headers: &names,
        payload: &payload_value,
        accept_encoding: None,
        value_order: ValueOrder::Sorted,
    };
    let request = canonical::request(&head, &signed_fields);
    let signature = key.sign(&canonical::string_to_sign(&time, &scope.text(), &request));
    let authorization = format!(
        "{} Credential={}/{}, SignedHeaders={}, Signature={}",
        canonical::ALGORITHM,
        credentials.access_key,
        scope.text(),
        names.join(";"),
        signature_text(&signature)
    );
    let chunks = ChunkSigner::new(key.into(), &time, &scope.text(), signature);
    let headers =
        vec![("x-amz-date", time), ("x-amz-content-sha256", payload_value), ("authorization", authorization)];
    SignedHead { headers, chunks }
}

/// Signs a request in its query. Returns the complete query to send. `head` is as for [`sign_head`].
/// `expires` is rounded down to seconds, and is at most seven days.
pub fn presign(
    credentials: &Credentials,
    head: &RequestHead<'_>,
    expires: Duration,
    now: Timestamp,
) -> String {
    let time = date::amz(now);
    let scope = scope(credentials, &time, "s3");
    let names = sorted_names(head.headers);
    let mut query = head.query.to_owned();
    for (name, value) in [
        ("X-Amz-Algorithm", canonical::ALGORITHM),
        ("X-Amz-Credential", &format!("{}/{}", credentials.access_key, scope.text())),
        ("X-Amz-Date", &time),
        ("X-Amz-Expires", &expires.as_secs().to_string()),
        ("X-Amz-SignedHeaders", &names.join(";")),
    ] {
        push_parameter(&mut query, name, value);
    }
    let head = RequestHead { query: &query, ..*head };
    let signed_fields = SignedFields {
        headers: &names,
        payload: UNSIGNED_PAYLOAD,
        accept_encoding: None,
        value_order: ValueOrder::Sorted,
    };
    let request = canonical::request(&head, &signed_fields);
    let key = SigningKey::derive(&credentials.secret, &scope);
    let signature = key.sign(&canonical::string_to_sign(&time, &scope.text(), &request));
    push_parameter(&mut query, "X-Amz-Signature", signature_text(&signature));
    query
}

fn scope<'a>(credentials: &'a Credentials, time: &'a str, service: &'a str) -> Scope<'a> {
    Scope { date: time.get(..8).unwrap_or_default(), region: &credentials.region, service }
}

fn sorted_names<'a>(headers: &[(&'a str, &[u8])]) -> Vec<&'a str> {
    let mut names: Vec<&str> = headers.iter().map(|(name, _)| *name).collect();
    names.sort_unstable();
    names.dedup();
    names
}

fn push_parameter(query: &mut String, name: &str, value: &str) {
    if !query.is_empty() {
        query.push('&');
    }
    query.push_str(name);
    query.push('=');
    query.push_str(&encoded(value));
}

/// Percent-encodes every byte except letters, digits, `-`, `.`, `_` and `~`, for a name or value in a query.
/// The segments of a path must be encoded one by one.
pub fn encoded(text: &str) -> String {
    let mut out = Vec::with_capacity(text.len() + 16);
    text.bytes().for_each(|byte| canonical::push_encoded(byte, &mut out));
    // The encoded text is always ASCII.
    String::from_utf8(out).unwrap_or_default()
}

#[cfg(test)]
#[path = "sign_tests.rs"]
mod tests;
