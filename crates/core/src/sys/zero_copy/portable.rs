//! Systems other than Linux cannot give pages to a socket, so they copy all bytes.

use std::io;
use std::io::IoSlice;
use std::os::fd::BorrowedFd;

use bytes::Bytes;

/// Returns `None`, because there are no immutable pages.
pub fn copy_to_pages(_: &[u8]) -> Option<Bytes> {
    None
}

/// Returns `false`, because there are no immutable pages.
pub fn is_immutable(_: &[u8]) -> bool {
    false
}

/// Returns the memory that these bytes use.
pub fn memory_bytes(bytes: &[u8]) -> usize {
    bytes.len()
}

/// Writes `head` and then `body` to a non-blocking socket. Returns the number of bytes that the socket has taken.
pub fn send(socket: BorrowedFd<'_>, head: &[u8], body: &[u8]) -> io::Result<usize> {
    Ok(rustix::io::writev(socket, &[IoSlice::new(head), IoSlice::new(body)])?)
}
