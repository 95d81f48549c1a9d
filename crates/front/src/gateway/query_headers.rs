//! Headers in the query. Presigners move headers there, because a URL cannot have any
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-query-string-auth.html>). Operations read them like the others, so
//! none can be dropped.

use super::query::Query;
use crate::s3::error::Error;

/// Parameters that belong to the signature. Every other one that begins with `x-amz-` is a header.
const SIGNING: [&str; 7] = [
    "x-amz-algorithm",
    "x-amz-credential",
    "x-amz-date",
    "x-amz-expires",
    "x-amz-security-token",
    "x-amz-signature",
    "x-amz-signedheaders",
];

/// Standard headers that restrict a request. The holder of a URL must not replace them.
const RESTRICTIONS: [&str; 7] = [
    "content-md5",
    "if-match",
    "if-modified-since",
    "if-none-match",
    "if-range",
    "if-unmodified-since",
    "range",
];

/// Standard headers that describe an object. Clients send them beside the query, and then the header counts.
const DESCRIPTIONS: [&str; 6] = [
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-type",
    "expires",
];

/// Returns the parameters that stand for headers, with their names in lower case. `headers` are those that were sent.
///
/// # Errors
/// A restriction has different values in the query and in a header.
pub(super) fn hoisted(
    method: &str,
    query: &Query<'_>,
    headers: &[(&str, &[u8])],
) -> Result<Vec<(String, String)>, Error> {
    let header = |name: &str| headers.iter().find(|(other, _)| *other == name).map(|(_, value)| *value);
    let is_version2 = query.peek("Signature").is_some();
    let is_version4 = query.names().any(|name| name.eq_ignore_ascii_case("x-amz-signature"));
    let has_headers = match header("authorization") {
        // A signature of version 2 in this header does not cover the query.
        Some(value) => value.starts_with(b"AWS4-"),
        // Browsers and caches add parameters of their own to anonymous reads.
        None => is_version2 || is_version4 || !matches!(method, "GET" | "HEAD" | "OPTIONS"),
    };
    let mut hoisted = Vec::new();
    for (name, value) in query.parameters().filter(|(name, _)| has_headers && is_header(name, is_version2)) {
        let name = name.to_ascii_lowercase();
        match header(&name) {
            // Only version 4 verifies a digest in the query. A policy must not rely on any other.
            _ if name == "x-amz-content-sha256" && (is_version2 || !is_version4) => {}
            Some(sent)
                if sent.trim_ascii() == value.trim_ascii().as_bytes()
                    || DESCRIPTIONS.contains(&name.as_str()) => {}
            Some(_) if RESTRICTIONS.contains(&name.as_str()) => {
                return Err(Error::invalid_argument(
                    &name,
                    value,
                    "The header and the query parameter with this name differ",
                ));
            }
            _ => hoisted.push((name, value.to_owned())),
        }
    }
    Ok(hoisted)
}

/// Returns whether a parameter stands for a header. In a signature of version 2, `Expires` is its own expiry date, and the other
/// descriptions are not covered.
fn is_header(name: &str, is_version2: bool) -> bool {
    let is_in = |names: &[&str]| names.iter().any(|other| other.eq_ignore_ascii_case(name));
    match name.get(..6).is_some_and(|start| start.eq_ignore_ascii_case("x-amz-")) {
        true => !is_in(&SIGNING),
        false => is_in(&RESTRICTIONS) || !is_version2 && is_in(&DESCRIPTIONS),
    }
}
