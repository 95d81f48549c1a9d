//! Details of a signature that policies can check.

use super::Timestamp;

/// Details of the signature of a request, with the values of the condition keys for them
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/bucket-policy-s3-sigv4-conditions.html>).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SignatureInfo {
    /// `s3:authType`: `REST-HEADER`, `REST-QUERY-STRING` or `POST`.
    pub auth_type: &'static str,
    /// `s3:signatureversion`: `AWS4-HMAC-SHA256` or `AWS`.
    pub version: &'static str,
    /// Time of the signature. If the request does not contain it, the time is 1970, because the signature can
    /// have any age.
    pub at: Timestamp,
}

impl SignatureInfo {
    /// Returns the details of a signature of version 4.
    pub const fn version4(auth_type: &'static str, at: Timestamp) -> Self {
        Self { auth_type, version: "AWS4-HMAC-SHA256", at }
    }

    /// Returns the details of a signature of version 2.
    pub const fn version2(auth_type: &'static str, at: Timestamp) -> Self {
        Self { auth_type, version: "AWS", at }
    }

    /// Returns `s3:signatureAge` in milliseconds; zero if the client's clock is ahead.
    pub fn age_millis(&self, now: Timestamp) -> u64 {
        now.as_millis().saturating_sub(self.at.as_millis())
    }
}

/// Requests that are accepted with Signature Version 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Version2Requests {
    /// None.
    None,
    /// Presigned URLs and POST forms, because boto3, aws-cli 1 and s3cmd create them with version 2 by default.
    PresignedUrls,
    /// All: presigned URLs, signed headers and POST forms.
    All,
}
