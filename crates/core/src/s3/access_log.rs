//! Server access logs, with one line for each request
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/LogFormat.html>).

use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use super::date;
use super::operation::Operation;
use crate::base::Timestamp;

/// A line of the server access log. Missing values are written as `-`.
#[derive(Debug, Clone, Default)]
pub struct AccessLogEntry {
    /// Canonical id of the bucket owner.
    pub owner: String,
    /// Name of the bucket.
    pub bucket: String,
    /// Time at which the request arrived.
    pub received: Timestamp,
    /// IP address of the client.
    pub remote: Option<IpAddr>,
    /// Canonical id of an account, or the ARN of a user or role.
    pub requester: Option<String>,
    /// Id of the request.
    pub request_id: String,
    /// Operation, as [`name`] returns it.
    pub operation: String,
    /// Key of the object, percent-encoded.
    pub key: Option<String>,
    /// HTTP request line.
    pub line: String,
    /// HTTP status of the reply.
    pub status: u16,
    /// S3 error code.
    pub code: Option<&'static str>,
    /// Length of the reply's body in bytes.
    pub sent: u64,
    /// Length of the object in bytes.
    pub size: Option<u64>,
    /// Time until the last byte of the reply.
    pub total: Duration,
    /// Time until the first byte of the reply.
    pub turn_around: Duration,
    /// `Referer`.
    pub referer: Option<String>,
    /// `User-Agent`.
    pub user_agent: Option<String>,
    /// `versionId`.
    pub version: Option<String>,
    /// `x-amz-id-2`.
    pub host_id: &'static str,
    /// Location of the signature: `AuthHeader` or `QueryString`.
    pub signed: Option<&'static str>,
    /// `Host`.
    pub host: Option<String>,
}

impl fmt::Display for AccessLogEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = |text: &Option<String>| text.as_deref().unwrap_or("-").replace('"', "%22");
        write!(f, "{} {} [{}] ", self.owner, self.bucket, date::log(self.received))?;
        match self.remote {
            Some(address) => write!(f, "{address} ")?,
            None => write!(f, "- ")?,
        }
        let plain = |text: &Option<String>| text.as_deref().unwrap_or("-").replace([' ', '"'], "+");
        write!(f, "{} {} {} ", plain(&self.requester), self.request_id, self.operation)?;
        write!(f, "{} \"{}\" {} ", plain(&self.key), self.line.replace('"', "%22"), self.status)?;
        write!(f, "{} {} ", self.code.unwrap_or("-"), number(self.sent))?;
        write!(f, "{} ", number(self.size.unwrap_or(0)))?;
        write!(f, "{} {} ", self.total.as_millis(), self.turn_around.as_millis())?;
        write!(f, "\"{}\" \"{}\" ", quoted(&self.referer), quoted(&self.user_agent))?;
        write!(f, "{} {} ", plain(&self.version), self.host_id)?;
        let version = if self.signed.is_some() { "SigV4" } else { "-" };
        // This server logs no cipher suite, TLS version, access point or requirement for an ACL.
        write!(f, "{version} - {} {} - - -", self.signed.unwrap_or("-"), plain(&self.host))
    }
}

/// Formats a number of bytes; zero becomes `-`.
fn number(bytes: u64) -> String {
    if bytes == 0 { "-".to_owned() } else { bytes.to_string() }
}

/// Returns the name of an operation in the log, such as `REST.GET.OBJECT`.
pub fn name(protocol: &str, method: &str, operation: Operation) -> String {
    let method = match operation {
        Operation::CopyObject | Operation::UploadPartCopy => "COPY",
        _ => method,
    };
    format!("{protocol}.{method}.{}", resource(operation))
}

fn resource(operation: Operation) -> &'static str {
    use Operation as O;
    match operation {
        O::GetObject | O::HeadObject | O::PutObject | O::PostObject | O::DeleteObject | O::CopyObject => {
            "OBJECT"
        }
        O::ListObjectVersions => "BUCKETVERSIONS",
        O::DeleteObjects => "MULTI_OBJECT_DELETE",
        O::CreateMultipartUpload | O::ListMultipartUploads => "UPLOADS",
        O::UploadPart | O::UploadPartCopy => "PART",
        O::CompleteMultipartUpload | O::AbortMultipartUpload | O::ListParts => "UPLOAD",
        O::GetObjectAttributes => "OBJECT_ATTRIBUTES",
        O::GetObjectTagging | O::PutObjectTagging | O::DeleteObjectTagging => "OBJECT_TAGGING",
        O::GetBucketTagging | O::PutBucketTagging | O::DeleteBucketTagging => "TAGGING",
        O::ListTagsForResource | O::TagResource | O::UntagResource => "TAGGING",
        O::GetBucketAcl | O::PutBucketAcl | O::GetObjectAcl | O::PutObjectAcl => "ACL",
        O::GetBucketPolicy | O::PutBucketPolicy | O::DeleteBucketPolicy => "BUCKETPOLICY",
        O::GetBucketPolicyStatus => "POLICY_STATUS",
        O::GetBucketLocation => "LOCATION",
        O::GetBucketVersioning | O::PutBucketVersioning => "VERSIONING",
        O::GetBucketLogging | O::PutBucketLogging => "LOGGING_STATUS",
        O::GetBucketCors | O::PutBucketCors | O::DeleteBucketCors => "CORS",
        O::GetBucketWebsite | O::PutBucketWebsite | O::DeleteBucketWebsite => "WEBSITE",
        O::GetBucketNotificationConfiguration
        | O::PutBucketNotificationConfiguration
        | O::ListenBucketNotification => "NOTIFICATION",
        O::GetBucketRequestPayment | O::PutBucketRequestPayment => "REQUEST_PAYMENT",
        O::GetBucketAccelerateConfiguration | O::PutBucketAccelerateConfiguration => "ACCELERATE",
        O::GetBucketEncryption | O::PutBucketEncryption | O::DeleteBucketEncryption => "ENCRYPTION",
        O::GetBucketReplication | O::PutBucketReplication | O::DeleteBucketReplication => "REPLICATION",
        O::GetBucketLifecycleConfiguration
        | O::PutBucketLifecycleConfiguration
        | O::DeleteBucketLifecycle => "LIFECYCLE",
        O::GetPublicAccessBlock | O::PutPublicAccessBlock | O::DeletePublicAccessBlock => {
            "PUBLIC_ACCESS_BLOCK"
        }
        O::GetBucketOwnershipControls | O::PutBucketOwnershipControls | O::DeleteBucketOwnershipControls => {
            "OWNERSHIP_CONTROLS"
        }
        O::GetObjectLockConfiguration | O::PutObjectLockConfiguration => "OBJECT_LOCK",
        O::GetObjectRetention | O::PutObjectRetention => "OBJECT_LOCK_RETENTION",
        O::GetObjectLegalHold | O::PutObjectLegalHold => "OBJECT_LOCK_LEGALHOLD",
        O::Preflight => "PREFLIGHT",
        // All other operations on a bucket.
        _ => "BUCKET",
    }
}

#[cfg(test)]
#[path = "access_log_tests.rs"]
mod tests;
