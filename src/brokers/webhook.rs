//! Webhook: a target of event notifications that gets a POST request for each event.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use crate::auth::Secret;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::ErrorReply;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::client::StatusCode;
use crate::client::Uri;
use crate::client::text_header;
use crate::client::within;
use crate::config::EventTarget;
use crate::jobs::EventSender;
use crate::jobs::Message;
use crate::jobs::SendError;
use crate::jobs::SendFuture;
use crate::tls::Connector;

/// Maximum time for a request, from the connection to the status of the reply.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum time for the body of the reply. It has no meaning, but the connection can be used again after it.
const BODY_TIMEOUT: Duration = Duration::from_secs(1);

/// Number of requests that run at the same time.
const PARALLEL: usize = 16;

/// Client of a webhook.
pub struct Webhook {
    url: String,
    authorization: Option<Secret>,
    client: HttpClient,
}

/// Returns the URL of a webhook, without user and password.
///
/// # Errors
/// It contains characters that no URL can contain.
pub fn url(target: &EventTarget) -> Result<Uri, String> {
    let scheme = if target.uses_tls { "https" } else { "http" };
    let query = if target.query.is_empty() { String::new() } else { format!("?{}", target.query) };
    let url = format!("{scheme}://{}/{}{query}", target.hosts.join(","), target.path);
    url.parse::<Uri>().map_err(|error| format!("{error}"))
}

impl Webhook {
    /// Creates the client. It has the settings of `client`, and connections of its own.
    ///
    /// # Errors
    /// The URL is not valid, or TLS cannot be set up.
    pub fn new(target: &EventTarget, client: &HttpClient) -> Result<Self, String> {
        let (user, password) = (target.user.as_str(), target.password.as_str());
        let authorization = match (user.is_empty(), password.is_empty()) {
            (true, true) => None,
            (false, false) => Some(format!("Basic {}", BASE64.encode(format!("{user}:{password}")))),
            // As in MinIO, a token of two words already has its scheme.
            _ if format!("{user}{password}").trim().contains(' ') => Some(format!("{user}{password}")),
            _ => Some(format!("Bearer {user}{password}")),
        };
        let client = HttpClient::new(Connector(client.tls()?));
        Ok(Self { url: url(target)?.to_string(), authorization: authorization.map(Secret::new), client })
    }

    async fn post(&self, message: &Message) -> Result<(), SendError> {
        let mut headers = vec![
            text_header("content-type", "application/json"),
            text_header("idempotency-key", &message.id),
        ];
        headers.extend(self.authorization.as_ref().map(|value| text_header("authorization", value.expose())));
        let sent =
            self.client.request(&self.url, OutgoingRequest::new("POST", headers, message.body.clone()));
        let reply = within(TIMEOUT, sent).await.map_err(|error| SendError::Unavailable(error.to_string()))?;
        let status = reply.status;
        // The status counts. A body that is too long or does not end only costs the connection.
        let reply = within(BODY_TIMEOUT, reply.document()).await.unwrap_or_default();
        if (200..300).contains(&status) {
            return Ok(());
        }
        ClientError::from(ErrorReply::new(BufferedResponse { status, ..reply })).after_pause().await;
        let status = StatusCode::from_u16(status).unwrap_or_default();
        Err(match status.as_u16() {
            400 | 413 | 422 | 500 => {
                SendError::Refused(format!("the webhook returned {status} for {}", message.key))
            }
            _ => SendError::Unavailable(format!("the webhook returned {status}")),
        })
    }
}

impl EventSender for Webhook {
    fn limits(&self) -> (usize, usize) {
        (1, PARALLEL)
    }

    fn send<'a>(&'a self, messages: &'a [Message]) -> SendFuture<'a> {
        Box::pin(async move {
            for message in messages {
                self.post(message).await?;
            }
            Ok(())
        })
    }
}

#[cfg(test)]
#[path = "webhook_tests.rs"]
mod tests;
