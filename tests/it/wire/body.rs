//! Request bodies: unchanged content, and bodies that are not read.

use std::time::Duration;

use holdall_core::sys::timer::TestClock;

use super::echo_server::EchoServer;
use crate::harness::raw::RawConnection;
use crate::harness::stopped_time::STEP;
use crate::harness::stopped_time::StoppedTime;

/// Bytes that look like gzip. They must come back unchanged.
const GZIP: [u8; 23] = [
    0x1f, 0x8b, 0x08, 0, 0, 0, 0, 0, 0, 0x03, 0xcb, 0x48, 0xcd, 0xc9, 0xc9, 0x07, 0, 0x86, 0xa6, 0x10, 0x36,
    0x05, 0,
];

#[test]
fn bodies_are_never_decompressed() {
    let echo_server = EchoServer::start();
    for coding in ["gzip", "br", "zstd", "deflate", "aws-chunked,gzip"] {
        let mut raw = RawConnection::connect(echo_server.address);
        raw.send(format!(
            "PUT /a HTTP/1.1\r\nhost: h\r\ncontent-encoding: {coding}\r\ncontent-length: {}\r\n\r\n",
            GZIP.len()
        ));
        raw.send(GZIP);
        assert_eq!(raw.reply().body, GZIP, "{coding}");
    }
}

#[test]
fn large_bodies_are_complete_in_both_framings() {
    let echo_server = EchoServer::start();
    let body: Vec<u8> = (0..3_000_000_u32).map(|at| (at % 251) as u8).collect();
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send(format!("PUT /a HTTP/1.1\r\nhost: h\r\ncontent-length: {}\r\n\r\n", body.len()));
    raw.send(&body);
    assert!(raw.reply().body == body);
    raw.send("PUT /a HTTP/1.1\r\nhost: h\r\ntransfer-encoding: chunked\r\n\r\n");
    for chunk in body.chunks(70_001) {
        raw.send(format!("{:X}\r\n", chunk.len()));
        raw.send(chunk);
        raw.send("\r\n");
    }
    raw.send("0\r\n\r\n");
    assert!(raw.reply().body == body);
}

#[test]
fn a_slow_handler_gets_the_complete_body() {
    let echo_server = EchoServer::start();
    let body: Vec<u8> = (0..1_000_000_u32).map(|at| (at % 251) as u8).collect();
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send(format!("PUT /late/300 HTTP/1.1\r\nhost: h\r\ncontent-length: {}\r\n\r\n", body.len()));
    raw.send(&body);
    assert!(raw.reply().body == body);
    // Each byte of the body has six bytes of framing, so the waiting data is larger than the body.
    let chunked: String = "1\r\nx\r\n".repeat(200_000);
    raw.send("PUT /late/300 HTTP/1.1\r\nhost: h\r\ntransfer-encoding: chunked\r\n\r\n");
    raw.send(format!("{chunked}0\r\n\r\n"));
    assert!(raw.reply().body == vec![b'x'; 200_000]);
}

#[test]
fn a_small_unread_body_does_not_close_the_connection() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    for framing in
        ["content-length: 5\r\n\r\nabcde", "transfer-encoding: chunked\r\n\r\n5\r\nabcde\r\n0\r\n\r\n"]
    {
        raw.send(format!("PUT /refuse HTTP/1.1\r\nhost: h\r\n{framing}"));
        let reply = raw.reply();
        assert_eq!((reply.status, reply.header("connection")), (403, None));
    }
    // Some clients send head and body in separate packets.
    raw.send("PUT /refuse HTTP/1.1\r\nhost: h\r\ncontent-length: 5\r\n\r\n");
    std::thread::sleep(Duration::from_millis(100));
    raw.send("abcde");
    assert_eq!(raw.reply().status, 403);
    raw.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
    assert_eq!(raw.reply().status, 204);
}

#[test]
fn a_client_can_read_an_error_while_it_sends() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, _stopped) = (EchoServer::start(), clock.stop());
    for framing in ["content-length: 400000000", "transfer-encoding: chunked"] {
        let mut raw = RawConnection::connect(echo_server.address);
        raw.send(format!("PUT /refuse HTTP/1.1\r\nhost: h\r\n{framing}\r\n\r\n"));
        // The client sends until the server stops reading. After that, the reply must still be readable.
        let piece = [b"10000\r\n".as_slice(), &[b'x'; 65536], b"\r\n"].concat();
        let mut sent = 0;
        while sent < 8_000_000 && raw.try_send(&piece).is_ok() {
            sent += piece.len();
        }
        let reply = raw.reply();
        assert_eq!((reply.status, reply.header("connection")), (403, Some("close")), "{framing}");
        assert!(sent > 500_000, "cut after {sent} bytes");
        assert!(raw.closes(Duration::from_secs(4)));
    }
}

#[test]
fn an_endless_unread_body_closes_the_connection() {
    let Some(clock) = TestClock::take() else { return };
    let echo_server = EchoServer::start();
    let time = StoppedTime::new(clock, echo_server.address);
    for framing in ["content-length: 400000000000", "transfer-encoding: chunked"] {
        let mut raw = RawConnection::connect(echo_server.address);
        raw.send(format!("PUT /refuse HTTP/1.1\r\nhost: h\r\n{framing}\r\n\r\n"));
        let mut passed = Duration::ZERO;
        while raw.try_send("5\r\nabcde\r\n").is_ok() {
            time.step();
            passed += STEP;
            assert!(passed < Duration::from_secs(6), "{framing}");
        }
    }
}

#[test]
fn an_incomplete_body_gets_an_error_reply() {
    let echo_server = EchoServer::start();
    let incomplete = (0..16).map(|sent| (sent, 16)).chain([0, 1, 20_000, 99_999].map(|sent| (sent, 100_000)));
    for (sent, length) in incomplete {
        let mut raw = RawConnection::connect(echo_server.address);
        raw.send(format!("PUT /a HTTP/1.1\r\nhost: h\r\ncontent-length: {length}\r\n\r\n"));
        raw.send(vec![b'x'; sent]);
        raw.finish();
        let reply = raw.reply();
        assert_eq!(reply.status, 400, "{sent}");
        assert!(reply.text().contains("Incomplete"), "{sent}: {reply:?}");
        assert!(raw.closes(Duration::from_secs(3)));
    }
}
