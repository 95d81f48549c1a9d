//! The connection that tokio-postgres gets. It is established already, because the library knows neither the fallbacks of
//! `sslmode` nor `require_auth`.

use std::convert::Infallible;
use std::future::Ready;
use std::future::ready;
use std::io;
use std::pin::Pin;
use std::task::Context;
use std::task::Poll;

use tokio::io::AsyncRead;
use tokio::io::AsyncWrite;
use tokio::io::ReadBuf;
use tokio::net::TcpStream;
use tokio::net::UnixStream;
use tokio_postgres::tls::ChannelBinding;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::tls::TlsConnect;
use tokio_postgres::tls::TlsStream;
use tokio_postgres_rustls::MakeRustlsConnect;

use super::login::LoginRule;

/// Length of the type, the length and the code of an authentication request.
const REQUEST_BYTES: usize = 9;

/// A connection on which no login has begun.
pub(super) enum DatabaseSocket {
    Tcp(TcpStream),
    Unix(UnixStream),
    Tls(Box<<MakeRustlsConnect as MakeTlsConnect<TcpStream>>::Stream>),
}

trait BothWays: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> BothWays for T {}

/// A connection that shows the first message of the database to a [`LoginRule`], before the library can answer it.
pub(in crate::meta::sql) struct DatabaseStream {
    socket: DatabaseSocket,
    /// The rule and the bytes that have arrived, until the rule has accepted them.
    unchecked: Option<(LoginRule, Vec<u8>)>,
}

impl DatabaseStream {
    pub(super) const fn new(socket: DatabaseSocket, rule: LoginRule) -> Self {
        Self { socket, unchecked: Some((rule, Vec::new())) }
    }

    fn socket(&mut self) -> Pin<&mut dyn BothWays> {
        let socket: &mut dyn BothWays = match &mut self.socket {
            DatabaseSocket::Tcp(stream) => stream,
            DatabaseSocket::Unix(stream) => stream,
            DatabaseSocket::Tls(stream) => stream,
        };
        Pin::new(socket)
    }

    /// Checks the first message. The library ends the login if it is anything but an authentication request.
    fn check(&mut self, arrived: &[u8]) -> io::Result<()> {
        let Some((rule, first)) = &mut self.unchecked else { return Ok(()) };
        first.extend(arrived.iter().take(REQUEST_BYTES - first.len()));
        let Ok([kind, _, _, _, _, code @ ..]) = <[u8; REQUEST_BYTES]>::try_from(first.as_slice()) else {
            return Ok(());
        };
        if kind == b'R' {
            rule.check(u32::from_be_bytes(code)).map_err(io::Error::other)?;
        }
        self.unchecked = None;
        Ok(())
    }
}

impl AsyncRead for DatabaseStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        std::task::ready!(self.socket().poll_read(context, buffer))?;
        Poll::Ready(self.check(&buffer.filled()[before..]).inspect_err(|_| buffer.set_filled(before)))
    }
}

impl AsyncWrite for DatabaseStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.socket().poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket().poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket().poll_shutdown(context)
    }
}

impl TlsStream for DatabaseStream {
    fn channel_binding(&self) -> ChannelBinding {
        match &self.socket {
            DatabaseSocket::Tls(stream) => stream.channel_binding(),
            _ => ChannelBinding::none(),
        }
    }
}

/// Takes the place of the handshake. Only a stream that the library gets this way can bind a login to its certificate.
pub(super) struct NoHandshake;

impl TlsConnect<DatabaseStream> for NoHandshake {
    type Stream = DatabaseStream;
    type Error = Infallible;
    type Future = Ready<Result<DatabaseStream, Infallible>>;

    fn connect(self, stream: DatabaseStream) -> Self::Future {
        ready(Ok(stream))
    }
}
