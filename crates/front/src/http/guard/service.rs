//! Wraps the application's service: tracks the phases of a request, sends `100 Continue`, and handles unread
//! bodies and panics.
//!
//! `100 Continue` (RFC 9110 section 10.1.1) is sent when the handler first waits for the body, so after it
//! has checked the head. actix calls its expect service *before* the main service, and sends `100 Continue`
//! if that returns a request. So the expect service here runs the handler. If the handler replies without
//! reading the body, this is the final reply. If it waits for the body, the started handler is put into the
//! request that actix passes on, and the main service continues it.
//!
//! A request without a body gets `100 Continue` at once. If the final reply comes first, boto3 cannot read the next reply
//! on the connection.

use std::cell::OnceCell;
use std::future::Future;
use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use actix_http::ConnectionType;
use actix_http::HttpMessage as _;
use actix_http::Request;
use actix_http::Response;
use actix_service::Service;
use actix_service::ServiceFactory;
use actix_web::body::BoxBody;
use actix_web::dev::AppConfig;
use actix_web::dev::Payload;
use actix_web::dev::ServiceResponse;
use actix_web::http::Method;
use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;
use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;

use super::batch::YieldPoint;
use super::body;
use super::body::GuardedReplyBody;
use super::body::GuardedRequestBody;
use super::body::Source;
use super::connection::Connection;
use super::protocol_error::ProtocolError;
use crate::s3::error_code::ErrorCode;
use crate::sys::metrics::Metrics;

type Reply = Result<Response<GuardedReplyBody>, Response<BoxBody>>;

/// A part of the application with a shutdown guard. The part is dropped first, so when all guards are
/// dropped, no thread holds any part of the application.
#[derive(Clone)]
pub(in crate::http) struct AppHandle<T> {
    value: T,
    guard: ShutdownGuard,
}

/// Shutdown guard: a sender whose channel closes when the last clone is dropped.
pub(in crate::http) type ShutdownGuard = tokio::sync::mpsc::Sender<std::convert::Infallible>;

impl<T> AppHandle<T> {
    pub(in crate::http) const fn new(value: T, guard: ShutdownGuard) -> Self {
        Self { value, guard }
    }

    pub(in crate::http) const fn get(&self) -> &T {
        &self.value
    }

    /// Wraps another part of the application with the same guard.
    pub(in crate::http) fn with<U>(&self, value: U) -> AppHandle<U> {
        AppHandle { value, guard: self.guard.clone() }
    }
}

/// Handler that was started by the expect service.
struct StartedHandler(LocalBoxFuture<'static, Reply>);

/// Creates the services of one worker. Both services share one application.
pub(super) struct Factory<A: ServiceFactory<Request>> {
    app: AppHandle<A>,
    service: Rc<OnceCell<Rc<AppHandle<A::Service>>>>,
    metrics: Arc<Metrics>,
}

impl<A> Factory<A>
where
    A: ServiceFactory<
            Request,
            Config = AppConfig,
            Response = ServiceResponse<BoxBody>,
            Error = actix_web::Error,
        > + 'static,
{
    pub(super) fn new(app: AppHandle<A>, metrics: Arc<Metrics>) -> Self {
        Self { app, service: Rc::new(OnceCell::new()), metrics }
    }

    /// Creates the service that actix calls for `Expect` headers.
    pub(super) fn expect(&self) -> Expect<A::Service> {
        Expect { service: Rc::clone(&self.service), metrics: Arc::clone(&self.metrics) }
    }
}

impl<A> ServiceFactory<Request> for Factory<A>
where
    A: ServiceFactory<
            Request,
            Config = AppConfig,
            Response = ServiceResponse<BoxBody>,
            Error = actix_web::Error,
        > + 'static,
    A::Future: 'static,
{
    type Response = Response<GuardedReplyBody>;
    type Error = Response<BoxBody>;
    type Config = ();
    type Service = Guarded<A::Service>;
    type InitError = A::InitError;
    type Future = LocalBoxFuture<'static, Result<Self::Service, Self::InitError>>;

    fn new_service(&self, (): ()) -> Self::Future {
        let app = self.app.get().new_service(AppConfig::default());
        let handle = self.app.with(());
        let slot = Rc::clone(&self.service);
        let metrics = Arc::clone(&self.metrics);
        Box::pin(async move {
            let service = Rc::new(handle.with(app.await?));
            Ok(Guarded { service: Rc::clone(slot.get_or_init(|| service)), metrics })
        })
    }
}

/// Main service.
pub(super) struct Guarded<S> {
    service: Rc<AppHandle<S>>,
    metrics: Arc<Metrics>,
}

impl<S> Service<Request> for Guarded<S>
where
    S: Service<Request, Response = ServiceResponse<BoxBody>, Error = actix_web::Error> + 'static,
{
    type Response = Response<GuardedReplyBody>;
    type Error = Response<BoxBody>;
    type Future = LocalBoxFuture<'static, Reply>;

    actix_service::always_ready!();

    fn call(&self, request: Request) -> Self::Future {
        if let Some(connection) = request.conn_data::<Rc<Connection>>() {
            let connection = Rc::clone(connection);
            return start_handler(Rc::clone(&self.service), request, connection, Arc::clone(&self.metrics)).0;
        }
        // Only requests that `Expect` created have no connection.
        let started = request.extensions_mut().remove::<StartedHandler>();
        match started {
            Some(StartedHandler(handler)) => handler,
            None => Box::pin(async { Err(ProtocolError::new(ErrorCode::InternalError).response()) }),
        }
    }
}

/// Service for requests that expect `100 Continue`.
pub(super) struct Expect<S> {
    service: Rc<OnceCell<Rc<AppHandle<S>>>>,
    metrics: Arc<Metrics>,
}

impl<S> ServiceFactory<Request> for Expect<S>
where
    S: Service<Request, Response = ServiceResponse<BoxBody>, Error = actix_web::Error> + 'static,
{
    type Response = Request;
    type Error = Response<BoxBody>;
    type Config = ();
    type Service = Self;
    type InitError = ();
    type Future = std::future::Ready<Result<Self, ()>>;

    fn new_service(&self, (): ()) -> Self::Future {
        std::future::ready(Ok(Self { service: Rc::clone(&self.service), metrics: Arc::clone(&self.metrics) }))
    }
}

impl<S> Service<Request> for Expect<S>
where
    S: Service<Request, Response = ServiceResponse<BoxBody>, Error = actix_web::Error> + 'static,
{
    type Response = Request;
    type Error = Response<BoxBody>;
    type Future = ExpectFuture;

    actix_service::always_ready!();

    fn call(&self, request: Request) -> Self::Future {
        let connection = request.conn_data::<Rc<Connection>>().map(Rc::clone);
        let (Some(connection), Some(service)) = (connection, self.service.get()) else {
            return ExpectFuture { handler: None, request_body: None };
        };
        let (handler, request_body) =
            start_handler(Rc::clone(service), request, connection, Arc::clone(&self.metrics));
        ExpectFuture { handler: Some(handler), request_body }
    }
}

/// Runs a handler until it replies or waits for the body.
pub(super) struct ExpectFuture {
    handler: Option<LocalBoxFuture<'static, Reply>>,
    request_body: Option<Rc<GuardedRequestBody>>,
}

impl Future for ExpectFuture {
    type Output = Result<Request, Response<BoxBody>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Some(mut handler) = self.handler.take() else {
            return Poll::Ready(Err(ProtocolError::new(ErrorCode::InternalError).response()));
        };
        if let Some(request_body) = self.request_body.clone() {
            match handler.as_mut().poll(cx) {
                Poll::Ready(Ok(reply)) => return Poll::Ready(Err(reply.map_into_boxed_body())),
                Poll::Ready(Err(reply)) => return Poll::Ready(Err(reply)),
                Poll::Pending if request_body.needs_continue() => {}
                Poll::Pending => {
                    self.handler = Some(handler);
                    return Poll::Pending;
                }
            }
        }
        let request = Request::new();
        request.extensions_mut().insert(StartedHandler(handler));
        Poll::Ready(Ok(request))
    }
}

