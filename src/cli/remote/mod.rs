//! Client for the admin API of a running server, which most subcommands use.
//!
//! Invariant: an error message is a single paragraph with the address, the problem and a solution.

mod credentials;
mod options;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use anyhow::anyhow;
use anyhow::bail;
use futures_util::StreamExt as _;
use serde::Serialize;
use serde::de::DeserializeOwned;

use holdall_core::auth::sign::Credentials;
use holdall_core::client::BufferedResponse;
use holdall_core::client::ClientError;
use holdall_core::client::HttpClient;
use holdall_core::client::OutgoingRequest;
use holdall_core::client::Retries;
use holdall_core::client::S3Client;
use holdall_core::client::S3Endpoint;
use holdall_core::client::StreamedResponse;
use holdall_core::client::Uri;
use holdall_core::client::text_header;
use holdall_core::client::within;
use holdall_core::config::Config;
use holdall_core::sys::clock::SystemClock;
use holdall_core::tls::ClientFiles;
use holdall_core::tls::Connector;
use holdall_front::api::admin::wire;

pub(super) use options::RemoteArgs;

/// Maximum time for a reply. A change of the volumes waits for all disks.
const REPLY_TIMEOUT: Duration = Duration::from_secs(60);

/// The same for a server on this machine that is only asked for its state.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(5);

/// Connection to a running server.
pub(super) struct AdminClient {
    runtime: actix_rt::Runtime,
    client: S3Client,
    url: String,
    credentials: Option<Credentials>,
    address: String,
    /// The way to correct that address.
    address_advice: &'static str,
    timeout: Duration,
}

/// Type of an empty request body.
pub(super) const NOTHING: Option<&()> = None;

impl AdminClient {
    /// Returns a client for the server in the arguments. The first request opens the connection.
    ///
    /// # Errors
    /// There are no credentials, or the address is not valid.
    pub(super) fn new(args: &RemoteArgs) -> anyhow::Result<Self> {
        let (credentials, (address, files)) = (args.root_credentials()?, args.listener()?);
        let url = if address.contains("://") { address.clone() } else { format!("http://{address}") };
        let url = url.trim_end_matches('/');
        let is_server = |uri: Uri| uri.path_and_query().is_some_and(|path| path == "/") && !url.contains('@');
        if !url.parse().is_ok_and(is_server) {
            bail!("--admin-address: not an address with a port: {address}");
        }
        Ok(Self { address: address.clone(), ..Self::open(url.to_owned(), files, Some(credentials))? })
    }

    /// The same for a second server, whose URL is an argument of the command.
    pub(super) fn at(args: &RemoteArgs, url: &str) -> anyhow::Result<Self> {
        Ok(Self { address_advice: "Check its URL", ..Self::new(&args.at(url)?)? })
    }

    /// Returns a client for a server on this machine with these settings. Without credentials, only [`Self::text`] works.
    ///
    /// # Errors
    /// The certificate of the server cannot be read, or there is no runtime for the connection.
    pub(super) fn local(
        address: SocketAddr,
        config: &Config,
        credentials: Option<Credentials>,
    ) -> anyhow::Result<Self> {
        let scheme = if config.tls.is_used_by_admin() { "https" } else { "http" };
        // The server's own certificate is enough to know it.
        let files = ClientFiles { ca: config.tls.certificates.first().cloned(), ..ClientFiles::default() };
        Ok(Self {
            timeout: LOCAL_TIMEOUT,
            ..Self::open(format!("{scheme}://{address}"), files, credentials)?
        })
    }

    fn open(url: String, files: ClientFiles, credentials: Option<Credentials>) -> anyhow::Result<Self> {
        let files = if url.starts_with("https://") { files } else { ClientFiles::default() };
        let client = S3Client::with_http(HttpClient::new(Connector::new(&files)?), Arc::new(SystemClock));
        let runtime = actix_rt::Runtime::new().context("no runtime")?;
        let address_advice = "Set its address with --admin-address";
        Ok(Self {
            runtime,
            client,
            address: url.clone(),
            address_advice,
            url,
            credentials,
            timeout: REPLY_TIMEOUT,
        })
    }

