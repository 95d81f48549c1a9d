//! Certificate revocation lists. If there are any, each CA of a chain needs a current one.

use std::path::Path;

use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::UnixTime;
use x509_cert::crl::TbsCertList;
use x509_cert::der::Any;
use x509_cert::der::Tag;
use x509_cert::ext::pkix::KeyUsage;
use x509_cert::time::Time;

use super::Error;
use super::chain;
use super::chain::ChainError;
use super::chain::ChainLink;
use super::pem::PemFile;

/// The field for version 1. Such a list omits it, but the parser needs it.
const FIRST_VERSION: [u8; 3] = [2, 1, 0];

/// Certificates that one CA has revoked.
#[derive(Debug)]
pub(super) struct RevocationList {
    der: CertificateRevocationListDer<'static>,
    fields: TbsCertList,
}

impl RevocationList {
    /// Reads all lists of a file; at least one.
    pub(super) fn read(path: &Path) -> Result<Vec<Self>, Error> {
        let lists: Option<Vec<_>> = PemFile::read(path)?.sections()?.into_iter().map(Self::parse).collect();
        lists.filter(|lists| !lists.is_empty()).ok_or_else(|| Error::Damaged {
            path: path.to_owned(),
            reason: "it has no valid revocation list (-----BEGIN X509 CRL-----)".to_owned(),
        })
    }

    pub(super) fn parse(der: CertificateRevocationListDer<'static>) -> Option<Self> {
        let signed = chain::content(chain::elements(&der)?.first()?)?;
        let version: &[u8] = if signed.starts_with(&FIRST_VERSION[..1]) { &[] } else { &FIRST_VERSION };
        let fields = Any::new(Tag::Sequence, [version, signed].concat()).ok()?.decode_as().ok()?;
        Some(Self { der, fields })
    }

    /// Returns whether this is a current list of the issuer. One with a critical extension covers only some certificates.
    fn is_valid(&self, issuer: &ChainLink<'_>, now: UnixTime) -> bool {
        let has_passed = |time: Time| time.to_unix_duration().as_secs() <= now.as_secs();
        self.fields.issuer == *issuer.fields.subject()
            && has_passed(self.fields.this_update)
            && !self.fields.next_update.is_some_and(has_passed)
            && !self.fields.crl_extensions.iter().flatten().any(|extension| extension.critical)
            && issuer.extension::<KeyUsage>().is_ok_and(|usage| usage.is_none_or(|usage| usage.crl_sign()))
            && issuer.has_signed(&self.der)
    }
}

/// Checks that no certificate of a chain is revoked. Without lists, nothing is checked.
pub(super) fn check(
    chain: &[ChainLink<'_>],
    lists: &[RevocationList],
    now: UnixTime,
) -> Result<(), ChainError> {
    if lists.is_empty() {
        return Ok(());
    }
    for (index, link) in chain.iter().enumerate() {
        let issuer = chain.get(index + 1).unwrap_or(link);
        let valid: Vec<_> = lists.iter().filter(|list| list.is_valid(issuer, now)).collect();
        if valid.is_empty() {
            return Err(ChainError::NoList(issuer.subject()));
        }
        let mut revoked = valid.iter().flat_map(|list| list.fields.revoked_certificates.iter().flatten());
        if revoked.any(|entry| entry.serial_number == *link.fields.serial_number()) {
            return Err(ChainError::Revoked(link.subject()));
        }
    }
    Ok(())
}
