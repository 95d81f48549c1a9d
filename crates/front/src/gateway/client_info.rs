//! Origin of a request.

use crate::base::subscriber_address;
use std::net::IpAddr;

/// Address and TLS state of the client. Policies read them as `aws:SourceIp` and `aws:SecureTransport`; rate
/// limits use the address.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClientInfo {
    /// Address of the client; `None` if a trusted proxy sent no valid address.
    pub address: Option<IpAddr>,
    /// True if the client used TLS, on all hops up to this server if there are proxies.
    pub is_secure: bool,
    /// True if the request came from a trusted proxy or a loopback address, which may be a proxy that nobody configured as
    /// trusted. Only `signed_host` uses it.
    pub may_be_proxied: bool,
    /// Scheme of the URL that the client used, according to a trusted proxy; `None` if the request came from no such
    /// proxy.
    pub proxied_scheme: Option<&'static str>,
}

impl ClientInfo {
    /// Returns the address that rate limits count by: an IPv4 address, or the upper 64 bits of an IPv6
    /// address, because a subscriber can use any address below them (RFC 6177). All clients without a known
    /// address share one value.
    pub fn rate_limit_address(&self) -> IpAddr {
        subscriber_address(self.address)
    }
}
