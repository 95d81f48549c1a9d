//! Settings of the S3 API and the server log.

use std::net::Ipv4Addr;

use super::Config;
use super::given::Given;
use crate::base::Version2Requests;

/// Region, domains and defaults of the S3 API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct S3 {
    /// Region of all buckets; us-east-1.
    pub region: String,
    /// Domains for virtual-hosted-style requests: `bucket.s3.example.com` for `s3.example.com`. Lower case,
    /// without a port. If empty, the bucket is always in the path.
    pub domains: Vec<String>,
    /// Accepts signatures for other regions; true, because many clients cannot be configured.
    pub any_region: bool,
    /// Accepted requests with Signature Version 2; presigned URLs and forms.
    pub signature_v2: Version2Requests,
    /// Object ownership of new buckets; BucketOwnerEnforced.
    pub object_ownership: ObjectOwnership,
    /// Blocks public access to new buckets; true.
    pub block_public_access: bool,
}

impl Default for S3 {
    fn default() -> Self {
        Self {
            region: "us-east-1".to_owned(),
            domains: Vec::new(),
            any_region: true,
            signature_v2: Version2Requests::PresignedUrls,
            object_ownership: ObjectOwnership::BucketOwnerEnforced,
            block_public_access: true,
        }
    }
}

/// Owner of new objects in a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ObjectOwnership {
    /// The bucket owner owns all objects, and ACLs are disabled.
    BucketOwnerEnforced,
    /// The writer owns an object, unless it is written with the ACL `bucket-owner-full-control`.
    BucketOwnerPreferred,
    /// The writer owns an object.
    ObjectWriter,
}

/// Minimum level of messages in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Problems that an operator must solve.
    Error,
    /// Problems that an operator should look at.
    Warn,
    /// Starts, stops and changes.
    Info,
    /// Every request.
    Debug,
    /// Every step.
    Trace,
}

/// The server log, on standard error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Log {
    /// Minimum level of messages; info.
    pub level: Level,
    /// Writes each message as a JSON object instead of text; false.
    pub json: bool,
    /// Logs every request with one line, whatever the level; false.
    pub access: bool,
}

impl Default for Log {
    fn default() -> Self {
        Self { level: Level::Info, json: false, access: false }
    }
}

pub(super) fn apply_region(config: &mut Config, given: &Given) -> Option<()> {
    let region = given.text()?;
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let usable = (1..=32).contains(&region.len()) && region.bytes().all(allowed);
    usable.then(|| config.s3.region = region.to_owned())
}

pub(super) fn apply_cors_origins(config: &mut Config, given: &Given) -> Option<()> {
    cors_origins(given).map(|origins| config.cors_origins = origins)
}

pub(super) fn cors_origins(given: &Given) -> Option<Vec<String>> {
    let origins = given.list().iter().filter(|origin| *origin != "off");
    let origins = origins.map(|origin| origin.trim_end_matches('/').to_ascii_lowercase());
    given.list().iter().all(|origin| is_origin_pattern(origin)).then(|| origins.collect())
}

/// Returns whether a text has only characters of origins, and at most one `*`.
pub(super) fn is_origin_pattern(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"*:/.-_+[]".contains(&byte);
    !text.is_empty() && text.bytes().all(is_allowed) && text.matches('*').count() <= 1
}

pub(super) fn apply_domains(config: &mut Config, given: &Given) -> Option<()> {
    domains(given).map(|domains| config.s3.domains = domains)
}

pub(super) fn domains(given: &Given) -> Option<Vec<String>> {
    let domains: Vec<String> = given.list().iter().map(|domain| domain.to_ascii_lowercase()).collect();
    domains.iter().all(|domain| is_domain(domain)).then_some(domains)
}

/// Checks a domain: labels of letters, digits and inner hyphens, up to 63 bytes each and 253 bytes in total
/// (RFC 1123 section 2.1). IP addresses are not allowed, because they have no subdomains.
fn is_domain(domain: &str) -> bool {
    let is_label = |label: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        (1..=63).contains(&label.len())
            && label.bytes().all(is_allowed)
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    domain.len() <= 253 && domain.split('.').all(is_label) && domain.parse::<Ipv4Addr>().is_err()
}
