//! Point reads and scans.

use std::sync::Arc;

use bytes::Bytes;
use rocksdb::ErrorKind;
use rocksdb::ReadOptions;
use rocksdb::ReadTier;

use super::Error;
use super::codec;
use super::codec::Stored;
use super::db::Database;
use super::error::ReplicaFault;
use super::inline;
use super::keys;
use super::keys::RowKey;
use super::records::Record;
use super::records::Usage;
use crate::base::BlobId;
use crate::base::BucketId;

/// Number of deleted rows that a read may skip if it must not block.
const TOMBSTONES_MAX: u64 = 64;

/// Data sources that a read may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadLevel {
    /// Memory only. Such a read never blocks the thread.
    Cached,
    /// Memory and disk.
    Any,
}

/// Result of a read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lookup<T> {
    /// The row exists.
    Found(T),
    /// The row does not exist.
    Absent,
    /// The row is not in memory, and the read level is [`ReadLevel::Cached`].
    WouldBlock,
}

impl<T> Lookup<T> {
    /// Returns the row if it exists.
    pub fn into_option(self) -> Option<T> {
        match self {
            Self::Found(row) => Some(row),
            Self::Absent | Self::WouldBlock => None,
        }
    }
}

/// Reader of a replica. It sees every commit that was acknowledged when it was created. Keep it only for a
/// short time: a replica can only be closed, for example to repair it, when no reader uses it.
#[derive(Clone)]
pub struct ReplicaReader {
    pub(super) database: Arc<Database>,
}

impl ReplicaReader {
    /// Returns the slot of the replica, which is unique within the process.
    pub fn replica(&self) -> u64 {
        self.database.slot
    }

    /// Reads a row.
    pub fn get<R: Record>(&self, key: &RowKey, level: ReadLevel) -> Result<Lookup<Stored<R>>, Error> {
        self.read(key, level, |row| codec::decode(key, row))
    }

    /// Reads an inline body.
    pub fn get_inline(&self, blob: BlobId, level: ReadLevel) -> Result<Lookup<Bytes>, Error> {
        let key = keys::inline(blob);
        self.read(&key, level, |value| inline::decode(&key, value))
    }

    /// Returns the exact counters of a bucket. This reads memory or one block.
    pub fn usage(&self, bucket: BucketId) -> Result<Usage, Error> {
        let row = self.get::<Usage>(&keys::usage(bucket), ReadLevel::Any)?;
        Ok(row.into_option().map(|row| row.record).unwrap_or_default())
    }

    /// Returns up to `limit` rows whose keys begin with `prefix` and are greater than `after`, in order.
    pub fn scan<R: Record>(
        &self,
        prefix: &RowKey,
        after: Option<&RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        let mut rows = Vec::new();
        let mut cursor = self.cursor(prefix)?;
        match after.filter(|after| after.bytes() >= prefix.bytes()) {
            Some(after) => cursor.seek([after.bytes(), &[0]].concat()),
            None => cursor.seek(prefix.bytes()),
        }
        while rows.len() < limit
            && let Some((key, row)) = cursor.item()
        {
            let key = RowKey::from_parts(prefix.family(), key.to_vec());
            let row = codec::decode(&key, row)?;
            rows.push((key, row));
            cursor.next();
        }
        cursor.status().map_err(|error| Error::rocksdb("scan", prefix.describe(), &error))?;
        Ok(rows)
    }

    /// Returns `true` if the data in memory proves that no key begins with `prefix`. This never blocks the thread.
    #[doc(hidden)]
    pub fn is_known_empty(&self, prefix: &RowKey) -> bool {
        let Ok(family) = self.database.family(prefix.family()) else { return false };
        let mut options = up_to_the_end(prefix);
        options.set_read_tier(ReadTier::BlockCache);
        options.set_max_skippable_internal_keys(TOMBSTONES_MAX);
        options.set_background_purge_on_iterator_cleanup(true);
        let mut cursor = self.database.db.raw_iterator_cf_opt(family, options);
        cursor.seek(prefix.bytes());
        !cursor.valid() && cursor.status().is_ok()
    }

    /// Returns an iterator over the keys that begin with `prefix`.
    pub(super) fn cursor(&self, prefix: &RowKey) -> Result<rocksdb::DBRawIterator<'_>, Error> {
        let family = self.database.family(prefix.family())?;
        Ok(self.database.db.raw_iterator_cf_opt(family, up_to_the_end(prefix)))
    }

    /// Returns an iterator over the keys that begin with `prefix` in a snapshot, for callers that need
    /// several consistent ones.
    pub(super) fn cursor_at<'a>(
        &self,
        snapshot: &'a rocksdb::Snapshot<'_>,
        prefix: &RowKey,
    ) -> Result<rocksdb::DBRawIterator<'a>, Error> {
        let family = self.database.family(prefix.family())?;
        Ok(snapshot.raw_iterator_cf_opt(family, up_to_the_end(prefix)))
    }

    /// Returns a snapshot of the database.
    pub(super) fn snapshot(&self) -> rocksdb::Snapshot<'_> {
        self.database.db.snapshot()
    }

    /// Reads a value and decodes it.
    pub(super) fn read<T>(
        &self,
        key: &RowKey,
        level: ReadLevel,
        decode: impl FnOnce(&[u8]) -> Result<T, Error>,
    ) -> Result<Lookup<T>, Error> {
        let mut options = ReadOptions::default();
        if level == ReadLevel::Cached {
            options.set_read_tier(ReadTier::BlockCache);
        }
        let family = self.database.family(key.family())?;
        let read = match self.database.db.get_pinned_cf_opt(family, key.bytes(), &options) {
            Ok(Some(row)) => decode(&row).map(Lookup::Found),
            Ok(None) => Ok(Lookup::Absent),
            Err(error) if level == ReadLevel::Cached && error.kind() == ErrorKind::Incomplete => {
                Ok(Lookup::WouldBlock)
            }
            Err(error) => Err(Error::rocksdb("read", key.describe(), &error)),
        };
        match read {
            // The caller then reads with [`ReadLevel::Any`], which tries another replica.
            Err(error) if level == ReadLevel::Cached && error.fault() != ReplicaFault::None => {
                Ok(Lookup::WouldBlock)
            }
            read => read,
        }
    }
}

fn up_to_the_end(prefix: &RowKey) -> ReadOptions {
    let mut options = ReadOptions::default();
    if let Some(end) = keys::successor(prefix.bytes()) {
        options.set_iterate_upper_bound(end);
    }
    options
}
