//! IP networks.

use std::fmt;
use std::net::IpAddr;
use std::net::Ipv4Addr;
use std::net::Ipv6Addr;
use std::str::FromStr;

/// An IP network such as `10.0.0.0/8`: all addresses with the same prefix (RFC 4632, RFC 4291). A single
/// address is a network with one address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network {
    address: IpAddr,
    /// Number of bits that all addresses have in common.
    prefix: u32,
}

impl Network {
    /// Returns whether the network contains an address. An IPv4 address and its IPv6 notation
    /// (`::ffff:10.0.0.1`) are the same address.
    pub fn contains(&self, address: IpAddr) -> bool {
        let (network, network_width) = bits(self.address);
        let (address, address_width) = bits(address.to_canonical());
        // With a prefix of zero bits, the shift is as long as the address and returns `None`: every address
        // matches.
        network_width == address_width
            && (network ^ address).checked_shr(network_width - self.prefix).unwrap_or(0) == 0
    }

    /// Returns whether the network contains all addresses of its IP version.
    pub const fn is_everything(&self) -> bool {
        self.prefix == 0
    }
}

/// Returns the address by which limits count a client: an IPv4 address, or the upper 64 bits of an IPv6 address,
/// because a subscriber can use any address below them (RFC 6177). All clients without a known address share one value.
pub fn subscriber_address(address: Option<IpAddr>) -> IpAddr {
    match address.map(|address| address.to_canonical()) {
        Some(IpAddr::V6(address)) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        Some(address) => address,
        None => Ipv6Addr::UNSPECIFIED.into(),
    }
}

/// IPv4 networks that are not routed on the Internet (RFC 6890), each with the length of its prefix.
const NOT_PUBLIC_V4: [([u8; 4], u32); 13] = [
    ([0, 0, 0, 0], 8),
    ([10, 0, 0, 0], 8),
    ([100, 64, 0, 0], 10),
    ([127, 0, 0, 0], 8),
    ([169, 254, 0, 0], 16),
    ([172, 16, 0, 0], 12),
    ([192, 0, 0, 0], 24),
    ([192, 0, 2, 0], 24),
    ([192, 168, 0, 0], 16),
    ([198, 18, 0, 0], 15),
    ([198, 51, 100, 0], 24),
    ([203, 0, 113, 0], 24),
    ([224, 0, 0, 0], 3),
];

/// Returns whether an address belongs to the Internet, and not to this machine or a private network.
pub(crate) fn is_public_address(address: IpAddr) -> bool {
    let address = match address.to_canonical() {
        IpAddr::V4(address) => address,
        IpAddr::V6(address) => match address.segments() {
            // NAT64 (RFC 6052) leads to the IPv4 address in the last 32 bits.
            [0x64, 0xff9b, 0, 0, 0, 0, ..] => Ipv4Addr::from_bits(address.to_bits() as u32),
            // Teredo and other protocols, documentation, and 6to4.
            [0x2001, 0..=0x1ff | 0xdb8, ..] | [0x2002, ..] => return false,
            [first, ..] => return (0x2000..0x4000).contains(&first),
        },
    };
    !NOT_PUBLIC_V4.iter().any(|&(first, prefix)| {
        Network { address: IpAddr::from(first), prefix }.contains(IpAddr::V4(address))
    })
}

/// Returns an address as a number, and its length in bits.
fn bits(address: IpAddr) -> (u128, u32) {
    match address {
        IpAddr::V4(address) => (u128::from(address.to_bits()), 32),
        IpAddr::V6(address) => (address.to_bits(), 128),
    }
}

/// The text is neither an IP address nor a network.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParseNetworkError;

impl fmt::Display for ParseNetworkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("not an address or a range such as 10.0.0.0/8")
    }
}

impl std::error::Error for ParseNetworkError {}

impl FromStr for Network {
    type Err = ParseNetworkError;

    fn from_str(text: &str) -> Result<Self, ParseNetworkError> {
        let (address, prefix) = text.split_once('/').map_or((text, None), |(text, bits)| (text, Some(bits)));
        let address = address.parse::<IpAddr>().map_err(|_| ParseNetworkError)?.to_canonical();
        let (_, width) = bits(address);
        let prefix = match prefix {
            None => width,
            Some(text) => text.parse().ok().filter(|bits| *bits <= width).ok_or(ParseNetworkError)?,
        };
        Ok(Self { address, prefix })
    }
}

#[cfg(test)]
#[path = "network_tests.rs"]
mod tests;
