//! TLS settings of all listeners, which change when their files change.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use rustls::RootCertStore;
use rustls::ServerConfig;
use rustls::client::verify_server_name;
use rustls::pki_types::ServerName;
use rustls::server::ClientHello;
use rustls::server::ParsedCertificate;
use rustls::server::ResolvesServerCert;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use sha2::Digest as _;

use super::Error;
use super::certificate::LoadedCertificate;
use super::issued::CHALLENGE_PROTOCOL;
use super::issued::IssuedCertificates;
use super::pem::PemFile;
use super::provider;
use crate::base::Sha256Digest;
use crate::base::Timestamp;
use crate::config::Tls;
use crate::sys::disk::is_readable_by_others;

/// Time before the end of a certificate in which it should have been renewed.
const RENEWAL_TIME: Duration = Duration::from_secs(7 * 86_400);

/// The renewal time of a certificate is at most this part of its lifetime, because some are valid only for days.
const RENEWAL_PART: u32 = 5;

/// TLS settings of all listeners. A new connection uses the files as they were last valid.
pub struct ListenerTls {
    settings: Tls,
    loaded: RwLock<Loaded>,
    /// Takes the place of the files.
    issued: Option<Arc<IssuedCertificates>>,
}

struct Loaded {
    /// Digest of all files.
    files: Sha256Digest,
    public: Arc<ServerConfig>,
    /// Also requires a client certificate if there is a CA file for them.
    admin: Arc<ServerConfig>,
    expiries: Vec<CertificateExpiry>,
}

/// End of a certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateExpiry {
    /// File of the certificate.
    pub path: PathBuf,
    /// Time until which the certificate is valid.
    pub valid_until: Timestamp,
    /// Time at which the certificate should have been renewed.
    pub renewal_due: Timestamp,
}

/// Result of [`ListenerTls::reload`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reload {
    /// New connections use the new files.
    Changed,
    /// The files are the same as before.
    Unchanged,
}

impl ListenerTls {
    /// Loads the files; `None` if the settings have no certificate.
    ///
    /// # Errors
    /// A file cannot be used.
    pub fn load(settings: &Tls) -> Result<Option<Arc<Self>>, Error> {
        if settings.certificates.is_empty() {
            return Ok(None);
        }
        let loaded = Files::read(settings)?.load(None)?;
        Ok(Some(Arc::new(Self { settings: settings.clone(), loaded: RwLock::new(loaded), issued: None })))
    }

    /// Returns the TLS of a site that gets its certificates by ACME, and the place for them.
    #[doc(hidden)]
    pub fn with_acme(site: String) -> Result<(Arc<Self>, Arc<IssuedCertificates>), Error> {
        let (settings, issued) = (Tls::default(), Arc::new(IssuedCertificates::new(site)));
        let loaded = RwLock::new(Files::read(&settings)?.load(Some(&issued))?);
        Ok((Arc::new(Self { settings, loaded, issued: Some(Arc::clone(&issued)) }), issued))
    }

    /// Uses the files for new connections if they have changed.
    ///
    /// # Errors
    /// A file cannot be used. The listeners continue with the previous files.
    pub fn reload(&self) -> Result<Reload, Error> {
        let files = Files::read(&self.settings)?;
        if files.digest() == self.loaded.read().files {
            return Ok(Reload::Unchanged);
        }
        let loaded = files.load(self.issued.as_ref())?;
        *self.loaded.write() = loaded;
        Ok(Reload::Changed)
    }

    /// Returns when the certificates in use end.
    pub fn expiries(&self) -> Vec<CertificateExpiry> {
        self.issued.as_ref().map_or_else(|| self.loaded.read().expiries.clone(), |issued| issued.expiries())
    }

    pub(super) const fn uses_acme(&self) -> bool {
        self.issued.is_some()
    }

    pub(super) fn config(&self, is_admin: bool) -> Arc<ServerConfig> {
        let loaded = self.loaded.read();
        Arc::clone(if is_admin { &loaded.admin } else { &loaded.public })
    }
}

/// Content of all files.
struct Files {
    /// Certificates with their keys.
    pairs: Vec<(PemFile, PemFile)>,
    client_ca: Option<PemFile>,
}

impl Files {
    fn read(settings: &Tls) -> Result<Self, Error> {
        let mut pairs = Vec::new();
        for (number, certificate) in settings.certificates.iter().enumerate() {
            // Some programs write certificate and key into one file.
            let key = settings.keys.get(number).unwrap_or(certificate);
            pairs.push((PemFile::read(certificate)?, PemFile::read(key)?));
        }
        let client_ca = settings.client_ca.as_deref().map(PemFile::read).transpose()?;
        Ok(Self { pairs, client_ca })
    }

