//! Stopping the server: running requests finish, and idle connections are closed.

use std::net::TcpStream;
use std::time::Duration;

use holdall::http::limits::Limits;
use holdall_core::sys::timer::TestClock;

use super::echo_server::EchoServer;
use crate::harness::raw::RawConnection;

const GET: &str = "GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n";

#[test]
fn running_requests_finish_and_idle_connections_close() {
    // A stop that waits for the grace or for another timer never ends.
    let Some(clock) = TestClock::take() else { return };
    let _stopped = clock.stop();
    let mut echo_server =
        EchoServer::with(Limits { shutdown_grace: Duration::from_secs(3600), ..Limits::default() });
    let address = echo_server.address;
    let mut idle = RawConnection::connect(address);
    idle.send(GET);
    assert_eq!(idle.reply().status, 204);
    let mut fresh = RawConnection::connect(address);
    let mut running = RawConnection::connect(address);
    running.send("GET /sleep/1200 HTTP/1.1\r\nhost: h\r\n\r\n");
    let mut sending = RawConnection::connect(address);
    sending.send("PUT /a HTTP/1.1\r\nhost: h\r\ncontent-length: 10\r\n\r\nabcde");
    echo_server.await_requests(3);

    let stopping = std::thread::spawn(move || {
        echo_server.stop();
        assert!(!echo_server.is_in_use(), "a worker still uses the application");
    });
    assert!(idle.closes(Duration::from_secs(2)));
    assert!(fresh.closes(Duration::from_secs(2)));
    sending.send("fghij");
    let reply = sending.reply();
    assert_eq!((reply.text().as_str(), reply.header("connection")), ("abcdefghij", Some("close")));
    let reply = running.reply();
    assert_eq!((reply.text().as_str(), reply.header("connection")), ("slept", Some("close")));
    assert!(running.closes(Duration::from_secs(2)));
    stopping.join().unwrap();
    assert!(TcpStream::connect(address).is_err(), "it still listens");
}

#[test]
fn requests_are_aborted_after_the_shutdown_grace() {
    let mut echo_server =
        EchoServer::with(Limits { shutdown_grace: Duration::from_secs(1), ..Limits::default() });
    let mut running = RawConnection::connect(echo_server.address);
    // The grace is a timer of actix, like this sleep. A longer one would let the request reply.
    running.send("GET /sleep/8000 HTTP/1.1\r\nhost: h\r\n\r\n");
    echo_server.await_requests(1);
    echo_server.stop();
    assert!(!echo_server.is_in_use(), "a worker still uses the application");
    assert!(running.closes(Duration::from_secs(2)));
}
