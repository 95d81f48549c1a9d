//! Webhook: a target of event notifications that gets a POST request for each event.

use std::time::Duration;

use actix_web::http::StatusCode;
use actix_web::http::Uri;
use actix_web::http::header;
use actix_web::http::uri::InvalidUri;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use crate::auth::Secret;
use crate::client::http::Client;
use crate::client::http::Fetcher;
use crate::config::EventTarget;
use crate::jobs::EventSender;
use crate::jobs::Message;
use crate::jobs::SendError;
use crate::jobs::SendFuture;

/// Maximum time for a request, from the connection to the status of the reply.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum time for the body of the reply.
const BODY_TIMEOUT: Duration = Duration::from_secs(1);

/// Maximum length of a reply in bytes. Its body has no meaning, but must be read before the connection can be used again.
const REPLY_BYTES_MAX: usize = 64 << 10;

/// Number of requests that run at the same time.
const PARALLEL: usize = 16;

/// Client of a webhook.
pub struct Webhook {
    url: Uri,
    authorization: Option<Secret>,
    client: Client,
}

/// Returns the URL of a webhook, without user and password.
///
/// # Errors
/// It contains characters that no URL can contain.
pub fn url(target: &EventTarget) -> Result<Uri, String> {
    let scheme = if target.uses_tls { "https" } else { "http" };
    let query = if target.query.is_empty() { String::new() } else { format!("?{}", target.query) };
    let url = format!("{scheme}://{}/{}{query}", target.hosts.join(","), target.path);
    url.parse().map_err(|error: InvalidUri| error.to_string())
}

impl Webhook {
    /// Creates the client. It belongs to the thread that creates it.
    ///
    /// # Errors
    /// The URL is not valid, or TLS cannot be set up.
    pub fn new(target: &EventTarget, fetcher: &Fetcher) -> Result<Self, String> {
        let (user, password) = (target.user.as_str(), target.password.as_str());
        let authorization = match (user.is_empty(), password.is_empty()) {
            (true, true) => None,
            (false, false) => Some(format!("Basic {}", BASE64.encode(format!("{user}:{password}")))),
            // As in MinIO, a token of two words already has its scheme.
            _ if format!("{user}{password}").trim().contains(' ') => Some(format!("{user}{password}")),
            _ => Some(format!("Bearer {user}{password}")),
        };
        Ok(Self {
            url: url(target)?,
            authorization: authorization.map(Secret::new),
            client: fetcher.client(Some(TIMEOUT))?,
        })
    }

    async fn post(&self, message: &Message) -> Result<(), SendError> {
        let unavailable = |error: String| SendError::Unavailable(error);
        let mut request = self.client.post(&self.url);
        request = request.insert_header((header::USER_AGENT, "Holdall"));
        request = request.insert_header(("idempotency-key", message.id.as_str()));
        if let Some(authorization) = &self.authorization {
            request = request.insert_header((header::AUTHORIZATION, authorization.expose()));
        }
        let reply = request.content_type("application/json").send_body(message.body.clone());
        let reply = tokio::time::timeout(TIMEOUT, reply).await;
        let reply = reply.map_err(|_| unavailable("the webhook did not reply in time".to_owned()))?;
        let mut reply = reply.map_err(|error| unavailable(error.to_string()))?;
        let status = reply.status();
        // The status counts. A body that is too long or does not end only costs the connection.
        let _ = tokio::time::timeout(BODY_TIMEOUT, reply.body().limit(REPLY_BYTES_MAX)).await;
        match status {
            _ if status.is_success() => Ok(()),
            StatusCode::BAD_REQUEST
            | StatusCode::PAYLOAD_TOO_LARGE
            | StatusCode::UNPROCESSABLE_ENTITY
            | StatusCode::INTERNAL_SERVER_ERROR => {
                Err(SendError::Refused(format!("the webhook returned {status} for {}", message.key)))
            }
            _ => Err(unavailable(format!("the webhook returned {status}"))),
        }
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
