//! Running reads, so that the reclaimer does not delete blobs that they still need.
//!
//! A read registers before it looks up its object row. At first it protects every blob that loses its last reference
//! after the read has started, because any of them may belong to its object. As soon as the read knows its blobs, it
//! protects only these. So a download that takes hours does not keep the space of other blobs from being freed. The
//! protection ends when the guard of the read is dropped.

use std::collections::BTreeMap;
use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::base::BlobId;

/// Registry of the running reads.
#[derive(Default)]
pub(crate) struct ActiveReads {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Number of reads that do not know their blobs yet, by the newest commit at their start.
    unpinned_reads: BTreeMap<u64, usize>,
    /// Number of reads that need each blob.
    pinned_blobs: HashMap<BlobId, usize>,
}

impl ActiveReads {
    /// Registers a read that sees all commits up to `newest_commit`.
    pub(crate) fn enter(self: &Arc<Self>, newest_commit: u64) -> ReadGuard {
        *self.state.lock().unpinned_reads.entry(newest_commit).or_insert(0) += 1;
        ReadGuard { active_reads: Arc::clone(self), started_at: Some(newest_commit), blobs: Vec::new() }
    }

    /// Returns the blobs that running reads need.
    pub(in crate::store) fn pinned_blobs(&self) -> Vec<BlobId> {
        self.state.lock().pinned_blobs.keys().copied().collect()
    }

    /// Returns whether a running read may still need a blob that lost a reference with commit `revision`.
    pub(in crate::store) fn may_need(&self, blob: BlobId, revision: u64) -> bool {
        let state = self.state.lock();
        let oldest = state.unpinned_reads.keys().next();
        oldest.is_some_and(|oldest| *oldest < revision) || state.pinned_blobs.contains_key(&blob)
    }
}

impl State {
    fn remove_unpinned_read(&mut self, started_at: u64) {
        if let Some(count) = self.unpinned_reads.get_mut(&started_at) {
            *count -= 1;
            if *count == 0 {
                self.unpinned_reads.remove(&started_at);
            }
        }
    }

    fn unpin(&mut self, blob: BlobId) {
        if let Some(count) = self.pinned_blobs.get_mut(&blob) {
            *count -= 1;
            if *count == 0 {
                self.pinned_blobs.remove(&blob);
            }
        }
    }
}

/// Running read. It ends when the guard is dropped.
pub(crate) struct ReadGuard {
    active_reads: Arc<ActiveReads>,
    /// Newest commit at the start of the read; `None` after the blobs are pinned.
    started_at: Option<u64>,
    blobs: Vec<BlobId>,
}

impl ReadGuard {
    /// Limits the protection to these blobs.
    pub(in crate::store) fn pin_blobs(&mut self, blobs: Vec<BlobId>) {
        let mut state = self.active_reads.state.lock();
        for blob in &blobs {
            *state.pinned_blobs.entry(*blob).or_insert(0) += 1;
        }
        self.blobs = blobs;
        if let Some(started_at) = self.started_at.take() {
            state.remove_unpinned_read(started_at);
        }
    }
}

impl Drop for ReadGuard {
    fn drop(&mut self) {
        let mut state = self.active_reads.state.lock();
        for blob in self.blobs.drain(..) {
            state.unpin(blob);
        }
        if let Some(started_at) = self.started_at.take() {
            state.remove_unpinned_read(started_at);
        }
    }
}

#[cfg(test)]
#[path = "active_reads_tests.rs"]
mod tests;
