//! The address of a site whose console, WebDAV and S3 share one listener.

use std::net::Ipv6Addr;

use super::Config;
use super::given::Given;

/// Longest name in the DNS.
const HOST_BYTES_MAX: usize = 253;

/// A URL that has only a scheme, a host and perhaps a port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicUrl {
    /// The URL, with a slash at its end.
    pub text: String,
    /// The host in lower case, without the port.
    pub host: String,
}

impl PublicUrl {
    pub(super) fn parse(given: &Given) -> Option<Self> {
        let text = super::site::url(given)?.to_ascii_lowercase();
        let authority = text.split_once("://")?.1.strip_suffix('/')?;
        let with_port = authority
            .rsplit_once(':')
            .filter(|(_, port)| !port.starts_with('+') && port.parse::<u16>().is_ok_and(|port| port > 0));
        let host = with_port.map_or(authority, |(host, _)| host).to_owned();
        let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            // Browsers send only the canonical form.
            Some(address) => address.parse::<Ipv6Addr>().is_ok_and(|parsed| parsed.to_string() == address),
            None => is_host_name(&host),
        };
        is_host.then_some(Self { text, host })
    }

    /// Returns the port, if the URL names one.
    pub(super) fn port(&self) -> Option<u16> {
        self.text.trim_end_matches('/').rsplit_once(':')?.1.parse().ok()
    }

    /// Returns the reason why the site cannot work with the other settings, and the remedy.
    pub(super) fn problem(&self, config: &Config) -> Option<String> {
        let (host, domains) = (&self.host, &config.s3.domains);
        let is_direct = config.listen.trusted_proxies.is_empty();
        let problem = match (self.text.starts_with("https:"), config.tls.is_used()) {
            (false, true) if is_direct => "has http, but the listener uses TLS; write https",
            _ if !domains.contains(host)
                && domains.iter().any(|domain| host.ends_with(&format!(".{domain}"))) =>
            {
                "is below a name in s3.domains, where it would name a bucket; choose another name"
            }
            _ => return None,
        };
        Some(format!("listen.public_url {problem}"))
    }
}

pub(super) fn is_host_name(host: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    host.len() <= HOST_BYTES_MAX && host.split('.').all(is_label)
}

impl Config {
    /// Returns the public URL if WebDAV is served there.
    pub fn public_webdav(&self) -> Option<&PublicUrl> {
        self.site.public_url.as_ref().filter(|_| !self.webdav.is_off)
    }
}

#[cfg(test)]
#[path = "public_url_tests.rs"]
mod tests;
