//! Cache of verified content. Two kinds of entries share its memory:
//!
//! - **Pieces that clients read often.** A read from the page cache copies and verifies its bytes, which takes
//!   about 40 % of the CPU time of a large download. Only the second read of a piece stores it, if it follows
//!   soon, so a backup costs nothing. Pieces with further hits move to immutable pages, which sockets take
//!   without a copy ([`zero_copy`]). An inline body is one piece.
//! - **Blocks that were slow to read**, from their first read on. The page cache does not help if memory is
//!   short, if a mount bypasses it, or if the first copy of a blob is on a slow volume.
//!
//! Eviction is of the S3-FIFO family: a new entry replaces older ones only if it is requested again soon. So a
//! long download from a slow volume displaces nothing.
//!
//! Entries are never invalidated. The id of a blob is never reused, its bytes never change, and every read
//! starts with a row that references it. Hits do not notice damage to a copy on a disk; the scrub does.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use quick_cache::DefaultHashBuilder;
use quick_cache::Lifecycle;
use quick_cache::OptionsBuilder;
use quick_cache::Weighter;
use quick_cache::sync::Cache;

use crate::base::BlobId;
use crate::sys::metrics::Metrics;
use crate::sys::zero_copy;
use crate::volume::BLOCK_BYTES;

/// Length of a piece. Writing it to a socket costs hardly more than a longer write. No inline body is longer.
pub(crate) const PIECE_BYTES: u64 = 256 << 10;

/// Memory of an entry in addition to its bytes.
const ENTRY_BYTES: u64 = 192;

/// A download that may hold less than this gets a copy of some bytes instead of a reference to an entry. So
/// slow clients cannot keep many evicted entries in memory.
pub(crate) const REFERENCE_FROM_BYTES: u64 = PIECE_BYTES / 4;

/// Number of hits after which a piece moves to immutable pages. New pages cost as much as several copies to a
/// socket, which a piece that is soon evicted would not save.
const HITS_BEFORE_PAGES: u32 = 4;

/// Share of the memory for entries that have left the queue of new ones, as in the paper on S3-FIFO
/// (<https://dl.acm.org/doi/10.1145/3600006.3613147>).
const MAIN_QUEUE_SHARE: f64 = 0.9;

/// Memory for each lock of the cache. A smaller shard would have too little room for its queue of new entries.
const SHARD_BYTES: u64 = 16 << 20;

/// Kind of an entry. The value is its length, which the last entry of a blob may not reach.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
#[repr(u64)]
pub(crate) enum EntryKind {
    Piece = PIECE_BYTES,
    Block = BLOCK_BYTES as u64,
}

/// Key of an entry: the blob, the kind, and the number of the piece or block.
type EntryKey = (BlobId, EntryKind, u64);

impl EntryKind {
    const fn key(self, blob: BlobId, offset: u64) -> EntryKey {
        (blob, self, offset / self as u64)
    }
}

struct CachedBytes {
    bytes: Bytes,
    /// Number of hits for which immutable pages would have saved a copy.
    hits: AtomicU32,
}

/// Verified bytes in memory.
pub(crate) struct ReadCache {
    entries: Cache<EntryKey, Arc<CachedBytes>, Accounting, DefaultHashBuilder, Accounting>,
    history: ReadHistory,
    /// `true` after the first block was stored. So fast volumes need no lookups of blocks.
    has_blocks: AtomicBool,
    metrics: Arc<Metrics>,
}

impl ReadCache {
    /// Creates a cache with the sum of both sizes. If `piece_bytes` is 0, it stores only blocks.
    pub(crate) fn new(piece_bytes: u64, block_bytes: u64, metrics: Arc<Metrics>) -> Self {
        let bytes = piece_bytes + block_bytes;
        #[expect(clippy::expect_used, reason = "both capacities are set, and both shares are constants")]
        let options = OptionsBuilder::new()
            .weight_capacity(bytes)
            .estimated_items_capacity(bytes as usize / BLOCK_BYTES)
            .hot_allocation(MAIN_QUEUE_SHARE)
            .ghost_allocation(1.0)
            .shards((bytes / SHARD_BYTES).clamp(1, 256) as usize)
            .build()
            .expect("valid options");
        let accounting = Accounting(Arc::clone(&metrics));
        let entries = Cache::with_options(options, accounting.clone(), Default::default(), accounting);
        Self { entries, history: ReadHistory::new(piece_bytes), has_blocks: AtomicBool::new(false), metrics }
    }

