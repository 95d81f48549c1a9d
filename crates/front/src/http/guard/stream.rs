//! Stream between the socket and actix, which sees every byte.
//!
//! Invariants:
//! - actix gets one request at a time. It gets the next head only when the last reply is written to the
//!   socket. So pipelined or smuggled requests are not parsed before their turn, and what actix writes before
//!   it calls the service is an error reply of its own.
//! - Bytes after the end of a body are held back. Bytes that break the chunked encoding are never passed to
//!   actix.
//! - A connection is drained before it is closed ([`drain`]).

use std::cell::RefCell;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use bytes::Buf as _;
use bytes::BytesMut;
use tokio::io::AsyncRead;
use tokio::io::AsyncWrite;
use tokio::io::ReadBuf;

use super::batch::YieldPoint;
use super::connection::Connection;
use super::connection::Phase;
use super::connection::TimeoutKind;
use super::direct_body::DirectBody;
use super::direct_reply::DirectReply;
use super::drain::drain;
use super::framing::Framing;
use super::head;
use super::head::Scan;
use super::protocol_error::ProtocolError;
use crate::s3::error_code::ErrorCode;
use crate::sys::peer::Peer;
use crate::tls::Socket;

/// Size of a read in bytes while a head is incomplete.
const PIECE_BYTES: usize = 4096;

/// Socket of a connection. `None` after it was handed to the drain task.
pub(super) type SharedSocket = Rc<RefCell<Option<Socket>>>;

/// Socket and state of one connection.
pub(super) struct Stream {
    socket: SharedSocket,
    connection: Rc<Connection>,
    peer: Rc<Peer>,
    bounds: Bounds,
    /// Received bytes that were not passed to actix yet.
    pending: BytesMut,
    /// Number of bytes at the beginning of `pending` that belong to a validated head.
    head_left: usize,
    scan: Scan,
    framing: Framing,
    /// Error reply of the guard that is written before the connection is closed.
    error_reply: BytesMut,
    /// Reply whose body this stream writes.
    direct_reply: Option<Box<DirectReply>>,
    before_write: YieldPoint,
}

/// Limits for the size of a head.
#[derive(Debug, Clone, Copy)]
pub(super) struct Bounds {
    /// Maximum size of the request line and headers in bytes.
    pub header_bytes_max: usize,
    /// Maximum number of headers.
    pub headers_max: usize,
}

impl Stream {
    pub(super) fn new(socket: Socket, connection: Rc<Connection>, bounds: Bounds) -> Self {
        Self {
            peer: Peer::new(socket.tcp()),
            socket: Rc::new(RefCell::new(Some(socket))),
            connection,
            bounds,
            pending: BytesMut::new(),
            head_left: 0,
            scan: Scan::default(),
            framing: Framing::Complete,
            error_reply: BytesMut::new(),
            direct_reply: None,
            before_write: YieldPoint::default(),
        }
    }

    pub(super) fn connection(&self) -> &Rc<Connection> {
        &self.connection
    }

    pub(super) const fn peer(&self) -> &Rc<Peer> {
        &self.peer
    }

    /// Returns whether the socket is open and has a property.
    pub(super) fn socket_is(&self, property: fn(&Socket) -> bool) -> bool {
        self.socket.borrow().as_ref().is_some_and(property)
    }

    /// Reads bytes into `into` and returns their number; 0 at the end of the stream.
    fn receive(&mut self, cx: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
        let before = into.filled().len();
        self.connection.poll_receive(&self.socket, |socket| {
            Pin::new(socket).poll_read(cx, into).map_ok(|()| into.filled().len() - before)
        })
    }

    /// Returns whether no byte of a further request has arrived. The socket then wakes the task for it. With TLS, such bytes can
    /// be in a buffer.
    fn is_idle(&self, cx: &mut Context<'_>) -> bool {
        let Some(Socket::Plain(socket)) = &*self.socket.borrow() else { return false };
        self.pending.is_empty()
            && self.framing == Framing::Complete
            && socket.poll_read_ready(cx).is_pending()
    }

    /// Prepares an error reply, after which the connection is closed.
    fn reply_with_error(&mut self, error: &ProtocolError, head: &[u8]) {
        tracing::debug!(refusal = ?error, "rejected before the request reached the application");
        let mut reply = error.wire();
        if head.starts_with(b"HEAD ") {
            // A reply to HEAD has headers but no body (RFC 9110 section 9.3.2).
            let end = memchr::memmem::find(&reply, b"\r\n\r\n").map_or(reply.len(), |at| at + 4);
            reply.truncate(end);
        }
        self.error_reply.extend_from_slice(&reply);
        self.pending.clear();
        self.connection.close();
    }

