//! The database of a replica: column families and options, with the reason for each option.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use rocksdb::BlockBasedOptions;
use rocksdb::Cache;
use rocksdb::ColumnFamilyDescriptor;
use rocksdb::DB;
use rocksdb::DBCompressionType;
use rocksdb::DBRecoveryMode;
use rocksdb::ErrorKind;
use rocksdb::ReadOptions;
use rocksdb::ReadTier;
use rocksdb::WriteBatch;

use super::Error;
use super::blob_gc;
use super::codec;
use super::error::MetadataErrorKind;
use super::files;
use super::keys::ColumnFamily;
use super::keys::RowKey;
use super::records::Commit;
use super::records::Cursor;
use super::records::Epoch;
use super::records::PreviewChunk;
use super::redo;
use super::space;
use super::space::ROWS_IN_MEMORY_MAX_BYTES;
use super::space::RowsInMemory;
use super::space::WriteBuffers;
use super::tombstones;
use super::vote;
use super::vote::ReplicaPosition;
use super::wal;
use crate::base::Timestamp;
use crate::meta::keys::SystemRow;
use crate::sys::disk::Disk as _;
use crate::sys::disk::RealDisk;
use crate::sys::disk::is_temporary;
use crate::sys::exit::StaticsGuard;

/// Durability of acknowledged commits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Durability {
    /// Commits are synced.
    #[default]
    Strict,
    /// Commits are in the page cache. A crash of the process loses nothing, a crash of the machine loses the
    /// last seconds. This is for temporary data.
    Relaxed,
}

/// Settings of the metadata.
#[derive(Debug, Clone)]
pub struct Options {
    /// Durability of acknowledged commits.
    pub durability: Durability,
    /// Size of the caches for rows, blocks and inline bodies, in bytes.
    pub cache_bytes: usize,
    /// Size of all memtables together, over all column families and replicas, in bytes. The unused part is
    /// available to the cache.
    pub write_buffer_bytes: usize,
    /// Number of voters, absent ones included: 1 to 3.
    pub voters: usize,
    /// Maximum number of tables and blob files that all replicas keep open; `None` for all of them.
    pub open_files: Option<usize>,
}

impl Options {
    /// Returns the part of `cache_bytes` for the row cache. RocksDB gets the rest.
    pub(super) const fn row_cache_bytes(&self) -> usize {
        self.cache_bytes / 8
    }
}

/// Newest layout of keys and column families that this release reads and writes.
const FORMAT: u8 = 1;

/// Options that all replicas of a process share.
pub(super) struct Setup {
    pub(super) durability: Durability,
    /// Cache shared by all replicas. It mostly contains blocks of the leader, which answers the reads.
    cache: Cache,
    /// Limit for the memtables of all replicas. They are charged to the cache, which shrinks accordingly, so
    /// both together stay within the sum of their limits.
    write_buffers: Arc<WriteBuffers>,
    /// Size of the memtables of each replica, in bytes.
    write_buffer_bytes: usize,
    /// Maximum number of files that each replica keeps open; `None` for all of them.
    open_files: Option<usize>,
    /// `true` if logs are kept after a flush, so that an absent replica can catch up from them.
    keeps_logs: bool,
    /// Creation time for new databases, which is the same in all replicas.
    created: Timestamp,
    /// The thread of a replica can open its database at any time.
    _statics: StaticsGuard,
}

impl Setup {
    pub(super) fn new(options: &Options, replicas: usize, created: Timestamp) -> Self {
        let write_buffer_bytes = options.write_buffer_bytes;
        let cache_bytes = options.cache_bytes - options.row_cache_bytes();
        let cache = Cache::new_hyper_clock_cache(cache_bytes + write_buffer_bytes, 0);
        let charged = cache.clone();
        Self {
            durability: options.durability,
            cache,
            write_buffers: WriteBuffers::new(write_buffer_bytes, charged),
            write_buffer_bytes: write_buffer_bytes / replicas.max(1),
            open_files: options.open_files.map(|files| files / replicas.max(1)),
            keeps_logs: replicas > 1,
            created,
            _statics: StaticsGuard::default(),
        }
    }

