//! Clients of message brokers, which receive event notifications.
//!
//! Each broker confirms that it has stored a message before the event counts as delivered. All clients reconnect in the same way
//! ([`connection`]).

mod amqp;
mod connection;
mod kafka;
mod mqtt;
mod nats;
mod redis;
mod released;
pub mod webhook;
mod webhook_pace;

use tokio::net::TcpStream;

use crate::config::EventTarget;
use crate::config::TargetKind;
use crate::jobs::EventSender;
use crate::tls::Connector;
use crate::tls::Socket;

use connection::Connected;

/// Settings of TLS connections.
pub type Tls = crate::tls::ClientTls;

/// Creates the client of a broker. It connects when it sends the first message. Returns `None` if the target is no broker.
///
/// # Errors
/// The target has a parameter that its client does not know.
pub fn client(target: &EventTarget, tls: Tls) -> Result<Option<Box<dyn EventSender>>, String> {
    target.check()?;
    let (hosts, target) = (&target.hosts, target.clone());
    Ok(Some(match target.kind {
        TargetKind::Webhook => return Ok(None),
        TargetKind::Kafka => Box::new(Connected::new(kafka::Kafka::new(target, tls), hosts)),
        TargetKind::Amqp => Box::new(Connected::new(amqp::Amqp::new(target, tls), hosts)),
        TargetKind::Nats => Box::new(Connected::new(nats::Nats::new(target, tls), hosts)),
        TargetKind::Mqtt => Box::new(Connected::new(mqtt::Mqtt::new(target, tls), hosts)),
        TargetKind::Redis => Box::new(Connected::new(redis::Redis::new(target, tls)?, hosts)),
    }))
}

/// Opens a connection, with TLS if there are settings for it.
async fn dial(host: &str, port: u16, tls: Option<&Tls>) -> Result<Socket, String> {
    let stream = TcpStream::connect((host, port)).await.map_err(|error| error.to_string())?;
    stream.set_nodelay(true).map_err(|error| error.to_string())?;
    match tls {
        Some(tls) => Connector(tls.clone()).connect(host, stream).await.map_err(|error| error.to_string()),
        None => Ok(Socket::Plain(stream)),
    }
}

/// Returns host and port of an address. An IPv6 address is in brackets.
fn host_and_port(address: &str, default: u16) -> Result<(String, u16), String> {
    let (host, port) = match address.rsplit_once(':') {
        Some((host, port)) if !host.ends_with(':') && !port.ends_with(']') => {
            (host, port.parse().map_err(|_| format!("{address:?} has no valid port"))?)
        }
        _ => (address, default),
    };
    Ok((host.trim_matches(['[', ']']).to_owned(), port))
}

#[cfg(test)]
mod tests;
