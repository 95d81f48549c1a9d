//! The client at the other end of a connection, as the kernel sees it: when it sent its request, and whether it has
//! closed the connection since. The kernel knows this even if the server did not run for a while.

use std::cell::Cell;
use std::cell::RefCell;
use std::io;
use std::os::fd::AsRawFd;
use std::os::fd::RawFd;
use std::rc::Rc;
use std::time::Duration;
use std::time::Instant;

use super::clock::Clock as _;
use super::clock::SystemClock;
use crate::sys::timer;

/// A request that is read within this time after the previous reply has not waited, so the kernel is not asked.
const WAIT_MIN: Duration = Duration::from_millis(10);

thread_local! {
    /// Client of the request that this thread works on.
    static CURRENT: RefCell<Option<Rc<Peer>>> = const { RefCell::new(None) };
}

/// The client of one connection.
pub struct Peer {
    /// `None` after the socket was closed.
    socket: Cell<Option<RawFd>>,
    /// Time at which the first bytes of the current request arrived.
    arrived: Cell<Instant>,
    /// Time at which the previous reply ended.
    replied: Cell<Option<Instant>>,
    /// Id of the current request.
    request: Cell<u64>,
}

/// Makes a peer the [current](Peer::current) one until this value is dropped.
pub struct EnteredPeer(Option<Rc<Peer>>);

impl Drop for EnteredPeer {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

impl Peer {
    /// Creates the peer of a socket. [`Self::forget_socket`] must be called before the socket is closed.
    pub fn new(socket: &impl AsRawFd) -> Rc<Self> {
        let socket = Cell::new(Some(socket.as_raw_fd()));
        Rc::new(Self {
            socket,
            arrived: Cell::new(timer::now()),
            replied: Cell::new(None),
            request: Cell::new(0),
        })
    }

    /// Returns the client of the request that this thread works on.
    pub fn current() -> Option<Rc<Self>> {
        CURRENT.with_borrow(Clone::clone)
    }

    /// Makes this the current peer, for the request with this id.
    pub fn enter(self: &Rc<Self>, request: u64) -> EnteredPeer {
        self.request.set(request);
        EnteredPeer(CURRENT.replace(Some(Rc::clone(self))))
    }

    /// Returns the id of the current request.
    pub const fn request(&self) -> u64 {
        self.request.get()
    }

    /// Records that the socket is about to be closed.
    pub fn forget_socket(&self) {
        self.socket.set(None);
    }

    /// Records that the first bytes of a request can be read. They must not have been read yet.
    pub fn note_arrival(&self) {
        let now = timer::now();
        let may_have_waited = self.replied.get().is_none_or(|replied| now - replied > WAIT_MIN);
        let stamp = self.socket.get().filter(|_| may_have_waited).and_then(kernel::receive_time);
        let waited = stamp.map(|stamp| SystemClock.now().since(stamp)).unwrap_or_default();
        self.arrived.set(now.checked_sub(waited).unwrap_or(now));
    }

    /// Records that a reply has ended.
    pub fn note_reply(&self) {
        self.replied.set(Some(timer::now()));
    }

    /// Returns whether the client has closed the connection, or only its sending side.
    pub fn has_closed(&self) -> bool {
        self.age_if_closed().is_some()
    }

    /// Returns the time since the request was sent, if the client [has closed](Self::has_closed). A pipelined request
    /// counts as sent after the previous reply, unless the client has refused that reply.
    pub fn age_if_closed(&self) -> Option<Duration> {
        let (is_closed, is_reset) = self.socket.get().map_or((true, true), kernel::closed_and_reset);
        let replied = self.replied.get().filter(|_| !is_reset);
        is_closed.then(|| {
            timer::since(replied.map_or(self.arrived.get(), |replied| replied.max(self.arrived.get())))
        })
    }
}

/// Lets the kernel note when bytes arrive on the connections of a listener.
pub fn record_receive_times(listener: &impl AsRawFd) -> io::Result<()> {
    kernel::record_receive_times(listener.as_raw_fd())
}

/// Returns the number of bytes that were written to a socket, and that the client has not acknowledged.
pub fn unacknowledged_bytes(socket: &impl AsRawFd) -> usize {
    kernel::unacknowledged_bytes(socket.as_raw_fd())
}

/// Other systems tell nothing, so a request counts as new, and its client as connected.
#[cfg(not(target_os = "linux"))]
mod kernel {
    use std::io;
    use std::os::fd::RawFd;