    /// Returns whether there is only one replica.
    pub(super) const fn is_only_replica(&self) -> bool {
        !self.keeps_logs
    }

    /// Fails if the logs of a closed database have lost acknowledged writes.
    fn check_logs(&self, path: &Path) -> Result<(), Error> {
        wal::check_manifest(&RealDisk, path)?;
        wal::check_ends(&RealDisk, path)?;
        match wal::check(&RealDisk, path) {
            // Relaxed writes reach the disk in any order, so gaps after a crash are expected.
            Err(error) if self.durability == Durability::Relaxed && !wal::are_synced(&RealDisk, path) => {
                tracing::warn!(%error, "the metadata has lost writes, which relaxed durability accepts");
            }
            result => result?,
        }
        wal::check_stop(&RealDisk, path)
    }

    pub(super) fn write_options(&self) -> rocksdb::WriteOptions {
        let mut write = rocksdb::WriteOptions::default();
        write.set_sync(self.durability == Durability::Strict);
        write
    }
}

/// An open RocksDB database with all column families.
pub(super) struct Database {
    pub(super) db: DB,
    pub(super) path: PathBuf,
    /// Slot of the replica in this process.
    pub(super) slot: u64,
    /// Most space that RocksDB preallocates for the log that begins with a flush.
    pub(super) log_bytes: u64,
    is_read_only: bool,
    /// Number of replicas that are being built from this one.
    retentions: AtomicUsize,
    /// Set while the rows of the logs stay in memory, because the disk has no room for them.
    rows_in_memory: Mutex<Option<RowsInMemory>>,
    _statics: StaticsGuard,
}

impl Database {
    pub(super) fn open(path: &Path, slot: u64, setup: &Setup) -> Result<Self, Error> {
        Self::open_with(path, slot, setup, space::has_room_for_logs(&RealDisk, path))
    }

    /// Opens the database. Without room for the rows of its logs, they stay in memory.
    pub(super) fn open_with(path: &Path, slot: u64, setup: &Setup, has_room: bool) -> Result<Self, Error> {
        setup.check_logs(path)?;
        let write_buffer_bytes = if has_room { setup.write_buffer_bytes } else { ROWS_IN_MEMORY_MAX_BYTES };
        let families = ColumnFamily::ALL.iter().map(|family| {
            let options = family_options(*family, &setup.cache, write_buffer_bytes);
            ColumnFamilyDescriptor::new(family.name(), options)
        });
        let families = families.chain([unused_family()]);
        let mut options = database_options(setup);
        let rows_in_memory = (!has_room).then(|| setup.write_buffers.raise());
        if !has_room {
            options = without_flush(options, path)?;
        }
        if is_temporary(path) {
            options = for_temporary_data(options, path)?;
        }
        // Data from background threads is not read again soon, and filling the page cache costs more than the
        // writes. (Tables and bodies that are read go to RocksDB's own cache.)
        options.set_use_direct_io_for_flush_and_compaction(files::supports_direct_io(&RealDisk, path)?);
        let db = DB::open_cf_descriptors(&options, path, families)
            .map_err(|error| Error::rocksdb("open", path.display().to_string(), &error))?;
        let database = Self {
            db,
            path: path.to_owned(),
            slot,
            log_bytes: LOGS_MAX_BYTES.min(write_buffer_bytes as u64),
            is_read_only: false,
            retentions: AtomicUsize::new(0),
            rows_in_memory: Mutex::new(rows_in_memory),
            _statics: StaticsGuard::default(),
        };
        // A change of an option writes and parses the file with all options, which is a large part of a start.
        if !is_temporary(path) {
            database.keep_new_bodies()?;
        }
        wal::note_durability(&RealDisk, path, setup.durability)?;
        database.check_format(setup.created)?;
        redo::finish_last_write(&database)?;
        // RocksDB syncs its directory, but not the entry of this directory. Without it, a crash after the
        // first start would lose everything.
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
        RealDisk.sync_dir(parent).map_err(|error| Error::io("open", parent, &error))?;
        Ok(database)
    }

