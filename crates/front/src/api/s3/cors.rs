//! CORS: replies to preflight requests, and the CORS headers of all other replies, including errors
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ManageCorsUsing.html>).

use std::sync::Arc;

use actix_web::http::StatusCode;

use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::ops::bucket::cors::rules;
use crate::s3::cors::CorsMatch;
use crate::s3::cors::CorsRequest;
use crate::s3::cors::CorsRule;
use crate::s3::cors::allowed;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::target::Target;
use crate::store::Bucket;

/// Request headers that the reply depends on, for caches.
const VARY: &str = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

const METHODS: [&str; 5] = ["GET", "PUT", "HEAD", "POST", "DELETE"];

/// Headers of replies that the rule of the server lets pages read. Browsers ignore `*` for requests with cookies.
const EXPOSED: [&str; 10] = [
    "ETag",
    "Accept-Ranges",
    "Content-Disposition",
    "Content-Encoding",
    "Content-Range",
    "Date",
    "Location",
    "x-amz-request-id",
    "x-amz-version-id",
    "*",
];

/// The rule of `s3.cors_origins`. It applies to all requests except those for a bucket with rules of its own.
#[derive(Default)]
pub(super) struct ServerCors(Option<CorsRule>);

impl ServerCors {
    /// Allows all methods and headers for these origins.
    pub(super) fn new(origins: Vec<String>) -> Self {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let (methods, headers, exposed) = (texts(&METHODS), texts(&["*"]), texts(&EXPOSED));
        let rule = CorsRule { id: None, origins, methods, headers, exposed, max_age: None };
        Self(Some(rule).filter(|rule| !rule.origins.is_empty()))
    }

    /// Returns the rule, if it applies to this bucket. Rules that cannot be read are still the bucket's own.
    fn rules_for(&self, bucket: Option<&Arc<Bucket>>) -> Option<&[CorsRule]> {
        let applies = self.0.is_some() && bucket.is_none_or(|bucket| matches!(rules(bucket), Ok(None)));
        applies.then_some(self.0.as_slice())
    }

    /// Like [`preflight`], with the rule of the server.
    pub(super) fn preflight(
        &self,
        request: &Request<'_>,
        target: &Target,
        bucket: Option<&Arc<Bucket>>,
    ) -> Result<Reply, Error> {
        match self.rules_for(bucket).zip(cors_request(request)) {
            None => preflight(request, target, bucket),
            Some((rules, cors_request)) if allowed(rules, &cors_request).is_some() => {
                Ok(Reply::empty(StatusCode::OK))
            }
            Some(_) => Err(Error::with(
                ErrorCode::AccessForbidden,
                "CORSResponse: The bucket has no CORS rules, and s3.cors_origins of the server does not allow this request.",
            )),
        }
    }

    /// Like [`add_headers`], with the rule of the server.
    pub(super) fn add_headers(&self, request: &Request<'_>, bucket: Option<&Arc<Bucket>>, reply: &mut Reply) {
        let Some(rules) = self.rules_for(bucket) else {
            return bucket.into_iter().for_each(|bucket| add_headers(request, bucket, reply));
        };
        match cors_request(request).and_then(|sent| Some((allowed(rules, &sent)?, sent))) {
            Some((matched, sent)) => set_headers(&matched, &sent, reply),
            // A cache must not give this reply to a page that is allowed.
            None => reply.set("vary", "Origin"),
        }
    }
}

/// Answers a CORS preflight request, which is never signed. [`add_headers`] adds the CORS headers.
pub fn preflight(
    request: &Request<'_>,
    target: &Target,
    bucket: Option<&Arc<Bucket>>,
) -> Result<Reply, Error> {
    if !request.has("origin") {
        let message = "Insufficient information. Origin request header needed.";
        return Err(Error::with(ErrorCode::BadRequest, message));
    }
    let method = text(request, "access-control-request-method");
    let forbidden = |message: &'static str| {
        Error::with(ErrorCode::AccessForbidden, message)
            .element("Method", method.unwrap_or(request.method))
            .element("ResourceType", if target.key.is_some() { "OBJECT" } else { "BUCKET" })
    };
    let Some(bucket) = bucket else { return Err(forbidden("CORSResponse: Bucket not found")) };
    let Some(rules) = rules(bucket)? else {
        return Err(forbidden("CORSResponse: CORS is not enabled for this bucket."));
    };
    if !method.is_some_and(|method| METHODS.contains(&method)) {
        let message = format!("Invalid Access-Control-Request-Method: {}", method.unwrap_or("null"));
        return Err(Error::with(ErrorCode::BadRequest, message));
    }
    match cors_request(request).and_then(|cors_request| allowed(&rules, &cors_request)) {
        Some(_) => Ok(Reply::empty(StatusCode::OK)),
        None => Err(forbidden(ErrorCode::AccessForbidden.message())),
    }
}

/// Adds the CORS headers if the request has an `Origin` header and a rule of the bucket allows it.
pub fn add_headers(request: &Request<'_>, bucket: &Bucket, reply: &mut Reply) {
    let Some(cors_request) = cors_request(request) else { return };
    // The reply is valid without CORS headers, so errors are ignored here.
    let Ok(Some(rules)) = rules(bucket) else { return };
    if let Some(matched) = allowed(&rules, &cors_request) {
        set_headers(&matched, &cors_request, reply);
    }
}

fn set_headers(matched: &CorsMatch<'_>, cors_request: &CorsRequest<'_>, reply: &mut Reply) {
    let rule = matched.rule;
    reply.set("access-control-allow-origin", if matched.is_any_origin { "*" } else { cors_request.origin });
    if !matched.is_any_origin {
        reply.set("access-control-allow-credentials", "true");
    }
    reply.set("access-control-allow-methods", &rule.methods.join(", "));
    let headers = cors_request.names().collect::<Vec<&str>>().join(", ").to_ascii_lowercase();
    reply
        .set_optional("access-control-allow-headers", Some(headers.as_str()).filter(|text| !text.is_empty()));
    let exposed = rule.exposed.join(", ");
    reply.set_optional(
        "access-control-expose-headers",
        Some(exposed.as_str()).filter(|text| !text.is_empty()),
    );
    reply.set_optional("access-control-max-age", rule.max_age.map(|seconds| seconds.to_string()).as_deref());
    reply.set("vary", VARY);
}

/// Reads the CORS headers of a request. Returns `None` if the request has no `Origin` header.
fn cors_request<'a>(request: &'a Request<'_>) -> Option<CorsRequest<'a>> {
    Some(CorsRequest {
        origin: text(request, "origin")?,
        method: text(request, "access-control-request-method").unwrap_or(request.method),
        headers: text(request, "access-control-request-headers").unwrap_or_default(),
    })
}

fn text<'a>(request: &'a Request<'_>, name: &str) -> Option<&'a str> {
    request.bytes(name).and_then(|value| std::str::from_utf8(value).ok())
}
