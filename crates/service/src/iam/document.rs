//! Checks of policy documents before they are stored, so that every stored policy can be evaluated.

use super::Error;
use super::policy;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::minio;
use crate::s3::error_code::ErrorCode;

/// Characters of a policy from MinIO, where others have those of a managed policy. MinIO accepts 20 KiB, and writes them longer.
const MINIO_CHARS_MAX: usize = 24_576;

/// Checks that the text is a valid policy with at most `chars_max` characters, without white space.
pub(super) fn check(text: &str, purpose: PolicyType<'_>, chars_max: usize) -> Result<(), Error> {
    let document = PolicyDocument::parse(text, purpose)
        .map_err(|invalid| Error::with(ErrorCode::MalformedPolicyDocument, invalid.message))?;
    let is_large = document.is_minio() && chars_max == policy::CHARS_MAX;
    check_size(chars(&minio::unmark(text)), if is_large { MINIO_CHARS_MAX } else { chars_max })
}

/// Checks the size of one or more policies.
pub(super) fn check_size(chars: usize, chars_max: usize) -> Result<(), Error> {
    match chars <= chars_max {
        true => Ok(()),
        false => Err(limit_exceeded("PolicySize", chars_max)),
    }
}

/// Returns the number of characters that count for quotas: all but white space.
pub(super) fn chars(text: &str) -> usize {
    text.chars().filter(|char| !char.is_whitespace()).count()
}

/// Returns the error for an exceeded quota.
pub(super) fn limit_exceeded(quota: &str, max: usize) -> Error {
    Error::with(ErrorCode::LimitExceeded, format!("Cannot exceed quota for {quota}: {max}"))
}
