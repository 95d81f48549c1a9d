//! State of one connection, which the parts of the guard share.
//!
//! One task owns a connection, so cells are sufficient. The stream records bytes, the service records the
//! phase of the request, and the watchdog records timeouts:
//!
//! ```text
//!          head accepted        handler called        reply encoded         reply flushed
//!   Ready ────────────▶ Parsing ──────────────▶ Serving ─────────────▶ Flushing ────────────▶ Ready
//!     │ refused, timeout   │ refused by actix                             (only while the stream exists)
//!     └────────▶ Closing ◀─┘
//! ```

use std::cell::Cell;
use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::task::Waker;
use std::task::ready;

use super::direct_body::DirectBody;
use super::direct_reply::DirectReply;
use super::head::RawHeader;
use super::stream::SharedSocket;
use crate::sys::metrics::Metrics;
use crate::tls::Socket;

/// Maximum number of body bytes that wait for a handler which is busy, for example waiting for a buffer. No
/// memory budget includes these bytes, and thousands of connections can wait. Further bytes stay with the
/// client.
const WINDOW_BYTES: usize = 64 << 10;

/// Phase of the current request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// No request is running. The next bytes begin a head.
    Ready,
    /// actix has a validated head but has not called the service yet. If actix writes something in this
    /// phase, it is an error reply of its own.
    Parsing,
    /// The service processes the request.
    Serving,
    /// The reply is encoded. Its last bytes may still wait to be written to the socket.
    Flushing,
    /// No further request is read.
    Closing,
}

/// Timeout that expired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TimeoutKind {
    /// The next request did not arrive in time.
    Request,
    /// The rest of a head did not arrive in time.
    Head,
    /// The rest of a body that the handler waits for did not arrive in time.
    Body,
    /// The client did not read the reply in time.
    Reply,
}

/// Reason why a body ends early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BodyAbort {
    /// The client was too slow.
    Late,
    /// The chunked encoding is invalid.
    Broken,
}

/// State of one connection.
pub(super) struct Connection {
    phase: Cell<Phase>,
    timeout: Cell<Option<TimeoutKind>>,
    body_abort: Cell<Option<BodyAbort>>,
    stopping: Cell<bool>,
    closed: Cell<bool>,
    /// Number of accepted request heads.
    requests: Cell<u64>,
    /// Bytes that the stream received.
    received: Cell<u64>,
    sent: Cell<u64>,
    /// Bytes of the body that the stream has not passed to actix yet; `None` if the body is chunked.
    body_left: Cell<Option<u64>>,
    /// Bytes of the body that were passed to actix but not read by the handler. Reset to 0 when the handler
    /// has read everything.
    unread: Cell<usize>,
    /// True if a part of a head has arrived.
    head_started: Cell<bool>,
    /// True if the handler waits for the body.
    waits_for_body: Cell<bool>,
    /// True if the socket accepts no more bytes of the reply.
    write_blocked: Cell<bool>,
    /// True if the connection is closed after the current reply.
    closes_after_reply: Cell<bool>,
    /// True if reading waits for the next phase, or for the handler to read the body.
    parked: Cell<bool>,
    waker: RefCell<Option<Waker>>,
    metrics: Arc<Metrics>,
    extra: RefCell<Vec<RawHeader>>,
    /// Body that the handler reads from the socket.
    direct_body: Cell<Option<DirectBody>>,
    /// Reply that the stream writes after actix has encoded its head.
    direct_reply: Cell<Option<Box<DirectReply>>>,
}

impl Connection {
    /// Creates the state of a connection that was just accepted.
    pub(super) fn new(metrics: Arc<Metrics>) -> Rc<Self> {
        metrics.connections.inc();
        Rc::new(Self {
            metrics,
            phase: Cell::new(Phase::Ready),
            timeout: Cell::new(None),
            body_abort: Cell::new(None),
            stopping: Cell::new(false),
            closed: Cell::new(false),
            requests: Cell::new(0),
            received: Cell::new(0),
            sent: Cell::new(0),
            body_left: Cell::new(Some(0)),
            unread: Cell::new(0),
            head_started: Cell::new(false),
            waits_for_body: Cell::new(false),
            write_blocked: Cell::new(false),
            closes_after_reply: Cell::new(false),
            parked: Cell::new(false),
            waker: RefCell::new(None),
            extra: RefCell::new(Vec::new()),
            direct_body: Cell::new(None),
            direct_reply: Cell::new(None),
        })
    }

