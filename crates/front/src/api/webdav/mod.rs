//! WebDAV, classes 1 and 2 (RFC 4918), and what the sync clients of Nextcloud and ownCloud need beside it.
//!
//! ```text
//!   /dav/…                              the drive of the caller
//!   /remote.php/dav/files/USER/…        the same for sync clients, also at /remote.php/webdav/
//!   /remote.php/dav/uploads/USER/…      their uploads in chunks
//!   /remote.php/dav                     the search of their galleries (`search`)
//!   /status.php, /ocs/…, /index.php/…   their facts about the server, and their sign-in (`sync_clients`)
//!   /index.php/core/preview             their thumbnails (`previews`)
//! ```
//!
//! Invariants:
//! - No byte of a body is read before the sender is authenticated.
//! - A browser runs nothing that it gets from here, so the console can have the same origin.
//!
//! `server` starts the listener. This module reaches files only through `ops::files`.

mod chunks;
mod conditions;
mod content;
mod cors;
mod find;
#[cfg(feature = "testing")]
pub mod fuzzing;
mod lock;
mod patch;
mod previews;
mod route;
mod search;
mod sync_clients;

use std::sync::Arc;

use actix_web::App;
use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::body::BoxBody;
use actix_web::dev;
use actix_web::dev::ServiceFactory;
use actix_web::dev::ServiceRequest;
use actix_web::dev::ServiceResponse;
use actix_web::http::StatusCode;
use actix_web::web;

use crate::api::s3::pipeline::Pipeline;
use crate::auth::PayloadVerification;
use crate::gateway::Admitted;
use crate::gateway::Entrance;
use crate::gateway::proof::BasicCredentials;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::exchange;
use crate::http::exchange::FrontEnd;
use crate::http::reply::Reply;
use crate::http::server;
use crate::ops::Error;
use crate::ops::files::drive::CONDITION;
use crate::ops::files::drive::Drive;
use crate::ops::files::drive::DriveLocation;
use crate::ops::files::drive::DrivePath;
use crate::ops::files::drive::conditions::MetConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::s3::xml::namespaced;
use crate::s3::xml::namespaced::XmlTree;
use crate::s3::xml::namespaced::escaped;

use route::DavRoute;
pub use sync_clients::PublicAddresses;

/// Largest XML document of a request in bytes.
const DOCUMENT_BYTES_MAX: usize = 64 << 10;

const METHODS: &str = "OPTIONS, GET, HEAD, PUT, DELETE, MKCOL, COPY, MOVE, PROPFIND, PROPPATCH, LOCK, UNLOCK";

/// Sync clients fail without the character set.
const XML_TYPE: &str = "application/xml; charset=utf-8";

const XML_START: &str = r#"<?xml version="1.0" encoding="utf-8"?>"#;

/// The application of the WebDAV listener.
pub struct WebDav {
    pub pipeline: Arc<Pipeline>,
    pub addresses: PublicAddresses,
    /// The setting `webdav.fingerprint`.
    pub fingerprint: String,
    /// The setting `webdav.cors_origins`.
    pub cors_origins: Vec<String>,
}

/// A request of a sender who has signed in.
struct DavCall<'a, 'r> {
    request: &'a Request<'a>,
    admitted: &'a Admitted<'r>,
    drive: Drive<'a>,
    at: DriveLocation,
    /// The path of the request as replies repeat it, without a slash at its end.
    href: String,
    is_sync: bool,
    fingerprint: &'a str,
}

/// Serves WebDAV on a listener.
///
/// # Errors
/// A thread cannot be started, or the listener is not usable.
pub fn start(webdav: Arc<WebDav>, listener: server::BoundListener) -> std::io::Result<server::Server> {
    listener.serve(move || app(Arc::clone(&webdav)))
}

/// Builds the application of one worker.
pub fn app(
    webdav: Arc<WebDav>,
) -> App<
    impl ServiceFactory<
        ServiceRequest,
        Config = (),
        Response = ServiceResponse<BoxBody>,
        Error = actix_web::Error,
        InitError = (),
    >,
> {
    App::new().app_data(web::Data::from(webdav)).default_service(web::to(serve))
}

