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
use x509_cert::der::oid::db::rfc5280::ID_KP_SERVER_AUTH;
use x509_cert::ext::pkix::ExtendedKeyUsage;

/// Certificates that a verifier accepts. The server must always prove that it has the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TrustRule {
    /// Those of the system and of the file, and those that they have issued. Name and dates must be right.
    SystemAndFile,
    /// Those that the file has issued, and those in the file itself, whatever their names and dates are. So a
    /// command can use the loopback address of a server that has a certificate for its public name.
    FileOnly,
    /// All.
    Any,
}

/// Verifier of all outgoing connections.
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
            _ if self.rule == TrustRule::FileOnly => "name a file with this certificate or with its CA",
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
    let validity = parsed.tbs_certificate.validity;
    let [not_before, not_after] = [validity.not_before, validity.not_after]
        .map(|time| UnixTime::since_unix_epoch(time.to_unix_duration()));
    match parsed.tbs_certificate.get::<ExtendedKeyUsage>().map_err(|_| CertificateError::BadEncoding)? {
        _ if time < not_before => Err(CertificateError::NotValidYetContext { time, not_before }),
        _ if time > not_after => Err(CertificateError::ExpiredContext { time, not_after }),
        Some((_, usage)) if !usage.0.contains(&ID_KP_SERVER_AUTH) => Err(CertificateError::InvalidPurpose),
        _ => Ok(()),
    }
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
        if self.rule == TrustRule::Any || self.rule == TrustRule::FileOnly && is_trusted {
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
        rustls::crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        rustls::crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
