//! `100 Continue` is sent when the handler reads the body, and not before.

use std::time::Duration;

use super::echo_server::EchoServer;
use crate::harness::raw::RawConnection;

const SHORT_WAIT: Duration = Duration::from_millis(300);

#[test]
fn continue_is_sent_when_the_handler_reads_the_body() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    for _ in 0..3 {
        raw.send("PUT /a HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\ncontent-length: 5\r\n\r\n");
        assert_eq!(raw.reply().status, 100);
        raw.stays_silent(SHORT_WAIT);
        raw.send("abcde");
        let reply = raw.reply();
        assert_eq!((reply.status, reply.text().as_str()), (200, "abcde"));
    }
    raw.send("PUT /a HTTP/1.1\r\nhost: h\r\nExpect: 100-Continue\r\ntransfer-encoding: chunked\r\n\r\n");
    assert_eq!(raw.reply().status, 100);
    raw.send("5\r\nabcde\r\n0\r\n\r\n");
    assert_eq!(raw.reply().text(), "abcde");
    assert_eq!(echo_server.requests(), 4);
}

#[test]
fn an_error_instead_of_continue_closes_the_connection() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("PUT /refuse HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\ncontent-length: 5\r\n\r\n");
    let reply = raw.reply();
    assert_eq!((reply.status, reply.text().as_str()), (403, "no"));
    assert_eq!(reply.header("connection"), Some("close"));
    assert!(raw.closes(Duration::from_secs(5)));
    assert_eq!(echo_server.requests(), 1);
}

#[test]
fn continue_is_not_sent_before_the_handler_reads() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("PUT /sleep/600 HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\ncontent-length: 5\r\n\r\n");
    assert_eq!(raw.reply().status, 200, "the first reply is not 100");
}

#[test]
fn a_body_without_waiting_for_continue_is_accepted() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("PUT /a HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\ncontent-length: 5\r\n\r\nabcde");
    let mut reply = raw.reply();
    if reply.status == 100 {
        reply = raw.reply();
    }
    assert_eq!(reply.text(), "abcde");
}

#[test]
fn requests_without_a_body_get_continue_at_once() {
    let echo_server = EchoServer::start();
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("PUT /a HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\ncontent-length: 0\r\n\r\n");
    assert_eq!([raw.reply().status, raw.reply().status], [100, 200]);
    raw.send("GET /nothing HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\n\r\n");
    assert_eq!([raw.reply().status, raw.reply().status], [100, 204]);
    raw.send("PUT /panic HTTP/1.1\r\nhost: h\r\nexpect: 100-continue\r\ncontent-length: 5\r\n\r\n");
    assert_eq!(raw.reply().status, 500);
}
