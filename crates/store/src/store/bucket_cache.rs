//! Cache of the rows of buckets. A row stays until it changes, or until rows that are used more often need its memory.

use std::sync::Arc;

use quick_cache::Weighter;
use quick_cache::sync::Cache;

use super::Bucket;
use super::Store;
use super::dependencies::ReadTracker;
use crate::meta::invalidation::Dependencies;

/// Size of the cache until the server sets one.
const DEFAULT_BYTES: u64 = 16 << 20;

/// Memory of an entry without documents.
const ENTRY_BYTES: u64 = 512;

/// Factor between the length of a document and its memory, with its parsed form.
const DOCUMENT_FACTOR: u64 = 4;

/// Rows of buckets by name.
pub(super) struct BucketCache(Cache<Box<str>, Arc<CachedBucket>, BucketWeight>);

struct CachedBucket {
    row: Arc<Bucket>,
    dependencies: Dependencies,
}

#[derive(Clone)]
struct BucketWeight;

impl Weighter<Box<str>, Arc<CachedBucket>> for BucketWeight {
    fn weight(&self, _: &Box<str>, cached: &Arc<CachedBucket>) -> u64 {
        let documents = cached.row.record.documents.values();
        ENTRY_BYTES + documents.map(|document| DOCUMENT_FACTOR * document.len() as u64).sum::<u64>()
    }
}

impl Default for BucketCache {
    fn default() -> Self {
        Self(Cache::with_weighter((DEFAULT_BYTES / ENTRY_BYTES) as usize, DEFAULT_BYTES, BucketWeight))
    }
}

impl BucketCache {
    /// Returns the cached row of a bucket, unless it has changed.
    pub(super) fn get(&self, name: &str, tracker: ReadTracker<'_>) -> Option<Arc<Bucket>> {
        let cached = self.0.get(name)?;
        tracker.is_valid(&cached.dependencies).then(|| Arc::clone(&cached.row))
    }

    /// Returns a row that can be outdated.
    pub(super) fn last_known(&self, name: &str) -> Option<Arc<Bucket>> {
        self.0.peek(name).map(|cached| Arc::clone(&cached.row))
    }

    /// Stores the row of a bucket, or forgets a bucket that does not exist.
    pub(super) fn set(&self, name: &str, row: Option<Arc<Bucket>>, dependencies: Dependencies) {
        match row {
            Some(row) => self.0.insert(name.into(), Arc::new(CachedBucket { row, dependencies })),
            None => drop(self.0.remove(name)),
        }
    }
}

impl Store {
    /// Sets the memory for the rows of buckets.
    #[doc(hidden)]
    pub fn set_bucket_cache(&self, bytes: u64) {
        self.buckets.0.set_capacity(bytes);
    }
}
