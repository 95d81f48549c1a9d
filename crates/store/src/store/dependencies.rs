//! Records the rows that are read for a cached value, so that [`Invalidations`] can tell when the value is outdated.
//!
//! The engine reports each read, so the code that loads a value cannot forget one.

use std::cell::RefCell;

use crate::meta::RowKey;
use crate::meta::invalidation;
use crate::meta::invalidation::Dependencies;
use crate::meta::invalidation::Invalidations;

tokio::task_local! {
    /// Hashes of the rows that the running [`ReadTracker::track`] has read. `None` stands for all rows.
    static READ: RefCell<Option<Vec<u32>>>;
}

/// Loads values for caches, and checks them.
#[derive(Clone, Copy)]
pub struct ReadTracker<'a>(pub(super) &'a Invalidations);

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
pub(super) fn note_read(key: &RowKey) {
    depend_on(|| invalidation::hash_of_row(key).map(|hash| [hash]));
}

/// Records a scan of the rows that begin with a prefix.
pub(super) fn note_scan(prefix: &RowKey) {
    depend_on(|| invalidation::hash_of_scan(prefix).map(|hash| [hash]));
}

/// Records that the value which is being loaded may depend on any row.
pub(super) fn note_unknown_read() {
    depend_on(|| None::<[u32; 0]>);
}

impl ReadTracker<'_> {
    /// Loads a value, and returns it with the rows that were read for it.
    pub async fn track<T>(self, load: impl Future<Output = T>) -> (T, Dependencies) {
        let checked_at = self.0.last().into();
        let tracked = async { (load.await, READ.with(RefCell::take)) };
        let (value, mut hashes) = READ.scope(RefCell::new(Some(Vec::new())), tracked).await;
        if let Some(hashes) = &mut hashes {
            hashes.sort_unstable();
            hashes.dedup();
        }
        depend_on(|| hashes.clone());
        (value, Dependencies { checked_at, hashes: hashes.map(Vec::into_boxed_slice) })
    }

    /// Returns whether a cached value is valid. If so, the value that is being loaded gets its dependencies.
    pub fn is_valid(self, value: &Dependencies) -> bool {
        let is_valid = self.0.is_valid(value);
        if is_valid {
            depend_on(|| value.hashes.as_deref().map(|hashes| hashes.iter().copied()));
        }
        is_valid
    }
}

#[cfg(test)]
#[path = "dependencies_tests.rs"]
mod tests;
