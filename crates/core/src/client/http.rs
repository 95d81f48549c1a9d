//! The HTTP client. awc keeps its connections and speaks the protocol.

use std::cell::Cell;
use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::Weak;
use std::time::Duration;
use std::time::Instant;

use actix_tls::connect::ConnectInfo;
use actix_tls::connect::Connection;
use awc::ClientResponse;
use awc::body::SizedStream;
use awc::error::ConnectError;
use awc::error::PayloadError;
use awc::error::SendRequestError;
use awc::http::Method;
use awc::http::Uri;
use awc::http::Version;
use futures_util::StreamExt as _;
use futures_util::stream;

use super::BodyStream;
use super::BufferedResponse;
use super::ClientError;
use super::OutgoingBody;
use super::OutgoingRequest;
use super::Retries;
use super::StreamedResponse;
use super::dialer::Dialer;
use super::dialer::refusal;
use super::proxy::Proxies;
use super::proxy::Proxy;
use super::within;
use crate::sys::timer;
use crate::tls;
use crate::tls::ClientTls;
use crate::tls::Connector;

/// Maximum time for a new connection: DNS, TCP, the proxy and TLS.
const CONNECT_MAX: Duration = Duration::from_secs(10);

/// Time after which a request in which nothing moves ends. There is no other limit, because objects can be
/// large and networks slow.
const IDLE_MAX: Duration = Duration::from_secs(120);

/// Maximum time for a small document, with all attempts. A client of this server waits for it.
const FETCH_MAX: Duration = Duration::from_secs(5);

/// HTTP client for other servers. Each client has connections of its own on each thread, so that one kind of
/// requests cannot delay another.
#[derive(Clone)]
pub struct HttpClient(Result<Arc<Dialer>, ClientError>);

/// Uses the outgoing settings of the process. If they are not valid, each request fails with the reason.
impl Default for HttpClient {
    fn default() -> Self {
        let tls = Connector::outgoing().map_err(|error| ClientError::Setup(error.to_string()));
        tls.map_or_else(|error| Self(Err(error)), Self::new)
    }
}

impl HttpClient {
    /// Returns a client that uses the proxies in the environment.
    #[doc(hidden)]
    pub fn new(tls: Connector) -> Self {
        Self(Ok(Arc::new(Dialer { tls, proxies: proxies_of_process(), is_public_only: false })))
    }

    /// Returns a client with the same TLS that connects only to public addresses, for URLs that no operator has chosen.
    #[must_use]
    #[doc(hidden)]
    pub fn public_only(&self) -> Self {
        let dialer = |dialer: Arc<Dialer>| Dialer {
            tls: dialer.tls.clone(),
            proxies: proxies_of_process(),
            is_public_only: true,
        };
        Self(self.0.clone().map(dialer).map(Arc::new))
    }

    /// Returns a client like the default one that uses no proxy.
    pub(super) fn without_proxies() -> Self {
        let dialer = |dialer: Arc<Dialer>| Dialer {
            tls: dialer.tls.clone(),
            proxies: Proxies::read(|_| None),
            is_public_only: false,
        };
        Self(Self::default().0.map(dialer).map(Arc::new))
    }

    /// Returns the settings of TLS connections.
    ///
    /// # Errors
    /// The outgoing settings are not valid.
    pub fn tls(&self) -> Result<ClientTls, String> {
        self.0.as_ref().map(|dialer| Arc::clone(&dialer.tls.0)).map_err(ToString::to_string)
    }

    /// Returns a small document, with a second attempt after a transient error.
    #[doc(hidden)]
    pub async fn fetch_document(
        &self,
        url: &str,
        request: impl Fn() -> OutgoingRequest,
    ) -> Result<BufferedResponse, ClientError> {
        let attempt = async || self.request(url, request()).await?.success().await?.document().await;
        within(FETCH_MAX, Retries::QUICK.run(attempt)).await
    }

    /// Sends a request once, and returns the response, whatever its status is.
    #[doc(hidden)]
    pub async fn request(
        &self,
        url: &str,
        request: OutgoingRequest,
    ) -> Result<StreamedResponse, ClientError> {
        self.request_within(url, request, IDLE_MAX).await
    }

