//! Chains and names of certificates as libpq accepts them. Its rules are older than those of the web: a certificate
//! can have version 1, be marked as a CA, or have its host only as common name. PostgreSQL's manual makes such ones.
//!
//! webpki refuses these, so this file finds and checks the chain. webpki also checks every chain that it can read.

use std::net::IpAddr;

use rustls::RootCertStore;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::SignatureVerificationAlgorithm;
use rustls::pki_types::UnixTime;
use rustls::server::ParsedCertificate;
use x509_cert::Certificate;
use x509_cert::Version;
use x509_cert::der;
use x509_cert::der::Decode as _;
use x509_cert::der::Encode as _;
use x509_cert::der::Reader as _;
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::asn1::BitStringRef;
use x509_cert::der::oid::AssociatedOid;
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::der::oid::db::rfc4519::CN;
use x509_cert::der::oid::db::rfc5280::ID_KP_SERVER_AUTH;
use x509_cert::ext::Extension;
use x509_cert::ext::pkix::BasicConstraints;
use x509_cert::ext::pkix::CertificatePolicies;
use x509_cert::ext::pkix::ExtendedKeyUsage;
use x509_cert::ext::pkix::InhibitAnyPolicy;
use x509_cert::ext::pkix::KeyUsage;
use x509_cert::ext::pkix::NameConstraints;
use x509_cert::ext::pkix::PolicyConstraints;
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

/// Maximum number of certificates in a chain, and of those that a server sends. Real chains have up to five.
const LINKS_MAX: usize = 10;

/// The extension `nsCertType`, which preceded `extendedKeyUsage`, and its bit for TLS servers.
const NETSCAPE_TYPE: (ObjectIdentifier, usize) = (ObjectIdentifier::new_unwrap("2.16.840.1.113730.1.1"), 1);

/// Extensions that restrict certificate policies. libpq demands no policy, and ignores them.
const POLICY_LIMITS: [ObjectIdentifier; 2] = [PolicyConstraints::OID, InhibitAnyPolicy::OID];

/// Reason why the certificate of a database is not trusted. A text is the subject of a certificate.
#[derive(Debug, Clone, thiserror::Error)]
pub(super) enum ChainError {
    #[error("it is not a valid X.509 certificate")]
    Encoding,
    #[error(
        "its issuer {0} is not trusted; set sslrootcert to a file with the root CA, or with a self-signed certificate itself"
    )]
    UnknownIssuer(String),
    #[error(
        "the signature on {0} is wrong or of an unsupported kind; set sslrootcert to the right CA, and use SHA-256 with RSA \
         of at least 2048 bits, P-256 or P-384"
    )]
    Signature(String),
    #[error("{0} has expired or is not valid yet; renew it, or correct the clock of this machine")]
    Dates(String),
    #[error("{0} may not issue this certificate; a CA needs basicConstraints=CA:TRUE")]
    Authority(String),
    #[error(
        "{0} is not meant for a TLS server; issue it with extendedKeyUsage=serverAuth and without nsCertType"
    )]
    Purpose(String),
    #[error("{0} has a critical extension that is not supported; issue it without")]
    Extension(String),
    #[error(
        "its CA has name constraints; issue it with subjectAltName and basicConstraints=CA:FALSE, from a CA without \
         critical policy constraints"
    )]
    Constraints,
    #[error("{0}")]
    Web(rustls::Error),
    #[error("it is for {names}, not for {host}; use such a name as host, or add this one as subjectAltName")]
    Name { host: String, names: String },
    #[error("{0} is revoked")]
    Revoked(String),
    #[error("sslcrl and sslcrldir have no current and complete revocation list of {0}; add or renew it")]
    NoList(String),
}

/// A certificate in a chain.
#[derive(Clone)]
pub(super) struct ChainLink<'a> {
    der: &'a [u8],
    pub(super) fields: x509_cert::TbsCertificate,
}

impl<'a> ChainLink<'a> {
    pub(super) fn parse(der: &'a [u8]) -> Result<Self, ChainError> {
        let parsed = Certificate::from_der(der).map_err(|_| ChainError::Encoding)?;
        Ok(Self { der, fields: parsed.tbs_certificate().clone() })
    }

    pub(super) fn subject(&self) -> String {
        self.fields.subject().to_string()
    }

    pub(super) fn extension<'b, T: der::Decode<'b> + AssociatedOid>(
        &'b self,
    ) -> Result<Option<T>, ChainError> {
        Ok(self
            .fields
            .get_extension::<T>()
            .map_err(|_| ChainError::Encoding)?
            .map(|(_, extension)| extension))
    }

