//! Request bodies that the handler reads from the socket itself.
//!
//! Through actix, a body is read in small pieces and copied several times. So for actix, a request with a large body has none:
//! the stream leaves the `Content-Length` out of the head, and the handler gets it as a further header. Until the reply is
//! written, the stream reads nothing, so only the handler uses the socket for reading.

use std::io;
use std::pin::Pin;
use std::pin::pin;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use bytes::BufMut as _;
use bytes::Bytes;
use bytes::BytesMut;
use tokio::io::AsyncRead as _;
use tokio::io::AsyncReadExt as _;
use tokio::io::ReadBuf;

use super::connection::Connection;
use super::stream::SharedSocket;

/// Number of bytes that are read into memory of their own, so all of a short body. No memory budget includes these bytes, and
/// thousands of connections can wait.
const PIECE_BYTES: usize = 64 << 10;

/// Body whose bytes are still in the socket, except for those that arrived with the head.
pub(super) struct DirectBody {
    socket: SharedSocket,
    /// Received bytes that the handler does not have yet.
    piece: BytesMut,
}

impl DirectBody {
    /// `first` are the bytes that arrived with the head.
    pub(super) fn new(socket: SharedSocket, first: &[u8]) -> Self {
        Self { socket, piece: BytesMut::from(first) }
    }

    /// Returns the next piece when it is complete, or `None` at the end of the body.
    pub(super) fn poll_next(
        &mut self,
        connection: &Connection,
        cx: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Bytes>>> {
        loop {
            let left = connection.body_left().unwrap_or(0);
            let wanted = left.min(PIECE_BYTES.saturating_sub(self.piece.len()) as u64) as usize;
            if wanted == 0 {
                let piece = std::mem::take(&mut self.piece).freeze();
                return Poll::Ready((!piece.is_empty()).then_some(Ok(piece)));
            }
            self.piece.reserve(wanted);
            let mut into = (&mut self.piece).limit(wanted);
            let read =
                connection.poll_receive(&self.socket, |socket| pin!(socket.read_buf(&mut into)).poll(cx));
            finish_read(connection, ready!(read), left)?;
        }
    }

    /// Reads the next bytes into `out` and returns their number. Returns `None` if there is nothing to read from the socket: at
    /// the end of the body, and while a piece waits for [`Self::poll_next`].
    pub(super) fn poll_read(
        &self,
        connection: &Connection,
        cx: &mut Context<'_>,
        out: &mut [u8],
    ) -> Poll<Option<io::Result<usize>>> {
        let left = connection.body_left().unwrap_or(0);
        let wanted = left.min(out.len() as u64) as usize;
        if wanted == 0 || !self.piece.is_empty() {
            return Poll::Ready(None);
        }
        let mut into = ReadBuf::new(&mut out[..wanted]);
        let read = connection.poll_receive(&self.socket, |socket| {
            Pin::new(socket).poll_read(cx, &mut into).map_ok(|()| into.filled().len())
        });
        Poll::Ready(Some(finish_read(connection, ready!(read), left)))
    }
}

/// Records how much of the body is left after a read. The end of the connection is an error, because something is missing.
fn finish_read(connection: &Connection, read: io::Result<usize>, left: u64) -> io::Result<usize> {
    match read? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        read => {
            connection.set_body_left(Some(left - read as u64));
            Ok(read)
        }
    }
}
