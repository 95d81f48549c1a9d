//! AMQP 0.9.1, the protocol of RabbitMQ. An exchange passes the messages on to queues.

use std::collections::BTreeMap;
use std::time::Duration;

use amqprs::Ack;
use amqprs::BasicProperties;
use amqprs::Cancel;
use amqprs::CloseChannel;
use amqprs::Nack;
use amqprs::Return;
use amqprs::callbacks::ChannelCallback;
use amqprs::channel::BasicPublishArguments;
use amqprs::channel::Channel;
use amqprs::channel::ConfirmSelectArguments;
use amqprs::connection::Connection;
use amqprs::connection::OpenConnectionArguments;
use amqprs::tls::TlsAdaptor;
use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::mpsc;
use tokio_rustls::TlsConnector;

use super::Tls;
use super::connection::Broker;
use super::connection::BrokerError;
use super::connection::Receipts;
use crate::config::EventTarget;
use crate::jobs::Message;
use crate::sys::timer::timeout;

/// Interval of heartbeats. The library closes the connection when two of them are missing.
const HEARTBEAT_SECONDS: u16 = 10;

/// Time between two checks that the connection is open, while messages wait.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Reason while messages wait. The library does not ask for the notification in which the broker would name the alarm.
const BLOCKED: &str =
    "the broker is connected but confirms nothing; RabbitMQ blocks publishers during a memory or disk alarm";

/// Client of an AMQP broker.
pub(super) struct Amqp {
    target: EventTarget,
    tls: Tls,
    arguments: BasicPublishArguments,
}

/// Answer of the broker about messages.
enum Answer {
    /// The broker is done with the message that has this tag, and with all earlier ones if `is_multiple`.
    Settled { tag: u64, is_multiple: bool, is_stored: bool },
    /// No queue takes the message with this id. The broker confirms it afterwards nevertheless.
    Returned(Option<String>),
    /// The broker has closed the channel.
    Closed(String),
}

/// Open channel on which the broker confirms messages.
pub(super) struct OpenChannel {
    /// The channel ends with its connection.
    connection: Connection,
    channel: Channel,
    answers: mpsc::UnboundedReceiver<Answer>,
    /// Number of messages that were sent.
    sent: u64,
    /// `true` if the broker has closed the channel to refuse a message that is too large.
    is_closed: bool,
}

struct Answers(mpsc::UnboundedSender<Answer>);

impl Answers {
    /// The receiver is gone if nobody waits any more.
    fn send(&self, answer: Answer) {
        let _ = self.0.send(answer);
    }
}

#[async_trait::async_trait]
impl ChannelCallback for Answers {
    async fn close(&mut self, _: &Channel, close: CloseChannel) -> Result<(), amqprs::error::Error> {
        self.send(Answer::Closed(close.reply_text().clone()));
        Ok(())
    }

    async fn cancel(&mut self, _: &Channel, _: Cancel) -> Result<(), amqprs::error::Error> {
        Ok(())
    }

    async fn flow(&mut self, _: &Channel, active: bool) -> Result<bool, amqprs::error::Error> {
        Ok(active)
    }

    async fn publish_ack(&mut self, _: &Channel, ack: Ack) {
        self.send(Answer::Settled { tag: ack.delivery_tag(), is_multiple: ack.mutiple(), is_stored: true });
    }

    async fn publish_nack(&mut self, _: &Channel, nack: Nack) {
        self.send(Answer::Settled {
            tag: nack.delivery_tag(),
            is_multiple: nack.multiple(),
            is_stored: false,
        });
    }

    async fn publish_return(&mut self, _: &Channel, _: Return, properties: BasicProperties, _: Vec<u8>) {
        self.send(Answer::Returned(properties.message_id().cloned()));
    }
}

impl OpenChannel {
    /// Waits for the next answer as long as the connection is open.
    async fn answer(&mut self) -> Answer {
        loop {
            match timeout(CHECK_INTERVAL, self.answers.recv()).await {
                Ok(Some(answer)) => return answer,
                Err(_) if self.connection.is_open() => {}
                _ => return Answer::Closed("the connection was closed".to_owned()),
            }
        }
    }
}

impl Amqp {
    pub(super) fn new(target: EventTarget, tls: Tls) -> Self {
        let arguments = BasicPublishArguments {
            // RabbitMQ shows the default exchange with this name, but takes only the empty one.
            exchange: if target.path == "amq.default" { String::new() } else { target.path.clone() },
            routing_key: target.parameter("routing_key").unwrap_or_default(),
            mandatory: target.switch("mandatory").unwrap_or(true),
            immediate: false,
        };
        Self { target, tls, arguments }
    }

    /// Returns whether a server answers the protocol header with a method, as a broker does.
    async fn greets(&self, host: &str, port: u16) -> bool {
        let tls = self.target.uses_tls.then_some(&self.tls);
        let Ok(mut socket) = super::dial(host, port, tls).await else { return false };
        socket.write_all(b"AMQP\0\0\x09\x01").await.is_ok()
            && socket.flush().await.is_ok()
            && matches!(socket.read_u8().await, Ok(1))
    }

