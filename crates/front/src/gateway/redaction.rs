//! Removes secrets from the headers and the query of a request, for the live trace. Pure.
//!
//! The lists name the values that can be shown. So a header or parameter that nobody has thought of stays hidden.

use std::collections::BTreeMap;

/// Text in place of a value. MinIO uses the same.
pub(crate) const HIDDEN: &str = "*REDACTED*";

/// Maximum number of headers, and of characters of a header's name or value.
const HEADERS_MAX: usize = 64;
const HEADER_CHARS_MAX: usize = 512;

/// Maximum number of characters of a path or a query. The longest key fits if all its bytes are encoded.
const URL_CHARS_MAX: usize = 4096;

/// Headers whose values are shown. A name that ends with a hyphen stands for all that begin with it.
const SHOWN_HEADERS: [&str; 26] = [
    "accept",
    "accept-",
    "access-control-",
    "amz-sdk-",
    "cache-control",
    "connection",
    "content-",
    "date",
    "etag",
    "expect",
    "expires",
    "host",
    "if-",
    "last-modified",
    "origin",
    "range",
    "retry-after",
    "server",
    "transfer-encoding",
    "user-agent",
    "vary",
    "x-amz-",
    "x-forwarded-for",
    "x-forwarded-host",
    "x-forwarded-proto",
    "x-minio-",
];

/// Headers with these words are hidden all the same: tokens, keys of SSE-C, and URLs, which can have signatures.
const SECRET_WORDS: [&str; 11] = [
    "auth",
    "credential",
    "customer-key",
    "encryption-context",
    "location",
    "mfa",
    "password",
    "secret",
    "signature",
    "token",
    "url",
];

/// Parameters whose values are shown, in lower case.
const SHOWN_PARAMETERS: [&str; 29] = [
    "action",
    "bucket",
    "continuation-token",
    "delimiter",
    "encoding-type",
    "events",
    "expires",
    "fetch-owner",
    "id",
    "key-marker",
    "list-type",
    "marker",
    "max-buckets",
    "max-keys",
    "max-parts",
    "max-uploads",
    "metadata",
    "part-number-marker",
    "partnumber",
    "ping",
    "prefix",
    "start-after",
    "suffix",
    "uploadid",
    "version-id-marker",
    "versionid",
    "x-amz-date",
    "x-amz-expires",
    "x-id",
];

fn cut(text: &str, chars: usize) -> String {
    match text.char_indices().nth(chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Returns a path or a query with a bounded length. A presigned URL that was encoded once too often has its signature in the path or in
/// the value of another parameter, so the text also ends there.
pub(super) fn bounded(text: &str) -> String {
    let lower = text.to_ascii_lowercase();
    let encoded = ["signature%3d", "signature%253d", "security-token%3d", "security-token%253d"];
    match encoded.iter().filter_map(|start| Some(lower.find(start)? + start.len())).min() {
        Some(end) => cut(&text[..end], URL_CHARS_MAX) + HIDDEN,
        None => cut(text, URL_CHARS_MAX),
    }
}

/// Returns headers without secrets. Their names must be in lower case.
pub(super) fn headers<'a>(headers: impl Iterator<Item = (&'a str, &'a [u8])>) -> BTreeMap<String, String> {
    let mut shown = BTreeMap::<String, String>::new();
    for (name, value) in headers.take(HEADERS_MAX) {
        let matches = |known: &&str| name == *known || (known.ends_with('-') && name.starts_with(known));
        let is_shown =
            SHOWN_HEADERS.iter().any(matches) && !SECRET_WORDS.iter().any(|word| name.contains(word));
        let value = match is_shown {
            true => cut(&String::from_utf8_lossy(value), HEADER_CHARS_MAX),
            false => HIDDEN.to_owned(),
        };
        let all = shown.entry(cut(name, HEADER_CHARS_MAX)).or_default();
        let separator = if all.is_empty() { "" } else { "," };
        all.extend([separator, value.as_str()]);
    }
    shown
}

/// Returns a query without secrets.
pub(super) fn query(query: &str) -> String {
    let parameter = |text: &str| match text.split_once('=') {
        Some((name, value))
            if !value.is_empty()
                && !SHOWN_PARAMETERS.iter().any(|known| known.eq_ignore_ascii_case(name)) =>
        {
            format!("{name}={HIDDEN}")
        }
        _ => text.to_owned(),
    };
    bounded(&query.split('&').map(parameter).collect::<Vec<_>>().join("&"))
}

#[cfg(test)]
#[path = "redaction_tests.rs"]
mod tests;
