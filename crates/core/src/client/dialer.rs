//! Opens the connections of the HTTP client: TCP, a tunnel through the proxy, and TLS.
//!
//! Errors of the kinds `InvalidData` (TLS) and `PermissionDenied` (proxy, private address) need an operator.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use actix_rt::net::ActixStream;
use actix_rt::net::Ready;
use tokio::io::AsyncRead;
use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWrite;
use tokio::io::AsyncWriteExt as _;
use tokio::io::ReadBuf;
use tokio::net::TcpStream;
use tokio::net::lookup_host;

use super::proxy::Proxies;
use super::proxy::Proxy;
use crate::base::is_public_address;
use crate::tls::Connector;
use crate::tls::Socket;

/// Maximum length of the reply of a proxy to CONNECT in bytes. Proxies send a few lines.
const REPLY_BYTES_MAX: usize = 16 << 10;

/// Settings of connections.
pub(super) struct Dialer {
    pub(super) tls: Connector,
    pub(super) proxies: Proxies,
    /// Refuses this machine and private networks, also behind a proxy.
    pub(super) is_public_only: bool,
}

impl Dialer {
    /// Connects to a server. Without TLS, a proxy gets the requests themselves, so there is no tunnel.
    pub(super) async fn connect(&self, uses_tls: bool, host: &str, port: u16) -> io::Result<DialedSocket> {
        let mut address = format!("{host}:{port}");
        let proxy = self.proxies.choose(uses_tls, host, port).map_err(io::Error::other)?;
        let mut stream = match proxy {
            None if self.is_public_only => TcpStream::connect(&*public_addresses(&address).await?).await?,
            None => TcpStream::connect(&address).await?,
            Some(proxy) => {
                if self.is_public_only {
                    address = public_end_of_tunnel(uses_tls, &address).await?.to_string();
                }
                TcpStream::connect(&proxy.address).await.map_err(|error| proxy.failure(&error))?
            }
        };
        stream.set_nodelay(true)?;
        if !uses_tls {
            return Ok(DialedSocket(Socket::Plain(stream)));
        }
        if let Some(proxy) = proxy {
            proxy.open_tunnel(&mut stream, &address).await.map_err(|error| proxy.failure(&error))?;
        }
        self.tls.connect(host, stream).await.map(DialedSocket)
    }
}

/// Returns at least one public address of a server. Its name must not be resolved again, because a second answer could differ.
async fn public_addresses(address: &str) -> io::Result<Vec<SocketAddr>> {
    let public = Vec::from_iter(lookup_host(address).await?.filter(|found| is_public_address(found.ip())));
    if public.is_empty() { Err(forbidden("the server has no public address")) } else { Ok(public) }
}

/// Returns the address that a proxy gets instead of a name. IPv4 is preferred, because the proxy may have no other route.
async fn public_end_of_tunnel(uses_tls: bool, address: &str) -> io::Result<SocketAddr> {
    if !uses_tls {
        return Err(forbidden("without TLS, the proxy would choose the address"));
    }
    let unresolved = |error: io::Error| {
        io::Error::new(error.kind(), format!("{error}; its address is checked here, also with a proxy"))
    };
    let mut public = public_addresses(address).await.map_err(unresolved)?;
    public.sort_by_key(SocketAddr::is_ipv6);
    Ok(public[0])
}

fn forbidden(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, reason)
}

impl Proxy {
    async fn open_tunnel(&self, stream: &mut TcpStream, address: &str) -> io::Result<()> {
        let line =
            self.authorization.as_ref().map(|value| format!("Proxy-Authorization: {}\r\n", value.expose()));
        let request =
            format!("CONNECT {address} HTTP/1.1\r\nHost: {address}\r\n{}\r\n", line.unwrap_or_default());
        stream.write_all(request.as_bytes()).await?;
        let mut reply = Vec::new();
        // Single bytes are read, because everything after the reply belongs to the server.
        while !reply.ends_with(b"\n\r\n") && !reply.ends_with(b"\n\n") && reply.len() < REPLY_BYTES_MAX {
            reply.push(stream.read_u8().await?);
        }
        match String::from_utf8_lossy(&reply).split_whitespace().nth(1).map(str::parse) {
            Some(Ok(200..300)) => Ok(()),
            Some(Ok(status)) => Err(refusal(status)),
            _ => Err(io::Error::other("its reply is not HTTP")),
        }
    }

    /// Adds the address of the proxy to an error.
    pub(super) fn failure(&self, error: &io::Error) -> io::Error {
        io::Error::new(error.kind(), format!("the proxy {}: {error}", self.address))
    }
}

/// Returns the error for a status of the proxy itself.
pub(super) fn refusal(status: u16) -> io::Error {
    let advice = match status {
        _ if super::is_transient(status, "") => return io::Error::other(format!("it returned {status}")),
        401 | 407 => "write the right user and password into its URL in HTTPS_PROXY and HTTP_PROXY",
        _ => "allow this server and port there, or add the server to NO_PROXY",
    };
    io::Error::new(io::ErrorKind::PermissionDenied, format!("it returned {status}; {advice}"))
}

/// A connection whose end is an error. awc would take the end for that of a complete body.
pub(super) struct DialedSocket(Socket);

impl AsyncRead for DialedSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let room = buf.remaining();
        ready!(Pin::new(&mut self.0).poll_read(cx, buf))?;
        let ended = "the connection ended before the response was complete";
        Poll::Ready(match room > 0 && buf.remaining() == room {
            true => Err(io::Error::new(io::ErrorKind::UnexpectedEof, ended)),
            false => Ok(()),
        })
    }
}

impl AsyncWrite for DialedSocket {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}

impl ActixStream for DialedSocket {
    fn poll_read_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<Ready>> {
        ActixStream::poll_read_ready(self.0.tcp(), cx)
    }

    fn poll_write_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<Ready>> {
        ActixStream::poll_write_ready(self.0.tcp(), cx)
    }
}

impl std::fmt::Debug for DialedSocket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.tcp().fmt(f)
    }
}
