//! The counts in the rows of packs, and the end of a pack that has no member left.

use crate::base::BlobId;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::keys::packs;
use crate::meta::records::MemberLength;
use crate::meta::records::Pack;
use crate::meta::records::PackState;
use crate::meta::records::PackedBlob;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::sys::failpoint::failpoint;

/// Rows of garbage that are counted in one commit.
const GARBAGE_ROWS: usize = 2048;

impl BlobMaintenance<'_> {
    /// Subtracts the next deleted members from the counts of their packs. Deletions do not change these rows themselves, because
    /// they would conflict. Returns the last row, or `None` at the end. Sets `skips` if a pack is locked.
    pub(super) async fn count_garbage(
        self,
        after: Option<RowKey>,
        skips: &mut bool,
    ) -> Result<Option<RowKey>, Error> {
        let (volumes, prefix) = (&self.store.local_volumes, SystemRow::PackGarbage.row());
        let rows = self.store.metadata.scan::<MemberLength>(prefix, after, GARBAGE_ROWS).await?;
        let pack_of =
            |(key, _): &(RowKey, Stored<MemberLength>)| packs::pack_and_blob(key).map(|(pack, _)| pack);
        let (mut transaction, mut locks) = (Transaction::new(), Vec::new());
        for garbage in rows.chunk_by(|one, other| pack_of(one) == pack_of(other)) {
            let Some(id) = pack_of(&garbage[0]) else { continue };
            let Some(lock) = self.store.guards.blob_locks.try_lock(id) else {
                *skips = true;
                continue;
            };
            locks.push(lock);
            garbage.iter().for_each(|(key, _)| transaction.delete(key.clone()));
            let Some(Stored { record: mut pack, revision }) = volumes.pack(id).await? else { continue };
            pack.live_bytes =
                pack.live_bytes.saturating_sub(garbage.iter().map(|(_, row)| row.record.0).sum());
            pack.live_members = pack.live_members.saturating_sub(garbage.len() as u32);
            pack.garbage_since.get_or_insert_with(|| self.store.clock.now());
            let blobs = garbage.iter().filter_map(|(key, _)| Some(packs::pack_and_blob(key)?.1));
            pack.has_erased |= self.store.trash().has_erased(blobs).await?;
            transaction.expect_unchanged(packs::pack(id), Some(revision));
            volumes.put_pack(&mut transaction, id, &pack);
        }
        if !locks.is_empty() {
            *skips |= !self.store.try_commit(transaction).await?;
        }
        Ok(rows.get(GARBAGE_ROWS - 1).map(|(key, _)| key.clone()))
    }

    /// Returns each blob that is listed as a member of a pack, with its position if that is in this pack.
    pub(super) async fn places_in(self, pack: BlobId) -> Result<Vec<(BlobId, Option<PackedBlob>)>, Error> {
        let members = self.store.local_volumes.pack_members(pack).await?;
        let rows =
            self.store.metadata.get_all::<PackedBlob>(members.iter().copied().map(packs::packed).collect());
        let places =
            rows.await?.into_iter().map(|row| row.map(|row| row.record).filter(|place| place.pack == pack));
        Ok(members.into_iter().zip(places).collect())
    }

    /// Counts the members of packs from their rows. A pack without any loses its row, and the reclaim job deletes its files.
    /// Locked packs are left to the next pass.
    pub(super) async fn recount_packs(self, ids: &[BlobId]) -> Result<(), Error> {
        let (volumes, epoch) = (&self.store.local_volumes, self.store.read_epoch());
        let (mut transaction, mut locks) = (Transaction::new(), Vec::new());
        for &id in ids {
            let Some(lock) = self.store.guards.blob_locks.try_lock(id) else { continue };
            // The commit of each new member writes this row. So it is read first, and the commit expects it.
            let Some(Stored { record: mut pack, revision }) = volumes.pack(id).await? else { continue };
            locks.push(lock);
            transaction.expect_unchanged(packs::pack(id), Some(revision));
            (pack.live_bytes, pack.live_members) = (0, 0);
            for (blob, place) in self.places_in(id).await? {
                match place {
                    Some(place) => {
                        (pack.live_bytes, pack.live_members) =
                            (pack.live_bytes + place.bytes(), pack.live_members + 1)
                    }
                    None => transaction.delete(packs::member(id, blob)),
                }
            }
            if pack.live_members == 0 {
                transaction.delete(packs::pack(id));
                self.store.outbox().enqueue_reclaim(&mut transaction, id);
            } else {
                pack.garbage_since.get_or_insert_with(|| self.store.clock.now());
                volumes.put_pack(&mut transaction, id, &pack);
            }
        }
        if locks.is_empty() {
            return Ok(());
        }
        // Reads can show commits that are undone later. A member must have left for good.
        self.store.confirm_unchanged(epoch, None).await?;
        failpoint!("store::pack::before_retire");
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Has the readable members of a lost pack moved to another one. The caller must have locked the blob, which may be no pack.
    pub(in crate::store) async fn mark_pack_damaged(self, blob: BlobId) -> Result<(), Error> {
        let volumes = &self.store.local_volumes;
        let Some(row) = volumes.pack(blob).await?.filter(|row| row.record.state != PackState::Damaged) else {
            return Ok(());
        };
        // An unreachable volume may have what is missing.
        if volumes.members().slots().iter().all(|slot| slot.answers()) {
            let pack = Pack { state: PackState::Damaged, ..row.record };
            self.store.replace_row(packs::pack(blob), Some(row.revision), &pack).await?;
        }
        Ok(())
    }
}