    /// Closes the connections that this client has on this thread, unless it has a clone.
    #[doc(hidden)]
    pub fn close(self) {
        drop(self);
        POOLS.with_borrow_mut(|pools| pools.retain(|(dialer, ..)| dialer.strong_count() > 0));
    }

    /// Like [`Self::request`], with another limit for the time in which nothing moves.
    #[doc(hidden)]
    pub async fn request_within(
        &self,
        url: &str,
        request: OutgoingRequest,
        idle_max: Duration,
    ) -> Result<StreamedResponse, ClientError> {
        let OutgoingRequest { method, path, query, headers, body } = request;
        let dialer = self.0.as_ref().map_err(Clone::clone)?;
        let separator = if query.is_empty() { "" } else { "?" };
        let (mut sent, proxy) = start(dialer, method, &format!("{url}{path}{separator}{query}"))?;
        for (name, value) in &headers {
            sent = match name == "connection" {
                true => sent.force_close(),
                false => sent.insert_header((name.as_str(), value.as_slice())),
            };
        }
        let progress = Rc::new(Cell::new(timer::now()));
        let sending = match body {
            OutgoingBody::Bytes(bytes) => sent.send_body(bytes),
            OutgoingBody::Stream(length, content) => {
                sent.send_body(SizedStream::new(length, watched(content, length, Rc::clone(&progress))))
            }
        };
        let idle = async {
            while let Some(rest) = idle_max.checked_sub(timer::since(progress.get())) {
                timer::sleep(rest).await;
            }
        };
        let response = tokio::select! {
            response = sending => response.map_err(classify)?,
            () = idle => return Err(ClientError::Unavailable("the server did not answer".to_owned())),
        };
        let status = response.status().as_u16();
        if let Some(proxy) = proxy.filter(|_| status == 407) {
            return Err(ClientError::Setup(proxy.failure(&refusal(status)).to_string()));
        }
        let headers = response.headers().iter();
        let headers = headers.map(|(name, value)| (name.as_str().to_owned(), value.as_bytes().to_vec()));
        Ok(StreamedResponse { status, headers: headers.collect(), body: response_body(method, response) })
    }
}

fn proxies_of_process() -> Proxies {
    Proxies::read(|name| Some(std::env::var_os(name)?.to_string_lossy().into_owned()))
}

/// Returns the head of a request, and the proxy if it gets the request itself.
fn start<'a>(
    dialer: &'a Arc<Dialer>,
    method: &str,
    url: &str,
) -> Result<(awc::ClientRequest, Option<&'a Proxy>), ClientError> {
    let invalid = || ClientError::Setup("the URL is not valid".to_owned());
    let uri: Uri = url.parse().map_err(|_| invalid())?;
    let (Some(scheme @ ("http" | "https")), Some(host), Some(authority)) =
        (uri.scheme_str(), uri.host(), uri.authority())
    else {
        return Err(invalid());
    };
    let (uses_tls, authority) = (scheme == "https", authority.as_str().rsplit('@').next().unwrap_or(host));
    let default_port = (authority == host).then_some(if uses_tls { 443 } else { 80 });
    let port = uri.port_u16().or(default_port).ok_or_else(invalid)?;
    let proxy = dialer.proxies.choose(uses_tls, host, port)?.filter(|_| !uses_tls);
    // A proxy needs the whole URL in the request line.
    let origin = proxy.map(|_| format!("http://{authority}")).unwrap_or_default();
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    // The scheme is always http, because the dialer does the handshake.
    let target = Uri::builder().scheme("http").authority(format!("{host}:{port}"));
    let target =
        target.path_and_query(format!("{origin}{}{query}", uri.path())).build().map_err(|_| invalid())?;
    let request =
        pool(dialer, uses_tls).request(Method::from_bytes(method.as_bytes()).map_err(|_| invalid())?, target);
    let mut request = request.no_decompress().insert_header(("host", authority));
    if let Some(authorization) = proxy.and_then(|proxy| proxy.authorization.as_ref()) {
        request = request.insert_header(("proxy-authorization", authorization.expose()));
    }
    Ok((request.insert_header(("user-agent", crate::s3::USER_AGENT)), proxy))
}

