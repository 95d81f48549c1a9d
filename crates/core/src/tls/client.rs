//! TLS of all outgoing connections. No other file builds the configuration of a TLS client.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::OnceLock;

use rustls::ClientConfig;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::ServerName;
use rustls::sign::SingleCertAndKey;
use rustls::version::TLS12;
use rustls::version::TLS13;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::Error;
use super::Socket;
use super::certificate::LoadedCertificate;
use super::database::DatabaseTls;
use super::database::OfferedCertificate;
use super::listeners::roots;
use super::pem::PemFile;
use super::provider;
use super::verifier::DatabaseVerifier;
use super::verifier::ServerVerifier;
use super::verifier::TrustRule;
use crate::config::OutgoingFiles;
use crate::sys::disk::list_directory;

/// Files in the settings `outgoing.*`. They apply to the whole process, like the CAs of the system.
static OUTGOING_FILES: OnceLock<ClientFiles> = OnceLock::new();

/// Configuration of a TLS client, in the form that libraries take.
pub type ClientTls = Arc<ClientConfig>;

/// Files of a client.
#[derive(Debug, Clone, Default)]
pub struct ClientFiles {
    /// CA certificates to trust instead of those of the system and of `outgoing.ca`. The certificate of the
    /// server itself can be here, too.
    pub ca: Option<PathBuf>,
    /// Certificate of the client, instead of `outgoing.certificate`.
    pub certificate: Option<PathBuf>,
    /// Key of this certificate; `None` if it is in the same file.
    pub key: Option<PathBuf>,
}

/// Opens TLS connections.
#[derive(Clone)]
pub struct Connector(#[doc(hidden)] pub ClientTls);

/// Returns the outgoing files. The first call decides: with the loaded settings, or else from the environment.
fn outgoing_files(settings: Option<&OutgoingFiles>) -> &'static ClientFiles {
    OUTGOING_FILES.get_or_init(|| {
        let OutgoingFiles { ca, certificate, key } =
            settings.cloned().unwrap_or_else(OutgoingFiles::of_environment);
        ClientFiles { ca, certificate, key }
    })
}

/// Returns the certificates in the CA file of a client, or else in `outgoing.ca`.
fn trusted(files: &ClientFiles) -> Result<Vec<CertificateDer<'static>>, Error> {
    match files.ca.as_ref().or(outgoing_files(None).ca.as_ref()) {
        Some(path) if path.is_dir() => trusted_in_directory(path),
        Some(path) => trusted_in_file(path),
        None => Ok(Vec::new()),
    }
}

fn trusted_in_file(path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    PemFile::read(path).and_then(|file| roots(&file).and(file.certificates()))
}

/// Returns the certificates in all files of a directory. Such directories often have other files too.
fn trusted_in_directory(directory: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let paths =
        list_directory(directory).map_err(|error| Error::Read { path: directory.to_owned(), error })?;
    let mut certificates = Vec::new();
    for path in paths {
        match trusted_in_file(&path) {
            Ok(found) => certificates.extend(found),
            Err(error) => {
                tracing::warn!(%error, "a file in the directory of trusted certificates is not used")
            }
        }
    }
    Ok(certificates)
}

impl Connector {
    /// Reads the files.
    ///
    /// # Errors
    /// A file cannot be used.
    pub fn new(files: &ClientFiles) -> Result<Self, Error> {
        let rule = if files.ca.is_some() { TrustRule::FileOnly } else { TrustRule::SystemAndFile };
        Self::build(files, rule)
    }

    /// Like [`Self::new`], but the server's own certificate in the CA file counts only within its dates.
    #[doc(hidden)]
    pub fn with_dates(files: &ClientFiles) -> Result<Self, Error> {
        let rule = if files.ca.is_some() { TrustRule::FileWithDates } else { TrustRule::SystemAndFile };
        Self::build(files, rule)
    }

    /// Makes these settings those of all outgoing connections. It must precede the first connection.
    #[doc(hidden)]
    pub fn configure(settings: &OutgoingFiles) -> Result<Self, Error> {
        outgoing_files(Some(settings));
        Self::outgoing()
    }

