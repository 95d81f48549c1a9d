//! Garbage collection of RocksDB's blob files, for the space of deleted bodies.
//!
//! A body in a blob file without a key is garbage. RocksDB deletes it by rewriting the other bodies of the
//! file during a compaction of the keys. If this is always on, each compaction rewrites the bodies of all
//! keys in it, which costs more the more bodies there are. Therefore it is turned on when a fifth of all
//! bytes is garbage, and off when less than a tenth is. So the rewritten bytes stay proportional to the
//! deleted ones.

use rocksdb::Options;

use super::Error;
use super::db::Database;
use super::keys::ColumnFamily;
use super::space::SpareRoom;
use crate::sys::disk::RealDisk;

/// The collection begins when garbage is at least this percentage of all blob files, and more than the size
/// of one file …
const BEGIN_PERCENT: u64 = 20;
const BEGIN_BYTES: u64 = FILE_BYTES;
/// … and ends when garbage is less than this percentage.
const END_PERCENT: u64 = 10;

/// Size of a blob file. If bodies are deleted in the order in which they were written, complete files are
/// deleted without being read.
const FILE_BYTES: u64 = 64 << 20;

/// Name of the option that turns the collection on and off in an open database.
const SWITCH: &str = "enable_blob_garbage_collection";

/// Sets the options of the column family with the bodies.
pub(super) fn configure(options: &mut Options) {
    options.set_blob_file_size(FILE_BYTES);
    options.set_enable_blob_gc(false);
    // While the collection is on, files of any age are rewritten, oldest first.
    options.set_blob_gc_age_cutoff(1.0);
    options.set_blob_gc_force_threshold(END_PERCENT as f64 / 100.0);
    // The tables contain only keys of 16 bytes. Small tables make each step small.
    options.set_target_file_size_base(4 << 20);
    // A body counts as garbage only after a compaction has processed the deletion of its key.
    options.add_compact_on_deletion_collector_factory(0, 0, 0.5);
}

/// State of the garbage collection of a database.
#[derive(Default)]
pub(super) struct BlobGarbageCollection {
    is_collected: bool,
    room: SpareRoom,
}

impl BlobGarbageCollection {
    /// Turns the collection on or off if necessary.
    pub(super) fn update(&mut self, database: &Database) -> Result<(), Error> {
        let total = database.property(ColumnFamily::Inline, "rocksdb.live-blob-file-size")?;
        let garbage = database.property(ColumnFamily::Inline, "rocksdb.live-blob-file-garbage-size")?;
        // A running compaction has taken a part of its room already.
        let is_due = is_due(self.is_collected, garbage, total)
            && (self.is_collected || self.has_room(database, total.saturating_sub(garbage))?);
        if is_due != self.is_collected {
            let value = if is_due { "true" } else { "false" };
            let family = database.family(ColumnFamily::Inline)?;
            let set = database.db.set_options_cf(family, &[(SWITCH, value)]);
            set.map_err(|error| Error::rocksdb("set", SWITCH, &error))?;
            tracing::debug!(
                garbage,
                total,
                collected = is_due,
                "garbage collection of deleted bodies changed"
            );
            self.is_collected = is_due;
        }
        Ok(())
    }

    /// Returns whether the live bodies of the largest table fit on the disk once more. A compaction that fills it stops commits.
    fn has_room(&mut self, database: &Database, live_bytes: u64) -> Result<bool, Error> {
        let mut tables =
            database.db.live_files().map_err(|error| Error::rocksdb("list", "the tables", &error))?;
        tables.retain(|table| table.column_family_name == ColumnFamily::Inline.name());
        let sizes = || tables.iter().map(|table| table.size as u64);
        let needed_bytes = live_bytes / sizes().sum::<u64>().max(1) * sizes().max().unwrap_or_default();
        Ok(self.room.suffices(&RealDisk, &database.path, needed_bytes))
    }
}

fn is_due(is_collected: bool, garbage: u64, total: u64) -> bool {
    let is_part = |percent: u64| garbage.saturating_mul(100) >= total.saturating_mul(percent).max(1);
    match is_collected {
        true => is_part(END_PERCENT),
        false => garbage > BEGIN_BYTES && is_part(BEGIN_PERCENT),
    }
}

#[cfg(test)]
#[path = "blob_gc_tests.rs"]
mod tests;
