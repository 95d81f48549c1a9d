//! Locks on blobs for background work. Repair creates copies and the reclaimer deletes them, but never of the same blob
//! at the same time.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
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
    blobs: Mutex<HashMap<BlobId, LockHolders>>,
}

enum LockHolders {
    Exclusive,
    Shared(usize),
}

impl BlobLocks {
    /// Locks a blob until the returned guard is dropped. Returns `None` if the blob is already locked.
    pub(crate) fn try_lock(self: &Arc<Self>, blob: BlobId) -> Option<BlobLock> {
        match self.blobs.lock().entry(blob) {
            Entry::Vacant(free) => free.insert(LockHolders::Exclusive),
            Entry::Occupied(_) => return None,
        };
        Some(BlobLock { blob_locks: Arc::clone(self), blob })
    }

    fn try_share(self: &Arc<Self>, blob: BlobId) -> Option<BlobLock> {
        match self.blobs.lock().entry(blob).or_insert(LockHolders::Shared(0)) {
            LockHolders::Shared(holders) => *holders += 1,
            LockHolders::Exclusive => return None,
        }
        Some(BlobLock { blob_locks: Arc::clone(self), blob })
    }

    /// Waits until a blob is locked. Only the sweep waits while it holds other locks, so there is no deadlock.
    pub(crate) async fn lock(self: &Arc<Self>, blob: BlobId) -> Result<BlobLock, Error> {
        wait_for(blob, || self.try_lock(blob)).await
    }

    /// Waits for a lock that keeps out only the exclusive ones. It is for work that must not overlap with a deletion.
    pub(crate) async fn share(self: &Arc<Self>, blob: BlobId) -> Result<BlobLock, Error> {
        wait_for(blob, || self.try_share(blob)).await
    }
}

async fn wait_for(blob: BlobId, attempt: impl Fn() -> Option<BlobLock>) -> Result<BlobLock, Error> {
    let begun = timer::now();
    loop {
        match attempt() {
            Some(lock) => return Ok(lock),
            None if timer::since(begun) < WAIT_MAX => timer::sleep(RETRY_INTERVAL).await,
            None => return Err(Error::unavailable(format!("another job has locked the part {blob}"))),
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
        let mut blobs = self.blob_locks.blobs.lock();
        match blobs.get_mut(&self.blob) {
            Some(LockHolders::Shared(holders)) if *holders > 1 => *holders -= 1,
            _ => drop(blobs.remove(&self.blob)),
        }
    }
}

#[cfg(test)]
#[path = "blob_locks_tests.rs"]
mod tests;
