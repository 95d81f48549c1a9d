#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use actix_web::test::TestRequest;

use super::*;
use crate::gateway::read_marks::ReadMarks;
use crate::s3::error_code::ErrorCode;

#[test]
fn header_bytes_survive_a_round_trip() {
    for bytes in [&b"plain"[..], "é".as_bytes(), b"\xe9", b"\x80\xff", b""] {
        assert_eq!(latin1_bytes(&latin1(bytes)).as_ref(), bytes);
    }
    assert_eq!(latin1(b"\xe9"), "é");
}

#[test]
fn repeated_headers_are_joined() {
    let headers = vec![("x-amz-meta-a", &b"1"[..]), ("etag", b"x"), ("x-amz-meta-a", b"\xe9")];
    let request = Request {
        method: "PUT",
        path: "/",
        raw_query: "",
        query: Query::default(),
        headers,
        hoisted: vec![],
        read: ReadMarks::default(),
    };
    assert_eq!(request.joined_text("x-amz-meta-a").as_deref(), Some("1,é"));
    assert_eq!(request.joined_text("x-amz-meta-b"), None);
}

#[test]
fn parameters_of_a_presigned_url_replace_headers() {
    let presigned =
        "X-Amz-Signature=s&X-Amz-Date=d&x-amz-meta-colour=gr%C3%BCn&X-Amz-Acl=private&list-type=2";
    let names = |raw| {
        hoisted("GET", &Query::parse(raw).unwrap(), &[])
            .unwrap()
            .into_iter()
            .map(|(name, _)| name)
            .collect::<Vec<_>>()
    };
    assert_eq!(names(presigned), ["x-amz-meta-colour", "x-amz-acl"]);
    assert!(names("x-amz-meta-colour=blue").is_empty(), "the URL is not signed");
    let query = Query::parse(presigned).unwrap();
    let hoisted = hoisted("PUT", &query, &[]).unwrap();
    let request = Request {
        method: "PUT",
        path: "/",
        raw_query: presigned,
        query,
        headers: vec![],
        hoisted,
        read: ReadMarks::default(),
    };
    assert_eq!(request.text("x-amz-acl").unwrap(), Some("private"));
    assert_eq!(
        request.joined_text("x-amz-meta-colour").map(|text| latin1_bytes(&text).into_owned()).unwrap(),
        "grün".as_bytes()
    );
}

#[test]
fn a_single_value_header_is_refused_if_repeated() {
    let headers = vec![("x-amz-copy-source", &b"/b/k"[..]), ("x-amz-copy-source", b"c")];
    let request = Request {
        method: "PUT",
        path: "/",
        raw_query: "",
        query: Query::default(),
        headers,
        hoisted: Vec::new(),
        read: ReadMarks::default(),
    };
    assert_eq!(request.text("x-amz-copy-source").unwrap_err().code, ErrorCode::InvalidArgument);
}

#[test]
fn numbers_have_bounds() {
    assert_eq!(number("max-keys", "0", 0).unwrap(), 0);
    assert_eq!(number("max-keys", "2147483647", 0).unwrap(), 2_147_483_647);
    for text in ["-1", "2147483648", "ten", "1.5", " 1", "99999999999999999999"] {
        assert_eq!(number("max-keys", text, 0).unwrap_err().code, ErrorCode::InvalidArgument, "{text}");
    }
    assert!(number("part-number", "0", 1).is_err());
}

#[test]
fn the_url_is_the_one_that_the_client_used() {
    let url = |proxied_scheme, headers: &[(&str, &str)]| {
        let host = TestRequest::with_uri("/b/k?uploadId=1").append_header(("host", "h:9000"));
        let head = headers.iter().fold(host, |head, header| head.insert_header(*header)).to_http_request();
        Request::new(&head).unwrap().url(&ClientInfo { proxied_scheme, ..ClientInfo::default() })
    };
    let forwarded = [("x-forwarded-host", "s3.example.com, inner"), ("x-forwarded-port", "9443")];
    assert_eq!(url(None, &forwarded), "http://h:9000/b/k", "no trusted proxy");
    assert_eq!(url(Some("https"), &[]), "https://h:9000/b/k");
    assert_eq!(url(Some("https"), &forwarded), "https://s3.example.com:9443/b/k");
    assert_eq!(url(Some("https"), &forwarded[1..]), "https://h:9000/b/k", "Host has a port");
    let standard = [("host", "h"), ("x-forwarded-port", "443")];
    assert_eq!(url(Some("https"), &standard), "https://h/b/k");
}
