//! The variables `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, with the meaning that they have for Go programs.

use std::net::IpAddr;

use awc::http::Uri;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use percent_encoding::percent_decode_str;

use super::ClientError;
use crate::auth::Secret;
use crate::base::Network;
use crate::config::unquoted;

/// Proxies, and the servers that are reached without them.
pub(super) struct Proxies {
    for_https: Option<Result<Proxy, ClientError>>,
    for_http: Option<Result<Proxy, ClientError>>,
    exceptions: Vec<ProxyException>,
}

/// An HTTP proxy.
pub(super) struct Proxy {
    /// Host and port.
    pub(super) address: String,
    /// Value of the header `Proxy-Authorization`.
    pub(super) authorization: Option<Secret>,
}

/// An entry of `NO_PROXY`.
struct ProxyException {
    hosts: HostPattern,
    /// `None` for all ports.
    port: Option<u16>,
}

enum HostPattern {
    All,
    Addresses(Network),
    /// A name and the names below it. With a dot at the beginning, only the names below it.
    Domain(String),
}

impl Proxies {
    /// Reads the variables. A name in upper case takes precedence, and an empty variable counts as unset. A
    /// value that cannot be followed fails only the requests that depend on it, because it may be meant for other
    /// programs.
    pub(super) fn read(variable: impl Fn(&str) -> Option<String>) -> Self {
        let find = |name: &str| {
            [name.to_owned(), name.to_lowercase()].into_iter().find_map(|name| {
                let text = unquoted(variable(&name)?.trim()).to_owned();
                (!text.is_empty()).then_some((name, text))
            })
        };
        let (list_name, list) = find("NO_PROXY").unwrap_or_default();
        let entries = list.split([',', ' ']).filter(|entry| !entry.is_empty());
        let invalid = entries.clone().find(|entry| ProxyException::parse(entry).is_none());
        let proxy = |(name, url): (String, String)| match invalid {
            Some(entry) => Err(ClientError::Setup(format!(
                "{list_name}: {entry:?} is none of example.com, .example.com, example.com:9000, 10.1.2.3, \
                 10.0.0.0/8 and *"
            ))),
            // The message does not repeat the URL, because it can contain a password.
            None => Proxy::parse(&url).ok_or_else(|| {
                ClientError::Setup(format!(
                    "{name} must have the form http://[USER:PASSWORD@]HOST[:PORT]; proxies with https:// or \
                     socks5:// are not supported"
                ))
            }),
        };
        let exceptions = entries.filter_map(ProxyException::parse).collect();
        Self {
            for_https: find("HTTPS_PROXY").map(proxy),
            for_http: find("HTTP_PROXY").map(proxy),
            exceptions,
        }
    }

    /// Returns the proxy for a server. This machine is always reached directly.
    pub(super) fn choose(
        &self,
        uses_tls: bool,
        host: &str,
        port: u16,
    ) -> Result<Option<&Proxy>, ClientError> {
        let Some(proxy) = (if uses_tls { &self.for_https } else { &self.for_http }) else { return Ok(None) };
        let host = host.trim_matches(['[', ']']).trim_end_matches('.').to_ascii_lowercase();
        let address = host.parse::<IpAddr>().ok().map(|address| address.to_canonical());
        let is_local =
            host == "localhost" || address.is_some_and(|ip| ip.is_loopback() || ip.is_unspecified());
        let applies = |exception: &ProxyException| {
            exception.port.is_none_or(|only| only == port)
                && match (&exception.hosts, address) {
                    (HostPattern::All, _) => true,
                    (HostPattern::Addresses(network), Some(address)) => network.contains(address),
                    (HostPattern::Domain(domain), None) => host.strip_suffix(domain).is_some_and(|rest| {
                        rest.is_empty() || rest.ends_with('.') || domain.starts_with('.')
                    }),
                    _ => false,
                }
        };
        let is_direct = is_local || self.exceptions.iter().any(applies);
        if is_direct { Ok(None) } else { proxy.as_ref().map(Some).map_err(Clone::clone) }
    }
}

impl Proxy {
    fn parse(url: &str) -> Option<Self> {
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        let (account, place) = rest.rsplit_once('@').unwrap_or(("", rest));
        let uri: Uri = format!("http://{place}").parse().ok()?;
        let (host, port) = (uri.host()?, uri.port_u16());
        let is_host = !host.is_empty() && (port.is_some() || uri.authority()? == host);
        if !scheme.eq_ignore_ascii_case("http") || !is_host || uri.path_and_query()? != "/" {
            return None;
        }
        let colon = if account.contains(':') { "" } else { ":" };
        let account: Vec<u8> = percent_decode_str(&format!("{account}{colon}")).collect();
        let authorization =
            (account != b":").then(|| Secret::new(format!("Basic {}", BASE64.encode(account))));
        Some(Self { address: format!("{host}:{}", port.unwrap_or(80)), authorization })
    }
}

impl ProxyException {
    fn parse(entry: &str) -> Option<Self> {
        let (host, port) = match entry.rsplit_once(':') {
            // Without brackets, several colons belong to an IPv6 address.
            Some((host, port)) if host.ends_with(']') || !host.contains(':') => {
                (host, Some(port.parse().ok()?))
            }
            _ => (entry, None),
        };
        let domain = host.strip_prefix('*').filter(|rest| rest.starts_with('.')).unwrap_or(host);
        let is_name = domain.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
            && domain.bytes().any(|byte| byte.is_ascii_alphabetic());
        let hosts = match host.trim_matches(['[', ']']).parse() {
            Ok(network) => HostPattern::Addresses(network),
            Err(_) if host == "*" => HostPattern::All,
            Err(_) if is_name => HostPattern::Domain(domain.trim_end_matches('.').to_ascii_lowercase()),
            Err(_) => return None,
        };
        Some(Self { hosts, port })
    }
}

#[cfg(test)]
#[path = "proxy_tests.rs"]
mod tests;
