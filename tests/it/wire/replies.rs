//! Replies: framing of their bodies, and panics of handlers.

use std::net::TcpStream;
use std::os::fd::BorrowedFd;
use std::time::Duration;

use socket2::SockRef;

use super::echo_server::EchoServer;
use crate::harness::raw::RawConnection;

#[test]
fn head_has_a_length_and_no_body() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    for (path, status, length) in
        [("/large/1000000", 200, "1000000"), ("/refuse", 403, "2"), ("/large/0", 200, "0")]
    {
        raw.send(format!("HEAD {path} HTTP/1.1\r\nhost: h\r\n\r\n"));
        let reply = raw.reply_to_head();
        assert_eq!((reply.status, reply.header("content-length")), (status, Some(length)), "{path}");
        assert_eq!(reply.header("transfer-encoding"), None);
    }
    raw.send("HEAD /panic HTTP/1.1\r\nhost: h\r\n\r\n");
    let reply = raw.reply_to_head();
    assert_eq!(reply.status, 500);
    assert!(reply.header("content-length").is_some());
    raw.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
    assert_eq!(raw.reply().status, 204);
    raw.send("HEAD /a HTTP/1.1\r\n\r\n");
    assert_eq!(raw.reply_to_head().status, 400);
    assert!(raw.closes(Duration::from_secs(3)));
}

#[test]
fn some_statuses_have_no_body() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    for (path, status) in [("/nothing", 204), ("/unchanged", 304), ("/nothing", 204)] {
        raw.send(format!("GET {path} HTTP/1.1\r\nhost: h\r\n\r\n"));
        let reply = raw.reply();
        assert_eq!((reply.status, reply.header("transfer-encoding")), (status, None));
    }
}

#[test]
fn a_panic_is_an_internal_error_for_one_request() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    for count in 1..=3 {
        raw.send("PUT /panic HTTP/1.1\r\nhost: h\r\ncontent-length: 2\r\n\r\nok");
        let reply = raw.reply();
        assert_eq!((reply.status, reply.code().as_str()), (500, "InternalError"));
        assert_eq!(echo_server.metrics.panics.get(), count);
    }
    raw.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
    assert_eq!(raw.reply().status, 204);
}

#[test]
fn a_panic_within_a_reply_closes_only_its_connection() {
    let echo_server = EchoServer::start();
    let mut neighbour = RawConnection::connect(echo_server.address);
    neighbour.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
    assert_eq!(neighbour.reply().status, 204);
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("GET /panic-late HTTP/1.1\r\nhost: h\r\n\r\n");
    assert!(raw.closes(Duration::from_secs(3)));
    assert_eq!(echo_server.metrics.panics.get(), 1);
    neighbour.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
    assert_eq!(neighbour.reply().status, 204);
}

/// Without `TCP_NODELAY`, the kernel holds a small piece of a reply back until the client has acknowledged the
/// previous piece, which takes 40 ms.
#[test]
fn small_replies_do_not_wait_for_an_acknowledgement() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    for _ in 0..50 {
        raw.send("GET /large/4096 HTTP/1.1\r\nhost: h\r\n\r\n");
        assert_eq!(raw.reply().body.len(), 4096);
        assert!(server_side_has_nodelay(raw.socket()));
    }
}

/// Finds the other end of a connection among the files of this process, and returns its option `TCP_NODELAY`.
#[expect(unsafe_code, reason = "the server owns the socket, and only its number is known here")]
fn server_side_has_nodelay(client: &TcpStream) -> bool {
    let ends = (client.peer_addr().ok(), client.local_addr().ok());
    let option = std::fs::read_dir("/proc/self/fd").unwrap().find_map(|entry| {
        let number = entry.ok()?.file_name().to_str()?.parse().ok()?;
        // SAFETY: only addresses and an option are read. If another thread closes the file, these calls fail.
        let file = unsafe { BorrowedFd::borrow_raw(number) };
        let socket = SockRef::from(&file);
        let found = (socket.local_addr().ok()?.as_socket(), socket.peer_addr().ok()?.as_socket());
        (found == ends).then(|| socket.tcp_nodelay().unwrap())
    });
    option.expect("the server runs in this process")
}
