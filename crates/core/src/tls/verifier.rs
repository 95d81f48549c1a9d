//! Decides whether the certificate of another server is trusted.

use std::sync::Arc;
use std::sync::OnceLock;

use rustls::CertificateError;
use rustls::DigitallySignedStruct;
use rustls::Error as TlsError;
use rustls::OtherError;
use rustls::RootCertStore;
use rustls::SignatureScheme;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::client::danger::ServerCertVerified;
use rustls::client::danger::ServerCertVerifier;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::client::verify_server_name;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::ServerName;
use rustls::pki_types::UnixTime;
use rustls::server::ParsedCertificate;
use x509_cert::der::Decode as _;
use x509_cert::der::Encode as _;
use x509_cert::der::oid::db::rfc5280::ID_KP_SERVER_AUTH;
use x509_cert::ext::pkix::ExtendedKeyUsage;

use super::chain;
use super::chain::ChainError;
use super::chain::ChainLink;
use super::revocation;
use super::revocation::RevocationList;

/// Certificates that a verifier accepts. The server must always prove that it has the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TrustRule {
    /// Those of the system and of the file, and those that they have issued. Name and dates must be right.
    SystemAndFile,
    /// Those that the file has issued, and those in the file itself, whatever their names and dates are. So a
    /// command can use the loopback address of a server that has a certificate for its public name.
    FileOnly,
    /// The same, but a certificate in the file must be within its dates.
    FileWithDates,
}

/// Verifier of all outgoing connections, except those to PostgreSQL.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    rule: TrustRule,
    of_file: Vec<CertificateDer<'static>>,
    /// All trusted certificates. The first handshake loads them, because most commands never need them.
    trusted: OnceLock<(Vec<CertificateDer<'static>>, RootCertStore)>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerVerifier {
    pub(super) fn new(rule: TrustRule, of_file: Vec<CertificateDer<'static>>) -> Self {
        let algorithms = super::provider().signature_verification_algorithms;
        Self { rule, of_file, trusted: OnceLock::new(), algorithms }
    }

    fn load(&self) -> (Vec<CertificateDer<'static>>, RootCertStore) {
        let (mut certificates, mut roots) = (self.of_file.clone(), RootCertStore::empty());
        if self.rule == TrustRule::SystemAndFile {
            let system = rustls_native_certs::load_native_certs();
            for error in system.errors {
                tracing::warn!(%error, "some CA certificates of the system cannot be read");
            }
            certificates.extend(system.certs);
        }
        roots.add_parsable_certificates(certificates.iter().cloned());
        (certificates, roots)
    }

    /// Adds advice to a refusal. It is part of the error, so that it passes through every library.
    fn explain(&self, error: &TlsError, has_roots: bool) -> TlsError {
        use CertificateError as E;
        let mut reason = error.to_string();
        let advice = match error {
            TlsError::InvalidCertificate(E::NotValidForName | E::NotValidForNameContext { .. }) => {
                "use a name that the certificate has as subjectAltName, or add this name to the certificate"
            }
            TlsError::InvalidCertificate(E::ExpiredContext { .. } | E::NotValidYetContext { .. }) => {
                "renew the certificate of that server, or correct the clock of this machine"
            }
            _ if self.rule != TrustRule::SystemAndFile => "name a file with this certificate or with its CA",
            _ if !has_roots => {
                "install the package ca-certificates, or set outgoing.ca (HOLDALL_OUTGOING_CA)"
            }
            _ => "add its CA, or the certificate itself, to the file in outgoing.ca (HOLDALL_OUTGOING_CA)",
        };
        if reason.contains("CaUsedAsEndEntity") {
            "invalid peer certificate: it is self-signed or that of a CA".clone_into(&mut reason);
        }
        TlsError::Other(OtherError(Arc::new(std::io::Error::other(format!("{reason}; {advice}")))))
    }
}

/// Checks dates and purpose of a certificate that is trusted itself. The check of a chain would refuse it if
/// it is marked as a CA, and `openssl req -x509` marks it so.
fn check_trusted(certificate: &CertificateDer<'_>, time: UnixTime) -> Result<(), CertificateError> {
    let parsed = x509_cert::Certificate::from_der(certificate).map_err(|_| CertificateError::BadEncoding)?;
    check_dates(certificate, time)?;
    match parsed
        .tbs_certificate()
        .get_extension::<ExtendedKeyUsage>()
        .map_err(|_| CertificateError::BadEncoding)?
    {
        Some((_, usage)) if !usage.0.contains(&ID_KP_SERVER_AUTH) => Err(CertificateError::InvalidPurpose),
        _ => Ok(()),
    }
}

