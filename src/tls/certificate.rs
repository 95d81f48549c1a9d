//! A certificate with its chain and its key.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::CertificateDer;
use rustls::sign::CertifiedKey;
use rustls::sign::SigningKey;
use x509_cert::der::Decode as _;
use x509_cert::der::Encode as _;

use super::Error;
use super::pem::PemFile;
use crate::base::Timestamp;

/// A certificate that a listener can use.
pub(super) struct LoadedCertificate {
    pub path: PathBuf,
    /// Chain and key. The certificate of the server is the first of the chain.
    pub key: Arc<CertifiedKey>,
    pub valid_from: Timestamp,
    pub valid_until: Timestamp,
}

impl LoadedCertificate {
    /// Finds the certificate of `key` in `file`, and the chain of its issuers, in whatever order the file has them.
    pub(super) fn load(file: &PemFile, key: &PemFile, provider: &CryptoProvider) -> Result<Self, Error> {
        Self::load_if(file, key, provider, |der, _, key| {
            CertifiedKey::new(vec![der.clone()], Arc::clone(key)).keys_match().is_ok()
        })
    }

    /// Loads like [`Self::load`], but also a certificate of version 1, which PostgreSQL accepts from its clients.
    pub(super) fn load_any_version(
        file: &PemFile,
        key: &PemFile,
        provider: &CryptoProvider,
    ) -> Result<Self, Error> {
        Self::load_if(file, key, provider, |_, parsed, key| {
            let certified = parsed.tbs_certificate.subject_public_key_info.to_der();
            key.public_key().is_some_and(|own| certified.is_ok_and(|certified| certified == own.as_ref()))
        })
    }

    fn load_if(
        file: &PemFile,
        key: &PemFile,
        provider: &CryptoProvider,
        is_own: impl Fn(&CertificateDer<'static>, &x509_cert::Certificate, &Arc<dyn SigningKey>) -> bool,
    ) -> Result<Self, Error> {
        let damaged = |path: &PathBuf, reason: String| Error::Damaged { path: path.clone(), reason };
        let signing_key = provider.key_provider.load_private_key(key.key()?);
        let signing_key = signing_key.map_err(|error| damaged(&key.path, error.to_string()))?;
        let mut certificates = Vec::new();
        for der in file.certificates()? {
            let parsed = x509_cert::Certificate::from_der(&der);
            certificates.push((der, parsed.map_err(|error| damaged(&file.path, error.to_string()))?));
        }
        let own = certificates.iter().position(|(der, parsed)| is_own(der, parsed, &signing_key));
        let own =
            own.ok_or_else(|| Error::OtherKey { key: key.path.clone(), certificate: file.path.clone() })?;
        let (der, parsed) = certificates.remove(own);
        let validity = parsed.tbs_certificate.validity;
        let mut chain = vec![der];
        let mut issuer = parsed.tbs_certificate.issuer;
        while let Some(next) =
            certificates.iter().position(|(_, parsed)| parsed.tbs_certificate.subject == issuer)
        {
            let (der, parsed) = certificates.remove(next);
            chain.push(der);
            issuer = parsed.tbs_certificate.issuer;
        }
        let timestamp = |time: x509_cert::time::Time| Timestamp::from_secs(time.to_unix_duration().as_secs());
        Ok(Self {
            path: file.path.clone(),
            key: Arc::new(CertifiedKey::new(chain, signing_key)),
            valid_from: timestamp(validity.not_before),
            valid_until: timestamp(validity.not_after),
        })
    }
}