    /// Lets RocksDB write the rows of the logs to tables again, if they stayed in memory and there is room now.
    pub(super) fn flush_if_room(&self, setup: &Setup) -> Result<(), Error> {
        let mut rows_in_memory = self.rows_in_memory.lock();
        if rows_in_memory.is_none() || !space::has_room_for_logs(&RealDisk, &self.path) {
            return Ok(());
        }
        for family in ColumnFamily::ALL {
            let size = family_write_buffer_bytes(*family, setup.write_buffer_bytes).to_string();
            let set = self.db.set_options_cf(self.family(*family)?, &[("write_buffer_size", &size)]);
            set.map_err(|error| Error::rocksdb("set", "write_buffer_size", &error))?;
        }
        *rows_in_memory = None;
        tracing::info!(replica = %self.path.display(), "the disk has room again: the rows in memory are written to tables");
        Ok(())
    }

    /// Keeps flushed bodies in the cache, because new bodies are often read soon.
    fn keep_new_bodies(&self) -> Result<(), Error> {
        let option = ("prepopulate_blob_cache", "kFlushOnly");
        let set = self.db.set_options_cf(self.family(ColumnFamily::Inline)?, &[option]);
        set.map_err(|error| Error::rocksdb("set", option.0, &error))
    }

    /// Opens an existing database for reading. Nothing is written, and the log is replayed into memory.
    pub(super) fn open_read_only(path: &Path, slot: u64, setup: &Setup) -> Result<Self, Error> {
        if !files::holds_database(&RealDisk, path) {
            // RocksDB would create the directory.
            return Err(Error::corrupt(path.display().to_string(), "there is no database"));
        }
        setup.check_logs(path)?;
        let families = ColumnFamily::ALL.iter().map(|family| {
            let options = family_options(*family, &setup.cache, setup.write_buffer_bytes);
            ColumnFamilyDescriptor::new(family.name(), options)
        });
        let mut options = database_options(setup);
        options.create_if_missing(false);
        options.create_missing_column_families(false);
        let db = DB::open_cf_descriptors_read_only(&options, path, families, false)
            .map_err(|error| Error::rocksdb("open", path.display().to_string(), &error))?;
        let database = Self {
            db,
            path: path.to_owned(),
            slot,
            log_bytes: 0,
            is_read_only: true,
            retentions: AtomicUsize::new(0),
            rows_in_memory: Mutex::default(),
            _statics: StaticsGuard::default(),
        };
        database.known_format()?;
        Ok(database)
    }

    /// Returns whether the database was opened only for reading.
    pub(super) const fn is_read_only(&self) -> bool {
        self.is_read_only
    }

    pub(super) fn family(&self, family: ColumnFamily) -> Result<&rocksdb::ColumnFamily, Error> {
        self.db
            .cf_handle(family.name())
            .ok_or_else(|| Error::corrupt(family.name(), "the column family is missing"))
    }

    /// Returns a number that RocksDB keeps about a column family.
    pub(super) fn property(&self, family: ColumnFamily, name: &'static str) -> Result<u64, Error> {
        let value = self.db.property_int_value_cf(self.family(family)?, name);
        let value = value.map_err(|error| Error::rocksdb("read", name, &error))?;
        value.ok_or_else(|| Error::stopped(format!("RocksDB has no property {name}")))
    }

