//! Inputs of operations on buckets and listings.

use super::access;
use super::bucket_of;
use super::not_implemented;
use super::parameter;
use super::switch;
use crate::api::s3::misrouted::ADVICE;
use crate::api::s3::reply::bucket::Encoding;
use crate::api::s3::reply::bucket::ListForm;
use crate::gateway::request::Request;
use crate::ops::bucket::create;
use crate::ops::bucket::list as list_buckets;
use crate::ops::object::list;
use crate::ops::object::list_v2;
use crate::ops::object::list_versions;
use crate::ops::object::listed_metadata::ListedParts;
use crate::s3::document;
use crate::s3::error::Error;
use crate::s3::tagging;
use crate::s3::target::Target;

/// Parses the input of ListBuckets.
pub fn list(request: &Request<'_>) -> Result<list_buckets::Input, Error> {
    let max = match request.number("max-buckets", 1)? {
        Some(max) if max > list_buckets::MAX_BUCKETS as u64 => {
            let message = "Argument max-buckets must be an integer between 1 and 10000";
            return Err(Error::invalid_argument("max-buckets", &max.to_string(), message));
        }
        max => max,
    };
    Ok(list_buckets::Input {
        prefix: parameter(request, "prefix"),
        token: parameter(request, "continuation-token"),
        max_buckets: max.map(|max| max as usize),
        region: parameter(request, "bucket-region"),
    })
}

/// Parses the input of CreateBucket. The document `body` can be empty.
pub fn create(request: &Request<'_>, target: &Target, body: &[u8]) -> Result<create::Input, Error> {
    // Such a body can be the content of an object.
    let configuration = document::create_bucket_configuration(body).map_err(|error| {
        let error = Error::from(error);
        Error {
            message: format!("{} This request creates a bucket. {ADVICE}", error.message).into(),
            ..error
        }
    })?;
    if let Some(name) = configuration.unknown {
        return Err(not_implemented("Element", name));
    }
    if request.text("x-amz-bucket-namespace")?.is_some_and(|namespace| namespace != "global") {
        return Err(not_implemented("Header", "x-amz-bucket-namespace"));
    }
    Ok(create::Input {
        bucket: bucket_of(target)?,
        location: configuration.location,
        tags: tagging::checked(configuration.tags, tagging::BUCKET_TAGS_MAX)?,
        ownership: access::ownership(request)?,
        acl: access::acl(request)?,
        object_lock: switch(request, "x-amz-bucket-object-lock-enabled")?,
    })
}

/// Parses the input of ListObjects and the format of the reply.
pub fn objects(request: &Request<'_>, target: &Target) -> Result<(list::Input, ListForm), Error> {
    let form = ListForm { encoding: encoding(request)?, owner: true };
    Ok((list_input(request, target, "marker")?, form))
}

/// Parses the input of ListObjectsV2 and the format of the reply.
pub fn objects_v2(request: &Request<'_>, target: &Target) -> Result<(list_v2::Input, ListForm), Error> {
    let token = request.query.get("continuation-token");
    let owner = request.query.get("fetch-owner").is_some_and(|value| value.eq_ignore_ascii_case("true"));
    let form = ListForm { encoding: encoding(request)?, owner };
    let input =
        list_v2::Input { base: list_input(request, target, "start-after")?, token: token.map(str::to_owned) };
    Ok((input, form))
}

/// Parses the input of ListObjectVersions and the encoding of names.
pub fn versions(request: &Request<'_>, target: &Target) -> Result<(list_versions::Input, Encoding), Error> {
    let version_marker = request.query.get("version-id-marker").filter(|marker| !marker.is_empty());
    let has_key = request.query.get("key-marker").is_some_and(|marker| !marker.is_empty());
    if version_marker.is_some() && !has_key {
        let message = "A version-id marker cannot be specified without a key marker.";
        return Err(Error::invalid_argument("version-id-marker", "", message));
    }
    let base = list_input(request, target, "key-marker")?;
    let input = list_versions::Input { base, version_marker: version_marker.map(str::to_owned) };
    Ok((input, encoding(request)?))
}

/// Returns the optional parts that the entries of a listing should contain.
fn listed_parts(request: &Request<'_>) -> Result<ListedParts, Error> {
    let header = "x-amz-optional-object-attributes";
    let names = request.text(header)?.unwrap_or_default();
    if let Some(other) = names.split(',').map(str::trim).find(|name| !["", "RestoreStatus"].contains(name)) {
        return Err(Error::invalid_argument(header, other, "The only optional attribute is RestoreStatus"));
    }
    let metadata = request.query.get("metadata") == Some("true");
    Ok(ListedParts { metadata, restoration: names.contains("RestoreStatus") })
}

/// Parses the parameters that all object listings have. `marker` is the name of the parameter after which the
/// listing begins.
fn list_input(request: &Request<'_>, target: &Target, marker: &'static str) -> Result<list::Input, Error> {
    let max_keys = request.number("max-keys", 0)?.map_or(list::MAX_KEYS, |max| max as usize);
    Ok(list::Input {
        bucket: bucket_of(target)?,
        prefix: request.query.get("prefix").unwrap_or_default().to_owned(),
        delimiter: parameter(request, "delimiter"),
        marker: request.query.get(marker).unwrap_or_default().to_owned(),
        max_keys: max_keys.min(list::MAX_KEYS),
        parts: listed_parts(request)?,
    })
}

/// Parses `encoding-type`.
pub fn encoding(request: &Request<'_>) -> Result<Encoding, Error> {
    match request.query.get("encoding-type") {
        None | Some("") => Ok(Encoding::Plain),
        Some(name) if name.eq_ignore_ascii_case("url") => Ok(Encoding::Url),
        Some(name) => {
            let message = "Invalid Encoding Method specified in Request";
            Err(Error::invalid_argument("encoding-type", name, message))
        }
    }
}

#[cfg(test)]
#[path = "bucket_tests.rs"]
mod tests;
