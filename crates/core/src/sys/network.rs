//! Listening sockets of this machine.

use std::net::IpAddr;
use std::net::Ipv4Addr;
use std::net::Ipv6Addr;
use std::net::SocketAddr;

/// Tables of all TCP sockets.
const TABLES: [&str; 2] = ["/proc/net/tcp", "/proc/net/tcp6"];

/// State of a listening socket in these tables.
const LISTEN: &str = "0A";

/// Returns the addresses on which programs of this machine accept TCP connections. No connection is opened.
pub fn listening() -> Vec<SocketAddr> {
    let tables = TABLES.iter().filter_map(|path| std::fs::read_to_string(path).ok());
    tables.flat_map(|table| listening_in(&table)).collect()
}

fn listening_in(table: &str) -> Vec<SocketAddr> {
    let socket = |line: &str| {
        let mut fields = line.split_whitespace().skip(1);
        let address = fields.next()?;
        (fields.nth(1)? == LISTEN).then(|| parse(address))?
    };
    table.lines().skip(1).filter_map(socket).collect()
}

/// Parses an address such as `0100007F:2328`. Each group of eight digits is a number in the byte order of the machine.
fn parse(text: &str) -> Option<SocketAddr> {
    let (address, port) = text.split_once(':')?;
    let mut bytes = Vec::new();
    for start in (0..address.len()).step_by(8) {
        let group = u32::from_str_radix(address.get(start..start + 8)?, 16).ok()?;
        bytes.extend(group.to_ne_bytes());
    }
    let ip = match <[u8; 4]>::try_from(bytes.as_slice()) {
        Ok(bytes) => IpAddr::V4(Ipv4Addr::from(bytes)),
        Err(_) => IpAddr::V6(Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?)),
    };
    Some(SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?))
}

#[cfg(test)]
#[path = "network_tests.rs"]
mod tests;
