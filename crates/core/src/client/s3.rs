//! The S3 client: it signs requests with Signature Version 4, and sends them. It corrects two refusals itself: a wrong
//! region, and credentials of the environment that have expired.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream;

use super::ClientError;
use super::ErrorReply;
use super::HttpClient;
use super::OutgoingBody;
use super::OutgoingRequest;
use super::S3Request;
use super::StreamedResponse;
use super::credentials::CredentialCache;
use super::credentials::Doubt;
use super::credentials::IssuedKeys;
use super::credentials::OwnCredentials;
use super::region::BucketRoute;
use super::region::BucketRoutes;
use super::region::Relocation;
use super::text_header;
use super::within;
use crate::auth::RequestHead;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::sign_head;
use crate::s3::xml::write::Writer;
use crate::sys::clock::Clock;

/// Maximum number of corrections of one request: one for the region, and one for the credentials.
const CORRECTIONS_MAX: u32 = 2;

/// Size of a body in bytes up to which the sockets take all of it, so that an early response is always read.
const SMALL_BODY_BYTES: u64 = 64 << 10;

/// Time limit of the request that looks for the reason why an upload broke off.
const INQUIRY_MAX: Duration = Duration::from_secs(5);

/// Codes with which AWS, MinIO and Ceph refuse credentials that have expired or were replaced.
const CREDENTIAL_CODES: [&str; 6] = [
    "ExpiredToken",
    "InvalidAccessKeyId",
    "InvalidToken",
    "InvalidTokenId",
    "SignatureDoesNotMatch",
    "TokenRefreshRequired",
];

/// An S3 server, and the credentials for it.
#[derive(Clone)]
pub struct S3Endpoint {
    /// Scheme and host, optionally with a port.
    pub endpoint: String,
    /// Credentials that sign the requests. With an empty secret key, the access keys `environment` and `profile:NAME`
    /// stand for credentials in the environment of the process.
    pub credentials: Credentials,
}

/// Signs and sends requests to S3 servers.
pub struct S3Client {
    #[doc(hidden)]
    pub http: HttpClient,
    clock: Arc<dyn Clock>,
    own_credentials: Arc<OwnCredentials>,
    routes: BucketRoutes,
}

/// Server, region and keys of one attempt.
struct SigningPlan<'a> {
    server: &'a S3Endpoint,
    bucket: String,
    route: BucketRoute,
    /// Credentials of the environment and their cache; `None` if `server` has keys.
    own: Option<(Arc<IssuedKeys>, Arc<CredentialCache>)>,
}

/// Meaning of a response.
enum ResponseVerdict {
    /// The caller gets it.
    Final(StreamedResponse),
    /// The plan has changed for this reason, so another attempt can succeed.
    Corrected(String),
}

