//! Bodies of requests and replies, with the timeouts and limits of their connection.

use std::any::Any;
use std::cell::Cell;
use std::cell::RefCell;
use std::io;
use std::panic::AssertUnwindSafe;
use std::panic::catch_unwind;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use actix_http::ResponseHead;
use actix_web::body::BodySize;
use actix_web::body::BoxBody;
use actix_web::body::MessageBody;
use actix_web::dev::Payload;
use actix_web::error::PayloadError;
use actix_web::http::header;
use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;

use super::connection::BodyAbort;
use super::connection::Connection;
use super::direct_body::DirectBody;
use super::direct_reply;
use super::direct_reply::DirectReply;
use super::drain::DRAIN;
use crate::sys::metrics::Metrics;
use crate::sys::timer;

/// Maximum number of unread body bytes that are read after the handler has ended, so that the connection can
/// be reused.
const LEFTOVER_BYTES_MAX: u64 = 256 << 10;

/// Request body with timeouts. The handler reads it, but it is kept until the reply is encoded: actix would
/// read a dropped body to its end, however long it is.
pub(super) struct GuardedRequestBody {
    source: RefCell<Source>,
    connection: Rc<Connection>,
    ended: Cell<bool>,
    /// True if the client waits for `100 Continue` before it sends the body.
    expects_continue: bool,
    /// True if the handler waits for a body that the client has not begun to send.
    needs_continue: Cell<bool>,
}

/// Where the bytes of a request body come from.
pub(super) enum Source {
    /// actix reads them from the socket.
    Actix(Payload),
    /// The handler reads them from the socket.
    Socket(DirectBody),
}

impl GuardedRequestBody {
    pub(super) fn new(source: Source, connection: Rc<Connection>, expects_continue: bool) -> Rc<Self> {
        Rc::new(Self {
            source: RefCell::new(source),
            connection,
            ended: Cell::new(false),
            expects_continue,
            needs_continue: Cell::new(false),
        })
    }

    /// Returns the payload for the handler.
    pub(super) fn reader(self: &Rc<Self>) -> Payload {
        Payload::Stream { payload: Box::pin(Reader(Rc::clone(self))) }
    }

    /// Returns a reader without a buffer in between, if the handler reads from the socket.
    pub(super) fn socket_reader(self: &Rc<Self>) -> Option<SocketBody> {
        matches!(&*self.source.borrow(), Source::Socket(_)).then(|| SocketBody(Rc::clone(self)))
    }

    /// Returns whether `100 Continue` must be sent.
    pub(super) fn needs_continue(&self) -> bool {
        self.needs_continue.get()
    }

    /// Reads the rest of the body if it is short. Returns `false` if the connection must be closed instead.
    pub(super) async fn finish(self: &Rc<Self>) -> bool {
        let waits_for_continue = self.expects_continue && !self.needs_continue.get();
        if self.ended.get() {
            return true;
        }
        if waits_for_continue || self.connection.body_left().is_some_and(|left| left > LEFTOVER_BYTES_MAX) {
            return false;
        }
        let mut reader = Reader(Rc::clone(self));
        let mut budget = LEFTOVER_BYTES_MAX;
        let reading = async {
            while let Some(Ok(bytes)) = reader.next().await {
                match budget.checked_sub(bytes.len() as u64) {
                    Some(left) => budget = left,
                    None => return,
                }
            }
        };
        // The result of the timeout does not matter: `ended` shows whether the end was reached.
        let _ = timer::timeout(DRAIN, reading).await;
        self.connection.set_waits_for_body(false);
        self.ended.get()
    }

    fn poll(&self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, PayloadError>>> {
        if self.ended.get() {
            return Poll::Ready(None);
        }
        let polled = match &mut *self.source.borrow_mut() {
            Source::Actix(payload) => Pin::new(payload).poll_next(cx),
            Source::Socket(_) if self.connection.body_abort().is_some() => {
                Poll::Ready(Some(Err(self.error())))
            }
            Source::Socket(body) => {
                body.poll_next(&self.connection, cx).map(|next| Some(next?.map_err(PayloadError::Io)))
            }
        };
        self.record_wait(polled.is_pending());
        match &polled {
            Poll::Pending => {}
            Poll::Ready(None) => self.ended.set(true),
            Poll::Ready(Some(Err(_))) => return Poll::Ready(Some(Err(self.error()))),
            Poll::Ready(Some(Ok(bytes))) => self.connection.count_read(bytes.len()),
        }
        polled
    }

    /// Reads the next bytes from the socket into `out`. Returns `None` if they must be read by [`Self::poll`].
    fn poll_read(&self, cx: &mut Context<'_>, out: &mut [u8]) -> Poll<Option<Result<usize, PayloadError>>> {
        let Source::Socket(body) = &*self.source.borrow() else { return Poll::Ready(None) };
        if self.ended.get() || self.connection.body_abort().is_some() {
            return Poll::Ready(None);
        }
        let polled = body.poll_read(&self.connection, cx, out);
        self.record_wait(polled.is_pending());
        polled.map(|read| Some(read?.map_err(|_| self.error())))
    }

    /// Records whether the handler waits for the client.
    fn record_wait(&self, waits: bool) {
        self.connection.set_waits_for_body(waits);
        if waits {
            self.needs_continue.set(self.expects_continue);
        }
    }

    fn error(&self) -> PayloadError {
        match self.connection.body_abort() {
            Some(BodyAbort::Late) => PayloadError::Io(io::ErrorKind::TimedOut.into()),
            Some(BodyAbort::Broken) => PayloadError::Io(io::ErrorKind::InvalidData.into()),
            None => PayloadError::Incomplete(None),
        }
    }
}

struct Reader(Rc<GuardedRequestBody>);

impl Stream for Reader {
    type Item = Result<Bytes, PayloadError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll(cx)
    }
}