    pub(super) fn phase(&self) -> Phase {
        self.phase.get()
    }

    pub(super) fn timeout(&self) -> Option<TimeoutKind> {
        self.timeout.get()
    }

    pub(super) fn requests(&self) -> u64 {
        self.requests.get()
    }

    pub(super) fn received(&self) -> u64 {
        self.received.get()
    }

    pub(super) fn sent(&self) -> u64 {
        self.sent.get()
    }

    // Methods for the stream.

    /// Stores the waker of the task for [`Self::wake`].
    pub(super) fn set_waker(&self, waker: &Waker) {
        let mut current = self.waker.borrow_mut();
        match &mut *current {
            Some(current) => current.clone_from(waker),
            None => *current = Some(waker.clone()),
        }
    }

    /// Calls `read` with the socket, and counts the bytes that it returns; 0 at the end of the stream. A connection reset counts
    /// as the end, so the handler learns that the body ended.
    pub(super) fn poll_receive(
        &self,
        socket: &SharedSocket,
        read: impl FnOnce(&mut Socket) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        let received = match socket.borrow_mut().as_mut().map_or(Poll::Ready(Ok(0)), read) {
            Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::ConnectionReset => 0,
            received => ready!(received)?,
        };
        self.received.set(self.received.get() + received as u64);
        Poll::Ready(Ok(received))
    }

    /// Passes a body to the handler, which reads it from the socket.
    pub(super) fn pass_body(&self, body: DirectBody) {
        self.direct_body.set(Some(body));
    }

    pub(super) fn count_sent(&self, bytes: usize) {
        self.sent.set(self.sent.get() + bytes as u64);
        self.write_blocked.set(false);
    }

    pub(super) fn block_writing(&self) {
        self.write_blocked.set(true);
    }

    /// Returns the reply that the stream must write, once.
    pub(super) fn take_direct_reply(&self) -> Option<Box<DirectReply>> {
        self.direct_reply.take()
    }

    pub(super) fn start_head(&self) {
        self.head_started.set(true);
    }

    /// Records that a valid head is passed to actix. `extra` are the headers that actix does not get.
    pub(super) fn accept_head(&self, extra: Vec<RawHeader>) {
        self.unread.set(0);
        self.phase.set(Phase::Parsing);
        self.head_started.set(false);
        self.requests.set(self.requests.get() + 1);
        self.extra.replace(extra);
    }

    /// Records that bytes of the body are passed to actix.
    pub(super) fn hand_over(&self, bytes: usize) {
        self.unread.set(self.unread.get() + bytes);
    }

    /// Returns whether the maximum number of body bytes waits for the handler.
    pub(super) fn is_window_full(&self) -> bool {
        self.unread.get() >= WINDOW_BYTES
    }

    pub(super) fn set_body_left(&self, left: Option<u64>) {
        self.body_left.set(left);
    }

    /// Records that the rest of the body cannot be read, because its encoding is invalid.
    pub(super) fn break_body(&self) {
        self.body_abort.set(Some(BodyAbort::Broken));
    }

    pub(super) fn close(&self) {
        self.phase.set(Phase::Closing);
    }

    pub(super) fn park(&self) {
        self.parked.set(true);
    }

    /// Records that everything that actix had to write is written to the socket.
    /// `is_idle` must return `true` only if nothing can be read, and the socket wakes the task when that changes.
    pub(super) fn flushed(&self, is_idle: impl FnOnce() -> bool) {
        if self.phase.get() == Phase::Flushing {
            self.phase.set(if self.closes_after_reply.get() { Phase::Closing } else { Phase::Ready });
            let stays_open =
                self.phase.get() == Phase::Ready && !self.is_stopping() && self.timeout().is_none();
            if self.parked.replace(false) && !(stays_open && is_idle()) {
                self.wake();
            }
        }
    }

