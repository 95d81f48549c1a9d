//! Attributes of a new object, from the headers of a request or the fields of a form.

use std::borrow::Cow;

use actix_web::http::header::HeaderName;
use actix_web::http::header::HeaderValue;

use super::access;
use super::encryption;
use super::not_implemented;
use crate::gateway::request::Request;
use crate::gateway::request::latin1_bytes;
use crate::ops::object::ContentHeaders;
use crate::ops::object::NewObjectAttributes;
use crate::s3::date;
use crate::s3::encoded_word;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::object_lock::is_on;
use crate::s3::replication::ORIGINAL_HEADER;

/// Maximum size of the user metadata in bytes: names without their prefix, and values
/// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingMetadata.html>).
pub const USER_METADATA_BYTES_MAX: usize = 2048;

/// Maximum size of the content headers of an object in bytes.
const CONTENT_HEADER_BYTES_MAX: usize = 8 << 10;

/// Source of object attributes: request headers or form fields.
pub trait Source {
    /// Returns all values of a header or field, joined by commas. The name is in lower case. The text has one
    /// `char` for each byte.
    fn joined_text(&self, name: &str) -> Option<String>;
    /// Returns the value of a header or field that can be sent only once.
    fn single_value(&self, name: &'static str) -> Result<Option<Cow<'_, str>>, Error>;
    /// Iterates over all names, in lower case. A name that was sent twice can occur twice.
    fn names(&self) -> impl Iterator<Item = &str>;
    /// Returns whether the request copies a version of another server. It then needs a permission of replication.
    fn copies_original(&self) -> bool {
        false
    }
}

impl Source for Request<'_> {
    fn joined_text(&self, name: &str) -> Option<String> {
        Request::joined_text(self, name)
    }

    fn single_value(&self, name: &'static str) -> Result<Option<Cow<'_, str>>, Error> {
        Ok(self.text(name)?.map(Cow::Borrowed))
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        Request::names(self)
    }

    fn copies_original(&self) -> bool {
        // CopyObject ignores the original.
        let has = |wanted| Request::names(self).any(|name| name == wanted);
        has(ORIGINAL_HEADER) && !has("x-amz-copy-source")
    }
}

/// Parses the attributes of a new object.
pub fn attributes(source: &impl Source) -> Result<NewObjectAttributes, Error> {
    let checked_text = |name: &'static str| -> Result<Option<String>, Error> {
        let Some(value) = source.joined_text(name) else { return Ok(None) };
        check_header_value(name, &value)?;
        Ok(Some(value))
    };
    let headers = ContentHeaders {
        content_type: checked_text("content-type")?.filter(|value| !value.is_empty()),
        cache_control: checked_text("cache-control")?,
        content_disposition: checked_text("content-disposition")?,
        content_encoding: checked_text("content-encoding")?.and_then(|value| without_aws_chunked(&value)),
        content_language: checked_text("content-language")?,
        expires: checked_text("expires")?,
        website_redirect: website_redirect_location(checked_text("x-amz-website-redirect-location")?)?,
    };
    // Other servers copy objects that were stored without this limit.
    if headers.bytes() > CONTENT_HEADER_BYTES_MAX && source.joined_text(ORIGINAL_HEADER).is_none() {
        let message = format!(
            "Content-Type, Cache-Control and the other stored headers have at most {CONTENT_HEADER_BYTES_MAX} bytes together."
        );
        return Err(Error::with(ErrorCode::MetadataTooLarge, message));
    }
    Ok(NewObjectAttributes {
        headers,
        user_metadata: user_metadata(source)?,
        storage_class: checked_text("x-amz-storage-class")?,
        acl: access::acl(source)?,
        tags: access::tags(source)?,
        retention: retention(source)?,
        legal_hold: legal_hold(source)?,
        encryption: encryption::requested(source)?,
    })
}

