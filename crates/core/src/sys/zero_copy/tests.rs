#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::Read as _;
use std::net::TcpListener;
use std::net::TcpStream;
use std::os::fd::AsFd as _;

use rustix::io::Errno;

use super::pages::SLOT_BYTES;
use super::splice::send_pages;
use super::*;

/// Returns the ends of a connection: that of the server, and that of the client.
fn connection() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let (server, _) = listener.accept().unwrap();
    server.set_nonblocking(true).unwrap();
    (server, client)
}

fn received((server, mut client): (TcpStream, TcpStream)) -> Vec<u8> {
    drop(server);
    let mut bytes = Vec::new();
    client.read_to_end(&mut bytes).unwrap();
    bytes
}

/// The client reads only after the same slots were filled with other bytes, and after another client has used the pipe.
#[test]
fn a_slow_client_gets_its_own_bytes_and_no_other_client_gets_them() {
    let (slow, other) = (connection(), connection());
    let mut expected = Vec::new();
    for number in 1.. {
        let pages = copy_to_pages(&vec![number as u8; SLOT_BYTES - 3]).unwrap();
        match send_pages(slow.0.as_fd(), &pages[5..]).unwrap() {
            Err(Errno::AGAIN) => break,
            sent => expected.extend_from_slice(&pages[5..][..sent.unwrap()]),
        }
    }
    assert_eq!(send_pages(other.0.as_fd(), &copy_to_pages(b"other").unwrap()), Some(Ok(5)));
    assert_eq!(received(other), b"other");
    assert!(!expected.is_empty() && received(slow) == expected);
}

#[test]
fn a_closed_connection_is_an_error_and_leaves_nothing_in_the_pipe() {
    let (closed, other) = (connection(), connection());
    closed.0.shutdown(std::net::Shutdown::Both).unwrap();
    assert!(send(closed.0.as_fd(), b"", &copy_to_pages(b"secret").unwrap()).is_err());
    assert_eq!(send(other.0.as_fd(), b"", &copy_to_pages(b"other").unwrap()).unwrap(), 5);
    assert_eq!(received(other), b"other");
}

#[test]
fn memory_that_can_change_is_copied() {
    let (ends, mut body) = (connection(), b"body".to_vec());
    assert_eq!(send(ends.0.as_fd(), b"head ", &body).unwrap(), 5);
    assert_eq!(send(ends.0.as_fd(), b"", &body).unwrap(), 4);
    body.fill(0);
    assert_eq!((received(ends), body), (b"head body".to_vec(), vec![0; 4]));
}

#[test]
fn more_than_a_slot_is_refused() {
    assert!(copy_to_pages(&vec![1; SLOT_BYTES + 1]).is_none());
}
