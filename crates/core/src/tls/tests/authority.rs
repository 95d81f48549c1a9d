//! A certificate authority for tests. The integration tests include this file, too.

use std::path::Path;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::SystemTime;

use rcgen::BasicConstraints;
use rcgen::CertificateParams;
use rcgen::DnType;
use rcgen::IsCa;
use rcgen::Issuer;
use rcgen::KeyPair;

/// Issues certificates.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    /// Certificate of the authority.
    pub pem: String,
}

/// A certificate with its key, as PEM.
pub struct Pair {
    pub certificate: String,
    pub key: String,
}

impl Authority {
    pub fn new(name: &str) -> Self {
        let (params, key) = authority(name);
        let pem = params.self_signed(&key).unwrap().pem();
        Self { issuer: Issuer::new(params, key), pem }
    }

    /// Returns an authority whose certificate this one has issued.
    pub fn intermediate(&self, name: &str) -> Self {
        let (params, key) = authority(name);
        let pem = params.signed_by(&key, &self.issuer).unwrap().pem();
        Self { issuer: Issuer::new(params, key), pem }
    }

    /// Issues a certificate for a host name or an IP address.
    pub fn issue(&self, name: &str) -> Pair {
        self.issue_for_days(name, 100)
    }

    /// Issues a certificate that began 100 days ago and ends in `days`.
    pub fn issue_for_days(&self, name: &str, days: i32) -> Pair {
        let params = valid_for(name, days);
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &self.issuer).unwrap();
        Pair { certificate: certificate.pem(), key: key.serialize_pem() }
    }
}

impl Pair {
    /// Writes both files, and returns their paths.
    pub fn write(&self, directory: &Path, name: &str) -> (PathBuf, PathBuf) {
        let paths = (directory.join(format!("{name}.pem")), directory.join(format!("{name}.key")));
        std::fs::write(&paths.0, &self.certificate).unwrap();
        std::fs::write(&paths.1, &self.key).unwrap();
        paths
    }
}

/// Returns a certificate as `openssl req -x509` makes it: self-signed, and marked as a CA.
pub fn self_signed(name: &str, days: i32) -> Pair {
    let (mut params, key) = (valid_for(name, days), KeyPair::generate().unwrap());
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    Pair { certificate: params.self_signed(&key).unwrap().pem(), key: key.serialize_pem() }
}

fn valid_for(name: &str, days: i32) -> CertificateParams {
    // Dates of certificates have whole seconds. With one time of issue, they differ by exactly their days.
    static ISSUED: LazyLock<SystemTime> = LazyLock::new(SystemTime::now);
    let now = time::OffsetDateTime::from(*ISSUED);
    let mut params = CertificateParams::new([name.to_owned()]).unwrap();
    params.distinguished_name.push(DnType::CommonName, name);
    params.not_before = now - time::Duration::days(100);
    params.not_after = now + time::Duration::days(days.into());
    params
}

fn authority(name: &str) -> (CertificateParams, KeyPair) {
    let mut params = CertificateParams::new([]).unwrap();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    (params, KeyPair::generate().unwrap())
}
