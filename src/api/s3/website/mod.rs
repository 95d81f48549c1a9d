//! Listener for buckets that are websites. It serves anonymous requests with pages and redirects instead of
//! XML documents (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteEndpoints.html>).
//!
//! Invariants:
//! - A visitor can read only objects that are public. The authorization is the same as on the S3 listener.
//!   Credentials and query parameters are ignored.
//! - Only GET, HEAD and CORS preflight requests are accepted.
//!
//! `server` starts this listener if its address is configured.

mod error_page;
mod request;

use std::pin::pin;
use std::sync::Arc;
use std::time::Instant;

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
use super::pipeline::in_scope;
use super::pipeline::respond;
use crate::base::Identity;
use crate::http::body::request_body::RequestBody;
use crate::http::query::Query;
use crate::http::reply::Reply;
use crate::http::request::Request;
use crate::http::request_log::RequestLog;
use crate::http::server_access_log::begin_entry;
use crate::ops::RequestBuckets;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::host::name_of_host;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::s3::target::Target;

use error_page::WebsiteError;
use request::WebsiteRequest;

/// Websites of all buckets.
pub struct Websites {
    pipeline: Arc<Pipeline>,
    /// Domains whose subdomains are bucket names, in lower case.
    domains: Vec<String>,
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
        let request_log = self.pipeline.begin_log(head);
        let scope = request_log.scope().clone();
        let served = pin!(self.serve_logged(head, payload, request_log));
        in_scope(&scope, served).await
    }

    async fn serve_logged(
        &self,
        head: &HttpRequest,
        payload: dev::Payload,
        mut request_log: RequestLog,
    ) -> HttpResponse {
        request_log.identity = Some(Identity::Anonymous);
        let request = Request::new(head);
        let request = request.map(|sent| Request { query: Query::default(), hoisted: Vec::new(), ..sent });
        let mut buckets = RequestBuckets::default();
        let result = match &request {
            Ok(request) => self.handle(request, &mut request_log, &mut buckets).await,
            Err(error) => Err(error.clone().into()),
        };
        let mut reply = result.unwrap_or_else(|error| {
            request_log.code = Some(error.error.code);
            error_page::reply(&error, request_log.id(), head.method() != "HEAD")
        });
        let mut is_fully_read = false;
        if let Ok(request) = &request {
            is_fully_read = RequestBody::new(payload).is_fully_read(request);
            if let Some(bucket) = buckets.target() {
                cors::add_headers(request, bucket, &mut reply);
            }
        }
        respond(reply, request_log, is_fully_read)
    }

    async fn handle(
        &self,
        request: &Request<'_>,
        request_log: &mut RequestLog,
        buckets: &mut RequestBuckets,
    ) -> Result<Reply, WebsiteError> {
        let operation = match request.method {
            "GET" => Operation::GetObject,
            "HEAD" => Operation::HeadObject,
            "OPTIONS" => Operation::Preflight,
            method => {
                let error = Error::new(ErrorCode::MethodNotAllowed).element("Method", method);
                return Err(error.element("ResourceType", "OBJECT").into());
            }
        };
        request_log.operation = Some(operation);
        let (admission, now) = (&self.pipeline.admission, Instant::now());
        admission.check_address(&request_log.client, &mut request_log.bill, now)?;
        admission.admit(&Identity::Anonymous, &mut request_log.bill, now)?;
        let (service, target) = (&self.pipeline.service, self.target(request)?);
        *buckets = service.request_buckets(target.bucket.as_ref()).await?;
        request_log.access_log_entry = buckets
            .target()
            .and_then(|bucket| begin_entry(service, request, (bucket, &target), request_log, "WEBSITE"));
        match (operation, &target.bucket) {
            (Operation::Preflight, _) | (_, None) => Ok(cors::preflight(request, &target, buckets.target())?),
            (_, Some(bucket)) => {
                WebsiteRequest { service, request, request_log, bucket, buckets, operation }.run().await
            }
        }
    }

    /// Returns the bucket that the host names.
    fn target(&self, request: &Request<'_>) -> Result<Target, Error> {
        let host = request.bytes("host").and_then(|host| std::str::from_utf8(host).ok()).unwrap_or_default();
        let name = bucket_of(host, &self.domains).unwrap_or_else(|| name_of_host(host));
        match BucketName::new(name.as_str()) {
            Ok(bucket) => Ok(Target { bucket: Some(bucket), key: None }),
            Err(_) => Err(Error::new(ErrorCode::NoSuchBucket).element("BucketName", name)),
        }
    }
}
