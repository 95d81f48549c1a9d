#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;

use super::*;

/// Trusted proxies of these tests.
const PROXIES: [&str; 2] = ["10.0.0.0/8", "2001:db8::1"];

fn client(peer: &str, headers: &[(&str, &str)], trusted: &[&str]) -> ClientInfo {
    let mut map = HeaderMap::new();
    for (name, value) in headers {
        map.append(HeaderName::try_from(*name).unwrap(), HeaderValue::from_str(value).unwrap());
    }
    let trusted: Vec<Network> = trusted.iter().map(|text| text.parse().unwrap()).collect();
    ClientInfo::new(peer.parse().ok(), false, &map, &trusted)
}

#[test]
fn only_addresses_from_trusted_proxies_count() {
    // Peer address, lines of `X-Forwarded-For`, expected client address.
    let cases: [(&str, &[&str], &str); 20] = [
        // No trusted proxy: the client cannot claim another address.
        ("192.0.2.1", &[], "192.0.2.1"),
        ("192.0.2.1", &["10.0.0.1"], "192.0.2.1"),
        ("2001:db8::2", &["10.0.0.1"], "2001:db8::2"),
        // One proxy.
        ("10.0.0.1", &["192.0.2.1"], "192.0.2.1"),
        ("2001:db8::1", &["192.0.2.1"], "192.0.2.1"),
        ("::ffff:10.0.0.1", &["::ffff:192.0.2.1"], "192.0.2.1"),
        ("10.0.0.1", &["198.51.100.7, 192.0.2.1"], "192.0.2.1"),
        ("10.0.0.1", &["10.0.0.9, 192.0.2.1"], "192.0.2.1"),
        // Several proxies.
        ("10.0.0.1", &["198.51.100.7, 192.0.2.1, 10.0.0.2"], "192.0.2.1"),
        ("10.0.0.1", &["198.51.100.7", "192.0.2.1,10.0.0.3", "10.0.0.2"], "192.0.2.1"),
        ("10.0.0.1", &["192.0.2.1", "198.51.100.7"], "198.51.100.7"),
        // The request comes from a proxy itself, or from its network.
        ("10.0.0.1", &[], "10.0.0.1"),
        ("10.0.0.1", &[""], "10.0.0.1"),
        ("10.0.0.1", &["10.0.0.9, 10.0.0.2"], "10.0.0.9"),
        // Addresses with ports.
        ("10.0.0.1", &["192.0.2.1:4711"], "192.0.2.1"),
        ("10.0.0.1", &["[2001:db8::7]:4711, 10.0.0.2:80"], "2001:db8::7"),
        // An invalid address results in no address: neither that of the proxy nor one before it.
        ("10.0.0.1", &["unknown"], "unknown"),
        ("10.0.0.1", &["192.0.2.1, unknown"], "unknown"),
        ("10.0.0.1", &["192.0.2.1, unknown, 10.0.0.2"], "unknown"),
        ("unknown", &["192.0.2.1"], "unknown"),
    ];
    for (peer, lines, whose) in cases {
        let headers: Vec<(&str, &str)> = lines.iter().map(|line| ("x-forwarded-for", *line)).collect();
        assert_eq!(client(peer, &headers, &PROXIES).address, whose.parse().ok(), "{peer} {lines:?}");
        assert_eq!(client(peer, &headers, &[]).address, client(peer, &[], &[]).address, "{peer} {lines:?}");
    }
}

#[test]
fn other_proxy_headers_are_ignored() {
    for name in ["x-real-ip", "forwarded", "true-client-ip", "x-client-ip", "via"] {
        for (peer, is) in [("192.0.2.1", "192.0.2.1"), ("10.0.0.1", "10.0.0.1")] {
            let value = if name == "forwarded" { "for=198.51.100.7;proto=https" } else { "198.51.100.7" };
            let may_be_proxied = peer == "10.0.0.1";
            let address = is.parse().ok();
            let proxied_scheme = may_be_proxied.then_some("http");
            let expected = ClientInfo { address, is_secure: false, may_be_proxied, proxied_scheme };
            assert_eq!(client(peer, &[(name, value)], &PROXIES), expected, "{name} from {peer}");
        }
    }
}

