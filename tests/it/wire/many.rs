//! Two thousand concurrent connections.

use std::time::Duration;

use holdall::http::limits::Limits;

use super::echo_server::EchoServer;
use crate::harness::raw::RawConnection;

#[test]
fn two_thousand_connections_are_served() {
    holdall::sys::machine::raise_open_files();
    let echo_server = EchoServer::with(Limits { workers: 2, ..Limits::default() });
    let mut all: Vec<RawConnection> =
        (0..2000).map(|_| RawConnection::connect(echo_server.address)).collect();
    for round in 0..2 {
        for raw in &mut all {
            raw.send("PUT /a HTTP/1.1\r\nhost: h\r\ncontent-length: 5\r\n\r\nabcde");
        }
        for raw in &mut all {
            assert_eq!(raw.reply().text(), "abcde", "round {round}");
        }
    }
    assert_eq!(echo_server.metrics.connections.get(), 2000);
    drop(all);
    while echo_server.metrics.connections.get() != 0 {
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn connections_above_the_limit_wait() {
    let echo_server = EchoServer::with(Limits { connections_max: 16, ..Limits::default() });
    let mut first: Vec<RawConnection> =
        (0..16).map(|_| RawConnection::connect(echo_server.address)).collect();
    for raw in &mut first {
        raw.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
        assert_eq!(raw.reply().status, 204);
    }
    let mut late = RawConnection::connect(echo_server.address);
    late.send("GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n");
    late.stays_silent(Duration::from_millis(300));
    first.clear();
    assert_eq!(late.reply().status, 204);
}
