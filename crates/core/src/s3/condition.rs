//! Conditional requests (RFC 9110, section 13). The pages of GetObject, PutObject, CopyObject and
//! DeleteObject describe the differences of S3.

use std::borrow::Cow;

use super::etag::ETag;
use crate::base::Timestamp;

/// Conditions of a read request, for the object or for the source of a copy.
#[derive(Debug, Clone, Default)]
pub struct Conditions {
    /// `If-Match`.
    pub if_match: Option<String>,
    /// `If-None-Match`.
    pub if_none_match: Option<String>,
    /// `If-Modified-Since`. An invalid date is ignored, as RFC 9110 requires.
    pub if_modified_since: Option<Timestamp>,
    /// `If-Unmodified-Since`.
    pub if_unmodified_since: Option<Timestamp>,
}

/// Result of the conditions for an existing object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadConditionResult {
    /// All conditions are true.
    Holds,
    /// Status 304: the client already has this object.
    NotModified,
    /// Status 412, with the name of the condition that is false.
    Failed(&'static str),
}

/// A conditional write is not allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteConditionError {
    /// Status 412, with the name of the condition that is false.
    Failed(&'static str),
    /// Status 404 `NoSuchKey`: `If-Match` requires an existing object.
    NoSuchKey,
}

/// Conditions of a write request: `If-Match` and `If-None-Match`, each with ETags or `*`. AWS accepts only
/// `*` in `If-None-Match`; here it can also contain ETags, as in RFC 9110.
#[derive(Debug, Clone, Default)]
pub struct WriteConditions {
    /// `If-Match`.
    pub if_match: Option<String>,
    /// `If-None-Match`.
    pub if_none_match: Option<String>,
}

impl Conditions {
    /// Returns whether the request has no conditions.
    pub const fn is_empty(&self) -> bool {
        self.if_match.is_none()
            && self.if_none_match.is_none()
            && self.if_modified_since.is_none()
            && self.if_unmodified_since.is_none()
    }

    /// Returns the conditions that apply at this time. As on AWS, an `If-Modified-Since` in the future is ignored.
    #[doc(hidden)]
    pub fn at(&self, now: impl FnOnce() -> Timestamp) -> Cow<'_, Self> {
        match self.if_modified_since {
            Some(since) if since > now() => Cow::Owned(Self { if_modified_since: None, ..self.clone() }),
            _ => Cow::Borrowed(self),
        }
    }

    /// Checks the conditions for an object. ETags take precedence over dates (RFC 9110, section 13.2.2).
    pub fn read(&self, etag: &ETag, modified: Timestamp) -> ReadConditionResult {
        if let Some(failed) = self.precondition(etag, modified) {
            return ReadConditionResult::Failed(failed);
        }
        let unchanged = match (&self.if_none_match, self.if_modified_since) {
            (Some(tags), _) => matches(tags, etag),
            (None, Some(since)) => modified.as_secs() <= since.as_secs(),
            (None, None) => false,
        };
        if unchanged { ReadConditionResult::NotModified } else { ReadConditionResult::Holds }
    }

    /// Checks the conditions for the source of a copy. "Not modified" is an error here. Returns the name of
    /// the condition that is false.
    pub fn copy_source(&self, etag: &ETag, modified: Timestamp) -> Result<(), &'static str> {
        match self.read(etag, modified) {
            ReadConditionResult::Holds => Ok(()),
            ReadConditionResult::NotModified if self.if_none_match.is_some() => {
                Err("x-amz-copy-source-If-None-Match")
            }
            ReadConditionResult::NotModified => Err("x-amz-copy-source-If-Modified-Since"),
            ReadConditionResult::Failed("If-Match") => Err("x-amz-copy-source-If-Match"),
            ReadConditionResult::Failed(_) => Err("x-amz-copy-source-If-Unmodified-Since"),
        }
    }

    fn precondition(&self, etag: &ETag, modified: Timestamp) -> Option<&'static str> {
        match (&self.if_match, self.if_unmodified_since) {
            (Some(tags), _) => (!matches(tags, etag)).then_some("If-Match"),
            (None, Some(since)) => (modified.as_secs() > since.as_secs()).then_some("If-Unmodified-Since"),
            (None, None) => None,
        }
    }
}

impl WriteConditions {
    /// Returns whether the request has no conditions.
    pub const fn is_empty(&self) -> bool {
        self.if_match.is_none() && self.if_none_match.is_none()
    }

    /// Checks the conditions for the current object.
    pub fn write(&self, current: Option<&ETag>) -> Result<(), WriteConditionError> {
        match (&self.if_match, current) {
            (Some(_), None) => return Err(WriteConditionError::NoSuchKey),
            (Some(tags), Some(etag)) if !matches(tags, etag) => {
                return Err(WriteConditionError::Failed("If-Match"));
            }
            _ => {}
        }
        match (&self.if_none_match, current) {
            (Some(tags), Some(etag)) if matches(tags, etag) => {
                Err(WriteConditionError::Failed("If-None-Match"))
            }
            _ => Ok(()),
        }
    }
}

/// Returns whether a list of ETags, or `*`, matches `etag`. This server never sends weak ETags, but accepts
/// them if their value is equal.
fn matches(tags: &str, etag: &ETag) -> bool {
    tags.split(',').map(str::trim).any(|tag| {
        let tag = tag.strip_prefix("W/").unwrap_or(tag);
        tag == "*" || tag.parse() == Ok(*etag)
    })
}

#[cfg(test)]
#[path = "condition_tests.rs"]
mod tests;
