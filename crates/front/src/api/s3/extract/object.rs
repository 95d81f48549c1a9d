//! Inputs of operations on objects.

use super::algorithm;
use super::attributes::attributes as new_attributes;
use super::bucket_of;
use super::conditions;
use super::copy_source;
use super::encryption;
use super::key_of;
use super::name_of;
use super::switch;
use crate::api::s3::reply::object::ReplyOptions;
use crate::api::s3::reply::object::RequestedAttributes;
use crate::gateway::query::decoded;
use crate::gateway::request::Request;
use crate::gateway::request::number;
use crate::ops::object::attributes;
use crate::ops::object::copy;
use crate::ops::object::delete;
use crate::ops::object::get;
use crate::ops::object::get::Selection;
use crate::ops::object::put;
use crate::ops::object::rename;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::ObjectKey;
use crate::s3::target::Target;

/// Returns the key that a request writes. A write cannot choose the version that it replaces.
fn written_key(request: &Request<'_>, target: &Target) -> Result<ObjectKey, Error> {
    if let Some(version) = request.query.get("versionId") {
        let message = "This operation does not accept a version-id.";
        return Err(Error::invalid_argument("versionId", version, message));
    }
    key_of(target)
}

/// Parses the input of PutObject.
pub fn put(request: &Request<'_>, target: &Target) -> Result<put::Input, Error> {
    Ok(put::Input {
        bucket: bucket_of(target)?,
        key: written_key(request, target)?,
        attributes: new_attributes(request)?,
        conditions: conditions::write(request)?,
        // The body contains the algorithm if the client sends a checksum.
        algorithm: None,
    })
}

/// Parses `x-amz-write-offset-bytes`, the offset at which PutObject appends. It must be the size of the
/// object.
pub fn write_offset(request: &Request<'_>) -> Result<Option<u64>, Error> {
    let header = "x-amz-write-offset-bytes";
    let Some(text) = request.text(header)? else { return Ok(None) };
    let invalid = |_| Error::invalid_argument(header, text, "The offset must be a number of bytes");
    text.parse().map(Some).map_err(invalid)
}

/// Parses the input of RenameObject.
pub fn rename(request: &Request<'_>, target: &Target) -> Result<rename::Input, Error> {
    let header = "x-amz-rename-source";
    let text = request.text(header)?.unwrap_or_default();
    let invalid = |message: &'static str| Error::invalid_argument(header, text, message);
    let key = decoded(text).map_err(|_| invalid("The name of the source must be URL-encoded UTF-8."))?;
    Ok(rename::Input {
        bucket: bucket_of(target)?,
        from: ObjectKey::new(key).map_err(|_| invalid("The name of the source is missing or too long."))?,
        to: written_key(request, target)?,
        source_conditions: conditions::rename_source(request)?,
        conditions: conditions::write(request)?,
    })
}

/// Parses the input of GetObject and HeadObject and the options of the reply. Only signed requests can
/// override reply headers. Otherwise an anonymous URL could show a public object with another content type.
pub fn get(
    request: &Request<'_>,
    target: &Target,
    is_signed: bool,
) -> Result<(get::Input, ReplyOptions), Error> {
    let selection = selection(request)?;
    let options = ReplyOptions {
        checksum: request
            .text("x-amz-checksum-mode")?
            .is_some_and(|mode| mode.eq_ignore_ascii_case("ENABLED")),
        parts_count: matches!(selection, Selection::Part(_)),
        overrides: overrides(request, is_signed)?,
    };
    let input = get::Input {
        name: name_of(request, target)?,
        selection,
        conditions: conditions::read(request)?,
        customer_key: encryption::reading_key(request)?,
    };
    Ok((input, options))
}

fn selection(request: &Request<'_>) -> Result<Selection, Error> {
    let range = request.text("range")?;
    let Some(part) = request.query.get("partNumber") else {
        return Ok(range.map_or(Selection::Whole, |range| Selection::Range(range.to_owned())));
    };
    if range.is_some() {
        let message = "Cannot specify both Range header and partNumber query parameter";
        return Err(Error::with(ErrorCode::InvalidRequest, message));
    }
    part_number(part).map(Selection::Part)
}

/// Parses a part number from 1 to 10,000.
pub fn part_number(text: &str) -> Result<u16, Error> {
    match text.parse::<u16>() {
        Ok(number @ 1..=10_000) => Ok(number),
        _ => {
            let message = "Part number must be an integer between 1 and 10000, inclusive";
            Err(Error::invalid_argument("partNumber", text, message))
        }
    }
}

/// `response-…` parameters and the reply headers that they override.
const OVERRIDES: [(&str, &str); 6] = [
    ("response-cache-control", "cache-control"),
    ("response-content-disposition", "content-disposition"),
    ("response-content-encoding", "content-encoding"),
    ("response-content-language", "content-language"),
    ("response-content-type", "content-type"),
    ("response-expires", "expires"),
];