    /// Returns the connector with the outgoing settings. The files are read once.
    #[doc(hidden)]
    pub fn outgoing() -> Result<Self, Error> {
        static CONNECTOR: OnceLock<Connector> = OnceLock::new();
        match CONNECTOR.get() {
            Some(connector) => Ok(connector.clone()),
            None => Self::new(&ClientFiles::default()).map(|new| CONNECTOR.get_or_init(|| new).clone()),
        }
    }

    /// Returns the verifier with the outgoing settings. The files are read once.
    pub(super) fn outgoing_verifier() -> Result<&'static ServerVerifier, Error> {
        static VERIFIER: OnceLock<ServerVerifier> = OnceLock::new();
        if let Some(verifier) = VERIFIER.get() {
            return Ok(verifier);
        }
        let trusted = trusted(&ClientFiles::default())?;
        Ok(VERIFIER.get_or_init(|| ServerVerifier::new(TrustRule::SystemAndFile, trusted)))
    }

    /// Returns the files of the outgoing certificate and of its key.
    pub(super) fn outgoing_identity() -> Option<(&'static PathBuf, &'static PathBuf)> {
        let ClientFiles { certificate, key, .. } = outgoing_files(None);
        certificate.as_ref().map(|certificate| (certificate, key.as_ref().unwrap_or(certificate)))
    }

    /// Returns a connector for one connection to PostgreSQL.
    pub(super) fn for_database(
        demands: &DatabaseTls,
        verifier: DatabaseVerifier,
        identity: Arc<OfferedCertificate>,
    ) -> Result<Self, Error> {
        let versions =
            [(3, &TLS13), (2, &TLS12)].into_iter().filter(|(minor, _)| demands.versions.contains(minor));
        let versions: Vec<_> = versions.map(|(_, version)| version).collect();
        let config = ClientConfig::builder_with_provider(provider()).with_protocol_versions(&versions)?;
        let config = config.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
        let mut config = config.with_client_cert_resolver(identity);
        config.alpn_protocols.extend(demands.is_direct.then(|| b"postgresql".to_vec()));
        Ok(Self(Arc::new(config)))
    }

    fn build(files: &ClientFiles, rule: TrustRule) -> Result<Self, Error> {
        let (provider, outgoing, trusted) = (provider(), outgoing_files(None), trusted(files)?);
        let config = ClientConfig::builder_with_provider(Arc::clone(&provider));
        let config = config.with_safe_default_protocol_versions()?.dangerous();
        let config = config.with_custom_certificate_verifier(Arc::new(ServerVerifier::new(rule, trusted)));
        let identity = if files.certificate.is_some() { files } else { outgoing };
        let config = match (&identity.certificate, &identity.key) {
            (Some(path), key) => {
                let key = PemFile::read(key.as_ref().unwrap_or(path))?;
                let own = LoadedCertificate::load(&PemFile::read(path)?, &key, &provider)?;
                config.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own.key)))
            }
            (None, Some(_)) => {
                return Err(Error::Setup("outgoing.key needs outgoing.certificate".to_owned()));
            }
            (None, None) => config.with_no_client_auth(),
        };
        Ok(Self(Arc::new(config)))
    }

    /// Does the handshake with the server `host`, which is a name or an IP address.
    ///
    /// # Errors
    /// The handshake failed, or the certificate of the server is not trusted.
    pub async fn connect(&self, host: &str, stream: TcpStream) -> io::Result<Socket> {
        let name =
            ServerName::try_from(host.trim_matches(['[', ']']).to_owned()).map_err(io::Error::other)?;
        let stream = TlsConnector::from(Arc::clone(&self.0)).connect(name, stream).await?;
        Ok(Socket::Tls(Box::new(stream.into())))
    }
}

/// Adds advice to the message of a failed connection, if the server has refused the client certificate. It
/// takes text, because the clients of brokers do not pass on the errors of TLS in any other form.
pub fn with_advice(message: &str) -> String {
    let alerts =
        ["CertificateRequired", "BadCertificate", "UnknownCA", "CertificateUnknown", "CertificateExpired"];
    let advice = match alerts.iter().any(|alert| message.contains(alert)) {
        true => {
            "; set outgoing.certificate (HOLDALL_OUTGOING_CERTIFICATE) to a client certificate that the server accepts"
        }
        false => "",
    };
    // rustls puts these words in front of the errors of our verifier.
    format!("{}{advice}", message.replace("other error: ", ""))
}
