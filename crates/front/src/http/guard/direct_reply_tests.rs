#![allow(clippy::unwrap_used, reason = "tests")]

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use super::*;

/// Body of the given length. Its chunks are ready unless they are `None`.
struct Chunks(u64, VecDeque<Option<Result<Bytes, io::Error>>>);

impl MessageBody for Chunks {
    type Error = io::Error;

    fn size(&self) -> BodySize {
        BodySize::Sized(self.0)
    }

    fn poll_next(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Bytes, io::Error>>> {
        match self.1.pop_front() {
            Some(None) => Poll::Pending,
            Some(chunk) => Poll::Ready(chunk),
            None => Poll::Ready(None),
        }
    }
}

/// Socket that accepts at most this number of bytes with each write.
struct Socket(usize, Rc<RefCell<Vec<u8>>>);

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let accepted = &bytes[..bytes.len().min(self.0)];
        self.1.borrow_mut().extend_from_slice(accepted);
        Poll::Ready(Ok(accepted.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

/// Writes a reply. Returns the written bytes after each pending result and at the end, and the error, if there was one.
fn write(length: u64, chunks: Vec<Option<Result<Bytes, io::Error>>>) -> (Vec<String>, Option<io::ErrorKind>) {
    let body = BoxBody::new(Chunks(length, chunks.into()));
    let mut reply = DirectReply::new(body, length, Arc::new(Metrics::new().unwrap()));
    reply.add_head(b"head ");
    let written = Rc::new(RefCell::new(Vec::new()));
    let mut socket = Socket(3, Rc::clone(&written));
    let mut cx = Context::from_waker(std::task::Waker::noop());
    let mut states = Vec::new();
    let mut state = || states.push(String::from_utf8(written.borrow().clone()).unwrap());
    loop {
        match reply.poll_write_to(&mut socket, &mut cx) {
            Poll::Ready(Ok(0)) => {
                state();
                return (states, None);
            }
            Poll::Ready(Ok(_)) => {}
            Poll::Ready(Err(error)) => {
                state();
                return (states, Some(error.kind()));
            }
            Poll::Pending => {
                assert!(!reply.is_blocked(), "the reply waits for the body");
                state();
            }
        }
    }
}

fn chunk(bytes: &'static str) -> Option<Result<Bytes, io::Error>> {
    Some(Ok(Bytes::from_static(bytes.as_bytes())))
}

#[test]
fn head_and_body_are_written_in_order() {
    let (states, error) = write(9, vec![chunk("first"), chunk(""), chunk("last")]);
    assert_eq!((states, error), (vec!["head firstlast".to_owned()], None));
}

#[test]
fn the_head_does_not_wait_for_the_body() {
    // The body is polled before each of the two writes of the head, and after them.
    let (states, error) = write(4, vec![None, None, None, chunk("last")]);
    assert_eq!((states, error), (vec!["head ".to_owned(), "head last".to_owned()], None));
}

#[test]
fn a_body_with_another_length_than_announced_is_an_error() {
    let (states, error) = write(9, vec![chunk("short")]);
    assert_eq!((states.last().unwrap().as_str(), error), ("head short", Some(io::ErrorKind::UnexpectedEof)));
    let (states, error) = write(4, vec![chunk("long"), chunk("er")]);
    assert_eq!(
        (states.last().unwrap().as_str(), error),
        ("head long", None),
        "nothing is read after the end"
    );
    let (states, error) = write(4, vec![chunk("longer")]);
    assert_eq!((states.last().unwrap().as_str(), error), ("", Some(io::ErrorKind::Other)));
}

#[test]
fn errors_of_the_body_end_the_reply() {
    let (states, error) = write(9, vec![chunk("first"), Some(Err(io::ErrorKind::NotFound.into()))]);
    assert_eq!((states.last().unwrap().as_str(), error), ("head first", Some(io::ErrorKind::Other)));
}
