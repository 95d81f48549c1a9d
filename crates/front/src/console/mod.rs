//! Listener of the console: a page for people, and the same API that other clients use.
//!
//! ```text
//!   GET /           the page
//!   /-/api/…        calls of the page that are neither S3 nor IAM (`calls`), and the admin API (`administration`)
//!   /-/s/TOKEN      a share link: the page for visitors, or the file itself (`share_download`)
//!   /-/zip/…        folders as ZIP archives (`zip`)
//!   /-/thumbnail    thumbnails (`thumbnails`)
//!   /-/earlier/     earlier versions of files (`earlier_versions`)
//!   /-/logo         the logo of the site (`site`)
//!   /-/…            files of the page (`files`)
//!   anything else   S3, IAM and STS (`pipeline`)
//! ```
//! The browser signs its requests like any other client. So the page needs no cookies and no CORS, and has no way to the data but
//! the one that policies control. No bucket can be called `-`.
//!
//! Invariants:
//! - Objects have the same origin as the page, so [`confine`] forbids the browser to run anything in them. Otherwise an uploaded HTML
//!   file could use the session of the person who opens it.
//! - The page only runs its own scripts: the security policy of the page names a new random value for each reply.

mod account;
mod administration;
mod calls;
mod earlier_versions;
mod file_calls;
mod files;
mod people;
mod sessions;
mod share_download;
mod share_links;
mod single_listener;
mod site;
mod thumbnails;
mod users;
mod zip;

use std::sync::Arc;

use actix_web::App;
use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::body::BoxBody;
use actix_web::dev;
use actix_web::dev::ServiceFactory;
use actix_web::dev::ServiceRequest;
use actix_web::dev::ServiceResponse;
use actix_web::http::header;
use actix_web::http::header::HeaderValue;
use actix_web::web;

use crate::api::s3::pipeline::Pipeline;
use crate::config;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::exchange;
use crate::http::exchange::FrontEnd;
use crate::http::reply::Reply;
use crate::http::server;
use crate::s3::error::Error;

pub use administration::AdminApi;
pub use administration::AdminReply;
pub use administration::AdminRequest;
pub use single_listener::SingleListener;
pub use site::PublicSite;

/// Security policy of everything that is not a file of the page.
const CONFINED: &str =
    "sandbox; default-src 'none'; img-src 'self' data:; media-src 'self'; style-src 'unsafe-inline'";

/// Path of a share link, before its token.
const LINK_PATH: &str = "/-/s/";

/// Path to which providers send the browser back. MinIO's console has the same, and no bucket can have this name.
const CALLBACK_PATH: &str = "/oauth_callback";

/// The console.
pub struct Console {
    pipeline: Arc<Pipeline>,
    admin: Option<Arc<dyn AdminApi>>,
    settings: config::Console,
    site: Option<PublicSite>,
}

/// Serves the console on a listener.
///
/// # Errors
/// A thread cannot be started, or the listener is not usable.
pub fn start(console: Arc<Console>, listener: server::BoundListener) -> std::io::Result<server::Server> {
    listener.serve(move || app(Arc::clone(&console)))
}

/// Builds the application of one worker.
pub fn app(
    console: Arc<Console>,
) -> App<
    impl ServiceFactory<
        ServiceRequest,
        Config = (),
        Response = ServiceResponse<BoxBody>,
        Error = actix_web::Error,
        InitError = (),
    >,
> {
    App::new().app_data(web::Data::from(console)).default_service(web::to(serve))
}

async fn serve(request: HttpRequest, payload: web::Payload, console: web::Data<Console>) -> HttpResponse {
    console.serve(request, payload.into_inner()).await
}

impl Console {
    /// Creates the console of the server with this pipeline.
    pub const fn new(pipeline: Arc<Pipeline>, settings: config::Console) -> Self {
        Self { pipeline, admin: None, settings, site: None }
    }

    /// Sets the admin API. Without it, the console has no administration.
    #[must_use]
    pub fn with_admin_api(self, admin: Arc<dyn AdminApi>) -> Self {
        Self { admin: Some(admin), ..self }
    }

    /// Sets name, logo and mail server of the site.
    #[must_use]
    #[doc(hidden)]
    pub fn with_site(self, site: PublicSite) -> Self {
        Self { site: Some(site), ..self }
    }

    fn site(&self) -> &PublicSite {
        static DEFAULT: std::sync::LazyLock<PublicSite> = std::sync::LazyLock::new(PublicSite::default);
        self.site.as_ref().unwrap_or(&DEFAULT)
    }

    /// Answers a request.
    pub async fn serve(&self, head: HttpRequest, payload: dev::Payload) -> HttpResponse {
        let path = head.uri().path();
        let is_read = matches!(head.method().as_str(), "GET" | "HEAD");
        let gateway = &self.pipeline.gateway;
        if let Some(name) = path.strip_prefix("/-/") {
            return match name.split_once('/') {
                Some(("api" | "earlier" | "s" | "zip", _)) => {
                    exchange::serve(gateway, self, &head, payload).await
                }
                _ if path == thumbnails::PATH => exchange::serve(gateway, self, &head, payload).await,
                _ if name == "logo" => self.site().logo(),
                _ => files::file(name, &head),
            };
        }
        if matches!(path, "/" | CALLBACK_PATH) && is_read && !is_signed(&head) {
            return files::page(gateway.entropy.as_ref());
        }
        let mut response = self.pipeline.serve(head, payload).await;
        confine(&mut response);
        response
    }
}

impl FrontEnd for Console {
    async fn handle(
        &self,
        request: &Request<'_>,
        body: &mut RequestBody,
        log: &mut RequestLog,
    ) -> Result<Reply, Error> {
        if let Some(token) = request.path.strip_prefix(LINK_PATH) {
            return share_download::answer(&self.pipeline, request, token, body, log).await;
        }
        match request.path.strip_prefix("/-/api/") {
            Some(name) => calls::serve(self, request, name, body, log).await,
            None if request.path == thumbnails::PATH => {
                Box::pin(thumbnails::answer(&self.pipeline.gateway, request, log)).await
            }
            None if request.path.starts_with(earlier_versions::PATH) => {
                Box::pin(earlier_versions::answer(&self.pipeline.gateway, request, log)).await
            }
            None => zip::answer(&self.pipeline.gateway, request, log).await,
        }
    }

    fn error_reply(&self, head: &HttpRequest, error: &Error, _: &RequestLog) -> Reply {
        match head.uri().path().starts_with(LINK_PATH) {
            true => share_download::error_reply(error),
            false => calls::error_reply(error),
        }
    }

    fn add_headers(&self, request: &Request<'_>, _: &RequestLog, reply: &mut Reply) {
        if request.path.starts_with(LINK_PATH) {
            reply.set("content-security-policy", CONFINED);
            reply.set("x-content-type-options", "nosniff");
            reply.set("referrer-policy", "no-referrer");
        }
    }
}

/// Returns whether a request has a signature. Without one, `GET /` is the page and not the list of buckets.
fn is_signed(head: &HttpRequest) -> bool {
    let query = head.uri().query().unwrap_or_default();
    head.headers().contains_key(header::AUTHORIZATION) || query.contains("Signature=")
}

/// Forbids the browser to run scripts of an object, and to guess that it has some.
fn confine(response: &mut HttpResponse) {
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(CONFINED));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
}
