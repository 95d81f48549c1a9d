//! Creates the shards of a new blob. If too few volumes accept one, the blob gets fewer data shards and the same parity.

use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

use super::create::FileLength;
use super::create::start_file;
use super::pool::VolumePool;
use super::pool::by_free_space;
use super::sink::CopyWrite;
use super::slot::LAG_MAX;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::local::NewBlob;
use crate::sys::timer;
use crate::sys::timer::timeout_at;
use crate::volume::CELL_BLOCKS_MAX;
use crate::volume::DiskOperation;
use crate::volume::PartName;

/// The codes that a caller accepts.
#[derive(Clone, Copy)]
pub(super) struct CodeLimits {
    pub(super) cell_blocks_max: u8,
    /// Least number of data shards.
    pub(super) data_min: u8,
    /// With fewer data shards, the blob frees no space, and may not use the reserve.
    pub(super) reserve_data_min: u8,
}

impl CodeLimits {
    pub(super) const ANY: Self = Self { cell_blocks_max: CELL_BLOCKS_MAX, data_min: 2, reserve_data_min: 2 };
}

/// Creates all shards of a blob, each on another of the `usable` volumes. Returns `None` if they are too few for the limits.
pub(super) async fn create_shards(
    (pool, mut usable): (&VolumePool, Vec<&Arc<VolumeSlot>>),
    blob: BlobId,
    new: &NewBlob,
    CodeLimits { cell_blocks_max, data_min, reserve_data_min }: CodeLimits,
) -> Option<(ErasureCode, Vec<CopyWrite>)> {
    let (mut last_code, mut files) = (None, Vec::new());
    loop {
        let code = pool.code_for(new, usable.len(), cell_blocks_max).filter(|code| code.data >= data_min)?;
        let new = &NewBlob { may_use_reserve: new.may_use_reserve && code.data >= reserve_data_min, ..*new };
        if last_code.replace(code) != Some(code) {
            files = (0..code.width()).map(|_| None).collect();
        }
        let lacking: Vec<usize> = (0..code.width()).filter(|index| files[*index].is_none()).collect();
        if lacking.is_empty() {
            return Some((code, files.into_iter().flatten().collect()));
        }
        let is_unused = |slot: &&Arc<VolumeSlot>| {
            !files.iter().flatten().any(|file: &CopyWrite| file.volume() == slot.id())
        };
        let slots = by_free_space(blob, usable.iter().copied().filter(is_unused), lacking.len());
        let wanted: Vec<_> = lacking.into_iter().zip(slots).collect();
        create_files(&mut files, &wanted, (blob, code), new).await;
        let has_failed = |slot: &Arc<VolumeSlot>| {
            wanted.iter().any(|(index, other)| other.id() == slot.id() && files[*index].is_none())
        };
        usable.retain(|slot| !has_failed(slot));
    }
}

/// Creates each wanted shard on its volume. When most shards exist, the other volumes have [`LAG_MAX`].
async fn create_files(
    files: &mut [Option<CopyWrite>],
    wanted: &[(usize, &Arc<VolumeSlot>)],
    (blob, code): (BlobId, ErasureCode),
    new: &NewBlob,
) {
    let since = timer::now();
    let create = |(index, slot): &(usize, &Arc<VolumeSlot>)| {
        let (index, slot) = (*index, Arc::clone(slot));
        let mut length = FileLength::of_copy(new);
        length.expected = length.expected.map(|blob_length| code.shard_length(index, blob_length));
        slot.free_space().reserve(length.expected.unwrap_or(0));
        let started = start_file(&slot, PartName::of_shard(blob, code, index), length);
        async move { (index, async { slot.finish_call(started?).await }.await) }
    };
    let mut running: FuturesUnordered<_> = wanted.iter().map(create).collect();
    let (mut unanswered, mut deadline) = (wanted.to_vec(), None);
    loop {
        if 2 * files.iter().flatten().count() >= code.width() {
            deadline.get_or_insert_with(|| timer::now() + LAG_MAX);
        }
        let answer = match deadline {
            Some(deadline) => timeout_at(deadline, running.next()).await.unwrap_or(None),
            None => running.next().await,
        };
        let Some((index, created)) = answer else { break };
        unanswered.retain(|(other, _)| *other != index);
        match created {
            Ok(file) => files[index] = Some(file),
            // A warning would be repeated for every upload.
            Err(failure) if failure.is_no_space() => tracing::debug!(%blob, %failure, "a volume is full"),
            Err(failure) => tracing::warn!(%blob, %failure, "a volume takes no new part"),
        }
    }
    unanswered.iter().for_each(|(_, slot)| slot.record_abandoned(DiskOperation::Write, since));
}
