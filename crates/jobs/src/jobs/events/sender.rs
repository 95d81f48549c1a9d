//! Client of a target.

use std::future::Future;
use std::pin::Pin;

use crate::base::Timestamp;

/// A message for a target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// Id that stays the same when the message is repeated.
    pub id: String,
    /// Bucket and key of the object: `bucket/key`. Messages with the same one must arrive in order.
    pub key: String,
    /// Time of the event.
    pub at: Timestamp,
    /// Type of the event, such as `s3:ObjectCreated:Put`.
    pub event: &'static str,
    /// The event as JSON.
    pub body: String,
}

/// Reason why messages were not confirmed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SendError {
    /// The target does not answer, or takes no messages now.
    Unavailable(String),
    /// The target refuses this message, but may take others.
    Refused(String),
}

/// Result of sending messages.
pub type SendFuture<'a> = Pin<Box<dyn Future<Output = Result<(), SendError>> + 'a>>;

/// A client that connects again by itself after an error.
pub trait EventSender {
    /// Returns how many messages one call can send, and how many calls can run at the same time.
    fn limits(&self) -> (usize, usize);

    /// Sends messages in this order, and waits until the target has confirmed all of them. After an error, all of them are sent
    /// again.
    fn send<'a>(&'a self, messages: &'a [Message]) -> SendFuture<'a>;
}
