//! Converts the head that actix parsed into the types of the gateway: the request, and its client, also behind
//! trusted proxies.

use std::net::IpAddr;
use std::net::SocketAddr;

use actix_web::HttpRequest;
use actix_web::http::header::HeaderMap;

use crate::base::Network;
use crate::gateway::ClientInfo;
use crate::gateway::rate_limit::RateLimiter;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestSummary;
use crate::s3::error::Error;
use crate::sys::trace::CallerTrace;

impl<'a> Request<'a> {
    /// Creates the head from the request that actix parsed. Returns `InvalidURI` if the query cannot be
    /// decoded.
    pub fn new(head: &'a HttpRequest) -> Result<Self, Error> {
        let mut headers = Vec::with_capacity(head.headers().len_keys());
        for (name, value) in head.headers() {
            headers.push((name.as_str(), value.as_bytes()));
        }
        let uri = head.uri();
        Self::parse(head.method().as_str(), uri.path(), uri.query().unwrap_or_default(), headers)
    }
}

impl RequestSummary for HttpRequest {
    fn method_and_path(&self) -> (&str, &str) {
        (self.method().as_str(), self.uri().path())
    }

    fn caller_trace(&self) -> CallerTrace<'_> {
        let header = |name| self.headers().get(name).and_then(|value| value.to_str().ok());
        CallerTrace { parent: header("traceparent"), state: header("tracestate") }
    }

    fn query_and_headers(&self) -> (&str, impl Iterator<Item = (&str, &[u8])>) {
        (self.query_string(), self.headers().iter().map(|(name, value)| (name.as_str(), value.as_bytes())))
    }
}

impl RateLimiter {
    /// Returns address and TLS state of the client.
    pub fn client(&self, head: &HttpRequest) -> ClientInfo {
        let (peer, uses_tls) =
            (head.peer_addr().map(|peer| peer.ip()), head.conn_data::<UsesTls>().is_some());
        ClientInfo::new(peer, uses_tls, head.headers(), &self.trusted_proxies())
    }
}

impl ClientInfo {
    /// Determines the client of a request that arrived from `peer`, with or without TLS. Headers are ignored unless
    /// `peer` is a trusted proxy. Each proxy appends the address of its own peer to `X-Forwarded-For`, so the client is
    /// the last address that is not a trusted proxy. The client can forge all addresses before that one.
    pub fn new(peer: Option<IpAddr>, uses_tls: bool, headers: &HeaderMap, trusted: &[Network]) -> Self {
        let peer = peer.map(|address| address.to_canonical());
        let is_trusted = |address: Option<IpAddr>| {
            address.is_some_and(|address| trusted.iter().any(|network| network.contains(address)))
        };
        let may_be_proxied = is_trusted(peer) || peer.is_some_and(|address| address.is_loopback());
        let mut client = Self { address: peer, is_secure: uses_tls, may_be_proxied, ..Self::default() };
        if !is_trusted(peer) {
            return client;
        }
        for hop in list_values(headers, "x-forwarded-for") {
            client.address = parse_address(hop);
            if !is_trusted(client.address) {
                break;
            }
        }
        let is_https = |protocol: &str| protocol.eq_ignore_ascii_case("https");
        let protocols = || list_values(headers, "x-forwarded-proto");
        // A request without any header of a proxy comes from a client in the network of the proxies.
        let is_direct = protocols().chain(list_values(headers, "x-forwarded-for")).next().is_none();
        // If one hop does not use TLS, others can read the request there.
        client.is_secure = match is_direct {
            true => uses_tls,
            false => protocols().next().is_some() && protocols().all(is_https),
        };
        // The first hop is the one that the client sees.
        let used_https = protocols().last().map_or(client.is_secure, is_https);
        client.proxied_scheme = Some(if used_https { "https" } else { "http" });
        client
    }
}

/// Data of connections that use TLS.
pub struct UsesTls;

/// Data of connections that use TLS 1.3.
pub(super) struct UsesTls13;

/// Returns the version of TLS that a client has used. A proxy does not report it, so its clients count with the lowest version
/// that the listeners accept.
pub(super) fn tls_version(head: &HttpRequest, client: ClientInfo) -> Option<&'static str> {
    client.is_secure.then(|| {
        let is_proxied = client.proxied_scheme.is_some() && head.headers().contains_key("x-forwarded-proto");
        if !is_proxied && head.conn_data::<UsesTls13>().is_some() { "1.3" } else { "1.2" }
    })
}

/// Returns the items of a comma-separated header over all its lines, the last item first.
fn list_values<'a>(headers: &'a HeaderMap, name: &str) -> impl Iterator<Item = &'a str> {
    let lines = headers.get_all(name).rev().map(|value| std::str::from_utf8(value.as_bytes()).unwrap_or("?"));
    lines.flat_map(|line| line.rsplit(',')).map(str::trim).filter(|part| !part.is_empty())
}

/// Parses an address of a proxy header. Some proxies append a port.
fn parse_address(text: &str) -> Option<IpAddr> {
    let with_port = || text.parse::<SocketAddr>().ok().map(|address| address.ip());
    text.parse::<IpAddr>().ok().or_else(with_port).map(|address| address.to_canonical())
}

#[cfg(test)]
#[path = "head_tests.rs"]
mod tests;
