//! `If-…` headers.

use super::refuse_headers;
use crate::gateway::request::Request;
use crate::s3::condition::Conditions;
use crate::s3::condition::WriteConditions;
use crate::s3::date;
use crate::s3::error::Error;

/// Parses the conditions of a read.
pub fn read(request: &Request<'_>) -> Result<Conditions, Error> {
    Ok(Conditions {
        if_match: request.entity_tags("if-match"),
        if_none_match: request.entity_tags("if-none-match"),
        if_modified_since: request.text("if-modified-since")?.and_then(date::parse_http),
        if_unmodified_since: request.text("if-unmodified-since")?.and_then(date::parse_http),
    })
}

/// Parses the conditions on the source of a copy.
pub fn copy_source(request: &Request<'_>) -> Result<Conditions, Error> {
    source(
        request,
        [
            "x-amz-copy-source-if-match",
            "x-amz-copy-source-if-none-match",
            "x-amz-copy-source-if-modified-since",
            "x-amz-copy-source-if-unmodified-since",
        ],
    )
}

/// Parses the conditions on the source of RenameObject.
pub fn rename_source(request: &Request<'_>) -> Result<Conditions, Error> {
    source(
        request,
        [
            "x-amz-rename-source-if-match",
            "x-amz-rename-source-if-none-match",
            "x-amz-rename-source-if-modified-since",
            "x-amz-rename-source-if-unmodified-since",
        ],
    )
}

fn source(request: &Request<'_>, names: [&'static str; 4]) -> Result<Conditions, Error> {
    let [if_match, if_none_match, if_modified_since, if_unmodified_since] = names;
    let at = |name: &'static str| {
        let Some(text) = request.text(name)? else { return Ok(None) };
        // An invalid date is an error here, because the condition would be lost. The standard HTTP date
        // headers ignore invalid dates.
        let read = date::parse_http(text).or_else(|| date::parse_iso(text));
        read.map(Some).ok_or_else(|| Error::invalid_argument(name, text, "The date cannot be read"))
    };
    Ok(Conditions {
        if_match: request.entity_tags(if_match),
        if_none_match: request.entity_tags(if_none_match),
        if_modified_since: at(if_modified_since)?,
        if_unmodified_since: at(if_unmodified_since)?,
    })
}

/// Parses the conditions of a write. S3 supports ETags only, no dates.
pub fn write(request: &Request<'_>) -> Result<WriteConditions, Error> {
    refuse_headers(request, &["if-modified-since", "if-unmodified-since"])?;
    Ok(WriteConditions {
        if_match: request.entity_tags("if-match"),
        if_none_match: request.entity_tags("if-none-match"),
    })
}

/// Parses the condition of a delete. S3 supports `If-Match` only.
pub fn delete(request: &Request<'_>) -> Result<Option<String>, Error> {
    refuse_headers(request, &["if-none-match", "if-modified-since", "if-unmodified-since"])?;
    Ok(request.entity_tags("if-match"))
}