    /// Reads the bytes of a row.
    pub(super) fn row(&self, key: &RowKey) -> Result<Option<rocksdb::DBPinnableSlice<'_>>, Error> {
        let family = self.family(key.family())?;
        self.db
            .get_pinned_cf(family, key.bytes())
            .map_err(|error| Error::rocksdb("read", key.describe(), &error))
    }

    /// Reads a row from memory. The outer `None` means that the row is not in memory.
    pub(super) fn cached_row(&self, key: &RowKey) -> Result<Option<Option<Vec<u8>>>, Error> {
        let mut options = ReadOptions::default();
        options.set_read_tier(ReadTier::BlockCache);
        match self.db.get_pinned_cf_opt(self.family(key.family())?, key.bytes(), &options) {
            Ok(row) => Ok(Some(row.map(|row| row.to_vec()))),
            Err(error) if error.kind() == ErrorKind::Incomplete => Ok(None),
            Err(error) => Err(Error::rocksdb("read", key.describe(), &error)),
        }
    }

    pub(super) fn last_commit(&self) -> Result<Commit, Error> {
        let key = SystemRow::Commit.row();
        match self.row(&key)? {
            Some(row) => Ok(codec::decode::<Commit>(&key, &row)?.record),
            None => Ok(Commit::default()),
        }
    }

    /// Returns the position of the replica.
    pub(super) fn position(&self) -> Result<ReplicaPosition, Error> {
        let epoch = match self.row(&SystemRow::Epoch.row())? {
            Some(row) => codec::decode::<Epoch>(&SystemRow::Epoch.row(), &row)?.record.number,
            None => 0,
        };
        let (commit, promise) = (self.last_commit()?, vote::promised(&RealDisk, &self.path)?);
        Ok(ReplicaPosition { epoch, commit, promise, layout: self.layout()? })
    }

    /// Returns the numbers that batches use for the column families. A batch can only be applied to databases
    /// with the same numbers.
    fn layout(&self) -> Result<Vec<u8>, Error> {
        let mut batch = WriteBatch::new();
        for family in ColumnFamily::ALL {
            batch.put_cf(self.family(*family)?, [], []);
        }
        Ok(batch.data().to_vec())
    }

    /// Keeps all files and logs until [`Database::release_files`].
    pub(super) fn retain_files(&self) -> Result<(), Error> {
        self.db.disable_file_deletions().map_err(|error| Error::rocksdb("hold", "files", &error))?;
        self.retentions.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    pub(super) fn release_files(&self) {
        self.retentions.fetch_sub(1, Ordering::Relaxed);
        if let Err(error) = self.db.enable_file_deletions() {
            tracing::warn!(%error, "obsolete metadata files are kept until the next start");
        }
    }

    /// Returns the length of the tables that a compaction has replaced, and that are not deleted yet.
    pub(super) fn obsolete_bytes(&self) -> Result<u64, Error> {
        self.property(ColumnFamily::System, "rocksdb.obsolete-sst-files-size")
    }

    /// Deletes the inputs of compactions that were being read when those ended. RocksDB would keep them until its next flush or
    /// compaction, which an idle server never has. It also looks for such files when a retention ends.
    pub(super) fn delete_obsolete_files(&self) -> Result<(), Error> {
        if !self.retains_files() && self.obsolete_bytes()? > 0 {
            self.retain_files()?;
            self.release_files();
        }
        Ok(())
    }

    /// Returns whether another replica is being built from this one, which needs the old logs.
    pub(super) fn retains_files(&self) -> bool {
        self.retentions.load(Ordering::Relaxed) > 0
    }

    /// Syncs the log.
    pub(super) fn sync(&self) -> Result<(), Error> {
        self.db.flush_wal(true).map_err(|error| Error::rocksdb("sync", "the log", &error))
    }

    /// Records that the log is complete, so that the next start takes no damage at its end for a torn write. No write may have failed.
    pub(super) fn note_stop(&self) {
        if !self.is_read_only
            && !is_temporary(&self.path)
            && let Err(error) = wal::note_stop(&RealDisk, &self.path, || self.sync())
        {
            tracing::warn!(%error, "the stop was not recorded, so the next start treats it as a crash");
        }
    }

    /// Returns whether the database has a format row. Fails if a later release wrote it.
    fn known_format(&self) -> Result<bool, Error> {
        let key = SystemRow::Format.row();
        let Some(row) = self.row(&key)? else { return Ok(false) };
        let format = codec::decode::<Cursor>(&key, &row)?.record.position;
        match format.first() {
            Some(format) if *format <= FORMAT => Ok(true),
            Some(format) => {
                Err(Error::new("open", "the database", MetadataErrorKind::Newer(u16::from(*format))))
            }
            None => Err(Error::corrupt(key.describe(), "no format")),
        }
    }

    /// Checks the format of the database, and writes the format row of a new one.
    fn check_format(&self, created: Timestamp) -> Result<(), Error> {
        if self.known_format()? {
            return Ok(());
        }
        let key = SystemRow::Format.row();
        let created = created.as_millis().to_be_bytes();
        let marker = Cursor { position: [&[FORMAT][..], &created].concat() };
        let mut write = rocksdb::WriteOptions::default();
        write.set_sync(!is_temporary(&self.path));
        self.db
            .put_cf_opt(self.family(ColumnFamily::System)?, key.bytes(), codec::encode(&marker), &write)
            .map_err(|error| Error::rocksdb("write", key.describe(), &error))
    }
}

