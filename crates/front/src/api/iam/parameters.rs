//! Parameters of a request: names and values. Lists have numbered names (`Tags.member.1.Key`). Values are
//! checked against the limits of AWS
//! (<https://docs.aws.amazon.com/IAM/latest/APIReference/CommonParameters.html>).

use std::ops::RangeInclusive;

use crate::base::without_byte_order_mark;
use crate::gateway::query::Query;
use crate::iam::Name;
use crate::iam::Paging;
use crate::iam::Path;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Largest number of parameters. No action needs as many. Each takes many times its size in memory.
const PARAMETERS_MAX: usize = 4096;

/// Elements of the longest list.
const LIST_MAX: usize = 256;

/// Characters of the description of a role or a policy.
pub const DESCRIPTION_CHARS_MAX: usize = 1000;

/// Parameters of a request.
pub struct Parameters<'a>(Query<'a>);

impl<'a> Parameters<'a> {
    /// Parses a form.
    pub fn parse(form: &'a str) -> Result<Self, Error> {
        if form.bytes().filter(|byte| *byte == b'&').count() >= PARAMETERS_MAX {
            return Err(Error::with(ErrorCode::ValidationError, "The request has too many parameters."));
        }
        Query::parse(form).map(Self)
    }

    /// Returns the names of the parameters that were not read. Empty in release builds.
    pub fn unread(&self) -> Vec<&str> {
        self.0.unread().collect()
    }

    /// Returns a text. An empty text counts as missing.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name).filter(|text| !text.is_empty())
    }

    /// Returns a required text.
    pub fn required(&self, name: &str) -> Result<&str, Error> {
        self.text(name).ok_or_else(|| invalid(name, None, "Member must not be null"))
    }

    /// Returns a required policy document.
    pub fn policy(&self, name: &str) -> Result<&str, Error> {
        self.required(name).map(without_byte_order_mark)
    }

    /// Returns a text with at most `chars_max` characters. It can be empty.
    pub fn bounded(&self, name: &str, chars_max: usize) -> Result<Option<&str>, Error> {
        let text = self.0.get(name);
        match text.is_some_and(|text| text.chars().count() > chars_max) {
            true => Err(invalid(
                name,
                text,
                &format!("Member must have length less than or equal to {chars_max}"),
            )),
            false => Ok(text),
        }
    }

    /// Returns the name of an existing entity.
    pub fn name(&self, name: &str) -> Result<Name, Error> {
        let existing = self.text(name).and_then(|text| Name::existing(text, Name::LONG));
        existing.map_or_else(|| self.new_name(name, Name::LONG), Ok)
    }

    /// Returns the name of an existing user, if the request has one.
    pub fn user_name(&self) -> Result<Option<Name>, Error> {
        self.text("UserName").map(|_| self.name("UserName")).transpose()
    }

    /// Returns the name for a new entity, with at most `chars_max` characters.
    pub fn new_name(&self, name: &str, chars_max: usize) -> Result<Name, Error> {
        let text = self.required(name)?;
        let constraint = || format!("Member must match [\\w+=,.@-]+ and have at most {chars_max} characters");
        Name::new(text, chars_max).ok_or_else(|| invalid(name, Some(text), &constraint()))
    }

    /// Returns an optional name, with at most `chars_max` characters.
    pub fn optional_name(&self, name: &str, chars_max: usize) -> Result<Option<Name>, Error> {
        self.text(name).map(|_| self.new_name(name, chars_max)).transpose()
    }

    /// Returns an optional path.
    pub fn path(&self, name: &str) -> Result<Option<Path>, Error> {
        let Some(text) = self.text(name) else { return Ok(None) };
        let constraint = "Member must begin and end with / and have at most 512 characters";
        Path::new(text).map(Some).ok_or_else(|| invalid(name, Some(text), constraint))
    }

    /// Returns the start of the paths to list.
    pub fn path_prefix(&self) -> Result<String, Error> {
        let text = self.text("PathPrefix").unwrap_or("/");
        match text.starts_with('/') && text.len() <= Path::LONGEST {
            true => Ok(text.to_owned()),
            false => Err(invalid("PathPrefix", Some(text), "Member must begin with /")),
        }
    }

    /// Returns an optional number within bounds.
    pub fn number(&self, name: &str, bounds: RangeInclusive<u32>) -> Result<Option<u32>, Error> {
        let Some(text) = self.text(name) else { return Ok(None) };
        let number = text.parse().ok().filter(|number| bounds.contains(number));
        let constraint = || format!("Member must be between {} and {}", bounds.start(), bounds.end());
        number.map(Some).ok_or_else(|| invalid(name, Some(text), &constraint()))
    }

    /// Returns a boolean. The default is false.
    pub fn flag(&self, name: &str) -> Result<bool, Error> {
        match self.text(name) {
            None | Some("false") => Ok(false),
            Some("true") => Ok(true),
            other => Err(invalid(name, other, "Member must be true or false")),
        }
    }

    /// Returns position and size of the requested page.
    pub fn paging(&self) -> Result<Paging, Error> {
        let limit = self.number("MaxItems", 1..=Paging::LIMIT_MAX as u32)?;
        Paging::new(self.text("Marker"), limit.map(|limit| limit as usize))
    }

    /// Returns the elements of a list. `member` is empty for a list of texts, and `.Field` for a field of
    /// structures.
    pub fn list(&self, name: &str, member: &str) -> Result<Vec<String>, Error> {
        let mut elements = Vec::new();
        while let Some(element) = self.0.get(&format!("{name}.member.{}{member}", elements.len() + 1)) {
            if elements.len() == LIST_MAX {
                return Err(invalid(name, None, &format!("Member must have at most {LIST_MAX} elements")));
            }
            elements.push(element.to_owned());
        }
        Ok(elements)
    }

    /// Returns `Tags`.
    pub fn tags(&self) -> Result<Vec<(String, String)>, Error> {
        let keys = self.list("Tags", ".Key")?;
        let value =
            |number| self.0.get(&format!("Tags.member.{number}.Value")).unwrap_or_default().to_owned();
        Ok(keys.into_iter().enumerate().map(|(index, key)| (key, value(index + 1))).collect())
    }

    /// Returns an error if the request has one of these parameters. Ignoring the parameter of a missing
    /// feature would give a wrong result.
    pub fn reject_unsupported(&self, names: &[&str]) -> Result<(), Error> {
        match names.iter().find(|name| self.0.names().any(|given| given.starts_with(*name))) {
            Some(name) => {
                let message = format!("The parameter {name} is not supported.");
                Err(Error::with(ErrorCode::NotImplemented, message))
            }
            None => Ok(()),
        }
    }
}

/// Returns the error for an invalid value, with the message of AWS.
pub fn invalid(name: &str, value: Option<&str>, constraint: &str) -> Error {
    let mut chars = name.chars();
    let first = chars.next().map(|first| first.to_ascii_lowercase());
    let name: String = first.into_iter().chain(chars).collect();
    let value = value.map_or_else(
        || "null".to_owned(),
        |value| format!("'{}'", value.chars().take(200).collect::<String>()),
    );
    let message = format!(
        "1 validation error detected: Value {value} at '{name}' failed to satisfy constraint: {constraint}"
    );
    Error::with(ErrorCode::ValidationError, message)
}

#[cfg(test)]
#[path = "parameters_tests.rs"]
mod tests;
