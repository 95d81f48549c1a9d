//! Scrub of a replica: reads all of its data from the disk, without any cache.
//!
//! Tables and blob files are read through a checkpoint (hard links), which is opened read-only with separate
//! caches, so every block is read and its checksum is verified. `wal` reads the current log. The manifest
//! (`MANIFEST`, in the format of the log) and the file with its name (`CURRENT`) are only used when a
//! database is opened. Without the scrub, damage there would be found when it is too late.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rocksdb::ReadOptions;
use rocksdb::checkpoint::Checkpoint;
use rocksdb::statistics::Ticker;

use super::Error;
use super::MetadataStore;
use super::db;
use super::db::Database;
use super::error::ReplicaFault;
use super::event::ReplicaEvent;
use super::files;
use super::keys::ColumnFamily;
use super::replica::Activity;
use super::replica::Replica;
use super::wal;
use super::wal::LogEnd;
use crate::sys::disk::Disk as _;
use crate::sys::disk::RealDisk;
use crate::sys::disk::read_file;
use crate::sys::timer;

/// Bytes to read between two calls of `pace`.
const PACE_BYTES: u64 = 256 << 10;

/// Time until a file is checked again, because it may have been written to during the first check.
const SETTLE: Duration = Duration::from_millis(200);

/// Result of a scrub.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Verified {
    /// Number of bytes read.
    pub bytes: u64,
    /// Damaged files, with the damage. If another replica can lead, the damaged one is being rebuilt.
    pub damage: Vec<String>,
    /// Damage in the log. Its rows were written to tables from memory, so nothing is lost.
    pub log_damage: Vec<String>,
}

impl MetadataStore {
    /// Returns whether a replica is opening its database. Its role is `Lagging` meanwhile, but it cannot be verified yet.
    #[doc(hidden)]
    pub fn is_opening(&self, name: &str) -> bool {
        let is_opening = |replica: Arc<Replica>| {
            replica.database().is_none() && *replica.activity.lock() == Activity::CatchesUp
        };
        self.set.replica(name).is_some_and(is_opening)
    }

    /// Reads all data of a replica and verifies the checksums. `pace` is called with the number of bytes
    /// read, and may wait. If another replica can lead, a damaged one loses the leadership and is rebuilt.
    /// Otherwise damage is only reported.
    ///
    /// # Errors
    /// Fails if the replica is unknown or not open, or if it cannot be read for a reason other than damage.
    pub fn verify(&self, name: &str, pace: &dyn Fn(u64)) -> Result<Verified, Error> {
        let replica = self.set.replica(name);
        let database = replica.and_then(|replica| replica.database());
        let database = database.ok_or_else(|| Error::stopped(format!("the replica {name} is not open")))?;
        let slot = database.slot;
        let mut reading = VerifyPass { verified: Verified::default(), unpaced: 0, pace };
        reading.all(database)?;
        let verified = reading.verified;
        if let Some(damage) = verified.damage.first() {
            tracing::error!(replica = name, %damage, "metadata is damaged");
            self.set.send(ReplicaEvent::Damaged(slot, Error::corrupt(damage.clone(), "found by the scrub")));
        }
        Ok(verified)
    }
}

/// Reads all rows of a new copy of a replica, which must be closed.
pub(super) fn check_copy(path: &Path) -> Result<(), Error> {
    VerifyPass { verified: Verified::default(), unpaced: 0, pace: &|_| {} }.tables(path)
}

struct VerifyPass<'a> {
    verified: Verified,
    unpaced: u64,
    pace: &'a dyn Fn(u64),
}

