//! How a command finds its server: by its options, then by variables, then by the settings of the server.

use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Once;

use clap::Args;

use super::credentials;
use crate::cli::address_file;
use crate::cli::settings;
use crate::cli::terminal::say_aside;
use holdall_core::auth::sign::Credentials;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::config::unquoted;
use holdall_core::sys::machine::Machine;
use holdall_core::tls::ClientFiles;

/// Address of the admin listener if no setting moves it.
const DEFAULT_ADDRESS: &str = "127.0.0.1:9001";

/// The same for S3.
const DEFAULT_S3_URL: &str = "http://127.0.0.1:9000";

const DEFAULT_REGION: &str = "us-east-1";

/// Options for the connection to the server, the credentials and the output format.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Options for every command")]
pub(in crate::cli) struct RemoteArgs {
    /// Configuration file of the server. It supplies the address, the certificate, the region and the credentials, unless an option
    /// or a variable does [default: none] [env: HOLDALL_CONFIG]
    #[arg(long, value_name = "FILE", global = true)]
    pub(in crate::cli) config: Option<PathBuf>,
    /// Address and port of the server's admin listener; https://HOST:PORT if it uses TLS [default: 127.0.0.1:9001]
    #[arg(long, value_name = "HOST:PORT", env = "HOLDALL_ADMIN_ADDRESS", value_parser = without_quotes, global = true)]
    admin_address: Option<String>,
    /// PEM file with the CA certificate of an https:// address, or with the server's own certificate, which is then accepted for
    /// every host name [default: the CA certificates of the system and of HOLDALL_OUTGOING_CA]
    #[arg(long, value_name = "FILE", env = "HOLDALL_ADMIN_CA", global = true)]
    admin_ca: Option<PathBuf>,
    /// PEM file with the client certificate, if the admin listener requires one [default: HOLDALL_OUTGOING_CERTIFICATE]
    #[arg(long, value_name = "FILE", env = "HOLDALL_CLIENT_CERTIFICATE", global = true)]
    client_certificate: Option<PathBuf>,
    /// PEM file with the private key of the client certificate [default: the file of the certificate]
    #[arg(long, value_name = "FILE", env = "HOLDALL_CLIENT_KEY", global = true)]
    client_key: Option<PathBuf>,
    /// File with the root credentials [default: HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY, or those that the server has generated]
    #[arg(long, value_name = "FILE", global = true)]
    credentials: Option<PathBuf>,
    /// Region for the signatures of requests [default: us-east-1]
    #[arg(long, value_name = "NAME", env = "HOLDALL_REGION", value_parser = without_quotes, global = true)]
    region: Option<String>,
    /// Print the reply of the admin API as JSON
    #[arg(long, global = true)]
    pub(in crate::cli) json: bool,
    /// `true` if another option of the command names the server.
    #[arg(skip)]
    pub(in crate::cli) has_other_address: bool,
}

impl RemoteArgs {
    /// Returns the address of the admin listener, and the files for TLS. A server has `:PORT` for all addresses of this machine.
    pub(super) fn listener(&self) -> anyhow::Result<(String, ClientFiles)> {
        let mut files = ClientFiles {
            ca: self.admin_ca.clone(),
            certificate: self.client_certificate.clone(),
            key: self.client_key.clone(),
        };
        let address = match (self.given_address(), self.server_settings()?) {
            (Some(address), _) if address != DEFAULT_ADDRESS => address,
            (None, Some(server)) if self.config.is_some() || address_file::admin_url().is_none() => {
                // The server's own certificate is enough to know it.
                files.ca = files.ca.or_else(|| server.tls.certificates.first().cloned());
                address_file::url(server.tls.is_used_by_admin(), server.listen.admin_address)
            }
            _ => address_file::admin_url().unwrap_or_else(|| DEFAULT_ADDRESS.to_owned()),
        };
        Ok((if address.starts_with(':') { format!("127.0.0.1{address}") } else { address }, files))
    }

    /// Returns the URL of the S3 listener.
    pub(in crate::cli) fn s3_url(&self) -> anyhow::Result<String> {
        let url = |server: Config| address_file::url(server.uses_tls(), server.listen.address);
        Ok(self.server_settings()?.map_or_else(|| DEFAULT_S3_URL.to_owned(), url))
    }

    /// Returns the file with the server's own certificate, which is enough to know it at [`Self::s3_url`].
    pub(in crate::cli) fn s3_certificate(&self) -> anyhow::Result<Option<PathBuf>> {
        Ok(self.server_settings()?.and_then(|server| server.tls.certificates.first().cloned()))
    }

    /// Returns the same options for the admin listener of another server.
    pub(in crate::cli) fn at(&self, address: &str) -> anyhow::Result<Self> {
        let config =
            self.server_settings()?.and_then(|_| settings::sources(self.config.as_ref(), Vec::new()).file);
        Ok(Self { admin_address: Some(address.to_owned()), config, ..self.clone() })
    }

    /// Returns the credentials of the root user.
    ///
    /// # Errors
    /// There are none, or their file cannot be read.
    pub(in crate::cli) fn root_credentials(&self) -> anyhow::Result<Credentials> {
        let server = self.server_settings()?;
        let (access_key, secret) = credentials::find(self.credentials.as_deref(), server.as_ref())?;
        let region = or_variable(self.region.as_ref(), "s3.region").or(server.map(|server| server.s3.region));
        Ok(Credentials { access_key, secret, region: region.unwrap_or_else(|| DEFAULT_REGION.to_owned()) })
    }

    fn given_address(&self) -> Option<String> {
        or_variable(self.admin_address.as_ref(), "listen.admin_address")
    }

    /// Returns the settings of the server, if a configuration file describes it.
    ///
    /// `HOLDALL_CONFIG` may be meant for another server or user. So its file is ignored if the command has an address, and with a
    /// warning if the command cannot use it.
    fn server_settings(&self) -> anyhow::Result<Option<Config>> {
        static WARNING: Once = Once::new();
        let sources = settings::without_listener(self.config.as_ref(), Vec::new());
        let load = || {
            let loaded = config::load(&sources, &Machine::observe())?;
            settings::apply_outgoing(&loaded)?;
            anyhow::Ok(loaded.config)
        };
        let warn = |error: &anyhow::Error| {
            WARNING.call_once(|| {
                say_aside!("holdall: warning: using the default address, and not HOLDALL_CONFIG: {error:#}")
            });
        };
        match (&self.config, &sources.file) {
            (Some(_), _) => Ok(Some(load()?)),
            (None, Some(_)) if self.given_address().is_none() && !self.has_other_address => {
                Ok(load().inspect_err(warn).ok())
            }
            (None, _) => Ok(None),
        }
    }
}

/// Returns the value of an option, or else that of the variable of its setting.
fn or_variable(option: Option<&String>, key: &str) -> Option<String> {
    option.cloned().or_else(|| Some(unquoted(settings::variable(key)?.trim()).to_owned()))
}

/// Reads a value in the same way as the server reads its environment.
#[expect(clippy::unnecessary_wraps, reason = "the type of a parser of clap")]
fn without_quotes(text: &str) -> Result<String, Infallible> {
    Ok(unquoted(text.trim()).to_owned())
}