impl S3Client {
    /// Creates the client. It sends no request.
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self::with_http(HttpClient::default(), clock)
    }

    /// Like [`Self::new`], with other settings of connections.
    #[doc(hidden)]
    pub fn with_http(http: HttpClient, clock: Arc<dyn Clock>) -> Self {
        Self { http, clock, own_credentials: OwnCredentials::of_process(), routes: BucketRoutes::default() }
    }

    /// Sends a request, and returns the response, whatever its status is. The signature covers a body in memory, but
    /// not a stream.
    ///
    /// The request is only sent again after a correction. A stream cannot be sent again, so it ends with a transient
    /// error, and the next attempt of the caller has the correction.
    #[doc(hidden)]
    pub async fn request(
        &self,
        server: &S3Endpoint,
        request: OutgoingRequest,
    ) -> Result<StreamedResponse, ClientError> {
        let payload = match &request.body {
            OutgoingBody::Bytes(bytes) => SignedPayload::of(bytes),
            OutgoingBody::Stream(..) => SignedPayload::Unsigned,
        };
        self.request_with_digest(server, request, payload).await
    }

    /// Like [`Self::request`], for a caller that has computed the digest of the body.
    pub(crate) async fn request_with_digest(
        &self,
        server: &S3Endpoint,
        request: OutgoingRequest,
        payload: SignedPayload,
    ) -> Result<StreamedResponse, ClientError> {
        let bucket = request.path.split('/').nth(1).unwrap_or_default().to_owned();
        let own = match self.own_credentials.cache(&server.credentials).map_err(ClientError::Setup)? {
            Some(cache) => Some((cache.current(self.clock.as_ref()).await?, cache)),
            None => None,
        };
        let mut plan = SigningPlan { server, route: self.routes.get(server, &bucket), bucket, own };
        let length = match &request.body {
            OutgoingBody::Bytes(bytes) => bytes.len() as u64,
            OutgoingBody::Stream(length, _) => *length,
        };
        let (mut request, mut corrections) = (request, 0);
        loop {
            let copy = copy_of(&request).filter(|_| corrections < CORRECTIONS_MAX);
            let response = match self.send_signed(&plan, request, payload).await {
                Err(error @ ClientError::Unavailable(_)) if length > SMALL_BODY_BYTES => {
                    return Err(Box::pin(self.inquire(&mut plan)).await.unwrap_or(error));
                }
                response => response?,
            };
            if response.status < 300 {
                return Ok(response);
            }
            request = match (Box::pin(self.judge(&mut plan, response)).await?, copy) {
                (ResponseVerdict::Final(response), _) => return Ok(response),
                (ResponseVerdict::Corrected(_), Some(copy)) => copy,
                (ResponseVerdict::Corrected(reason), None) => return Err(ClientError::Unavailable(reason)),
            };
            corrections += 1;
        }
    }

    async fn send_signed(
        &self,
        plan: &SigningPlan<'_>,
        mut request: OutgoingRequest,
        payload: SignedPayload,
    ) -> Result<StreamedResponse, ClientError> {
        let BucketRoute { endpoint, region } = &plan.route;
        let (access_key, secret, token) = match &plan.own {
            Some((keys, _)) => (&keys.access_key, &keys.secret, keys.token.as_ref()),
            None => (&plan.server.credentials.access_key, &plan.server.credentials.secret, None),
        };
        request.headers.extend(token.map(|token| text_header("x-amz-security-token", token.expose())));
        let credentials =
            Credentials { access_key: access_key.clone(), secret: secret.clone(), region: region.clone() };
        let host = endpoint.split_once("://").map_or(endpoint.as_str(), |(_, host)| host);
        let headers = request.headers.iter().map(|(name, value)| (name.as_str(), value.as_slice()));
        let signed = headers.filter(|(name, _)| name.starts_with("x-") || *name == "content-md5");
        let headers: Vec<_> = signed.chain([("host", host.as_bytes())]).collect();
        let OutgoingRequest { method, path, query, .. } = &request;
        let head = RequestHead { method, path, query, headers: &headers };
        let signature = sign_head(&credentials, &head, payload, self.clock.now());
        request.headers.extend(signature.headers.into_iter().map(|(name, value)| text_header(name, value)));
        self.http.request(endpoint, request).await
    }

    /// Corrects the plan if a response asks for that.
    async fn judge(
        &self,
        plan: &mut SigningPlan<'_>,
        response: StreamedResponse,
    ) -> Result<ResponseVerdict, ClientError> {
        let (status, mut headers) = (response.status, response.headers.clone());
        if !matches!(status, 301 | 302 | 307 | 308 | 400 | 403) {
            return Ok(ResponseVerdict::Final(response));
        }
        let reply = ErrorReply::new(response.document().await?);
        let mut body = reply.response.body.clone();
        if let Some(relocation) = Relocation::of(&reply) {
            if let Some(route) = relocation.route(&plan.route) {
                let reason =
                    format!("the bucket is in the region {}; the next attempt uses it", route.region);
                self.routes.remember(plan.server, &plan.bucket, route.clone());
                plan.route = route;
                return Ok(ResponseVerdict::Corrected(reason));
            }
            if status < 400 {
                // Every caller shows the message of an error document.
                body = error_document(&reply.code, &relocation.advice());
                headers.retain(|(name, _)| name != "content-length");
            }
        }
        if let Some(reason) = self.renew(plan, &reply).await? {
            return Ok(ResponseVerdict::Corrected(reason));
        }
        Ok(ResponseVerdict::Final(StreamedResponse {
            status,
            headers,
            body: Box::pin(stream::iter([Ok(body)])),
        }))
    }

    /// Replaces credentials of the environment that a response refuses, and returns the reason.
    ///
    /// # Errors
    /// The server refuses them, and there are no others. This is no refusal of one object, so it is no status.
    async fn renew(
        &self,
        plan: &mut SigningPlan<'_>,
        reply: &ErrorReply,
    ) -> Result<Option<String>, ClientError> {
        let Some((keys, cache)) = &mut plan.own else { return Ok(None) };
        let doubt = match reply.code.as_str() {
            code if CREDENTIAL_CODES.contains(&code) => Doubt::Certain,
            "" if reply.response.status >= 400 => Doubt::Possible,
            _ => return Ok(None),
        };
        let reason = format!("the server returned {reply} for the credentials from {}", cache.origin());
        match cache.replace(keys, doubt, self.clock.as_ref()).await {
            Ok(Some(newer)) => {
                *keys = newer;
                Ok(Some(reason))
            }
            _ if doubt == Doubt::Possible => Ok(None),
            Ok(None) => Err(ClientError::Unavailable(reason)),
            Err(error) => {
                Err(ClientError::Unavailable(format!("the server returned {reply}, and there are {error}")))
            }
        }
    }

    /// Looks for the reason why an upload broke off. A server that refuses the head of a request closes the connection,
    /// and its response is lost while the body is being sent. A request without a body gets the same response.
    async fn inquire(&self, plan: &mut SigningPlan<'_>) -> Option<ClientError> {
        let listing =
            S3Request::new("GET", &plan.bucket, "").with("list-type", "2").with("max-keys", "0").encode();
        let response =
            within(INQUIRY_MAX, self.send_signed(plan, listing, SignedPayload::of(&[]))).await.ok()?;
        match self.judge(plan, response).await {
            Ok(ResponseVerdict::Corrected(reason)) => Some(ClientError::Unavailable(reason)),
            Ok(ResponseVerdict::Final(response)) if (300..400).contains(&response.status) => {
                response.success().await.err()
            }
            Ok(ResponseVerdict::Final(_)) => None,
            Err(error) => Some(error),
        }
    }
}

/// Returns a copy of a request whose body is in memory.
fn copy_of(request: &OutgoingRequest) -> Option<OutgoingRequest> {
    let OutgoingBody::Bytes(bytes) = &request.body else { return None };
    let copy = OutgoingRequest::new(request.method, request.headers.clone(), bytes.clone());
    Some(OutgoingRequest { path: request.path.clone(), query: request.query.clone(), ..copy })
}

fn error_document(code: &str, message: &str) -> Bytes {
    let mut writer = Writer::bare(256);
    writer.open("Error");
    writer.text("Code", if code.is_empty() { "Redirect" } else { code }).text("Message", message);
    writer.finish("Error").into()
}

impl S3Endpoint {
    /// Returns a reason with the URL of the server in front of it.
    #[doc(hidden)]
    pub fn describe(&self, reason: impl std::fmt::Display) -> String {
        format!("{}: {reason}", self.endpoint)
    }
}

#[cfg(test)]
#[path = "s3_tests.rs"]
mod tests;
