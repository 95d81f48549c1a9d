//! Estimates the space that an import needs, and decides whether the volumes have it. Pure.

use std::collections::BTreeMap;

use crate::api::admin::import::VolumeSpace;
use crate::volume::reserve_bytes;

/// Objects up to this size are a part of the metadata, with the default settings.
const INLINE_BYTES_MAX: u64 = 64 << 10;

/// Size of the metadata of a version, with room for a long key and some headers.
const ROW_BYTES: u64 = 1 << 10;

/// A file needs its checksums, its footer and the rest of its last block in addition to its content.
const FILE_BYTES: u64 = 8 << 10;

/// This part of a disk stays free if the old server uses it too: one twentieth. MinIO stops all writes at a hundredth, and its
/// clients go on writing during the import.
const OLD_SERVER_DIVISOR: u64 = 20;

/// Size of the versions that an import must copy.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct SpaceNeed {
    /// Bytes in each replica of the metadata.
    metadata: u64,
    /// Bytes of one copy of all files.
    files: u64,
}

/// Result of the comparison of the need with the volumes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SpaceEstimate {
    /// Bytes of all copies.
    pub(crate) needed: u64,
    /// Bytes that the volumes can take.
    pub(crate) free: u64,
    /// `true` if the old server uses one of the disks.
    pub(crate) is_shared: bool,
    pub(crate) shortage: Option<Shortage>,
}

/// Reason why an import does not fit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Shortage {
    /// The volumes together are too small, or too few of them have room for a copy.
    Volumes,
    /// The disk of the volume with this path would become too full for the old server.
    OldServer(String),
}

/// A file system with one volume or more.
#[derive(Default)]
struct DiskRoom<'a> {
    path: &'a str,
    volumes: u64,
    metadata_replicas: u64,
    /// Sum of the capacities of its volumes, by which it gets its share of the files.
    weight: u64,
    /// Free bytes above the reserve of this server.
    room: u64,
    /// Free bytes above the reserve for the old server, if that uses the disk.
    room_beside_old: Option<u64>,
}

impl DiskRoom<'_> {
    fn free(&self) -> u64 {
        self.room.min(self.room_beside_old.unwrap_or(u64::MAX))
    }
}

impl SpaceNeed {
    /// Adds a version of this size.
    pub(crate) const fn add(&mut self, size: u64) {
        if size <= INLINE_BYTES_MAX {
            self.metadata += ROW_BYTES + size;
        } else {
            self.metadata += ROW_BYTES;
            self.files = self.files.saturating_add(size).saturating_add(FILE_BYTES);
        }
    }

    /// Returns the bytes of one copy of everything.
    pub(crate) const fn bytes(self) -> u64 {
        self.files.saturating_add(self.metadata)
    }

    /// Compares the need with the volumes, for this number of copies. `is_shared` says whether the old server uses the disk of a volume.
    pub(crate) fn estimate(
        self,
        volumes: &[VolumeSpace],
        copies: u64,
        is_shared: impl Fn(&VolumeSpace) -> bool,
    ) -> SpaceEstimate {
        let disks = disks(volumes, is_shared);
        let files = self.files.saturating_mul(copies.min(volumes.len() as u64));
        let metadata = |disk: &DiskRoom<'_>| self.metadata.saturating_mul(disk.metadata_replicas);
        // A volume has at most one copy of a file.
        let most = |disk: &DiskRoom<'_>| self.files.saturating_mul(disk.volumes);
        let fits = |room: fn(&DiskRoom<'_>) -> u64| {
            let taken =
                disks.iter().map(|disk| Some(room(disk).checked_sub(metadata(disk))?.min(most(disk))));
            taken.sum::<Option<u64>>().is_some_and(|taken| taken >= files)
        };
        let weights: u128 = disks.iter().map(|disk| u128::from(disk.weight)).sum();
        // The server fills a disk down to its own reserve, even if other disks have more room.
        let is_overfilled = |disk: &&DiskRoom<'_>| {
            let share = (u128::from(files) * u128::from(disk.weight) / weights.max(1)) as u64;
            let written = share.min(most(disk)).saturating_add(metadata(disk)).min(disk.room);
            disk.room_beside_old.is_some_and(|room| written > room)
        };
        let shared = disks.iter().find(|disk| disk.room_beside_old.is_some());
        let shortage = match fits(|disk| disk.room) {
            false => Some(Shortage::Volumes),
            true => {
                let endangered =
                    disks.iter().find(is_overfilled).or_else(|| shared.filter(|_| !fits(|disk| disk.free())));
                endangered.map(|disk| Shortage::OldServer(disk.path.to_owned()))
            }
        };
        SpaceEstimate {
            needed: disks.iter().map(metadata).fold(files, u64::saturating_add),
            free: disks.iter().map(DiskRoom::free).sum(),
            is_shared: shared.is_some(),
            shortage,
        }
    }
}

fn disks(volumes: &[VolumeSpace], is_shared: impl Fn(&VolumeSpace) -> bool) -> Vec<DiskRoom<'_>> {
    let mut disks: BTreeMap<&str, DiskRoom<'_>> = BTreeMap::new();
    for volume in volumes {
        let VolumeSpace { path, device, capacity_bytes, available_bytes, has_metadata } = volume;
        let disk = disks.entry(device.as_deref().unwrap_or(path)).or_default();
        disk.path = path;
        disk.volumes += 1;
        disk.metadata_replicas += u64::from(*has_metadata);
        disk.weight += capacity_bytes;
        disk.room = available_bytes.saturating_sub(reserve_bytes(*capacity_bytes));
        disk.room_beside_old =
            is_shared(volume).then(|| available_bytes.saturating_sub(capacity_bytes / OLD_SERVER_DIVISOR));
    }
    disks.into_values().collect()
}

#[cfg(test)]
#[path = "space_tests.rs"]
mod tests;
