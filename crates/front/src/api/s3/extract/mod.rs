//! Parses headers, query and document of a request into the input of an operation. There is one file for each
//! kind of target.
//!
//! `unsupported` denies headers of features that Holdall does not have.

pub mod access;
pub mod attributes;
pub mod bucket;
pub mod conditions;
pub mod copy_source;
pub mod encryption;
pub mod multipart;
pub mod object;
pub mod unsupported;

use crate::base::VersionId;
use crate::gateway::request::Request;
use crate::ops::object::ObjectRef;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::target::Target;

/// Returns a 501 error about a header, field or parameter.
pub fn not_implemented(kind: &'static str, name: &str) -> Error {
    Error::not_implemented(kind, name)
}

/// Returns the bucket of a target. Routing guarantees that there is one.
pub fn bucket_of(target: &Target) -> Result<BucketName, Error> {
    target.bucket.clone().ok_or_else(|| Error::new(ErrorCode::InvalidURI))
}

/// Returns the key of a target. Routing guarantees that there is one.
pub fn key_of(target: &Target) -> Result<ObjectKey, Error> {
    target.key.clone().ok_or_else(|| Error::new(ErrorCode::InvalidURI))
}

/// Returns bucket, key and version of the object that a request names.
pub fn name_of(request: &Request<'_>, target: &Target) -> Result<ObjectRef, Error> {
    let version = match request.query.get("versionId") {
        None => None,
        Some("") => {
            let message = "Version id cannot be the empty string";
            return Err(Error::invalid_argument("versionId", "", message));
        }
        Some(text) => Some(version(text)?),
    };
    Ok(ObjectRef { bucket: bucket_of(target)?, key: key_of(target)?, version })
}

/// Returns a query parameter. An empty one counts as missing.
pub(super) fn parameter(request: &Request<'_>, name: &str) -> Option<String> {
    request.query.get(name).filter(|text| !text.is_empty()).map(str::to_owned)
}

/// Returns 501 if the request has one of these headers.
fn refuse_headers(request: &Request<'_>, names: &[&str]) -> Result<(), Error> {
    names.iter().find(|name| request.has(name)).map_or(Ok(()), |name| Err(not_implemented("Header", name)))
}

/// Parses a version id.
pub fn version(text: &str) -> Result<VersionId, Error> {
    text.parse().map_err(|_| Error::invalid_argument("versionId", text, "Invalid version id specified"))
}

/// Parses a header that is `true` or `false`. A missing header counts as `false`.
pub fn switch(request: &Request<'_>, header: &'static str) -> Result<bool, Error> {
    match request.text(header)?.map(str::to_ascii_lowercase).as_deref() {
        None | Some("false") => Ok(false),
        Some("true") => Ok(true),
        Some(other) => Err(Error::invalid_argument(header, other, "The value must be true or false")),
    }
}

/// Parses the checksum algorithm in a header.
pub fn algorithm(request: &Request<'_>, header: &'static str) -> Result<Option<ChecksumAlgorithm>, Error> {
    let Some(name) = request.text(header)? else { return Ok(None) };
    match ChecksumAlgorithm::from_name(name) {
        Some(algorithm) => Ok(Some(algorithm)),
        None => {
            let names = ChecksumAlgorithm::ALL.map(ChecksumAlgorithm::name).join(", ");
            let message = format!(
                "Checksum algorithm provided is unsupported. Please try again with any of the valid types: [{names}]"
            );
            Err(Error::with(ErrorCode::InvalidRequest, message))
        }
    }
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
