//! Listener for buckets that are websites. It serves anonymous requests with pages and redirects instead of
//! XML documents (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteEndpoints.html>).
//!
//! Invariants:
//! - A visitor can read only objects that are public. The authorization is the same as on the S3 listener, but a missing
//!   page is 404 without the permission to list the bucket. Credentials and query parameters are ignored.
//! - Only GET, HEAD and CORS preflight requests are accepted.
//!
//! `server` starts this listener if its address is configured.

mod error_page;
mod request;

use std::sync::Arc;

use actix_web::App;
use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::body::BoxBody;
use actix_web::dev;
use actix_web::dev::ServiceFactory;
use actix_web::dev::ServiceRequest;
use actix_web::dev::ServiceResponse;
use actix_web::web;

use super::cors;
use super::pipeline::Pipeline;
use crate::gateway::Entrance;
use crate::gateway::proof::NoCredentials;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::exchange;
use crate::http::exchange::FrontEnd;
use crate::http::reply::Reply;
use crate::http::server;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::host::name_of_host;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;

use error_page::WebsiteError;
use request::WebsiteRequest;

/// Websites of all buckets.
pub struct Websites {
    pipeline: Arc<Pipeline>,
    /// Domains whose subdomains are bucket names, in lower case.
    domains: Vec<String>,
}

/// Serves websites on a listener.
///
/// # Errors
/// A thread cannot be started, or the listener is not usable.
pub fn start(websites: Arc<Websites>, listener: server::BoundListener) -> std::io::Result<server::Server> {
    listener.serve(move || app(Arc::clone(&websites)))
}

/// Builds the application of one worker.
pub fn app(
    websites: Arc<Websites>,
) -> App<
    impl ServiceFactory<
        ServiceRequest,
        Config = (),
        Response = ServiceResponse<BoxBody>,
        Error = actix_web::Error,
        InitError = (),
    >,
> {
    App::new().app_data(web::Data::from(websites)).default_service(web::to(serve))
}

async fn serve(request: HttpRequest, payload: web::Payload, websites: web::Data<Websites>) -> HttpResponse {
    websites.serve(&request, payload.into_inner()).await
}

impl Websites {
    /// Creates the websites of the buckets that `pipeline` serves. The subdomains of `domains` are bucket
    /// names.
    pub fn new(pipeline: Arc<Pipeline>, domains: &[String]) -> Self {
        Self { pipeline, domains: domains.to_vec() }
    }

    /// Processes one request and returns the response.
    pub async fn serve(&self, head: &HttpRequest, payload: dev::Payload) -> HttpResponse {
        exchange::serve(&self.pipeline.gateway, self, head, payload).await
    }

    /// Returns the bucket that the host names.
    fn target(&self, request: &Request<'_>) -> Result<Target, Error> {
        let host = request.bytes("host").and_then(|host| std::str::from_utf8(host).ok()).unwrap_or_default();
        let name = bucket_of(host, &self.domains).unwrap_or_else(|| name_of_host(host));
        match BucketName::new(name.as_str()) {
            Ok(bucket) => Ok(Target { bucket: Some(bucket), key: None }),
            Err(_) => Err(Error::no_such_bucket(&name)),
        }
    }
}

impl FrontEnd for Websites {
    async fn handle(
        &self,
        sent: &Request<'_>,
        _: &mut RequestBody,
        log: &mut RequestLog,
    ) -> Result<Reply, Error> {
        let request = Request::parse(sent.method, sent.path, "", sent.headers.clone())?;
        let request = &Request { raw_query: sent.raw_query, ..request };
        let operation = match request.method {
            "GET" => Operation::GetObject,
            "HEAD" => Operation::HeadObject,
            "OPTIONS" => Operation::Preflight,
            method => {
                let error = Error::new(ErrorCode::MethodNotAllowed).element("Method", method);
                return Err(error.element("ResourceType", "OBJECT"));
            }
        };
        log.operation = Some(operation);
        let (route, id) = (&Route { operation, target: self.target(request)? }, log.id());
        let (admitted, ()) =
            self.pipeline.gateway.admit(Entrance::Website, request, Some(route), NoCredentials, log).await?;
        let Some(bucket) = route.target.bucket.as_ref().filter(|_| operation != Operation::Preflight) else {
            return cors::preflight(request, &route.target, admitted.buckets.target());
        };
        match (WebsiteRequest {
            admitted: &admitted,
            service: &self.pipeline.service,
            request,
            bucket,
            operation,
        })
        .run()
        .await
        {
            Ok(reply) => Ok(reply),
            Err(WebsiteError { error, of_error_document: None }) => Err(error),
            Err(WebsiteError { error, of_error_document: Some(of_document) }) => {
                log.code = Some(error.code);
                Ok(error_page::reply(&error, Some(&of_document), id, request.method != "HEAD"))
            }
        }
    }

    fn error_reply(&self, head: &HttpRequest, error: &Error, log: &RequestLog) -> Reply {
        error_page::reply(error, None, log.id(), head.method() != "HEAD")
    }

    fn add_headers(&self, request: &Request<'_>, log: &RequestLog, reply: &mut Reply) {
        if let Some(bucket) = &log.bucket {
            cors::add_headers(request, bucket, reply);
        }
    }
}
