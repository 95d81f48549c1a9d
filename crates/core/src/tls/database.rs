//! TLS to PostgreSQL. The connection string chooses the files, which are read again for each connection.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use rustls::AlertDescription;
use rustls::CertificateError;
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::sign::CertifiedKey;

use super::Connector;
use super::Error;
use super::certificate::LoadedCertificate;
use super::chain::ChainError;
use super::pem::PemFile;
use super::provider;
use super::revocation::RevocationList;
use super::verifier::DatabaseRoots;
use super::verifier::DatabaseVerifier;

/// CAs that may issue the certificate of the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DatabaseTrust {
    /// The certificate is not verified.
    Any,
    /// Those in this file.
    File(PathBuf),
    /// Those of the system and of `outgoing.ca`.
    System,
}

/// Certificate of the client.
pub enum DatabaseIdentity {
    /// The client sends none.
    Anonymous,
    /// The one in `outgoing.certificate`, if that is set.
    Outgoing,
    /// The one in these files.
    Files { certificate: PathBuf, key: PathBuf },
}

/// Demands on one connection.
pub struct DatabaseTls {
    pub trust: DatabaseTrust,
    /// Name that the certificate must have; `None` if any will do.
    pub host: Option<String>,
    /// Files with revocation lists.
    pub revocations: Vec<PathBuf>,
    pub identity: DatabaseIdentity,
    /// Lowest and highest `x` of TLS 1.x.
    pub versions: std::ops::RangeInclusive<usize>,
    /// `true` if the connection begins with the handshake, which must then name the protocol.
    pub is_direct: bool,
}

/// Gives the certificate of the client to a server that asks for it.
#[derive(Debug)]
pub struct OfferedCertificate {
    key: Option<Arc<CertifiedKey>>,
    was_sent: AtomicBool,
}

impl OfferedCertificate {
    /// Returns whether the server has asked for a certificate, and got one.
    pub fn was_sent(&self) -> bool {
        self.was_sent.load(Ordering::Acquire)
    }
}

impl ResolvesClientCert for OfferedCertificate {
    fn resolve(&self, _issuers: &[&[u8]], schemes: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        let key = self.key.clone().filter(|own| own.key.choose_scheme(schemes).is_some());
        self.was_sent.store(key.is_some(), Ordering::Release);
        key
    }

    fn has_certs(&self) -> bool {
        self.key.is_some()
    }
}

impl DatabaseTls {
    /// Reads the files, and returns a connector for one connection.
    pub fn connector(&self) -> Result<(Connector, Arc<OfferedCertificate>), Error> {
        let roots = match &self.trust {
            DatabaseTrust::Any => DatabaseRoots::Any,
            DatabaseTrust::File(path) => DatabaseRoots::File(PemFile::read(path)?.certificates()?),
            DatabaseTrust::System => DatabaseRoots::System(Connector::outgoing_verifier()?),
        };
        let mut lists = Vec::new();
        for path in &self.revocations {
            lists.extend(RevocationList::read(path)?);
        }
        let files = match &self.identity {
            DatabaseIdentity::Anonymous => None,
            DatabaseIdentity::Outgoing => Connector::outgoing_identity(),
            DatabaseIdentity::Files { certificate, key } => Some((certificate, key)),
        };
        let load = |(certificate, key): (&PathBuf, &PathBuf)| {
            LoadedCertificate::load(&PemFile::read(certificate)?, &PemFile::read(key)?, &provider())
        };
        let key = files.map(load).transpose()?.map(|own| own.key);
        let offered = Arc::new(OfferedCertificate { key, was_sent: AtomicBool::new(false) });
        let verifier = DatabaseVerifier { roots, host: self.host.clone(), lists };
        Ok((Connector::for_database(self, verifier, Arc::clone(&offered))?, offered))
    }

    /// Returns the reason and advice if TLS has refused a connection; `None` for errors of the network.
    pub fn explain(error: &io::Error) -> Option<String> {
        use AlertDescription as Alert;
        let error = error.get_ref()?.downcast_ref::<rustls::Error>()?;
        let advice = match error {
            rustls::Error::InvalidCertificate(CertificateError::Other(other))
                if other.0.is::<ChainError>() =>
            {
                return Some(format!("its certificate is refused: {}", other.0));
            }
            rustls::Error::AlertReceived(
                Alert::UnknownCA
                | Alert::BadCertificate
                | Alert::CertificateRequired
                | Alert::CertificateExpired
                | Alert::CertificateRevoked
                | Alert::CertificateUnknown
                | Alert::UnsupportedCertificate,
            ) => "set sslcert and sslkey to a client certificate that the database accepts",
            rustls::Error::AlertReceived(Alert::ProtocolVersion) => {
                "compare ssl_min_protocol_version and ssl_max_protocol_version with those of the database"
            }
            _ => {
                "the database needs TLS 1.2 or 1.3, and a key of RSA with at least 2048 bits, P-256, P-384 or Ed25519"
            }
        };
        Some(format!("TLS fails ({error}); {advice}"))
    }
}
