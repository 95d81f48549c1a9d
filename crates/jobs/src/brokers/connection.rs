//! A connection that is opened again after an error, and that does not repeat what the broker has confirmed.
//!
//! Each attempt to send messages is a task. If it takes long, the call reports why, but the task goes on, and the next call waits for
//! it. A slow broker stores the messages later, so a new attempt on a new connection would store them twice.

use std::collections::VecDeque;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::JoinSet;

use crate::jobs::EventSender;
use crate::jobs::Message;
use crate::jobs::SendError;
use crate::jobs::SendFuture;
use crate::sys::timer::timeout;
use crate::tls::with_advice;

/// Maximum time to connect to one host and to sign in. It allows three lost SYN packets.
pub(super) const CONNECT_MAX: Duration = Duration::from_secs(10);

/// Time without a confirmation after which a connection counts as broken.
pub(super) const CONFIRM_MAX: Duration = Duration::from_secs(20);

/// Reason if the broker is silent.
pub(super) const LATE: &str = "the broker did not confirm in time";

/// Number of messages that one call sends.
const AT_ONCE: usize = 100;

/// Number of confirmed messages that are remembered. The next call usually asks for them; they only add up if events expire meanwhile.
const REMEMBERED_MAX: usize = 10 * AT_ONCE;

/// Reason why a broker has not confirmed all messages.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum BrokerError {
    /// The connection cannot be used again.
    Broken(String),
    /// The broker takes no messages now. The connection stays open.
    Unavailable(String),
    /// The broker refuses a message, but may take others. The connection stays open.
    Refused(String),
}

/// Protocol of a broker.
pub(super) trait Broker: Send + Sync + 'static {
    /// An open connection.
    type Connection: Send + 'static;

    /// Time after which a call reports that the messages still wait.
    const REPORT_AFTER: Duration = CONFIRM_MAX;

    /// Maximum time for [`Self::publish`]. A client that notices a dead connection by itself needs none.
    const PUBLISH_MAX: Duration = CONFIRM_MAX;

    /// Connects to one host of the URL, and signs in.
    fn connect(&self, address: &str) -> impl Future<Output = Result<Self::Connection, String>> + Send;

    /// Sends messages, and waits until the broker has stored all of them. After an error, those that `receipts` does not know as
    /// confirmed are sent again.
    fn publish(
        &self,
        connection: &mut Self::Connection,
        messages: &[Message],
        receipts: &Receipts,
    ) -> impl Future<Output = Result<(), BrokerError>> + Send;
}

/// Results of the attempts so far.
#[derive(Default)]
pub(super) struct Receipts {
    /// Messages that the broker has stored, until a call reports their success.
    confirmed: Mutex<VecDeque<Message>>,
    /// Reason why messages wait.
    reason: Mutex<Option<String>>,
}

impl Receipts {
    /// Records that the broker has stored a message.
    pub(super) fn confirm(&self, message: &Message) {
        let mut confirmed = self.confirmed.lock();
        if confirmed.len() == REMEMBERED_MAX {
            confirmed.pop_front();
        }
        confirmed.push_back(message.clone());
    }

    /// Sets the reason that a call reports if the attempt takes long.
    pub(super) fn explain(&self, reason: &str) {
        *self.reason.lock() = Some(reason.to_owned());
    }

    /// Returns the messages that the broker has not stored yet.
    pub(super) fn unconfirmed(&self, messages: &[Message]) -> Vec<Message> {
        let confirmed = self.confirmed.lock();
        messages.iter().filter(|message| !confirmed.contains(message)).cloned().collect()
    }
}

/// Client of a broker.
pub(super) struct Connected<B: Broker> {
    publisher: Arc<Publisher<B>>,
    /// The attempt that runs, if any. It ends with the client.
    attempt: tokio::sync::Mutex<JoinSet<Result<(), SendError>>>,
}

/// The part of the client that its attempts share. One of them runs at a time.
struct Publisher<B: Broker> {
    broker: B,
    hosts: Vec<String>,
    /// Counts the hosts that have failed, so that the next connection goes to the next one.
    turn: AtomicUsize,
    /// The connection between two attempts.
    idle: Mutex<Option<B::Connection>>,
    receipts: Receipts,
}

