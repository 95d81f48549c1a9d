//! MQTT with quality of service 1: the broker confirms each message.
//!
//! Only MQTT 5 can refuse a message, so 3.1.1 is used only if the broker lacks version 5. This client uses the packets of rumqttc, but
//! not its event loop, which cannot tell an old broker from a failed connection.

use std::io;
use std::sync::Once;

use bytes::BytesMut;
use rumqttc::mqttbytes::v4;
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::mqttbytes::v5;
use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::io::BufStream;

use super::Tls;
use super::connection::Broker;
use super::connection::BrokerError;
use super::connection::Receipts;
use crate::config::EventTarget;
use crate::jobs::Message;
use crate::sys::entropy::SystemEntropy;
use crate::sys::entropy::random_text;
use crate::tls::Socket;

/// Maximum length of a packet from the broker, which sends only confirmations. Messages have only the limit of the broker.
const PACKET_BYTES_MAX: usize = 256 << 10;

/// The broker closes a connection that is idle for one and a half times as many seconds. The next event opens a new one.
const KEEP_ALIVE_SECONDS: u16 = 60;

/// Types of the packets that a broker sends to a publisher.
const CONNACK: u8 = 2;
const PUBACK: u8 = 4;
const DISCONNECT: u8 = 14;

/// Reason codes of MQTT 5. Those from `FIRST_ERROR` on are errors.
const FIRST_ERROR: u8 = 0x80;
const UNSUPPORTED_VERSION: u8 = 0x84;
const NOT_AUTHORIZED: u8 = 0x87;
const TOO_LARGE: u8 = 0x95;
const INVALID_PAYLOAD: u8 = 0x99;

/// Client of an MQTT broker.
pub(super) struct Mqtt {
    target: EventTarget,
    tls: Option<Tls>,
    client_id: String,
    /// The log says once that the broker lacks MQTT 5.
    warned: Once,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum MqttVersion {
    V3,
    V5,
}

/// Reason why a broker has not accepted a connection.
enum NotConnected {
    /// It says that it lacks this version of the protocol.
    OtherVersion,
    /// It has closed the connection without an answer. Some old brokers do that, and so does one that stops.
    Closed,
    Failed(String),
}

/// An accepted connection.
pub(super) struct MqttConnection {
    socket: BufStream<Socket>,
    version: MqttVersion,
    /// Number of messages that may wait for their confirmation.
    window: usize,
    packet_bytes_max: usize,
    /// `true` until messages were sent. A connection that ends later may have been idle for too long.
    is_new: bool,
}

/// A packet from the broker.
struct MqttPacket {
    bytes: BytesMut,
    /// Length of the fixed header.
    start: usize,
}

impl MqttPacket {
    /// Returns the type and what follows the fixed header.
    fn parts(&self) -> (u8, &[u8]) {
        (self.bytes[0] >> 4, &self.bytes[self.start..])
    }
}

impl MqttConnection {
    async fn write(&mut self, packets: &[u8]) -> io::Result<()> {
        self.socket.write_all(packets).await?;
        self.socket.flush().await
    }

    async fn read(&mut self) -> io::Result<MqttPacket> {
        let (mut bytes, mut length) = (BytesMut::from(&[self.socket.read_u8().await?][..]), 0);
        for shift in [0, 7, 14] {
            let byte = self.socket.read_u8().await?;
            bytes.extend_from_slice(&[byte]);
            length |= usize::from(byte & 0x7f) << shift;
            if byte < 0x80 && length <= PACKET_BYTES_MAX {
                let start = bytes.len();
                bytes.resize(start + length, 0);
                self.socket.read_exact(&mut bytes[start..]).await?;
                return Ok(MqttPacket { bytes, start });
            }
            if byte < 0x80 {
                break;
            }
        }
        Err(io::Error::other("the broker has sent a packet that is too long"))
    }

    /// Takes the limits of the broker from its answer to CONNECT.
    fn accept(&mut self, mut packet: MqttPacket) -> Result<(), NotConnected> {
        let failed = |reason: &str| NotConnected::Failed(reason.to_owned());
        match (self.version, packet.parts()) {
            (MqttVersion::V3, (CONNACK, [_, 0])) => return Ok(()),
            (MqttVersion::V5, (CONNACK, [_, 0, _, ..])) => {}
            (_, (CONNACK, [_, 0] | [_, 1 | UNSUPPORTED_VERSION, ..])) => {
                return Err(NotConnected::OtherVersion);
            }
            (_, (CONNACK, [_, code, ..])) => {
                return Err(failed(&format!("the broker refuses the connection: {}", meaning(*code))));
            }
            _ => return Err(failed("the server does not answer as an MQTT broker")),
        }
        let Ok(v5::Packet::ConnAck(answer)) = v5::Packet::read(&mut packet.bytes, None) else {
            return Err(failed("the answer of the broker is malformed"));
        };
        let Some(limits) = answer.properties else { return Ok(()) };
        if limits.max_qos == Some(0) {
            return Err(failed("the broker confirms no messages: it allows only quality of service 0"));
        }
        self.window = limits.receive_max.map_or(self.window, |window| usize::from(window.max(1)));
        self.packet_bytes_max = limits.max_packet_size.map_or(self.packet_bytes_max, |bytes| bytes as usize);
        Ok(())
    }

