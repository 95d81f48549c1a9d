//! Sockets to the database, with their time limits.

use std::net::SocketAddr;
use std::time::Duration;

use socket2::SockRef;
use socket2::TcpKeepalive;
use tokio::net::TcpStream;
use tokio::net::UnixStream;

use super::error::ConnectFailure;
use super::hosts::DatabaseHost;
use super::keywords::ConnectionKeywords;
use super::keywords::KeywordError;
use super::stream::DatabaseSocket;
use crate::sys::account;

/// Default time limit for a connection to one host, in seconds.
const CONNECT_SECONDS: u32 = 3;

/// Default time until a dead peer is noticed, in seconds.
const SILENT_SECONDS: u32 = 10;

/// Default time between two questions whether a silent peer is alive, in seconds.
const ALIVE_SECONDS: u32 = 3;

/// Highest values that Linux accepts for the times and for the number of these questions.
const ALIVE_SECONDS_MAX: u32 = 32_767;
const ALIVE_COUNT_MAX: u32 = 127;

/// Highest number that libpq accepts.
const NUMBER_MAX: u32 = i32::MAX.unsigned_abs();

/// An address of a host.
pub(super) enum DatabaseEndpoint {
    Tcp(SocketAddr),
    /// Path of a socket. A name in the abstract namespace begins with a zero byte.
    Unix(String),
}

/// Options of all sockets. A time or a count of `None` leaves the choice to the system.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SocketOptions {
    pub(super) connect_max: Option<Duration>,
    pub(super) unacknowledged_max: Option<Duration>,
    pub(super) has_keepalives: bool,
    pub(super) idle: Option<Duration>,
    pub(super) interval: Option<Duration>,
    pub(super) count: Option<u32>,
    /// User that must run the database behind a Unix socket.
    pub(super) peer: Option<String>,
}

impl SocketOptions {
    pub(super) fn take(keywords: &mut ConnectionKeywords) -> Result<Self, KeywordError> {
        let mut number = |keyword: &str, default: u32, max: u32, unit: &str| {
            let number = keywords.number(keyword, 0..=max, unit)?.unwrap_or(default);
            Ok::<_, KeywordError>((number != 0).then_some(number))
        };
        let seconds = |seconds: u32| Duration::from_secs(seconds.into());
        let unacknowledged =
            number("tcp_user_timeout", SILENT_SECONDS * 1000, NUMBER_MAX, " of milliseconds")?;
        Ok(Self {
            connect_max: number("connect_timeout", CONNECT_SECONDS, NUMBER_MAX, " of seconds")?.map(seconds),
            unacknowledged_max: unacknowledged.map(|millis| Duration::from_millis(millis.into())),
            has_keepalives: number("keepalives", 1, NUMBER_MAX, "")?.is_some(),
            idle: number("keepalives_idle", SILENT_SECONDS, ALIVE_SECONDS_MAX, " of seconds")?.map(seconds),
            interval: number("keepalives_interval", ALIVE_SECONDS, ALIVE_SECONDS_MAX, " of seconds")?
                .map(seconds),
            count: number("keepalives_count", 0, ALIVE_COUNT_MAX, "")?,
            peer: keywords.text("requirepeer")?,
        })
    }

    pub(super) async fn open(&self, endpoint: &DatabaseEndpoint) -> Result<DatabaseSocket, ConnectFailure> {
        match endpoint {
            DatabaseEndpoint::Tcp(address) => {
                let stream = TcpStream::connect(address).await?;
                self.configure(&stream)?;
                Ok(DatabaseSocket::Tcp(stream))
            }
            DatabaseEndpoint::Unix(path) => {
                let stream = UnixStream::connect(path).await?;
                if let Some(peer) = &self.peer {
                    let id = stream.peer_cred()?.uid();
                    let actual = account::name_of(id);
                    if actual.as_ref() != Some(peer) {
                        let actual = actual.unwrap_or_else(|| format!("the user with id {id}"));
                        return Err(ConnectFailure::Login(format!(
                            "requirepeer is {peer}, but {actual} runs the database"
                        )));
                    }
                }
                Ok(DatabaseSocket::Unix(stream))
            }
        }
    }

    fn configure(&self, stream: &TcpStream) -> std::io::Result<()> {
        stream.set_nodelay(true)?;
        let socket = SockRef::from(stream);
        #[cfg(target_os = "linux")]
        socket.set_tcp_user_timeout(self.unacknowledged_max)?;
        if !self.has_keepalives {
            return Ok(());
        }
        let alive = self.idle.into_iter().fold(TcpKeepalive::new(), TcpKeepalive::with_time);
        let alive = self.interval.into_iter().fold(alive, TcpKeepalive::with_interval);
        socket.set_tcp_keepalive(&self.count.into_iter().fold(alive, TcpKeepalive::with_retries))
    }
}

/// Returns the addresses of a host.
pub(super) async fn resolve(host: &DatabaseHost) -> Result<Vec<DatabaseEndpoint>, ConnectFailure> {
    if let Some(address) = host.address {
        return Ok(vec![DatabaseEndpoint::Tcp(SocketAddr::new(address, host.port))]);
    }
    if host.is_socket() {
        let folder =
            host.name.strip_prefix('@').map_or_else(|| host.name.clone(), |name| format!("\0{name}"));
        return Ok(vec![DatabaseEndpoint::Unix(format!("{folder}/.s.PGSQL.{}", host.port))]);
    }
    let mut addresses: Vec<_> = tokio::net::lookup_host((host.name.as_str(), host.port)).await?.collect();
    addresses.dedup();
    Ok(addresses.into_iter().map(DatabaseEndpoint::Tcp).collect())
}