    /// Sends a GET request and returns the document at `target`, which is a path with an optional query.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn get<T: DeserializeOwned>(&mut self, target: &str) -> anyhow::Result<T> {
        self.change("GET", target, NOTHING)
    }

    /// Sends a GET request, and returns the status and the text of the reply; `None` if there is no valid reply.
    pub(super) fn text(&mut self, path: &str) -> Option<(u16, String)> {
        let sent = self.runtime.block_on(within(self.timeout, self.send_once("GET", path, &[])));
        let reply = sent.or_else(ClientError::into_response).ok()?;
        Some((reply.status, String::from_utf8_lossy(&reply.body).into_owned()))
    }

    /// Sends a request that changes something, and returns the document of the reply.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn change<T: DeserializeOwned>(
        &mut self,
        method: &'static str,
        target: &str,
        body: Option<&impl Serialize>,
    ) -> anyhow::Result<T> {
        serde_json::from_slice(&self.send(method, target, body)?.body)
            .with_context(|| format!("the reply of {} does not match this release of holdall", self.address))
    }

    /// Sets the maximum time for the following replies.
    pub(super) const fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Sends a DELETE request.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn delete(&mut self, path: &str, query: &str) -> anyhow::Result<()> {
        self.send("DELETE", &format!("{path}?{query}"), NOTHING).map(drop)
    }

    fn send(
        &self,
        method: &'static str,
        target: &str,
        body: Option<&impl Serialize>,
    ) -> anyhow::Result<BufferedResponse> {
        let body =
            body.map(serde_json::to_vec).transpose().context("the request cannot be written as JSON")?;
        let attempt = async || self.send_once(method, target, body.as_deref().unwrap_or_default()).await;
        // Only GET requests are repeated, because they change nothing.
        let sent =
            async { if method == "GET" { Retries::QUICK.run(attempt).await } else { attempt().await } };
        self.runtime.block_on(within(self.timeout, sent)).map_err(|error| self.explain(error))
    }

    /// Sends a GET request whose reply has no end, and gives each of its lines to `handle`.
    ///
    /// # Errors
    /// The server cannot be reached, rejects the request, or has ended the reply; or `handle` has failed.
    pub(super) fn follow(
        &self,
        target: &str,
        mut handle: impl FnMut(&[u8]) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        self.runtime.block_on(async {
            let opened = within(self.timeout, self.open_reply("GET", target, &[])).await;
            let (mut body, mut received) = (opened.map_err(|error| self.explain(error))?.body, Vec::new());
            while let Some(Ok(chunk)) = body.next().await {
                received.extend_from_slice(&chunk);
                let end = received.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
                received[..end]
                    .split(|byte| *byte == b'\n')
                    .filter(|line| !line.is_empty())
                    .try_for_each(&mut handle)?;
                received.drain(..end);
            }
            bail!("the connection to {} has ended", self.address)
        })
    }

    /// Returns the message for a request that has failed.
    fn explain(&self, error: ClientError) -> anyhow::Error {
        let address = &self.address;
        match error {
            ClientError::Status(reply) => self.error(&reply.response),
            ClientError::Unavailable(reason) => anyhow!(
                "the server's admin listener cannot be reached at {address}: {reason}. Is the server running? {}",
                self.address_advice
            ),
            ClientError::Setup(reason) if self.url.starts_with("https://") => anyhow!(
                "no TLS connection to {address}: {reason}. --admin-ca names the file with the server's certificate or its CA, and \
                 --client-certificate the one that the server may require. A listener without TLS needs http://"
            ),
            ClientError::Setup(reason) => anyhow!("no connection to {address}: {reason}"),
        }
    }

    async fn send_once(
        &self,
        method: &'static str,
        target: &str,
        body: &[u8],
    ) -> Result<BufferedResponse, ClientError> {
        // Lists of the admin API have no pages, so their length has no bound.
        self.open_reply(method, target, body)
            .await?
            .read_up_to(usize::MAX)
            .await
            .map_err(ClientError::Unavailable)
    }

    async fn open_reply(
        &self,
        method: &'static str,
        target: &str,
        body: &[u8],
    ) -> Result<StreamedResponse, ClientError> {
        // The runtime stands still between two requests, so it would not notice that an idle connection ends.
        let headers =
            vec![text_header("content-type", "application/json"), text_header("connection", "close")];
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let (path, query) = (path.to_owned(), query.to_owned());
        let request = OutgoingRequest { path, query, ..OutgoingRequest::new(method, headers, body.to_vec()) };
        let response = match self.credentials.clone() {
            Some(credentials) => {
                self.client.request(&S3Endpoint { endpoint: self.url.clone(), credentials }, request).await
            }
            None => self.client.http.request(&self.url, request).await,
        };
        response?.success().await
    }

    /// Returns the error message of the server. For problems with the credentials, it adds a solution.
    fn error(&self, BufferedResponse { status, body, .. }: &BufferedResponse) -> anyhow::Error {
        let Ok(error) = serde_json::from_slice::<wire::Error>(body) else {
            if String::from_utf8_lossy(body).contains("https://") {
                return anyhow!(
                    "the admin listener uses TLS: use --admin-address https://{}, and --admin-ca with the file of its certificate",
                    self.address
                );
            }
            return anyhow!(
                "{} returned status {status} without a reason. Is it the admin listener? The S3 listener has another \
                 address, and so has the console; the server prints all addresses at its start",
                self.address
            );
        };
        match error.code.as_str() {
            "InvalidAccessKeyId" | "SignatureDoesNotMatch" => anyhow!(
                "the server does not accept these credentials ({}); set HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY to those of \
                 the root user, or pass the file with them with --credentials. Other administrators use the console or its API \
                 (docs/reference/admin.md)",
                error.code
            ),
            _ => anyhow!("{}", error.message),
        }
    }
}
