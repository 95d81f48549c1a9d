//! Source object of a copy: `x-amz-copy-source`.

use crate::api::s3::extract::conditions;
use crate::api::s3::extract::encryption;
use crate::api::s3::extract::version;
use crate::api::s3::route::bucket_name;
use crate::api::s3::route::key_too_long;
use crate::gateway::query::decoded;
use crate::gateway::request::Request;
use crate::ops::object::ObjectRef;
use crate::ops::object::copy::CopySource;
use crate::s3::error::Error;
use crate::s3::name::InvalidKey;
use crate::s3::name::ObjectKey;

pub(in crate::api::s3) const HEADER: &str = "x-amz-copy-source";

/// Parses the source of a copy with its conditions and its SSE-C key.
pub fn source(request: &Request<'_>) -> Result<CopySource, Error> {
    let customer_key = encryption::source_key(request)?;
    Ok(CopySource { name: name(request)?, conditions: conditions::copy_source(request)?, customer_key })
}

/// Parses the source of a copy.
pub fn name(request: &Request<'_>) -> Result<ObjectRef, Error> {
    parse(text(request)?)
}

/// Returns the header with the source. Of a whole URL, only the path counts, as on AWS.
pub(in crate::api::s3) fn text<'a>(request: &'a Request<'_>) -> Result<&'a str, Error> {
    let text = request.text(HEADER)?.unwrap_or_default();
    let after_scheme = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    Ok(after_scheme.and_then(|rest| rest.split_once('/')).map_or(text, |(_, path)| path))
}

/// Parses `[/]bucket/key[?versionId=…]`. Bucket and key are decoded once, like a path. Clients that do not
/// encode the key can send only keys without percent signs, which decode to themselves.
pub(in crate::api::s3) fn parse(text: &str) -> Result<ObjectRef, Error> {
    let invalid = |message: &'static str| Error::invalid_argument(HEADER, text, message);
    let (path, query) = match text.split_once("?versionId=") {
        Some((path, version)) => (path, Some(version)),
        None => (text, None),
    };
    if path.starts_with("arn:") {
        return Err(super::not_implemented("Header", HEADER));
    }
    let version = query.map(version).transpose()?;
    let path = decoded(path).map_err(|_| invalid("Invalid copy source encoding."))?;
    let path = path.strip_prefix('/').unwrap_or(&path);
    let (bucket, key) = path.split_once('/').ok_or_else(|| invalid("Invalid copy source object key"))?;
    let key = ObjectKey::new(key).map_err(|error| match error {
        InvalidKey::Empty => invalid("Invalid copy source object key"),
        InvalidKey::TooLong => key_too_long(key.len()),
    })?;
    Ok(ObjectRef { bucket: bucket_name(bucket)?, key, version })
}

#[cfg(test)]
#[path = "copy_source_tests.rs"]
mod tests;