/// Starts the handler of a request. Returns its future and the request body.
fn start_handler<S>(
    service: Rc<AppHandle<S>>,
    mut request: Request,
    connection: Rc<Connection>,
    metrics: Arc<Metrics>,
) -> (LocalBoxFuture<'static, Reply>, Option<Rc<GuardedRequestBody>>)
where
    S: Service<Request, Response = ServiceResponse<BoxBody>, Error = actix_web::Error> + 'static,
{
    for (name, value) in connection.start_handler() {
        if let (Ok(name), Ok(value)) = (HeaderName::from_bytes(&name), HeaderValue::from_bytes(&value)) {
            request.headers_mut().append(name, value);
        }
    }
    let is_head = request.method() == Method::HEAD;
    // A connection with `Connection: upgrade` and no supported protocol is closed after the reply. actix
    // would not send `Connection: close`.
    let is_upgrade = request.head().connection_type() == ConnectionType::Upgrade;
    let expects_continue = request.head().expect();
    let source = match (connection.take_body(), request.take_payload()) {
        (Some(body), _) => Some(Source::Socket(body)),
        (None, Payload::None) => None,
        (None, payload) => Some(Source::Actix(payload)),
    };
    let request_body =
        source.map(|source| GuardedRequestBody::new(source, Rc::clone(&connection), expects_continue));
    if let Some(request_body) = &request_body {
        *request.payload() = request_body.reader();
        if let Some(reader) = request_body.socket_reader() {
            request.extensions_mut().insert(reader);
        }
    }
    let kept_body = request_body.clone();
    let handler = async move {
        YieldPoint::default().pass().await;
        let mut response = catch_panic(async move { service.get().call(request).await }, &metrics).await;
        let is_finished = match &request_body {
            Some(request_body) => request_body.finish().await,
            None => true,
        };
        let head = response.head_mut();
        if !is_finished || is_upgrade || connection.is_stopping() || connection.body_abort().is_some() {
            head.set_connection_type(ConnectionType::Close);
            connection.close_after_reply();
        }
        Ok(response.map_body(|head, body| {
            GuardedReplyBody::new(head, body, is_head, connection, request_body, metrics)
        }))
    };
    (Box::pin(handler), kept_body)
}

/// Runs a handler. A panic is counted and results in an `InternalError`.
async fn catch_panic<F>(handler: F, metrics: &Metrics) -> Response<BoxBody>
where
    F: Future<Output = Result<ServiceResponse<BoxBody>, actix_web::Error>>,
{
    match AssertUnwindSafe(handler).catch_unwind().await {
        Ok(Ok(response)) => response.into(),
        Ok(Err(error)) => error.into(),
        Err(panic) => {
            body::report_panic(&*panic, metrics);
            ProtocolError::new(ErrorCode::InternalError).response()
        }
    }
}
