//! The S3 API: routing, inputs of operations, and their replies.
//!
//! Start with `pipeline`: it processes each request, with one call for each stage. Invariants:
//! - Each request gets a status that matches its result. A mistake of the client is a 4xx; a feature that
//!   Holdall does not have is a 501.
//! - An object is stored only if its sender was authenticated and authorized, and the complete body matched
//!   its expected digests.
//! - Bucket and key are decoded once, in `route`. The same values are authorized, read and written.
//!
//! `server` builds the pipeline. This module does not depend on how objects are stored: it reads and writes them
//! through `ops`.

pub mod cors;
mod dialect;
pub mod dispatch;
pub mod error;
pub mod extract;
pub(in crate::api) mod if_range;
mod local_host;
mod misrouted;
pub mod pipeline;
mod plus_sign;
pub mod post_object;
pub mod reply;
pub mod route;
pub mod website;

use std::pin::Pin;
use std::sync::Arc;

use actix_web::App;
use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::body::BoxBody;
use actix_web::dev::ServiceFactory;
use actix_web::dev::ServiceRequest;
use actix_web::dev::ServiceResponse;
use actix_web::web;

use crate::http::server;
use pipeline::Pipeline;

/// Serves S3 on a listener.
///
/// # Errors
/// A thread cannot be started, or the listener is not usable.
pub fn start(pipeline: Arc<Pipeline>, listener: server::BoundListener) -> std::io::Result<server::Server> {
    listener.serve(move || app(Arc::clone(&pipeline)))
}

/// Builds the application of one worker. The pipeline serves every request.
pub fn app(
    pipeline: Arc<Pipeline>,
) -> App<
    impl ServiceFactory<
        ServiceRequest,
        Config = (),
        Response = ServiceResponse<BoxBody>,
        Error = actix_web::Error,
        InitError = (),
    >,
> {
    App::new().app_data(web::Data::from(pipeline)).default_service(web::to(serve))
}

/// Serves a request. The future is built in its place on the heap, because it is large, and actix would copy it there.
fn serve(
    request: HttpRequest,
    payload: web::Payload,
    pipeline: web::Data<Pipeline>,
) -> Pin<Box<dyn Future<Output = HttpResponse>>> {
    let served =
        Box::write(Box::new_uninit(), async move { pipeline.serve(request, payload.into_inner()).await });
    Box::into_pin(served)
}
