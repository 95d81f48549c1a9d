//! Client for the admin API of a running server, which most subcommands use.
//!
//! Invariant: an error message is a single paragraph with the address, the problem and a solution.

mod credentials;

use std::convert::Infallible;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use anyhow::Context as _;
use anyhow::anyhow;
use anyhow::bail;
use clap::Args;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::api::admin::wire;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Credentials;
use crate::cli::bench::client::Endpoint;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::client::Options;
use crate::cli::bench::client::Signer;
use crate::config::Config;
use crate::config::unquoted;
use crate::tls::ClientFiles;
use crate::tls::Connector;

/// Maximum time for a reply. A change of the volumes waits for all disks.
const REPLY_TIMEOUT: Duration = Duration::from_secs(60);

/// The same for a server on this machine that is only asked for its state.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(5);

/// Options for the connection to the server, the credentials and the output format.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Options for every command")]
pub(super) struct RemoteArgs {
    /// Address and port of the server's admin listener; https://HOST:PORT if it uses TLS
    #[arg(
        long,
        value_name = "HOST:PORT",
        env = "HOLDALL_ADMIN_ADDRESS",
        default_value = "127.0.0.1:9001",
        value_parser = without_quotes,
        global = true
    )]
    admin_address: String,
    /// PEM file with the CA certificate of an https:// address, or with the server's own certificate, which is then accepted for
    /// every host name [default: the CA certificates of the system]
    #[arg(long, value_name = "FILE", env = "HOLDALL_ADMIN_CA", global = true)]
    admin_ca: Option<PathBuf>,
    /// PEM file with the client certificate, if the admin listener requires one
    #[arg(long, value_name = "FILE", env = "HOLDALL_CLIENT_CERTIFICATE", global = true)]
    client_certificate: Option<PathBuf>,
    /// PEM file with the private key of the client certificate [default: the file of the certificate]
    #[arg(long, value_name = "FILE", env = "HOLDALL_CLIENT_KEY", global = true)]
    client_key: Option<PathBuf>,
    /// File with the root credentials [default: HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY, or
    /// ./data/credentials.toml if it exists]
    #[arg(long, value_name = "FILE", global = true)]
    credentials: Option<PathBuf>,
    /// Region for the signatures of requests
    #[arg(
        long,
        value_name = "NAME",
        env = "HOLDALL_REGION",
        default_value = "us-east-1",
        value_parser = without_quotes,
        global = true
    )]
    region: String,
    /// Print the reply of the admin API as JSON
    #[arg(long, global = true)]
    pub(super) json: bool,
}

impl RemoteArgs {
    /// Returns the credentials of the root user.
    ///
    /// # Errors
    /// There are none, or their file cannot be read.
    pub(super) fn root_credentials(&self) -> anyhow::Result<Credentials> {
        credentials::find(self.credentials.as_deref())
    }

    /// Returns the region for signatures.
    pub(super) fn region(&self) -> &str {
        &self.region
    }
}

/// Reads a value in the same way as the server reads its environment.
#[expect(clippy::unnecessary_wraps, reason = "the type of a parser of clap")]
fn without_quotes(text: &str) -> Result<String, Infallible> {
    Ok(unquoted(text.trim()).to_owned())
}

