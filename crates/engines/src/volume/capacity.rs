//! Usable space of a set of disks, and the number of data shards that makes it largest. The functions are pure.

use super::space::reserve_bytes;
use crate::base::erasure::DATA_SHARDS_MAX;

/// Returns the bytes of a disk that part files can use.
pub fn without_reserve(disk_bytes: u64) -> u64 {
    disk_bytes - reserve_bytes(disk_bytes)
}

/// Returns the bytes that can be used on one volume if each blob needs `width` different volumes. Larger volumes stay
/// partly empty, because they cannot have more than one file of each blob.
pub fn usable_per_volume(sizes: &[u64], width: usize) -> u64 {
    let mut sizes = sizes.to_vec();
    sizes.sort_unstable_by(|a, b| b.cmp(a));
    // If the largest volumes have a file of every blob, the others must hold the remaining files.
    let limit = |largest: usize| {
        let others: u128 = sizes.iter().skip(largest).map(|size| u128::from(*size)).sum();
        u64::try_from(others / (width - largest) as u128).unwrap_or(u64::MAX)
    };
    (0..width).map(limit).min().unwrap_or(0)
}

/// Returns the bytes of content that fit on volumes of these sizes. One data shard stands for copies.
pub fn usable_bytes(sizes: &[u64], data_shards: u8, parity: u8) -> u64 {
    let width = usize::from(data_shards) + usize::from(parity);
    usable_per_volume(sizes, width).saturating_mul(data_shards.into())
}

/// Returns the number of data shards with the most usable space; of two equal ones the smaller.
pub fn best_data_shards(sizes: &[u64], parity: u8) -> u8 {
    (1..=DATA_SHARDS_MAX).rev().max_by_key(|data| usable_bytes(sizes, *data, parity)).unwrap_or(1)
}

#[cfg(test)]
#[path = "capacity_tests.rs"]
mod tests;