    /// Returns the first bytes of `range`, up to the end of their entry. The download may hold `bytes_max`.
    pub(crate) fn get(&self, blob: BlobId, range: &Range<u64>, bytes_max: u64) -> Option<Bytes> {
        self.get_piece(blob, range, bytes_max).or_else(|| self.get_block(blob, range, bytes_max))
    }

    fn get_piece(&self, blob: BlobId, range: &Range<u64>, bytes_max: u64) -> Option<Bytes> {
        if self.history.places.is_empty() {
            return None;
        }
        let key = EntryKind::Piece.key(blob, range.start);
        let piece = self.entries.get(&key)?;
        let bytes = cut(&piece.bytes, EntryKind::Piece, range, bytes_max)?;
        self.metrics.read_cache_hits.inc();
        if bytes.len() >= zero_copy::LENGTH_MIN
            && !zero_copy::is_immutable(&piece.bytes)
            && piece.hits.fetch_add(1, Ordering::Relaxed) == HITS_BEFORE_PAGES - 1
            && let Some(pages) = zero_copy::copy_to_pages(&piece.bytes)
        {
            self.store(key, pages);
        }
        Some(bytes)
    }

    fn get_block(&self, blob: BlobId, range: &Range<u64>, bytes_max: u64) -> Option<Bytes> {
        if !self.has_blocks.load(Ordering::Relaxed) {
            return None;
        }
        let block = self.entries.get(&EntryKind::Block.key(blob, range.start))?;
        self.metrics.hot_blocks_read.inc();
        cut(&block.bytes, EntryKind::Block, range, bytes_max)
    }

    /// Returns whether the piece at `offset` is cached. This does not count as a hit.
    pub(crate) fn has_piece(&self, blob: BlobId, offset: u64) -> bool {
        self.entries.contains_key(&EntryKind::Piece.key(blob, offset))
    }

    /// Returns whether the block at `offset` is cached. This does not count as a hit.
    pub(crate) fn has_block(&self, blob: BlobId, offset: u64) -> bool {
        self.has_blocks.load(Ordering::Relaxed)
            && self.entries.contains_key(&EntryKind::Block.key(blob, offset))
    }

    /// Stores the blocks from `offset` on, which were slow to read. Each is copied, so it can be evicted alone.
    pub(crate) fn insert_blocks(&self, blob: BlobId, offset: u64, blocks: &[u8]) {
        self.has_blocks.store(true, Ordering::Relaxed);
        for (offset, block) in (offset..).step_by(BLOCK_BYTES).zip(blocks.chunks(BLOCK_BYTES)) {
            if !self.has_block(blob, offset) {
                self.metrics.hot_blocks_kept.inc();
                self.store(EntryKind::Block.key(blob, offset), Bytes::copy_from_slice(block));
            }
        }
    }

    /// Returns whether the piece at `offset` was read before, so that it should be cached.
    pub(crate) fn was_read(&self, blob: BlobId, offset: u64) -> bool {
        let (place, mark) = self.history.place(blob, offset / PIECE_BYTES);
        place.is_some_and(|place| place.load(Ordering::Relaxed) == mark)
    }

    /// Records a read of the piece at `offset`, once for each download. Returns whether it was read before.
    pub(crate) fn record(&self, blob: BlobId, offset: u64) -> bool {
        let (place, mark) = self.history.place(blob, offset / PIECE_BYTES);
        place.is_some_and(|place| place.swap(mark, Ordering::Relaxed) == mark)
    }

