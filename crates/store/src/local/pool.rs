//! Pools: the volumes that take part files, all together or by class, and the code that suits each pool.

use std::sync::Arc;

use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::local::NewBlob;
use crate::local::StoredLength;
use crate::volume::BLOCK_BYTES;
use crate::volume::CELL_BLOCKS_MAX;
use crate::volume::capacity;
use crate::volume::order_by_free_space;

/// Bytes of content for each data shard, at least. More files than that would cost more time than they save space.
const SHARD_CONTENT_MIN: u64 = 256 << 10;

/// Number of stripes of a blob whose length is only estimated, at least. The parity of an incomplete stripe wastes space.
const ESTIMATED_STRIPES_MIN: u64 = 8;

/// Part of a pool that a recoding leaves free for clients if it needs more space than before: one fiftieth.
const FREE_DIVISOR: u64 = 50;

/// Active volumes that take part files.
pub(crate) struct VolumePool {
    /// `None` for the pool of all volumes.
    pub(crate) class: Option<VolumeClass>,
    /// All volumes, each with its bytes for part files.
    pub(crate) members: Vec<(Arc<VolumeSlot>, u64)>,
    /// Volumes that are not out. Only they get files.
    pub(crate) slots: Vec<Arc<VolumeSlot>>,
    /// Number of data shards of long blobs; 1 for copies.
    pub(crate) data_shards: u8,
    /// Number of parity shards; 0 without erasure coding.
    pub(crate) parity: u8,
}

impl VolumePool {
    pub(super) fn new(
        class: Option<VolumeClass>,
        members: Vec<(Arc<VolumeSlot>, u64)>,
        parity: u8,
        is_out: impl Fn(VolumeId) -> bool,
    ) -> Self {
        let all = || members.iter().map(|(slot, _)| Arc::clone(slot));
        let mut slots: Vec<_> = all().filter(|slot| !is_out(slot.id())).collect();
        // If all volumes are out, all of them stay in use.
        if slots.is_empty() {
            slots = all().collect();
        }
        let sizes: Vec<u64> = members.iter().map(|(_, size)| *size).collect();
        let data_shards = if parity == 0 { 1 } else { capacity::best_data_shards(&sizes, parity) };
        Self { class, members, slots, data_shards, parity }
    }

    /// Returns a volume if it takes files of this pool.
    pub(crate) fn slot(&self, volume: VolumeId) -> Option<&Arc<VolumeSlot>> {
        self.slots.iter().find(|slot| slot.id() == volume)
    }

    /// Returns the code of a blob if `volumes` can take a shard, or `None` if the blob must have copies.
    pub(super) fn code_for(&self, new: &NewBlob, volumes: usize, cell_blocks_max: u8) -> Option<ErasureCode> {
        let (stored, stripes_min) = match new.stored {
            StoredLength::Same => (new.content_length, 1),
            StoredLength::About(length) if Some(length) == new.content_length => (Some(length), 1),
            StoredLength::About(length) => (Some(length), ESTIMATED_STRIPES_MIN),
            StoredLength::Unknown => (None, 1),
        };
        let blocks = stored.map(|length| length.div_ceil(BLOCK_BYTES as u64));
        let limits = [
            Some(volumes.saturating_sub(self.parity.into()) as u64),
            new.content_length.map(|length| length / SHARD_CONTENT_MIN),
            blocks,
        ];
        let data = limits.into_iter().flatten().fold(u64::from(self.data_shards), u64::min);
        if data < 2 {
            return None;
        }
        // All stripes have the same length, so the last one is nearly full.
        let cell_blocks = blocks.map_or(1, |blocks| {
            blocks.div_ceil(data * blocks.div_ceil(data * u64::from(cell_blocks_max)).max(stripes_min))
        });
        Some(ErasureCode { data: data as u8, parity: self.parity, cell_blocks: cell_blocks as u8 })
    }

    /// Returns the code of a blob while all volumes work.
    pub(super) fn full_code_for(&self, new: &NewBlob) -> Option<ErasureCode> {
        self.code_for(new, self.members.len(), CELL_BLOCKS_MAX)
    }

    /// Returns whether the pool has more free space than a recoding leaves to clients.
    pub(crate) fn has_room_to_grow(&self) -> bool {
        let free: u64 = self.slots.iter().map(|slot| slot.free_bytes()).sum();
        free > self.members.iter().map(|(_, size)| size / FREE_DIVISOR).sum()
    }

    /// Returns whether the volumes that are present have about the same free space, so that the ring fills them together.
    pub(super) fn is_evenly_free(&self) -> bool {
        let free = self.slots.iter().filter(|slot| slot.volume().is_some()).map(|slot| slot.free_bytes());
        let (least, most) = free.fold((u64::MAX, 0), |(least, most), free| (least.min(free), most.max(free)));
        least >= most - most / 10
    }
}

/// Returns volumes in the order in which they take files of a blob that needs `count` of them. Volumes that cannot be
/// written come last.
pub(crate) fn by_free_space<'a>(
    blob: BlobId,
    slots: impl Iterator<Item = &'a Arc<VolumeSlot>>,
    count: usize,
) -> Vec<&'a Arc<VolumeSlot>> {
    let slots: Vec<_> = slots.collect();
    let free =
        |slot: &&Arc<VolumeSlot>| (slot.id(), if slot.may_write() { slot.free_bytes() + 1 } else { 0 });
    let order = order_by_free_space(blob, &slots.iter().map(free).collect::<Vec<_>>(), count);
    order.into_iter().map(|index| slots[index]).collect()
}
