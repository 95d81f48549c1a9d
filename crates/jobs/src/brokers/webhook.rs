//! Webhook: a target of event notifications that gets a POST request for each event.
//!
//! Any failure of a request that has reached the hook can be caused by its event, whatever the status is. So it counts as a
//! refusal, and other events go on. The hook is only unavailable if no request reaches it.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;

use super::webhook_pace::RequestEnd;
use super::webhook_pace::WebhookPace;
use crate::auth::Secret;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::ErrorReply;
use crate::client::HttpClient;
use crate::client::OutgoingBody;
use crate::client::OutgoingRequest;
use crate::client::StatusCode;
use crate::client::Uri;
use crate::client::text_header;
use crate::client::within;
use crate::config::EventTarget;
use crate::config::show_duration;
use crate::jobs::EventSender;
use crate::jobs::Message;
use crate::jobs::SendError;
use crate::jobs::SendFuture;
use crate::sys::timer;
use crate::tls::ClientTls;
use crate::tls::Connector;

/// Maximum time for the body of the reply. It has no meaning, but the connection can be used again after it.
const BODY_TIMEOUT: Duration = Duration::from_secs(1);

/// Time between two looks at a request that waits.
const TICK: Duration = Duration::from_secs(1);

/// Pause after a sign of overload. With one request at a time, it bounds the load on a hook that is out of order.
const OVERLOAD_PAUSE: Duration = Duration::from_millis(100);

/// Maximum number of redirects for one message.
const REDIRECTS_MAX: usize = 3;

/// Client of a webhook.
pub struct Webhook {
    url: String,
    authorization: Option<Secret>,
    tls: ClientTls,
    pace: Mutex<WebhookPace>,
    /// Clients without a request. Each has one connection, so that it can be closed: a hook with one thread may serve no other
    /// connection until then.
    idle: Mutex<Vec<HttpClient>>,
    /// Has a clone for each request that has reached the hook and waits for its reply.
    reached: Arc<()>,
    /// Requests that wait for the pause which the hook has demanded hold it for reading. New requests wait for them.
    pause: tokio::sync::RwLock<()>,
}

/// Reason why a request got no reply.
enum NoReply {
    Unreachable(String),
    Broken(String),
    TimedOut(Duration),
}

/// Ends a request in the pace if its future is dropped.
struct PacedRequest<'a>(&'a Mutex<WebhookPace>, u64);

impl<'a> PacedRequest<'a> {
    fn begin(pace: &'a Mutex<WebhookPace>) -> Self {
        Self(pace, pace.lock().begin(timer::now()))
    }

    fn end(&self, end: RequestEnd) {
        self.0.lock().end(self.1, end, timer::now());
    }
}

impl Drop for PacedRequest<'_> {
    fn drop(&mut self) {
        self.end(RequestEnd::Unknown);
    }
}

/// Returns the URL of a webhook, without user and password.
///
/// # Errors
/// It contains characters that no URL can contain.
pub fn url(target: &EventTarget) -> Result<Uri, String> {
    let scheme = if target.uses_tls { "https" } else { "http" };
    let query = &target.query;
    let separator = if query.is_empty() { "" } else { "?" };
    let url = format!("{scheme}://{}/{}{separator}{query}", target.hosts.join(","), target.path);
    url.parse::<Uri>().map_err(|error| format!("{error}"))
}

/// Returns whether a status says that the hook, or a proxy in front of it, takes no requests now.
const fn is_overload(status: u16) -> bool {
    matches!(status, 408 | 429 | 502..)
}

/// Returns the URL to which a reply redirects the same request. The token and the events stay with the server that the
/// administrator has named.
fn redirect(url: &str, reply: &BufferedResponse) -> Option<String> {
    let location = reply.header("location").filter(|_| matches!(reply.status, 307 | 308))?;
    let url: Uri = url.parse().ok()?;
    let origin = format!("{}://{}", url.scheme_str()?, url.authority()?);
    let path = location.strip_prefix(&origin).unwrap_or(location);
    let next = format!("{origin}{path}");
    (path.starts_with('/') && !path.starts_with("//") && next.parse::<Uri>().is_ok()).then_some(next)
}

