//! The address of the database: a connection string with the meaning that it has for psql.
//!
//! Invariants:
//! - Each keyword and variable of libpq is followed, or is an error that names it (docs/reference/postgresql-connections.md).
//! - No message contains a secret.
//! - The string, the variables and the service file are read once. The password file and the certificates are read for each
//!   connection, so they can be replaced while the server runs.
//!
//! `keywords` merges the sources. `hosts`, `network`, `encryption` and `login` each take their keywords, and `stream` is the
//! connection that tokio-postgres gets. `link` chooses among the hosts.

mod encryption;
mod error;
mod hosts;
mod keywords;
mod login;
mod network;
mod stream;

use std::ffi::OsString;
use std::pin::pin;
use std::sync::Once;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::Either;
use futures_util::future::select;
use futures_util::stream::FuturesUnordered;
use tokio_postgres::Client;
use tokio_postgres::Connection;
use tokio_postgres::SimpleQueryMessage;

use crate::meta::Error;
use crate::sys::timer::timeout;
use encryption::DatabaseEncryption;
use encryption::TlsUse;
pub(super) use error::ConnectError;
use error::ConnectFailure;
use hosts::DatabaseHost;
use keywords::ConnectionKeywords;
use keywords::KeywordError;
use login::DatabaseLogin;
use network::DatabaseEndpoint;
use network::SocketOptions;
pub(super) use stream::DatabaseStream;

/// Time after which the next address of a name is tried too, as RFC 8305 recommends.
const NEXT_ADDRESS: Duration = Duration::from_millis(250);

/// A session. The connection must be polled for the client to get answers.
pub(super) type DatabaseSession = (Client, Connection<DatabaseStream, DatabaseStream>);

/// Hosts of the database, credentials and options.
pub(super) struct Address {
    hosts: Vec<DatabaseHost>,
    network: SocketOptions,
    encryption: DatabaseEncryption,
    login: DatabaseLogin,
    /// Warns of the first connection that does without TLS after a failure.
    downgraded: Once,
}

impl Address {
    /// Parses a connection string, and completes it from the service file and the variables of this process.
    pub(super) fn parse(url: &str) -> Result<Self, Error> {
        Self::resolve(url, &|name| std::env::var_os(name))
            .map_err(|error| Error::database("open", "the connection string", &error.to_string()))
    }

    fn resolve(text: &str, variable: &dyn Fn(&str) -> Option<OsString>) -> Result<Self, KeywordError> {
        let mut keywords = ConnectionKeywords::merge(text, variable)?;
        let hosts = DatabaseHost::take_all(&mut keywords)?;
        let network = SocketOptions::take(&mut keywords)?;
        let encryption = DatabaseEncryption::take(&mut keywords, &hosts)?;
        let login = DatabaseLogin::take(&mut keywords)?;
        keywords.refuse_the_rest()?;
        Ok(Self { hosts, network, encryption, login, downgraded: Once::new() })
    }

    /// Returns the number of hosts.
    pub(super) fn count(&self) -> usize {
        self.hosts.len()
    }

    /// Returns `host:port/database` of a host, without secrets.
    pub(super) fn name(&self, index: usize) -> String {
        format!("{}/{}", self.hosts[index], self.login.database)
    }

    /// Connects to one host, whether it accepts writes or not. `connect_timeout` limits all steps together.
    pub(super) async fn connect(&self, index: usize) -> Result<DatabaseSession, ConnectError> {
        let host = &self.hosts[index];
        let connecting = Box::pin(async { self.connect_host(host, &network::resolve(host).await?).await });
        let connected = match self.network.connect_max {
            Some(limit) => timeout(limit, connecting).await.unwrap_or(Err(ConnectFailure::Silence(limit))),
            None => connecting.await,
        };
        connected.map_err(|failure| ConnectError::new(self.name(index), failure))
    }

    /// Connects to an address of a host. A name can stand for a primary and its standbys, so one that accepts writes
    /// is preferred.
    async fn connect_host(
        &self,
        host: &DatabaseHost,
        endpoints: &[DatabaseEndpoint],
    ) -> Result<DatabaseSession, ConnectFailure> {
        let is_alone = endpoints.len() == 1;
        let (mut waiting, mut running) = (endpoints.iter(), FuturesUnordered::new());
        let mut best = Err(ConnectFailure::Network("the name has no address".to_owned()));
        loop {
            running.extend(waiting.next().map(|endpoint| async move {
                let mut session = self.connect_endpoint(host, endpoint).await?;
                let is_chosen = is_alone || accepts_writes(&mut session).await?;
                Ok::<_, ConnectFailure>((session, is_chosen))
            }));
            let ended = match waiting.len() {
                0 => Ok(running.next().await),
                _ => timeout(NEXT_ADDRESS, running.next()).await,
            };
            match ended {
                Ok(None) => return best,
                Ok(Some(Ok((session, true)))) => return Ok(session),
                Ok(Some(Ok((session, false)))) => best = Ok(session),
                // The refusal of a database says more than an address without one.
                Ok(Some(Err(failure))) if matches!(best, Err(ConnectFailure::Network(_))) => {
                    best = Err(failure)
                }
                Ok(Some(Err(_))) | Err(_) => {}
            }
        }
    }

    /// Connects with or without TLS. `sslmode=allow` and `sslmode=prefer` then try the other way.
    async fn connect_endpoint(
        &self,
        host: &DatabaseHost,
        endpoint: &DatabaseEndpoint,
    ) -> Result<DatabaseSession, ConnectFailure> {
        let (first, second) = self.encryption.attempts(endpoint);
        let mut has_tls = false;
        let failure = match self.attempt(host, endpoint, first, &mut has_tls).await {
            Ok(session) => return Ok(session),
            Err(failure) => failure,
        };
        let is_new = |second: &TlsUse| has_tls != (*second != TlsUse::Never);
        let Some(second) = second.filter(|second| failure.may_depend_on_tls() && is_new(second)) else {
            return Err(failure);
        };
        match self.attempt(host, endpoint, second, &mut false).await {
            Ok(session) => {
                if has_tls {
                    let advice = "the database is used without TLS; sslmode=require forbids this";
                    self.downgraded.call_once(|| tracing::warn!(%host, reason = %failure, "{advice}"));
                }
                Ok(session)
            }
            Err(ConnectFailure::NoTls) => Err(failure),
            Err(other) if has_tls => Err(ConnectFailure::of_both(failure, other)),
            Err(other) => Err(ConnectFailure::of_both(other, failure)),
        }
    }

    /// Opens one connection. Sets `has_tls` when the database has agreed to a handshake.
    async fn attempt(
        &self,
        host: &DatabaseHost,
        endpoint: &DatabaseEndpoint,
        tls: TlsUse,
        has_tls: &mut bool,
    ) -> Result<DatabaseSession, ConnectFailure> {
        let socket = self.network.open(endpoint).await?;
        let socket = self.encryption.start(socket, host, tls, has_tls).await?;
        self.login.log_in(socket, host).await
    }
}

async fn accepts_writes((client, connection): &mut DatabaseSession) -> Result<bool, ConnectFailure> {
    let messages = match select(pin!(client.simple_query("SHOW transaction_read_only")), connection).await {
        Either::Left((messages, _)) => messages?,
        Either::Right((ended, _)) => ended.map(|()| Vec::new())?,
    };
    Ok(messages
        .iter()
        .any(|message| matches!(message, SimpleQueryMessage::Row(row) if row.get(0) == Some("off"))))
}

#[cfg(test)]
mod tests;