    /// Returns whether the key of this certificate has made a signature, with one of these algorithms.
    pub(super) fn has_made<'b>(
        &self,
        signature: &[u8],
        message: &[u8],
        algorithms: impl IntoIterator<Item = &'b &'static dyn SignatureVerificationAlgorithm>,
    ) -> bool {
        let key = self.fields.subject_public_key_info();
        let Ok(kind) = key.algorithm.to_der() else { return false };
        algorithms.into_iter().any(|algorithm| {
            content(&kind) == Some(algorithm.public_key_alg_id().as_ref())
                && algorithm.verify_signature(key.subject_public_key.raw_bytes(), message, signature).is_ok()
        })
    }

    /// Returns whether the key of this certificate has signed a certificate or a revocation list.
    pub(super) fn has_signed(&self, signed: &[u8]) -> bool {
        let Some(&[message, kind, signature]) = elements(signed).as_deref() else { return false };
        let Ok(signature) = BitStringRef::from_der(signature) else { return false };
        let all = super::provider().signature_verification_algorithms.all;
        let named =
            all.iter().filter(|algorithm| content(kind) == Some(algorithm.signature_alg_id().as_ref()));
        self.has_made(signature.raw_bytes(), message, named)
    }

    fn extensions(&self) -> impl Iterator<Item = &Extension> {
        self.fields.extensions().into_iter().flatten()
    }

    fn is_for_netscape_servers(&self) -> bool {
        let (id, server) = NETSCAPE_TYPE;
        self.extensions().filter(|extension| extension.extn_id == id).all(|extension| {
            BitStringRef::from_der(extension.extn_value.as_bytes())
                .is_ok_and(|types| types.bits().nth(server) == Some(true))
        })
    }

    fn is_current(&self, now: UnixTime) -> bool {
        let validity = self.fields.validity();
        let [from, until] =
            [validity.not_before, validity.not_after].map(|time| time.to_unix_duration().as_secs());
        (from..=until).contains(&now.as_secs())
    }

    /// Checks dates, extensions and purpose. `below` is the number of certificates before this one in the chain.
    fn check(&self, below: usize, is_root: bool, now: UnixTime) -> Result<(), ChainError> {
        let known = [
            BasicConstraints::OID,
            CertificatePolicies::OID,
            ExtendedKeyUsage::OID,
            KeyUsage::OID,
            NameConstraints::OID,
            SubjectAltName::OID,
        ];
        let mut extensions =
            self.extensions().filter(|extension| !POLICY_LIMITS.contains(&extension.extn_id));
        let usage = self.extension::<KeyUsage>()?;
        let is_authority = match self.extension::<BasicConstraints>()? {
            Some(basic) => {
                basic.ca && basic.path_len_constraint.is_none_or(|max| below <= usize::from(max) + 1)
            }
            None => is_root && (self.fields.version() == Version::V1 || usage.is_some()),
        };
        let is_for_tls =
            |usage: KeyUsage| usage.digital_signature() || usage.key_encipherment() || usage.key_agreement();
        if !self.is_current(now) {
            Err(ChainError::Dates(self.subject()))
        } else if extensions.any(|extension| extension.critical && !known.contains(&extension.extn_id)) {
            Err(ChainError::Extension(self.subject()))
        } else if below > 0 && !(is_authority && usage.is_none_or(|usage| usage.key_cert_sign())) {
            Err(ChainError::Authority(self.subject()))
        } else if below == 0 && !(usage.is_none_or(is_for_tls) && self.is_for_netscape_servers())
            || self
                .extension::<ExtendedKeyUsage>()?
                .is_some_and(|usage| !usage.0.contains(&ID_KP_SERVER_AUTH))
        {
            Err(ChainError::Purpose(self.subject()))
        } else {
            Ok(())
        }
    }
}

/// Returns the chain from the certificate of a server to a self-signed one in `trusted`.
pub(super) fn find<'a>(
    own: &'a CertificateDer<'_>,
    sent: &'a [CertificateDer<'_>],
    trusted: &'a [CertificateDer<'_>],
    now: UnixTime,
) -> Result<Vec<ChainLink<'a>>, ChainError> {
    let others = trusted.iter().map(|der| &der[..]).chain(sent.iter().take(LINKS_MAX).map(|der| &der[..]));
    let mut others: Vec<_> = others.filter_map(|der| ChainLink::parse(der).ok()).collect();
    // A renewed CA can stand beside its expired certificate.
    others.sort_by_key(|other| !other.is_current(now));
    let (mut chain, mut link) = (Vec::new(), ChainLink::parse(own)?);
    loop {
        let is_root =
            link.fields.subject() == link.fields.issuer() && trusted.iter().any(|der| der[..] == *link.der);
        link.check(chain.len(), is_root, now)?;
        if is_root {
            chain.push(link);
            return check_for_the_web(&chain, now).map(|()| chain);
        }
        others.retain(|other| other.der != link.der);
        let named: Vec<_> =
            others.iter().filter(|other| other.fields.subject() == link.fields.issuer()).collect();
        if named.is_empty() || chain.len() >= LINKS_MAX {
            return Err(ChainError::UnknownIssuer(link.fields.issuer().to_string()));
        }
        let issuer = named.into_iter().find(|issuer| issuer.has_signed(link.der));
        let issuer = issuer.ok_or_else(|| ChainError::Signature(link.subject()))?.clone();
        chain.push(std::mem::replace(&mut link, issuer));
    }
}