thread_local!(static POOLS: RefCell<Vec<(Weak<Dialer>, bool, awc::Client)>> = RefCell::default());

/// Returns the connections of a client on this thread, either those with TLS or those without.
fn pool(dialer: &Arc<Dialer>, uses_tls: bool) -> awc::Client {
    POOLS.with_borrow_mut(|pools| {
        let owner = Arc::downgrade(dialer);
        pools.retain(|(other, ..)| other.strong_count() > 0);
        if let Some((.., pool)) =
            pools.iter().find(|(other, tls, _)| other.ptr_eq(&owner) && *tls == uses_tls)
        {
            return pool.clone();
        }
        let connect = actix_service::fn_service(move |target: ConnectInfo<Uri>| {
            let dialer = owner.upgrade().ok_or_else(|| io::Error::other("the client was closed"));
            async move {
                let socket = async { dialer?.connect(uses_tls, target.hostname(), target.port()).await };
                let socket = socket.await.map_err(actix_tls::connect::ConnectError::Io)?;
                Ok(Connection::new(target.request().clone(), socket))
            }
        });
        // Callers limit their requests. With a limit here, slow downloads would keep all others from connecting.
        let connector = awc::Connector::new().connector(connect).timeout(CONNECT_MAX).limit(0);
        let pool = awc::Client::builder().connector(connector).disable_redirects().disable_timeout().finish();
        pools.push((Arc::downgrade(dialer), uses_tls, pool.clone()));
        pool
    })
}

/// Notes the time of each chunk of a request body, and breaks off a body that exceeds its length. awc breaks
/// off one that is too short.
fn watched(content: BodyStream, mut length: u64, progress: Rc<Cell<Instant>>) -> BodyStream {
    Box::pin(content.map(move |chunk| {
        progress.set(timer::now());
        let chunk = chunk?;
        length = length.checked_sub(chunk.len() as u64).ok_or("the content exceeds its length")?;
        Ok(chunk)
    }))
}

/// Returns the body of a response, which ends with an error if it is not complete.
fn response_body(method: &str, response: ClientResponse) -> BodyStream {
    let (status, length) = (response.status().as_u16(), response.headers().get("content-length"));
    if method == "HEAD" || matches!(status, 204 | 304) || length.is_some_and(|length| length == "0") {
        return Box::pin(stream::empty());
    }
    let ends_by_closing = length.is_none() && !response.headers().contains_key("transfer-encoding");
    if ends_by_closing && response.version() != Version::HTTP_10 && method == "GET" && status < 300 {
        // awc would return an empty body.
        return Box::pin(stream::iter([Err("the response has neither a length nor chunks".to_owned())]));
    }
    Box::pin(stream::try_unfold(response, move |mut response| async move {
        match timer::timeout(IDLE_MAX, response.next()).await.map_err(|_| "the server sends nothing")? {
            None => Ok(None),
            Some(Ok(chunk)) => Ok(Some((chunk, response))),
            Some(Err(PayloadError::Incomplete(Some(error)) | PayloadError::Io(error))) => {
                match error.kind() {
                    io::ErrorKind::UnexpectedEof if ends_by_closing => Ok(None),
                    _ => Err(error.to_string()),
                }
            }
            Some(Err(error)) => Err(error.to_string()),
        }
    }))
}

fn classify(error: SendRequestError) -> ClientError {
    match error {
        SendRequestError::Connect(ConnectError::Io(error))
        | SendRequestError::Send(error)
        | SendRequestError::Response(actix_http::error::ParseError::Io(error)) => match error.kind() {
            io::ErrorKind::InvalidData | io::ErrorKind::PermissionDenied => {
                ClientError::Setup(tls::with_advice(&error.to_string()))
            }
            _ => ClientError::Unavailable(error.to_string()),
        },
        SendRequestError::Http(error) => ClientError::Setup(format!("the request is not valid: {error}")),
        SendRequestError::Response(error) => {
            ClientError::Unavailable(format!("the reply is not HTTP: {error}"))
        }
        error => ClientError::Unavailable(error.to_string()),
    }
}

#[cfg(test)]
#[path = "http_tests.rs"]
mod tests;
