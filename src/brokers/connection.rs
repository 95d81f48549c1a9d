//! A connection that is opened again after an error.

use std::future::Future;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::jobs::EventSender;
use crate::jobs::Message;
use crate::jobs::SendError;
use crate::jobs::SendFuture;
use crate::tls::with_advice;

/// Maximum time to connect, and for the confirmation of some messages.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Number of messages that one call sends. All of them are repeated after an error.
const AT_ONCE: usize = 100;

/// Protocol of a broker.
pub(super) trait Broker {
    /// An open connection.
    type Connection;

    /// Connects and signs in.
    fn connect(&self) -> impl Future<Output = Result<Self::Connection, String>>;

    /// Sends messages in this order, and waits until the broker has stored all of them.
    fn publish(
        &self,
        connection: &mut Self::Connection,
        messages: &[Message],
    ) -> impl Future<Output = Result<(), SendError>>;
}

/// Client of a broker.
pub(super) struct Connected<B: Broker> {
    broker: B,
    connection: Mutex<Option<B::Connection>>,
}

impl<B: Broker> Connected<B> {
    pub(super) fn new(broker: B) -> Self {
        Self { broker, connection: Mutex::new(None) }
    }

    async fn deliver(&self, messages: &[Message]) -> Result<(), SendError> {
        // If this future is dropped, the connection is dropped with it, because its state is unknown.
        let mut kept = self.connection.lock().await;
        if let Some(mut connection) = kept.take() {
            match self.broker.publish(&mut connection, messages).await {
                Ok(()) => {
                    *kept = Some(connection);
                    return Ok(());
                }
                Err(SendError::Refused(reason)) => return Err(SendError::Refused(reason)),
                // Brokers close connections that were not used for a while.
                Err(SendError::Unavailable(_)) => {}
            }
        }
        let connected = self.broker.connect().await;
        let mut connection = connected.map_err(|reason| SendError::Unavailable(with_advice(&reason)))?;
        self.broker.publish(&mut connection, messages).await?;
        *kept = Some(connection);
        Ok(())
    }
}

impl<B: Broker> EventSender for Connected<B> {
    fn limits(&self) -> (usize, usize) {
        (AT_ONCE, 1)
    }

    fn send<'a>(&'a self, messages: &'a [Message]) -> SendFuture<'a> {
        Box::pin(async {
            let late = || SendError::Unavailable("the broker did not confirm in time".to_owned());
            timeout(TIMEOUT, self.deliver(messages)).await.unwrap_or_else(|_| Err(late()))
        })
    }
}
