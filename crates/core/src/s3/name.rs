//! Names of buckets and keys of objects. Their types contain only valid values.

use std::borrow::Cow;
use std::fmt;

use percent_encoding::AsciiSet;
use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::utf8_percent_encode;

/// The text is not a valid bucket name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the specified bucket is not valid")]
pub struct InvalidBucketName;

/// The text is not a valid key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKey {
    /// The key is longer than 1,024 bytes in UTF-8.
    #[error("your key is too long")]
    TooLong,
    /// The key is empty. A path without a key addresses the bucket.
    #[error("the key is empty")]
    Empty,
}

/// Name of a bucket. The rules are those for general purpose buckets
/// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html>).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BucketName(String);

/// Prefixes and suffixes that AWS reserves for other resources.
const RESERVED_PREFIXES: [&str; 2] = ["xn--", "sthree-"];
const RESERVED_SUFFIXES: [&str; 5] = ["-s3alias", "--ol-s3", ".mrap", "--x-s3", "--table-s3"];

impl BucketName {
    /// Validates a name. It has 3 to 63 lower-case letters, digits, dots and hyphens. Each label begins and
    /// ends with a letter or digit. The name must not look like an IPv4 address, and must not have a reserved
    /// prefix or suffix.
    pub fn new(name: &str) -> Result<Self, InvalidBucketName> {
        let valid = (3..=63).contains(&name.len())
            && name.split('.').all(is_label)
            && !is_ipv4(name)
            && !RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
            && !RESERVED_SUFFIXES.iter().any(|suffix| name.ends_with(suffix));
        if valid { Ok(Self(name.to_owned())) } else { Err(InvalidBucketName) }
    }

    /// Returns the name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for BucketName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn is_label(label: &str) -> bool {
    let inner = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !label.is_empty() && label.bytes().all(inner) && !label.starts_with('-') && !label.ends_with('-')
}

fn is_ipv4(name: &str) -> bool {
    name.split('.').count() == 4 && name.split('.').all(|part| part.bytes().all(|b| b.is_ascii_digit()))
}

/// Key of an object: 1 to 1,024 bytes of UTF-8. Keys are not normalized: `a//b`, `..` and both Unicode forms
/// of `é` are different keys (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-keys.html>).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectKey(String);

/// Maximum length of a key in bytes.
pub const KEY_BYTES_MAX: usize = 1024;

impl ObjectKey {
    /// Validates the length of `key` in bytes, not characters.
    pub fn new(key: impl Into<String>) -> Result<Self, InvalidKey> {
        let key = key.into();
        match key.len() {
            0 => Err(InvalidKey::Empty),
            1..=KEY_BYTES_MAX => Ok(Self(key)),
            _ => Err(InvalidKey::TooLong),
        }
    }

    /// Returns the key as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ObjectKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// All characters except letters, digits and `-_.~/*`. S3 encodes them for `encoding-type=url`.
const ENCODED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~').remove(b'/').remove(b'*');

/// Returns a name with percent-encoding for URLs.
pub fn in_url(name: &str) -> Cow<'_, str> {
    utf8_percent_encode(name, ENCODED).into()
}

#[cfg(test)]
#[path = "name_tests.rs"]
mod tests;
