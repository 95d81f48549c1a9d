//! Rows outside the database: their encoding in backups, and in messages to a standby.

use bytes::Bytes;
use serde::Deserialize;
use serde::Deserializer;
use serde::Serialize;
use serde::Serializer;
use serde::de::DeserializeOwned;
use serde::de::Error as _;
use sha2::Digest as _;
use sha2::Sha256;

use super::ColumnFamily;
use super::Row;
use super::RowKey;
use super::codec;
use super::records::Record;

/// Level of zstd. Higher levels would cost more time than the transfer that they save.
const LEVEL: i32 = 3;

/// Maximum length of a document after decompression.
const PLAIN_BYTES_MAX: u64 = 256 << 20;

/// The state that a row must get.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Difference {
    /// The row is missing or different.
    Write(Row),
    /// The row must not exist.
    Delete(RowKey),
}

impl Difference {
    pub const fn key(&self) -> &RowKey {
        match self {
            Self::Write(row) => &row.key,
            Self::Delete(key) => key,
        }
    }
}

/// Bytes that are encoded in one piece, and not one by one.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RawBytes(pub Bytes);

/// Encodes a document.
pub fn encode(document: &impl Serialize) -> Vec<u8> {
    codec::append(Vec::new(), document)
}

/// Decodes a document. Returns `None` if the bytes are not one of this type.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}

/// Encodes and compresses a document.
pub fn compress(document: &impl Serialize) -> Option<Vec<u8>> {
    let plain = encode(document);
    let mut compressed = Vec::with_capacity(zstd_safe::compress_bound(plain.len()));
    zstd_safe::compress(&mut compressed, &plain, LEVEL).ok().map(|_| compressed)
}

/// Decompresses and decodes a document.
pub fn decompress<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let length =
        zstd_safe::get_frame_content_size(bytes).ok()?.filter(|length| *length <= PLAIN_BYTES_MAX)?;
    let mut plain = Vec::with_capacity(length as usize);
    zstd_safe::decompress(&mut plain, bytes).ok()?;
    decode(&plain)
}

impl Row {
    /// Creates a row without a revision.
    #[doc(hidden)]
    pub fn of<R: Record>(key: RowKey, record: &R) -> Self {
        Self::new(key, codec::encode(record))
    }

    /// Returns a digest of key and content, without the revision. Rows cannot be chosen to collide without the salt.
    #[doc(hidden)]
    pub fn digest(&self, salt: &[u8]) -> u64 {
        let (key, value) = (self.key.bytes(), self.value());
        let content = match self.key.family() {
            ColumnFamily::Inline => value,
            _ => value.get(codec::REVISION.end..).unwrap_or_default(),
        };
        let lengths = (key.len() as u64).to_be_bytes();
        let parts = [salt, &lengths, key, value.get(..1).unwrap_or_default(), content];
        let digest =
            parts.into_iter().fold(Sha256::new(), |digest, part| digest.chain_update(part)).finalize();
        digest.first_chunk().copied().map_or(0, u64::from_be_bytes)
    }
}

/// Bytes that are encoded like [`RawBytes`].
struct BorrowedBytes<'a>(&'a [u8]);

impl Serialize for BorrowedBytes<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.0)
    }
}

impl Serialize for RawBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for RawBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        <&[u8]>::deserialize(deserializer).map(|bytes| Self(Bytes::copy_from_slice(bytes)))
    }
}

/// The index of the column family in [`ColumnFamily::ALL`], and the bytes.
impl Serialize for RowKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.family() as u8, BorrowedBytes(self.bytes())).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for RowKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (family, bytes) = <(u8, &[u8])>::deserialize(deserializer)?;
        let family = ColumnFamily::ALL.get(usize::from(family)).ok_or_else(|| D::Error::custom("family"))?;
        Ok(Self::from_parts(*family, bytes.to_vec()))
    }
}

/// The key, and the value as the database has it.
impl Serialize for Row {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.key, BorrowedBytes(self.value())).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Row {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (key, value) = <(RowKey, &[u8])>::deserialize(deserializer)?;
        // The committer writes the revision into the value.
        let is_valid = key.family() == ColumnFamily::Inline || value.len() >= codec::REVISION.end;
        is_valid.then(|| Self::new(key, value.to_vec())).ok_or_else(|| D::Error::custom("a short row"))
    }
}

#[cfg(test)]
#[path = "transfer_tests.rs"]
mod tests;
