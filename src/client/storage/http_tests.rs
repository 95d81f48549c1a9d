#![allow(clippy::unwrap_used, reason = "tests")]

use std::net::TcpListener;

use super::*;

#[test]
fn a_range_is_cut_out_if_the_server_ignores_it() {
    let read = |status, range| read_object((status, Bytes::from_static(b"0123456789")), range, "NoSuchKey");
    assert_eq!(read(StatusCode::OK, None), Ok(Some(Bytes::from_static(b"0123456789"))));
    assert_eq!(read(StatusCode::OK, Some(3..5)), Ok(Some(Bytes::from_static(b"34"))));
    assert_eq!(read(StatusCode::OK, Some(8..20)), Ok(Some(Bytes::from_static(b"89"))));
    assert_eq!(read(StatusCode::OK, Some(15..20)), Ok(Some(Bytes::new())));
    assert_eq!(read(StatusCode::RANGE_NOT_SATISFIABLE, Some(15..20)), Ok(Some(Bytes::new())));
    assert!(read(StatusCode::NOT_FOUND, None).is_err(), "another error code");
}

#[test]
fn requests_are_repeated_if_the_server_was_busy_or_the_connection_idle() {
    let idle = b"<Error><Code>RequestTimeout</Code></Error>";
    for (status, body, expected) in [
        (StatusCode::SERVICE_UNAVAILABLE, &b""[..], true),
        (StatusCode::TOO_MANY_REQUESTS, b"", true),
        (StatusCode::BAD_REQUEST, idle, true),
        (StatusCode::BAD_REQUEST, b"<Error><Code>BadDigest</Code></Error>", false),
        (StatusCode::FORBIDDEN, b"", false),
    ] {
        assert_eq!(is_temporary(status, body), expected, "{status}");
    }
}

#[test]
fn only_a_missing_object_counts_as_deleted() {
    for (status, body, expected) in [
        (StatusCode::NO_CONTENT, "", true),
        (StatusCode::ACCEPTED, "", true),
        (StatusCode::NOT_FOUND, "<Error><Code>NoSuchKey</Code></Error>", true),
        (StatusCode::NOT_FOUND, "<Error><Code>NoSuchBucket</Code></Error>", false),
        (StatusCode::NOT_FOUND, "", false),
        (StatusCode::FORBIDDEN, "", false),
    ] {
        let deleted = delete_object((status, Bytes::from_static(body.as_bytes())), "NoSuchKey");
        assert_eq!(deleted.is_ok(), expected, "{status} {body}");
    }
}

#[actix_rt::test]
async fn a_server_that_never_answers_is_an_error_with_its_address() {
    // The system accepts connections for a listener that nobody reads from.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let limit = TimeLimit { base: Duration::from_millis(50), bytes_per_second_min: 1 << 30 };
    let requests = StorageRequests { endpoint: endpoint.clone(), fetcher: Fetcher::default(), limit };
    for (method, length) in [(Method::GET, 0), (Method::PUT, 4 << 20), (Method::DELETE, 0)] {
        let body = [Bytes::from(vec![0; length])];
        let request = StorageRequest { method, target: "/parts/name", body: &body, response_bytes: 0 };
        let sent = tokio::time::timeout(Duration::from_secs(20), requests.send(request, Vec::new));
        let error = sent.await.unwrap().unwrap_err();
        assert!(error.contains(&endpoint) && error.contains("no response in time"), "{error}");
    }
}
