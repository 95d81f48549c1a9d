//! Starts the public listeners: S3, websites, the console and WebDAV.

use std::net::SocketAddr;
use std::net::TcpListener;
use std::sync::Arc;

use super::Error;
use super::listeners::local_address;
use holdall_core::config::Config;
use holdall_core::tls::Acceptor;
use holdall_core::tls::ListenerTls;
use holdall_front::api;
use holdall_front::api::s3::pipeline::Pipeline;
use holdall_front::api::s3::website::Websites;
use holdall_front::api::webdav::PublicAddresses;
use holdall_front::api::webdav::WebDav;
use holdall_front::console;
use holdall_front::console::AdminApi;
use holdall_front::console::Console;
use holdall_front::console::PublicSite;
use holdall_front::console::SingleListener;
use holdall_front::http;
use holdall_front::http::server::BoundListener;
use holdall_front::http::server::Server;
use holdall_store::store::Machine;

/// The bound listeners with their checked settings.
pub(super) struct PageListeners {
    websites: Option<TcpListener>,
    console: Option<TcpListener>,
    webdav: Option<TcpListener>,
    pub(super) webdav_address: Option<SocketAddr>,
    site: PublicSite,
    addresses: PublicAddresses,
    fingerprint: String,
    cors_origins: Vec<String>,
}

impl PageListeners {
    /// Checks the settings of the site, and reads its logo.
    pub(super) fn new(
        [websites, console, webdav]: [Option<TcpListener>; 3],
        config: &Config,
    ) -> Result<Self, Error> {
        let mut site =
            config.site.checked().map_err(str::to_owned).and_then(PublicSite::load).map_err(Error::Other)?;
        let public = config.public_webdav().map(|url| url.text.clone());
        let (own, console_url) = (config.webdav.url.clone().or(public), config.site.console_url());
        let address = |listener: &Option<TcpListener>| listener.as_ref().map(local_address).transpose();
        let (webdav_address, console_port) =
            (address(&webdav)?, address(&console)?.map(|address| address.port()));
        let served_at = webdav_address.or(config.public_webdav().map(|_| config.listen.address));
        site.webdav = served_at.map(|address| (own.clone(), address.port()));
        let addresses = PublicAddresses { own, console: console_url, console_port };
        let (fingerprint, cors_origins) =
            (config.webdav.fingerprint.clone(), config.webdav.cors_origins.clone());
        Ok(Self { websites, console, webdav, webdav_address, site, addresses, fingerprint, cors_origins })
    }

    /// Starts the listeners, and returns them with their names.
    pub(super) fn start(
        self,
        config: &Config,
        s3: TcpListener,
        (pipeline, admin): (&Arc<Pipeline>, Arc<dyn AdminApi>),
        machine: &Machine,
        tls: Option<&Arc<ListenerTls>>,
    ) -> Result<Vec<(&'static str, Server)>, Error> {
        let (limits, mut started) = (http::limits::Limits::new(&config.listen, &config.limits), Vec::new());
        let mut start = |which, socket, serve: &dyn Fn(BoundListener) -> std::io::Result<Server>| {
            let Some(socket) = socket else { return Ok(()) };
            let (address, acceptor) =
                (local_address(&socket)?, Acceptor::public(tls.cloned(), limits.header_timeout));
            let server = serve(BoundListener {
                socket,
                acceptor,
                limits: limits.clone(),
                metrics: Arc::clone(&machine.metrics),
            });
            started.push((which, server.map_err(|error| Error::Listener { which, address, error })?));
            Ok::<_, Error>(())
        };
        let websites = Arc::new(Websites::new(Arc::clone(pipeline), &config.website.domains));
        start("website", self.websites, &|listener| {
            api::s3::website::start(Arc::clone(&websites), listener)
        })?;
        let console = Console::new(Arc::clone(pipeline), config.console.clone());
        let console = Arc::new(console.with_site(self.site).with_admin_api(admin));
        start("console", self.console, &|listener| console::start(Arc::clone(&console), listener))?;
        let webdav = Arc::new(WebDav {
            pipeline: Arc::clone(pipeline),
            addresses: self.addresses,
            fingerprint: self.fingerprint,
            cors_origins: self.cors_origins,
        });
        start("WebDAV", self.webdav, &|listener| api::webdav::start(Arc::clone(&webdav), listener))?;
        start("S3", Some(s3), &|listener| match &config.site.public_url {
            Some(url) => {
                let webdav = config.public_webdav().map(|_| Arc::clone(&webdav));
                SingleListener { host: url.host.clone(), console: Arc::clone(&console), webdav }
                    .start(listener)
            }
            None => api::s3::start(Arc::clone(pipeline), listener),
        })?;
        Ok(started)
    }
}
