//! Settings of TLS on the listeners.

use std::path::PathBuf;

use super::Config;
use super::given::Given;

/// Certificates of the listeners.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tls {
    /// Files with certificates and their chains; none: the listeners use plain HTTP. The client's server name chooses one of
    /// them, and the first is the default.
    pub certificates: Vec<PathBuf>,
    /// File with the key of each certificate, in the same order. Empty if the certificate files also contain the keys.
    pub keys: Vec<PathBuf>,
    /// File with the CA certificates for clients of the admin listener. `None`: they need no certificate.
    pub client_ca: Option<PathBuf>,
    /// The admin listener uses TLS like the others; true.
    pub admin: bool,
}

impl Default for Tls {
    fn default() -> Self {
        Self { certificates: Vec::new(), keys: Vec::new(), client_ca: None, admin: true }
    }
}

impl Tls {
    /// Returns whether the S3 and the website listener use TLS.
    pub const fn is_used(&self) -> bool {
        !self.certificates.is_empty()
    }

    /// Returns whether the admin listener uses TLS.
    pub const fn is_used_by_admin(&self) -> bool {
        self.is_used() && self.admin
    }

    /// Returns the contradictions in these settings.
    pub(super) fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        let (certificates, keys) = (self.certificates.len(), self.keys.len());
        if keys > 0 && keys != certificates {
            problems.push(format!(
                "tls.certificate has {certificates} and tls.key has {keys} files; write the key of each certificate, in the same \
                 order"
            ));
        }
        if self.client_ca.is_some() && !self.is_used_by_admin() {
            problems.push(
                "tls.client_ca is set, but the admin listener does not use TLS; set tls.certificate, and remove tls.admin"
                    .to_owned(),
            );
        }
        problems
    }
}

pub(super) fn apply_certificates(config: &mut Config, given: &Given) -> Option<()> {
    paths(given).map(|paths| config.tls.certificates = paths)
}

pub(super) fn apply_keys(config: &mut Config, given: &Given) -> Option<()> {
    paths(given).map(|paths| config.tls.keys = paths)
}

pub(super) fn apply_client_ca(config: &mut Config, given: &Given) -> Option<()> {
    given.text().filter(|path| !path.is_empty()).map(|path| config.tls.client_ca = Some(path.into()))
}

fn paths(given: &Given) -> Option<Vec<PathBuf>> {
    let paths = given.list();
    paths.iter().all(|path| !path.is_empty()).then(|| paths.iter().map(PathBuf::from).collect())
}
