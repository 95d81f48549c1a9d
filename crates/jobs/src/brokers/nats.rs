//! NATS: a stream of JetStream stores the messages, and drops repeated ones by their id.

use std::error::Error as _;

use async_nats::Client;
use async_nats::ConnectOptions;
use async_nats::Event;
use async_nats::HeaderMap;
use async_nats::jetstream;
use async_nats::jetstream::context::PublishError;
use async_nats::jetstream::context::PublishErrorKind;
use futures_util::StreamExt as _;
use futures_util::future::join_all;
use tokio::sync::mpsc;

use super::Tls;
use super::connection::Broker;
use super::connection::BrokerError;
use super::connection::Receipts;
use crate::config::EventTarget;
use crate::jobs::Message;

/// Beginning of the subjects to which the server returns messages.
const INBOXES: &str = "_INBOX.";

/// Client of a NATS cluster.
pub(super) struct Nats {
    target: EventTarget,
    tls: Tls,
    /// `false` for messages that only current subscribers get.
    is_stored: bool,
}

impl Nats {
    pub(super) fn new(target: EventTarget, tls: Tls) -> Self {
        let is_stored = target.switch("jetstream").unwrap_or(true);
        Self { target, tls, is_stored }
    }

    /// Stores messages in the stream. One that is too large does not stop the others.
    async fn store(
        &self,
        client: &Client,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        let context = jetstream::new(client.clone());
        let mut confirmations = Vec::new();
        for message in messages {
            let mut headers = HeaderMap::new();
            headers.insert(async_nats::header::NATS_MESSAGE_ID, message.id.as_str());
            let sent = context
                .publish_with_headers(self.target.path.clone(), headers, message.body.clone().into())
                .await;
            confirmations.push(async move { sent?.await.map(|_| receipts.confirm(message)) });
        }
        let errors = join_all(confirmations).await.into_iter().filter_map(Result::err);
        errors.min_by_key(is_too_large).map_or(Ok(()), |error| Err(self.explain(&error)))
    }

    fn explain(&self, error: &PublishError) -> BrokerError {
        let subject = &self.target.path;
        match error.kind() {
            _ if is_too_large(error) => BrokerError::Refused(error.to_string()),
            PublishErrorKind::StreamNotFound => BrokerError::Broken(format!(
                "no stream of JetStream stores the subject {subject}; create one, or add ?jetstream=false to the URL of the target"
            )),
            PublishErrorKind::TimedOut => BrokerError::Broken(format!(
                "JetStream did not confirm in time; the account must be allowed to publish to {subject} and to subscribe to {INBOXES}>"
            )),
            _ => BrokerError::Broken(error.to_string()),
        }
    }
}

/// Returns whether a message exceeds the limit of the server or that of the stream.
fn is_too_large(error: &PublishError) -> bool {
    let of_stream = error.source().and_then(|source| source.downcast_ref::<jetstream::Error>());
    error.kind() == PublishErrorKind::MaxPayloadExceeded
        || of_stream
            .is_some_and(|error| error.error_code() == jetstream::ErrorCode::STREAM_MESSAGE_EXCEEDS_MAXIMUM)
}

/// Maximum number of errors that wait in memory. A call sends fewer messages.
const ERRORS_MAX: usize = 200;

/// A connection.
pub(super) struct Connection {
    client: Client,
    /// Errors that the server has sent without a request.
    errors: mpsc::Receiver<String>,
}

impl Connection {
    /// Waits until the server has processed everything that was sent before: it returns a message to its sender. An account may not be
    /// allowed to use the subject of this message. The error that says so comes in the same order, so it is as good.
    async fn echo(&mut self) -> Result<(), String> {
        let inbox = self.client.new_inbox();
        let mut messages = self.client.subscribe(inbox.clone()).await.map_err(|error| error.to_string())?;
        self.client.publish(inbox.clone(), "".into()).await.map_err(|error| error.to_string())?;
        let mut refusal = None;
        loop {
            tokio::select! {
                biased;
                Some(error) = self.errors.recv() => match error {
                    _ if error.contains(&inbox) => break,
                    // One message can have two errors, and the second one comes during the next call.
                    _ if error.contains(INBOXES) => {}
                    _ => refusal = Some(error),
                },
                echo = messages.next() => match echo {
                    Some(_) => break,
                    None => return Err("the connection was closed".to_owned()),
                },
            }
        }
        refusal.map_or(Ok(()), Err)
    }
}

impl Broker for Nats {
    type Connection = Connection;

    async fn connect(&self, address: &str) -> Result<Connection, String> {
        let (sender, errors) = mpsc::channel(ERRORS_MAX);
        let (user, password) = (self.target.user.clone(), self.target.password.to_string());
        let mut options =
            ConnectOptions::new().name("Holdall").max_reconnects(1).event_callback(move |event| {
                if let Event::ServerError(reason) = event {
                    let _ = sender.try_send(reason.to_string());
                }
                std::future::ready(())
            });
        options = match (user.is_empty(), password.is_empty()) {
            (true, true) => options,
            (false, false) => options.user_and_password(user, password),
            _ => options.token(user + &password),
        };
        // A server can demand TLS although the URL does not.
        let is_tls_first = self.target.switch("tls_first").unwrap_or_default();
        options = match (is_tls_first, self.target.uses_tls) {
            (true, _) => options.require_tls(true).tls_first(),
            (false, true) => options.require_tls(true),
            (false, false) => options.tls_optional(),
        };
        options = options.tls_client_config(self.tls.as_ref().clone());
        let client = options.connect(format!("nats://{address}")).await.map_err(|error| error.to_string())?;
        Ok(Connection { client, errors })
    }

    async fn publish(
        &self,
        connection: &mut Connection,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        let client = &connection.client;
        if self.is_stored {
            return self.store(client, messages, receipts).await;
        }
        let size_max = client.max_payload();
        let fitting = || messages.iter().filter(|message| message.body.len() <= size_max);
        for message in fitting() {
            let sent = client.publish(self.target.path.clone(), message.body.clone().into()).await;
            sent.map_err(|error| BrokerError::Broken(error.to_string()))?;
        }
        connection.echo().await.map_err(BrokerError::Broken)?;
        fitting().for_each(|message| receipts.confirm(message));
        match fitting().count() == messages.len() {
            true => Ok(()),
            false => Err(BrokerError::Refused(format!(
                "the message exceeds the server's max_payload of {size_max} bytes"
            ))),
        }
    }
}

#[cfg(test)]
#[path = "nats_tests.rs"]
mod tests;