impl Webhook {
    /// Creates the client. It has the settings of `client`, and connections of its own.
    ///
    /// # Errors
    /// The URL is not valid, or TLS cannot be set up.
    #[doc(hidden)]
    pub fn of(target: &EventTarget, client: &HttpClient) -> Result<Self, String> {
        let (user, password) = (target.user.as_str(), target.password.as_str());
        let authorization = match (user.is_empty(), password.is_empty()) {
            (true, true) => None,
            (false, false) => Some(format!("Basic {}", BASE64.encode(format!("{user}:{password}")))),
            // As in MinIO, a token of two words already has its scheme.
            _ if format!("{user}{password}").trim().contains(' ') => Some(format!("{user}{password}")),
            _ => Some(format!("Bearer {user}{password}")),
        };
        Ok(Self {
            url: url(target)?.to_string(),
            authorization: authorization.map(Secret::new),
            tls: client.tls()?,
            pace: Mutex::new(WebhookPace::new(target.webhook)),
            idle: Mutex::default(),
            reached: Arc::default(),
            pause: tokio::sync::RwLock::default(),
        })
    }

    async fn deliver(&self, message: &Message) -> Result<(), SendError> {
        let (mut url, mut redirects) = (self.url.clone(), 0);
        drop(self.pause.write().await);
        let reason = loop {
            match self.post(&url, message).await {
                Ok(reply) if (200..300).contains(&reply.status) => return Ok(()),
                Ok(reply) => match redirect(&url, &reply).filter(|_| redirects < REDIRECTS_MAX) {
                    Some(next) => (url, redirects) = (next, redirects + 1),
                    None => break self.refusal(reply).await,
                },
                // The hook works on other requests, and has no room for another connection.
                Err(NoReply::Unreachable(_)) if Arc::strong_count(&self.reached) > 1 => {
                    timer::sleep(TICK).await
                }
                Err(NoReply::Unreachable(reason)) => return Err(SendError::Unavailable(reason)),
                Err(NoReply::TimedOut(limit)) => {
                    break format!("the webhook did not answer within {}", show_duration(limit));
                }
                Err(NoReply::Broken(reason)) => {
                    timer::sleep(OVERLOAD_PAUSE).await;
                    break format!("the webhook sent no reply: {reason}");
                }
            }
        };
        Err(SendError::Refused(reason))
    }

    /// Returns the reason of a refusal, after the pause that it calls for.
    async fn refusal(&self, reply: BufferedResponse) -> String {
        let status = StatusCode::from_u16(reply.status).unwrap_or_default();
        if reply.header("retry-after").is_some() {
            let _pause = self.pause.read().await;
            ClientError::from(ErrorReply::new(reply)).after_pause().await;
        }
        if is_overload(status.as_u16()) {
            timer::sleep(OVERLOAD_PAUSE).await;
        }
        let advice =
            if status.is_redirection() { "; give the target the URL to which it redirects" } else { "" };
        format!("the webhook returned {status}{advice}")
    }

    /// Sends one request, and tells the pace how it ended.
    async fn post(&self, url: &str, message: &Message) -> Result<BufferedResponse, NoReply> {
        let idle = self.idle.lock().pop();
        let client = idle.unwrap_or_else(|| HttpClient::new(Connector(Arc::clone(&self.tls))));
        let mut paced = PacedRequest::begin(&self.pace);
        let outcome = self.exchange(&client, url, message, &mut paced).await;
        paced.end(match &outcome {
            Ok(reply) if !is_overload(reply.status) => RequestEnd::Answered,
            Ok(_) | Err(NoReply::Broken(_)) => RequestEnd::Overloaded,
            Err(NoReply::TimedOut(_)) => RequestEnd::TimedOut,
            Err(NoReply::Unreachable(_)) => RequestEnd::Unknown,
        });
        self.idle.lock().push(client);
        self.close_idle_connections();
        outcome
    }

