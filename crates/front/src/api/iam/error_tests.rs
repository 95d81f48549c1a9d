#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::s3::xml::read::parse;

#[test]
fn clients_get_the_codes_they_know() {
    for (code, name, status) in [
        (ErrorCode::NoSuchEntity, "NoSuchEntity", 404),
        (ErrorCode::InvalidAccessKeyId, "InvalidClientTokenId", 403),
        (ErrorCode::ExpiredToken, "ExpiredToken", 403),
        (ErrorCode::AccessDenied, "AccessDenied", 403),
        (ErrorCode::InternalError, "ServiceFailure", 500),
    ] {
        let (told, document) = document(&Error::new(code), RequestId(7));
        let root = parse(&document).unwrap();
        let error = root.child("Error").unwrap();
        assert_eq!((told, error.text_of("Code")), (status, Some(name)));
        assert_eq!(error.text_of("Type"), Some(if status < 500 { "Sender" } else { "Receiver" }));
        assert_eq!(root.text_of("RequestId"), Some("0000000000000007"));
    }
}
