//! Tells caches of buckets and callers whether the rows that a value was built from have changed.
//!
//! A counter numbers the commits that change such rows, and a history has the number of the last change of each row, by its hash. A
//! value is valid if none of its rows has changed since it was read or last checked. The history forgets old changes, and values that
//! were not checked since then count as outdated. So a change can invalidate too much, but never too little.
//!
//! A commit also marks each prefix of its rows that ends with a separator. So a scan depends on one hash, and notices new rows.

use std::collections::HashMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use parking_lot::RwLock;
use twox_hash::XxHash3_64;

use super::keys;
use super::keys::RowKey;

/// Number of hashes in each half of the history. They fill a hash table of 8.5 MiB.
const HASHES_MAX: usize = 450_000;

/// The numbers of the last changes of cached rows.
#[derive(Default)]
pub struct Invalidations {
    /// Number of the last change. It increases only under the write lock of the history.
    last: AtomicU64,
    history: RwLock<ChangeHistory>,
}

/// The number of the last change for each hash.
#[derive(Default)]
struct ChangeHistory {
    newer: HashMap<u32, u64>,
    older: HashMap<u32, u64>,
    /// Number of the last change that `older` can have.
    older_until: u64,
    /// Number of the last change whose rows are unknown or forgotten.
    unknown_until: u64,
}

/// The rows that a cached value was built from.
#[derive(Debug)]
pub struct Dependencies {
    /// Number of the last change before the rows were read, or were found unchanged.
    pub checked_at: AtomicU64,
    /// `None` stands for all rows.
    pub hashes: Option<Box<[u32]>>,
}

/// Servers that share a database exchange these hashes, so the function must not change.
fn hash(bytes: &[u8]) -> u32 {
    XxHash3_64::oneshot(bytes) as u32
}

/// Returns the prefixes of a key that end with a separator, the shortest first.
fn prefixes(key: &RowKey) -> impl DoubleEndedIterator<Item = &[u8]> {
    let bytes = key.bytes();
    (0..bytes.len()).filter(|end| matches!(bytes[*end], 0 | b'/')).map(|end| &bytes[..=end])
}

/// Returns whether the changes of a row are numbered.
fn is_cached(key: &RowKey) -> bool {
    keys::recovery::is_cached_with_buckets(key) || keys::identity::decides(key)
}

/// Returns the hashes that a commit must mark if it changes this row.
pub fn hashes_of(key: &RowKey) -> impl Iterator<Item = u32> {
    is_cached(key).then(|| prefixes(key).chain([key.bytes()]).map(hash)).into_iter().flatten()
}

/// Returns the hash on which the read of a row depends. `None` if changes of the row are not numbered.
pub fn hash_of_row(key: &RowKey) -> Option<u32> {
    is_cached(key).then(|| hash(key.bytes()))
}

/// Like [`hash_of_row`], for a scan of the rows that begin with a prefix.
pub fn hash_of_scan(prefix: &RowKey) -> Option<u32> {
    prefixes(prefix).next_back().filter(|_| is_cached(prefix)).map(hash)
}

impl ChangeHistory {
    fn add(&mut self, hash: u32, number: u64) {
        if self.newer.len() >= HASHES_MAX {
            std::mem::swap(&mut self.newer, &mut self.older);
            self.newer.clear();
            (self.unknown_until, self.older_until) = (self.unknown_until.max(self.older_until), number);
        }
        self.newer.insert(hash, number);
    }

    fn are_unchanged(&self, hashes: &[u32], since: u64) -> bool {
        let last_change = |hash| self.newer.get(hash).or_else(|| self.older.get(hash));
        self.unknown_until <= since && hashes.iter().filter_map(last_change).all(|number| *number <= since)
    }
}

impl Invalidations {
    /// Invalidates the values that depend on these hashes. Their change must be visible, and not acknowledged yet.
    pub fn invalidate(&self, hashes: &[u32]) {
        self.advance(|history, number| hashes.iter().for_each(|hash| history.add(*hash, number)));
    }

    /// Invalidates all values.
    pub fn invalidate_all(&self) {
        self.advance(|history, number| history.unknown_until = number);
    }

    fn advance(&self, record: impl FnOnce(&mut ChangeHistory, u64)) {
        let mut history = self.history.write();
        let number = self.last() + 1;
        record(&mut history, number);
        self.last.store(number, Ordering::Release);
    }

    /// Returns the number of the last change. It must be read before the rows.
    pub fn last(&self) -> u64 {
        self.last.load(Ordering::Acquire)
    }

    /// Returns whether none of the rows of a value has changed.
    pub fn is_valid(&self, value: &Dependencies) -> bool {
        let (checked_at, last) = (value.checked_at.load(Ordering::Relaxed), self.last());
        if last <= checked_at {
            return true;
        }
        // The history has all changes up to `last`, which was read first.
        let is_valid = value
            .hashes
            .as_deref()
            .is_some_and(|hashes| self.history.read().are_unchanged(hashes, checked_at));
        if is_valid {
            value.checked_at.fetch_max(last, Ordering::Relaxed);
        }
        is_valid
    }
}

#[cfg(test)]
#[path = "invalidation_tests.rs"]
mod tests;
