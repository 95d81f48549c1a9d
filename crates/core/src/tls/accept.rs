//! The beginning of a connection to a listener with TLS.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;

use super::ListenerTls;
use super::Socket;
use super::issued::CHALLENGE_PROTOCOL;
use crate::sys::timer;

/// First byte of every TLS connection: the record type of a handshake (RFC 8446 section 5.1).
const HANDSHAKE: u8 = 22;

/// Reply to a request without TLS.
const PLAIN_HTTP: &[u8] = b"HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: 69\r\n\
    connection: close\r\n\r\nThis port uses TLS. Begin the address with https:// instead of http:\n";

/// Maximum time that a client has to read the reason why its connection is closed.
const DRAIN: Duration = Duration::from_secs(1);

/// Accepts the connections of a listener, with TLS if it has certificates.
#[derive(Clone)]
pub struct Acceptor {
    tls: Option<Arc<ListenerTls>>,
    is_admin: bool,
    time_limit: Duration,
}

impl Acceptor {
    /// Returns the acceptor of the S3 or the website listener. A handshake can take up to `time_limit`.
    pub const fn public(tls: Option<Arc<ListenerTls>>, time_limit: Duration) -> Self {
        Self { tls, is_admin: false, time_limit }
    }

    /// Returns the acceptor of the admin listener, which can require client certificates. With ACME, it also accepts plain HTTP.
    pub const fn admin(tls: Option<Arc<ListenerTls>>, time_limit: Duration) -> Self {
        Self { tls, is_admin: true, time_limit }
    }

    /// Does the handshake of a new connection.
    ///
    /// # Errors
    /// The handshake failed or took too long. The connection is closed.
    pub async fn accept(&self, stream: TcpStream) -> io::Result<Socket> {
        let Some(tls) = &self.tls else { return Ok(Socket::Plain(stream)) };
        let accepted = timer::timeout(self.time_limit, handshake(tls, self.is_admin, stream)).await;
        let accepted = accepted.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
        accepted.inspect_err(|error| tracing::debug!(%error, "a TLS handshake failed"))
    }
}

async fn handshake(tls: &ListenerTls, is_admin: bool, mut stream: TcpStream) -> io::Result<Socket> {
    let mut first = [0];
    match stream.peek(&mut first).await? {
        0 => return Err(io::ErrorKind::UnexpectedEof.into()),
        _ if first[0] == HANDSHAKE => {}
        // Probes and local commands use an address that the certificate does not cover, and must work before it is issued.
        _ if is_admin && tls.uses_acme() => return Ok(Socket::Plain(stream)),
        _ => {
            stream.write_all(PLAIN_HTTP).await?;
            close(stream).await;
            return Err(io::Error::new(io::ErrorKind::InvalidData, "the client does not use TLS"));
        }
    }
    match TlsAcceptor::from(tls.config(is_admin)).accept(stream).into_fallible().await {
        Ok(stream) if stream.get_ref().1.alpn_protocol() == Some(CHALLENGE_PROTOCOL) => {
            close(stream.into_inner().0).await;
            Err(io::Error::other("the connection was only for an ACME challenge"))
        }
        Ok(stream) => Ok(Socket::Tls(Box::new(stream.into()))),
        Err((error, stream)) => {
            close(stream).await;
            Err(error)
        }
    }
}

/// Closes a connection after its last reply or TLS alert, and reads what the client still sends for a short time. Otherwise the
/// kernel would reset the connection, and the client would not learn the reason.
async fn close(mut stream: TcpStream) {
    // If this fails, the client has disconnected already.
    if stream.shutdown().await.is_err() {
        return;
    }
    let mut sink = [0; 4096];
    let reading = async { while stream.read(&mut sink).await.is_ok_and(|read| read > 0) {} };
    // The connection is closed in both cases.
    let _ = timer::timeout(DRAIN, reading).await;
}
