//! Cache for content that clients read often.
//!
//! The page cache of the system keeps files that are read often. But each read copies their bytes and verifies them
//! again, which takes about 40 % of the CPU time of a large download. This cache keeps verified bytes that only have to
//! be sent, and small bodies without a lookup in the metadata.
//!
//! - **Only the second read of a piece stores it**, if it follows soon. So a backup or a long download, which reads everything
//!   once, costs nothing and displaces nothing.
//! - **Pieces that are read again and again move to immutable pages**, which sockets take without a copy ([`zero_copy`]).
//! - **Entries are never invalidated.** The key is the id of a blob, which is random and never reused, and its bytes never change.
//!   Every read starts with a row that references its blobs, so the bytes of a deleted object cannot be reached.
//! - **Reads from this cache do not notice damage to a copy on a disk**, just as reads from the page cache do not. The scrub does.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use quick_cache::DefaultHashBuilder;
use quick_cache::Weighter;
use quick_cache::sync::Cache;
use quick_cache::sync::DefaultLifecycle;

use crate::base::BlobId;
use crate::store::Store;
use crate::sys::metrics::Metrics;
use crate::sys::zero_copy;

/// Length of a piece of a part file. A write of this length to a socket costs hardly more than a longer one. Inline bodies are
/// at most as long.
pub(in crate::store) const PIECE_BYTES: u64 = 256 << 10;

/// Memory of an entry in addition to its bytes.
const ENTRY_BYTES: u64 = 192;

/// A download that may hold less than this gets a copy of some bytes instead of a reference to a piece. So slow clients cannot
/// keep many pieces in memory that the cache has given up.
const SHARED_FROM_BYTES: u64 = PIECE_BYTES / 4;

/// Number of hits after which a piece moves to immutable pages. New pages cost as much as several copies to a socket, which a piece
/// that is soon evicted would not save.
const HITS_BEFORE_PAGES: u32 = 4;

/// Key of an entry: the blob, and the number of the piece in it.
type PieceKey = (BlobId, u64);

struct Piece {
    bytes: Bytes,
    /// Number of hits for which immutable pages would have saved a copy.
    hits: AtomicU32,
}

impl Piece {
    fn new(bytes: Bytes) -> Arc<Self> {
        Arc::new(Self { bytes, hits: AtomicU32::new(0) })
    }
}

/// Verified bytes in memory.
pub(in crate::store) struct ReadCache {
    pieces: Cache<PieceKey, Arc<Piece>, PieceWeighter>,
    history: ReadHistory,
    metrics: Arc<Metrics>,
}

impl ReadCache {
    /// Creates a cache that uses up to `memory_bytes`. Without memory, it stores nothing.
    pub(in crate::store) fn new(memory_bytes: u64, metrics: Arc<Metrics>) -> Self {
        let items = (memory_bytes / (64 << 10)) as usize;
        let (hasher, lifecycle) = (DefaultHashBuilder::default(), DefaultLifecycle::default());
        let pieces = Cache::with(items, memory_bytes, PieceWeighter, hasher, lifecycle);
        Self { pieces, history: ReadHistory::new(memory_bytes), metrics }
    }

    /// Returns the first bytes of `range` if they are cached, up to the end of their piece. A download may hold `bytes_max` bytes.
    pub(in crate::store) fn get(&self, blob: BlobId, range: &Range<u64>, bytes_max: u64) -> Option<Bytes> {
        if self.history.places.is_empty() {
            return None;
        }
        let key = (blob, range.start / PIECE_BYTES);
        let piece = self.pieces.get(&key)?;
        let bytes = share(&piece.bytes, range, bytes_max)?;
        self.metrics.read_cache_hits.inc();
        if bytes.len() >= zero_copy::LENGTH_MIN
            && !zero_copy::is_immutable(&piece.bytes)
            && piece.hits.fetch_add(1, Ordering::Relaxed) == HITS_BEFORE_PAGES - 1
            && let Some(pages) = zero_copy::copy_to_pages(&piece.bytes)
        {
            self.pieces.insert(key, Piece::new(pages));
        }
        Some(bytes)
    }

    /// Returns whether the piece at `offset` was read before, so that it should be cached.
    pub(in crate::store) fn was_read(&self, blob: BlobId, offset: u64) -> bool {
        let (place, mark) = self.history.place(blob, offset / PIECE_BYTES);
        place.is_some_and(|place| place.load(Ordering::Relaxed) == mark)
    }

    /// Records a read of the piece at `offset`, once for each download. Returns whether it was read before.
    pub(in crate::store) fn record(&self, blob: BlobId, offset: u64) -> bool {
        let (place, mark) = self.history.place(blob, offset / PIECE_BYTES);
        place.is_some_and(|place| place.swap(mark, Ordering::Relaxed) == mark)
    }

    /// Records a read of a longer range of a blob of this length, and stores the complete pieces in it that were read before.
    pub(in crate::store) fn record_chunk(&self, blob: BlobId, range: Range<u64>, chunk: &Bytes, length: u64) {
        let mut start = range.start.next_multiple_of(PIECE_BYTES);
        while start < range.end {
            let end = length.min(start + PIECE_BYTES);
            if self.record(blob, start) && end <= range.end {
                let piece = &chunk[(start - range.start) as usize..(end - range.start) as usize];
                // The chunk is longer, so a reference to it would keep more memory than is counted.
                self.pieces.insert((blob, start / PIECE_BYTES), Piece::new(Bytes::copy_from_slice(piece)));
            }
            start += PIECE_BYTES;
        }
    }

    /// Stores the complete piece at `offset`.
    pub(in crate::store) fn insert(&self, blob: BlobId, offset: u64, piece: &Bytes) {
        // A shorter piece may be part of a buffer for a complete one, which would use more memory than is counted.
        let piece = match piece.len() as u64 == PIECE_BYTES {
            true => piece.clone(),
            false => Bytes::copy_from_slice(piece),
        };
        self.pieces.insert((blob, offset / PIECE_BYTES), Piece::new(piece));
    }
}

/// Returns the first bytes of `range`, up to the end of their `piece`. A download may hold `bytes_max` bytes.
pub(in crate::store) fn share(piece: &Bytes, range: &Range<u64>, bytes_max: u64) -> Option<Bytes> {
    let start = range.start % PIECE_BYTES;
    let end = (piece.len() as u64).min(start + (range.end - range.start));
    match bytes_max >= SHARED_FROM_BYTES {
        _ if start >= end => None,
        true => Some(piece.slice(start as usize..end as usize)),
        false => Some(Bytes::copy_from_slice(&piece[start as usize..end.min(start + bytes_max) as usize])),
    }
}

impl Store {
    /// Keeps content that is read often in `bytes` of memory.
    #[must_use]
    pub fn with_read_cache(self, bytes: u64) -> Self {
        let read_cache = Arc::new(ReadCache::new(bytes, Arc::clone(&self.metrics)));
        Self { read_cache, ..self }
    }
}

#[derive(Clone)]
struct PieceWeighter;

impl Weighter<PieceKey, Arc<Piece>> for PieceWeighter {
    fn weight(&self, _: &PieceKey, piece: &Arc<Piece>) -> u64 {
        zero_copy::memory_bytes(&piece.bytes) as u64 + ENTRY_BYTES
    }
}

/// Pieces that were read recently. Each place remembers the last piece that falls on it, so a piece can be forgotten early.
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