    /// Returns the id of the next message that the broker answers, and its reason code.
    async fn answer(&mut self) -> Result<(u16, u8), BrokerError> {
        let packet = self.read().await.map_err(|error| broken(&error))?;
        match packet.parts() {
            (PUBACK, [high, low, rest @ ..]) => {
                Ok((u16::from_be_bytes([*high, *low]), rest.first().copied().unwrap_or_default()))
            }
            (DISCONNECT, [code, ..]) => {
                Err(BrokerError::Broken(format!("the broker has closed the connection: {}", meaning(*code))))
            }
            (kind, _) => Err(BrokerError::Broken(format!("the broker has sent a packet of type {kind}"))),
        }
    }
}

impl Mqtt {
    pub(super) fn new(target: EventTarget, tls: Tls) -> Self {
        // A broker closes the connection of a client when another one with the same id connects.
        let client_id = target.parameter("client_id").unwrap_or_else(|| {
            let random = random_text(&SystemEntropy, b"0123456789abcdefghijklmnopqrstuvwxyz", 6);
            format!("holdall-{}-{random}", target.id)
        });
        Self { tls: target.uses_tls.then_some(tls), target, client_id, warned: Once::new() }
    }

    fn connect_packet(&self, version: MqttVersion) -> Result<BytesMut, String> {
        let (user, password) = (self.target.user.as_str(), self.target.password.as_str());
        let (client_id, keep_alive, mut bytes) =
            (self.client_id.clone(), KEEP_ALIVE_SECONDS, BytesMut::new());
        if version == MqttVersion::V5 {
            let connect = v5::Connect { keep_alive, client_id, clean_start: true, properties: None };
            let login = (!user.is_empty()).then(|| v5::Login::new(user, password));
            v5::Packet::Connect(connect, None, login)
                .write(&mut bytes, None)
                .map_err(|error| error.to_string())?;
        } else {
            let login = (!user.is_empty()).then(|| v4::Login::new(user, password));
            let connect = v4::Connect { keep_alive, login, ..v4::Connect::new(client_id) };
            connect.write(&mut bytes).map_err(|error| error.to_string())?;
        }
        Ok(bytes)
    }

    fn publish_packet(&self, version: MqttVersion, pkid: u16, message: &Message) -> Result<BytesMut, String> {
        let (topic, body, mut bytes) = (self.target.path.as_str(), message.body.clone(), BytesMut::new());
        if version == MqttVersion::V5 {
            let publish = v5::Publish { pkid, ..v5::Publish::new(topic, QoS::AtLeastOnce, body, None) };
            publish.write(&mut bytes).map_err(|error| error.to_string())?;
        } else {
            let publish = v4::Publish { pkid, ..v4::Publish::new(topic, rumqttc::QoS::AtLeastOnce, body) };
            publish.write(&mut bytes).map_err(|error| error.to_string())?;
        }
        Ok(bytes)
    }

    async fn open(&self, address: &str, version: MqttVersion) -> Result<MqttConnection, NotConnected> {
        let port = if self.tls.is_some() { 8883 } else { 1883 };
        let (host, port) = super::host_and_port(address, port).map_err(NotConnected::Failed)?;
        let socket = super::dial(&host, port, self.tls.as_ref()).await.map_err(NotConnected::Failed)?;
        let (socket, window) = (BufStream::new(socket), usize::from(u16::MAX));
        let mut connection =
            MqttConnection { socket, version, window, packet_bytes_max: usize::MAX, is_new: true };
        let failed = |error: io::Error| match error.kind() {
            io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset => NotConnected::Closed,
            _ => NotConnected::Failed(error.to_string()),
        };
        let connect = self.connect_packet(version).map_err(NotConnected::Failed)?;
        connection.write(&connect).await.map_err(failed)?;
        let answer = connection.read().await.map_err(failed)?;
        connection.accept(answer)?;
        Ok(connection)
    }

