//! A server to measure.

use std::rc::Rc;

use anyhow::Context as _;
use anyhow::bail;

use crate::cli::bench::args::ClientArgs;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Credentials;
use crate::cli::bench::client::Endpoint;
use crate::cli::bench::client::Options;
use crate::cli::bench::client::Signer;
use crate::cli::bench::process::Processes;
use holdall_core::tls::ClientFiles;
use holdall_core::tls::Connector;

/// Address, credentials and processes of a server.
pub struct Target {
    /// Name in tables.
    pub name: String,
    /// The server's processes, if their ids were given.
    pub processes: Processes,
    options: Options,
    credentials: Option<Credentials>,
    region: String,
}

impl Target {
    /// Returns the target for a server at `url`.
    ///
    /// # Errors
    /// The URL is not valid, or a process does not exist.
    pub fn new(
        name: &str,
        url: &str,
        credentials: Option<Credentials>,
        pids: &[u32],
        client: &ClientArgs,
    ) -> anyhow::Result<Self> {
        let endpoint = Endpoint::parse(url).map_err(anyhow::Error::msg)?;
        let processes = Processes::new(pids, client.children);
        if let [missing, ..] = processes.missing()[..] {
            bail!("{name}: there is no process {missing}");
        }
        let files = ClientFiles { ca: client.ca.clone(), ..ClientFiles::default() };
        let tls = endpoint.uses_tls.then(|| Connector::new(&files)).transpose()?;
        let options = Options {
            endpoint: Rc::new(endpoint),
            sign_payload: client.sign_payload,
            quickack: client.quickack,
            content_type: None,
            tls,
        };
        Ok(Self { name: name.to_owned(), processes, options, credentials, region: client.region.clone() })
    }

    /// Parses `NAME=URL[,ACCESS_KEY,SECRET_KEY[,PID…]]`.
    ///
    /// # Errors
    /// The text has another format; also the errors of [`Target::new`].
    pub fn parse(text: &str, client: &ClientArgs) -> anyhow::Result<Self> {
        let (name, rest) =
            text.split_once('=').context("--target needs NAME=URL,ACCESS_KEY,SECRET_KEY,PID…")?;
        let mut fields = rest.split(',');
        let url = fields.next().unwrap_or_default();
        let access_key = fields.next().unwrap_or_default();
        let secret_key = fields.next().unwrap_or_default();
        let pids: Result<Vec<u32>, _> = fields.filter(|field| !field.is_empty()).map(str::parse).collect();
        let pids = pids.with_context(|| format!("{name}: a process id must be a number"))?;
        Self::new(name, url, credentials(access_key, secret_key), &pids, client)
    }

    /// Returns a connection that can generate bodies of up to `length_max` bytes. The first request opens it.
    pub fn connection(&self, length_max: u64) -> Connection {
        let signer = self.credentials.clone().map(|credentials| Signer::new(credentials, &self.region));
        Connection::new(self.options.clone(), signer, length_max)
    }

    /// Returns whether requests are anonymous.
    pub fn is_anonymous(&self) -> bool {
        self.credentials.is_none()
    }

    /// Returns the region of the server.
    pub fn region(&self) -> &str {
        &self.region
    }
}

/// Returns the credentials; `None` without an access key. Requests are then anonymous.
pub fn credentials(access_key: &str, secret_key: &str) -> Option<Credentials> {
    (!access_key.is_empty())
        .then(|| Credentials { access_key: access_key.to_owned(), secret_key: secret_key.to_owned() })
}
