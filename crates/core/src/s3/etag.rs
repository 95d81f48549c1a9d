//! ETags: the MD5 digest of an object that was uploaded at once, or the MD5 of the digests of all parts, with
//! their number.

use std::fmt;
use std::str::FromStr;

use crate::base::Md5Digest;

/// ETag of an object or part, without quotes
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_Object.html>).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ETag {
    md5: Md5Digest,
    /// Number of parts; zero if the object was uploaded at once.
    parts: u16,
}

/// The text does not have the format of this server's ETags, so it matches none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ForeignETag;

impl ETag {
    /// Creates the ETag of an object that was uploaded at once.
    pub const fn plain(md5: Md5Digest) -> Self {
        Self { md5, parts: 0 }
    }

    /// Creates the ETag of a multipart object: the MD5 of the concatenated MD5 digests of its parts.
    pub fn multipart(parts: impl ExactSizeIterator<Item = Md5Digest>) -> Self {
        use md5::Digest as _;
        let count = u16::try_from(parts.len()).unwrap_or(u16::MAX);
        let mut digest = md5::Md5::new();
        parts.for_each(|md5| digest.update(md5));
        Self { md5: digest.finalize().into(), parts: count }
    }

    /// Creates the tag from its MD5 and the number of parts, which is 0 for an object written in one piece.
    pub const fn from_parts(md5: Md5Digest, parts: u16) -> Self {
        Self { md5, parts }
    }

    /// Returns the number of parts, which is 0 for an object written in one piece.
    pub const fn parts(&self) -> u16 {
        self.parts
    }

    /// Returns the MD5 digest.
    pub const fn md5(&self) -> Md5Digest {
        self.md5
    }

    /// Returns the value of the header `ETag`. Most replies have one, so it does not use `format!`.
    pub fn quoted(&self) -> Vec<u8> {
        if self.parts > 0 {
            return format!("\"{self}\"").into_bytes();
        }
        let mut text = vec![b'"'; 34];
        // This fails only if the lengths differ.
        let _ = hex::encode_to_slice(self.md5, &mut text[1..33]);
        text
    }
}

impl fmt::Display for ETag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = [0_u8; 32];
        hex::encode_to_slice(self.md5, &mut text).map_err(|_| fmt::Error)?;
        f.write_str(std::str::from_utf8(&text).map_err(|_| fmt::Error)?)?;
        if self.parts > 0 { write!(f, "-{}", self.parts) } else { Ok(()) }
    }
}

impl FromStr for ETag {
    type Err = ForeignETag;

    /// Parses an ETag with or without quotes, because clients send both.
    fn from_str(text: &str) -> Result<Self, ForeignETag> {
        let text = text.trim();
        let bare = text.strip_prefix('"').and_then(|t| t.strip_suffix('"')).unwrap_or(text);
        let (digest, parts) = match bare.split_once('-') {
            Some((digest, parts)) => (digest, parts.parse().map_err(|_| ForeignETag)?),
            None => (bare, 0),
        };
        let mut md5 = Md5Digest::default();
        hex::decode_to_slice(digest, &mut md5).map_err(|_| ForeignETag)?;
        Ok(Self { md5, parts })
    }
}

#[cfg(test)]
#[path = "etag_tests.rs"]
mod tests;
