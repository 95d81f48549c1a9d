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

#[test]
fn a_host_can_be_signed_in_another_spelling() {
    for (signed, received, expected) in [
        ("nas01:9000", "NAS01:9000", true),
        ("h.svc.:9000", "h.svc:9000", true),
        ("h.svc:9000", "h.svc.:9000", true),
        ("h.svc.", "h.svc", true),
        ("h", "h:9000", true),
        ("NAS01", "NAS01:9000", true),
        ("[::1]", "[::1]:9000", true),
        ("h:443", "h", true),
        ("mine.s3.example.com", "Mine.s3.example.com.:9000", true),
        ("h:9001", "h:9000", false),
        ("other", "h:9000", false),
        ("mine.s3.example.com", "yours.s3.example.com:9000", false),
    ] {
        assert_eq!(matches(signed, &[("host", received)], false), expected, "{signed} as {received}");
    }
}

#[test]
fn a_prefix_is_tried_only_if_it_cannot_move_a_signature_to_another_object() {
    let send = |signed: &str, (host, prefix, path): (&str, &str, &str)| {
        let request = TestRequest::default().uri(path).append_header(("host", host));
        let head = request.append_header(("x-forwarded-prefix", prefix)).to_http_request();
        let (request, domains) = (Request::new(&head).unwrap(), ["s3.example.com".to_owned()]);
        verify(&request, &request.headers, &ClientInfo::default(), &domains, |head| {
            match head.path == signed {
                true => Ok(()),
                false => Err(AuthError::of(ErrorCode::SignatureDoesNotMatch)),
            }
        })
    };
    for (signed, received) in [
        ("/s3/docs/a", ("h", "/s3", "/docs/a")),
        ("/s3/eu/docs/a", ("h", "/s3/eu/", "/docs/a")),
        ("/_files", ("h", "/_files", "/")),
        ("/docs/a", ("h", "/storage", "/docs/a")),
    ] {
        assert_eq!(send(signed, received), Ok(()), "{received:?}");
    }
    assert!(send("/s3/docs/b", ("h", "/s3", "/docs/a")).is_err());
    for (signed, received) in [
        ("/uploads/docs/a", ("h", "/uploads", "/docs/a")),
        ("/%75ploads/docs/a", ("h", "/%75ploads", "/docs/a")),
        ("//uploads/docs/a", ("h", "//uploads", "/docs/a")),
        ("/s3/a", ("docs.s3.example.com", "/s3", "/a")),
    ] {
        assert!(send(signed, received).unwrap_err().message.contains("X-Forwarded-Prefix"), "{received:?}");
    }
}
