//! Free space, and the reserve for metadata and deletions.

use crate::sys::disk::Space;

/// Maximum size of the reserve.
const RESERVE_BYTES_MAX: u64 = 1 << 30;

/// On a small disk, this part of it is the reserve: one tenth.
const RESERVE_DIVISOR: u64 = 10;

/// Returns whether a part file of `bytes` fits. The smaller of 1 GiB and a tenth of the disk stays free, so
/// that metadata can grow and deletions always work.
pub fn has_free_space(space: Space, bytes: u64) -> bool {
    space.available_bytes >= reserve_bytes(space.total_bytes).saturating_add(bytes)
}

/// Returns whether half of the reserve stays free beside a part file of `bytes`.
pub(super) fn fits_into_reserve(space: Space, bytes: u64) -> bool {
    space.available_bytes >= (reserve_bytes(space.total_bytes) / 2).saturating_add(bytes)
}

/// Returns the space that stays free on a disk of this size.
pub fn reserve_bytes(total_bytes: u64) -> u64 {
    RESERVE_BYTES_MAX.min(total_bytes / RESERVE_DIVISOR)
}