/// Parses the retention of a new object. The headers for mode and date must be sent together. Event holds are
/// refused, because the client relies on their protection.
fn retention(source: &impl Source) -> Result<Option<Retention>, Error> {
    if let Some(name) = source.names().find(|name| name.starts_with("x-amz-object-lock-event-hold")) {
        return Err(not_implemented("Header", name));
    }
    let (mode, until) = (
        source.single_value("x-amz-object-lock-mode")?,
        source.single_value("x-amz-object-lock-retain-until-date")?,
    );
    let (Some(mode), Some(until)) = (&mode, &until) else {
        let message = "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied";
        return match mode.is_none() && until.is_none() {
            true => Ok(None),
            false => Err(Error::with(ErrorCode::InvalidArgument, message)),
        };
    };
    let unknown = || Error::invalid_argument("x-amz-object-lock-mode", mode, "Unknown wormMode directive.");
    let unreadable = || {
        let message = "The retain until date must be provided in ISO 8601 format";
        Error::invalid_argument("x-amz-object-lock-retain-until-date", until, message)
    };
    Ok(Some(Retention {
        mode: RetentionMode::from_name(mode).ok_or_else(unknown)?,
        until: date::parse_iso(until).ok_or_else(unreadable)?,
    }))
}

fn legal_hold(source: &impl Source) -> Result<Option<bool>, Error> {
    let Some(status) = source.single_value("x-amz-object-lock-legal-hold")? else { return Ok(None) };
    let unknown = || {
        let message = "Legal Hold must be either of 'ON' or 'OFF'";
        Error::invalid_argument("x-amz-object-lock-legal-hold", &status, message)
    };
    is_on(&status).map(Some).ok_or_else(unknown)
}

/// Checks that a value can be returned in a header. Values of form fields can contain line breaks.
fn check_header_value(name: &str, value: &str) -> Result<(), Error> {
    match HeaderValue::from_bytes(&latin1_bytes(value)) {
        Ok(_) => Ok(()),
        Err(_) => Err(Error::invalid_argument(name, value, "The value cannot be sent in a header")),
    }
}

/// Removes `aws-chunked` from the content encoding. It describes the transfer, not the object.
fn without_aws_chunked(value: &str) -> Option<String> {
    if !value.to_ascii_lowercase().contains("aws-chunked") {
        return Some(value.to_owned());
    }
    let is_object_coding = |coding: &&str| !coding.is_empty() && !coding.eq_ignore_ascii_case("aws-chunked");
    let codings: Vec<&str> = value.split(',').map(str::trim).filter(is_object_coding).collect();
    (!codings.is_empty()).then(|| codings.join(","))
}

fn website_redirect_location(location: Option<String>) -> Result<Option<String>, Error> {
    let Some(location) = location else { return Ok(None) };
    if ["/", "http://", "https://"].iter().any(|start| location.starts_with(start)) {
        return Ok(Some(location));
    }
    let message = "The website redirect location must have a prefix of 'http://' or 'https://' or '/'.";
    Err(Error::with(ErrorCode::InvalidArgument, message))
}

/// Returns the `x-amz-meta-…` headers without their prefix, sorted by name.
fn user_metadata(source: &impl Source) -> Result<Vec<(String, String)>, Error> {
    let mut names: Vec<&str> = source.names().filter_map(|name| name.strip_prefix("x-amz-meta-")).collect();
    names.sort_unstable();
    names.dedup();
    let mut metadata = Vec::with_capacity(names.len());
    let mut size = 0;
    for name in names {
        let full = format!("x-amz-meta-{name}");
        let value = source.joined_text(&full).unwrap_or_default();
        if name.is_empty() || HeaderName::from_bytes(full.as_bytes()).is_err() {
            return Err(Error::invalid_argument("x-amz-meta", name, "The name cannot be sent as a header"));
        }
        // The limit is that of the text, so that a client can send back what it has read.
        size += name.len()
            + encoded_word::decode(&value).map_or_else(|| value.chars().count(), |text| text.len());
        let value = match check_header_value(&full, &value) {
            Ok(()) => value,
            Err(error) => {
                encoded_word::encode(std::str::from_utf8(&latin1_bytes(&value)).map_err(|_| error)?)
                    .into_owned()
            }
        };
        metadata.push((name.to_owned(), value));
    }
    if size > USER_METADATA_BYTES_MAX {
        return Err(Error::new(ErrorCode::MetadataTooLarge)
            .element("Size", size.to_string())
            .element("MaxSizeAllowed", USER_METADATA_BYTES_MAX.to_string()));
    }
    Ok(metadata)
}

#[cfg(test)]
#[path = "attributes_tests.rs"]
mod tests;
