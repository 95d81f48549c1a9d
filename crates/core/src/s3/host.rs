//! Bucket names in host names (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/VirtualHosting.html>).

use crate::base::ascii_fields;

/// Returns the host name without the port, in lower case.
pub fn name_of_host(host: &str) -> String {
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    };
    name.trim_end_matches('.').to_ascii_lowercase()
}

/// Domain whose subdomains every machine resolves to itself (RFC 6761, section 6.3).
const LOCALHOST: &str = "localhost";

/// Returns these domains and `localhost`.
pub fn with_localhost(domains: &[String]) -> Vec<String> {
    [domains, &[LOCALHOST.to_owned()]].concat()
}

/// Returns the name before `.localhost` in a host. It is a bucket or just another name of the server.
pub fn name_below_localhost(host: &str) -> Option<String> {
    let has_domain = ascii_fields(host, b'.')
        .skip(1)
        .filter_map(|label| label.get(..LOCALHOST.len()))
        .any(|start| start.eq_ignore_ascii_case(LOCALHOST));
    has_domain.then(|| bucket_of(host, &[LOCALHOST.to_owned()])).flatten()
}

/// Returns the bucket in `bucket.domain[:port]`.
pub fn bucket_of(host: &str, domains: &[String]) -> Option<String> {
    if domains.is_empty() {
        return None;
    }
    let name = name_of_host(host);
    // The longest matching domain counts, because a domain can be a subdomain of another one.
    let buckets = domains.iter().filter_map(|domain| name.strip_suffix(domain.as_str())?.strip_suffix('.'));
    let bucket = buckets.filter(|bucket| !bucket.is_empty()).min_by_key(|bucket| bucket.len());
    bucket.filter(|_| !domains.contains(&name)).map(str::to_owned)
}
