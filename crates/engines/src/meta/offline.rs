//! Read-only access to a database while no server runs. Nothing is written to it.
//!
//! The log is replayed into memory as at a start, after the same check for missing acknowledged rows.

use std::path::Path;

use bytes::Bytes;
use rocksdb::DBRawIterator;
use rocksdb::ReadOptions;

use super::Durability;
use super::Error;
use super::Options;
use super::codec;
use super::codec::Stored;
use super::db::Database;
use super::db::Setup;
use super::files;
use super::inline;
use super::keys;
use super::keys::ColumnFamily;
use super::keys::ParsedKey;
use super::keys::RowKey;
use super::records;
use super::records::Commit;
use super::records::Record;
use super::vote;
use crate::base::BlobId;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::meta::keys::SystemRow;
use crate::sys::disk::RealDisk;

/// Bytes to read ahead, because a scan reads all blocks.
const READ_AHEAD_BYTES: usize = 1 << 20;

/// Database that is open for reading.
pub struct OfflineDatabase {
    database: Database,
}

impl OfflineDatabase {
    /// Opens the database at `path`. Up to `cache_bytes` of blocks are kept in memory, and all of its log.
    ///
    /// # Errors
    /// Fails if there is no database, if acknowledged rows are missing from its log, if RocksDB cannot open
    /// it, or if a later release wrote it.
    pub fn open(path: &Path, cache_bytes: usize) -> Result<Self, Error> {
        let options = Options {
            durability: Durability::Strict,
            cache_bytes,
            write_buffer_bytes: 64 << 20,
            voters: 1,
            open_files: None,
        };
        let database = Database::open_read_only(path, 0, &Setup::new(&options, 1, Timestamp::default()))?;
        Ok(Self { database })
    }

    /// Returns the last commit.
    pub fn commit(&self) -> Result<Commit, Error> {
        self.database.last_commit()
    }

    /// Returns the epoch of the last start that committed to this replica. A replica with a lower epoch lacks
    /// acknowledged commits of later ones, even if its commit number is higher.
    pub fn epoch(&self) -> Result<u64, Error> {
        let row = self.get::<records::Epoch>(&SystemRow::Epoch.row())?;
        Ok(row.map_or(0, |row| row.record.number))
    }

    /// Returns the deployment that the database belongs to, if it was ever stored.
    pub fn deployment(&self) -> Result<Option<DeploymentId>, Error> {
        let key = SystemRow::Deployment.row();
        let Some(row) = self.get::<records::Cursor>(&key)? else { return Ok(None) };
        let id = row.record.position.try_into().map_err(|_| Error::corrupt(key.describe(), "not an id"))?;
        Ok(Some(DeploymentId::from_bytes(id)))
    }

    /// Reads a row.
    pub fn get<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        self.database.row(key)?.map(|row| codec::decode(key, &row)).transpose()
    }

    /// Returns whether a row exists, without decoding it.
    pub fn contains(&self, key: &RowKey) -> Result<bool, Error> {
        Ok(self.database.row(key)?.is_some())
    }

    /// Reads an inline body.
    pub fn inline(&self, blob: BlobId) -> Result<Option<Bytes>, Error> {
        let key = keys::inline(blob);
        self.database.row(&key)?.map(|value| inline::decode(&key, &value)).transpose()
    }

    /// Returns the rows whose keys begin with `prefix`, in order.
    pub fn rows(&self, prefix: &RowKey) -> Result<Rows<'_>, Error> {
        let mut options = ReadOptions::default();
        options.set_readahead_size(READ_AHEAD_BYTES);
        options.fill_cache(false);
        if let Some(end) = keys::successor(prefix.bytes()) {
            options.set_iterate_upper_bound(end);
        }
        let family = prefix.family();
        let mut cursor = self.database.db.raw_iterator_cf_opt(self.database.family(family)?, options);
        cursor.seek(prefix.bytes());
        Ok(Rows { cursor, family, begun: false })
    }

    /// Returns the estimated number of rows in a column family.
    pub fn estimate(&self, family: ColumnFamily) -> u64 {
        let count = self.database.family(family).ok().and_then(|family| {
            self.database.db.property_int_value_cf(family, "rocksdb.estimate-num-keys").ok().flatten()
        });
        count.unwrap_or(0)
    }
}

/// Rows, in the order of their keys.
pub struct Rows<'a> {
    cursor: DBRawIterator<'a>,
    family: ColumnFamily,
    begun: bool,
}

/// A row with its encoded record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// Key of the row.
    pub key: RowKey,
    bytes: Vec<u8>,
}

impl Rows<'_> {
    /// Returns the next row, or `None` after the last one.
    ///
    /// # Errors
    /// Fails if the next block is damaged. The iteration ends there.
    pub fn next_row(&mut self) -> Result<Option<Row>, Error> {
        if self.begun && self.cursor.valid() {
            self.cursor.next();
        }
        self.begun = true;
        match self.cursor.item() {
            Some((key, bytes)) => {
                let key = RowKey::from_parts(self.family, key.to_vec());
                Ok(Some(Row { key, bytes: bytes.to_vec() }))
            }
            None => {
                let ended = self.cursor.status();
                ended.map(|()| None).map_err(|error| Error::rocksdb("walk", self.family.name(), &error))
            }
        }
    }
}

impl Row {
    pub(super) const fn new(key: RowKey, bytes: Vec<u8>) -> Self {
        Self { key, bytes }
    }

    /// Returns the encoded value.
    pub(super) fn value(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the key and the encoded value.
    pub(super) fn into_parts(self) -> (RowKey, Vec<u8>) {
        (self.key, self.bytes)
    }

    /// Returns whether two rows are equal except for their revisions.
    pub fn has_same_content(&self, other: &Self) -> bool {
        let (own, others) = (&self.bytes, &other.bytes);
        // Inline bodies have no revision.
        let is_same = match self.key.family() {
            ColumnFamily::Inline => own == others,
            _ => {
                own.first() == others.first()
                    && own.get(codec::REVISION.end..) == others.get(codec::REVISION.end..)
            }
        };
        is_same && self.key == other.key
    }

    /// Returns the length of the encoded value.
    pub const fn length(&self) -> usize {
        self.bytes.len()
    }

    /// Parses the key. Returns `None` if no release up to this one writes such a key.
    pub fn parse(&self) -> Option<ParsedKey> {
        self.key.parse()
    }

    /// Decodes the record.
    pub fn decode<R: Record>(&self) -> Result<Stored<R>, Error> {
        codec::decode(&self.key, &self.bytes)
    }

    /// Decodes an inline value, and verifies its checksum.
    pub fn inline(&self) -> Result<Bytes, Error> {
        inline::decode(&self.key, &self.bytes)
    }
}

/// Returns whether the replica at `path` is marked as damaged and was not rebuilt yet.
pub fn awaits_rebuild(path: &Path) -> bool {
    vote::is_damaged(&RealDisk, path)
}

/// Deletes a database that was never used. Succeeds if there is none.
pub fn discard(path: &Path) -> Result<(), Error> {
    files::remove(path)
}
