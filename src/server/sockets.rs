//! All that the listeners need from the machine. A start gets it before it changes any storage.

use std::net::TcpListener;

use super::Error;
use super::certificates::CertificateSource;
use super::listeners::Addresses;
use super::listeners::Listeners;
use super::pages::PageListeners;
use holdall_core::config::Config;

/// Bound sockets that accept no connection yet, with their certificates.
pub(super) struct Sockets {
    pub(super) addresses: Addresses,
    pub(super) s3: TcpListener,
    pub(super) admin: TcpListener,
    pub(super) pages: PageListeners,
    pub(super) certificates: Option<CertificateSource>,
}

impl Sockets {
    pub(super) fn bind(config: &Config) -> Result<Self, Error> {
        let certificates = CertificateSource::of(config)?;
        let listeners = Listeners::bind(config)?;
        let addresses = listeners.addresses()?;
        let Listeners { s3, admin, website, console, webdav } = listeners;
        Ok(Self {
            addresses,
            s3,
            admin,
            pages: PageListeners::new([website, console, webdav], config)?,
            certificates,
        })
    }
}
