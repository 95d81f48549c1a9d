//! Tags of objects and buckets (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-tagging.html>).

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use super::document;
use super::xml::read::parse;

/// Keys and values, sorted by key.
pub type Tags = Vec<(String, String)>;

/// Maximum number of tags of an object.
pub const OBJECT_TAGS_MAX: usize = 10;
/// Maximum number of tags of a bucket.
pub const BUCKET_TAGS_MAX: usize = 50;

/// Maximum length of keys and values in characters.
const KEY_CHARS_MAX: usize = 128;
const VALUE_CHARS_MAX: usize = 256;

/// The tags are invalid. The messages are those of AWS.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidTags {
    /// The header is not a valid query.
    #[error(
        "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters without tag name \
         duplicates."
    )]
    Encoding,
    /// The form field is not a valid XML document.
    #[error("The XML you provided was not well-formed or did not validate against our published schema")]
    Document,
    /// There are more tags than this maximum.
    #[error("The number of tags cannot be greater than {0}")]
    TooMany(usize),
    /// Two tags have the same key.
    #[error("Cannot provide multiple Tags with the same key")]
    Duplicate,
    /// A key is empty, too long, or contains invalid characters.
    #[error("The TagKey you have provided is invalid")]
    Key,
    /// A value is too long or contains invalid characters. It can be empty.
    #[error("The TagValue you have provided is invalid")]
    Value,
    /// The key is reserved for AWS.
    #[error("System tags cannot be added/updated by requester")]
    System,
}

/// Validates tags and sorts them.
pub fn checked(tags: Tags, max: usize) -> Result<Tags, InvalidTags> {
    for (key, value) in &tags {
        if key.is_empty() || !is_allowed(key, KEY_CHARS_MAX) {
            return Err(InvalidTags::Key);
        }
        if !is_allowed(value, VALUE_CHARS_MAX) {
            return Err(InvalidTags::Value);
        }
        if key.get(..4).is_some_and(|start| start.eq_ignore_ascii_case("aws:")) {
            return Err(InvalidTags::System);
        }
    }
    sorted(tags, max)
}

/// Validates the tags of an object that is copied from another server, and sorts them. Other servers allow more characters, and
/// keys that begin with `aws:`.
pub fn checked_of_copy(tags: Tags) -> Result<Tags, InvalidTags> {
    let fits = |text: &str, max| text.chars().count() <= max && !text.contains(char::is_control);
    for (key, value) in &tags {
        if key.is_empty() || !fits(key, KEY_CHARS_MAX) {
            return Err(InvalidTags::Key);
        }
        if !fits(value, VALUE_CHARS_MAX) {
            return Err(InvalidTags::Value);
        }
    }
    sorted(tags, OBJECT_TAGS_MAX)
}

/// Parses `x-amz-tagging` of an object that is copied from another server.
pub fn of_copy(text: &str) -> Result<Tags, InvalidTags> {
    checked_of_copy(query(text).ok_or(InvalidTags::Encoding)?)
}

fn sorted(mut tags: Tags, max: usize) -> Result<Tags, InvalidTags> {
    if tags.len() > max {
        return Err(InvalidTags::TooMany(max));
    }
    tags.sort_unstable();
    match tags.windows(2).any(|pair| pair[0].0 == pair[1].0) {
        true => Err(InvalidTags::Duplicate),
        false => Ok(tags),
    }
}

/// Returns whether the text contains only letters and digits of any language, spaces and `_.:/=+-@`.
fn is_allowed(text: &str, chars_max: usize) -> bool {
    let allowed =
        |c: char| c.is_alphanumeric() || c.is_whitespace() && !c.is_control() || "_.:/=+-@".contains(c);
    text.chars().count() <= chars_max && text.chars().all(allowed)
}

/// Parses the tags of a new object. `x-amz-tagging` has the form of a query, the field of a POST form is an
/// XML document.
pub fn of_new_object(text: &str) -> Result<Tags, InvalidTags> {
    let is_document = text.trim_start().starts_with('<');
    let tags = match is_document {
        // As on AWS, an empty document has no tags, whatever the name of its root.
        true if parse(text.as_bytes()).is_ok_and(|root| root.children.is_empty() && root.text.is_empty()) => {
            Tags::new()
        }
        true => document::tagging(text.as_bytes()).map_err(|_| InvalidTags::Document)?,
        false => query(text).ok_or(InvalidTags::Encoding)?,
    };
    checked(tags, OBJECT_TAGS_MAX).map_err(|error| match error {
        InvalidTags::Duplicate if !is_document => InvalidTags::Encoding,
        // The client has used another separator than `&`.
        InvalidTags::Value if !is_document && text.split('&').any(|pair| pair.matches('=').count() > 1) => {
            InvalidTags::Encoding
        }
        error => error,
    })
}

fn query(text: &str) -> Option<Tags> {
    let decoded = |text: &str| {
        let text = text.replace('+', " ");
        percent_decode_str(&text).decode_utf8().ok().map(Cow::into_owned)
    };
    let pairs = text.split('&').filter(|pair| !pair.is_empty());
    let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    pairs.map(|(key, value)| Some((decoded(key)?, decoded(value)?))).collect()
}

#[cfg(test)]
#[path = "tagging_tests.rs"]
mod tests;
