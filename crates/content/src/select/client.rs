//! The connection of a running query to its client.

use std::time::Duration;
use std::time::Instant;

use super::Error;
use super::MessageSink;
use super::message;
use crate::s3::error_code::ErrorCode;
use crate::sys::timer;

/// Maximum time before the first message. Until then, an error can set the status of the reply.
const FIRST_MESSAGE_DELAY: Duration = Duration::from_secs(5);

/// Maximum time between two messages. A server learns that a client has closed the connection only by writing.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_millis(500);

/// Sender of messages that knows how long the client has waited.
pub struct Client<'a> {
    sink: &'a mut dyn MessageSink,
    is_wanted: &'a dyn Fn() -> bool,
    last_message: Instant,
    silence_max: Duration,
}

impl<'a> Client<'a> {
    /// Returns a client that has received nothing. `is_wanted` returns false after the client has gone.
    pub fn new(sink: &'a mut dyn MessageSink, is_wanted: &'a dyn Fn() -> bool) -> Self {
        Self { sink, is_wanted, last_message: timer::now(), silence_max: FIRST_MESSAGE_DELAY }
    }

    /// Sends one message.
    pub fn send(&mut self, message: &[u8]) -> Result<(), Error> {
        (self.last_message, self.silence_max) = (timer::now(), KEEP_ALIVE_INTERVAL);
        self.sink.send(message)
    }

    /// Returns the time since the last message.
    pub fn silence(&self) -> Duration {
        timer::since(self.last_message)
    }

    /// Sends a keep-alive message if one is due. Returns an error if the client has gone.
    pub fn keep_alive(&mut self) -> Result<(), Error> {
        if !(self.is_wanted)() {
            return Err(Error::with(ErrorCode::InternalError, "The client has disconnected."));
        }
        if self.silence() >= self.silence_max { self.send(&message::keep_alive()) } else { Ok(()) }
    }
}
