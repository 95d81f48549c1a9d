//! Entries of the S3 server access log, for buckets that have logging enabled
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerLogs.html>).

use std::sync::Arc;

use percent_encoding::percent_decode_str;

use super::request::Request;
use super::request::latin1;
use super::request_log::RequestLog;
use super::request_log::logged_path;
use crate::base::Identity;
use crate::ops::Service;
use crate::ops::bucket::logging::is_logged;
use crate::s3::HOST_ID;
use crate::s3::access_log::AccessLogEntry;
use crate::s3::access_log::name;
use crate::s3::name::in_url;
use crate::s3::operation::Operation;
use crate::s3::target::Target;
use crate::store::AccessLogs;
use crate::store::Bucket;

/// Text in lower case that a secret follows in a URL.
const SECRETS: [&str; 5] = ["signature=", "security-token=", "customer-key=", "/-/s/", "#/s/"];

/// Entry of the server access log that lacks the result of the request.
pub struct PendingLogEntry {
    /// Entry with the values from the request head.
    pub entry: AccessLogEntry,
    /// Log that the entry is added to.
    pub logs: Arc<AccessLogs>,
}

/// Creates the entry of a request if its bucket has logging enabled. `protocol` begins the name of the operation.
pub fn begin_entry(
    service: &Service,
    request: &Request<'_>,
    bucket: &Bucket,
    target: &Target,
    request_log: &RequestLog,
    protocol: &str,
) -> Option<Box<PendingLogEntry>> {
    if !is_logged(bucket) {
        return None;
    }
    let text = |name| request.bytes(name).map(|value| latin1(value).into_owned());
    let signed = match (request.has("authorization"), is_presigned(request)) {
        (true, _) => Some("AuthHeader"),
        (false, true) => Some("QueryString"),
        (false, false) => None,
    };
    let entry = AccessLogEntry {
        owner: bucket.record.owner.clone(),
        bucket: bucket.record.name.clone(),
        received: service.clock().now(),
        remote: request_log.client.address,
        requester: request_log.identity.as_ref().and_then(requester),
        request_id: request_log.id().to_string(),
        operation: name(protocol, request.method, request_log.operation.unwrap_or(Operation::HeadBucket)),
        key: target.key.as_ref().map(|key| in_url(key.as_str()).into_owned()),
        line: format!("{} {} HTTP/1.1", request.method, without_secrets(request.path, request.raw_query)),
        // A page that was opened with a presigned URL sends that URL for each of its images.
        referer: text("referer").map(|url| {
            let (path, query) = url.split_once('?').unwrap_or((&url, ""));
            without_secrets(path, query)
        }),
        user_agent: text("user-agent"),
        version: request.query.get("versionId").map(|version| in_url(version).into_owned()),
        host_id: HOST_ID,
        signed,
        host: text("host"),
        ..AccessLogEntry::default()
    };
    Some(Box::new(PendingLogEntry { entry, logs: Arc::clone(service.access_logs()) }))
}

fn is_presigned(request: &Request<'_>) -> bool {
    request.query.names().any(|name| name.eq_ignore_ascii_case("x-amz-signature"))
}

/// Returns the canonical id of a root user, and the ARN of any other caller.
fn requester(identity: &Identity) -> Option<String> {
    let caller = identity.caller()?;
    Some(if caller.is_root() { caller.canonical_id.to_string() } else { caller.arn.clone() })
}

/// Returns a URL without signatures, session tokens, SSE-C keys and the token of a share link. Otherwise a reader
/// of the log could use the URL.
fn without_secrets(path: &str, query: &str) -> String {
    let redacted = |parameter: &str| {
        // The value can be another URL, in which these words are percent-encoded.
        let text = percent_decode_str(parameter).decode_utf8_lossy().to_ascii_lowercase();
        let has_secret = SECRETS.iter().any(|secret| text.contains(secret));
        match parameter.split_once('=') {
            Some((name, _)) if has_secret => format!("{name}=-"),
            _ => parameter.to_owned(),
        }
    };
    let separator = if query.is_empty() { "" } else { "?" };
    format!(
        "{}{separator}{}",
        logged_path(path),
        query.split('&').map(redacted).collect::<Vec<_>>().join("&")
    )
}