/// Reads a request body from the socket into a buffer of the caller.
#[derive(Clone)]
pub struct SocketBody(Rc<GuardedRequestBody>);

impl SocketBody {
    /// Reads the next bytes into `out` and returns their number. Returns `None` if the next bytes, or the end, must be read from the
    /// payload of the request.
    pub(in crate::http) fn poll_read(
        &self,
        cx: &mut Context<'_>,
        out: &mut [u8],
    ) -> Poll<Option<Result<usize, PayloadError>>> {
        self.0.poll_read(cx, out)
    }
}

/// Reply body with timeouts. It is dropped when the reply is encoded or the connection is closed.
pub struct GuardedReplyBody {
    content: Content,
    connection: Rc<Connection>,
    request_body: Option<Rc<GuardedRequestBody>>,
    metrics: Arc<Metrics>,
}

enum Content {
    /// actix reads the bytes and writes them.
    Body(BoxBody),
    /// actix reads nothing, but the length is that of this body: the request was HEAD.
    Length(BoxBody),
    /// The stream writes the bytes. It gets the reply when actix has encoded the head.
    Direct(Option<Box<DirectReply>>),
    /// The body has failed.
    Failed,
}

impl GuardedReplyBody {
    /// Creates the body of the reply with this head. If there is a `request_body`, it is dropped after the reply.
    pub(super) fn new(
        head: &mut ResponseHead,
        body: BoxBody,
        is_head_request: bool,
        connection: Rc<Connection>,
        request_body: Option<Rc<GuardedRequestBody>>,
        metrics: Arc<Metrics>,
    ) -> Self {
        let content = match direct_reply::length(&body) {
            _ if is_head_request => Content::Length(body),
            // If a request body is left, actix must drain the connection after the reply, so it writes the reply too.
            Some(length) if request_body.as_ref().is_none_or(|request_body| request_body.ended.get()) => {
                // actix writes this header, and no body.
                head.headers_mut().insert(header::CONTENT_LENGTH, length.into());
                head.no_chunking(true);
                Content::Direct(Some(Box::new(DirectReply::new(body, length, Arc::clone(&metrics)))))
            }
            _ => Content::Body(body),
        };
        Self { content, connection, request_body, metrics }
    }
}

impl MessageBody for GuardedReplyBody {
    type Error = Box<dyn std::error::Error>;

    fn size(&self) -> BodySize {
        match &self.content {
            Content::Body(body) | Content::Length(body) => body.size(),
            Content::Direct(_) => BodySize::Stream,
            Content::Failed => BodySize::None,
        }
    }

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, Self::Error>>> {
        let this = &mut *self;
        match &mut this.content {
            Content::Body(body) => {
                let polled = poll_unwinding(body, cx, &this.metrics);
                if matches!(polled, Poll::Ready(Some(Err(_)))) {
                    this.content = Content::Failed;
                }
                polled
            }
            Content::Direct(reply) => {
                if let Some(reply) = reply.take() {
                    this.connection.write_directly(reply);
                }
                Poll::Ready(None)
            }
            Content::Length(_) | Content::Failed => Poll::Ready(None),
        }
    }
}

/// Polls a body. A panic is counted and becomes an error.
pub(super) fn poll_unwinding(
    body: &mut BoxBody,
    cx: &mut Context<'_>,
    metrics: &Metrics,
) -> Poll<Option<Result<Bytes, Box<dyn std::error::Error>>>> {
    catch_unwind(AssertUnwindSafe(|| Pin::new(body).poll_next(cx))).unwrap_or_else(|panic| {
        report_panic(&*panic, metrics);
        Poll::Ready(Some(Err("the reply body panicked".into())))
    })
}

impl Drop for GuardedReplyBody {
    fn drop(&mut self) {
        self.request_body = None;
        self.connection.replied();
    }
}

/// Logs and counts a panic. The process continues.
pub(super) fn report_panic(panic: &(dyn Any + Send), metrics: &Metrics) {
    metrics.panics.inc();
    let text =
        panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    tracing::error!(panic = text.unwrap_or("(not text)"), "a request handler panicked");
}