    fn poll_head(&mut self, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.pending.is_empty() {
            if self.socket.borrow().as_ref().is_some_and(|socket| socket.tcp().poll_read_ready(cx).is_ready())
            {
                self.peer.note_arrival();
            }
            let before = buf.filled().len();
            if ready!(self.receive(cx, buf))? == 0 {
                return Poll::Ready(Ok(()));
            }
            if self.pass_complete_head(buf, before) {
                return Poll::Ready(Ok(()));
            }
            self.pending.extend_from_slice(&buf.filled()[before..]);
            buf.set_filled(before);
        }
        loop {
            match self.parse_buffered_head() {
                Ok(true) => {
                    self.hand_over(buf);
                    return Poll::Ready(Ok(()));
                }
                Ok(false) => {}
                Err(error) => {
                    let head = self.pending.split();
                    self.reply_with_error(&error, &head);
                    return Poll::Ready(Ok(()));
                }
            }
            self.connection.start_head();
            let mut piece = [0; PIECE_BYTES];
            let mut into = ReadBuf::new(&mut piece);
            if ready!(self.receive(cx, &mut into))? == 0 {
                return Poll::Ready(Ok(()));
            }
            self.pending.extend_from_slice(into.filled());
        }
    }

    /// Fast path for a complete head in one read. The head is validated in the buffer of actix, without a
    /// copy.
    fn pass_complete_head(&mut self, buf: &mut ReadBuf<'_>, before: usize) -> bool {
        let bytes = &buf.filled()[before..];
        let Ok(Some(length)) = Scan::default().end(bytes) else {
            return false;
        };
        if length > self.bounds.header_bytes_max {
            return false;
        }
        let Ok(accepted) = head::validate(&bytes[..length], self.bounds.headers_max) else {
            return false;
        };
        if accepted.shortened.is_some() {
            return false;
        }
        self.framing = accepted.framing;
        let body = before + length;
        if let Some(line) = self.framing.is_direct().then(|| head::length_line(&bytes[..length])).flatten() {
            let extra = head::header_of(&bytes[line.clone()]);
            let taken = self.pass_body_directly(&buf.filled()[body..]);
            self.pending.extend_from_slice(&buf.filled()[body + taken..]);
            buf.filled_mut()[before..body].copy_within(line.end.., line.start);
            buf.set_filled(body - line.len());
            self.connection.accept_head(vec![extra]);
            return true;
        }
        self.connection.accept_head(Vec::new());
        let taken = self.follow_body(&buf.filled()[body..]);
        self.pending.extend_from_slice(&buf.filled()[body + taken..]);
        buf.set_filled(body + taken);
        true
    }

    /// Validates the head at the beginning of `pending`. Returns `false` if its end is missing.
    fn parse_buffered_head(&mut self) -> Result<bool, ProtocolError> {
        if self.scan.is_fresh() {
            let empty = head::empty_lines(&self.pending)?;
            self.pending.advance(empty);
            if self.pending.as_ref() == b"\r" {
                return Ok(false);
            }
        }
        let end = self.scan.end(&self.pending)?;
        let bytes_max = self.bounds.header_bytes_max;
        if end.unwrap_or(self.pending.len()) > bytes_max {
            return Err(ProtocolError::over_limit(head::TOO_LARGE, bytes_max, "bytes in its headers"));
        }
        let Some(length) = end else { return Ok(false) };
        let accepted = head::validate(&self.pending[..length], self.bounds.headers_max)?;
        self.scan = Scan::default();
        self.framing = accepted.framing;
        self.connection.set_body_left(self.framing.left());
        self.head_left = length;
        let mut extra = Vec::new();
        if let Some((short, rest)) = accepted.shortened {
            self.head_left = short.len();
            let rest_of_input = self.pending.split_off(length);
            self.pending = BytesMut::from(short.as_slice());
            self.pending.unsplit(rest_of_input);
            extra = rest;
        } else if self.framing.is_direct()
            && let Some(line) = head::length_line(&self.pending[..length])
        {
            extra.push(head::header_of(&self.pending[line.clone()]));
            let mut rest_of_input = self.pending.split_off(length);
            let taken = self.pass_body_directly(&rest_of_input);
            rest_of_input.advance(taken);
            self.pending.copy_within(line.end.., line.start);
            self.head_left = length - line.len();
            self.pending.truncate(self.head_left);
            self.pending.unsplit(rest_of_input);
        }
        self.connection.accept_head(extra);
        Ok(true)
    }

