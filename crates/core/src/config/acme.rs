//! Settings for certificates that the server obtains by ACME.

use super::Config;
use super::given::Given;
use super::public_url::is_host_name;
use super::setting::PLAIN;
use super::setting::Setting;

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

/// Each name has an account of its own, and authorities limit the rate of new accounts.
const FURTHER_NAMES_MAX: usize = 8;

pub(super) const ACME: [Setting; 2] = [
    Setting {
        key: "acme.directory",
        variable: "HOLDALL_ACME_DIRECTORY",
        meaning: "Certificate authority for a listen.public_url with https, unless there is a tls.certificate or a proxy; by using it you accept its terms",
        default: "Let's Encrypt",
        allowed: "the https URL of an ACME directory",
        apply: |config, given| directory(given).map(|url| config.acme.directory = Some(url)),
        ..PLAIN
    },
    Setting {
        key: "acme.names",
        variable: "HOLDALL_ACME_NAMES",
        meaning: "Additional host names that need an ACME certificate, such as one for S3",
        default: "none",
        allowed: "up to 8 host names without wildcards",
        many: true,
        apply: |config, given| names(given).map(|names| config.acme.names = names),
        ..PLAIN
    },
];

/// The settings as the sources have them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GivenAcme {
    directory: Option<String>,
    names: Vec<String>,
}

/// The certificates to obtain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcmeSettings {
    /// URL of the directory of the authority.
    pub directory: String,
    /// Each name has a certificate of its own. The first is that of the site.
    pub names: Vec<String>,
}

impl Config {
    /// Returns the certificates that the server obtains itself. A proxy has its own, unless the operator has named an authority.
    pub fn acme(&self) -> Option<AcmeSettings> {
        let url = self.site.public_url.as_ref().filter(|url| url.text.starts_with("https:"))?;
        let GivenAcme { directory, mut names } = self.acme.clone();
        if self.tls.is_used() || directory.is_none() && !self.listen.trusted_proxies.is_empty() {
            return None;
        }
        names.retain(|name| *name != url.host);
        names.insert(0, url.host.clone());
        Some(AcmeSettings { directory: directory.unwrap_or_else(|| LETS_ENCRYPT.to_owned()), names })
    }

    /// Returns whether the public listeners use TLS.
    pub fn uses_tls(&self) -> bool {
        self.tls.is_used() || self.acme().is_some()
    }

    /// Returns whether the admin listener accepts TLS. With ACME, it does not require it.
    #[doc(hidden)]
    pub fn offers_admin_tls(&self) -> bool {
        self.tls.is_used_by_admin() || self.acme().is_some()
    }

    /// Returns the reason why the settings of ACME cannot work, and the remedy.
    pub(super) fn acme_problem(&self) -> Option<String> {
        let Some(settings) = self.acme() else {
            let unused = "acme.directory and acme.names need a listen.public_url with https, and no tls.certificate. \
                          With listen.trusted_proxies, ACME is used only if acme.directory is set";
            return (self.acme != GivenAcme::default()).then(|| unused.to_owned());
        };
        let is_certifiable =
            |name: &str| is_domain(name) && (self.acme.directory.is_some() || name.contains('.'));
        let name = settings.names.iter().find(|name| !is_certifiable(name))?;
        Some(format!(
            "{name} cannot get a certificate by ACME; use a public domain name in listen.public_url, or set \
             tls.certificate, or listen.trusted_proxies for a proxy that adds TLS"
        ))
    }
}

fn is_domain(name: &str) -> bool {
    is_host_name(name) && !name.contains('_') && name.parse::<std::net::Ipv4Addr>().is_err()
}

fn directory(given: &Given) -> Option<String> {
    let url: http::Uri = given.visible()?.parse().ok()?;
    (url.scheme_str() == Some("https")).then(|| url.to_string())
}

fn names(given: &Given) -> Option<Vec<String>> {
    let mut names: Vec<_> = given.list().iter().map(|name| name.trim().to_ascii_lowercase()).collect();
    names.sort_unstable();
    names.dedup();
    (names.len() <= FURTHER_NAMES_MAX && names.iter().all(|name| is_domain(name))).then_some(names)
}

#[cfg(test)]
#[path = "acme_tests.rs"]
mod tests;
