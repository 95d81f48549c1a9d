//! Marks for the headers and parameters of a request that were read.
//!
//! A header that nobody reads is ignored, and a request must not be answered as if it had a smaller meaning. The suite
//! `conformance/model` sends every parameter in AWS's models and asks for the names that were not read. Debug builds only.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

/// Marks for the first 64 entries of a list. Later entries count as read.
#[derive(Debug, Default)]
pub struct ReadMarks(AtomicU64);

impl ReadMarks {
    /// Marks an entry as read. Does nothing in release builds.
    pub fn mark(&self, index: usize) {
        if cfg!(debug_assertions) && index < 64 {
            self.0.fetch_or(1 << index, Ordering::Relaxed);
        }
    }

    /// Returns whether an entry was read. Always true in release builds.
    pub fn is_marked(&self, index: usize) -> bool {
        !cfg!(debug_assertions) || index >= 64 || self.0.load(Ordering::Relaxed) & (1 << index) != 0
    }
}