/// Opens a checkpoint for reading with a separate, empty cache. So the first read of a table verifies its index.
///
/// The options have the statistics of the database.
pub(super) fn open_to_verify(path: &Path) -> Result<(DB, rocksdb::Options), Error> {
    let cache = Cache::new_hyper_clock_cache(1 << 20, 0);
    let families = ColumnFamily::ALL.iter().map(|family| {
        let mut options = family_options(*family, &cache, 1 << 20);
        let mut table = BlockBasedOptions::default();
        table.set_block_cache(&cache);
        table.set_bloom_filter(10.0, false);
        options.set_block_based_table_factory(&table);
        ColumnFamilyDescriptor::new(family.name(), options)
    });
    let mut options = rocksdb::Options::default();
    // By default, RocksDB keeps all files open, which would leave no file descriptors for requests.
    options.set_max_open_files(OPEN_FILES_MIN);
    options.set_table_cache_num_shard_bits(0);
    // The page cache may have good bytes of a block that is damaged on the disk.
    options.set_use_direct_reads(files::supports_direct_io(&RealDisk, path)?);
    options.enable_statistics();
    let db = DB::open_cf_descriptors_read_only(&options, path, families, false);
    Ok((db.map_err(|error| Error::rocksdb("verify", path.display().to_string(), &error))?, options))
}

/// When the logs reach this size, the column families that still need the oldest log are flushed.
const LOGS_MAX_BYTES: u64 = 256 << 20;

/// Lowest limit of open files that RocksDB accepts. It uses half of them for tables and blob files.
const OPEN_FILES_MIN: i32 = 20;

/// With fewer open files, the table cache has only 4 shards.
const SHARDED_FROM_FILES: usize = 4096;

/// Changes the options so that opening the database writes no tables.
fn without_flush(mut options: rocksdb::Options, path: &Path) -> Result<rocksdb::Options, Error> {
    tracing::warn!(
        replica = %path.display(),
        "the disk has no room for the rows of the metadata logs, which stay in memory until there is some"
    );
    // A preallocated log would take the rest of the disk.
    let changed = options.get_options_from_string("avoid_flush_during_recovery=true;allow_fallocate=false");
    changed.map_err(|error| Error::rocksdb("open", path.display().to_string(), &error))
}

/// Changes the options for the database of a temporary server: it preallocates nothing, and does not log its options.
fn for_temporary_data(mut options: rocksdb::Options, path: &Path) -> Result<rocksdb::Options, Error> {
    let changed =
        options.get_options_from_string("allow_fallocate=false;bytes_per_sync=0;info_log_level=WARN_LEVEL");
    changed.map_err(|error| Error::rocksdb("open", path.display().to_string(), &error))
}

fn database_options(setup: &Setup) -> rocksdb::Options {
    let mut db = rocksdb::Options::default();
    db.create_if_missing(true);
    db.create_missing_column_families(true);
    // Replay ends at the first record that cannot be read: the torn end after a crash. `wal` has already
    // checked that no acknowledged write follows it. RocksDB's stricter mode refuses the gaps that a power
    // cut leaves in an incomplete write. (Recycled logs would save 0.05 ms per sync, but then a torn end
    // cannot be distinguished from damage.)
    db.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    // All column families share one log, and one that is seldom written would prevent its deletion.
    db.set_max_total_wal_size(LOGS_MAX_BYTES);
    db.set_write_buffer_manager(&setup.write_buffers.manager);
    if setup.keeps_logs {
        // No limit, because RocksDB would only check it every ten minutes. `logs` deletes the oldest logs.
        db.set_wal_size_limit_mb(1 << 30);
    } else {
        // Keeps the last log, in case its last write must be completed (`redo`).
        db.set_wal_size_limit_mb((2 * LOGS_MAX_BYTES) >> 20);
    }
    // One thread for flushes, and one for compactions. A third one would only take CPU time from requests.
    db.set_max_background_jobs(2);
    // Writes large files back continuously, so that a sync of the log does not wait for them.
    db.set_bytes_per_sync(1 << 20);
    // Bodies in blob files need about 130 files for each GiB with the smallest budget, so a low limit of the
    // process is soon reached.
    db.set_max_open_files(setup.open_files.and_then(|files| files.try_into().ok()).unwrap_or(-1));
    if setup.open_files.is_some_and(|files| files < SHARDED_FROM_FILES) {
        // Each shard of the table cache keeps at least one file open, and there are 64 shards by default.
        db.set_table_cache_num_shard_bits(2);
    }
    // RocksDB's own log messages: enough to explain an incident, and limited.
    db.set_keep_log_file_num(4);
    db.set_max_log_file_size(4 << 20);
    // Periodic statistics and notes would keep an idle hard disk from sleeping.
    db.set_log_level(rocksdb::LogLevel::Warn);
    db.set_stats_dump_period_sec(0);
    db.set_stats_persist_period_sec(0);
    db
}