fn check_dates(certificate: &CertificateDer<'_>, time: UnixTime) -> Result<(), CertificateError> {
    let parsed = x509_cert::Certificate::from_der(certificate).map_err(|_| CertificateError::BadEncoding)?;
    let validity = parsed.tbs_certificate().validity();
    let [not_before, not_after] = [validity.not_before, validity.not_after]
        .map(|time| UnixTime::since_unix_epoch(time.to_unix_duration()));
    if time < not_before {
        Err(CertificateError::NotValidYetContext { time, not_before })
    } else if time > not_after {
        Err(CertificateError::ExpiredContext { time, not_after })
    } else {
        Ok(())
    }
}

/// Verifies the signature of a handshake, also with a certificate of X.509 version 1, which rustls cannot read.
fn verify_tls12(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signature: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, TlsError> {
    let algorithms = super::provider().signature_verification_algorithms;
    if ParsedCertificate::try_from(certificate).is_ok() {
        return rustls::crypto::verify_tls12_signature(message, certificate, signature, &algorithms);
    }
    let named = algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signature.scheme);
    let named = named.flat_map(|(_, algorithms)| *algorithms);
    match ChainLink::parse(certificate)?.has_made(signature.signature(), message, named) {
        true => Ok(HandshakeSignatureValid::assertion()),
        false => Err(CertificateError::BadSignature.into()),
    }
}

/// The same for TLS 1.3.
fn verify_tls13(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signature: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, TlsError> {
    let algorithms = super::provider().signature_verification_algorithms;
    if ParsedCertificate::try_from(certificate).is_ok() {
        return rustls::crypto::verify_tls13_signature(message, certificate, signature, &algorithms);
    }
    let key = ChainLink::parse(certificate)?.fields.subject_public_key_info().to_der();
    let key = key.map_err(|_| ChainError::Encoding)?;
    rustls::crypto::verify_tls13_signature_with_raw_key(message, &key.into(), signature, &algorithms)
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, TlsError> {
        let (trusted, roots) = self.trusted.get_or_init(|| self.load());
        let is_trusted = trusted.iter().any(|trusted| trusted == certificate);
        if self.rule != TrustRule::SystemAndFile && is_trusted {
            if self.rule == TrustRule::FileWithDates {
                check_dates(certificate, now).map_err(|error| self.explain(&error.into(), true))?;
            }
            return Ok(ServerCertVerified::assertion());
        }
        let parsed = ParsedCertificate::try_from(certificate)?;
        let algorithms = self.algorithms.all;
        let checked =
            match verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, now, algorithms) {
                Err(_) if is_trusted => check_trusted(certificate, now).map_err(TlsError::from),
                checked => checked,
            };
        let checked = checked.and_then(|()| verify_server_name(&parsed, name));
        checked
            .map(|()| ServerCertVerified::assertion())
            .map_err(|error| self.explain(&error, !roots.is_empty()))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        verify_tls12(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        verify_tls13(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// CAs that may issue the certificate of a database.
#[derive(Debug)]
pub(super) enum DatabaseRoots {
    /// All. The server must still prove that it has the key.
    Any,
    /// Those of a file.
    File(Vec<CertificateDer<'static>>),
    /// Those that this verifier trusts.
    System(&'static ServerVerifier),
}

/// Verifier of connections to PostgreSQL, with the rules of libpq.
#[derive(Debug)]
pub(super) struct DatabaseVerifier {
    pub(super) roots: DatabaseRoots,
    /// Name that the certificate must have; `None` if any will do.
    pub(super) host: Option<String>,
    pub(super) lists: Vec<RevocationList>,
}

impl DatabaseVerifier {
    fn check(
        &self,
        own: &CertificateDer<'_>,
        sent: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), ChainError> {
        let trusted = match &self.roots {
            DatabaseRoots::Any => return Ok(()),
            DatabaseRoots::File(trusted) => trusted,
            DatabaseRoots::System(system) => {
                // `outgoing.ca` need not have the root of a chain, so the rules of other connections also count.
                let name = self.host.as_deref().and_then(|host| ServerName::try_from(host).ok());
                let is_accepted = |name| system.verify_server_cert(own, sent, &name, &[], now).is_ok();
                if self.lists.is_empty() && name.is_some_and(is_accepted) {
                    return Ok(());
                }
                &system.trusted.get_or_init(|| system.load()).0
            }
        };
        let chain = chain::find(own, sent, trusted, now)?;
        revocation::check(&chain, &self.lists, now)?;
        self.host.as_ref().map_or(Ok(()), |host| chain::check_name(&chain, host))
    }
}

impl From<ChainError> for TlsError {
    fn from(error: ChainError) -> Self {
        CertificateError::Other(OtherError(Arc::new(error))).into()
    }
}

impl ServerCertVerifier for DatabaseVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, TlsError> {
        self.check(certificate, intermediates, now)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        verify_tls12(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        verify_tls13(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        super::provider().signature_verification_algorithms.supported_schemes()
    }
}
