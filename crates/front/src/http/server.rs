//! Starts and stops the S3 listener.

use std::io;
use std::net::Ipv4Addr;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use actix_http::Request;
use actix_service::IntoServiceFactory;
use actix_service::ServiceFactory;
use actix_web::body::BoxBody;
use actix_web::dev::AppConfig;
use actix_web::dev::ServerHandle;
use actix_web::dev::ServiceResponse;
use futures_util::FutureExt as _;
use tokio::sync::mpsc;
use tokio::sync::oneshot;
use tokio::sync::watch;

use crate::http::guard;
use crate::http::guard::AppHandle;
use crate::http::limits::Limits;
use crate::sys::metrics::Metrics;
use crate::sys::peer;
use crate::sys::timer;
use crate::tls::Acceptor;

/// Connections that wait in the kernel until a worker accepts them. The kernel's `net.core.somaxconn` lowers it.
const BACKLOG: i32 = 65_535;

/// Maximum time for worker threads to end after their last request.
const WORKER_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// Running listener. Dropping it without [`Self::stop`] does not stop it.
pub struct Server {
    address: SocketAddr,
    handle: ServerHandle,
    stop: watch::Sender<bool>,
    thread: JoinHandle<io::Result<()>>,
}

/// Binds a listener to `address`. With port 0, the kernel chooses the port. `[::]` means IPv4 and IPv6, or IPv4 alone if the kernel
/// has no IPv6.
///
/// # Errors
/// The address cannot be bound.
pub fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    use socket2::Domain;
    use socket2::Socket;
    use socket2::Type;

    let is_dual_stack = address.is_ipv6() && address.ip().is_unspecified();
    let socket = match Socket::new(Domain::for_address(address), Type::STREAM, None) {
        Err(_) if is_dual_stack => return bind(SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port()))),
        socket => socket?,
    };
    if is_dual_stack {
        socket.set_only_v6(false)?;
    }
    // A restarted server can bind its port again while old connections are still in TIME_WAIT.
    socket.set_reuse_address(true)?;
    // Connections inherit this. Without it, a request counts as sent when it is read.
    let _ = peer::record_receive_times(&socket);
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

/// A bound socket, with all that a front end needs to serve it.
pub struct BoundListener {
    pub socket: TcpListener,
    pub acceptor: Acceptor,
    pub limits: Limits,
    pub metrics: Arc<Metrics>,
}

impl BoundListener {
    /// Calls [`serve`]. Only this crate can, so the code of a connection is compiled here and not in the program.
    pub(crate) fn serve<F, I, A>(self, app: F) -> io::Result<Server>
    where
        F: Fn() -> I + Send + Clone + 'static,
        I: IntoServiceFactory<A, Request>,
        A: ServiceFactory<
                Request,
                Config = AppConfig,
                Response = ServiceResponse<BoxBody>,
                Error = actix_web::Error,
            > + 'static,
        A::Future: 'static,
        A::InitError: std::fmt::Debug,
    {
        serve((self.socket, self.acceptor), self.limits, self.metrics, app)
    }
}

/// Serves the connections of `listener`, which `acceptor` accepts. `app` creates one application for each worker. The application must
/// box its reply bodies, read request bodies from `web::Payload`, and set no connection limits of its own.
///
/// # Errors
/// The thread cannot be started, or the listener is not usable.
pub fn serve<F, I, A>(
    (listener, acceptor): (TcpListener, Acceptor),
    limits: Limits,
    metrics: Arc<Metrics>,
    app: F,
) -> io::Result<Server>
where
    F: Fn() -> I + Send + Clone + 'static,
    I: IntoServiceFactory<A, Request>,
    A: ServiceFactory<
            Request,
            Config = AppConfig,
            Response = ServiceResponse<BoxBody>,
            Error = actix_web::Error,
        > + 'static,
    A::Future: 'static,
    A::InitError: std::fmt::Debug,
{
    let address = listener.local_addr()?;
    let (stop, stopped) = watch::channel(false);
    let (started, ready) = oneshot::channel();
    let (shutdown_guard, mut guards_dropped) = mpsc::channel(1);
    let app = AppHandle::new(app, shutdown_guard);
    let thread = std::thread::Builder::new().name("http".to_owned()).spawn(move || {
        actix_rt::System::new().block_on(async move {
            let workers = limits.workers.max(1);
            let server = actix_web::dev::Server::build()
                .workers(workers)
                .max_concurrent_connections(limits.connections_max.div_ceil(workers))
                .shutdown_timeout(limits.shutdown_grace.as_secs())
                .disable_signals()
                .listen("s3", listener, move || {
                    let service = app.with(app.get()().into_factory());
                    let metrics = Arc::clone(&metrics);
                    guard::connections(service, acceptor.clone(), limits.clone(), metrics, stopped.clone())
                })?
                .run();
            let result = run(server, started).await;
            // The workers have sent their last replies and are ending. Their parts of the application must be
            // dropped before this returns, because the store is closed next.
            let _ = timer::timeout(WORKER_SHUTDOWN_TIMEOUT, guards_dropped.recv()).await;
            result
        })
    })?;
    let Ok(handle) = ready.blocking_recv() else {
        let result =
            thread.join().unwrap_or_else(|_| Err(io::Error::other("the listener's thread panicked")));
        return Err(result
            .err()
            .unwrap_or_else(|| io::Error::other("the listener stopped right after its start")));
    };
    Ok(Server { address, handle, stop, thread })
}

/// Runs a server until it is stopped. `started` gets its handle when all workers exist, and is dropped if one cannot start.
pub async fn run(
    mut server: actix_web::dev::Server,
    started: oneshot::Sender<ServerHandle>,
) -> io::Result<()> {
    // actix starts the workers in the first poll.
    if let Some(result) = (&mut server).now_or_never() {
        return result;
    }
    // The send fails only if the caller no longer waits for the handle.
    let _ = started.send(server.handle());
    server.await
}

impl Server {
    /// Returns the address of the listener.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Stops accepting connections, closes idle ones, waits for running requests within the shutdown grace,
    /// then returns.
    ///
    /// # Errors
    /// The listener failed before it was stopped.
    pub async fn stop(self) -> io::Result<()> {
        // The send fails only if all workers have ended already.
        let _ = self.stop.send(true);
        self.handle.stop(true).await;
        self.thread.join().unwrap_or_else(|_| Err(io::Error::other("the listener's thread panicked")))
    }
}
