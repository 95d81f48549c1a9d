//! A certificate with its chain and its key.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::sign::CertifiedKey;
use x509_cert::certificate::CertificateInner;
use x509_cert::certificate::Profile;
use x509_cert::der::Decode as _;
use x509_cert::serial_number::SerialNumber;

use super::Error;
use super::pem::PemFile;
use super::private_key;
use crate::base::Timestamp;

/// Accepts serial numbers that are longer than RFC 5280 allows, as most clients do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct AnySerialNumber;

impl Profile for AnySerialNumber {
    fn check_serial_number(_: &SerialNumber<Self>) -> x509_cert::der::Result<()> {
        Ok(())
    }
}

/// A certificate that a listener can use. It can have any version: the peer decides whether it accepts version 1.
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
        let key_der = key.key()?;
        let mut certificates = Vec::new();
        for der in file.certificates()? {
            let parsed = CertificateInner::<AnySerialNumber>::from_der(&der);
            let parsed = parsed
                .map_err(|error| Error::Damaged { path: file.path.clone(), reason: error.to_string() })?;
            certificates.push((der, parsed));
        }
        let public_keys: Vec<_> = certificates
            .iter()
            .map(|(_, parsed)| parsed.tbs_certificate().subject_public_key_info())
            .collect();
        let found = private_key::load(&key_der, &key.path, &public_keys, provider)?;
        let (own, signing_key) =
            found.ok_or_else(|| Error::OtherKey { key: key.path.clone(), certificate: file.path.clone() })?;
        let (der, parsed) = certificates.remove(own);
        let validity = parsed.tbs_certificate().validity();
        let mut chain = vec![der];
        let mut issuer = parsed.tbs_certificate().issuer().clone();
        while let Some(next) =
            certificates.iter().position(|(_, parsed)| parsed.tbs_certificate().subject() == &issuer)
        {
            let (der, parsed) = certificates.remove(next);
            chain.push(der);
            issuer = parsed.tbs_certificate().issuer().clone();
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