async fn serve(request: HttpRequest, payload: web::Payload, webdav: web::Data<WebDav>) -> HttpResponse {
    Box::pin(webdav.serve(request, payload.into_inner())).await
}

impl WebDav {
    /// Answers a request.
    pub async fn serve(&self, head: HttpRequest, payload: dev::Payload) -> HttpResponse {
        exchange::serve(&self.pipeline.gateway, self, &head, payload).await
    }
}

impl FrontEnd for WebDav {
    async fn handle(
        &self,
        request: &Request<'_>,
        body: &mut RequestBody,
        log: &mut RequestLog,
    ) -> Result<Reply, Error> {
        let parsed = DavRoute::parse(request.path)
            .and_then(|(route, href)| Ok((previews::route(route, &request.query, &self.fingerprint)?, href)));
        let top = DrivePath::default();
        let (path, operation) = match &parsed {
            _ if request.method == "OPTIONS" => (None, None),
            Ok((DavRoute::Files(path, _) | DavRoute::Preview(path, _), _)) => {
                (Some(path), operation(request.method))
            }
            Ok((DavRoute::Public(_), _)) | Err(_) => (None, None),
            Ok(_) => (Some(&top), None),
        };
        let route = operation.map(|operation| Route { operation, target: Target::default() });
        let admit = self.pipeline.gateway.admit(
            Entrance::WebDav,
            request,
            route.as_ref(),
            BasicCredentials(path),
            log,
        );
        let (admitted, at) = admit.await?;
        body.sent_by(&admitted);
        let answered = admitted.call(request.method, async |service, context| {
            if request.method == "OPTIONS" {
                return Ok(options(matches!(&parsed, Ok((DavRoute::Top, href)) if !href.is_empty())));
            }
            let (route, href) = parsed.clone()?;
            let Some(at) = at else {
                return Box::pin(sync_clients::public(self, (request, &admitted), &route, body)).await;
            };
            let at = at.map_err(|error| missing_parent(request.method, error))?;
            let is_sync = !matches!(route, DavRoute::Files(_, false));
            let fingerprint = &self.fingerprint;
            let call = DavCall {
                request,
                admitted: &admitted,
                drive: service.drive(&context)?,
                at,
                href,
                is_sync,
                fingerprint,
            };
            match &route {
                DavRoute::Files(..) => call.files(body).await,
                DavRoute::Chunks(id, name) => Box::pin(call.chunks(id, name.as_deref(), body)).await,
                DavRoute::Preview(_, size) => Box::pin(call.preview((service, &context), *size)).await,
                DavRoute::Top if request.method == "PROPFIND" => Box::pin(call.find_top(body)).await,
                DavRoute::Top if request.method == "SEARCH" => Box::pin(call.search(body)).await,
                _ => Box::pin(sync_clients::signed_in(&call, (service, &context), &route)).await,
            }
        });
        answered.await
    }

    fn error_reply(&self, head: &HttpRequest, error: &Error, _: &RequestLog) -> Reply {
        let condition = error.element_value(CONDITION);
        let status = match (error.code, condition) {
            _ if error.headers.iter().any(|(name, _)| *name == "www-authenticate") => 401,
            (_, Some("lock-token-submitted" | "no-conflicting-lock")) => 423,
            (ErrorCode::QuotaExceeded, _) => 507,
            (ErrorCode::EntityTooLarge, _) => 413,
            (ErrorCode::UnexpectedContent, _) => 415,
            (code, _) => code.status(),
        };
        // Sync clients show the message in this namespace to their user.
        let document = format!(
            r#"{XML_START}<d:error xmlns:d="DAV:" xmlns:s="http://sabredav.org/ns">{}<s:message>{}</s:message></d:error>"#,
            condition.map(|condition| format!("<d:{condition}/>")).unwrap_or_default(),
            escaped(&error.message),
        );
        let mut reply = if head.method() == "HEAD" {
            Reply::empty(StatusCode::OK)
        } else {
            xml(StatusCode::OK, document)
        };
        error.headers.iter().for_each(|(name, value)| reply.set(name, value));
        reply.set_optional("allow", (status == 405).then_some(METHODS));
        let size = error.element_value("ActualObjectSize").map(|size| format!("bytes */{size}"));
        reply.set_optional("content-range", size.as_deref());
        reply.with_error_status(status)
    }

