//! Passes pages to a socket through a pipe. All connections of a thread share one pipe, so it is empty after every call.

use std::cell::Cell;
use std::io;
use std::os::fd::BorrowedFd;
use std::os::fd::OwnedFd;

use rustix::fs::Mode;
use rustix::fs::OFlags;
use rustix::io::Errno;
use rustix::net::SendFlags;
use rustix::pipe::IoSliceRaw;
use rustix::pipe::PipeFlags;
use rustix::pipe::SpliceFlags;
use rustix::pipe::fcntl_setpipe_size;
use rustix::pipe::pipe_with;
use rustix::pipe::splice;
use rustix::pipe::vmsplice;

use super::is_immutable;
use super::pages::SLOT_BYTES;

thread_local! {
    /// The pipe of this thread, while it is empty.
    static PIPE: Cell<Option<Pipe>> = const { Cell::new(None) };
}

struct Pipe {
    reader: OwnedFd,
    writer: OwnedFd,
    /// `/dev/null`, which takes the pages that a socket had no room for.
    null: OwnedFd,
}

/// Writes `head` and then `body` to a non-blocking socket, like `writev`. Returns the number of bytes that the socket has taken.
///
/// The body is copied if it is not [immutable](is_immutable), if no file descriptors are free for a pipe, or if a sandbox
/// forbids the calls.
pub fn send(socket: BorrowedFd<'_>, head: &[u8], body: &[u8]) -> io::Result<usize> {
    if !head.is_empty() {
        // The head waits for the body, so that both are in one packet.
        let more = if body.is_empty() { SendFlags::empty() } else { SendFlags::MORE };
        return Ok(rustix::net::send(socket, head, SendFlags::NOSIGNAL | more)?);
    }
    match send_pages(socket, body) {
        Some(sent @ (Ok(_) | Err(Errno::AGAIN))) => Ok(sent?),
        // If the connection has failed, this reports it too.
        _ => Ok(rustix::net::send(socket, body, SendFlags::NOSIGNAL)?),
    }
}

/// Returns `None` if the bytes cannot be put into a pipe.
pub(super) fn send_pages(socket: BorrowedFd<'_>, bytes: &[u8]) -> Option<Result<usize, Errno>> {
    if !is_immutable(bytes) {
        return None;
    }
    let pipe = PIPE.take().or_else(|| Pipe::open().ok())?;
    // SAFETY: this is the writing end, so the kernel only reads the bytes. Their pages never change.
    let queued = unsafe { vmsplice(&pipe.writer, &[IoSliceRaw::from_slice(bytes)], SpliceFlags::NONBLOCK) };
    let Ok(queued) = queued else {
        PIPE.set(Some(pipe));
        return None;
    };
    let sent = splice(&pipe.reader, None, socket, None, queued, SpliceFlags::NONBLOCK);
    let left = queued - sent.unwrap_or(0);
    // A pipe that is not empty is closed. The next client would get its bytes.
    if left == 0 || splice(&pipe.reader, None, &pipe.null, None, left, SpliceFlags::NONBLOCK) == Ok(left) {
        PIPE.set(Some(pipe));
    }
    Some(sent)
}

impl Pipe {
    fn open() -> Result<Self, Errno> {
        let null = rustix::fs::open("/dev/null", OFlags::WRONLY | OFlags::CLOEXEC, Mode::empty())?;
        let (reader, writer) = pipe_with(PipeFlags::CLOEXEC | PipeFlags::NONBLOCK)?;
        // A smaller pipe only needs more calls.
        let _ = fcntl_setpipe_size(&writer, SLOT_BYTES);
        Ok(Self { reader, writer, null })
    }
}
