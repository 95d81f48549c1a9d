//! Stopping the server: running requests finish, and idle connections are closed.

use std::net::TcpStream;
use std::time::Duration;
use std::time::Instant;

use holdall::http::limits::Limits;

use super::echo_server::EchoServer;
use crate::harness::raw::RawConnection;

const GET: &str = "GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n";

#[test]
fn running_requests_finish_and_idle_connections_close() {
    let mut echo_server = EchoServer::start();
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

    let begun = Instant::now();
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
    assert!(begun.elapsed() < Duration::from_secs(6), "{:?}", begun.elapsed());
    assert!(TcpStream::connect(address).is_err(), "it still listens");
}

#[test]
fn requests_are_aborted_after_the_shutdown_grace() {
    let mut echo_server =
        EchoServer::with(Limits { shutdown_grace: Duration::from_secs(1), ..Limits::default() });
    let mut running = RawConnection::connect(echo_server.address);
    running.send("GET /sleep/60000 HTTP/1.1\r\nhost: h\r\n\r\n");
    echo_server.await_requests(1);
    let begun = Instant::now();
    echo_server.stop();
    assert!(!echo_server.is_in_use(), "a worker still uses the application");
    assert!(begun.elapsed() < Duration::from_secs(8), "{:?}", begun.elapsed());
    assert!(running.closes(Duration::from_secs(2)));
}
