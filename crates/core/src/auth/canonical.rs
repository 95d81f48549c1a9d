//! The canonical request and the string to sign
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html#canonical-request>).
//!
//! The path is not normalized: each byte is decoded once and encoded again by the rules of S3, so `//`, `.`,
//! `..` and `%2F` stay unchanged. In the query, S3 reads `+` as a space, which is signed as `%20`. In the
//! path it is a plus sign.

use sha2::Digest as _;
use sha2::Sha256;

use super::RequestHead;
use super::signing_key::hex_digest;

/// The only supported algorithm.
pub(super) const ALGORITHM: &str = "AWS4-HMAC-SHA256";

/// Query parameter with the signature. It cannot be part of what is signed.
const SIGNATURE_PARAMETER: &[u8] = b"x-amz-signature";

const UPPER_HEX: &[u8; 16] = b"0123456789ABCDEF";

/// Returns whether S3 leaves a byte unencoded: letters, digits, `-`, `.`, `_` and `~`.
const fn is_unreserved(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.' | b'_' | b'~')
}

/// [`is_unreserved`] for every byte. Most bytes of a request are copied after a look-up in this table.
const UNRESERVED: [bool; 256] = {
    let mut table = [false; 256];
    let mut byte = 0;
    while byte < 256 {
        table[byte] = is_unreserved(byte as u8);
        byte += 1;
    }
    table
};

/// Appends `byte`, percent-encoded unless it is unreserved.
pub(super) fn push_encoded(byte: u8, out: &mut Vec<u8>) {
    if UNRESERVED[usize::from(byte)] {
        out.push(byte);
    } else {
        out.extend_from_slice(&[b'%', UPPER_HEX[usize::from(byte >> 4)], UPPER_HEX[usize::from(byte & 15)]]);
    }
}

/// Part of the URI. It determines the meaning of `/` and `+`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum UriPart {
    /// A path: slashes separate segments and are not encoded.
    Path,
    /// A name or value in the query: a plus is a space.
    QueryParameter,
}

/// Decodes `raw` once and appends it with normalized encoding. A `%` without two hexadecimal digits is a
/// literal percent sign.
fn push_reencoded(raw: &[u8], part: UriPart, out: &mut Vec<u8>) {
    let is_literal = |byte: u8| UNRESERVED[usize::from(byte)] || (byte == b'/' && part == UriPart::Path);
    let mut rest = raw;
    loop {
        let run = rest.iter().position(|byte| !is_literal(*byte)).unwrap_or(rest.len());
        out.extend_from_slice(&rest[..run]);
        let Some((&byte, after)) = rest[run..].split_first() else { return };
        rest = after;
        match byte {
            b'%' => match after.get(..2).and_then(hex_pair) {
                Some(decoded) => {
                    push_encoded(decoded, out);
                    rest = &after[2..];
                }
                None => push_encoded(b'%', out),
            },
            b'+' if part == UriPart::QueryParameter => push_encoded(b' ', out),
            _ => push_encoded(byte, out),
        }
    }
}

fn hex_pair(digits: &[u8]) -> Option<u8> {
    let value = |digit: u8| char::from(digit).to_digit(16);
    let (high, low) = (value(*digits.first()?)?, value(*digits.get(1)?)?);
    u8::try_from(high * 16 + low).ok()
}

/// Order of parameters with the same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ValueOrder {
    /// Sorted, as AWS documents it.
    Sorted,
    /// As they were sent. SDKs of MinIO sign them like this.
    Sent,
}

/// Returns the names and values in a query, still encoded. memchr needs a fraction of the instructions of `split`.
pub(super) fn raw_parameters(query: &str) -> impl Iterator<Item = (&str, &str)> {
    let ends = memchr::memchr_iter(b'&', query.as_bytes()).chain([query.len()]);
    let parameters = ends.scan(0, |start, end| Some(&query[std::mem::replace(start, end + 1)..end]));
    parameters.filter(|text| !text.is_empty()).map(|text| {
        memchr::memchr(b'=', text.as_bytes()).map_or((text, ""), |at| (&text[..at], &text[at + 1..]))
    })
}

