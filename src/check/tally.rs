//! Compares two sets of items that are read in different orders, with limited memory. The first pass adds
//! each item to a cell, which the first two bytes of its id select. The second pass subtracts it. If a cell
//! is not zero at the end, it contains a difference, and only the items of this cell are looked up.
//!
//! A cell has a counter and a sum of 128-bit fingerprints. Ids are random, so the probability that a
//! difference sums up to zero is less than 2^-100.

use std::hash::DefaultHasher;
use std::hash::Hash;
use std::hash::Hasher as _;

use holdall_core::base::BlobId;

/// Number of cells: they need 2 MiB, and each contains one 65,536th of the items.
const CELLS: usize = 1 << 16;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Cell {
    count: i64,
    sum: u128,
}

/// Sums of added and subtracted items.
pub(super) struct Tally {
    cells: Vec<Cell>,
}

/// Cells that are not zero.
pub(super) struct DifferingCells {
    marked: Vec<bool>,
    count: usize,
}

impl Tally {
    pub(super) fn new() -> Self {
        Self { cells: vec![Cell::default(); CELLS] }
    }

    /// Adds a blob with a value.
    pub(super) fn add(&mut self, blob: BlobId, value: impl Hash) {
        let cell = &mut self.cells[cell_of(blob)];
        cell.count += 1;
        cell.sum = cell.sum.wrapping_add(fingerprint(blob, value));
    }

    /// Subtracts a blob with a value `times` times.
    pub(super) fn subtract(&mut self, blob: BlobId, value: impl Hash, times: u64) {
        let cell = &mut self.cells[cell_of(blob)];
        cell.count -= times as i64;
        cell.sum = cell.sum.wrapping_sub(fingerprint(blob, value).wrapping_mul(u128::from(times)));
    }

    /// Returns how many more items were added than subtracted.
    pub(super) fn surplus(&self) -> i64 {
        self.cells.iter().map(|cell| cell.count).sum()
    }

    /// Returns the cells in which the two passes differ.
    pub(super) fn differing_cells(&self) -> DifferingCells {
        let marked: Vec<bool> = self.cells.iter().map(|cell| *cell != Cell::default()).collect();
        let count = marked.iter().filter(|marked| **marked).count();
        DifferingCells { marked, count }
    }
}

impl DifferingCells {
    pub(super) fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub(super) fn contains(&self, blob: BlobId) -> bool {
        self.marked[cell_of(blob)]
    }

    /// Returns the first two bytes of the ids in each cell, in order.
    pub(super) fn prefixes(&self) -> impl Iterator<Item = [u8; 2]> + '_ {
        (0..=u16::MAX).filter(|cell| self.marked[usize::from(*cell)]).map(u16::to_be_bytes)
    }
}

fn cell_of(blob: BlobId) -> usize {
    let [first, second, ..] = *blob.as_bytes();
    usize::from(u16::from_be_bytes([first, second]))
}

fn fingerprint(blob: BlobId, value: impl Hash) -> u128 {
    let mut hasher = DefaultHasher::new();
    blob.hash(&mut hasher);
    value.hash(&mut hasher);
    let low = hasher.finish();
    0_u8.hash(&mut hasher);
    u128::from(hasher.finish()) << 64 | u128::from(low)
}

#[cfg(test)]
#[path = "tally_tests.rs"]
mod tests;
