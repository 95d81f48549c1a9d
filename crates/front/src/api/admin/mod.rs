//! The second HTTP listener: health checks, metrics, and the admin API for operators.
//!
//! Invariants: health, metrics and the description of the API need no credentials, so they change nothing and
//! show nothing about the stored data. Every other endpoint is for the root user, who signs the request and
//! the hash of its body ([`AdminAuthenticator`]). The listener has its own thread, so it replies while the S3
//! listener is busy or stops. By default it listens on the loopback address. `docs/openapi.json` describes
//! every endpoint, and a test compares the two.
//!
//! The console has the same endpoints for callers whose policies allow it ([`answer`], `authorization`).
//!
//! `server` starts the listener, defines when the server is ready, and implements [`AdminBackend`]. `cli` is
//! a client of the API and reads its documents ([`wire`]). This module does not know how objects are stored.

mod authenticator;
mod authorization;
mod body;
mod buckets;
pub mod components;
pub mod compression;
mod control;
mod endpoints;
pub mod engines;
mod error;
mod event_targets;
mod handler;
mod health;
mod health_job;
pub mod identity;
pub mod import;
pub mod labels;
pub mod logs;
mod mail;
mod process;
pub mod protection;
pub mod recovery;
pub mod refused_events;
mod remote_targets;
mod replication;
mod replication_control;
pub mod replication_report;
mod routes;
mod server_control;
mod settings;
mod status;
pub mod trace;
pub mod wire;

use std::io;
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::Weak;
use std::thread::JoinHandle;
use std::time::Duration;

use actix_http::HttpService;
use actix_http::error::DispatchError;
use actix_service::IntoServiceFactory as _;
use actix_service::ServiceFactoryExt as _;
use actix_service::fn_service;
use actix_service::map_config;
use actix_web::App;
use actix_web::dev::AppConfig;
use actix_web::dev::ServerHandle;
use actix_web::web;
use tokio::net::TcpStream;
use tokio::sync::oneshot;

use crate::api::s3::pipeline::Pipeline;
use crate::store::Store;
use crate::sys::metrics::Metrics;
use crate::tls::Acceptor;
use crate::tls::ListenerTls;
use crate::tls::Socket;

use components::HealthRegistry;
use handler::Changes;

pub use authenticator::AdminAuthenticator;
pub use control::AdminBackend;
pub use control::BackendFuture;
pub use control::MembershipChange;
pub use control::ReplicationCommand;
pub use error::AdminError;
pub use error::AdminErrorKind;
pub use health_job::HealthJob;
pub use routes::ConsoleRequest;
pub use routes::answer;

pub(crate) use process::metrics_text;
pub use remote_targets::ServerTargets;
pub use replication_control::ReplicationControl;
pub use server_control::RootKey;
pub use server_control::ServerControl;
pub use settings::ShownSettings;

/// Maximum number of connections. A few metric scrapers and health probes need no more.
const CONNECTIONS_MAX: usize = 64;

/// Maximum time for a TLS handshake, and for the head of a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Readiness check: an error contains the reason why the server cannot serve requests. It must not block.
pub type ReadinessCheck = Box<dyn Fn() -> Result<(), String> + Send + Sync>;

/// State that all requests of the listener and of the console share.
pub struct AdminState {
    metrics: Arc<Metrics>,
    ready: ReadinessCheck,
    authenticator: AdminAuthenticator,
    backend: Arc<dyn AdminBackend>,
    changes: Changes,
    registry: HealthRegistry,
    /// Its gateway counts wrong credentials. A weak reference, because the listener ends after the store is closed.
    pipeline: Weak<Pipeline>,
    /// It knows the shared engines, and is weak for the same reason.
    store: Weak<Store>,
    /// Checks for reads alone and for writes. Without them, `ready` decides.
    ready_for: Option<[ReadinessCheck; 2]>,
    /// Problems that the start has found. They last until a restart.
    start_problems: Vec<String>,
    settings: ShownSettings,
}

