#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use actix_web::test::TestRequest;

use super::*;

/// Verifies a request that was signed for `signed`, and arrived with these headers.
fn matches(signed: &str, headers: &[(&str, &str)], may_be_proxied: bool) -> bool {
    let request =
        headers.iter().fold(TestRequest::default(), |request, header| request.append_header(*header));
    let head = request.to_http_request();
    let request = Request::new(&head).unwrap();
    let client = ClientInfo { may_be_proxied, ..ClientInfo::default() };
    let domains = ["s3.example.com".to_owned()];
    verify(&request, &request.headers, &client, &domains, |head| match head.value("host") {
        Some(host) if host == signed.as_bytes() => Ok(()),
        _ => Err(AuthError::of(ErrorCode::SignatureDoesNotMatch)),
    })
    .is_ok()
}

#[test]
fn a_port_that_a_proxy_dropped_is_found() {
    for headers in [
        &[("host", "h:9000")][..],
        &[("host", "h"), ("x-forwarded-host", "h:9000")],
        &[("host", "h"), ("x-forwarded-host", "h:9000, inner:80"), ("x-forwarded-port", "80")],
        &[("host", "h"), ("x-forwarded-port", "9000")],
        &[("host", "h"), ("x-forwarded-host", "h"), ("x-forwarded-port", "9000")],
        &[("host", "127.0.0.1:9001"), ("x-forwarded-host", "h:9000")],
    ] {
        assert!(matches("h:9000", headers, true), "{headers:?}");
        let is_received = headers.len() == 1;
        assert_eq!(matches("h:9000", headers, false), is_received, "{headers:?}, from another address");
    }
    assert!(matches("[::1]:9000", &[("host", "[::1]"), ("x-forwarded-port", "9000")], true));
    assert!(!matches("h:9000", &[("host", "h")], true));
    assert!(!matches("h:9000", &[("host", "h"), ("x-forwarded-host", "h:9001")], true));
}

#[test]
fn a_forwarded_host_cannot_name_another_bucket() {
    let signed = "mine.s3.example.com:9000";
    assert!(matches(signed, &[("host", "mine.s3.example.com"), ("x-forwarded-host", signed)], true));
    for received in ["yours.s3.example.com", "s3.example.com", "127.0.0.1:9000"] {
        assert!(!matches(signed, &[("host", received), ("x-forwarded-host", signed)], true), "{received}");
    }
}
