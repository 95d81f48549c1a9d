//! Protects the application from invalid and slow connections. This module is the layer between the socket
//! and the application.
//!
//! It contains the stream wrapper that sees every byte, the validation of request heads, the watchdog for
//! slow clients, and the wrapper around the application's service.
//!
//! Invariants:
//! - A request that can be read in more than one way (RFC 9112) gets a `400`, and no byte after it is parsed.
//! - A client cannot keep a connection open without making progress. TLS handshakes, heads, bodies, replies and pauses have
//!   timeouts, for each request of a connection and not only for the first.
//! - Every error reply is an S3 error document, including the errors that actix detects.
//! - A panic in a handler results in a `500` and is counted. The process and all other connections continue.
//!
//! A handler reads the request body from `web::Payload`. Its errors mean:
//! - `Io(TimedOut)`: the client was too slow (`RequestTimeout`).
//! - `Io(InvalidData)`: the chunked encoding is invalid (`BadRequest`).
//! - `Incomplete`: the connection ended within the body (`IncompleteBody`).
//!
//! Only `http::server` uses this module. It does not depend on buckets, keys or credentials.

mod batch;
mod body;
mod connection;
mod direct_body;
mod direct_reply;
mod drain;
mod framing;
mod head;
mod protocol_error;
mod service;
mod stream;
mod timeouts;

use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use actix_http::HttpService;
use actix_http::KeepAlive;
use actix_http::Request;
use actix_http::error::DispatchError;
use actix_rt::net::TcpStream;
use actix_service::ServiceFactory;
use actix_service::ServiceFactoryExt as _;
use actix_web::body::BoxBody;
use actix_web::dev::AppConfig;
use actix_web::dev::ServiceResponse;

use crate::http::head::UsesTls;
use crate::http::head::UsesTls13;
use crate::http::limits::Limits;
use crate::sys::metrics::Metrics;
use crate::tls::Acceptor;
use crate::tls::Socket;
use connection::Connection;
use service::Factory;
use stream::Stream;
use timeouts::ConnectionWatchdog;

pub use body::SocketBody;
pub use head::HEADERS_CAP;
pub(super) use service::AppHandle;

/// Size of the write buffer of a connection in bytes.
const WRITE_BUFFER_BYTES: usize = 128 << 10;

/// Creates the service of one worker, which processes its connections from `acceptor`.
pub(super) fn connections<A>(
    app: AppHandle<A>,
    acceptor: Acceptor,
    limits: Limits,
    metrics: Arc<Metrics>,
    stop: tokio::sync::watch::Receiver<bool>,
) -> impl ServiceFactory<TcpStream, Config = (), Response = (), Error = DispatchError, InitError = ()>
where
    A: ServiceFactory<
            Request,
            Config = AppConfig,
            Response = ServiceResponse<BoxBody>,
            Error = actix_web::Error,
        > + 'static,
    A::Future: 'static,
    A::InitError: std::fmt::Debug,
{
    let bounds =
        stream::Bounds { header_bytes_max: limits.header_bytes_max, headers_max: limits.headers_max };
    let watchdog = ConnectionWatchdog::new(timeouts::ClientTimeouts {
        head: limits.header_timeout,
        request: limits.keep_alive,
        body: limits.body_idle_timeout,
    });
    let factory = Factory::new(app, Arc::clone(&metrics));
    let http = HttpService::<Stream, _, body::GuardedReplyBody>::build()
        // The watchdog handles timeouts. actix would need a timer for each request.
        .keep_alive(KeepAlive::Os)
        .client_request_timeout(Duration::ZERO)
        .client_disconnect_timeout(drain::DRAIN)
        .h1_write_buffer_size(WRITE_BUFFER_BYTES)
        .expect(factory.expect())
        .on_connect_ext(|stream: &Stream, data| {
            data.insert(Rc::clone(stream.connection()));
            data.insert(Rc::clone(stream.peer()));
            if stream.socket_is(Socket::uses_tls) {
                data.insert(UsesTls);
            }
            if stream.socket_is(Socket::uses_tls_13) {
                data.insert(UsesTls13);
            }
        })
        .h1(factory);
    let is_watching = std::cell::Cell::new(false);
    actix_service::fn_service(move |socket: TcpStream| {
        if !is_watching.replace(true) {
            // The task ends with the runtime of the worker.
            drop(actix_rt::spawn(Rc::clone(&watchdog).run(stop.clone())));
        }
        let (acceptor, watchdog) = (acceptor.clone(), Rc::clone(&watchdog));
        let (metrics, stop) = (Arc::clone(&metrics), stop.clone());
        // Boxed, because the task of the connection would keep the 10 KiB of a TLS handshake until its end.
        Box::pin(async move {
            let accepted = accept(socket, &acceptor, (&watchdog, stop), bounds, &metrics).await;
            accepted.map_err(DispatchError::Io)
        })
    })
    .and_then(http)
}

async fn accept(
    socket: TcpStream,
    acceptor: &Acceptor,
    (watchdog, mut stop): (&ConnectionWatchdog, tokio::sync::watch::Receiver<bool>),
    bounds: stream::Bounds,
    metrics: &Arc<Metrics>,
) -> io::Result<(Stream, Option<SocketAddr>)> {
    // This fails only if the client has disconnected, and then the next read shows it.
    let _ = socket.set_nodelay(true);
    let peer = socket.peer_addr().ok();
    let socket = tokio::select! {
        biased;
        accepted = acceptor.accept(socket) => accepted?,
        // The client has sent no request yet, so a stop does not wait for it.
        _ = stop.wait_for(|is_stopping| *is_stopping) => return Err(io::ErrorKind::ConnectionAborted.into()),
    };
    let connection = Connection::new(Arc::clone(metrics));
    watchdog.add(Rc::clone(&connection));
    Ok((Stream::new(socket, connection, bounds), peer))
}
