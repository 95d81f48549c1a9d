//! Names of part files: `<blob>` for a copy, and `<blob>.<data>-<parity>-<cell>.<index>` for a shard.
//!
//! The name has the code, so a listing shows whether a blob can be read, and two codings of a blob can share a directory.

use std::fmt;

use crate::base::BlobId;
use crate::base::ErasureCode;

/// One of the shards of a blob. The data shards come first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShardId {
    pub code: ErasureCode,
    pub index: u8,
}

/// Name of a part file. Names are ordered by their blob.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PartName {
    pub blob: BlobId,
    /// `None` for a copy.
    pub shard: Option<ShardId>,
}

impl ShardId {
    pub const fn new(code: ErasureCode, index: usize) -> Self {
        Self { code, index: index as u8 }
    }
}

impl PartName {
    /// Returns the name of a shard.
    pub const fn of_shard(blob: BlobId, code: ErasureCode, index: usize) -> Self {
        Self { blob, shard: Some(ShardId::new(code, index)) }
    }

    /// Returns the code of a shard, or `None` for a copy.
    pub fn code(self) -> Option<ErasureCode> {
        self.shard.map(|shard| shard.code)
    }

    /// Parses a name in a directory. Returns `None` for a name that the server does not write.
    pub fn parse(text: &str) -> Option<Self> {
        let (id, suffix) = text.split_at_checked(32)?;
        let blob = id.parse().ok().filter(|_| !id.bytes().any(|byte| byte.is_ascii_uppercase()))?;
        if suffix.is_empty() {
            return Some(Self { blob, shard: None });
        }
        let digit = |byte: u8| byte.wrapping_sub(b'0');
        let [b'.', data, b'-', parity, b'-', cell, b'.', ..] = *suffix.as_bytes() else { return None };
        let code = ErasureCode { data: digit(data), parity: digit(parity), cell_blocks: digit(cell) };
        let index = suffix.get(7..)?.parse().ok().filter(|index| *index < code.width())?;
        let has_one_spelling = suffix.len() == 8 + usize::from(index > 9);
        (code.is_valid() && has_one_spelling).then_some(Self::of_shard(blob, code, index))
    }
}

impl From<BlobId> for PartName {
    fn from(blob: BlobId) -> Self {
        Self { blob, shard: None }
    }
}

impl fmt::Display for PartName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.blob.fmt(f)?;
        let Some(ShardId { code, index }) = self.shard else { return Ok(()) };
        write!(f, ".{}-{}-{}.{index}", code.data, code.parity, code.cell_blocks)
    }
}

#[cfg(test)]
#[path = "name_tests.rs"]
mod tests;