    use crate::base::Timestamp;

    pub(super) fn record_receive_times(_: RawFd) -> io::Result<()> {
        Ok(())
    }

    pub(super) fn receive_time(_: RawFd) -> Option<Timestamp> {
        None
    }

    pub(super) fn closed_and_reset(_: RawFd) -> (bool, bool) {
        (false, false)
    }

    pub(super) fn unacknowledged_bytes(_: RawFd) -> usize {
        0
    }
}

#[cfg(target_os = "linux")]
#[expect(
    unsafe_code,
    reason = "no dependency has these calls; each gets pointers to local values with their sizes"
)]
mod kernel {
    use std::ffi::c_int;
    use std::io;
    use std::os::fd::RawFd;

    use crate::base::Timestamp;

    pub(super) fn record_receive_times(socket: RawFd) -> io::Result<()> {
        let (on, size): (c_int, _) = (1, size_of::<c_int>() as libc::socklen_t);
        // SAFETY: the call reads `size` bytes of `on`.
        let result = unsafe {
            libc::setsockopt(socket, libc::SOL_SOCKET, libc::SO_TIMESTAMPNS, (&raw const on).cast(), size)
        };
        if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
    }

    /// Returns the time at which the next unread byte arrived.
    pub(super) fn receive_time(socket: RawFd) -> Option<Timestamp> {
        let (mut byte, mut control) = (0_u8, [0_u64; 8]);
        let mut data = libc::iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
        // SAFETY: zeros are a valid `msghdr`. The call writes at most one byte to `byte`, and at most the size of `control`
        // to `control`, which is aligned for its messages. A message of this type contains a `timespec`.
        let time = unsafe {
            let mut message: libc::msghdr = std::mem::zeroed();
            (message.msg_iov, message.msg_iovlen) = (&raw mut data, 1);
            (message.msg_control, message.msg_controllen) =
                (control.as_mut_ptr().cast(), size_of_val(&control) as _);
            if libc::recvmsg(socket, &raw mut message, libc::MSG_PEEK | libc::MSG_DONTWAIT) != 1 {
                return None;
            }
            let header = libc::CMSG_FIRSTHDR(&raw const message);
            header.as_ref().filter(|header| {
                (header.cmsg_level, header.cmsg_type) == (libc::SOL_SOCKET, libc::SCM_TIMESTAMPNS)
            })?;
            libc::CMSG_DATA(header).cast::<libc::timespec>().read_unaligned()
        };
        u64::try_from(time.tv_sec * 1000 + time.tv_nsec / 1_000_000).ok().map(Timestamp::from_millis)
    }

    pub(super) fn closed_and_reset(socket: RawFd) -> (bool, bool) {
        let mut request = libc::pollfd { fd: socket, events: libc::POLLRDHUP, revents: 0 };
        // SAFETY: the call gets one `pollfd`, and does not wait.
        unsafe { libc::poll(&raw mut request, 1, 0) };
        (request.revents != 0, request.revents & (libc::POLLHUP | libc::POLLERR) != 0)
    }

    pub(super) fn unacknowledged_bytes(socket: RawFd) -> usize {
        let mut bytes: c_int = 0;
        // SAFETY: this request writes one `int`.
        unsafe { libc::ioctl(socket, libc::TIOCOUTQ, &raw mut bytes) };
        bytes.try_into().unwrap_or(0)
    }
}

#[cfg(test)]
#[path = "peer_tests.rs"]
mod tests;
