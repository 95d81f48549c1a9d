#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::Write as _;
use std::net::TcpListener;
use std::net::TcpStream;
use std::thread::sleep;

use super::*;

#[test]
fn a_request_counts_as_sent_when_it_arrived_and_not_when_it_was_read() {
    let (listener, pause) = (TcpListener::bind("127.0.0.1:0").unwrap(), Duration::from_millis(200));
    record_receive_times(&listener).unwrap();
    // The kernel switches its time stamps on in the background.
    sleep(pause);
    let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    client.write_all(b"PUT").unwrap();
    sleep(pause);
    let (socket, _) = listener.accept().unwrap();
    let peer = Peer::new(&socket);
    peer.note_arrival();
    assert_eq!(peer.age_if_closed(), None);
    drop(client);
    sleep(pause / 10);
    assert!(peer.age_if_closed().unwrap() >= pause);
}
