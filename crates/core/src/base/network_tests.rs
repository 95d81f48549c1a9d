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

#[test]
fn only_addresses_of_the_internet_are_public() {
    let public =
        "11.0.0.1 100.128.0.0 172.32.0.0 223.255.255.255 ::ffff:11.0.0.1 64:ff9b::b00:1 2001:200::1 2a00::1";
    let others = "0.0.0.0 10.1.2.3 100.127.255.255 127.9.9.9 169.254.0.1 172.31.255.255 192.168.0.1 224.0.0.1 \
                  255.255.255.255 :: ::1 ::b00:1 ::ffff:10.1.2.3 64:ff9b::a01:203 64:ff9b:1::1 2001::1 2001:db8::1 \
                  2002:a01:203::1 fd00::1 fe80::1 ff02::1";
    for (addresses, is_public) in [(public, true), (others, false)] {
        for address in addresses.split_whitespace() {
            assert_eq!(is_public_address(address.parse().unwrap()), is_public, "{address}");
        }
    }
}
