//! Host and path that the client signed, if its HTTP library or a proxy changed them.
//!
//! Libraries sign a host in another spelling than they send it. Many nginx configurations contain `proxy_set_header Host $host`, which
//! drops the port, although `X-Forwarded-Host` or `X-Forwarded-Port` still has what the client signed. A proxy that serves S3 below a
//! path removes this prefix, and names it in `X-Forwarded-Prefix`.
//!
//! These headers are used for signatures alone, so loopback addresses count as proxies without being configured: the
//! signature must still match with the secret key of the client, and a forged header gives nobody access. There is one
//! exception: host and prefix can contain a bucket. Bucket and key always come from the received request, so a valid URL for one
//! object could be used for another one. [`forwarded_hosts`] and [`is_harmless`] exclude that.

use super::ClientInfo;
use super::request::Request;
use crate::auth::AuthError;
use crate::auth::RequestHead;
use crate::s3::error_code::ErrorCode;
use crate::s3::host::bucket_of;
use crate::s3::host::name_of_host;
use crate::s3::host::with_localhost;
use crate::s3::name::BucketName;

/// Advice for a request with a prefix that [`is_harmless`] refuses.
const OTHER_PREFIX: &str = "The server does not try the path prefix in X-Forwarded-Prefix, because it could be the name of a bucket or \
                            a part of a key. Use a prefix such as /s3 with buckets in the path, or a host name without a prefix.";

/// Verifies the signature of a request with `verify`. If it does not match, tries the other hosts and paths that the client may have signed.
/// Returns the first error if none matches. Bucket names are subdomains of `domains`.
pub fn verify<T>(
    request: &Request<'_>,
    headers: &[(&str, &[u8])],
    client: &ClientInfo,
    domains: &[String],
    verify: impl Fn(&RequestHead<'_>) -> Result<T, AuthError>,
) -> Result<T, AuthError> {
    let Request { method, path, raw_query: query, .. } = *request;
    let result = verify(&RequestHead { method, path, query, headers });
    let is_mismatch = result.as_ref().is_err_and(|error| error.code == ErrorCode::SignatureDoesNotMatch);
    let Some(received) = request.first_item("host").filter(|_| is_mismatch) else { return result };
    let mut hosts = spellings(received);
    if client.may_be_proxied {
        hosts.extend(forwarded_hosts(request, domains));
    }
    let prefix = request.first_item("x-forwarded-prefix").map(|prefix| prefix.trim_end_matches('/'));
    let prefix = prefix.filter(|prefix| !prefix.is_empty());
    let usable = prefix.filter(|prefix| is_harmless(prefix) && bucket_of(received, domains).is_none());
    let mut paths = vec![path.to_owned()];
    paths.extend(usable.map(|prefix| format!("{prefix}{path}")));
    // The endpoint itself can be written without a slash at its end.
    paths.extend(usable.filter(|_| path == "/").map(str::to_owned));
    let attempt = |(host, path): (&String, &String)| {
        let replaced =
            |(name, value): &(_, _)| (*name, if *name == "host" { host.as_bytes() } else { *value });
        let headers: Vec<(&str, &[u8])> = headers.iter().map(replaced).collect();
        verify(&RequestHead { method, path, query, headers: &headers }).ok()
    };
    // The first pair is the received request.
    let mut pairs = hosts.iter().flat_map(|host| paths.iter().map(move |path| (host, path))).skip(1);
    match pairs.find_map(attempt) {
        Some(verified) => Ok(verified),
        None if usable == prefix => result,
        None => result.map_err(|error| error.advising(OTHER_PREFIX)),
    }
}

/// Returns the received host, and then its other spellings: in lower case, with and without a dot at the end, and without its port or
/// with a default one. All have the same bucket, and the server answers to every host, so a signature for one of them is worth no more
/// than it was.
fn spellings(received: &str) -> Vec<String> {
    let port = received
        .rsplit_once(':')
        .map(|(_, port)| port)
        .filter(|port| port.bytes().all(|byte| byte.is_ascii_digit()));
    let name = name_of_host(received);
    let mut hosts = vec![received.to_owned()];
    let others = match port {
        Some(port) => {
            let as_sent = received[..received.len() - port.len() - 1].to_owned();
            [format!("{name}:{port}"), format!("{name}.:{port}"), as_sent, name]
        }
        None => [format!("{name}."), format!("{name}:80"), format!("{name}:443"), name],
    };
    for other in others {
        if !hosts.contains(&other) {
            hosts.push(other);
        }
    }
    hosts
}

/// Returns whether no path with a bucket can begin with this prefix. Otherwise a URL for the key `b/key` in the bucket `a` would be
/// valid for the bucket `b`, with the prefix `/a`.
fn is_harmless(prefix: &str) -> bool {
    let is_plain = prefix.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte));
    let first = prefix.strip_prefix('/').and_then(|rest| rest.split('/').next());
    is_plain && first.is_some_and(|first| !first.is_empty() && BucketName::new(first).is_err())
}

/// Returns the hosts that the client may have signed: that of `X-Forwarded-Host`, and the same name with the port of
/// `X-Forwarded-Port`. Hosts with another bucket than the received one are left out.
fn forwarded_hosts(request: &Request<'_>, domains: &[String]) -> Vec<String> {
    let Some(received) = request.first_item("host") else { return Vec::new() };
    let host = request.first_item("x-forwarded-host").unwrap_or(received);
    let with_port =
        request.first_item("x-forwarded-port").map(|port| format!("{}:{port}", name_of_host(host)));
    let mut hosts: Vec<String> = [host.to_owned()].into_iter().chain(with_port).collect();
    // A name below `localhost` can be a bucket without being configured.
    let domains = &with_localhost(domains);
    hosts.retain(|host| host != received && bucket_of(host, domains) == bucket_of(received, domains));
    hosts
}

#[cfg(test)]
#[path = "signed_host_tests.rs"]
mod tests;