    /// Lets the handler read the body from the socket. actix gets a head without a length, so for it there is no body.
    /// Returns how many of the bytes after the head belong to the body.
    fn pass_body_directly(&mut self, received: &[u8]) -> usize {
        let length = self.framing.left().unwrap_or(0);
        let taken = (received.len() as u64).min(length) as usize;
        self.connection.set_body_left(Some(length - taken as u64));
        self.connection.pass_body(DirectBody::new(Rc::clone(&self.socket), &received[..taken]));
        self.framing = Framing::Complete;
        taken
    }

    /// Passes pending bytes to actix, up to the end of the current request.
    fn hand_over(&mut self, buf: &mut ReadBuf<'_>) {
        if self.head_left > 0 {
            let taken = self.head_left.min(buf.remaining());
            buf.put_slice(&self.pending.split_to(taken));
            self.head_left -= taken;
        }
        if self.head_left == 0 && self.framing != Framing::Complete && !self.pending.is_empty() {
            let length = self.pending.len().min(buf.remaining());
            let bytes = self.pending.split();
            let taken = self.follow_body(&bytes[..length]);
            buf.put_slice(&bytes[..taken]);
            self.pending = bytes;
            self.pending.advance(taken);
        }
        if self.pending.is_empty() {
            // Free the buffer, so that idle connections use no memory.
            self.pending = BytesMut::new();
        }
    }

    fn poll_body(&mut self, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.head_left > 0 || !self.pending.is_empty() {
            self.hand_over(buf);
            return Poll::Ready(Ok(()));
        }
        let before = buf.filled().len();
        ready!(self.receive(cx, buf))?;
        let taken = self.follow_body(&buf.filled()[before..]);
        self.pending.extend_from_slice(&buf.filled()[before + taken..]);
        buf.set_filled(before + taken);
        Poll::Ready(Ok(()))
    }

    fn follow_body(&mut self, bytes: &[u8]) -> usize {
        let (taken, result) = self.framing.follow(bytes);
        if result.is_err() {
            self.connection.break_body();
        }
        if taken > 0 {
            // The client has sent data, so the connection no longer waits for it.
            self.connection.set_waits_for_body(false);
        }
        self.connection.hand_over(taken);
        self.connection.set_body_left(self.framing.left());
        taken
    }

    /// Returns the reply that this stream writes, if actix has encoded its head.
    fn direct_reply(&mut self) -> Option<&mut DirectReply> {
        if self.direct_reply.is_none() {
            self.direct_reply = self.connection.take_direct_reply();
        }
        self.direct_reply.as_deref_mut()
    }

    /// Writes the rest of a reply whose body this stream writes.
    fn poll_direct_reply(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.direct_reply().is_none() {
            return Poll::Ready(Ok(()));
        }
        let mut socket = self.socket.borrow_mut();
        let (Some(reply), Some(socket)) = (&mut self.direct_reply, &mut *socket) else {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        };
        loop {
            match reply.poll_write_to(socket, cx) {
                Poll::Ready(Ok(0)) => break,
                Poll::Ready(Ok(written)) => self.connection.count_sent(written),
                Poll::Ready(Err(error)) => return Poll::Ready(Err(error)),
                Poll::Pending => {
                    if reply.is_blocked() {
                        self.connection.block_writing();
                    }
                    return Poll::Pending;
                }
            }
        }
        self.direct_reply = None;
        Poll::Ready(Ok(()))
    }

