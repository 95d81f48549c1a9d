//! Host name that the client signed, if a proxy changed it.
//!
//! Many nginx configurations contain `proxy_set_header Host $host`, which drops the port. Then no signature matches,
//! although `X-Forwarded-Host` or `X-Forwarded-Port` still has what the client signed.
//!
//! These headers are used for signatures alone, so loopback addresses count as proxies without being configured: the
//! signature must still match with the secret key of the client, and a forged header gives nobody access. There is one
//! exception, which [`forwarded_hosts`] excludes: a host name can contain the bucket. Bucket and key always come from
//! `Host`, so a valid URL for one bucket could otherwise be used for another one.

use super::ClientInfo;
use super::request::Request;
use crate::auth::AuthError;
use crate::auth::RequestHead;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::host::name_of_host;

/// Verifies the signature of a request with `verify`. If it does not match, tries the hosts that a proxy forwarded.
/// Returns the first error if none matches. Bucket names are subdomains of `domains`.
pub(crate) fn verify<T>(
    request: &Request<'_>,
    headers: &[(&str, &[u8])],
    client: &ClientInfo,
    domains: &[String],
    verify: impl Fn(&RequestHead<'_>) -> Result<T, AuthError>,
) -> Result<T, AuthError> {
    let Request { method, path, raw_query: query, .. } = *request;
    let result = verify(&RequestHead { method, path, query, headers });
    let is_mismatch = result.as_ref().is_err_and(|error| error.code == ErrorCode::SignatureDoesNotMatch);
    if !is_mismatch || !client.may_be_proxied {
        return result;
    }
    let with_host = |host: String| {
        let replaced =
            |(name, value): &(_, _)| (*name, if *name == "host" { host.as_bytes() } else { *value });
        let headers: Vec<(&str, &[u8])> = headers.iter().map(replaced).collect();
        verify(&RequestHead { method, path, query, headers: &headers }).ok()
    };
    forwarded_hosts(request, domains).into_iter().find_map(with_host).map_or(result, Ok)
}

/// Returns the hosts that the client may have signed: that of `X-Forwarded-Host`, and the same name with the port of
/// `X-Forwarded-Port`. Hosts with another bucket than the received one are left out.
fn forwarded_hosts(request: &Request<'_>, domains: &[String]) -> Vec<String> {
    let Some(received) = request.first_item("host") else { return Vec::new() };
    let host = request.first_item("x-forwarded-host").unwrap_or(received);
    let with_port =
        request.first_item("x-forwarded-port").map(|port| format!("{}:{port}", name_of_host(host)));
    let mut hosts: Vec<String> = [host.to_owned()].into_iter().chain(with_port).collect();
    hosts.retain(|host| host != received && bucket_of(host, domains) == bucket_of(received, domains));
    hosts
}

#[cfg(test)]
#[path = "signed_host_tests.rs"]
mod tests;
