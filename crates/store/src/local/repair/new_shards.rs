//! Creation of missing shards. One pass over the other shards writes all of them.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;

use super::shards::ShardRepair;
use super::shards::StoredShard;
use super::temporary_id;
use crate::local::VolumeSlot;
use crate::local::copies::NewCopy;
use crate::local::open_shards::OpenShards;
use crate::local::slot::VolumeFailure;
use crate::resources::Error;
use crate::resources::Throttle;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::PartName;
use crate::volume::ShardId;
use crate::volume::Tail;

/// Shard that is being written.
struct NewShard {
    index: usize,
    slot: Arc<VolumeSlot>,
    /// `true` if a bad file has the name of the shard.
    replaces_file: bool,
    file: Result<NewCopy, VolumeFailure>,
    sums: BlockSums,
    /// Payload after the last full buffer.
    rest: Bytes,
}

impl<P: Throttle> ShardRepair<'_, P> {
    /// Writes each shard of `targets` to its volume. Returns `false` if the other shards are not enough.
    pub(super) async fn create_shards(&mut self, targets: &[(usize, Arc<VolumeSlot>)]) -> bool {
        let Some(mut source) = self.open().await else { return false };
        source.rebuilt_together = targets.iter().map(|(index, _)| *index).collect();
        failpoint!("store::repair::before_copy");
        let create =
            targets.iter().map(|(index, slot)| self.create(*index, slot, source.shard_length(*index)));
        let mut new_shards = join_all(create).await;
        let written = self.write_payloads(&mut source, &mut new_shards).await;
        let is_bad = |file: &&mut StoredShard| {
            let used = &source.sources.shards[file.index];
            used.is_bad && used.slot.as_ref().is_none_or(|slot| slot.id() == file.slot.id())
        };
        self.files.iter_mut().filter(is_bad).for_each(|file| file.is_good = false);
        if let Err(error) = written {
            tracing::debug!(blob = %self.blob, %error, "no shard could be made");
            return false;
        }
        for new_shard in new_shards {
            let (index, slot) = (new_shard.index, Arc::clone(&new_shard.slot));
            match self.finish(new_shard, &source).await {
                Ok(()) => {
                    self.files.retain(|file| (file.index, file.slot.id()) != (index, slot.id()));
                    self.files.push(StoredShard {
                        slot,
                        index,
                        reader: None,
                        is_good: true,
                        is_verified: true,
                    });
                }
                Err(failure) => {
                    let (blob, volume) = (self.blob, slot.id());
                    self.refused.push(volume);
                    match failure.is_full() {
                        // A warning would be repeated for every blob.
                        true => tracing::debug!(%blob, %volume, "there is no room for a shard here"),
                        false => tracing::warn!(%blob, %volume, %failure, "a shard could not be made here"),
                    }
                }
            }
        }
        true
    }

    async fn create(&self, index: usize, slot: &Arc<VolumeSlot>, length: u64) -> NewShard {
        let replaces_file = self.files.iter().any(|file| (file.index, file.slot.id()) == (index, slot.id()));
        let blob = if replaces_file { temporary_id(self.blob) } else { self.blob };
        slot.free_space().reserve(length);
        let file = self.parts.create_on(slot, PartName { blob, ..self.name(index) }, length).await;
        NewShard {
            index,
            slot: Arc::clone(slot),
            replaces_file,
            file,
            sums: BlockSums::new(),
            rest: Bytes::new(),
        }
    }

    /// Writes all full buffers of the new shards, and keeps the rest for their tails.
    async fn write_payloads(
        &self,
        source: &mut OpenShards,
        new_shards: &mut [NewShard],
    ) -> Result<(), Error> {
        for from in (0..source.shard_length(0)).step_by(BUFFER_BYTES) {
            let (begun, mut writes, mut length) = (timer::now(), Vec::new(), 0);
            for new_shard in new_shards.iter_mut().filter(|new_shard| new_shard.file.is_ok()) {
                let bytes =
                    source.read_shard(new_shard.index, from..from + BUFFER_BYTES as u64, None).await?;
                new_shard.sums.update(&bytes);
                length += bytes.len() as u64;
                match bytes.len() {
                    0 => {}
                    BUFFER_BYTES => writes.push(self.write(new_shard, bytes, from)),
                    _ => new_shard.rest = bytes,
                }
            }
            join_all(writes).await;
            self.throttle.spent(length, timer::since(begun)).await;
        }
        Ok(())
    }

    async fn write(&self, new_shard: &mut NewShard, bytes: Bytes, offset: u64) {
        let mut buffer = self.parts.buffers.take_for_repair();
        buffer.fill_from(&bytes);
        if let Ok(file) = &new_shard.file
            && let Err(failure) = file.write(buffer, offset).await
        {
            new_shard.file = Err(failure);
        }
    }

    /// Makes a new shard durable, and gives it its name.
    async fn finish(&mut self, new_shard: NewShard, source: &OpenShards) -> Result<(), VolumeFailure> {
        let NewShard { index, slot, replaces_file, file, sums, rest } = new_shard;
        let file = file?;
        let tail = Tail::of_shard(ShardId::new(self.code, index), &source.tail, &[&rest], Some(sums));
        let bytes = tail.footer().file_bytes();
        failpoint!("store::repair::before_finish");
        file.finish(tail).await?;
        failpoint!("store::repair::after_finish");
        if replaces_file {
            failpoint!("store::repair::before_quarantine");
            // The good blocks of the bad file may be needed until the new file has its name.
            if self.strength(|file| file.is_verified) > 0 {
                self.progress.quarantined += usize::from(slot.quarantine(self.name(index)).await?);
                failpoint!("store::repair::before_adopt");
            }
            slot.adopt(temporary_id(self.blob), self.name(index)).await?;
        }
        self.progress.copies += 1;
        self.progress.bytes += bytes;
        Ok(())
    }
}