    pub(super) fn set_closed(&self) {
        self.closed.set(true);
        self.metrics.connections.dec();
        self.waker.replace(None);
        self.direct_body.take();
        self.direct_reply.take();
    }

    // Methods for the service.

    /// Records that the service has the request. Returns the headers that actix did not get.
    pub(super) fn start_handler(&self) -> Vec<RawHeader> {
        self.phase.set(Phase::Serving);
        self.extra.take()
    }

    /// Returns the body that the handler must read from the socket, once.
    pub(super) fn take_body(&self) -> Option<DirectBody> {
        self.direct_body.take()
    }

    /// Records that the reply is encoded.
    pub(super) fn replied(&self) {
        self.waits_for_body.set(false);
        self.count_read(self.unread.get());
        if self.phase.get() == Phase::Serving {
            self.phase.set(Phase::Flushing);
        }
    }

    /// Passes a reply to the stream, which writes it after the head that actix has encoded.
    pub(super) fn write_directly(&self, reply: Box<DirectReply>) {
        self.direct_reply.set(Some(reply));
    }

    /// Records that the current reply is the last one on the connection.
    pub(super) fn close_after_reply(&self) {
        self.closes_after_reply.set(true);
    }

    /// Records whether the handler waits for the body. If it waits, it has read all bytes that were passed
    /// on. The sum of [`Self::count_read`] is smaller than their number, because it does not include the
    /// chunk framing.
    pub(super) fn set_waits_for_body(&self, waits: bool) {
        self.waits_for_body.set(waits);
        if waits {
            self.count_read(self.unread.get());
        }
    }

    /// Records that the handler has read bytes of the body. Resumes reading when half of the window is free.
    pub(super) fn count_read(&self, bytes: usize) {
        self.unread.set(self.unread.get().saturating_sub(bytes));
        if bytes > 0 && self.unread.get() <= WINDOW_BYTES / 2 && self.parked.replace(false) {
            self.wake();
        }
    }

    pub(super) fn body_abort(&self) -> Option<BodyAbort> {
        let is_late = self.timeout.get() == Some(TimeoutKind::Body);
        self.body_abort.get().or(is_late.then_some(BodyAbort::Late))
    }

    pub(super) fn body_left(&self) -> Option<u64> {
        self.body_left.get()
    }

    pub(super) fn is_stopping(&self) -> bool {
        self.stopping.get()
    }

    // Methods for the watchdog.

    pub(super) fn is_closed(&self) -> bool {
        self.closed.get()
    }

    /// Returns the timeout that currently applies, if the connection waits for its client.
    pub(super) fn waits_for(&self) -> Option<TimeoutKind> {
        match self.phase.get() {
            _ if self.write_blocked.get() => Some(TimeoutKind::Reply),
            Phase::Ready if self.head_started.get() => Some(TimeoutKind::Head),
            // This phase is short, unless actix considers a head incomplete that this module accepted.
            Phase::Parsing => Some(TimeoutKind::Head),
            Phase::Ready => Some(TimeoutKind::Request),
            Phase::Serving if self.waits_for_body.get() => Some(TimeoutKind::Body),
            _ => None,
        }
    }

    /// Records that a timeout expired.
    pub(super) fn expire(&self, what: TimeoutKind) {
        self.timeout.set(Some(what));
        self.wake();
    }

    /// Records that the server stops. The connection accepts no further request.
    pub(super) fn stop(&self) {
        self.stopping.set(true);
        self.wake();
    }

    fn wake(&self) {
        if let Some(waker) = &*self.waker.borrow() {
            waker.wake_by_ref();
        }
    }
}

#[cfg(test)]
#[path = "connection_tests.rs"]
mod tests;
