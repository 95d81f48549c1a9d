//! Hosts below `localhost`, which resolve without a DNS record. Unless `s3.domains` decides it, such a host is either a bucket or
//! a name of the server itself.

use super::pipeline::Pipeline;
use super::pipeline::host;
use crate::gateway::request::Request;
use crate::gateway::request_log::RequestLog;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::host::name_of_host;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;

/// Returns whether the host `name.localhost` names a bucket: if that exists, or if the request has no meaning without one.
///
/// # Errors
/// The request uses the host as a name of the server, and creates the bucket that would take this name over.
pub(super) async fn names_bucket(
    pipeline: &Pipeline,
    name: &str,
    request: &Request<'_>,
    log: &mut RequestLog,
) -> Result<bool, Error> {
    let (domains, host) = (&pipeline.gateway.domains, host(request).unwrap_or_default());
    let is_configured = bucket_of(host, domains).is_some() || domains.contains(&name_of_host(host));
    let Some(name) = BucketName::new(name).ok().filter(|_| !is_configured) else { return Ok(false) };
    let in_path_style = pipeline.route(request, false);
    if request.path == "/" && in_path_style.is_err()
        || pipeline.gateway.has_bucket(&name, request, log).await?
    {
        return Ok(true);
    }
    if in_path_style.is_ok_and(|route| {
        route.operation == Operation::CreateBucket && route.target.bucket.as_ref() == Some(&name)
    }) {
        let message = format!(
            "A bucket with this name would take over the address of the server. Choose another name, or add {}.localhost to the \
             setting s3.domains.",
            name.as_str()
        );
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    Ok(false)
}
