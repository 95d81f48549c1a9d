//! Complete reads of single files, and checks of parity. Wrong parity has a right checksum, so only the data shows it.

use std::sync::Arc;
use std::time::Duration;

use super::LocalPartFiles;
use super::copies::BEING_WRITTEN;
use super::copies::CopyState;
use super::files_at;
use super::open_shards::OpenShards;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::VolumeId;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::Throttle;
use crate::sys::timer;
use crate::volume::BLOCK_BYTES;
use crate::volume::BUFFER_BYTES;
use crate::volume::PartName;
use crate::volume::PartReader;

/// Number of bytes verified at once. This is enough for the full speed of a disk, and few enough that clients do not wait
/// long for the disk.
const VERIFY_BYTES: u64 = 2 << 20;

/// Time after which a file is opened once more, for example after a lack of file descriptors, before it counts as unread.
const SHORTAGE_MAX: Duration = Duration::from_secs(1);

/// Result of reading a file.
pub(crate) enum FileVerdict {
    Good,
    /// The file is damaged, for this reason.
    Bad(String),
    /// There is no file, or it is being written.
    Absent,
    /// The volume did not answer, for this reason.
    Unread(String),
}

impl LocalPartFiles {
    /// Verifies the file of a blob on one volume. Of a parity shard, one block is also calculated again; `sample` chooses
    /// it. Returns the verdict and the number of bytes read.
    ///
    /// # Errors
    /// The location cannot be read.
    pub(crate) async fn verify<P: Throttle>(
        &self,
        (volume, blob): (VolumeId, BlobId),
        sample: u64,
        throttle: &P,
    ) -> Result<(FileVerdict, u64), Error> {
        let members = self.members();
        let Some(slot) = members.slot(volume) else { return Ok((FileVerdict::Absent, 0)) };
        let location = self.location(blob).await?;
        let recorded =
            location.iter().flat_map(|it| files_at(it, blob)).find(|(holder, _)| *holder == volume);
        let name = recorded.map_or(blob.into(), |(_, name)| name);
        let mut state = self.look_for(slot, name).await;
        if matches!(&state, CopyState::Unreachable(why) if why != BEING_WRITTEN && slot.answers()) {
            timer::sleep(SHORTAGE_MAX).await;
            state = self.look_for(slot, name).await;
        }
        let reader = match state {
            CopyState::Valid(reader) => reader,
            CopyState::Missing => return Ok((FileVerdict::Absent, 0)),
            CopyState::Unreachable(why) if why == BEING_WRITTEN => return Ok((FileVerdict::Absent, 0)),
            CopyState::Unreachable(why) => return Ok((FileVerdict::Unread(why), 0)),
            CopyState::Bad(why) => return Ok((FileVerdict::Bad(why), 0)),
        };
        let (verdict, bytes) = slot.verify_all(&reader, throttle).await;
        match matches!(verdict, FileVerdict::Good)
            && self.has_wrong_sample(name, location.as_ref(), sample).await
        {
            true => Ok((FileVerdict::Bad("its parity is wrong".to_owned()), bytes)),
            false => Ok((verdict, bytes)),
        }
    }

    /// Opens a file. If it does not exist, opens any other file of the blob.
    async fn look_for(&self, slot: &Arc<VolumeSlot>, name: PartName) -> CopyState {
        match slot.look(name).await {
            CopyState::Missing => match slot.files_of(name.blob).await.as_deref() {
                Ok([other, ..]) => slot.look(*other).await,
                _ => CopyState::Missing,
            },
            state => state,
        }
    }

    /// Returns whether the file is a parity shard with wrong parity in the block that `sample` chooses.
    async fn has_wrong_sample(&self, name: PartName, location: Option<&BlobLocation>, sample: u64) -> bool {
        let Some(shard) = name.shard.filter(|shard| shard.index >= shard.code.data) else { return false };
        let Ok(mut blob) = self.open_at(name.blob, location).await else { return false };
        let Some(shards) = blob.shards() else { return false };
        let (index, block) = (usize::from(shard.index), BLOCK_BYTES as u64);
        let start = sample % shards.shard_length(index).div_ceil(block).max(1) * block;
        shards.has_right_parity(index, start..start + block).await == Some(false)
    }
}

impl OpenShards {
    /// Returns whether any block of a parity shard differs from the parity of the data.
    pub(super) async fn has_wrong_parity<P: Throttle>(&mut self, index: usize, throttle: &P) -> bool {
        for from in (0..self.shard_length(index)).step_by(BUFFER_BYTES) {
            let begun = timer::now();
            if self.has_right_parity(index, from..from + BUFFER_BYTES as u64).await == Some(false) {
                return true;
            }
            let read = (self.shard_length(index) - from).min(BUFFER_BYTES as u64);
            throttle.spent(read, timer::since(begun)).await;
        }
        false
    }
}

impl VolumeSlot {
    /// Reads and verifies the whole payload of a file. Returns the verdict and the number of bytes read.
    pub(super) async fn verify_all<P: Throttle>(
        self: &Arc<Self>,
        reader: &Arc<PartReader>,
        throttle: &P,
    ) -> (FileVerdict, u64) {
        let length = reader.footer().length;
        for from in (0..length).step_by(VERIFY_BYTES as usize) {
            let (begun, end) = (timer::now(), length.min(from + VERIFY_BYTES));
            match self.verify(reader, from..end).await {
                Ok(()) => throttle.spent(end - from, timer::since(begun)).await,
                Err(failure) if failure.is_of_copy() => return (FileVerdict::Bad(failure.to_string()), end),
                Err(failure) => return (FileVerdict::Unread(failure.to_string()), from),
            }
        }
        (FileVerdict::Good, reader.footer().file_bytes())
    }
}
