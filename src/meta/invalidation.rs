//! Tells caches of buckets and callers whether the rows that a value was built from have changed.
//!
//! A counter numbers the commits that change such rows. Each row has a slot, by its hash, with the number of its last change. A value
//! is valid while none of its slots has a higher number than the counter had before the value was read. Rows share slots, so a change
//! can invalidate too much, but never too little.
//!
//! A commit also marks each prefix of its rows that ends with a separator. So a scan depends on one slot, and notices new rows.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use twox_hash::XxHash3_64;

use super::keys;
use super::keys::RowKey;

/// Number of slots. With fewer, more values would be loaded again without need.
const SLOTS: usize = 1 << 18;

/// The numbers of the last changes of cached rows.
pub(crate) struct Invalidations {
    /// Number of the last change. It increases after the slots were written.
    last: AtomicU64,
    /// Number of the last change whose rows are unknown.
    last_of_all: AtomicU64,
    slots: Box<[AtomicU64]>,
    writer: Mutex<()>,
}

/// The rows that a cached value was built from.
#[derive(Debug)]
pub(crate) struct Dependencies {
    /// Number of the last change before the rows were read.
    pub(crate) read_at: u64,
    /// `None` stands for all rows.
    pub(crate) hashes: Option<Box<[u32]>>,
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
pub(crate) fn hashes_of(key: &RowKey) -> impl Iterator<Item = u32> {
    is_cached(key).then(|| prefixes(key).chain([key.bytes()]).map(hash)).into_iter().flatten()
}

/// Returns the hash on which the read of a row depends. `None` if changes of the row are not numbered.
pub(crate) fn hash_of_row(key: &RowKey) -> Option<u32> {
    is_cached(key).then(|| hash(key.bytes()))
}

/// Like [`hash_of_row`], for a scan of the rows that begin with a prefix.
pub(crate) fn hash_of_scan(prefix: &RowKey) -> Option<u32> {
    prefixes(prefix).next_back().filter(|_| is_cached(prefix)).map(hash)
}

impl Default for Invalidations {
    fn default() -> Self {
        let slots = (0..SLOTS).map(|_| AtomicU64::new(0)).collect();
        Self { last: AtomicU64::new(0), last_of_all: AtomicU64::new(0), slots, writer: Mutex::new(()) }
    }
}

impl Invalidations {
    fn slot(&self, hash: u32) -> &AtomicU64 {
        &self.slots[hash as usize % SLOTS]
    }

    /// Invalidates the values that depend on these hashes. Their change must be visible, and not acknowledged yet.
    pub(crate) fn invalidate(&self, hashes: &[u32]) {
        self.advance(hashes.iter().map(|hash| self.slot(*hash)));
    }

    /// Invalidates all values.
    pub(crate) fn invalidate_all(&self) {
        self.advance([&self.last_of_all].into_iter());
    }

    fn advance<'a>(&self, changed: impl Iterator<Item = &'a AtomicU64>) {
        let _writer = self.writer.lock();
        let number = self.last.load(Ordering::Relaxed) + 1;
        changed.for_each(|slot| slot.store(number, Ordering::Relaxed));
        self.last.store(number, Ordering::Release);
    }

    /// Returns the number of the last change. It must be read before the rows.
    pub(crate) fn last(&self) -> u64 {
        self.last.load(Ordering::Acquire)
    }

    /// Returns whether none of the rows of a value has changed.
    pub(crate) fn is_valid(&self, value: &Dependencies) -> bool {
        let is_older = |changed: &AtomicU64| changed.load(Ordering::Acquire) <= value.read_at;
        let are_older = |hashes: &[u32]| hashes.iter().all(|hash| is_older(self.slot(*hash)));
        is_older(&self.last) || is_older(&self.last_of_all) && value.hashes.as_deref().is_some_and(are_older)
    }
}
