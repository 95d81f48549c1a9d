//! Estimates the space that an import needs, and decides whether the volumes have it. Pure.

use std::collections::BTreeMap;

use holdall_engines::volume::reserve_bytes;
use holdall_front::api::admin::import::VolumeSpace;

/// Objects up to this size are a part of the metadata, with the default settings.
const INLINE_BYTES_MAX: u64 = 64 << 10;

/// The same with shards. Larger objects are estimated as copies, which they are until they are packed.
const INLINE_BYTES_MAX_WITH_SHARDS: u64 = 4 << 10;

/// Size of the metadata of a version, with room for a long key and some headers.
const ROW_BYTES: u64 = 1 << 10;

/// A file needs its checksums, its footer and the rest of its last block in addition to its content.
const FILE_BYTES: u64 = 8 << 10;

/// A blob has one data shard for each of these amounts, up to the width of its pool.
const SHARD_BYTES_MIN: u64 = 256 << 10;

/// Maximum number of data shards.
const DATA_SHARDS_MAX: usize = 8;

/// A parity shard is as long as the longest data shard, which exceeds the average by about one block.
const PADDING_BYTES: u64 = 64 << 10;

/// This part of a disk stays free if the old server uses it too: one twentieth. MinIO stops all writes at a hundredth, and its
/// clients go on writing during the import.
const OLD_SERVER_DIVISOR: u64 = 20;

/// Size of the versions that an import must copy.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct SpaceNeed {
    /// Bytes in each replica of the metadata.
    metadata: u64,
    /// The part of `metadata` that is in files instead if the server writes shards.
    packable: u64,
    /// Number and bytes of the larger versions. The index is one less than the most data shards that their size allows.
    files: [(u64, u64); DATA_SHARDS_MAX],
}

/// The form in which the server stores large blobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StoredForm {
    /// Number of data shards; 1 for copies.
    pub(crate) data_shards: u64,
    /// Number of parity shards, or one less than the number of copies.
    pub(crate) parity: u64,
}

/// Result of the comparison of the need with the volumes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SpaceEstimate {
    /// Bytes of all copies and shards.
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
    /// The volumes together are too small, or too few of them have room for a copy or shard.
    Volumes,
    /// The disk of the volume with this path would become too full for the old server.
    OldServer(String),
}

/// A file system with one volume or more.
#[derive(Default)]
struct DiskRoom<'a> {
    path: &'a str,
    /// Number of its volumes that take the files.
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
    pub(crate) fn add(&mut self, size: u64) {
        if size <= INLINE_BYTES_MAX {
            self.metadata += ROW_BYTES + size;
            self.packable += if size > INLINE_BYTES_MAX_WITH_SHARDS { size } else { 0 };
        } else {
            self.metadata += ROW_BYTES;
            let index = (size / SHARD_BYTES_MIN).clamp(1, DATA_SHARDS_MAX as u64) as usize - 1;
            let (count, bytes) = self.files[index];
            self.files[index] = (count + 1, bytes.saturating_add(size));
        }
    }

    /// Returns the bytes of one copy of everything.
    pub(crate) fn bytes(self) -> u64 {
        self.file_bytes(StoredForm { data_shards: 1, parity: 0 }, 1).0.saturating_add(self.metadata)
    }

    /// Returns the bytes of all files on this number of volumes, and the most bytes that one volume can take of them.
    fn file_bytes(self, form: StoredForm, volumes: u64) -> (u64, u64) {
        let parity = form.parity.min(volumes.saturating_sub(1));
        let (mut all, mut most) = (0_u64, 0_u64);
        for (widest, (count, bytes)) in (1_u64..).zip(self.files) {
            let data_shards = widest.min(form.data_shards).min(volumes - parity).max(1);
            let file = (bytes / data_shards).saturating_add(count * FILE_BYTES);
            let padding = if data_shards > 1 { count * PADDING_BYTES * parity } else { 0 };
            all = all.saturating_add(file.saturating_mul(data_shards + parity)).saturating_add(padding);
            most = most.saturating_add(file).saturating_add(padding / parity.max(1));
        }
        (all, most)
    }

    /// Compares the need with the volumes. `is_shared` says whether the old server uses the disk of a volume.
    pub(crate) fn estimate(
        mut self,
        volumes: &[VolumeSpace],
        form: StoredForm,
        is_shared: impl Fn(&VolumeSpace) -> bool,
    ) -> SpaceEstimate {
        if form.data_shards > 1 {
            self.metadata -= self.packable;
            self.files[0].1 += self.packable;
        }
        let disks = disks(volumes, is_shared);
        let (files, on_one_volume) = self.file_bytes(form, disks.iter().map(|disk| disk.volumes).sum());
        let metadata = |disk: &DiskRoom<'_>| self.metadata.saturating_mul(disk.metadata_replicas);
        // A volume has at most one copy or shard of a blob.
        let most = |disk: &DiskRoom<'_>| on_one_volume.saturating_mul(disk.volumes);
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
            free: disks
                .iter()
                .map(|disk| if disk.volumes > 0 { disk.free() } else { disk.free().min(metadata(disk)) })
                .sum(),
            is_shared: shared.is_some(),
            shortage,
        }
    }
}

fn disks(volumes: &[VolumeSpace], is_shared: impl Fn(&VolumeSpace) -> bool) -> Vec<DiskRoom<'_>> {
    let mut disks: BTreeMap<&str, DiskRoom<'_>> = BTreeMap::new();
    for volume in volumes {
        let VolumeSpace { path, device, capacity_bytes, available_bytes, has_metadata, is_outside_pool } =
            volume;
        let disk = disks.entry(device.as_deref().unwrap_or(path)).or_default();
        disk.path = path;
        disk.metadata_replicas += u64::from(*has_metadata);
        if !is_outside_pool {
            disk.volumes += 1;
            disk.weight += capacity_bytes;
        }
        disk.room = available_bytes.saturating_sub(reserve_bytes(*capacity_bytes));
        disk.room_beside_old =
            is_shared(volume).then(|| available_bytes.saturating_sub(capacity_bytes / OLD_SERVER_DIVISOR));
    }
    disks.into_values().collect()
}

#[cfg(test)]
#[path = "space_tests.rs"]
mod tests;