    async fn exchange<'a>(
        &'a self,
        client: &HttpClient,
        url: &str,
        message: &Message,
        paced: &mut PacedRequest<'a>,
    ) -> Result<BufferedResponse, NoReply> {
        let is_connected = Arc::new(AtomicBool::new(false));
        let mut sending =
            std::pin::pin!(client.request_within(url, self.request(message, &is_connected), Duration::MAX));
        let (mut reached, mut was_connecting) = (None, false);
        let reply = loop {
            let left = self.pace.lock().time_left(paced.1, timer::now());
            let outcome = timer::timeout(left.min(TICK), &mut sending).await;
            let has_reached = is_connected.load(Ordering::Relaxed);
            match outcome {
                Ok(Ok(reply)) => break reply,
                Ok(Err(ClientError::Unavailable(reason))) if has_reached => {
                    return Err(NoReply::Broken(reason));
                }
                Ok(Err(error)) => return Err(NoReply::Unreachable(error.to_string())),
                Err(_) if left.is_zero() && has_reached => {
                    return Err(NoReply::TimedOut(self.pace.lock().timeout(timer::now())));
                }
                Err(_) if left.is_zero() => {
                    return Err(NoReply::Unreachable("no connection in time".to_owned()));
                }
                Err(_) => {}
            }
            if has_reached && reached.is_none() {
                reached = Some(Arc::clone(&self.reached));
                // Later requests may have got their connections first, so this one is at the end of the line.
                if was_connecting {
                    *paced = PacedRequest::begin(&self.pace);
                }
            }
            was_connecting = !has_reached;
            self.close_idle_connections();
        };
        let status = reply.status;
        let text =
            |(name, value): &(String, Vec<u8>)| (name.clone(), String::from_utf8_lossy(value).into_owned());
        let headers = reply.headers.iter().map(text).collect();
        // The status counts. A body that is too long or does not end only costs the connection.
        drop(within(BODY_TIMEOUT, reply.document()).await);
        Ok(BufferedResponse { status, headers, body: Bytes::new() })
    }

    /// Returns the request for a message. It sets the flag when it has a connection.
    fn request(&self, message: &Message, is_connected: &Arc<AtomicBool>) -> OutgoingRequest {
        let mut headers = vec![
            text_header("content-type", "application/json"),
            text_header("idempotency-key", &message.id),
        ];
        headers.extend(self.authorization.as_ref().map(|value| text_header("authorization", value.expose())));
        let (body, is_connected) = (Bytes::from(message.body.clone()), Arc::clone(is_connected));
        let length = body.len() as u64;
        let content = stream::once(async move {
            is_connected.store(true, Ordering::Relaxed);
            Ok(body)
        });
        let body = OutgoingBody::Stream(length, Box::pin(content));
        OutgoingRequest { body, ..OutgoingRequest::new("POST", headers, Bytes::new()) }
    }

    /// Closes the connections without a request, if another request may wait for that.
    fn close_idle_connections(&self) {
        if self.pace.lock().has_slow_request(timer::now()) {
            self.idle.lock().drain(..).for_each(HttpClient::close);
        }
    }
}

impl EventSender for Webhook {
    fn limits(&self) -> (usize, usize) {
        (1, self.pace.lock().lanes(timer::now()))
    }

    fn send<'a>(&'a self, messages: &'a [Message]) -> SendFuture<'a> {
        Box::pin(async move {
            for message in messages {
                self.deliver(message).await?;
            }
            Ok(())
        })
    }
}

#[cfg(test)]
#[path = "webhook_tests.rs"]
mod tests;
