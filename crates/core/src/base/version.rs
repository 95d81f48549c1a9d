//! Version ids of objects.

use std::fmt;
use std::str::FromStr;

use serde::Deserialize;
use serde::Deserializer;
use serde::Serialize;
use serde::Serializer;
use serde::de::Error as _;
use serde::de::SeqAccess;
use serde::de::Visitor;

use super::ParseIdError;

/// Id of a version of an object. The ids of one key are ordered by the time of writing.
///
/// While versioning is not enabled, writes create the null version. A key has at most one. It has a position
/// in the same order, but its text is always `null`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/VersioningWorkflows.html>).
///
/// MinIO's ids are random UUIDs. A version that was imported from there keeps its UUID, which is what clients see, and has a position in
/// addition. Every request contains many ids, so they are small: the second half of the UUID is also the second half of the position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct VersionId {
    /// Number that grows from version to version, with [`NULL_BIT`] and [`IMPORTED_BIT`].
    number: u64,
    /// Distinguishes versions with the same number.
    count: u64,
    /// First half of the UUID of an imported version.
    uuid_start: u64,
}

/// Marks a null version that can follow other versions.
const NULL_BIT: u64 = 1 << 63;

/// Marks a version with a UUID. No number is so high.
const IMPORTED_BIT: u64 = 1 << 62;

impl VersionId {
    /// The null version that precedes all other versions. All objects of a bucket that never had versioning
    /// have this id.
    pub const NULL: Self = Self::from_bits(0);

    /// Id behind all versions of a key: a listing after it begins with the newest one.
    pub const LAST: Self = Self::new(IMPORTED_BIT - 1, u64::MAX);

    /// Creates a version id. `number` grows from version to version of a key, and is below 2^62: it is the time in
    /// microseconds, or, in ids of the first releases, the number of a commit. `count` distinguishes versions with the same
    /// number.
    pub const fn new(number: u64, count: u64) -> Self {
        Self { number, count, uuid_start: 0 }
    }

    /// Creates the id of a version that has this UUID at its source.
    pub const fn imported(number: u64, uuid: u128) -> Self {
        Self { number: number | IMPORTED_BIT, count: uuid as u64, uuid_start: (uuid >> 64) as u64 }
    }

    /// Returns the UUID if the version was imported.
    pub const fn uuid(self) -> Option<u128> {
        match self.number & IMPORTED_BIT {
            0 => None,
            _ => Some((self.uuid_start as u128) << 64 | self.count as u128),
        }
    }

    /// Returns whether a client has named a version by its UUID, so that the position is not known.
    pub const fn needs_position(&self) -> bool {
        self.number == IMPORTED_BIT
    }

    /// Returns the null version with the same position in the order.
    #[must_use]
    pub const fn to_null(self) -> Self {
        Self::new(self.number() | NULL_BIT, self.count)
    }

    /// Returns whether the text of the id is `null`.
    pub const fn is_null(self) -> bool {
        self.number == 0 && self.count == 0 || self.number & NULL_BIT != 0
    }

    /// Returns the position in the order: later versions have a higher one. It is below 2^126.
    pub const fn position(self) -> u128 {
        (self.number() as u128) << 64 | self.count as u128
    }

    /// Returns the number that [`Self::new`] got.
    pub const fn number(self) -> u64 {
        self.number & !(NULL_BIT | IMPORTED_BIT)
    }

    /// Returns the version at this position that is not a null version.
    pub const fn from_position(position: u128) -> Self {
        Self::new((position >> 64) as u64 & !NULL_BIT, position as u64)
    }

    /// Returns the position, and whether this is a null version, as one number.
    pub const fn to_bits(self) -> u128 {
        ((self.number & !IMPORTED_BIT) as u128) << 64 | self.count as u128
    }

    /// Returns the id with these bits.
    pub const fn from_bits(bits: u128) -> Self {
        Self::new((bits >> 64) as u64, bits as u64)
    }

    /// Returns the version id that continues a listing after this version, even if the version is deleted then.
    pub fn marker(self) -> String {
        if self.is_null() { self.to_string() } else { Self::from_bits(self.to_bits()).to_string() }
    }

    /// Returns whether both ids are the same version of one key. Their positions must be known.
    pub const fn is_same(self, other: Self) -> bool {
        self.is_null() && other.is_null() || !self.is_null() && self.to_bits() == other.to_bits()
    }
}

/// The id that clients see.
impl fmt::Display for VersionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_null() {
            return f.write_str("null");
        }
        let Some(uuid) = self.uuid() else { return write!(f, "{:032x}", self.to_bits()) };
        let text = format!("{uuid:032x}");
        let part = |range| text.get(range).unwrap_or_default();
        write!(f, "{}-{}-{}-{}-{}", part(0..8), part(8..12), part(12..16), part(16..20), part(20..32))
    }
}

impl FromStr for VersionId {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, ParseIdError> {
        if text == "null" {
            return Ok(Self::NULL);
        }
        let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        let number = |text: &str| {
            let is_number = text.len() == 32 && text.bytes().all(is_digit);
            is_number.then(|| u128::from_str_radix(text, 16).ok()).flatten().ok_or(ParseIdError)
        };
        let hyphens = text.bytes().enumerate().filter(|(_, byte)| *byte == b'-').map(|(index, _)| index);
        if hyphens.eq([8, 13, 18, 23]) {
            return Ok(Self::imported(0, number(&text.replace('-', ""))?));
        }
        let id = Self::from_bits(number(text)?);
        if id.is_null() || id.number & IMPORTED_BIT != 0 { Err(ParseIdError) } else { Ok(id) }
    }
}

/// In rows, an id is one number. That of an imported version has [`IMPORTED_BIT`], and the rest of its UUID follows.
impl Serialize for VersionId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let bits = (self.number as u128) << 64 | self.count as u128;
        match self.uuid() {
            None => bits.serialize(serializer),
            Some(_) => (bits, self.uuid_start).serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for VersionId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Fields;

        impl<'de> Visitor<'de> for Fields {
            type Value = VersionId;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a version id")
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<VersionId, A::Error> {
                let missing = || A::Error::invalid_length(0, &self);
                let mut id = VersionId::from_bits(fields.next_element()?.ok_or_else(missing)?);
                if id.uuid().is_some() {
                    id.uuid_start = fields.next_element()?.ok_or_else(missing)?;
                }
                Ok(id)
            }
        }

        deserializer.deserialize_tuple(2, Fields)
    }
}

#[cfg(test)]
#[path = "version_tests.rs"]
mod tests;
