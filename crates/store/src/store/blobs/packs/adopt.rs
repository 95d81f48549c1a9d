//! Takes back an orphan that has the only copy of a referenced blob.
//!
//! Metadata that an operator has taken from an outdated replica does not know the newest packs, and the files from which they
//! were written are gone. The index of each pack says what it contains. Likewise, a blob may have left its pack since. So the sweep
//! deletes a copy of a referenced blob only after the blob has been read and verified where the metadata expects it.

use super::members::MemberMove;
use super::members::WrittenPack;
use crate::base::BlobId;
use crate::base::VolumeId;
use crate::local::PackReader;
use crate::local::place_of;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::records::PackedBlob;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::transfer::blob::SliceReader;
use crate::volume::PackEntry;
use crate::volume::PartName;

impl BlobMaintenance<'_> {
    /// Returns whether the sweep must keep the orphan to which a file belongs. Lost blobs get their positions in it.
    pub(in crate::store) async fn adopt_orphan(
        self,
        volume: VolumeId,
        file: PartName,
    ) -> Result<bool, Error> {
        let (volumes, orphan) = (&self.store.local_volumes, file.blob);
        let place = volumes.packed(orphan).await?;
        if place.is_none() && !volumes.may_be_pack(volume, file).await {
            return Ok(false);
        }
        let members = volumes.members();
        let unreachable = members.slots().iter().filter(|slot| !slot.answers()).count();
        // They may have all files of a blob. The orphan, which can be incomplete, must not replace those.
        if unreachable >= members.replicas() {
            return Ok(true);
        }
        let adopted = match place {
            Some(place) => self.adopt_files(orphan, &place, unreachable == 0).await,
            None => self.adopt_lost_members(orphan, unreachable == 0).await,
        };
        // An unreachable volume may have the shards without which a blob cannot be read.
        if unreachable > 0 { Ok(true) } else { adopted }
    }

    /// Returns whether a blob with files of its own is lost in its pack. If these files are intact, it leaves the pack.
    async fn adopt_files(
        self,
        blob: BlobId,
        place: &Stored<PackedBlob>,
        has_all_volumes: bool,
    ) -> Result<bool, Error> {
        if !self.is_lost(blob, has_all_volumes).await? {
            return Ok(false);
        }
        let (volumes, mut transaction) = (&self.store.local_volumes, Transaction::new());
        let _lock = self.store.guards.blob_locks.lock(blob).await?;
        let whole = PackReader::open(volumes, blob).await?.into_whole().await?;
        volumes.remove_member(&mut transaction, blob, place);
        volumes.put_queued(&mut transaction, blob, Some(whole.tail.footer().file_bytes()));
        if self.store.try_commit(transaction).await? {
            tracing::warn!(%blob, "a blob that is lost in its pack was found in files of its own");
            self.request_census();
        }
        Ok(true)
    }

    /// Returns whether the pack may have a blob that is lost elsewhere.
    async fn adopt_lost_members(self, pack: BlobId, has_all_volumes: bool) -> Result<bool, Error> {
        let volumes = &self.store.local_volumes;
        let open = async {
            let mut reader = PackReader::open(volumes, pack).await?;
            Ok((reader.index().await?, reader))
        };
        let (entries, mut reader) = match open.await {
            // It is usually the rest of an interrupted write. Only a census shows that no blob is missing.
            Err(Error::Damaged { .. }) if self.census().is_none() => {
                self.request_census();
                return Ok(true);
            }
            Err(Error::Damaged { .. }) => return Ok(Box::pin(self.redundancy()).await?.lost > 0),
            opened => opened?,
        };
        let (mut has_lost, mut moves) = (false, Vec::new());
        for entry in &entries {
            let (blob, from) = (entry.blob, volumes.packed(entry.blob).await?.map(|row| row.record.pack));
            if !self.is_lost(blob, has_all_volumes).await? {
                continue;
            }
            has_lost = true;
            match reader.member(entry).await {
                Ok(member) => {
                    let place = place_of(pack, entry, member.tail.frames().is_some());
                    moves.push(MemberMove { blob, place, from, queued: None });
                }
                Err(Error::Damaged { .. }) if has_all_volumes => {}
                Err(error) => return Err(error),
            }
        }
        if !moves.is_empty() {
            self.commit_adoption((pack, entries.iter().map(PackEntry::bytes).sum()), &moves).await?;
        }
        Ok(has_lost)
    }

    /// Returns whether a blob is referenced, and cannot be read to its end where the metadata expects it.
    async fn is_lost(self, blob: BlobId, has_all_volumes: bool) -> Result<bool, Error> {
        if !self.is_referenced(blob).await? {
            return Ok(false);
        }
        // A member fits into one slice.
        match Box::pin(async { SliceReader::open(self.store, blob).await?.read(0).await }).await {
            Ok(_) => Ok(false),
            Err(error) if has_all_volumes && !matches!(error, Error::Damaged { .. }) => Err(error),
            Err(_) => Ok(true),
        }
    }

    async fn commit_adoption(self, (pack, bytes): (BlobId, u64), moves: &[MemberMove]) -> Result<(), Error> {
        // The repair job locks lost blobs too. One that this commit left out would become garbage.
        let mut locks = Vec::with_capacity(moves.len());
        for member in moves {
            locks.push(self.store.guards.blob_locks.lock(member.blob).await?);
        }
        if self.commit_members(&WrittenPack { id: pack, bytes, has_erased: false }, None, moves).await? {
            tracing::warn!(%pack, blobs = moves.len(), "lost blobs were found in a pack that the metadata did not know");
            let mut old = Vec::from_iter(moves.iter().filter_map(|member| member.from));
            old.sort_unstable();
            old.dedup();
            self.recount_packs(&old).await?;
            // The census records the location of the pack.
            self.request_census();
        }
        Ok(())
    }
}
