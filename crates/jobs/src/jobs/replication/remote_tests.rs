#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::base::VersionId;

fn refusal(status: u16, code: &str) -> CopyError {
    let body = format!("<Error><Code>{code}</Code><Message>text</Message></Error>").into();
    ClientError::from(ErrorReply::new(BufferedResponse { status, headers: Vec::new(), body })).into()
}

/// A refusal of one object must not stop the others, and a failure of the target must not mark objects as failed.
#[test]
fn answers_about_an_object_differ_from_those_about_the_target() {
    for (status, code) in
        [(403, "AccessDenied"), (400, "InvalidTag"), (501, "NotImplemented"), (409, "Conflict")]
    {
        assert!(matches!(refusal(status, code), CopyError::Refused(_)), "{status} {code}");
    }
    for (status, code) in
        [(503, "SlowDown"), (403, "InvalidAccessKeyId"), (404, "NoSuchBucket"), (500, ""), (429, "")]
    {
        assert!(matches!(refusal(status, code), CopyError::Unavailable(_)), "{status} {code}");
    }
    let CopyError::Refused(reason) = refusal(403, "AccessDenied") else { panic!() };
    assert_eq!(reason, "the server returned 403 AccessDenied text");
}

#[test]
fn originals_survive_their_header() {
    let etag = "07070707070707070707070707070707-5".parse().ok();
    for version in [VersionId::new(7, 8), VersionId::new(7, 8).to_null(), VersionId::NULL] {
        for etag in [None, etag] {
            let original = Original { version, modified: Timestamp::from_millis(9), etag, is_import: false };
            assert_eq!(original.to_string().parse(), Ok(original));
        }
    }
    for text in ["", "1", "1 2", "x 2 -", "1 2 - 4", "1 -2 -", "1 2 etag"] {
        assert!(text.parse::<Original>().is_err(), "{text}");
    }
}

#[test]
fn a_listing_begins_before_a_key_that_minio_refuses() {
    let long = format!("a/{}", "b".repeat(256));
    for (key, marker) in [
        ("a/b", "a/b"),
        ("a/b/", "a/b/"),
        ("a/b/../c", "a/b"),
        ("a//b", "a"),
        ("/a", ""),
        ("a/.", "a"),
        (&long, "a"),
    ] {
        assert_eq!(acceptable_marker(key), marker);
    }
}