    /// Writes the error reply of the guard to the socket.
    fn poll_error_reply(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut socket = self.socket.borrow_mut();
        let Some(socket) = &mut *socket else {
            return Poll::Ready(Ok(()));
        };
        while !self.error_reply.is_empty() {
            let written = ready!(Pin::new(&mut *socket).poll_write(cx, &self.error_reply))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.error_reply.advance(written);
        }
        Pin::new(socket).poll_flush(cx)
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        this.connection.set_waker(cx.waker());
        if let Some(timeout) = this.connection.timeout() {
            match timeout {
                TimeoutKind::Request => {}
                // The handler reads the body itself, and sees that it is late.
                TimeoutKind::Body
                    if this.framing == Framing::Complete && this.connection.phase() != Phase::Closing =>
                {
                    this.connection.park();
                    return Poll::Pending;
                }
                TimeoutKind::Body => {}
                TimeoutKind::Head if this.connection.phase() == Phase::Closing => {}
                TimeoutKind::Head => {
                    this.reply_with_error(&ProtocolError::new(ErrorCode::RequestTimeout), &[]);
                }
                TimeoutKind::Reply => return Poll::Ready(Err(io::ErrorKind::TimedOut.into())),
            }
            return Poll::Ready(Ok(()));
        }
        if this.head_left > 0 || this.framing != Framing::Complete {
            let is_over = this.connection.body_abort().is_some() || this.connection.phase() == Phase::Closing;
            if is_over && this.head_left == 0 {
                // actix would drain the connection while it keeps its large buffers. The drain task needs
                // only a small one.
                return Poll::Ready(Ok(()));
            }
            if this.head_left == 0 && this.connection.is_window_full() {
                this.connection.park();
                return Poll::Pending;
            }
            return this.poll_body(cx, buf);
        }
        match this.connection.phase() {
            Phase::Closing => Poll::Ready(Ok(())),
            Phase::Ready if this.connection.is_stopping() && this.pending.is_empty() => Poll::Ready(Ok(())),
            Phase::Ready => this.poll_head(cx, buf),
            Phase::Parsing | Phase::Serving | Phase::Flushing => {
                this.connection.park();
                Poll::Pending
            }
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        if this.connection.timeout() == Some(TimeoutKind::Reply) {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        match this.connection.phase() {
            Phase::Parsing => {
                // actix rejects a head that this module accepted. Its reply has no body, so an S3 error
                // document is sent instead.
                let too_large = buf.get(9..12) == Some(b"431".as_slice());
                let code = if too_large { head::TOO_LARGE } else { ErrorCode::BadRequest };
                this.reply_with_error(&ProtocolError::new(code), &[]);
                ready!(this.poll_error_reply(cx))?;
                return Poll::Ready(Ok(buf.len()));
            }
            Phase::Closing => {
                ready!(this.poll_error_reply(cx))?;
                return Poll::Ready(Ok(buf.len()));
            }
            Phase::Flushing => ready!(this.before_write.poll(cx)),
            Phase::Ready | Phase::Serving => {}
        }
        if let Some(reply) = this.direct_reply() {
            reply.add_head(buf);
            return Poll::Ready(Ok(buf.len()));
        }
        let mut socket = this.socket.borrow_mut();
        let Some(socket) = &mut *socket else {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        };
        match Pin::new(socket).poll_write(cx, buf) {
            Poll::Ready(Ok(written)) => {
                this.connection.count_sent(written);
                Poll::Ready(Ok(written))
            }
            Poll::Pending => {
                this.connection.block_writing();
                Poll::Pending
            }
            failed => failed,
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = &mut *self;
        if this.connection.timeout() == Some(TimeoutKind::Reply) {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        ready!(this.poll_direct_reply(cx))?;
        // TLS has a buffer of its own.
        if let Some(socket) = &mut *this.socket.borrow_mut() {
            if Pin::new(socket).poll_flush(cx)?.is_pending() {
                this.connection.block_writing();
                return Poll::Pending;
            }
            this.connection.count_sent(0);
        }
        this.before_write = YieldPoint::default();
        if this.connection.phase() == Phase::Flushing {
            this.peer.note_reply();
        }
        // actix flushes when it has written everything.
        this.connection.flushed(|| this.is_idle(cx));
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_error_reply(cx))?;
        match &mut *self.socket.borrow_mut() {
            Some(socket) => Pin::new(socket).poll_shutdown(cx),
            None => Poll::Ready(Ok(())),
        }
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.connection.set_closed();
        self.peer.forget_socket();
        if self.connection.timeout() == Some(TimeoutKind::Reply) {
            return;
        }
        if let (Some(socket), Ok(runtime)) =
            (self.socket.borrow_mut().take(), tokio::runtime::Handle::try_current())
        {
            // The task of the connection has ended, so draining needs its own task.
            drop(runtime.spawn(drain(socket)));
        }
    }
}
