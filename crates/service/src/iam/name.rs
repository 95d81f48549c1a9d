//! Names and paths. Each value is checked when it is created, so that it cannot contain the separator of row
//! keys
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html#reference_iam-quotas-names>).

use std::fmt;
use std::ops::Deref;

use super::minio_name;

/// Name of an entity. Names that differ only in case are the same name in row keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Name(String);

impl Name {
    /// Longest name of a user or role, in characters.
    pub const SHORT: usize = 64;
    /// Longest name of all other entities, in characters.
    pub const LONG: usize = 128;

    /// Returns the name if it has 1 to `longest` letters, digits and characters of `_+=,.@-`.
    pub fn new(text: &str, longest: usize) -> Option<Self> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_+=,.@-".contains(&byte);
        let is_name = (1..=longest).contains(&text.len()) && text.bytes().all(is_allowed);
        is_name.then(|| Self(text.to_owned()))
    }

    /// Returns the name of an entity that can exist: a name of IAM, or the escaped form of a name from MinIO.
    #[doc(hidden)]
    pub fn existing(text: &str, longest: usize) -> Option<Self> {
        let escaped = || minio_name::escape(&minio_name::original(text)).filter(|escaped| escaped == text);
        Self::new(text, longest).or_else(|| escaped().map(Self))
    }

    /// Returns the name of an identity provider: its URL without the scheme, with up to 255 printable ASCII
    /// characters.
    pub fn of_url(url: &str) -> Option<Self> {
        let is_name = (1..=255).contains(&url.len()) && url.bytes().all(|byte| byte.is_ascii_graphic());
        is_name.then(|| Self(url.to_owned()))
    }
}

impl Deref for Name {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Path of an entity: `/` or `/…/`, in printable ASCII.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Path(String);

impl Path {
    /// Longest path, in characters.
    pub const LONGEST: usize = 512;

    /// Returns the path if it is valid.
    pub fn new(text: &str) -> Option<Self> {
        let is_path = text == "/" || (text.len() > 2 && text.starts_with('/') && text.ends_with('/'));
        let is_printable = text.bytes().all(|byte| byte.is_ascii_graphic());
        (is_path && is_printable && text.len() <= Self::LONGEST).then(|| Self(text.to_owned()))
    }

    /// Returns the path as text.
    pub fn into_string(self) -> String {
        self.0
    }
}

impl Default for Path {
    fn default() -> Self {
        Self("/".to_owned())
    }
}

impl Deref for Path {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

#[cfg(test)]
#[path = "name_tests.rs"]
mod tests;
