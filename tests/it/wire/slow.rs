//! Timeouts for idle and slow clients.

use std::io::Read as _;
use std::time::Duration;

use holdall_core::sys::timer::TestClock;

use super::echo_server::EchoServer;
use super::echo_server::short_timeouts;
use crate::harness::raw::RawConnection;
use crate::harness::stopped_time::StoppedTime;

const GET: &str = "GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n";

fn start(clock: TestClock) -> (EchoServer, StoppedTime) {
    let echo_server = EchoServer::with(short_timeouts());
    let time = StoppedTime::new(clock, echo_server.address);
    (echo_server, time)
}

/// Asserts that the client gets a timeout error, and that the server closes the connection.
fn times_out(raw: &mut RawConnection) {
    let reply = raw.reply();
    assert_eq!((reply.status, reply.code().as_str()), (400, "RequestTimeout"));
    assert!(raw.closes(Duration::from_secs(3)));
}

#[test]
fn slow_heads_time_out_on_every_request() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    for requests in 0..3 {
        let mut raw = RawConnection::connect(echo_server.address);
        for _ in 0..requests {
            raw.send(GET);
            assert_eq!(raw.reply().status, 204);
        }
        time.drip(&mut raw, "GET /slow HTTP/1.1\r\n");
        times_out(&mut raw);
    }
}

#[test]
fn an_incomplete_head_times_out() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("GET /slow HT");
    time.pass(Duration::from_secs(1));
    times_out(&mut raw);
}

#[test]
fn idle_connections_are_closed_without_a_reply() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    let mut fresh = RawConnection::connect(echo_server.address);
    time.pass(Duration::from_secs(1));
    assert!(fresh.closes(Duration::from_secs(2)), "a connection without any request");
    let mut used = RawConnection::connect(echo_server.address);
    used.send(GET);
    assert_eq!(used.reply().status, 204);
    time.pass(Duration::from_millis(1400));
    used.stays_silent(Duration::from_millis(50));
    time.pass(Duration::from_millis(600));
    assert!(used.closes(Duration::from_secs(3)), "a connection with one request");
}

#[test]
fn slow_bodies_time_out() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    for head in [
        "content-length: 1000",
        "transfer-encoding: chunked",
        "content-length: 1000\r\nexpect: 100-continue",
        "content-length: 100000",
        "content-length: 100000\r\nexpect: 100-continue",
    ] {
        let mut raw = RawConnection::connect(echo_server.address);
        raw.send(format!("PUT /a HTTP/1.1\r\nhost: h\r\n{head}\r\n\r\n"));
        if head.contains("expect") {
            assert_eq!(raw.reply().status, 100);
        }
        time.drip(&mut raw, "5\r\nabcde\r\n5\r\nabcde\r\n");
        let reply = raw.reply();
        assert_eq!(reply.status, 400);
        assert!(reply.text().contains("TimedOut"), "{reply:?}");
        assert!(raw.closes(Duration::from_secs(3)));
    }
}

#[test]
fn a_body_with_short_pauses_is_accepted() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    for piece in [1000, 10_000] {
        let mut raw = RawConnection::connect(echo_server.address);
        let length = 10 * piece;
        raw.send(format!("PUT /a HTTP/1.1\r\nhost: h\r\ncontent-length: {length}\r\n\r\n"));
        for _ in 0..10 {
            time.pass(Duration::from_millis(150));
            raw.send(vec![b'x'; piece]);
        }
        assert_eq!(raw.reply().body.len(), length);
    }
}

#[test]
fn handlers_have_no_timeout() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("PUT /sleep/1500 HTTP/1.1\r\nhost: h\r\ncontent-length: 2\r\n\r\nok");
    time.pass(Duration::from_secs(3));
    assert_eq!(raw.reply().text(), "slept");
}

#[test]
fn an_unread_reply_closes_the_connection() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("GET /large/1000000000 HTTP/1.1\r\nhost: h\r\n\r\n");
    echo_server.await_requests(1);
    time.pass(Duration::from_secs(8));
    // The stopped clock aborts the test if the connection is still held.
    while echo_server.metrics.connections.get() > 0 {
        std::thread::sleep(Duration::from_millis(10));
    }
    let mut sink = Vec::new();
    // The connection ends with a reset or normally, in both cases long before a gigabyte.
    let _ = raw.socket().read_to_end(&mut sink);
    assert!(sink.len() < 100_000_000);
}

#[test]
fn a_slow_reader_gets_the_complete_reply() {
    let Some(clock) = TestClock::take() else { return };
    let (echo_server, time) = start(clock);
    let mut raw = RawConnection::connect(echo_server.address);
    raw.send("GET /large/20000000 HTTP/1.1\r\nhost: h\r\n\r\n");
    time.pass(Duration::from_millis(300));
    assert_eq!(raw.reply().body.len(), 20_000_000);
}