fn overrides(request: &Request<'_>, is_signed: bool) -> Result<Vec<(&'static str, String)>, Error> {
    let mut overrides = Vec::new();
    for (parameter, header) in OVERRIDES {
        let Some(value) = request.query.get(parameter) else { continue };
        if !is_signed {
            let message = "Request specific response headers cannot be used for anonymous GET requests.";
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        if value.bytes().any(|byte| byte < b' ' && byte != b'\t' || byte == 127) {
            return Err(Error::invalid_argument(
                parameter,
                value,
                "Header value cannot be represented using ISO-8859-1.",
            ));
        }
        overrides.push((header, crate::gateway::request::latin1(value.as_bytes()).into_owned()));
    }
    Ok(overrides)
}

/// Parses the input of DeleteObject.
pub fn delete(request: &Request<'_>, target: &Target) -> Result<delete::Input, Error> {
    Ok(delete::Input {
        name: name_of(request, target)?,
        if_match: conditions::delete(request)?,
        bypass_governance: switch(request, "x-amz-bypass-governance-retention")?,
    })
}

/// Parses the input of CopyObject.
pub fn copy(request: &Request<'_>, target: &Target) -> Result<copy::Input, Error> {
    let source = copy_source::source(request)?;
    // MinIO's replication repeats the version of the source in the query.
    let version = request.query.get("versionId").and_then(|version| version.parse().ok());
    let repeats_source = version.is_some() && version == source.name.version;
    Ok(copy::Input {
        source,
        bucket: bucket_of(target)?,
        key: if repeats_source { key_of(target)? } else { written_key(request, target)? },
        replace_metadata: is_replace_directive(
            request,
            "x-amz-metadata-directive",
            "Unknown metadata directive.",
        )?,
        replace_tags: is_replace_directive(request, "x-amz-tagging-directive", "Unknown tagging directive.")?,
        attributes: new_attributes(request)?,
        conditions: conditions::write(request)?,
        algorithm: algorithm(request, "x-amz-checksum-algorithm")?,
    })
}

/// Returns whether a directive is `REPLACE`. The default is `COPY`.
fn is_replace_directive(
    request: &Request<'_>,
    header: &'static str,
    unknown: &'static str,
) -> Result<bool, Error> {
    match request.text(header)? {
        None | Some("COPY") => Ok(false),
        Some("REPLACE") => Ok(true),
        Some(other) => Err(Error::invalid_argument(header, other, unknown)),
    }
}

/// Maximum number of parts in one page of GetObjectAttributes.
const PARTS_PAGE_MAX: u64 = 1000;

/// Parses the input of GetObjectAttributes and the attributes that the reply contains.
pub fn attributes(
    request: &Request<'_>,
    target: &Target,
) -> Result<(attributes::Input, RequestedAttributes), Error> {
    let requested_attributes = requested_attributes(request)?;
    let max = match request.text("x-amz-max-parts")? {
        Some(text) => number("x-amz-max-parts", text, 0)?.min(PARTS_PAGE_MAX),
        None => PARTS_PAGE_MAX,
    };
    let marker = match request.text("x-amz-part-number-marker")? {
        Some(text) => number("x-amz-part-number-marker", text, 0)?,
        None => 0,
    };
    let input = attributes::Input {
        name: name_of(request, target)?,
        with_parts: requested_attributes.parts,
        max_parts: max as usize,
        part_marker: u16::try_from(marker).unwrap_or(u16::MAX),
        customer_key: encryption::reading_key(request)?,
    };
    Ok((input, requested_attributes))
}

/// Parses `x-amz-object-attributes`: comma-separated names in one or several headers.
fn requested_attributes(request: &Request<'_>) -> Result<RequestedAttributes, Error> {
    let text = request.joined_text("x-amz-object-attributes").unwrap_or_default();
    let mut requested_attributes = RequestedAttributes::default();
    for name in text.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        match name {
            "ETag" => requested_attributes.etag = true,
            "Checksum" => requested_attributes.checksum = true,
            "ObjectParts" => requested_attributes.parts = true,
            "StorageClass" => requested_attributes.storage_class = true,
            "ObjectSize" => requested_attributes.size = true,
            _ => {
                let message = "Invalid attribute name specified.";
                return Err(Error::invalid_argument("x-amz-object-attributes", name, message));
            }
        }
    }
    match requested_attributes == RequestedAttributes::default() {
        true => {
            let message = "The x-amz-object-attributes header specifying the attributes to be retrieved is either \
                           missing or empty";
            Err(Error::invalid_argument("x-amz-object-attributes", &text, message))
        }
        false => Ok(requested_attributes),
    }
}

#[cfg(test)]
#[path = "object_tests.rs"]
mod tests;
