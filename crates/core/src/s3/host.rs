//! Bucket names in host names (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/VirtualHosting.html>).

/// Returns the host name without the port, in lower case.
pub fn name_of_host(host: &str) -> String {
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    };
    name.trim_end_matches('.').to_ascii_lowercase()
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
