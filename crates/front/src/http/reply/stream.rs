//! Reply bodies for actix.

use std::pin::Pin;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use actix_web::body::BodySize;
use actix_web::body::MessageBody;
use bytes::Bytes;
use futures_util::Stream;

use crate::gateway::request_log::RequestLog;
use crate::ops;
use crate::store::Error;
use crate::store::ObjectReader;

/// Data of an object. `Content-Length` is already sent when data is read. If a read fails, the connection is
/// closed, so the client does not mistake a part for the complete object.
pub struct ObjectBody {
    reader: ObjectReader,
    request_log: RequestLog,
}

impl ObjectBody {
    /// Sends the data of `reader`. `request_log` is written when the body has ended.
    pub const fn new(reader: ObjectReader, request_log: RequestLog) -> Self {
        Self { reader, request_log }
    }
}

impl MessageBody for ObjectBody {
    type Error = Error;

    fn size(&self) -> BodySize {
        BodySize::Sized(self.reader.length())
    }

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, Error>>> {
        let entered = self.request_log.scope().enter();
        let chunk = ready!(self.reader.poll_next(cx));
        drop(entered);
        match &chunk {
            Some(Ok(bytes)) => self.request_log.sent += bytes.len() as u64,
            Some(Err(error)) => {
                let request_id = self.request_log.id();
                tracing::error!(%request_id, %error, "the reply was aborted: the object cannot be read");
            }
            None => {}
        }
        Poll::Ready(chunk)
    }
}

/// Reply body from a stream. After an error, the connection is closed without the end of the body.
pub struct StreamedBody {
    length: Option<u64>,
    stream: Pin<Box<dyn Stream<Item = Result<Bytes, ops::Error>>>>,
    request_log: RequestLog,
}

impl StreamedBody {
    /// Sends the data of `stream`, which has `length` bytes if that is known. `request_log` is written when the body has ended.
    pub fn new(
        length: Option<u64>,
        stream: Pin<Box<dyn Stream<Item = Result<Bytes, ops::Error>>>>,
        request_log: RequestLog,
    ) -> Self {
        Self { length, stream, request_log }
    }
}

impl MessageBody for StreamedBody {
    type Error = ops::Error;

    fn size(&self) -> BodySize {
        self.length.map_or(BodySize::Stream, BodySize::Sized)
    }

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, ops::Error>>> {
        let entered = self.request_log.scope().enter();
        let chunk = ready!(self.stream.as_mut().poll_next(cx));
        drop(entered);
        match &chunk {
            Some(Ok(bytes)) => self.request_log.sent += bytes.len() as u64,
            Some(Err(error)) => {
                tracing::warn!(request_id = %self.request_log.id(), %error, "the reply was aborted");
            }
            None => {}
        }
        Poll::Ready(chunk)
    }
}

/// Empty body with the length that a GET would return (RFC 9110, section 9.3.2).
pub struct LengthOnly(pub u64);

impl MessageBody for LengthOnly {
    type Error = std::convert::Infallible;

    fn size(&self) -> BodySize {
        BodySize::Sized(self.0)
    }

    fn poll_next(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, std::convert::Infallible>>> {
        Poll::Ready(None)
    }
}
