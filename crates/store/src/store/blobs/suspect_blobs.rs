//! Blobs with a copy whose damage only a complete read finds: its footer is valid, but a block is damaged.
//!
//! A repair row contains the number of missing and damaged copies, but not which they are. So the number alone does not
//! show whether the copies that are visibly missing are all that is wrong. This set is kept in memory only. A wrong
//! entry costs one extra read. After a restart, every blob with an older repair row counts as suspect. So does a blob with
//! files that its location does not explain.

use std::collections::HashSet;

use parking_lot::Mutex;

use crate::base::BlobId;

/// Blobs whose copies must be read completely before the repair relies on them.
#[derive(Default)]
pub(in crate::store) struct SuspectBlobs {
    blobs: Mutex<HashSet<BlobId>>,
    /// In shared mode, the blobs in the repair queue as of the last heartbeat. Any server may have found their damage.
    queued: Mutex<HashSet<BlobId>>,
}

impl SuspectBlobs {
    /// Adds a blob of which a damaged copy was found.
    pub(in crate::store) fn insert(&self, blob: BlobId) {
        self.blobs.lock().insert(blob);
    }

    /// Removes a blob, and returns whether it was suspect. The caller must then read its copies.
    pub(in crate::store) fn remove(&self, blob: BlobId) -> bool {
        self.blobs.lock().remove(&blob)
    }

    /// Returns whether a blob is suspect.
    pub(in crate::store) fn contains(&self, blob: BlobId) -> bool {
        self.blobs.lock().contains(&blob)
    }

    /// Replaces the blobs that are known to be in the shared repair queue.
    pub(in crate::store) fn set_queued(&self, blobs: HashSet<BlobId>) {
        *self.queued.lock() = blobs;
    }

    /// Returns whether a blob was in the shared repair queue at the last heartbeat.
    pub(in crate::store) fn is_queued(&self, blob: BlobId) -> bool {
        self.queued.lock().contains(&blob)
    }
}
