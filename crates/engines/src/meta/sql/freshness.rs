//! The newest state of the database that this server has seen: generations of cached data, and the time.
//!
//! A commit that increases a generation also adds an entry to the table `invalidation`, with the hashes of its rows. The entries form a
//! chain from one sum of the generations to the next. A server that cannot follow the chain invalidates all of its caches: an earlier
//! release writes no entries, old entries are deleted, and a new primary may have lost the last changes.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

use crate::meta::invalidation::Invalidations;

/// Number of hashes in an entry. A commit with more of them writes none, which stands for all rows.
const HASHES_MAX: usize = 4096;

/// Generations and time of the newest answers.
#[derive(Default)]
pub(super) struct Freshness {
    /// Generations up to which the caches are invalidated.
    last: Mutex<[i64; 2]>,
    buckets: AtomicU64,
    identities: AtomicU64,
    newest: AtomicU64,
    pub(super) invalidations: Invalidations,
}

/// Returns the column `hashes` of an entry.
pub(super) fn encode_hashes(mut hashes: Vec<u32>) -> Vec<u8> {
    hashes.sort_unstable();
    hashes.dedup();
    if hashes.len() > HASHES_MAX {
        Vec::new()
    } else {
        hashes.into_iter().flat_map(u32::to_be_bytes).collect()
    }
}

/// Returns the hashes of all entries, if these lead from one sum of the generations to the other. An entry has the sum before its commit,
/// the sum after it, and the hashes.
fn follow(entries: &[Vec<u8>], mut from: i64, to: i64) -> Option<Vec<u32>> {
    let mut changed = Vec::new();
    for entry in entries {
        let (before, rest) = entry.split_first_chunk()?;
        let (after, hashes) = rest.split_first_chunk()?;
        if i64::from_be_bytes(*before) != from || hashes.is_empty() {
            return None;
        }
        from = i64::from_be_bytes(*after);
        changed.extend(hashes.as_chunks().0.iter().copied().map(u32::from_be_bytes));
    }
    (from == to && !changed.is_empty()).then_some(changed)
}

impl Freshness {
    /// Takes over the time of an answer. Returns `false`, and takes nothing over, if the answer has other generations than this server.
    pub(super) fn note_unchanged(&self, generations: [i64; 2], now: u64) -> bool {
        let last = self.last.lock();
        if *last == generations {
            self.newest.store(now, Ordering::Release);
        }
        *last == generations
    }

    /// Returns the sum of the generations, after which the next entries begin.
    pub(super) fn sum(&self) -> i64 {
        self.last.lock().iter().sum()
    }

    /// Takes over the state of an answer, with the entries that follow [`Self::sum`]. Any difference counts as a change, not only a greater
    /// number: a new primary may have lost the last changes.
    pub(super) fn note(&self, generations: [i64; 2], now: u64, entries: &[Vec<u8>]) {
        let mut last = self.last.lock();
        if *last != generations {
            match follow(entries, last.iter().sum(), generations.iter().sum()) {
                Some(hashes) => self.invalidations.invalidate(&hashes),
                None => self.invalidations.invalidate_all(),
            }
        }
        for (counter, (old, new)) in
            [&self.buckets, &self.identities].into_iter().zip(last.iter().zip(generations))
        {
            if *old != new {
                counter.fetch_add(1, Ordering::AcqRel);
            }
        }
        *last = generations;
        // The time comes last: who reads it and then the generations sees at least the state at this time. It may go
        // back, because answers overtake each other or a new primary has another clock. Too low a time only repeats
        // an authorization, but too high a time would skip one.
        self.newest.store(now, Ordering::Release);
    }

    pub(super) fn buckets(&self) -> u64 {
        self.buckets.load(Ordering::Acquire)
    }

    pub(super) fn identities(&self) -> u64 {
        self.identities.load(Ordering::Acquire)
    }

    pub(super) fn newest(&self) -> u64 {
        self.newest.load(Ordering::Acquire)
    }
}