fn family_options(family: ColumnFamily, cache: &Cache, write_buffer_bytes: usize) -> rocksdb::Options {
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(cache);
    // Indexes and filters are part of the cache, so that a single limit applies to all of them.
    table.set_cache_index_and_filter_blocks(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);
    table.set_block_size(8 << 10);
    // With the filter, looking up an absent key takes half a microsecond instead of a disk read. Each PUT of
    // a new key does this.
    table.set_bloom_filter(10.0, false);
    table.set_format_version(6);
    table.set_data_block_index_type(rocksdb::DataBlockIndexType::BinaryAndHash);
    let mut options = rocksdb::Options::default();
    options.set_block_based_table_factory(&table);
    options.set_compression_type(DBCompressionType::Lz4);
    options.set_level_compaction_dynamic_level_bytes(true);
    // Memory is allocated in small steps, because a dozen idle column families must not use a megabyte each.
    options.set_arena_block_size(64 << 10);
    options.set_write_buffer_size(family_write_buffer_bytes(family, write_buffer_bytes));
    options.set_max_write_buffer_number(4);
    tombstones::configure(&mut options);
    match family {
        ColumnFamily::Inline => bodies_apart(&mut options, cache),
        ColumnFamily::System => previews_apart(&mut options, cache),
        _ => {}
    }
    options
}

/// Returns the column family that RocksDB always has. It has no rows, but the first log after a start is preallocated with
/// the size of the largest memtable, which is 64 MiB by default.
fn unused_family() -> ColumnFamilyDescriptor {
    let mut options = rocksdb::Options::default();
    options.set_write_buffer_size(1 << 20);
    ColumnFamilyDescriptor::new(rocksdb::DEFAULT_COLUMN_FAMILY_NAME, options)
}

/// Returns the size at which the memtable of a column family is flushed. Each flush of bodies starts a blob file, so
/// they get most of the memory. The rest is for the rows, and for bodies that arrive during the flush.
fn family_write_buffer_bytes(family: ColumnFamily, write_buffer_bytes: usize) -> usize {
    let bytes = match family {
        ColumnFamily::Inline => write_buffer_bytes / 4 * 3,
        _ => write_buffer_bytes / 2,
    };
    bytes.max(1 << 20)
}

/// Stores bodies in blob files, so that compactions of keys do not rewrite them. [`super::blob_gc`] lets
/// RocksDB rewrite files with many deleted bodies.
fn bodies_apart(options: &mut rocksdb::Options, cache: &Cache) {
    options.set_enable_blob_files(true);
    options.set_min_blob_size(1 << 10);
    options.set_blob_file_size(64 << 20);
    options.set_blob_compression_type(DBCompressionType::None);
    blob_gc::configure(options);
    options.set_blob_cache(cache);
}

/// Stores the chunks of previews in blob files without garbage collection. A compaction that read a damaged one would stop all
/// commits. A file is deleted with its last chunk, so the store of previews rewrites them itself.
fn previews_apart(options: &mut rocksdb::Options, cache: &Cache) {
    options.set_enable_blob_files(true);
    options.set_min_blob_size(PreviewChunk::BYTES_MIN as u64);
    // Each of the few other rows of this size can keep a whole file.
    options.set_blob_file_size(8 << 20);
    options.set_blob_cache(cache);
}
