//! Addresses of the listeners, and the proxies in front of them.

use std::net::SocketAddr;

use super::Diagnosis;
use holdall_core::config::Loaded;

/// Returns whether a program in `listening` accepts connections to `address`.
pub fn answers_at(address: SocketAddr, listening: &[SocketAddr]) -> bool {
    let is_same = |other: &&SocketAddr| {
        let (ip, other_ip) = (address.ip(), other.ip());
        other.port() == address.port() && (ip == other_ip || ip.is_unspecified() || other_ip.is_unspecified())
    };
    listening.iter().any(|other| is_same(&other))
}

pub(super) fn examine(loaded: &Loaded, listening: &[SocketAddr], is_running: bool) -> Vec<Diagnosis> {
    let (config, mut found) = (&loaded.config, Vec::new());
    let listen = &config.listen;
    let listeners = [
        ("listen.address", Some(listen.address)),
        ("listen.admin_address", Some(listen.admin_address)),
        ("website.address", config.website.address),
        ("console.address", config.console.address),
        ("webdav.address", loaded.config.webdav.address),
    ];
    for (key, address) in listeners.into_iter().filter_map(|(key, address)| Some((key, address?))) {
        if !is_running && answers_at(address, listening) {
            // Without its address, only the console is missing.
            let diagnose = if key == "console.address" { Diagnosis::warning } else { Diagnosis::error };
            found.push(diagnose(
                "network",
                format!("another program uses {address}, which is {key}"),
                format!("find it with `ss -ltnp` and stop it, or choose another port for {key}"),
            ));
        }
    }
    let has_proxy = !listen.trusted_proxies.is_empty();
    if !listen.address.ip().is_loopback() && !has_proxy && !config.uses_tls() {
        found.push(Diagnosis::warning(
            "network",
            format!("clients connect to {} without TLS, so the network can read all objects", listen.address),
            "set up TLS, or a proxy with TLS that is in listen.trusted_proxies (docs/guides/install.md)",
        ));
    }
    let is_trusted = listen.trusted_proxies.iter().any(|network| network.contains(listen.address.ip()));
    if listen.address.ip().is_loopback() && has_proxy && !is_trusted {
        let ip = listen.address.ip();
        found.push(Diagnosis::warning(
            "network",
            format!(
                "only programs on this machine can connect to {}, but listen.trusted_proxies does not contain {ip}; the headers \
                 of the proxy have no effect",
                listen.address
            ),
            format!("add {ip} to listen.trusted_proxies"),
        ));
    }
    found
}