/// Appends the query parameters with normalized encoding, sorted by name and value. The signature is left
/// out.
pub(super) fn push_query(raw: &str, order: ValueOrder, out: &mut Vec<u8>) {
    if raw.is_empty() {
        return;
    }
    let mut text = Vec::with_capacity(raw.len() + 16);
    // Start, equals sign and end of each parameter in `text`.
    let mut spans: Vec<(usize, usize, usize)> = Vec::new();
    for (name, value) in raw_parameters(raw) {
        let begin = text.len();
        push_reencoded(name.as_bytes(), UriPart::QueryParameter, &mut text);
        if text[begin..].eq_ignore_ascii_case(SIGNATURE_PARAMETER) {
            text.truncate(begin);
            continue;
        }
        let equals = text.len();
        text.push(b'=');
        push_reencoded(value.as_bytes(), UriPart::QueryParameter, &mut text);
        spans.push((begin, equals, text.len()));
    }
    match order {
        ValueOrder::Sorted => {
            spans.sort_unstable_by_key(|&(begin, equals, end)| (&text[begin..equals], &text[equals..end]));
        }
        ValueOrder::Sent => spans.sort_by_key(|&(begin, equals, _)| &text[begin..equals]),
    }
    for (index, &(begin, _, end)) in spans.iter().enumerate() {
        if index > 0 {
            out.push(b'&');
        }
        out.extend_from_slice(&text[begin..end]);
    }
}

/// Appends a header value. White space at the ends is removed, and white space between words becomes one
/// space.
fn push_value(value: &[u8], out: &mut Vec<u8>) {
    let words = value.split(|byte| matches!(byte, b' ' | b'\t')).filter(|word| !word.is_empty());
    for (index, word) in words.enumerate() {
        if index > 0 {
            out.push(b' ');
        }
        out.extend_from_slice(word);
    }
}

/// Headers and payload that a signature covers, in addition to method, path and query.
#[derive(Clone, Copy)]
pub(super) struct SignedFields<'a> {
    /// Names of the signed headers, in lower case and sorted.
    pub headers: &'a [&'a str],
    /// Last line of the canonical request: the SHA-256 of the payload, or a constant such as
    /// `UNSIGNED-PAYLOAD`.
    pub payload: &'a str,
    /// Replaces the received value of `accept-encoding`.
    pub accept_encoding: Option<&'a str>,
    /// Order of parameters with the same name.
    pub value_order: ValueOrder,
}

/// Returns the canonical request.
pub(super) fn request(head: &RequestHead<'_>, signed_fields: &SignedFields<'_>) -> Vec<u8> {
    let mut out = Vec::with_capacity(1024);
    out.extend_from_slice(head.method.as_bytes());
    out.push(b'\n');
    push_reencoded(head.path.as_bytes(), UriPart::Path, &mut out);
    out.push(b'\n');
    push_query(head.query, signed_fields.value_order, &mut out);
    out.push(b'\n');
    for name in signed_fields.headers {
        // Proxies may remove empty headers, so other missing headers count as empty. `x-amz-*` headers have
        // an effect even when they are empty, so a missing header differs from an empty one.
        if name.starts_with("x-amz-") && head.value(name).is_none() {
            continue;
        }
        out.extend_from_slice(name.as_bytes());
        out.push(b':');
        match signed_fields.accept_encoding {
            Some(value) if *name == "accept-encoding" => out.extend_from_slice(value.as_bytes()),
            _ => push_values(head, name, &mut out),
        }
        out.push(b'\n');
    }
    out.push(b'\n');
    for (index, name) in signed_fields.headers.iter().enumerate() {
        if index > 0 {
            out.push(b';');
        }
        out.extend_from_slice(name.as_bytes());
    }
    out.push(b'\n');
    out.extend_from_slice(signed_fields.payload.as_bytes());
    out
}

/// Appends the values of a header, separated by commas if there are several.
fn push_values(head: &RequestHead<'_>, name: &str, out: &mut Vec<u8>) {
    for (index, value) in head.values(name).enumerate() {
        if index > 0 {
            out.push(b',');
        }
        push_value(value, out);
    }
}

/// Returns the string to sign for a canonical request. `time` has the format of `x-amz-date`.
pub(super) fn string_to_sign(time: &str, scope: &str, request: &[u8]) -> Vec<u8> {
    let hash = hex_digest(&Sha256::digest(request).into());
    let mut out = Vec::with_capacity(192);
    for line in [ALGORITHM, time, scope] {
        out.extend_from_slice(line.as_bytes());
        out.push(b'\n');
    }
    out.extend_from_slice(&hash);
    out
}

#[cfg(test)]
#[path = "canonical_tests.rs"]
mod tests;
