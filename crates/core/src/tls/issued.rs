//! Certificates of an ACME authority, and the answers to its challenges (TLS-ALPN-01, RFC 8737).

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::RwLock;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::ServerName;
use rustls::server::ClientHello;
use rustls::server::ResolvesServerCert;
use rustls::sign::CertifiedKey;
use zeroize::Zeroizing;

use super::CertificateExpiry;
use super::Error;
use super::certificate::LoadedCertificate;
use super::listeners::expiry;
use super::listeners::is_valid_for;
use super::pem::PemFile;
use super::provider;
use crate::base::Sha256Digest;
use crate::base::Timestamp;

/// The protocol that an authority names in the handshake of a validation.
pub(super) const CHALLENGE_PROTOCOL: &[u8] = b"acme-tls/1";

/// A certificate with its chain and its key.
#[derive(Debug, Clone)]
pub struct IssuedCertificate {
    key: Arc<CertifiedKey>,
    pub valid_from: Timestamp,
    /// Its path is the host name.
    pub expiry: CertificateExpiry,
}

impl IssuedCertificate {
    /// Reads the chain and the key for a host name.
    pub fn parse(name: &str, pem: &str) -> Result<Self, Error> {
        let file = PemFile { path: name.into(), text: Zeroizing::new(pem.to_owned()) };
        let loaded = LoadedCertificate::load(&file, &file, &provider())?;
        if !ServerName::try_from(name).is_ok_and(|name| is_valid_for(&loaded.key, &name)) {
            return Err(Error::Setup(format!("the certificate is not for {name}")));
        }
        Ok(Self { expiry: expiry(&loaded), valid_from: loaded.valid_from, key: loaded.key })
    }
}

#[derive(Debug)]
struct ServedName {
    certificate: Option<IssuedCertificate>,
    challenge: Option<Arc<CertifiedKey>>,
}

/// The certificates that the listeners present for each name. A handshake fails while its name has no certificate.
#[derive(Debug)]
pub struct IssuedCertificates {
    /// The name for clients that ask for none of the others.
    default: String,
    names: RwLock<BTreeMap<String, ServedName>>,
}

impl IssuedCertificates {
    pub(super) fn new(default: String) -> Self {
        Self { default, names: RwLock::default() }
    }

    /// Sets the certificate of a name for new connections, and the digest of its pending challenge. Without a new
    /// certificate, the previous one stays.
    pub fn set(
        &self,
        name: &str,
        certificate: Option<IssuedCertificate>,
        challenge: Option<Sha256Digest>,
    ) -> Result<(), Error> {
        let challenge = challenge.map(|digest| answer(name, &digest)).transpose()?;
        let mut names = self.names.write();
        let certificate = certificate.or_else(|| names.remove(name)?.certificate);
        names.insert(name.to_owned(), ServedName { certificate, challenge });
        Ok(())
    }

    pub(super) fn expiries(&self) -> Vec<CertificateExpiry> {
        self.names
            .read()
            .values()
            .filter_map(|name| Some(name.certificate.as_ref()?.expiry.clone()))
            .collect()
    }
}

impl ResolvesServerCert for IssuedCertificates {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let names = self.names.read();
        let named = hello.server_name().and_then(|name| names.get(name));
        if hello.alpn().is_some_and(|protocols| protocols.eq([CHALLENGE_PROTOCOL])) {
            return named?.challenge.clone();
        }
        Some(Arc::clone(&named.or_else(|| names.get(&self.default))?.certificate.as_ref()?.key))
    }
}

/// Returns the self-signed certificate that answers a challenge.
fn answer(name: &str, digest: &Sha256Digest) -> Result<Arc<CertifiedKey>, Error> {
    let failed = |error: rcgen::Error| Error::Setup(error.to_string());
    let key = rcgen::KeyPair::generate().map_err(failed)?;
    let mut fields = rcgen::CertificateParams::new([name.to_owned()]).map_err(failed)?;
    fields.custom_extensions.push(rcgen::CustomExtension::new_acme_identifier(digest));
    let certificate = fields.self_signed(&key).map_err(failed)?;
    let key = provider().key_provider.load_private_key(PrivateKeyDer::Pkcs8(key.serialize_der().into()))?;
    Ok(Arc::new(CertifiedKey::new(vec![certificate.into()], key)))
}
