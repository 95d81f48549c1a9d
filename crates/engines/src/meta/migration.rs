//! Access for copies of the metadata: rows byte for byte, snapshots, and the pause and the end of a migration.

use rocksdb::ReadOptions;

use super::Error;
use super::MetadataStore;
use super::ReadLevel;
use super::ReplicaReader;
use super::Row;
use super::Stored;
use super::changed_rows::ChangedRows;
use super::keys;
use super::keys::ColumnFamily;
use super::keys::RowKey;
use super::keys::SystemRow;
use super::records::Record;

/// Rows that follow each other.
#[derive(Debug, Default)]
pub struct RowPage {
    /// The rows, in the order of their keys.
    pub rows: Vec<Row>,
    /// `true` if no row follows.
    pub is_last: bool,
}

/// The rows of a replica at one moment.
pub struct ReplicaSnapshot<'a> {
    reader: &'a ReplicaReader,
    snapshot: rocksdb::Snapshot<'a>,
}

impl ReplicaSnapshot<'_> {
    /// Returns the rows of a column family after `after`. The page ends when it has this many rows or bytes.
    /// It skips the chunks of previews: no copy gets them, so neither their size nor their damage may hold one up.
    pub fn rows(
        &self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        (rows_max, bytes_max): (usize, usize),
    ) -> Result<RowPage, Error> {
        let skipped = Some(SystemRow::PreviewChunk.row()).filter(|chunks| chunks.family() == family);
        let skipped = skipped.as_ref().map(RowKey::bytes);
        let first = after.map_or_else(Vec::new, |after| [after.bytes(), &[0]].concat());
        let rest = skipped.and_then(keys::successor).map(|start| (start.max(first.clone()), None));
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for (start, end) in [(first, skipped)].into_iter().chain(rest) {
            let mut options = ReadOptions::default();
            options.fill_cache(false);
            end.into_iter().for_each(|end| options.set_iterate_upper_bound(end));
            let mut cursor = self.snapshot.raw_iterator_cf_opt(self.reader.database.family(family)?, options);
            cursor.seek(start);
            while let Some((key, value)) = cursor.item() {
                if rows.len() >= rows_max || bytes >= bytes_max {
                    return Ok(RowPage { rows, is_last: false });
                }
                bytes += key.len() + value.len();
                rows.push(Row::new(RowKey::from_parts(family, key.to_vec()), value.to_vec()));
                cursor.next();
            }
            cursor.status().map_err(|error| Error::rocksdb("scan", family.name(), &error))?;
        }
        Ok(RowPage { rows, is_last: true })
    }

    /// Returns those of the rows that exist.
    pub fn existing_rows(&self, keys: &[RowKey]) -> Result<Vec<Row>, Error> {
        let mut rows = Vec::with_capacity(keys.len());
        for key in keys {
            let value = self.snapshot.get_cf(self.reader.database.family(key.family())?, key.bytes());
            let value = value.map_err(|error| Error::rocksdb("read", key.describe(), &error))?;
            rows.extend(value.map(|value| Row::new(key.clone(), value)));
        }
        Ok(rows)
    }
}

impl MetadataStore {
    /// Returns the record of the rows that commits change.
    pub fn changed_rows(&self) -> &ChangedRows {
        &self.set.changed_rows
    }

    /// Refuses all commits from now on, except those of [`Transaction::end_migration`](super::Transaction::end_migration).
    /// Commits that have begun still end: this is so when the next one was refused.
    pub fn pause_commits(&self) {
        self.set.pause(true);
    }

    /// Accepts commits again.
    pub fn resume_commits(&self) {
        self.set.pause(false);
    }

    /// Refuses all reads from now on, for this reason. Data in caches is outdated.
    pub fn close_reads(&self, reason: &str) {
        self.set.close_reads(Error::stopped(reason));
    }

    /// Makes all commits durable, also with [`Durability::Relaxed`](super::Durability::Relaxed).
    pub fn sync(&self) -> Result<(), Error> {
        self.leader()?.database.sync()
    }

    /// Returns an error if reads are refused.
    pub fn check_open(&self) -> Result<(), Error> {
        self.set.closed().map_or(Ok(()), |error| Err(error.clone()))
    }

    /// Returns an error if reads are refused, or if no replica is open.
    #[doc(hidden)]
    pub fn check_readable(&self) -> Result<(), Error> {
        self.check_open().and_then(|()| self.leader().map(drop))
    }

    /// Reads a row even if reads are refused.
    pub fn get_closed<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        Ok(self.leader()?.get(key, ReadLevel::Any)?.into_option())
    }

    pub(super) fn leader(&self) -> Result<ReplicaReader, Error> {
        let database = self.set.leader().ok_or_else(|| Error::stopped("no metadata replica is open"))?;
        Ok(ReplicaReader { database })
    }
}

impl ReplicaReader {
    /// Returns the rows of a column family after `after`. The page ends when it has this many rows or bytes.
    pub fn rows(
        &self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        (rows_max, bytes_max): (usize, usize),
    ) -> Result<RowPage, Error> {
        self.rows_of_now().rows(family, after, (rows_max, bytes_max))
    }

    /// Returns the rows as they are now, whatever is committed later.
    #[doc(hidden)]
    pub fn rows_of_now(&self) -> ReplicaSnapshot<'_> {
        ReplicaSnapshot { reader: self, snapshot: self.snapshot() }
    }

    /// Returns those of the rows that exist.
    pub fn existing_rows(&self, keys: &[RowKey]) -> Result<Vec<Row>, Error> {
        let row = |key: &RowKey| {
            let row = self.database.row(key).transpose()?;
            Some(row.map(|row| Row::new(key.clone(), row.to_vec())))
        };
        keys.iter().filter_map(row).collect()
    }

    /// Returns the estimated number of rows in a column family.
    pub fn estimated_rows(&self, family: ColumnFamily) -> u64 {
        let count = self.database.family(family).ok().and_then(|family| {
            self.database.db.property_int_value_cf(family, "rocksdb.estimate-num-keys").ok().flatten()
        });
        count.unwrap_or(0)
    }
}
