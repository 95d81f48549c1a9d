//! Cache for the rows of current objects. RocksDB needs several microseconds for a row even if it is in memory.
//!
//! The cache returns only what the leader would return at the same moment. Each key belongs to a version counter, which works
//! as a sequence lock: it is odd while a commit writes the key, and has a new even value afterwards. An entry has the value from
//! before its row was read, and is valid only while the counter has this value. So a commit never waits for a reader, and a
//! slow reader cannot bring back an old row.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use quick_cache::Weighter;
use quick_cache::sync::Cache;
use twox_hash::XxHash3_64;

use super::keys::ColumnFamily;
use super::keys::RowKey;

/// Number of version counters. A commit also invalidates the other keys of its counter.
const COUNTERS: usize = 16 << 10;

/// Memory of an entry in addition to its key and its row.
const ENTRY_BYTES: usize = 112;

/// Memory of a usual entry.
const USUAL_BYTES: usize = 400;

/// Rows that were read recently.
pub(super) struct RowCache {
    /// Entries by the hash of their key.
    entries: Cache<u64, Entry, EntryWeighter>,
    counters: Box<[AtomicU64]>,
}

#[derive(Clone)]
struct Entry {
    version: u64,
    key_length: usize,
    /// The key and the row, in one allocation.
    bytes: Arc<[u8]>,
}

/// A key with the value that its counter had before the row was read.
pub(super) struct VersionedKey<'a> {
    key: &'a [u8],
    hash: u64,
    version: u64,
}

/// Counters of the rows that a commit is writing. If the commit fails, the leader can still apply it at any time. So the
/// counters then stay odd until a later commit writes one of their keys.
#[must_use]
pub(super) struct RunningWrite(Vec<u64>);

impl RowCache {
    /// Creates a cache that uses up to `memory_bytes`.
    pub(super) fn new(memory_bytes: usize) -> Self {
        let entries = Cache::with_weighter(memory_bytes / USUAL_BYTES, memory_bytes as u64, EntryWeighter);
        Self { entries, counters: (0..COUNTERS).map(|_| AtomicU64::new(0)).collect() }
    }

    /// Begins a read. This must be called before the leader is looked up. Returns `None` if the row cannot be cached now.
    pub(super) fn begin_read<'a>(&self, key: &'a RowKey) -> Option<VersionedKey<'a>> {
        let hash = hash_of(key)?;
        let version = self.counter(hash).load(Ordering::SeqCst);
        version.is_multiple_of(2).then_some(VersionedKey { key: key.bytes(), hash, version })
    }

    /// Calls `decode` with the row, if it is cached and valid.
    pub(super) fn get<T>(&self, key: &VersionedKey<'_>, decode: impl FnOnce(&[u8]) -> T) -> Option<T> {
        let entry = self.entries.get(&key.hash).filter(|entry| entry.version == key.version)?;
        let (cached_key, row) = entry.bytes.split_at(entry.key_length);
        (cached_key == key.key).then(|| decode(row))
    }

    /// Stores a row that was read from the leader after [`Self::begin_read`].
    pub(super) fn insert(&self, key: &VersionedKey<'_>, row: &[u8]) {
        let bytes = [key.key, row].concat().into();
        self.entries.insert(key.hash, Entry { version: key.version, key_length: key.key.len(), bytes });
    }

    /// Invalidates rows before a commit writes them. Only one commit may run at a time.
    pub(super) fn begin_write<'a>(&self, keys: impl Iterator<Item = &'a RowKey>) -> RunningWrite {
        let hashes: Vec<u64> = keys.filter_map(hash_of).collect();
        for hash in &hashes {
            self.counter(*hash).fetch_or(1, Ordering::SeqCst);
        }
        RunningWrite(hashes)
    }

    /// Allows the rows in the cache again, when the leader has the commit.
    pub(super) fn end_write(&self, write: RunningWrite) {
        for counter in write.0.into_iter().map(|hash| self.counter(hash)) {
            // Several keys of the commit can have the same counter.
            counter.fetch_add(counter.load(Ordering::SeqCst) % 2, Ordering::SeqCst);
        }
    }

    /// Invalidates all rows, because the leader has changed.
    pub(super) fn invalidate(&self) {
        for counter in &self.counters {
            counter.fetch_add(2, Ordering::SeqCst);
        }
    }

    fn counter(&self, hash: u64) -> &AtomicU64 {
        &self.counters[hash as usize % COUNTERS]
    }
}

/// Returns `None` for the rows that are never cached.
fn hash_of(key: &RowKey) -> Option<u64> {
    (key.family() == ColumnFamily::Current).then(|| XxHash3_64::oneshot(key.bytes()))
}

#[derive(Clone)]
struct EntryWeighter;

impl Weighter<u64, Entry> for EntryWeighter {
    fn weight(&self, _: &u64, entry: &Entry) -> u64 {
        (entry.bytes.len() + ENTRY_BYTES) as u64
    }
}

#[cfg(test)]
#[path = "row_cache_tests.rs"]
mod tests;
