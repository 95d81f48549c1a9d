//! Tells caches of buckets and callers whether the rows that a value was built from have changed.
//!
//! A counter numbers the commits that change such rows. Each row has a slot, by its hash, with the number of its last change. A value
//! is valid while none of its slots has a higher number than the counter had before the value was read. Rows share slots, so a change
//! can invalidate too much, but never too little.
//!
//! A commit also marks each prefix of its rows that ends with a separator. So a scan depends on one slot, and notices new rows.

use std::cell::RefCell;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use twox_hash::XxHash3_64;

use super::keys;
use super::keys::RowKey;

/// Number of slots. With 50 registrations each second, a caller is loaded again without need about once a minute.
const SLOTS: usize = 1 << 18;

tokio::task_local! {
    /// Hashes of the rows that the running [`Invalidations::track`] has read. `None` stands for all rows.
    static READ: RefCell<Option<Vec<u32>>>;
}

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
    read_at: u64,
    /// `None` stands for all rows.
    hashes: Option<Box<[u32]>>,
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
pub(super) fn hashes_of(key: &RowKey) -> impl Iterator<Item = u32> {
    is_cached(key).then(|| prefixes(key).chain([key.bytes()]).map(hash)).into_iter().flatten()
}

/// Adds rows to the dependencies of the value that is being loaded, if there is one.
fn depend_on<I: IntoIterator<Item = u32>>(hashes: impl FnOnce() -> Option<I>) {
    let _ = READ.try_with(|read| {
        let mut read = read.borrow_mut();
        match (read.as_mut(), hashes()) {
            (Some(read), Some(hashes)) => read.extend(hashes),
            _ => *read = None,
        }
    });
}

/// Records the read of a row. If changes of the row are not numbered, the value is only valid until any change.
pub(crate) fn note_read(key: &RowKey) {
    depend_on(|| is_cached(key).then(|| [hash(key.bytes())]));
}

/// Records a scan of the rows that begin with a prefix.
pub(crate) fn note_scan(prefix: &RowKey) {
    depend_on(|| prefixes(prefix).next_back().filter(|_| is_cached(prefix)).map(|prefix| [hash(prefix)]));
}

/// Records that the value which is being loaded may depend on any row.
pub(crate) fn note_unknown_read() {
    depend_on(|| None::<[u32; 0]>);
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
    pub(super) fn invalidate(&self, hashes: &[u32]) {
        self.advance(hashes.iter().map(|hash| self.slot(*hash)));
    }

    /// Invalidates all values.
    pub(super) fn invalidate_all(&self) {
        self.advance([&self.last_of_all].into_iter());
    }

    fn advance<'a>(&self, changed: impl Iterator<Item = &'a AtomicU64>) {
        let _writer = self.writer.lock();
        let number = self.last.load(Ordering::Relaxed) + 1;
        changed.for_each(|slot| slot.store(number, Ordering::Relaxed));
        self.last.store(number, Ordering::Release);
    }

    /// Loads a value, and returns it with the rows that were read for it.
    pub(crate) async fn track<T>(&self, load: impl Future<Output = T>) -> (T, Dependencies) {
        let read_at = self.last.load(Ordering::Acquire);
        let tracked = async { (load.await, READ.with(RefCell::take)) };
        let (value, mut hashes) = READ.scope(RefCell::new(Some(Vec::new())), tracked).await;
        if let Some(hashes) = &mut hashes {
            hashes.sort_unstable();
            hashes.dedup();
        }
        depend_on(|| hashes.clone());
        (value, Dependencies { read_at, hashes: hashes.map(Vec::into_boxed_slice) })
    }

    /// Returns whether a cached value is valid. If so, the value that is being loaded gets its dependencies.
    pub(crate) fn is_valid(&self, value: &Dependencies) -> bool {
        let is_older = |changed: &AtomicU64| changed.load(Ordering::Acquire) <= value.read_at;
        let are_older = |hashes: &[u32]| hashes.iter().all(|hash| is_older(self.slot(*hash)));
        let is_valid = is_older(&self.last)
            || is_older(&self.last_of_all) && value.hashes.as_deref().is_some_and(are_older);
        if is_valid {
            depend_on(|| value.hashes.as_deref().map(|hashes| hashes.iter().copied()));
        }
        is_valid
    }
}

#[cfg(test)]
#[path = "invalidation_tests.rs"]
mod tests;
