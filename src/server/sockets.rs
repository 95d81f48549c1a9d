//! All that the listeners need from the machine. A start gets it before it changes any storage.

use std::net::TcpListener;
use std::sync::Arc;

use super::Error;
use super::listeners::Addresses;
use super::listeners::Listeners;
use super::pages::PageListeners;
use holdall_core::config::Config;
use holdall_core::tls::ListenerTls;

/// Bound sockets that accept no connection yet, with their certificates.
pub(super) struct Sockets {
    pub(super) addresses: Addresses,
    pub(super) s3: TcpListener,
    pub(super) admin: TcpListener,
    pub(super) pages: PageListeners,
    pub(super) tls: Option<Arc<ListenerTls>>,
}

impl Sockets {
    pub(super) fn bind(config: &Config) -> Result<Self, Error> {
        let tls = ListenerTls::load(&config.tls)?;
        let listeners = Listeners::bind(config)?;
        let addresses = listeners.addresses()?;
        let Listeners { s3, admin, website, console, webdav } = listeners;
        Ok(Self { addresses, s3, admin, pages: PageListeners::new([website, console, webdav], config)?, tls })
    }
}
