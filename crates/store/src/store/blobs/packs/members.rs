//! The commits that move blobs into a pack, and out of one.

use super::plan::PackSource;
use crate::base::BlobId;
use crate::base::VolumeClass;
use crate::local::PackReader;
use crate::local::RecodeOutcome;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::packs;
use crate::meta::records::MemberLength;
use crate::meta::records::Pack;
use crate::meta::records::PackState;
use crate::meta::records::PackedBlob;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::ReadEpoch;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::commit::CommitOutcome;
use crate::store::commit::StagedBlobs;
use crate::store::transfer::blob::BlobWriter;
use crate::store::transfer::blob::SliceReader;

/// A blob that a new pack contains, and the state in which it was read.
pub(super) struct MemberMove {
    pub(super) blob: BlobId,
    pub(super) place: PackedBlob,
    /// The pack that it was in; `None` if it had files of its own.
    pub(super) from: Option<BlobId>,
    /// The revision of its row in the queue, if it came from there. Its deletion and its recoding change that row.
    pub(super) queued: Option<u64>,
}

/// A durable pack that has no row yet.
pub(super) struct WrittenPack {
    pub(super) id: BlobId,
    /// Length of its members.
    pub(super) bytes: u64,
    /// `true` if one of them was erased while it was written.
    pub(super) has_erased: bool,
}

impl MemberMove {
    pub(super) const fn of(source: PackSource, blob: BlobId, place: PackedBlob) -> Self {
        match source {
            PackSource::Pack(pack) => Self { blob, place, from: Some(pack), queued: None },
            PackSource::Single(_, revision) => Self { blob, place, from: None, queued: Some(revision) },
        }
    }
}

impl BlobMaintenance<'_> {
    /// Gives a pack its row, and moves those blobs to it that are still where they were read. The
    /// others are garbage in it. Returns `false` if nothing was committed; `guard` then deletes the pack. An orphan has no
    /// guard. The caller must have locked the blobs.
    pub(super) async fn commit_members(
        self,
        &WrittenPack { id: pack, bytes, has_erased }: &WrittenPack,
        guard: Option<BlobGuard>,
        moves: &[MemberMove],
    ) -> Result<bool, Error> {
        let volumes = &self.store.local_volumes;
        let keys = |key: fn(BlobId) -> keys::RowKey| moves.iter().map(|it| key(it.blob)).collect::<Vec<_>>();
        let places = self.store.metadata.get_all::<PackedBlob>(keys(packs::packed)).await?;
        let queue = self.store.metadata.get_all::<MemberLength>(keys(packs::queued)).await?;
        let mut row = Pack {
            state: PackState::Merged,
            bytes,
            live_bytes: 0,
            live_members: 0,
            garbage_since: None,
            has_erased,
        };
        let mut transaction = Transaction::new();
        for ((member, old), queued) in moves.iter().zip(places).zip(queue) {
            let is_unchanged = old.as_ref().map(|old| old.record.pack) == member.from
                && member.queued.is_none_or(|revision| queued.is_some_and(|row| row.revision == revision));
            if is_unchanged {
                self.move_member(&mut transaction, member, old);
                (row.live_bytes, row.live_members) =
                    (row.live_bytes + member.place.bytes(), row.live_members + 1);
            }
        }
        if row.live_members == 0 {
            return Ok(false);
        }
        if guard.is_none() && row.garbage_bytes() > 0 {
            row.state = PackState::Adopted;
        }
        row.garbage_since = (row.garbage_bytes() > 0).then(|| self.store.clock.now());
        transaction.expect_unchanged(packs::pack(pack), None);
        volumes.put_pack(&mut transaction, pack, &row);
        Ok(self.store.commit_with_blobs(transaction, &mut StagedBlobs::new(guard)).await?
            == CommitOutcome::Committed)
    }

    fn move_member(
        self,
        transaction: &mut Transaction,
        member: &MemberMove,
        old: Option<Stored<PackedBlob>>,
    ) {
        let (volumes, blob) = (&self.store.local_volumes, member.blob);
        transaction.expect_unchanged(packs::packed(blob), old.as_ref().map(|old| old.revision));
        let has_files = old.as_ref().is_none_or(|old| old.record.has_files);
        volumes.put_member(transaction, blob, &PackedBlob { has_files, ..member.place });
        match old {
            Some(old) => transaction.delete(packs::member(old.record.pack, blob)),
            None => {
                if member.queued.is_some() {
                    transaction.expect_unchanged(packs::queued(blob), member.queued);
                }
                volumes.put_queued(transaction, blob, None);
                transaction.delete(keys::repair(blob));
                self.store.outbox().enqueue_reclaim(transaction, blob);
            }
        }
    }

    /// Adds a blob with files of its own to the queue, if it belongs in a pack. The caller must have locked it.
    pub(in crate::store) async fn queue_for_pack(self, blob: BlobId) -> Result<(), Error> {
        let volumes = &self.store.local_volumes;
        if !volumes.packs_small_blobs() {
            return Ok(());
        }
        let reader = PackReader::open(volumes, blob).await?;
        let footer = reader.tail().footer();
        if reader.tail().pack_index().is_none() && volumes.belongs_in_pack(footer.length) {
            let mut transaction = Transaction::new();
            volumes.put_queued(&mut transaction, blob, Some(footer.file_bytes()));
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }

    /// Moves a member to volumes of the class that its objects ask for, where it waits for another pack. The caller must have
    /// locked it.
    pub(in crate::store) async fn recode_member(
        self,
        blob: BlobId,
        (row, epoch): (&Stored<PackedBlob>, ReadEpoch),
        class: Option<VolumeClass>,
    ) -> Result<RecodeOutcome, Error> {
        let volumes = &self.store.local_volumes;
        let present = volumes.location(row.record.pack).await?.and_then(|location| location.class);
        let Some(class) = class.filter(|class| Some(*class) != present) else {
            return Ok(RecodeOutcome::Unchanged);
        };
        let slice = SliceReader::open(self.store, blob).await?.read(0).await?;
        // The new files replace those that the blob may still have, so its move into the pack must be durable.
        self.store.confirm_unchanged(epoch, None).await?;
        let mut writer = BlobWriter::create_in(self.store, blob, slice.part_tail()?, class).await?;
        writer.write(self.store, &slice.payload.0).await?;
        let guard = writer.finish(self.store).await?;
        if !guard.has_all_files() {
            return Ok(RecodeOutcome::LacksVolumes);
        }
        let mut transaction = Transaction::new();
        volumes.remove_member(&mut transaction, blob, row);
        volumes.put_location(&mut transaction, blob, None);
        Ok(match self.store.commit_with_blobs(transaction, &mut StagedBlobs::new([guard])).await? {
            CommitOutcome::Committed => RecodeOutcome::Converted(row.record.payload_bytes.into()),
            _ => RecodeOutcome::Locked,
        })
    }
}
