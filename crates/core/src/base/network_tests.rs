#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn a_network_contains_the_addresses_with_its_prefix() {
    for (network, inside, outside) in [
        ("10.0.0.0/8", &["10.0.0.0", "10.255.255.255", "::ffff:10.1.2.3"][..], &["11.0.0.0", "::a00:1"][..]),
        ("10.1.2.3/8", &["10.9.9.9"], &["9.255.255.255"]),
        ("192.0.2.7", &["192.0.2.7"], &["192.0.2.6", "192.0.2.8"]),
        ("::ffff:192.0.2.7", &["192.0.2.7"], &["192.0.2.8"]),
        ("192.0.2.128/25", &["192.0.2.128", "192.0.2.255"], &["192.0.2.127"]),
        ("0.0.0.0/0", &["0.0.0.0", "255.255.255.255"], &["::", "2001:db8::1"]),
        ("::/0", &["::", "2001:db8::1"], &["10.0.0.1", "::ffff:10.0.0.1"]),
        ("2001:db8::/32", &["2001:db8:ffff::1"], &["2001:db9::", "32.1.13.184"]),
        ("2001:db8::1", &["2001:db8::1"], &["2001:db8::2"]),
    ] {
        let range: Network = network.parse().unwrap();
        for (addresses, is_inside) in [(inside, true), (outside, false)] {
            for address in addresses {
                assert_eq!(range.contains(address.parse().unwrap()), is_inside, "{address} in {network}");
            }
        }
    }
}

#[test]
fn invalid_texts_are_rejected() {
    for text in
        ["", "10.0.0.0/", "10.0.0.0/33", "::/129", "10.0.0/8", "10.0.0.0/-1", "a", "10.0.0.0/8/8", " ::"]
    {
        assert_eq!(text.parse::<Network>(), Err(ParseNetworkError), "{text:?}");
    }
}