impl<B: Broker> Publisher<B> {
    /// Connects to the first host that answers. The error has the reason of each host.
    async fn connect(&self) -> Result<B::Connection, String> {
        let mut reasons = Vec::new();
        for _ in 0..self.hosts.len() {
            let host = &self.hosts[self.turn.load(Ordering::Relaxed) % self.hosts.len()];
            self.receipts.reason.lock().get_or_insert_with(|| format!("{host}: no connection yet"));
            let reason = match timeout(CONNECT_MAX, self.broker.connect(host)).await {
                Ok(Ok(connection)) => {
                    self.receipts.explain(LATE);
                    return Ok(connection);
                }
                Ok(Err(reason)) => with_advice(&reason),
                Err(_) => format!("no connection within {} s", CONNECT_MAX.as_secs()),
            };
            reasons.push(format!("{host}: {reason}"));
            self.turn.fetch_add(1, Ordering::Relaxed);
        }
        // The log has each text once, so it must not depend on the first host.
        reasons.sort();
        Err(reasons.join("; "))
    }

    /// Sends the messages that are not confirmed yet, and keeps the connection unless it is broken.
    async fn publish(&self, mut connection: B::Connection, messages: &[Message]) -> Result<(), BrokerError> {
        let messages = self.receipts.unconfirmed(messages);
        let published = self.broker.publish(&mut connection, &messages, &self.receipts);
        let outcome = timeout(B::PUBLISH_MAX, published).await;
        let outcome = outcome.unwrap_or_else(|_| Err(BrokerError::Broken(LATE.to_owned())));
        if !matches!(outcome, Err(BrokerError::Broken(_))) {
            *self.idle.lock() = Some(connection);
        }
        outcome
    }

    async fn attempt(self: Arc<Self>, messages: Vec<Message>) -> Result<(), SendError> {
        let idle = self.idle.lock().take();
        let mut outcome = match idle {
            Some(connection) => {
                let outcome = self.publish(connection, &messages).await;
                *self.receipts.reason.lock() = None;
                outcome
            }
            None => Err(BrokerError::Broken(String::new())),
        };
        // Brokers close connections that were not used for a while.
        if matches!(outcome, Err(BrokerError::Broken(_))) {
            outcome = match self.connect().await {
                Ok(connection) => self.publish(connection, &messages).await,
                Err(reason) => Err(BrokerError::Unavailable(reason)),
            };
        }
        if matches!(outcome, Err(BrokerError::Broken(_))) {
            self.turn.fetch_add(1, Ordering::Relaxed);
        }
        *self.receipts.reason.lock() = None;
        match outcome {
            Ok(()) => {
                self.receipts
                    .unconfirmed(&messages)
                    .iter()
                    .for_each(|message| self.receipts.confirm(message));
                Ok(())
            }
            Err(BrokerError::Refused(reason)) => Err(SendError::Refused(reason)),
            Err(BrokerError::Broken(reason) | BrokerError::Unavailable(reason)) => {
                self.receipts.explain(&reason);
                Err(SendError::Unavailable(reason))
            }
        }
    }
}

impl<B: Broker> Connected<B> {
    pub(super) fn new(broker: B, hosts: &[String]) -> Self {
        let publisher = Publisher {
            broker,
            hosts: hosts.to_vec(),
            turn: AtomicUsize::new(0),
            idle: Mutex::new(None),
            receipts: Receipts::default(),
        };
        Self { publisher: Arc::new(publisher), attempt: tokio::sync::Mutex::default() }
    }

    async fn deliver(&self, messages: &[Message]) -> Result<(), SendError> {
        let (mut attempt, receipts) = (self.attempt.lock().await, &self.publisher.receipts);
        // The result of an earlier attempt is in `receipts`.
        attempt.join_next().await;
        let unconfirmed = receipts.unconfirmed(messages);
        if !unconfirmed.is_empty() {
            attempt.spawn(Arc::clone(&self.publisher).attempt(unconfirmed));
        }
        if let Some(ended) = attempt.join_next().await {
            ended.map_err(|error| SendError::Unavailable(format!("the client has failed: {error}")))??;
        }
        receipts.confirmed.lock().retain(|message| !messages.contains(message));
        Ok(())
    }
}

impl<B: Broker> EventSender for Connected<B> {
    fn limits(&self) -> (usize, usize) {
        (AT_ONCE, 1)
    }

    fn send<'a>(&'a self, messages: &'a [Message]) -> SendFuture<'a> {
        Box::pin(async {
            timeout(B::REPORT_AFTER, self.deliver(messages)).await.unwrap_or_else(|_| {
                let reason = self.publisher.receipts.reason.lock().clone();
                Err(SendError::Unavailable(reason.unwrap_or_else(|| LATE.to_owned())))
            })
        })
    }
}

#[cfg(test)]
#[path = "connection_tests.rs"]
mod tests;
