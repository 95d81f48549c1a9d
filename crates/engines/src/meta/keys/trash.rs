//! Keys of the trash.
//!
//! An entry is in the column family `version`, behind a bucket id that no bucket has, in the order of object keys. A row in
//! the column family `outbox` lists it in the order of time.

use std::fmt;
use std::str::FromStr;

use super::ColumnFamily;
use super::RowKey;
use super::SystemRow;
use super::escape;
use super::parsed::unescaped;
use crate::base::BucketId;
use crate::base::ParseIdError;
use crate::base::Timestamp;
use crate::meta::records::Layout;
use crate::meta::records::Object;

/// First bytes of all entries. They sort behind the versions of all buckets.
pub(super) const ENTRY: [u8; 8] = [0xff; 8];

/// Kind of the rows in the column family `outbox` that list the entries by time.
pub(super) const BY_TIME: u8 = 7;

const ID_BYTES: usize = 13;

/// The change that an entry of the trash can undo.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TrashKind {
    /// A version was deleted or overwritten. The entry has its content.
    Removed = 1,
    /// Tags, ACL or locks of a version were replaced. The entry has the old ones.
    Changed = 2,
    /// A version arrived that has an earlier date, so its date does not show since when it exists.
    Added = 3,
    /// An object got another key. The entry has its content, as that of a deletion has.
    Renamed = 4,
    /// A file of a home or team folder was deleted, so the next object with its key is another file. The entry has its content.
    Deleted = 5,
    /// People have deleted a file for good. The entry has the time and the number of the last one that they no longer see.
    Purged = 6,
}

impl TrashKind {
    /// Returns whether an entry of this kind owns the content of its version.
    pub const fn has_content(self) -> bool {
        matches!(self, Self::Removed | Self::Renamed | Self::Deleted)
    }

    /// Returns whether an entry of this kind has content or metadata that can be restored.
    pub const fn is_restorable(self) -> bool {
        !matches!(self, Self::Added | Self::Purged)
    }

    /// Returns the size of the content that only an entry keeps. After a rename, the object shares its part files with the entry.
    pub const fn content_bytes(self, object: &Object) -> u64 {
        if matches!(self, Self::Renamed) && !matches!(object.body.layout, Layout::Inline(_)) {
            0
        } else {
            object.head.size
        }
    }
}

bitflags::bitflags! {
    /// Properties of an entry. They share a byte with its kind, in bits that are zero in the formats before 14.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    pub struct TrashFlags: u8 {
        /// A standby has written the entry itself. The entry of the primary for the same change replaces it.
        const PROVISIONAL = 1 << 7;
        /// A comparison with the primary has written it. The primary may never have had what it keeps.
        const COMPARED = 1 << 6;
        /// Its version came from the primary, so the true time of the change is earlier, and unknown.
        const UNDATED = 1 << 5;
        /// It counts for its metadata as well as for its content.
        const CHARGED = 1 << 4;
        /// Its version was deleted by its id. The people of a home or team folder do not see it.
        const WITHDRAWN = 1 << 3;
    }
}

/// Id of an entry. Ids are in the order of time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TrashId {
    /// Time of the change.
    pub at: Timestamp,
    /// Orders the changes of one millisecond.
    pub number: u32,
    pub flags: TrashFlags,
    pub kind: TrashKind,
}

/// The fields in the key of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrashKey {
    pub bucket: BucketId,
    pub key: String,
    pub id: TrashId,
}

impl TrashId {
    /// Returns whether the entry has all of these flags.
    pub const fn has(self, flags: TrashFlags) -> bool {
        self.flags.contains(flags)
    }

    /// Returns whether a standby has written the entry itself.
    pub const fn is_provisional(self) -> bool {
        self.has(TrashFlags::PROVISIONAL)
    }

    fn to_bytes(self) -> Vec<u8> {
        let last = self.flags.bits() | self.kind as u8;
        [&self.at.as_millis().to_be_bytes()[..], &self.number.to_be_bytes(), &[last]].concat()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (at, rest) = bytes.split_first_chunk()?;
        let (number, &[last]) = rest.split_first_chunk()? else { return None };
        let flags = TrashFlags::from_bits_truncate(last);
        use TrashKind as K;
        let kinds = [K::Removed, K::Changed, K::Added, K::Renamed, K::Deleted, K::Purged];
        Some(Self {
            at: Timestamp::from_millis(u64::from_be_bytes(*at)),
            number: u32::from_be_bytes(*number),
            flags,
            kind: kinds.into_iter().find(|known| last == flags.bits() | *known as u8)?,
        })
    }
}

impl fmt::Display for TrashId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.to_bytes()))
    }
}

impl FromStr for TrashId {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, ParseIdError> {
        hex::decode(text).ok().and_then(|bytes| Self::from_bytes(&bytes)).ok_or(ParseIdError)
    }
}

impl TrashKey {
    /// Returns the key of the entry. References from blobs to the entry contain it.
    pub fn entry(&self) -> RowKey {
        let mut row = entries_of(self.bucket, &self.key);
        row.bytes.extend(self.id.to_bytes());
        row
    }