    /// Explains why a connection was not opened. A broker answers a wrong password only by closing the socket, and so does a proxy
    /// whose broker is away.
    async fn explain(&self, error: String, (host, port): (&str, u16), user: &str) -> String {
        if !["reset by peer", "peer shutdown", "close_notify"].iter().any(|part| error.contains(part)) {
            return error;
        }
        match self.greets(host, port).await {
            true => format!(
                "the broker has refused the login of {user:?}: wrong user or password, or a user for localhost only"
            ),
            false => "the server has closed the connection without a greeting of AMQP".to_owned(),
        }
    }

    fn no_queue(&self) -> String {
        let BasicPublishArguments { exchange, routing_key, .. } = &self.arguments;
        format!(
            "no queue takes messages of the exchange {exchange:?} with the routing key {routing_key:?}; bind one, or add \
             mandatory=false to the URL of the target"
        )
    }

    /// Reads the answers about all messages, which are given by their tags.
    async fn settle(
        &self,
        open: &mut OpenChannel,
        mut waiting: BTreeMap<u64, &Message>,
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        let (mut returned, mut failure) = (Vec::new(), None);
        while !waiting.is_empty() {
            match open.answer().await {
                Answer::Settled { tag, is_multiple, is_stored } => {
                    let tags = if is_multiple { 0..=tag } else { tag..=tag };
                    for (_, message) in waiting.extract_if(tags, |_, _| true) {
                        if is_stored && !returned.contains(&message.id) {
                            receipts.confirm(message);
                        }
                    }
                    if !is_stored {
                        failure =
                            Some("the broker could not store a message; a queue may be full".to_owned());
                    }
                }
                Answer::Returned(Some(id)) => {
                    returned.push(id);
                    failure = Some(self.no_queue());
                }
                Answer::Returned(None) => return Err(BrokerError::Broken(self.no_queue())),
                Answer::Closed(reason) if reason.contains("message size") => {
                    open.is_closed = true;
                    return Err(BrokerError::Refused(reason));
                }
                Answer::Closed(reason) => return Err(BrokerError::Broken(reason)),
            }
        }
        failure.map_or(Ok(()), |reason| Err(BrokerError::Unavailable(reason)))
    }
}

impl Broker for Amqp {
    type Connection = OpenChannel;

    /// A broker that works confirms within milliseconds, and takes three seconds to refuse a login.
    const REPORT_AFTER: Duration = Duration::from_secs(5);

    /// A blocked connection is kept: the broker stores its messages after the alarm, even if the client has left. Heartbeats show
    /// whether the broker is alive.
    const PUBLISH_MAX: Duration = Duration::MAX;

    async fn connect(&self, address: &str) -> Result<OpenChannel, String> {
        let target = &self.target;
        let (host, port) = super::host_and_port(address, if target.uses_tls { 5671 } else { 5672 })?;
        let (user, password) = match target.user.is_empty() {
            true => ("guest", "guest"),
            false => (target.user.as_str(), target.password.as_str()),
        };
        let mut arguments = OpenConnectionArguments::new(&host, port, user, password);
        arguments.virtual_host(&target.parameter("vhost").unwrap_or_else(|| "/".to_owned()));
        arguments.heartbeat(HEARTBEAT_SECONDS);
        if target.uses_tls {
            arguments.tls_adaptor(TlsAdaptor::new(TlsConnector::from(self.tls.clone()), host.clone()));
        }
        let connection = match Connection::open(&arguments).await {
            Ok(connection) => connection,
            Err(error) => return Err(self.explain(error.to_string(), (&host, port), user).await),
        };
        let channel = connection.open_channel(None).await.map_err(|error| error.to_string())?;
        let (sender, answers) = mpsc::unbounded_channel();
        channel.register_callback(Answers(sender)).await.map_err(|error| error.to_string())?;
        let confirm = channel.confirm_select(ConfirmSelectArguments::default()).await;
        confirm.map_err(|error| error.to_string())?;
        Ok(OpenChannel { connection, channel, answers, sent: 0, is_closed: false })
    }

    async fn publish(
        &self,
        open: &mut OpenChannel,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        if open.is_closed {
            return Err(BrokerError::Broken("the channel is closed".to_owned()));
        }
        let mut waiting = BTreeMap::new();
        for message in messages {
            let mut properties = BasicProperties::default();
            properties.with_content_type("application/json").with_persistence(true);
            properties.with_message_id(&message.id).with_message_type(message.event);
            let sent = open.channel.basic_publish(
                properties,
                message.body.clone().into_bytes(),
                self.arguments.clone(),
            );
            sent.await.map_err(|error| BrokerError::Broken(error.to_string()))?;
            open.sent += 1;
            waiting.insert(open.sent, message);
        }
        receipts.explain(BLOCKED);
        self.settle(open, waiting, receipts).await
    }
}