/// Has webpki check a chain, if it can. Only webpki knows name constraints, so other chains must have none.
fn check_for_the_web(chain: &[ChainLink<'_>], now: UnixTime) -> Result<(), ChainError> {
    let [own, between @ .., root] = chain else { return Ok(()) };
    let is_authority = own.extension::<BasicConstraints>()?.is_some_and(|basic| basic.ca);
    let mut critical = between.iter().flat_map(ChainLink::extensions).filter(|extension| extension.critical);
    let limits_policies = critical.any(|extension| POLICY_LIMITS.contains(&extension.extn_id));
    let der = CertificateDer::from(own.der);
    let Some(parsed) = ParsedCertificate::try_from(&der).ok().filter(|_| !is_authority && !limits_policies)
    else {
        return if has_constraints(chain) { Err(ChainError::Constraints) } else { Ok(()) };
    };
    let mut roots = RootCertStore::empty();
    roots.add(root.der.into()).map_err(ChainError::Web)?;
    let between: Vec<CertificateDer<'_>> = between.iter().map(|link| link.der.into()).collect();
    let algorithms = super::provider().signature_verification_algorithms.all;
    verify_server_cert_signed_by_trust_anchor(&parsed, &roots, &between, now, algorithms)
        .map_err(ChainError::Web)
}

fn has_constraints(chain: &[ChainLink<'_>]) -> bool {
    let mut extensions = chain.iter().skip(1).flat_map(ChainLink::extensions);
    extensions.any(|extension| extension.extn_id == NameConstraints::OID)
}

/// Checks that the first certificate of a chain is for this host. The common name counts if there is no alternative
/// name of the same kind as the host: a DNS name or an IP address.
pub(super) fn check_name(chain: &[ChainLink<'_>], host: &str) -> Result<(), ChainError> {
    let own = chain.first().ok_or(ChainError::Encoding)?;
    let address = host.parse::<IpAddr>().ok();
    let (mut names, mut has_same_kind) = (Vec::new(), false);
    for name in own.extension::<SubjectAltName>()?.into_iter().flat_map(|names| names.0) {
        match name {
            GeneralName::DnsName(name) => {
                has_same_kind |= address.is_none();
                names.push(name.to_string());
            }
            GeneralName::IpAddress(bytes) => {
                has_same_kind |= address.is_some();
                let short = <[u8; 4]>::try_from(bytes.as_bytes()).map(IpAddr::from);
                let listed = short.or_else(|_| <[u8; 16]>::try_from(bytes.as_bytes()).map(IpAddr::from));
                let listed = listed.map_err(|_| ChainError::Encoding)?;
                if address == Some(listed) {
                    return Ok(());
                }
                names.push(listed.to_string());
            }
            _ => {}
        }
    }
    // Name constraints were not applied to the common name.
    if !has_same_kind && !has_constraints(chain) {
        let mut attributes = own.fields.subject().iter();
        let common = attributes.find(|attribute| attribute.oid == CN);
        names.extend(common.map(|common| String::from_utf8_lossy(common.value.value()).into_owned()));
    }
    if names.iter().any(|name| covers(name, host)) {
        return Ok(());
    }
    names.dedup();
    let names =
        if names.is_empty() { "no host".to_owned() } else { names.join(", ").escape_debug().to_string() };
    Err(ChainError::Name { host: host.to_owned(), names })
}

/// Returns whether a name in a certificate stands for a host. `*.` at its beginning stands for one label.
fn covers(name: &str, host: &str) -> bool {
    match (name.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((label, rest))) => {
            !label.is_empty() && !domain.is_empty() && domain.eq_ignore_ascii_case(rest)
        }
        _ => name.eq_ignore_ascii_case(host),
    }
}

/// Returns an encoded value without its tag and length.
pub(super) fn content(encoded: &[u8]) -> Option<&[u8]> {
    AnyRef::from_der(encoded).ok().map(AnyRef::value)
}

/// Returns the encoded elements of a sequence.
pub(super) fn elements(sequence: &[u8]) -> Option<Vec<&[u8]>> {
    let (mut reader, mut elements) = (der::SliceReader::new(content(sequence)?).ok()?, Vec::new());
    while !reader.is_finished() {
        elements.push(reader.tlv_bytes().ok()?);
    }
    Some(elements)
}
