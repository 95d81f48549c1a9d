//! Redis: each event is an entry of a stream.

use redis::AsyncConnectionConfig;
use redis::RedisConnectionInfo;
use redis::aio::MultiplexedConnection;
use tokio::task::JoinSet;

use super::Tls;
use super::connection::Broker;
use super::connection::BrokerError;
use super::connection::Receipts;
use crate::config::EventTarget;
use crate::jobs::Message;

/// Client of a Redis server.
pub(super) struct Redis {
    tls: Option<Tls>,
    login: RedisConnectionInfo,
    stream: String,
    /// Approximate length to which the stream is cut.
    length_max: Option<usize>,
}

impl Redis {
    pub(super) fn new(target: EventTarget, tls: Tls) -> Result<Self, String> {
        let length_max = match target.parameter("maxlen").map(|text| text.parse()) {
            Some(Err(_)) => return Err("maxlen is not a number".to_owned()),
            Some(Ok(length)) => Some(length),
            None => None,
        };
        let database =
            target.parameter("db").filter(|text| !text.is_empty()).map_or(Ok(0), |text| text.parse());
        let mut login = RedisConnectionInfo::default().set_db(database.map_err(|_| "db is not a number")?);
        if !target.user.is_empty() {
            login = login.set_username(&target.user);
        }
        if !target.password.is_empty() {
            login = login.set_password(target.password.as_str());
        }
        let tls = target.uses_tls.then_some(tls);
        Ok(Self { tls, login, stream: target.path, length_max })
    }
}

impl Broker for Redis {
    /// The connection, and the task that serves its socket.
    type Connection = (MultiplexedConnection, JoinSet<()>);

    /// Opens the socket itself, because the library takes no TLS configuration, and waits only a second for a connection.
    async fn connect(&self, address: &str) -> Result<Self::Connection, String> {
        let (host, port) = super::host_and_port(address, 6379)?;
        let socket = super::dial(&host, port, self.tls.as_ref()).await?;
        // The library gives up after half a second, when the entries may be stored already. The time limit of all brokers applies.
        let config = AsyncConnectionConfig::new().set_response_timeout(None);
        let connected = MultiplexedConnection::new_with_config(&self.login, socket, config).await;
        let (connection, driver) = connected.map_err(|error| error.to_string())?;
        Ok((connection, JoinSet::from_iter([driver])))
    }

    async fn publish(
        &self,
        (connection, _): &mut Self::Connection,
        messages: &[Message],
        _: &Receipts,
    ) -> Result<(), BrokerError> {
        let mut pipe = redis::pipe();
        for message in messages {
            let add = pipe.cmd("XADD").arg(&self.stream);
            if let Some(length) = self.length_max {
                add.arg("MAXLEN").arg("~").arg(length);
            }
            add.arg("*").arg("id").arg(&message.id).arg("key").arg(&message.key);
            add.arg("event").arg(&message.body).ignore();
        }
        let sent: Result<(), redis::RedisError> = pipe.query_async(connection).await;
        // After a failover, only a new connection reaches the server that takes writes.
        sent.map_err(|error| {
            // The error of a pipeline repeats the reason for each command.
            let reasons = error.to_string();
            BrokerError::Broken(
                reasons.split_once(", (Index ").map_or(&*reasons, |(first, _)| first).to_owned(),
            )
        })
    }
}
