//! Takes back a pack that has no row, if it has the only copy of a referenced blob.
//!
//! Metadata that an operator has taken from an outdated replica does not know the newest packs, and the files from which they
//! were written are gone. The index of each pack says what it contains.

use super::members::MemberMove;
use crate::base::BlobId;
use crate::local::PackReader;
use crate::local::place_of;
use crate::store::BlobMaintenance;
use crate::store::Error;

impl BlobMaintenance<'_> {
    /// Gives lost blobs their positions in an orphan that is a pack. Returns whether the sweep must keep it.
    pub(in crate::store) async fn adopt_pack(self, pack: BlobId) -> Result<bool, Error> {
        let has_all_volumes = self.store.local_volumes.members().slots().iter().all(|slot| slot.answers());
        let (bytes, moves) = match self.lost_members_of(pack).await {
            // Its members are unknown. It is usually the rest of an interrupted write, but a lost blob may be in it.
            Err(Error::Damaged { .. }) => {
                return Ok(!has_all_volumes || Box::pin(self.redundancy()).await?.lost > 0);
            }
            Err(_) if !has_all_volumes => return Ok(true),
            found => found?,
        };
        if moves.is_empty() {
            // An unreachable volume may have the shards without which a member cannot be read.
            return Ok(!has_all_volumes);
        }
        let (count, mut old) = (moves.len(), Vec::from_iter(moves.iter().filter_map(|member| member.from)));
        old.sort_unstable();
        old.dedup();
        if self.commit_members((pack, bytes), None, moves).await? {
            tracing::warn!(%pack, blobs = count, "lost blobs were found in a pack that the metadata did not know");
            self.recount_packs(&old).await?;
            // The census records the location of the pack.
            self.request_census();
        }
        Ok(true)
    }

    /// Returns the length of all members of a pack, and those that are referenced and cannot be opened elsewhere.
    async fn lost_members_of(self, pack: BlobId) -> Result<(u64, Vec<MemberMove>), Error> {
        let volumes = &self.store.local_volumes;
        let mut reader = PackReader::open(volumes, pack).await?;
        let (entries, mut moves) = (reader.index().await?, Vec::new());
        for entry in &entries {
            let blob = entry.blob;
            if !self.is_referenced(blob).await? {
                continue;
            }
            let from = volumes.packed(blob).await?.map(|row| row.record.pack);
            // An unreachable volume may still have the blob. But moving it to a verified copy loses nothing.
            if let Ok(Some(_)) = volumes.open_content(blob, 0, true).await {
                continue;
            }
            match reader.member(entry).await {
                Ok(member) => {
                    let place = place_of(pack, entry, member.tail.frames().is_some());
                    moves.push(MemberMove { blob, place, from, queued: None });
                }
                Err(Error::Damaged { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok((entries.last().map_or(0, |last| last.tail().end), moves))
    }
}