impl AdminState {
    /// Creates the state: metrics, readiness check, the authenticator of the admin API, and the server behind
    /// it.
    pub fn new(
        metrics: Arc<Metrics>,
        ready: ReadinessCheck,
        authenticator: AdminAuthenticator,
        backend: Arc<dyn AdminBackend>,
    ) -> Self {
        let (pipeline, store) = (Weak::new(), Weak::new());
        Self {
            metrics,
            ready,
            authenticator,
            backend,
            changes: Changes::default(),
            registry: HealthRegistry::default(),
            pipeline,
            store,
            ready_for: None,
            start_problems: Vec::new(),
            settings: ShownSettings::default(),
        }
    }

    /// Shows the shared engines of this store, and its readiness for reads and for writes.
    #[doc(hidden)]
    pub fn with_store(self, store: &Arc<Store>, ready_for: [ReadinessCheck; 2]) -> Self {
        Self { store: Arc::downgrade(store), ready_for: Some(ready_for), ..self }
    }

    /// Shows the settings in force, and makes the status name the problems that the start has found.
    #[doc(hidden)]
    pub fn with_settings(self, settings: &ShownSettings, start_problems: Vec<String>) -> Self {
        Self { settings: settings.clone(), start_problems, ..self }
    }

    /// Lets the gateway of this pipeline count and audit wrong credentials. Its rate limits do not apply here,
    /// because the operator must reach a server that is overloaded.
    #[doc(hidden)]
    pub fn with_pipeline(self, pipeline: &Arc<Pipeline>) -> Self {
        Self { pipeline: Arc::downgrade(pipeline), ..self }
    }
}

/// A running admin listener.
pub struct Admin {
    handle: ServerHandle,
    thread: JoinHandle<io::Result<()>>,
}

/// Starts a thread that serves the connections of `listener`, with TLS if it is given.
///
/// # Errors
/// The thread cannot be started, or the listener cannot be used.
pub fn start(
    listener: TcpListener,
    tls: Option<Arc<ListenerTls>>,
    state: Arc<AdminState>,
) -> io::Result<Admin> {
    let state = web::Data::from(state);
    let (started, handle) = oneshot::channel();
    let thread = std::thread::Builder::new().name("admin".to_owned()).spawn(move || {
        actix_rt::System::new().block_on(async move {
            let acceptor = Acceptor::admin(tls, REQUEST_TIMEOUT);
            let service = move || {
                let app = App::new().app_data(state.clone()).configure(routes::configure);
                let http = HttpService::<Socket, _, _>::build()
                    .client_request_timeout(REQUEST_TIMEOUT)
                    .client_disconnect_timeout(Duration::from_secs(1))
                    .keep_alive(Duration::from_secs(15))
                    .h1(map_config(app.into_factory(), |()| AppConfig::default()));
                let acceptor = acceptor.clone();
                let accept = move |stream: TcpStream| {
                    let acceptor = acceptor.clone();
                    async move {
                        let peer = stream.peer_addr().ok();
                        acceptor.accept(stream).await.map(|socket| (socket, peer)).map_err(DispatchError::Io)
                    }
                };
                fn_service(accept).and_then(http)
            };
            let server = actix_web::dev::Server::build()
                .workers(1)
                .max_concurrent_connections(CONNECTIONS_MAX)
                .shutdown_timeout(1)
                .disable_signals()
                .listen("admin", listener, service)?
                .run();
            crate::http::server::run(server, started).await
        })
    })?;
    match handle.blocking_recv() {
        Ok(handle) => Ok(Admin { handle, thread }),
        Err(_) => Err(join(thread)
            .err()
            .unwrap_or_else(|| io::Error::other("the admin listener stopped during startup"))),
    }
}

impl Admin {
    /// Finishes the running requests, then stops the listener.
    ///
    /// # Errors
    /// The listener had failed before.
    pub async fn stop(self) -> io::Result<()> {
        self.handle.stop(true).await;
        join(self.thread)
    }
}

fn join(thread: JoinHandle<io::Result<()>>) -> io::Result<()> {
    thread.join().unwrap_or_else(|_| Err(io::Error::other("the thread of the admin listener panicked")))
}

#[cfg(test)]
mod tests;
