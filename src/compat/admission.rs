//! Steps of admission that were public functions before the gateway, with their released signatures.

use crate::api::s3::pipeline::Pipeline;
use crate::api::s3::post_object;
use crate::auth::AuthError;
use crate::auth::RequestHead;
use crate::gateway::ClientInfo;
use crate::gateway::access_log;
use crate::gateway::access_log::PendingLogEntry;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::gateway::signed_host;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::RequestBuckets;
use crate::ops::Service;
use crate::s3::error::Error;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::store::Bucket;

pub fn begin_entry(
    service: &Service,
    request: &Request<'_>,
    (bucket, target): (&Bucket, &Target),
    log: &RequestLog,
    protocol: &str,
) -> Option<Box<PendingLogEntry>> {
    access_log::begin_entry(service, request, bucket, target, log, protocol)
}

pub fn verify<T>(
    request: &Request<'_>,
    headers: &[(&str, &[u8])],
    (client, domains): (&ClientInfo, &[String]),
    verify: impl Fn(&RequestHead<'_>) -> Result<T, AuthError>,
) -> Result<T, AuthError> {
    signed_host::verify(request, headers, client, domains, verify)
}

pub async fn serve(
    pipeline: &Pipeline,
    request: &Request<'_>,
    (route, _): (&Route, RequestBuckets),
    body: &mut RequestBody,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    post_object::upload(pipeline, request, route, body, log).await
}