    /// Connects with the newest version that the broker has.
    async fn negotiate(&self, address: &str) -> Result<MqttConnection, NotConnected> {
        let is_certain = match self.open(address, MqttVersion::V5).await {
            Err(NotConnected::OtherVersion) => true,
            Err(NotConnected::Closed) => false,
            outcome => return outcome,
        };
        let old = self.open(address, MqttVersion::V3).await?;
        // The broker runs now. If it was only starting, it takes version 5 this time.
        if !is_certain && let Ok(new) = self.open(address, MqttVersion::V5).await {
            return Ok(new);
        }
        self.warned.call_once(|| {
            tracing::warn!(
                target = self.target.arn(),
                "the broker has only MQTT 3.1.1, so events that it drops, as for a forbidden topic, count as delivered; add \
                 version=3.1.1 to the URL of the target to accept that, or version=5 to keep the events"
            );
        });
        Ok(old)
    }

    /// Sends as many messages as the window allows, and reads all answers. Returns the errors of single messages.
    async fn exchange(
        &self,
        connection: &mut MqttConnection,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<Vec<BrokerError>, BrokerError> {
        let (mut packets, mut waiting, mut errors) = (Vec::new(), Vec::new(), Vec::new());
        for (message, id) in messages.iter().zip(1..=u16::MAX) {
            let packet = self.publish_packet(connection.version, id, message).map_err(BrokerError::Broken)?;
            if packet.len() > connection.packet_bytes_max {
                errors.push(self.refusal(TOO_LARGE));
            } else {
                packets.extend_from_slice(&packet);
                waiting.push((id, message));
            }
        }
        connection.write(&packets).await.map_err(|error| broken(&error))?;
        while !waiting.is_empty() {
            let (id, code) = connection.answer().await?;
            let place = waiting.iter().position(|(other, _)| *other == id);
            let unknown = || BrokerError::Broken("the broker has confirmed an unknown message".to_owned());
            let (_, message) = waiting.swap_remove(place.ok_or_else(unknown)?);
            match code < FIRST_ERROR {
                true => receipts.confirm(message),
                false => errors.push(self.refusal(code)),
            }
        }
        Ok(errors)
    }

    fn refusal(&self, code: u8) -> BrokerError {
        let reason =
            format!("the broker refuses a message for the topic {}: {}", self.target.path, meaning(code));
        match code {
            TOO_LARGE | INVALID_PAYLOAD => BrokerError::Refused(reason),
            // Some brokers read the permissions of a client only when it connects.
            NOT_AUTHORIZED => BrokerError::Broken(reason),
            _ => BrokerError::Unavailable(reason),
        }
    }
}

impl Broker for Mqtt {
    type Connection = MqttConnection;

    async fn connect(&self, address: &str) -> Result<MqttConnection, String> {
        let outcome = match self.target.parameter("version").as_deref() {
            Some("5") => self.open(address, MqttVersion::V5).await,
            Some(_) => self.open(address, MqttVersion::V3).await,
            None => self.negotiate(address).await,
        };
        outcome.map_err(|error| match error {
            NotConnected::OtherVersion => "the broker does not support this version of MQTT".to_owned(),
            NotConnected::Closed => "the broker has closed the connection without an answer".to_owned(),
            NotConnected::Failed(reason) => reason,
        })
    }

    async fn publish(
        &self,
        connection: &mut MqttConnection,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        let closes_to_refuse =
            std::mem::take(&mut connection.is_new) && connection.version == MqttVersion::V3;
        let classify = |error| match error {
            BrokerError::Broken(reason) if closes_to_refuse => BrokerError::Refused(format!(
                "{reason}; with MQTT 3.1.1, a broker refuses a message in this way"
            )),
            error => error,
        };
        for part in messages.chunks(connection.window) {
            if let Some(error) =
                self.exchange(connection, part, receipts).await.map_err(classify)?.into_iter().next()
            {
                return Err(error);
            }
        }
        Ok(())
    }
}

fn broken(error: &io::Error) -> BrokerError {
    BrokerError::Broken(format!("the connection closed before the confirmation: {error}"))
}

/// Returns the meaning of a reason code. Those below 6 are the errors of a connection in MQTT 3.1.1.
fn meaning(code: u8) -> String {
    let text = match code {
        2 | 0x85 => "client id not valid; set client_id in the URL",
        3 | 0x88 | 0x89 | 0x8b => "server unavailable",
        4 | 0x86 => "wrong user name or password",
        5 | NOT_AUTHORIZED => "not authorized",
        0x8a => "banned",
        0x8e => "another client uses the same client id",
        0x90 => "topic name invalid",
        TOO_LARGE => "packet too large",
        0x96 | 0x9f => "rate too high",
        0x97 => "quota exceeded",
        INVALID_PAYLOAD => "payload format invalid",
        _ => return format!("reason code {code:#04x}"),
    };
    text.to_owned()
}

#[cfg(test)]
#[path = "mqtt_tests.rs"]
mod tests;
