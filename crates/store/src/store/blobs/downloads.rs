//! Memory limit of downloads. The more downloads are running, the less memory each of them uses.
//!
//! A download holds one chunk that is being sent and one that is being read ahead. Its client may read slowly or not at
//! all, so the total must not grow with the number of downloads. No download waits for memory that a slow client holds:
//! new downloads get smaller chunks, and the next chunks of running downloads are smaller too.
//!
//! Downloads from other storage systems borrow the memory that the chunks leave over, to receive long ranges ahead. A
//! download that gets none receives its ranges no faster than its client takes them.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use super::frame_decoder::RecentFrames;
use crate::volume::BLOCK_BYTES;

/// Maximum chunk size: eight blocks. Larger chunks need fewer checks and system calls.
const CHUNK_MAX_BYTES: u64 = 512 << 10;

/// Minimum chunk size: a quarter of a block. Each block is then read and verified four times, mostly from the page cache.
/// With many downloads, this costs less than the memory for larger chunks.
const CHUNK_MIN_BYTES: u64 = 16 << 10;

/// Number of chunks for which each download reserves memory: one that is being sent, half of which is also in the buffer of
/// the connection; one that is read ahead; and the rest for larger chunks from a time with fewer downloads.
const CHUNKS_PER_DOWNLOAD: u64 = 4;

/// Running downloads, which share a memory budget.
pub(in crate::store) struct Downloads {
    running: AtomicUsize,
    budget_bytes: u64,
    /// Sum of all loans.
    lent_bytes: AtomicU64,
    recent_frames: RecentFrames,
}

impl Downloads {
    /// Creates an empty set of downloads with this budget.
    pub(in crate::store) const fn new(budget_bytes: u64) -> Self {
        let recent_frames = RecentFrames::new();
        Self { running: AtomicUsize::new(0), budget_bytes, lent_bytes: AtomicU64::new(0), recent_frames }
    }

    /// Registers a download until the returned guard is dropped.
    pub(in crate::store) fn enter(self: &Arc<Self>) -> Download {
        self.running.fetch_add(1, Ordering::Relaxed);
        Download(Arc::clone(self))
    }
}

/// Running download.
pub(in crate::store) struct Download(Arc<Downloads>);

impl Download {
    /// Returns the size of the next chunk. It is a power of two, so that chunks end at the boundaries of blocks.
    pub(in crate::store) fn chunk_bytes(&self) -> u64 {
        let running = self.0.running.load(Ordering::Relaxed).max(1) as u64;
        let share = (self.0.budget_bytes / (running * CHUNKS_PER_DOWNLOAD)).max(1);
        (1 << share.ilog2()).clamp(CHUNK_MIN_BYTES, CHUNK_MAX_BYTES)
    }

    /// Returns the decoded frames that downloads with small chunks share.
    pub(in crate::store) fn recent_frames(&self) -> &RecentFrames {
        &self.0.recent_frames
    }

    /// Returns whether chunks of this size are read ahead. Small chunks are not: they mean that there are many downloads,
    /// and a chunk that is read ahead would use memory that another download could send from.
    pub(in crate::store) const fn may_read_ahead(chunk_bytes: u64) -> bool {
        chunk_bytes >= BLOCK_BYTES as u64
    }
}

impl Drop for Download {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Running download that can borrow memory.
pub(in crate::store) struct BorrowingDownload {
    download: Download,
    /// Sum of its loans.
    borrowed_bytes: Arc<AtomicU64>,
}

/// Memory of the budget, which is free again when this is dropped.
pub(in crate::store) struct MemoryLoan {
    downloads: Arc<Downloads>,
    borrowed_bytes: Arc<AtomicU64>,
    bytes: u64,
}

impl BorrowingDownload {
    pub(in crate::store) fn new(download: Download) -> Self {
        Self { download, borrowed_bytes: Arc::default() }
    }

    /// Returns the size of the next chunk: [`Download::chunk_bytes`].
    pub(in crate::store) fn chunk_bytes(&self) -> u64 {
        self.download.chunk_bytes()
    }

    /// Returns [`Download::recent_frames`].
    pub(in crate::store) fn recent_frames(&self) -> &RecentFrames {
        self.download.recent_frames()
    }

    /// Borrows memory, if it is free now. Only the first loan may exceed the equal share of a download. A download that
    /// is alone leaves half for the next ones, because its client may stop reading.
    pub(in crate::store) fn borrow(&self, bytes: u64) -> Option<MemoryLoan> {
        let downloads = &self.download.0;
        let running = downloads.running.load(Ordering::Relaxed) as u64;
        let spare = downloads.budget_bytes.saturating_sub(running * CHUNKS_PER_DOWNLOAD * self.chunk_bytes());
        let borrowed = self.borrowed_bytes.load(Ordering::Relaxed);
        if borrowed > 0 && borrowed + bytes > spare / running.max(2) {
            return None;
        }
        let add = |lent: u64| Some(lent + bytes).filter(|lent| *lent <= spare);
        downloads.lent_bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, add).ok()?;
        self.borrowed_bytes.fetch_add(bytes, Ordering::Relaxed);
        Some(MemoryLoan {
            downloads: Arc::clone(downloads),
            borrowed_bytes: Arc::clone(&self.borrowed_bytes),
            bytes,
        })
    }
}

impl Drop for MemoryLoan {
    fn drop(&mut self) {
        self.downloads.lent_bytes.fetch_sub(self.bytes, Ordering::Relaxed);
        self.borrowed_bytes.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
#[path = "downloads_tests.rs"]
mod tests;
