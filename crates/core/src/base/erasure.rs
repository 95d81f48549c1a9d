//! The erasure code: which bytes of a blob each shard has, and how shards are calculated from others. The functions are pure.
//!
//! ```text
//!   payload   | cell 0 | cell 1 | cell 2 | cell 3 | 4 |        with two data shards
//!   shard 0   | cell 0 | cell 2 | 4 |
//!   shard 1   | cell 1 | cell 3 |                              missing bytes count as zeros
//!   shard 2   | parity | parity | p |                          as long as shard 0
//! ```
//!
//! The bytes at the same offset of all shards form one code word. `docs/internals/format.md` defines the code.

use std::ops::Range;
use std::sync::OnceLock;

use rusty_erasure::Coder;
use rusty_erasure::Matrix;

use super::ErasureCode;

/// Bytes of a payload that have one checksum. Cells consist of whole blocks.
pub const BLOCK_BYTES: usize = 64 << 10;

/// Maximum number of data shards. A repair reads so many bytes for each byte that it writes.
pub const DATA_SHARDS_MAX: u8 = 8;

/// Maximum number of parity shards.
pub const PARITY_SHARDS_MAX: u8 = 4;

/// Maximum length of a cell in blocks: one buffer.
pub const CELL_BLOCKS_MAX: u8 = 8;

/// Bytes of the payload that are in one cell.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CellPiece {
    /// Index of the data shard.
    pub index: usize,
    /// Position in this shard.
    pub offset: u64,
    /// Position in the payload.
    pub range: Range<u64>,
}

impl CellPiece {
    /// Returns the range of the bytes in their shard.
    pub const fn in_shard(&self) -> Range<u64> {
        self.offset..self.offset + (self.range.end - self.range.start)
    }
}

impl ErasureCode {
    /// Returns whether this release can use the code.
    pub const fn is_valid(self) -> bool {
        matches!(
            (self.data, self.parity, self.cell_blocks),
            (2..=DATA_SHARDS_MAX, 1..=PARITY_SHARDS_MAX, 1..=CELL_BLOCKS_MAX)
        )
    }

    /// Returns the number of data shards.
    pub const fn needed(self) -> usize {
        self.data as usize
    }

    /// Returns the number of all shards.
    pub const fn width(self) -> usize {
        self.data as usize + self.parity as usize
    }

    /// Returns the length of a cell in bytes.
    pub const fn cell_bytes(self) -> u64 {
        self.cell_blocks as u64 * BLOCK_BYTES as u64
    }

    /// Returns the length of a shard of a payload with `length` bytes.
    pub fn shard_length(self, index: usize, length: u64) -> u64 {
        let (cell, stripe) = (self.cell_bytes(), self.cell_bytes() * u64::from(self.data));
        let cells_before = if index < self.needed() { index as u64 } else { 0 };
        length / stripe * cell + (length % stripe).saturating_sub(cells_before * cell).min(cell)
    }

    /// Returns the bytes of a data shard that belong to a range of the payload.
    pub fn shard_range(self, index: usize, range: &Range<u64>) -> Range<u64> {
        self.shard_length(index, range.start)..self.shard_length(index, range.end)
    }

    /// Returns the position in the payload of a byte of a data shard.
    pub fn payload_offset(self, index: usize, offset: u64) -> u64 {
        let cell = self.cell_bytes();
        (offset / cell * u64::from(self.data) + index as u64) * cell + offset % cell
    }

    /// Cuts a range of the payload at the ends of cells.
    pub fn pieces(self, mut range: Range<u64>) -> impl Iterator<Item = CellPiece> {
        std::iter::from_fn(move || {
            let (start, cell) = (range.start, range.start / self.cell_bytes());
            range.start = range.end.min((cell + 1) * self.cell_bytes());
            let index = (cell % u64::from(self.data)) as usize;
            let offset = self.shard_length(index, start);
            (start < range.start).then_some(CellPiece { index, offset, range: start..range.start })
        })
    }

    /// Adds bytes of a data shard to the same bytes of all parity shards, which are zeros at first. Returns `None` if the
    /// code or the lengths are invalid.
    pub fn add_to_parity(self, index: usize, bytes: &[u8], parity: &mut [&mut [u8]]) -> Option<()> {
        self.coder()?.update(index, bytes, parity).ok()
    }

    /// Calculates the same range of the shards `targets` from `sources`, which has an entry for each shard, and overwrites
    /// `out` with it. All slices must have the same length. Returns `None` if there are too few sources.
    pub fn rebuild(self, sources: &[Option<&[u8]>], targets: &[usize], out: &mut [&mut [u8]]) -> Option<()> {
        self.coder()?.recover(sources, targets, out).ok()
    }

    /// Returns the multiplication tables of the code. They are calculated once.
    fn coder(self) -> Option<&'static Coder> {
        const CODES: usize = (DATA_SHARDS_MAX * PARITY_SHARDS_MAX) as usize;
        static CODERS: [OnceLock<Option<Coder>>; CODES] = [const { OnceLock::new() }; CODES];
        let number = self.is_valid().then(|| (self.data - 1) * PARITY_SHARDS_MAX + self.parity - 1)?;
        let create = || rusty_erasure::coder(Matrix::cauchy(self.needed(), self.parity.into()).ok()?).ok();
        CODERS[usize::from(number)].get_or_init(create).as_ref()
    }
}

#[cfg(test)]
#[path = "erasure_tests.rs"]
mod tests;
