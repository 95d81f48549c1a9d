#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use proptest::prelude::*;

use super::*;

const PLAIN: &str = "GET /b/k HTTP/1.1\r\nhost: h\r\n";

fn framing(extra: &str) -> Result<Framing, ErrorCode> {
    let head = format!("{PLAIN}{extra}\r\n");
    validate(head.as_bytes(), HEADERS_CAP).map(|accepted| accepted.framing).map_err(|error| error.code())
}

#[test]
fn the_framing_of_a_body_is_parsed() {
    assert_eq!(framing(""), Ok(Framing::Complete));
    assert_eq!(framing("content-length: 0\r\n"), Ok(Framing::Complete));
    assert_eq!(framing("Content-Length:5\r\n"), Ok(Framing::Length(5)));
    assert_eq!(framing("Content-Length:  007 \r\n"), Ok(Framing::Length(7)));
    assert_eq!(framing("Transfer-Encoding: Chunked\r\n"), Ok(Framing::chunked()));
    assert_eq!(framing("content-length: 18446744073709551616\r\n"), Err(ErrorCode::BadRequest));
    assert_eq!(framing("content-length: 5\r\nCONTENT-LENGTH: 5\r\n"), Err(ErrorCode::BadRequest));
    let old = validate(b"POST / HTTP/1.0\r\n\r\n", HEADERS_CAP).unwrap_err();
    assert_eq!(old.code(), ErrorCode::MissingContentLength);
}

#[test]
fn the_line_with_the_length_is_found() {
    let line = |head: &str| length_line(head.as_bytes()).map(|line| header_of(&head.as_bytes()[line]));
    let header = (b"Content-length".to_vec(), b"70000".to_vec());
    let head =
        format!("{PLAIN}x-content-length: 1\r\nContent-length:  70000 \r\nx: content-length: 2\r\n\r\n");
    assert_eq!(line(&head), Some(header));
    assert_eq!(line(&format!("{PLAIN}content-length-x: 1\r\n\r\n")), None);
    assert_eq!(line(&head.replace("HTTP/1.1", "HTTP/1.0")), None, "actix needs the header");
}

#[test]
fn the_end_of_a_head_is_found_piece_by_piece() {
    let head = format!("{PLAIN}\r\n");
    let bytes = format!("{head}body\n\n");
    let mut scan = Scan::default();
    for end in 1..bytes.len() {
        let expected = (end >= head.len()).then_some(head.len());
        assert_eq!(scan.end(&bytes.as_bytes()[..end]).unwrap(), expected, "{end}");
        if expected.is_some() {
            return;
        }
    }
    panic!("the end was not found");
}

#[test]
fn a_bare_line_feed_is_refused_before_the_head_ends() {
    assert!(Scan::default().end(b"GET / HTTP/1.1\nhost").is_err());
    assert!(Scan::default().end(b"GET / HTTP/1.1\r\nhost: h\r\n\nx").is_err());
    assert!(Scan::default().end(b"\x16\x03\x01").is_err());
}

#[test]
fn a_head_with_many_headers_is_shortened() {
    let many: String = (0..100).map(|number| format!("x-amz-meta-{number}: {number}\r\n")).collect();
    let head = format!("{PLAIN}{many}Expect: 100-continue\r\ncontent-length: 3\r\n\r\n");
    let (short, rest) = validate(head.as_bytes(), HEADERS_CAP).unwrap().shortened.unwrap();
    let short = String::from_utf8(short).unwrap();
    assert_eq!(short, format!("{PLAIN}Expect: 100-continue\r\ncontent-length: 3\r\n\r\n"));
    assert_eq!(rest.len(), 100);
    assert_eq!(rest[7], (b"x-amz-meta-7".to_vec(), b"7".to_vec()));
    assert!(
        validate(head.as_bytes(), 100)
            .is_err_and(|error| error.code() == ErrorCode::RequestHeaderSectionTooLarge)
    );
}

#[test]
fn a_head_past_a_limit_gets_the_limit_in_its_reply() {
    for (head, limit) in [
        (format!("GET /{} HTTP/1.1\r\nhost: h\r\n\r\n", "a".repeat(40_000)), "32768 bytes in its URI"),
        (format!("{PLAIN}{}\r\n", "a: b\r\n".repeat(100)), "100 headers"),
        (format!("{PLAIN}{}: b\r\n\r\n", "a".repeat(1024)), "1023 bytes in a header name"),
    ] {
        let reply = String::from_utf8(validate(head.as_bytes(), 100).unwrap_err().wire()).unwrap();
        assert!(reply.contains(limit), "{reply}");
    }
}

#[test]
fn a_few_empty_lines_are_skipped() {
    assert_eq!(empty_lines(b"GET"), Ok(0));
    assert_eq!(empty_lines(b"\r\n\r\nGET"), Ok(4));
    assert!(empty_lines(b"\r\n\r\n\r\nGET").is_err());
}

proptest! {
    /// Invalid input causes no panic, and an accepted head ends with an empty line.
    #[test]
    fn invalid_input_causes_no_panic(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let mut scan = Scan::default();
        if let Ok(Some(length)) = scan.end(&bytes) {
            prop_assert!(bytes[..length].ends_with(b"\r\n\r\n") || length == 2);
            let _ = validate(&bytes[..length], HEADERS_CAP);
        }
    }
}