    /// Returns the key of the row that lists the entry by time.
    pub fn by_time(&self) -> RowKey {
        let mut row = by_time(self.bucket);
        row.bytes.extend(self.id.to_bytes());
        row.bytes.extend(self.key.as_bytes());
        row
    }

    /// Parses the key of an entry.
    pub fn of_entry(row: &RowKey) -> Option<Self> {
        let rest = row.bytes.strip_prefix(&ENTRY).filter(|_| row.family == ColumnFamily::Version)?;
        let (bucket, rest) = rest.split_first_chunk()?;
        let (key, id) = rest.split_last_chunk::<ID_BYTES>()?;
        Self::new(*bucket, unescaped(key)?, id)
    }

    /// Parses the key of a row that lists an entry by time.
    pub fn of_time_row(row: &RowKey) -> Option<Self> {
        let rest = row.bytes.strip_prefix(&[BY_TIME]).filter(|_| row.family == ColumnFamily::Outbox)?;
        let (bucket, rest) = rest.split_first_chunk()?;
        let (id, key) = rest.split_first_chunk::<ID_BYTES>()?;
        Self::new(*bucket, key.to_vec(), id)
    }

    fn new(bucket: [u8; 8], key: Vec<u8>, id: &[u8]) -> Option<Self> {
        let (bucket, key) = (BucketId(u64::from_be_bytes(bucket)), String::from_utf8(key).ok()?);
        Some(Self { bucket, key, id: TrashId::from_bytes(id)? })
    }
}

/// Returns whether a row is an entry of the trash.
pub fn is_entry(row: &RowKey) -> bool {
    row.family == ColumnFamily::Version && row.bytes.starts_with(&ENTRY)
}

/// Returns the prefix of the entries of all keys that begin with `prefix`.
pub fn entries_from(bucket: BucketId, prefix: &str) -> RowKey {
    let mut bytes = Vec::with_capacity(16 + prefix.len() + 2 + ID_BYTES);
    bytes.extend(ENTRY.into_iter().chain(bucket.0.to_be_bytes()));
    escape(prefix, &mut bytes);
    RowKey::from_parts(ColumnFamily::Version, bytes)
}

/// Returns the prefix of the entries of exactly this key.
pub fn entries_of(bucket: BucketId, key: &str) -> RowKey {
    let mut row = entries_from(bucket, key);
    row.bytes.extend([0, 0]);
    row
}

/// Returns the prefix of the rows that list the entries of all buckets by time.
pub fn all_by_time() -> RowKey {
    RowKey::from_parts(ColumnFamily::Outbox, vec![BY_TIME])
}

/// Returns the prefix of the rows that list the entries of a bucket by time.
pub fn by_time(bucket: BucketId) -> RowKey {
    RowKey::from_parts(ColumnFamily::Outbox, [&[BY_TIME][..], &bucket.0.to_be_bytes()].concat())
}

/// Returns a key behind all rows with this prefix whose next field is a time or a version.
pub fn behind(mut prefix: RowKey) -> RowKey {
    prefix.bytes.extend([u8::MAX; 17]);
    prefix
}

/// Returns a key between the entries of a key up to a time, and the later ones.
pub fn entries_until(bucket: BucketId, key: &str, until: Timestamp) -> RowKey {
    let mut row = entries_of(bucket, key);
    row.bytes.extend(until.as_millis().to_be_bytes());
    behind(row)
}

/// Returns the id under which the counters of a bucket's trash are stored.
pub const fn counters(bucket: BucketId) -> BucketId {
    BucketId(!bucket.0)
}

/// Returns the key of the time from which the trash of a bucket is complete.
pub fn horizon(bucket: BucketId) -> RowKey {
    SystemRow::TrashHorizon.key(format_args!("{:016x}", bucket.0))
}

/// Returns whether a row is a [`horizon`].
pub fn is_horizon(row: &RowKey) -> bool {
    SystemRow::of(row) == Some(SystemRow::TrashHorizon)
}

/// Returns whether a row belongs to the history of a bucket: an entry, a horizon, replaced settings or a deleted bucket. Each site
/// lets these rows expire itself.
pub fn is_history(row: &RowKey) -> bool {
    is_entry(row) || matches!(SystemRow::of(row), Some(SystemRow::TrashHorizon | SystemRow::TrashedBucket))
}

/// Returns the key of the time since which the server has a default for the trash.
pub fn default_since() -> RowKey {
    SystemRow::TrashDefault.row()
}

/// Returns the key of the size of the trash of all buckets.
pub fn total() -> RowKey {
    SystemRow::TrashTotal.row()
}

/// Returns the key of a deleted bucket, or of replaced settings of a bucket.
pub fn bucket(name: &str, id: TrashId) -> RowKey {
    SystemRow::TrashedBucket.key(format_args!("{name}/{id}"))
}

/// Returns the prefix of these rows, for the buckets with one name or for all.
pub fn buckets(name: Option<&str>) -> RowKey {
    name.map_or_else(
        || SystemRow::TrashedBucket.row(),
        |name| SystemRow::TrashedBucket.key(format_args!("{name}/")),
    )
}

#[cfg(test)]
#[path = "trash_tests.rs"]
mod tests;