    fn digest(&self) -> Sha256Digest {
        let mut hasher = sha2::Sha256::new();
        let pairs = self.pairs.iter().flat_map(|(certificate, key)| [certificate, key]);
        for file in pairs.chain(&self.client_ca) {
            hasher.update((file.text.len() as u64).to_le_bytes());
            hasher.update(file.text.as_bytes());
        }
        hasher.finalize().into()
    }

    fn load(&self, issued: Option<&Arc<IssuedCertificates>>) -> Result<Loaded, Error> {
        let provider = provider();
        let mut certificates = Vec::new();
        for (certificate, key) in &self.pairs {
            certificates.push(LoadedCertificate::load(certificate, key, &provider)?);
            if is_readable_by_others(&key.path).unwrap_or(false) {
                tracing::warn!(
                    path = %key.path.display(),
                    "other users can read this private key; let only the user of the server read it (chmod 600)"
                );
            }
        }
        let keys = certificates.iter().map(|certificate| Arc::clone(&certificate.key)).collect();
        let resolver: Arc<dyn ResolvesServerCert> = match issued {
            Some(issued) => Arc::<IssuedCertificates>::clone(issued),
            None => Arc::new(CertificateByName(keys)),
        };
        let config = |client_ca: Option<&PemFile>| -> Result<Arc<ServerConfig>, Error> {
            let config = ServerConfig::builder_with_provider(Arc::clone(&provider));
            let config = config.with_safe_default_protocol_versions()?;
            let config = match client_ca {
                Some(file) => {
                    let verifier = WebPkiClientVerifier::builder_with_provider(
                        Arc::new(roots(file)?),
                        Arc::clone(&provider),
                    );
                    let verifier = verifier.build().map_err(|error| Error::Setup(error.to_string()))?;
                    config.with_client_cert_verifier(verifier)
                }
                None => config.with_no_client_auth(),
            };
            let mut config = config.with_cert_resolver(Arc::clone(&resolver));
            config.alpn_protocols = vec![b"http/1.1".to_vec()];
            config.alpn_protocols.extend(issued.map(|_| CHALLENGE_PROTOCOL.to_vec()));
            // Each load has new ticket keys. So a client whose CA was removed cannot resume a session.
            config.ticketer = rustls::crypto::ring::Ticketer::new()?;
            Ok(Arc::new(config))
        };
        Ok(Loaded {
            files: self.digest(),
            public: config(None)?,
            admin: config(self.client_ca.as_ref())?,
            expiries: certificates.iter().map(expiry).collect(),
        })
    }
}

/// Returns the CA certificates of a file.
pub(super) fn roots(file: &PemFile) -> Result<RootCertStore, Error> {
    let mut roots = RootCertStore::empty();
    for certificate in file.certificates()? {
        let added = roots.add(certificate);
        added.map_err(|error| Error::Damaged { path: file.path.clone(), reason: error.to_string() })?;
    }
    Ok(roots)
}

pub(super) fn expiry(certificate: &LoadedCertificate) -> CertificateExpiry {
    let LoadedCertificate { path, valid_from, valid_until, .. } = certificate;
    let before = RENEWAL_TIME.min(valid_until.since(*valid_from) / RENEWAL_PART);
    let renewal_due = valid_until.as_millis().saturating_sub(before.as_millis() as u64);
    CertificateExpiry {
        path: path.clone(),
        valid_until: *valid_until,
        renewal_due: Timestamp::from_millis(renewal_due),
    }
}

/// Chooses a certificate by the name that the client asks for. Without a match, the first one is used, so that the client
/// can report the difference.
#[derive(Debug)]
struct CertificateByName(Vec<Arc<CertifiedKey>>);

impl ResolvesServerCert for CertificateByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let first = self.0.first()?;
        if self.0.len() == 1 {
            return Some(Arc::clone(first));
        }
        let name = hello.server_name().and_then(|name| ServerName::try_from(name).ok());
        let named = name.and_then(|name| self.0.iter().find(|key| is_valid_for(key, &name)));
        Some(Arc::clone(named.unwrap_or(first)))
    }
}

pub(super) fn is_valid_for(key: &CertifiedKey, name: &ServerName<'_>) -> bool {
    let certificate = key.end_entity_cert().and_then(ParsedCertificate::try_from);
    certificate.is_ok_and(|certificate| verify_server_name(&certificate, name).is_ok())
}
