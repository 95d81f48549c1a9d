//! Serves a whole site on the S3 listener, for `listen.public_url`.
//!
//! | host | request | served by |
//! |---|---|---|
//! | that of the site | for a path of WebDAV, without a signature of S3 | WebDAV |
//! | that of the site | any other | the console, which includes S3 |
//! | any other | any | S3 |
//!
//! Invariant: no object runs in the origin of the console. The console and WebDAV put each one into a sandbox, and a browser
//! cannot reach plain S3 in that origin, because it does not choose the header `Host`.

use std::sync::Arc;

use actix_web::App;
use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::dev;
use actix_web::http::header;
use actix_web::web;

use super::Console;
use crate::api::webdav::WebDav;
use crate::http::server;
use crate::s3::host::name_of_host;

/// First segments of the paths of WebDAV and sync clients. Buckets can have these names too.
const WEBDAV_SEGMENTS: [&str; 5] = ["dav", "remote.php", "ocs", "status.php", "index.php"];

/// The applications that share the listener.
pub struct SingleListener {
    /// Host name of the site, in lower case.
    pub host: String,
    pub console: Arc<Console>,
    pub webdav: Option<Arc<WebDav>>,
}

impl SingleListener {
    /// Serves the site on a listener.
    ///
    /// # Errors
    /// A thread cannot be started, or the listener is not usable.
    pub fn start(self, listener: server::BoundListener) -> std::io::Result<server::Server> {
        let site = web::Data::new(self);
        listener.serve(move || App::new().app_data(site.clone()).default_service(web::to(serve)))
    }
}

async fn serve(head: HttpRequest, payload: web::Payload, site: web::Data<SingleListener>) -> HttpResponse {
    let payload = payload.into_inner();
    match &site.webdav {
        _ if !names_host(&head, header::HOST, &site.host) => Box::pin(serve_s3(&site, head, payload)).await,
        Some(webdav) if is_for_webdav(&head) => Box::pin(serve_webdav(webdav, head, payload)).await,
        _ => Box::pin(site.console.serve(head, payload)).await,
    }
}

/// Answers a request of WebDAV, and asks no browser for a password. It would send that with the requests of the console too.
async fn serve_webdav(webdav: &WebDav, head: HttpRequest, payload: dev::Payload) -> HttpResponse {
    // Browsers send the first header only to secure origins, and the second with each navigation.
    let is_browser =
        ["sec-fetch-site", "upgrade-insecure-requests"].iter().any(|name| head.headers().contains_key(*name));
    let mut response = webdav.serve(head, payload).await;
    if is_browser {
        response.headers_mut().remove(header::WWW_AUTHENTICATE);
    }
    response
}

/// Answers a request for another host. A proxy that replaces `Host` can still have it in the origin of the console.
async fn serve_s3(site: &SingleListener, head: HttpRequest, payload: dev::Payload) -> HttpResponse {
    let may_be_of_site = names_host(&head, header::X_FORWARDED_HOST, &site.host);
    let mut response = site.console.pipeline.serve(head, payload).await;
    if may_be_of_site {
        super::confine(&mut response);
    }
    response
}

fn names_host(head: &HttpRequest, name: header::HeaderName, host: &str) -> bool {
    let values = head.headers().get_all(name);
    let mut names = values.filter_map(|value| value.to_str().ok()).flat_map(|list| list.split(','));
    names.any(|name| name_of_host(name.trim()) == host)
}

fn is_for_webdav(head: &HttpRequest) -> bool {
    let authorization = head.headers().get(header::AUTHORIZATION);
    let is_signed = authorization.is_some_and(|value| value.as_bytes().starts_with(b"AWS"))
        || head.query_string().contains("Signature=");
    match head.uri().path().split('/').find(|segment| !segment.is_empty()) {
        _ if is_signed => false,
        Some(first) => WEBDAV_SEGMENTS.contains(&first),
        // Windows looks at the top before it connects.
        None => {
            matches!(head.method().as_str(), "PROPFIND" | "OPTIONS")
                && !head.headers().contains_key(header::ORIGIN)
        }
    }
}