    /// Records a read of a range of a blob of this length. Stores its complete pieces that were read before.
    pub(crate) fn record_chunk(&self, blob: BlobId, range: Range<u64>, chunk: &Bytes, length: u64) {
        let mut start = range.start.next_multiple_of(PIECE_BYTES);
        while start < range.end {
            let end = length.min(start + PIECE_BYTES);
            if self.record(blob, start) && end <= range.end {
                let piece = &chunk[(start - range.start) as usize..(end - range.start) as usize];
                // The chunk is longer, so a reference to it would keep more memory than is counted.
                self.store(EntryKind::Piece.key(blob, start), Bytes::copy_from_slice(piece));
            }
            start += PIECE_BYTES;
        }
    }

    /// Stores the complete piece at `offset`.
    pub(crate) fn insert(&self, blob: BlobId, offset: u64, piece: &Bytes) {
        // A shorter piece may be part of a longer buffer, which would keep more memory than is counted.
        let piece = match piece.len() as u64 == PIECE_BYTES {
            true => piece.clone(),
            false => Bytes::copy_from_slice(piece),
        };
        self.store(EntryKind::Piece.key(blob, offset), piece);
    }

    fn store(&self, key: EntryKey, bytes: Bytes) {
        self.entries.insert(key, Arc::new(CachedBytes { bytes, hits: AtomicU32::new(0) }));
    }
}

/// Returns the first bytes of `range`, up to the end of their `entry`. The download may hold `bytes_max`.
pub(crate) fn cut(entry: &Bytes, kind: EntryKind, range: &Range<u64>, bytes_max: u64) -> Option<Bytes> {
    let start = range.start % kind as u64;
    let end = (entry.len() as u64).min(start + (range.end - range.start));
    match bytes_max >= REFERENCE_FROM_BYTES {
        _ if start >= end => None,
        true => Some(entry.slice(start as usize..end as usize)),
        false => Some(Bytes::copy_from_slice(&entry[start as usize..end.min(start + bytes_max) as usize])),
    }
}

/// Weighs the entries, and counts evicted blocks.
#[derive(Clone)]
struct Accounting(Arc<Metrics>);

impl Weighter<EntryKey, Arc<CachedBytes>> for Accounting {
    fn weight(&self, _: &EntryKey, entry: &Arc<CachedBytes>) -> u64 {
        zero_copy::memory_bytes(&entry.bytes) as u64 + ENTRY_BYTES
    }
}

impl Lifecycle<EntryKey, Arc<CachedBytes>> for Accounting {
    /// Evicted entries. They are freed after the lock is released, because this can need a system call.
    type RequestState = Vec<Arc<CachedBytes>>;

    fn on_evict(&self, evicted: &mut Self::RequestState, (_, kind, _): EntryKey, entry: Arc<CachedBytes>) {
        self.0.hot_blocks_evicted.inc_by(u64::from(kind == EntryKind::Block));
        evicted.push(entry);
    }
}

/// Pieces that were read recently. Each place has the last piece that falls on it, and forgets earlier ones.
struct ReadHistory {
    places: Box<[AtomicU32]>,
}

impl ReadHistory {
    /// Creates a history with one place for each 8 KiB of the cache.
    fn new(cache_bytes: u64) -> Self {
        let places = if cache_bytes == 0 { 0 } else { (cache_bytes >> 13).next_power_of_two() as usize };
        Self { places: (0..places).map(|_| AtomicU32::new(0)).collect() }
    }

    /// Returns the place of a piece, and the mark that it leaves there. Without memory, there are no places.
    fn place(&self, blob: BlobId, number: u64) -> (Option<&AtomicU32>, u32) {
        // Ids are random, so their bytes need no hash function.
        let [a, b, c, d, e, f, g, h, ..] = *blob.as_bytes();
        let hash = u64::from_be_bytes([a, b, c, d, e, f, g, h]) ^ number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let place = self.places.get(hash as usize & self.places.len().wrapping_sub(1));
        // 0 means that the place is free.
        (place, (hash >> 32) as u32 | 1)
    }
}

#[cfg(test)]
#[path = "read_cache_tests.rs"]
mod tests;