/// Connection to a running server.
pub(super) struct AdminClient {
    runtime: tokio::runtime::Runtime,
    connection: Connection,
    address: String,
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
        let credentials = credentials::find(args.credentials.as_deref())?;
        let address = &args.admin_address;
        let url = if address.contains("://") { address.clone() } else { format!("http://{address}") };
        let endpoint = Endpoint::parse(&url)
            .map_err(|_| anyhow!("--admin-address: not an address with a port: {address}"))?;
        let files = ClientFiles {
            ca: args.admin_ca.clone(),
            certificate: args.client_certificate.clone(),
            key: args.client_key.clone(),
        };
        let tls = endpoint.uses_tls.then(|| Connector::new(&files)).transpose()?;
        let options = Options {
            endpoint: Rc::new(endpoint),
            sign_payload: true,
            quickack: false,
            content_type: Some("application/json"),
            tls,
        };
        let signer = Signer::new(credentials, &args.region);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        Ok(Self {
            runtime: runtime.context("no runtime")?,
            connection: Connection::new(options, Some(signer), 0),
            address: args.admin_address.clone(),
            timeout: REPLY_TIMEOUT,
        })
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
        let endpoint = Endpoint::parse(&format!("{scheme}://{address}")).map_err(anyhow::Error::msg)?;
        // The server's own certificate is enough to know it.
        let files = ClientFiles { ca: config.tls.certificates.first().cloned(), ..ClientFiles::default() };
        let tls = endpoint.uses_tls.then(|| Connector::new(&files)).transpose()?;
        let options = Options {
            endpoint: Rc::new(endpoint),
            sign_payload: true,
            quickack: false,
            content_type: Some("application/json"),
            tls,
        };
        let signer = credentials.map(|credentials| Signer::new(credentials, &config.s3.region));
        Ok(Self {
            runtime: tokio::runtime::Builder::new_current_thread().enable_all().build()?,
            connection: Connection::new(options, signer, 0),
            address: address.to_string(),
            timeout: LOCAL_TIMEOUT,
        })
    }

    /// Sends a GET request and returns the document at `target`, which is a path with an optional query.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn get<T: DeserializeOwned>(&mut self, target: &str) -> anyhow::Result<T> {
        self.send("GET", split(target), NOTHING)?;
        self.reply()
    }

    /// Sends a GET request, and returns the status and the text of the reply; `None` if there is no valid reply.
    pub(super) fn text(&mut self, path: &str) -> Option<(u16, String)> {
        let call = Call { method: "GET", path, query: "", body: Body::Empty, keep: Keep::Body };
        let status = match self.send_once(&call).ok()? {
            Ok(()) => 200,
            Err(Failure::Status(status, _)) => status,
            Err(_) => return None,
        };
        Some((status, String::from_utf8_lossy(self.connection.body()).into_owned()))
    }

    /// Sends a request that changes something, and returns the document of the reply.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn change<T: DeserializeOwned>(
        &mut self,
        method: &str,
        target: &str,
        body: Option<&impl Serialize>,
    ) -> anyhow::Result<T> {
        self.send(method, split(target), body)?;
        self.reply()
    }

    /// Sends a POST request without a body, and returns the document of the reply.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn act<T: DeserializeOwned>(&mut self, path: &str, query: &str) -> anyhow::Result<T> {
        self.send("POST", (path, query), NOTHING)?;
        self.reply()
    }

    /// Sends a DELETE request.
    ///
    /// # Errors
    /// The server cannot be reached, or it rejects the request.
    pub(super) fn delete(&mut self, path: &str, query: &str) -> anyhow::Result<()> {
        self.send("DELETE", (path, query), NOTHING)
    }

    fn send(
        &mut self,
        method: &str,
        (path, query): (&str, &str),
        body: Option<&impl Serialize>,
    ) -> anyhow::Result<()> {
        let body =
            body.map(serde_json::to_vec).transpose().context("the request cannot be written as JSON")?;
        let body = body.as_deref().map_or(Body::Empty, Body::Bytes);
        let call = Call { method, path, query, body, keep: Keep::Body };
        let mut sent = self.send_once(&call);
        // The server closes idle connections. Only GET requests are repeated, because they change nothing.
        if method == "GET" && matches!(sent, Ok(Err(Failure::Connection(_)))) {
            sent = self.send_once(&call);
        }
        let address = &self.address;
        match sent {
            Ok(Ok(())) => Ok(()),
            Ok(Err(Failure::Status(status, _))) => Err(self.error(status)),
            Ok(Err(Failure::Connection(kind))) => bail!(
                "the server's admin listener cannot be reached at {address}: {kind}. Is the server running? Set its address \
                 with --admin-address"
            ),
            Ok(Err(Failure::Tls(reason))) => bail!(
                "no TLS connection to {address}: {reason}. --admin-ca names the file with the server's certificate or its CA, and \
                 --client-certificate the one that the server may require"
            ),
            Ok(Err(failure)) => {
                bail!("{address} is not a Holdall admin listener: {failure}")
            }
            Err(_) => bail!("no reply from {address} within {} seconds", self.timeout.as_secs()),
        }
    }

    fn send_once(&mut self, call: &Call<'_>) -> Result<Result<(), Failure>, tokio::time::error::Elapsed> {
        let Self { runtime, connection, timeout, .. } = self;
        runtime.block_on(async {
            let sent = tokio::time::timeout(*timeout, connection.send(call)).await?;
            Ok(sent.map(drop))
        })
    }

    fn reply<T: DeserializeOwned>(&self) -> anyhow::Result<T> {
        serde_json::from_slice(self.connection.body())
            .with_context(|| format!("the reply of {} does not match this release of holdall", self.address))
    }

    /// Returns the error message of the server. For problems with the credentials, it adds a solution.
    fn error(&self, status: u16) -> anyhow::Error {
        let Ok(error) = serde_json::from_slice::<wire::Error>(self.connection.body()) else {
            if String::from_utf8_lossy(self.connection.body()).contains("https://") {
                return anyhow!(
                    "the admin listener uses TLS: use --admin-address https://{}, and --admin-ca with the file of its certificate",
                    self.address
                );
            }
            return anyhow!(
                "{} returned status {status} without a reason. Is it the admin listener? The S3 listener has another \
                 address",
                self.address
            );
        };
        match error.code.as_str() {
            "InvalidAccessKeyId" | "SignatureDoesNotMatch" => anyhow!(
                "the server does not accept these credentials ({}); set HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY to those of \
                 the root user, or pass the file with them with --credentials",
                error.code
            ),
            _ => anyhow!("{}", error.message),
        }
    }
}

/// Splits a target into path and query.
fn split(target: &str) -> (&str, &str) {
    target.split_once('?').unwrap_or((target, ""))
}
