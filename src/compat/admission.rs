//! Steps of admission that were public functions before the gateway, with their released signatures.

use holdall_core::auth::AuthError;
use holdall_core::auth::RequestHead;
use holdall_core::s3::error::Error;
use holdall_core::s3::target::Route;
use holdall_core::s3::target::Target;
use holdall_front::api::s3::pipeline::Pipeline;
use holdall_front::api::s3::post_object;
use holdall_front::gateway::ClientInfo;
use holdall_front::gateway::access_log;
use holdall_front::gateway::access_log::PendingLogEntry;
use holdall_front::gateway::request::Request;
use holdall_front::gateway::request_log::RequestLog;
use holdall_front::gateway::signed_host;
use holdall_front::http::body::request_body::RequestBody;
use holdall_front::http::reply::Reply;
use holdall_service::ops::RequestBuckets;
use holdall_service::ops::Service;
use holdall_store::store::Bucket;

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
