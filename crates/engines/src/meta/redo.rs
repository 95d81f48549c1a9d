//! Completes a failed write that is only partly in the database.
//!
//! A write can fail after its bytes are in the log, for example if there is no space for the sync. Then it is
//! in no memtable, and its callers get an error. The next start replays the log, which restores the complete
//! write. But meanwhile, RocksDB may have flushed the memtables of some column families; it does so by itself
//! when there is space again. For these families the log is obsolete, so they lack the write, and the others
//! get it: half a commit, such as an object without the reference that keeps its data.
//!
//! Only the last write can be affected, because after a failed write a database takes no other one before it
//! is opened again. Rows are only put or deleted, so repeating the last write changes nothing if it was
//! complete.
//!
//! A crash in between loses nothing, even with one replica. Opening the database makes the log obsolete and
//! moves it to the archive, where it stays regardless of its age (`WAL_size_limit_MB`; `logs` deletes the
//! oldest logs, but only of a database that was opened completely). Until something else is written, this log
//! ends with the newest sequence number, so the next start finds it there. The repeated write is an ordinary
//! one: after a crash it is complete or missing, and from then on it is the last one.

use std::collections::HashMap;

use rocksdb::ReadOptions;
use rocksdb::WriteBatch;
use rocksdb::WriteBatchIteratorCf;
use rocksdb::WriteOptions;

use super::Error;
use super::db::Database;
use super::keys::ColumnFamily;
use crate::sys::failpoint::failpoint;

/// Number of rows at the end of the log in which the last write is searched first. If the write is longer,
/// more rows are read.
const ROWS: u64 = 64;

/// Repeats the last write of the log if one of its rows is missing or differs.
pub(super) fn finish_last_write(database: &Database) -> Result<(), Error> {
    let Some(batch) = last_write(database) else { return Ok(()) };
    if is_complete(database, &batch)? {
        return Ok(());
    }
    let step = |error| Error::io("complete", &database.path, &error);
    failpoint!("meta::redo::before_write", error).map_err(step)?;
    tracing::warn!(
        replica = %database.path.display(),
        "a failed write was only partly stored, and is completed"
    );
    let mut options = WriteOptions::default();
    options.set_sync(true);
    database
        .db
        .write_opt(batch, &options)
        .map_err(|error| Error::rocksdb("complete", database.path.display().to_string(), &error))?;
    failpoint!("meta::redo::after_write", error).map_err(step)
}

/// Returns the last write of the log. A missing log was not replayed either.
fn last_write(database: &Database) -> Option<WriteBatch> {
    let newest = database.db.latest_sequence_number();
    let mut rows = ROWS;
    loop {
        // Writes that begin after this sequence number.
        let log = database.db.get_updates_since(newest.saturating_sub(rows)).ok()?;
        match log.map_while(Result::ok).last() {
            // If the log cannot be read to its end, this write is not the last one, and later writes may have
            // changed its rows.
            Some((first, batch)) => {
                return (first + batch.len() as u64 == newest + 1).then_some(batch);
            }
            None if rows >= newest => return None,
            None => rows = rows.saturating_mul(ROWS),
        }
    }
}

fn is_complete(database: &Database, batch: &WriteBatch) -> Result<bool, Error> {
    let mut named = Rows::default();
    let mut families = WriteBatch::new();
    for family in ColumnFamily::ALL {
        families.put_cf(database.family(*family)?, [], []);
    }
    families.iterate_cf(&mut named);
    let mut rows = Rows::default();
    batch.iterate_cf(&mut rows);
    // These rows are read only once, at the start.
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    for ((number, key), value) in &rows.last {
        let Some(at) = named.order.iter().position(|family| family == number) else { continue };
        let found = database.db.get_pinned_cf_opt(database.family(ColumnFamily::ALL[at])?, key, &options);
        let found = found.map_err(|error| Error::rocksdb("read", "the last write", &error))?;
        if found.as_deref() != value.as_deref() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Final rows of a batch, by the number of their column family. `None` means that the batch deletes the row.
#[derive(Default)]
struct Rows {
    last: HashMap<(u32, Vec<u8>), Option<Vec<u8>>>,
    /// Numbers of the column families, in the order of the rows.
    order: Vec<u32>,
}

impl WriteBatchIteratorCf for Rows {
    fn put_cf(&mut self, family: u32, key: &[u8], value: &[u8]) {
        self.order.push(family);
        self.last.insert((family, key.to_vec()), Some(value.to_vec()));
    }

    fn delete_cf(&mut self, family: u32, key: &[u8]) {
        self.last.insert((family, key.to_vec()), None);
    }

    fn merge_cf(&mut self, _family: u32, _key: &[u8], _value: &[u8]) {}
}

#[cfg(test)]
#[path = "redo_tests.rs"]
mod tests;