    fn add_headers(&self, request: &Request<'_>, _: &RequestLog, reply: &mut Reply) {
        reply.set("content-security-policy", "sandbox; default-src 'none'");
        reply.set("x-content-type-options", "nosniff");
        reply.set("cache-control", "private, no-cache");
        cors::add_headers(&self.cors_origins, request, reply);
    }
}

/// Returns the operation of S3 under which logs and metrics count a method.
fn operation(method: &str) -> Option<Operation> {
    Some(match method {
        "GET" => Operation::GetObject,
        "HEAD" => Operation::HeadObject,
        "PUT" | "MKCOL" => Operation::PutObject,
        "DELETE" => Operation::DeleteObject,
        "COPY" => Operation::CopyObject,
        "MOVE" => Operation::RenameObject,
        "PROPFIND" => Operation::ListObjectsV2,
        _ => return None,
    })
}

fn options(has_search: bool) -> Reply {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("dav", "1, 2");
    reply.set("allow", &[METHODS, if has_search { ", SEARCH" } else { "" }].concat());
    reply.set_optional("dasl", has_search.then_some("<DAV:basicsearch>"));
    // Office opens files read-only without it.
    reply.set("ms-author-via", "DAV");
    reply
}

/// Converts the error about a place that does not exist, for a request that would create something there.
fn missing_parent(method: &str, error: Error) -> Error {
    match matches!(method, "PUT" | "MKCOL" | "LOCK") && error.code.status() == 404 {
        true => {
            Error::with(ErrorCode::ConditionalRequestConflict, "The folder for this name does not exist.")
        }
        false => error,
    }
}

fn xml(status: StatusCode, document: String) -> Reply {
    Reply { status, ..Reply::bytes(XML_TYPE, document.into_bytes()) }
}

fn invalid(message: &'static str) -> Error {
    Error::with(ErrorCode::InvalidRequest, message)
}

impl DavCall<'_, '_> {
    /// Answers a request for a file or folder. There is one line for each method.
    async fn files(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        match self.request.method {
            "GET" | "HEAD" => Box::pin(self.get()).await,
            "PUT" => Box::pin(self.put(body)).await,
            "MKCOL" => Box::pin(self.make_folder(body)).await,
            "DELETE" => Box::pin(self.delete()).await,
            "COPY" | "MOVE" => Box::pin(self.relocate()).await,
            "PROPFIND" => Box::pin(self.find(body)).await,
            "PROPPATCH" => Box::pin(self.patch(body)).await,
            "PATCH" if self.request.has("x-recalculate-hash") => Box::pin(self.checksum()).await,
            "LOCK" => Box::pin(self.lock(body)).await,
            "UNLOCK" => Box::pin(self.unlock()).await,
            _ => Err(Error::new(ErrorCode::MethodNotAllowed)),
        }
    }

    /// Checks the conditions of the request.
    async fn met(&self) -> Result<MetConditions, Error> {
        self.met_with(&self.at, false).await
    }

    /// Checks them for another location, which can be required to be free.
    async fn met_with(&self, at: &DriveLocation, is_free: bool) -> Result<MetConditions, Error> {
        let mut conditions = conditions::parse(self.request)?;
        conditions.extend(is_free.then(conditions::free));
        match conditions.is_empty() {
            true => Ok(MetConditions::default()),
            false => Box::pin(self.drive.check(at, &conditions)).await,
        }
    }

    /// Reads the XML of the request, whose root must have this name. Returns `None` if there is none.
    async fn document(&self, body: &mut RequestBody, root: &str) -> Result<Option<XmlTree>, Error> {
        let _memory = self.admitted.reserve_document(DOCUMENT_BYTES_MAX).await?;
        let bytes = body.document(self.request, PayloadVerification::Unsigned, DOCUMENT_BYTES_MAX).await?;
        if bytes.trim_ascii().is_empty() {
            return Ok(None);
        }
        let message = "The XML is not well-formed, is for another method, has a document type, or exceeds 16 levels or 2,000 elements.";
        let tree = namespaced::parse(&bytes).ok().filter(|tree| tree.name.is_dav(root));
        tree.map(Some).ok_or_else(|| Error::with(ErrorCode::MalformedXML, message))
    }
}
