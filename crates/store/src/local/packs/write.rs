//! Writes the files of a new pack.

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VolumeClass;
use crate::local::LocalPartFiles;
use crate::local::NewBlob;
use crate::local::Sink;
use crate::local::StoredLength;
use crate::local::Written;
use crate::local::create_shards::CodeLimits;
use crate::local::create_shards::create_shards;
use crate::resources::Error;
use crate::resources::Throttle;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;
use crate::volume::PackContent;

const fn new_pack(length: u64, class: Option<VolumeClass>, may_use_reserve: bool) -> NewBlob {
    NewBlob { content_length: Some(length), stored: StoredLength::Same, class, may_use_reserve }
}

impl LocalPartFiles {
    /// Writes a pack for which clients wait. It gets copies, which need fewer syncs than shards.
    pub(crate) async fn write_batch(
        &self,
        pack: (BlobId, Timestamp),
        content: &PackContent,
        class: Option<VolumeClass>,
    ) -> Result<Written, Error> {
        let new = new_pack(content.length(), class, false);
        self.create_copies(&self.members(), pack.0, &new, false).await?.finish(content.tail(pack, 0)).await
    }

    /// Returns whether uploads of this length would fit. The free space may be some seconds old.
    pub(crate) fn has_room_for_copies(&self, content: &PackContent, class: Option<VolumeClass>) -> bool {
        let members = self.members();
        let with_room = members.pool(class).slots.iter().filter(|slot| slot.free_bytes() >= content.length());
        with_room.count() >= members.replicas()
    }

    /// Creates all files of a pack that replaces other files. If its members take less than `freed_bytes`, it may use a part of the
    /// reserve. Both lengths include copies or parity, but no gaps and no index.
    pub(crate) async fn create_pack(
        &self,
        pack: BlobId,
        content: &PackContent,
        class: Option<VolumeClass>,
        freed_bytes: u64,
    ) -> Result<Sink, Error> {
        let (members, length) = (self.members(), content.member_bytes());
        let (pool, new) = (members.pool(class), |frees_space| new_pack(content.length(), class, frees_space));
        let Some(full) = pool.full_code_for(&new(false)) else {
            let frees_space = length * (members.replicas() as u64) < freed_bytes;
            return self.create_copies(&members, pack, &new(frees_space), false).await;
        };
        // Only writes of clients end the suspension of a slow volume, so a job must not wait for that.
        let usable: Vec<_> = pool.slots.iter().filter(|slot| slot.may_write()).collect();
        let data_max = usable.len().saturating_sub(full.parity.into()).min(full.data.into()) as u8;
        let frees_space = |data: &u8| length * u64::from(data + full.parity) < freed_bytes * u64::from(*data);
        let data_min = (2..=data_max).find(frees_space);
        let limits = CodeLimits { reserve_data_min: data_min.unwrap_or(2), ..CodeLimits::ANY };
        match create_shards((pool, usable), pack, &new(data_min.is_some()), limits).await {
            Some((code, files)) => {
                Ok(self.sink_of_shards(pack, (code, files), (pool.class, code.data < full.data), None))
            }
            None if data_max >= 2 => Err(Error::NoSpace),
            None => Err(Error::unavailable("too few volumes can be written")),
        }
    }

    /// Writes such a pack, and reads every file back, because the older files are deleted afterwards.
    pub(crate) async fn write_pack<P: Throttle>(
        &self,
        mut sink: Sink,
        (content, created): (&PackContent, Timestamp),
        throttle: &P,
    ) -> Result<Written, Error> {
        let (pack, mut pieces, mut piece) = (sink.id(), content.pieces(), &[][..]);
        let in_buffers = content.length() - content.length() % BUFFER_BYTES as u64;
        for offset in (0..in_buffers).step_by(BUFFER_BYTES) {
            let (begun, mut buffer) = (timer::now(), self.buffers.take().await?);
            while !buffer.is_full() {
                if piece.is_empty() {
                    piece =
                        pieces.next().ok_or_else(|| Error::internal("pack", "the payload is too short"))?;
                }
                piece = &piece[buffer.fill_from(piece)..];
            }
            let writes = sink.write(buffer.share(), offset);
            sink.settle(writes).await?;
            throttle.spent(BUFFER_BYTES as u64, timer::since(begun)).await;
        }
        let written = sink.finish(content.tail((pack, created), in_buffers)).await?;
        if written.missing > 0 {
            return Err(Error::unavailable("a volume has not written its file of a new pack"));
        }
        failpoint!("store::pack::before_verify");
        self.read_back(pack, written.location.as_deref(), throttle).await?;
        Ok(written)
    }
}