#[test]
fn a_client_is_secure_if_all_hops_use_tls() {
    for (peer, lines, is_secure) in [
        ("192.0.2.1", &["https"][..], false),
        ("10.0.0.1", &[], false),
        ("10.0.0.1", &["https"], true),
        ("10.0.0.1", &["HTTPS"], true),
        ("10.0.0.1", &["http"], false),
        ("10.0.0.1", &["https, http"], false),
        ("10.0.0.1", &["http", "https"], false),
        ("10.0.0.1", &["https", "https"], true),
        ("10.0.0.1", &[" , "], false),
    ] {
        let headers: Vec<(&str, &str)> = lines.iter().map(|line| ("x-forwarded-proto", *line)).collect();
        assert_eq!(client(peer, &headers, &PROXIES).is_secure, is_secure, "{peer} {lines:?}");
    }
}

#[test]
fn tls_of_the_connection_counts_unless_a_proxy_forwards_the_request() {
    let trusted: Vec<Network> = PROXIES.iter().map(|text| text.parse().unwrap()).collect();
    for (peer, header, is_secure, scheme) in [
        ("192.0.2.1", None, true, None),
        ("192.0.2.1", Some(("x-forwarded-proto", "http")), true, None),
        // A client in the network of the proxies.
        ("10.0.0.1", None, true, Some("https")),
        // The client's own connection to the proxy decides.
        ("10.0.0.1", Some(("x-forwarded-proto", "http")), false, Some("http")),
        ("10.0.0.1", Some(("x-forwarded-proto", "https")), true, Some("https")),
        ("10.0.0.1", Some(("x-forwarded-for", "192.0.2.1")), false, Some("http")),
    ] {
        let mut headers = HeaderMap::new();
        if let Some((name, value)) = header {
            headers.append(HeaderName::from_static(name), HeaderValue::from_static(value));
        }
        let client = ClientInfo::new(peer.parse().ok(), true, &headers, &trusted);
        assert_eq!((client.is_secure, client.proxied_scheme), (is_secure, scheme), "{peer} {header:?}");
    }
}

#[test]
fn the_scheme_is_that_of_the_first_hop() {
    for (peer, lines, scheme) in [
        ("192.0.2.1", &["https"][..], None),
        ("127.0.0.1", &["https"], None),
        ("10.0.0.1", &[], Some("http")),
        ("10.0.0.1", &["https"], Some("https")),
        ("10.0.0.1", &["https, http"], Some("https")),
        ("10.0.0.1", &["http", "https"], Some("http")),
    ] {
        let headers: Vec<(&str, &str)> = lines.iter().map(|line| ("x-forwarded-proto", *line)).collect();
        assert_eq!(client(peer, &headers, &PROXIES).proxied_scheme, scheme, "{peer} {lines:?}");
    }
}

#[test]
fn trusted_proxies_and_this_machine_may_forward_the_host() {
    for (peer, expected) in [
        ("127.0.0.1", true),
        ("127.8.0.1", true),
        ("::1", true),
        ("::ffff:127.0.0.1", true),
        ("10.0.0.1", true),
        ("192.0.2.1", false),
        ("unknown", false),
    ] {
        let client = client(peer, &[("x-forwarded-for", "127.0.0.1")], &PROXIES);
        assert_eq!(client.may_be_proxied, expected, "{peer}");
    }
}

#[test]
fn an_ipv6_subnet_shares_a_rate_limit() {
    let of = |peer: &str| client(peer, &[], &[]).rate_limit_address();
    assert_eq!(of("2001:db8:1:2:3:4:5:6"), of("2001:db8:1:2:ffff::1"));
    assert_ne!(of("2001:db8:1:2::1"), of("2001:db8:1:3::1"));
    assert_ne!(of("192.0.2.1"), of("192.0.2.2"));
    assert_eq!(of("::ffff:192.0.2.1"), of("192.0.2.1"));
    assert_eq!(of("unknown"), of("unknown"));
}
