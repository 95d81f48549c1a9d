//! Binds the addresses of the server, or takes them over from its previous process.
//!
//! systemd keeps the listeners of a service while it restarts. New connections then wait in the kernel instead of being refused, so an
//! upgrade under load looks like a short pause to clients.

use std::io;
use std::net::Ipv4Addr;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::sync::LazyLock;

use listenfd::ListenFd;
use parking_lot::Mutex;

use super::Error;
use holdall_core::config::Config;
use holdall_core::sys::service_manager::ServiceManager;
use holdall_front::http;

/// Addresses of the S3, admin, website and console listeners.
pub(super) type Addresses = (SocketAddr, SocketAddr, Option<SocketAddr>, Option<SocketAddr>);

/// Bound listeners, which accept no connections yet.
pub(super) struct Listeners {
    pub(super) s3: TcpListener,
    pub(super) admin: TcpListener,
    pub(super) website: Option<TcpListener>,
    pub(super) webdav: Option<TcpListener>,
    pub(super) console: Option<TcpListener>,
}

impl Listeners {
    /// Binds all addresses of the settings.
    pub(super) fn bind(config: &Config) -> Result<Self, Error> {
        let mut binder = Binder::new();
        let bind = http::server::bind;
        let listeners = Self {
            s3: binder.bind("S3", config.listen.address, bind)?,
            admin: binder.bind("admin", config.listen.admin_address, bind)?,
            website: match config.website.address {
                Some(address) => Some(binder.bind("website", address, bind)?),
                None => None,
            },
            webdav: config.webdav.address.map(|address| binder.bind("WebDAV", address, bind)).transpose()?,
            console: binder.bind_console(config.console.address)?,
        };
        binder.forget_others();
        Ok(listeners)
    }

    /// Returns the addresses, with the ports that the kernel has chosen.
    pub(super) fn addresses(&self) -> Result<Addresses, Error> {
        let optional = |listener: &Option<TcpListener>| listener.as_ref().map(local_address).transpose();
        Ok((
            local_address(&self.s3)?,
            local_address(&self.admin)?,
            optional(&self.website)?,
            optional(&self.console)?,
        ))
    }
}

pub(super) fn local_address(listener: &TcpListener) -> Result<SocketAddr, Error> {
    listener.local_addr().map_err(|error| Error::Other(error.to_string()))
}

/// Listeners that the service manager has passed to this process, until the server uses them.
static INHERITED: LazyLock<Mutex<Vec<TcpListener>>> = LazyLock::new(|| {
    let mut passed = ListenFd::from_env();
    let listeners = (0..passed.len()).filter_map(|index| passed.take_tcp_listener(index).ok().flatten());
    Mutex::new(listeners.collect())
});

/// Binds an address for some time before the server starts.
pub(super) fn bind_for_now(
    which: &'static str,
    address: SocketAddr,
    bind: impl FnOnce(SocketAddr) -> io::Result<TcpListener>,
) -> Result<TcpListener, Error> {
    let inherited = INHERITED.lock();
    let bound = match inherited.iter().find(|listener| has_address(listener, address)) {
        Some(listener) => listener.try_clone(),
        None => bind(address),
    };
    bound.map_err(|error| Error::Listener { which, address, error })
}

/// A listener on all IPv4 addresses also stands for `[::]`. The machine may have no IPv6, and nothing else can bind this port while
/// the service manager keeps the listener.
fn has_address(listener: &TcpListener, address: SocketAddr) -> bool {
    let of_ipv4 =
        address.ip().is_unspecified().then(|| SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())));
    listener.local_addr().is_ok_and(|bound| bound == address || Some(bound) == of_ipv4)
}

struct Binder {
    manager: Option<ServiceManager>,
    inherited: Vec<TcpListener>,
}

impl Binder {
    fn new() -> Self {
        let inherited = std::mem::take(&mut *INHERITED.lock());
        Self { inherited, manager: ServiceManager::of_this_process().ok().flatten() }
    }

    fn bind(
        &mut self,
        which: &'static str,
        address: SocketAddr,
        bind: impl FnOnce(SocketAddr) -> io::Result<TcpListener>,
    ) -> Result<TcpListener, Error> {
        if let Some(index) = self.inherited.iter().position(|listener| has_address(listener, address)) {
            let listener = self.inherited.swap_remove(index);
            if listener.local_addr().is_ok_and(|bound| bound != address) {
                tracing::warn!(%address, "the {which} listener keeps to IPv4 until the service is stopped and started");
            }
            return Ok(listener);
        }
        let listener = bind(address).map_err(|error| Error::Listener { which, address, error })?;
        if let Some(manager) = &self.manager
            && let Err(error) = manager.keep(&listener)
        {
            tracing::warn!(%error, "connections will be refused while the service restarts");
        }
        Ok(listener)
    }

    /// Binds the listener of the console. It is newer than the settings of many deployments, so another program at its address does
    /// not keep the server from starting.
    fn bind_console(&mut self, address: Option<SocketAddr>) -> Result<Option<TcpListener>, Error> {
        let Some(address) = address else { return Ok(None) };
        match self.bind("console", address, http::server::bind) {
            Err(error) => {
                tracing::warn!(%error, "there is no console; choose another port for console.address, or off");
                Ok(None)
            }
            Ok(listener) => Ok(Some(listener)),
        }
    }

    /// Closes the listeners of addresses that the settings no longer have. The service manager has them too.
    fn forget_others(self) {
        for listener in self.inherited {
            let address = listener.local_addr();
            tracing::info!(?address, "closing the listener of a previous setting");
            if let Some(manager) = &self.manager {
                // If this fails, clients of the old address wait instead of being refused.
                let _ = manager.forget(&listener);
            }
        }
    }
}
