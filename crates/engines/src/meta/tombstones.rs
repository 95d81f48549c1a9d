//! Removes the tombstones of deleted rows, so that scans need not skip them and the space of the rows comes back.
//!
//! RocksDB drops a tombstone in a compaction, and by itself compacts only while new rows arrive. So a replica flushes a memtable
//! that has many tombstones, and tables that have many are compacted down to the last level. When the deletions have ended, the
//! logs go too, because they still have the deleted rows.
//!
//! ```text
//!   many tombstones ─10 s─▶ flush of that column family ─60 s without another─▶ flush of all ─10 s─▶ old logs are deleted
//! ```

use std::time::Duration;
use std::time::Instant;

use rocksdb::FlushOptions;
use rocksdb::Options;

use super::Error;
use super::db::Database;
use super::keys::ColumnFamily;
use super::logs;
use super::space::SpareRoom;
use crate::sys::disk::RealDisk;

/// Number of tombstones that are worth a flush. A scan skips fewer in about the time that its request takes anyway.
const TOMBSTONES_MIN: usize = 512;

/// Shortest time between two flushes of a column family, in which further deletions gather.
const FLUSH_DELAY: Duration = Duration::from_secs(10);

/// A flush can make RocksDB rewrite all tables of its column family. So a large one waits a second for each so many bytes.
const REWRITTEN_BYTES_PER_SECOND: u64 = 16 << 20;

/// Time without a flush after which the deletions count as ended.
const QUIET_TIME: Duration = Duration::from_secs(60);

/// Number of tables in level 0 from which a flush could stall. RocksDB slows writes down at 20.
const LEVEL_0_TABLES_MAX: u64 = 10;

/// RocksDB's limit for one compaction: 25 tables of 64 MiB.
const COMPACTION_BYTES_MAX: u64 = 1600 << 20;

/// Lets RocksDB compact each table in which half of some consecutive rows are tombstones.
pub(super) fn configure(options: &mut Options) {
    options.add_compact_on_deletion_collector_factory(2 * TOMBSTONES_MIN, TOMBSTONES_MIN, 0.0);
}

/// The place of deleted rows in the logs, and the time since which they are there.
#[derive(Default, Clone, Copy)]
enum DeletedInLogs {
    #[default]
    None,
    Live(Instant),
    Archived(Instant),
}

/// State of the removal of tombstones from one database.
#[derive(Default)]
pub(super) struct TombstoneRemoval {
    /// For each column family, the time since which its memtable has many tombstones.
    waiting_since: [Option<Instant>; ColumnFamily::ALL.len()],
    logs: DeletedInLogs,
    room: SpareRoom,
}

impl TombstoneRemoval {
    /// Starts what is due, and waits for no flush. The old logs stay while a replica needs them to catch up.
    pub(super) fn update(
        &mut self,
        database: &Database,
        now: Instant,
        needs_logs: bool,
    ) -> Result<(), Error> {
        for (family, since) in ColumnFamily::ALL.iter().zip(&mut self.waiting_since) {
            if database.property(*family, "rocksdb.num-deletes-active-mem-table")? < TOMBSTONES_MIN as u64 {
                *since = None;
            } else if now.duration_since(*since.get_or_insert(now)) >= flush_delay(database, *family)? {
                if try_flush(database, &mut self.room, &[*family])? {
                    self.logs = DeletedInLogs::Live(now);
                }
                *since = None;
            }
        }
        match self.logs {
            DeletedInLogs::None => return Ok(()),
            DeletedInLogs::Live(since) if now.duration_since(since) >= QUIET_TIME => {
                let is_flushed = try_flush(database, &mut self.room, ColumnFamily::ALL)?;
                self.logs = if is_flushed { DeletedInLogs::Archived(now) } else { DeletedInLogs::Live(now) };
            }
            DeletedInLogs::Archived(since)
                if now.duration_since(since) >= FLUSH_DELAY && !needs_logs && !database.retains_files() =>
            {
                logs::keep_newest(&RealDisk, database)?;
                self.logs = DeletedInLogs::None;
            }
            DeletedInLogs::Live(_) | DeletedInLogs::Archived(_) => {}
        }
        // A table that overlaps no other reaches the last level with its tombstones. RocksDB rewrites it when a snapshot ends.
        drop(database.db.snapshot());
        Ok(())
    }
}

fn flush_delay(database: &Database, family: ColumnFamily) -> Result<Duration, Error> {
    let bytes = database.property(family, "rocksdb.live-sst-files-size")?;
    Ok(FLUSH_DELAY.max(Duration::from_secs(bytes / REWRITTEN_BYTES_PER_SECOND)))
}

/// Starts a flush, unless it would wait for other work of RocksDB or fill the disk. Both would stop the commits of the replica.
fn try_flush(database: &Database, room: &mut SpareRoom, families: &[ColumnFamily]) -> Result<bool, Error> {
    let (mut bytes, mut compacted) = (database.log_bytes, 0);
    for family in families {
        let property = |name| database.property(*family, name);
        if property("rocksdb.num-immutable-mem-table")? > 0
            || property("rocksdb.actual-delayed-write-rate")? > 0
            || property("rocksdb.num-files-at-level0")? >= LEVEL_0_TABLES_MAX
        {
            return Ok(false);
        }
        bytes += property("rocksdb.cur-size-active-mem-table")?;
        compacted = property("rocksdb.live-sst-files-size")?.clamp(compacted, COMPACTION_BYTES_MAX);
    }
    if database.is_read_only() || !room.suffices(&RealDisk, &database.path, bytes + compacted) {
        return Ok(false);
    }
    let mut options = FlushOptions::default();
    options.set_wait(false);
    for family in families {
        let flushed = database.db.flush_cf_opt(database.family(*family)?, &options);
        flushed.map_err(|error| Error::rocksdb("flush", family.name(), &error))?;
    }
    Ok(true)
}
