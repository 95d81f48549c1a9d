//! Settings of the listeners.

use std::net::Ipv4Addr;
use std::net::Ipv6Addr;
use std::net::SocketAddr;
use std::net::ToSocketAddrs as _;
use std::time::Duration;

use super::Config;
use super::given::Given;
use super::loaded::Loaded;
use crate::base::Network;
use crate::sys::machine::Machine;

/// Memory of the machine for each worker. A container can see all cores of a large machine, and each worker has threads and an allocator's
/// caches of its own.
const WORKER_BYTES: u64 = 64 << 20;

/// Addresses of the listeners, and their threads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listen {
    /// Address of the S3 listener; 127.0.0.1:9000. With port 0, the kernel chooses a port.
    pub address: SocketAddr,
    /// Address of the admin listener: health, metrics and the admin API; 127.0.0.1:9001.
    pub admin_address: SocketAddr,
    /// Number of threads that serve requests, 1 to 256; one per core, and at most one for each 64 MiB of memory.
    pub workers: usize,
    /// Maximum time that running requests have to finish after SIGTERM, up to 10 minutes; 30 s.
    pub shutdown_grace: Duration,
    /// Proxies in front of the S3 listener whose forwarding headers are trusted for the client address; none.
    pub trusted_proxies: Vec<Network>,
}

impl Listen {
    pub(super) fn defaults(machine: &Machine) -> Self {
        Self {
            address: SocketAddr::from((Ipv4Addr::LOCALHOST, 9000)),
            admin_address: SocketAddr::from((Ipv4Addr::LOCALHOST, 9001)),
            workers: machine.cores.min((machine.memory_bytes / WORKER_BYTES) as usize).clamp(1, 256),
            shutdown_grace: Duration::from_secs(30),
            trusted_proxies: Vec::new(),
        }
    }
}

pub(super) fn apply_trusted_proxies(config: &mut Config, given: &Given) -> Option<()> {
    let networks: Option<Vec<Network>> = given.list().iter().map(|text| text.trim().parse().ok()).collect();
    networks.map(|networks| config.listen.trusted_proxies = networks)
}

/// Returns the address that stands for all IPv4 and IPv6 addresses of the machine.
pub(super) fn all_addresses(port: u16) -> SocketAddr {
    SocketAddr::from((Ipv6Addr::UNSPECIFIED, port))
}

/// Parses an IP address with a port, or `:PORT` for all addresses.
pub(super) fn parse_address(text: &str) -> Option<SocketAddr> {
    match text.trim().strip_prefix(':') {
        Some(port) => port.parse().ok().map(all_addresses),
        None => text.trim().parse().ok(),
    }
}

/// Replaces a host name in the address of a listener by its IP address, if the defaults are those of MinIO. Returns any other text
/// unchanged.
pub(super) fn resolved(loaded: &Loaded, key: &str, text: &str) -> String {
    let has_name = ["listen.address", "console.address"].contains(&key) && parse_address(text).is_none();
    let addresses = (has_name && loaded.has_minio_defaults()).then(|| text.to_socket_addrs().ok()).flatten();
    let first = addresses.and_then(|addresses| addresses.min_by_key(SocketAddr::is_ipv6));
    first.map_or_else(|| text.to_owned(), |address| address.to_string())
}