impl VerifyPass<'_> {
    fn read(&mut self, bytes: u64) {
        self.verified.bytes += bytes;
        self.unpaced += bytes;
        if self.unpaced >= PACE_BYTES {
            (self.pace)(self.unpaced);
            self.unpaced = 0;
        }
    }

    fn all(&mut self, database: Arc<Database>) -> Result<(), Error> {
        self.logs(&database.path)?;
        self.manifest(&database.path)?;
        let links = files::beside(&database.path, "checkpoint-verify");
        files::remove(&links)?;
        // The checkpoint flushes the memtables. So the rows of a damaged log are now in tables, and the log
        // is obsolete.
        let made = Checkpoint::new(&database.db).and_then(|checkpoint| checkpoint.create_checkpoint(&links));
        // The scrub must not delay closing the database.
        let (path, open) = (database.path.clone(), Arc::downgrade(&database));
        drop(database);
        let made = made.map_err(|error| Error::rocksdb("verify", path.display().to_string(), &error));
        let read = made.and_then(|()| self.tables(&links));
        let removed = files::remove(&links);
        match read {
            // The links are deleted when the database is opened again.
            Err(_) if open.strong_count() == 0 => {
                return Err(Error::stopped("the replica was closed during the scrub"));
            }
            Err(error) if error.fault() == ReplicaFault::Damage => {
                self.verified.damage.push(error.to_string())
            }
            Err(error) => return Err(error),
            Ok(()) => {}
        }
        removed
    }

    fn logs(&mut self, database: &Path) -> Result<(), Error> {
        for path in self.numbered(database, |name| name.ends_with(".log"))? {
            let lost = |log_end: &LogEnd| matches!(log_end, LogEnd::Lost { .. });
            if let Some(log_end) = self.scan(&path, lost)? {
                self.verified.log_damage.push(format!("{}: {log_end:?}", path.display()));
            }
        }
        Ok(())
    }

    fn manifest(&mut self, database: &Path) -> Result<(), Error> {
        let current = database.join("CURRENT");
        let manifests = self.numbered(database, |name| name.starts_with("MANIFEST-"))?;
        let named = read_file(&RealDisk, &current).map_err(|error| Error::io("verify", &current, &error))?;
        let names = |path: &PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            named == format!("{name}\n").as_bytes()
        };
        let Some(manifest) = manifests.iter().find(|path| names(path)) else {
            let damage = format!("{}: it names a manifest that does not exist", current.display());
            self.verified.damage.push(damage);
            return Ok(());
        };
        if let Some(log_end) = self.scan(manifest, |log_end| *log_end != LogEnd::Clean)? {
            self.verified.damage.push(format!("{}: {log_end:?}", manifest.display()));
        }
        Ok(())
    }

    fn numbered(&self, database: &Path, is: impl Fn(&str) -> bool) -> Result<Vec<PathBuf>, Error> {
        let names = RealDisk.list(database).map_err(|error| Error::io("verify", database, &error))?;
        let mut names: Vec<_> = names.into_iter().filter(|name| is(name)).collect();
        names.sort_unstable();
        Ok(names.into_iter().map(|name| database.join(name)).collect())
    }

    /// Returns the end of a log if it is bad, and is still bad when it is read again.
    fn scan(&mut self, path: &Path, is_bad: impl Fn(&LogEnd) -> bool) -> Result<Option<LogEnd>, Error> {
        let mut bad = None;
        for attempt in 0..2 {
            if attempt > 0 {
                timer::block_for(SETTLE);
            }
            // The page cache may have good bytes where the disk has damaged ones.
            if let Ok(file) = RealDisk.open(path) {
                file.forget(0, u64::MAX);
            }
            let (log_end, bytes) = match wal::log_end(&RealDisk, path) {
                Ok(read) => read,
                // The log became obsolete in the meantime.
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
                Err(error) => return Err(Error::io("verify", path, &error)),
            };
            self.read(bytes);
            bad = Some(log_end).filter(|log_end| is_bad(log_end));
            if bad.is_none() {
                break;
            }
        }
        Ok(bad)
    }

    fn tables(&mut self, links: &Path) -> Result<(), Error> {
        let (db, statistics) = db::open_to_verify(links)?;
        for family in ColumnFamily::ALL {
            let handle = db.cf_handle(family.name());
            let handle =
                handle.ok_or_else(|| Error::corrupt(family.name(), "the column family is missing"))?;
            let mut options = ReadOptions::default();
            options.fill_cache(false);
            options.set_verify_checksums(true);
            let mut rows = db.raw_iterator_cf_opt(handle, options);
            rows.seek_to_first();
            while let Some((key, value)) = rows.item() {
                self.read((key.len() + value.len()) as u64);
                rows.next();
            }
            rows.status().map_err(|error| Error::rocksdb("verify", family.name(), &error))?;
        }
        // RocksDB reads the filter of a table when it opens the table. It goes on without a damaged one, and only counts it.
        match statistics.get_ticker_count(Ticker::BlockChecksumMismatchCount) {
            0 => Ok(()),
            _ => {
                Err(Error::corrupt(links.display().to_string(), "the filter of a table has a wrong checksum"))
            }
        }
    }
}
