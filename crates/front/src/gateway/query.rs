//! Parsed query of a request.

use std::borrow::Cow;

use super::read_marks::ReadMarks;
use crate::base::ascii_fields;
use crate::base::split_at_ascii;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Query parameters in the order sent, with decoded names and values. As on AWS, a parameter without `=` has
/// an empty value, and the first of several parameters with the same name counts.
#[derive(Debug, Default)]
pub struct Query<'a> {
    parameters: Vec<(Cow<'a, str>, Cow<'a, str>)>,
    read: ReadMarks,
}

impl<'a> Query<'a> {
    /// Parses a query without its question mark. A `+` is a space, as in HTML forms. Returns `InvalidURI` if
    /// the percent-encoding is invalid or the result is not UTF-8.
    pub fn parse(raw: &'a str) -> Result<Self, Error> {
        let mut parameters = Vec::new();
        for parameter in ascii_fields(raw, b'&').filter(|parameter| !parameter.is_empty()) {
            let (name, value) = split_at_ascii(parameter, b'=').unwrap_or((parameter, ""));
            parameters.push((decode_form(name)?, decode_form(value)?));
        }
        Ok(Self { parameters, read: ReadMarks::default() })
    }

    /// Reads `UploadId` and `PartNumber`, as the SDKs name their arguments, as the parameters of a part. AWS accepts such a
    /// request, and as a PutObject it would replace the object with the part.
    pub(super) fn normalize_part(&mut self) {
        const SPELLINGS: [(&str, &str); 2] = [("UploadId", "uploadId"), ("PartNumber", "partNumber")];
        if !SPELLINGS.iter().all(|(sent, meant)| self.peek(sent).is_some() && self.peek(meant).is_none()) {
            return;
        }
        for (name, _) in &mut self.parameters {
            if let Some((_, meant)) = SPELLINGS.into_iter().find(|(sent, _)| name == sent) {
                *name = Cow::Borrowed(meant);
            }
        }
    }

    /// Returns the value of `name`. The value is empty if the parameter was sent without one.
    pub fn get(&self, name: &str) -> Option<&str> {
        let mut numbered = self.parameters.iter().enumerate();
        let (index, (_, value)) = numbered.find(|(_, (other, _))| other == name)?;
        self.read.mark(index);
        Some(value.as_ref())
    }

    /// Iterates over the values of all parameters called `name`.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        let numbered = self.parameters.iter().enumerate().filter(move |(_, (other, _))| other == name);
        numbered.map(|(index, (_, value))| {
            self.read.mark(index);
            value.as_ref()
        })
    }

    /// Returns the value of `name`, as [`Query::get`] does, and does not mark it as read.
    pub fn peek(&self, name: &str) -> Option<&str> {
        self.parameters.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_ref())
    }

    /// Returns whether the parameter was sent.
    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Iterates over names and values in the order sent.
    pub fn parameters(&self) -> impl Iterator<Item = (&str, &str)> {
        self.parameters.iter().map(|(name, value)| (name.as_ref(), value.as_ref()))
    }

    /// Iterates over the names in the order sent.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.parameters.iter().map(|(name, _)| name.as_ref())
    }

    /// Iterates over the names of the parameters that were not read. Empty in release builds.
    pub fn unread(&self) -> impl Iterator<Item = &str> {
        self.names().enumerate().filter(|(index, _)| !self.read.is_marked(*index)).map(|(_, name)| name)
    }
}

fn decode_form(text: &str) -> Result<Cow<'_, str>, Error> {
    if text.contains('+') {
        return decoded(&text.replace('+', " ")).map(|text| Cow::Owned(text.into_owned()));
    }
    decoded(text)
}

/// Decodes percent-encoding once. Returns `InvalidURI` if it is invalid or the result is not UTF-8.
pub fn decoded(text: &str) -> Result<Cow<'_, str>, Error> {
    let invalid = || Error::new(ErrorCode::InvalidURI);
    let mut pieces = ascii_fields(text, b'%');
    let Some(first) = pieces.next().filter(|first| first.len() < text.len()) else {
        return Ok(Cow::Borrowed(text));
    };
    let mut bytes = Vec::with_capacity(text.len());
    bytes.extend_from_slice(first.as_bytes());
    for piece in pieces {
        let (digits, plain) = piece.as_bytes().split_first_chunk::<2>().ok_or_else(invalid)?;
        let [Some(high), Some(low)] = digits.map(|digit| char::from(digit).to_digit(16)) else {
            return Err(invalid());
        };
        bytes.push((high << 4 | low) as u8);
        bytes.extend_from_slice(plain);
    }
    String::from_utf8(bytes).map(Cow::Owned).map_err(|_| invalid())
}

#[cfg(test)]
#[path = "query_tests.rs"]
mod tests;
