//! Encoding of rows: `format (1) | revision (8, big-endian) | record (postcard)`.
//!
//! The committer sets the revision. A reader accepts formats up to its own and refuses newer ones. Newer
//! formats append their fields to the record: see [`read`].

use super::Error;
use super::error::MetadataErrorKind;
use super::keys::RowKey;
use super::records::Record;

pub(super) const REVISION: std::ops::Range<usize> = 1..9;
const RECORD: usize = REVISION.end;

/// A record with its revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stored<R> {
    /// Number of the commit that wrote the row.
    pub revision: u64,
    /// The record.
    pub record: R,
}

/// Initial capacity of a row. The row of an object with a few headers fits, so most rows are written without
/// reallocation.
const ROW_BYTES: usize = 256;

/// Encodes a row. Its revision is not set yet.
pub(super) fn encode<R: Record>(record: &R) -> Vec<u8> {
    let mut row = Vec::with_capacity(ROW_BYTES);
    row.resize(RECORD, 0);
    row[0] = R::FORMAT;
    append(row, record)
}

/// Returns `head` followed by the encoding of a value.
pub(super) fn append(mut head: Vec<u8>, value: &(impl serde::Serialize + ?Sized)) -> Vec<u8> {
    // Serialising into memory fails only for types that cannot be serialised at all.
    postcard::to_extend(value, &mut head).map(|()| head).unwrap_or_default()
}

pub(super) fn decode<R: Record>(key: &RowKey, row: &[u8]) -> Result<Stored<R>, Error> {
    let (revision, bytes) = split::<R>(key, row)?;
    let record = read(row[0], bytes).ok_or_else(|| Error::corrupt(key.describe(), "the record"))?;
    Ok(Stored { revision, record })
}

/// Decodes a record of this format, which may be older than the current one. Fields that were added later are
/// absent: an absent option, an empty list or string, zero and `false` are all encoded as one zero byte, so
/// zeros are appended for them.
pub(super) fn read<R: Record>(format: u8, record: &[u8]) -> Option<R> {
    match R::added_since(format) {
        0 => postcard::from_bytes(record).ok(),
        added => postcard::from_bytes(&[record, &vec![0; added]].concat()).ok(),
    }
}

/// Splits a row into its revision and the bytes of its record.
pub(super) fn split<'a, R: Record>(key: &RowKey, row: &'a [u8]) -> Result<(u64, &'a [u8]), Error> {
    let format = *row.first().ok_or_else(|| Error::corrupt(key.describe(), "an empty row"))?;
    if !R::reads(format) {
        return Err(Error::new("read", key.describe(), MetadataErrorKind::Newer(u16::from(format))));
    }
    let revision = revision(row).ok_or_else(|| Error::corrupt(key.describe(), "a short row"))?;
    Ok((revision, &row[RECORD..]))
}

pub(super) fn revision(row: &[u8]) -> Option<u64> {
    let bytes = row.get(REVISION)?;
    Some(bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}
