//! Locks on blobs for background work. Repair creates copies and the reclaimer deletes them, but never of the same blob
//! at the same time.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::base::BlobId;
use crate::store::Error;
use crate::sys::timer;

/// Time between two attempts to lock a blob.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Longest wait for a lock. A paused job keeps its lock until it is resumed.
const WAIT_MAX: Duration = Duration::from_secs(30);

/// Set of locked blobs.
#[derive(Default)]
pub(crate) struct BlobLocks {
    blobs: Mutex<HashSet<BlobId>>,
}

impl BlobLocks {
    /// Locks a blob until the returned guard is dropped. Returns `None` if the blob is already locked.
    pub(crate) fn try_lock(self: &Arc<Self>, blob: BlobId) -> Option<BlobLock> {
        let is_free = self.blobs.lock().insert(blob);
        is_free.then(|| BlobLock { blob_locks: Arc::clone(self), blob })
    }

    /// Waits until a blob is locked. Only the sweep waits while it holds other locks, so there is no deadlock.
    pub(crate) async fn lock(self: &Arc<Self>, blob: BlobId) -> Result<BlobLock, Error> {
        let begun = timer::now();
        loop {
            match self.try_lock(blob) {
                Some(lock) => return Ok(lock),
                None if timer::since(begun) < WAIT_MAX => timer::sleep(RETRY_INTERVAL).await,
                None => return Err(Error::unavailable(format!("another job has locked the part {blob}"))),
            }
        }
    }
}

/// Guard of a locked blob.
pub(crate) struct BlobLock {
    blob_locks: Arc<BlobLocks>,
    blob: BlobId,
}

impl Drop for BlobLock {
    fn drop(&mut self) {
        self.blob_locks.blobs.lock().remove(&self.blob);
    }
}
