//! The census: finds out which volumes have a copy of each blob.
//!
//! No row lists the copies of a blob. Placement computes where they belong, and directories show where they are. The
//! census compares both, one of the 256 directories at a time, so it holds only one directory of each volume in memory.
//! It adds blobs with missing copies to the repair queue, and returns blobs with misplaced copies to its caller.
//!
//! References are read before directories, because the files of a blob exist before a row references it. If a blob is
//! deleted in between, it may be added to the repair queue without need. The repair job then removes it from the queue.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::future::join_all;

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::meta::records::RepairTask;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::volumes::local::VolumeMap;
use crate::store::volumes::local::VolumeSlot;

/// Rows read at once.
const BATCH: usize = 4096;

/// Maximum number of repair rows written in one transaction.
const ROWS_MAX: usize = 512;

/// The volumes, the home volumes of each blob, and the volumes that respond. A census is outdated when these change.
#[derive(Clone)]
pub struct Placement {
    members: Arc<VolumeMap>,
    responding: Vec<VolumeId>,
}

impl Placement {
    /// Returns whether copies may belong elsewhere than at `earlier`, or may be visible that were not visible then. A
    /// volume that stopped responding is no such change, because the census knows its copies.
    pub fn has_changed_since(&self, earlier: &Self) -> bool {
        !Arc::ptr_eq(&self.members, &earlier.members) || self.has_returned_volume_since(earlier)
    }

    /// Returns whether a volume responds that did not respond at `earlier`.
    pub fn has_returned_volume_since(&self, earlier: &Self) -> bool {
        self.responding.iter().any(|volume| !earlier.responding.contains(volume))
    }
}

/// Count of all copies of all blobs, in progress or complete.
pub struct Census {
    placement: Placement,
    began: Timestamp,
    /// Number of blobs for each set of volumes that have their copies, as indexes in `volumes`. Blobs in the repair queue
    /// are not included.
    blobs_by_holders: HashMap<Box<[u16]>, u64>,
    /// Number of blobs in the repair queue.
    queued: u64,
    volumes: Vec<CountedVolume>,
    misplaced: u64,
    misplaced_bytes: u64,
    enqueued: u64,
    /// Numbers of blobs that this process had created and deleted when the census started.
    counters_at_start: (u64, u64),
}

/// Volume in a census.
struct CountedVolume {
    id: VolumeId,
    slot: Arc<VolumeSlot>,
    /// `true` if every directory could be read so far.
    is_listed: bool,
    /// Number of copies of referenced blobs.
    copies: u64,
}

/// Rows and files of the blobs in one directory.
struct Shard {
    /// Referenced blobs, in order.
    blobs: Vec<BlobId>,
    /// Part files on each volume, in order; `None` if the directory could not be read.
    listings: Vec<Option<Vec<BlobId>>>,
    /// Blobs in the repair queue, with their number of missing copies.
    queued_repairs: HashMap<BlobId, u8>,
}

/// Volume on which a copy of a blob belongs.
struct HomeVolume {
    /// Index in [`Census::volumes`].
    index: u16,
    is_listed: bool,
}

/// Result of comparing the copies of a blob with its home volumes.
#[derive(Debug, PartialEq, Eq)]
enum BlobPlacement {
    /// There are enough copies, and all of them are on home volumes.
    Complete,
    /// There are enough copies, but not all of them are on home volumes. Contains the indexes of the other volumes.
    Misplaced { wrong_volumes: Vec<u16> },
    /// Copies are missing, and the repair queue does not contain the blob with this number of missing copies yet.
    Degraded { missing: usize },
    /// Copies are missing, and the repair queue already contains the blob with at least this number.
    AwaitsRepair,
    /// Too few copies were found, but every home volume that could be read has one. The others may be on volumes that
    /// could not be read.
    Unconfirmed,
}

impl Census {
    /// Returns the number of copies on volumes where they do not belong. Only blobs with enough copies count.
    pub const fn misplaced(&self) -> u64 {
        self.misplaced
    }

    /// Returns the total length of the misplaced copies in bytes.
    pub const fn misplaced_bytes(&self) -> u64 {
        self.misplaced_bytes
    }

    /// Returns the number of blobs that the census added to the repair queue.
    pub const fn enqueued(&self) -> u64 {
        self.enqueued
    }

    /// Returns the placement at the start of the census.
    pub const fn placement(&self) -> &Placement {
        &self.placement
    }

    /// Returns the start time.
    pub(in crate::store) const fn began(&self) -> Timestamp {
        self.began
    }

    /// Returns the number of blobs for each number of copies on volumes that respond now. The number of copies is the
    /// index. Blobs that were in the repair queue are not included.
    pub(in crate::store) fn by_copies(&self) -> Vec<u64> {
        let responds: Vec<bool> = self.volumes.iter().map(|volume| volume.slot.answers()).collect();
        let mut counts = Vec::new();
        for (holders, blobs) in &self.blobs_by_holders {
            let copies = holders.iter().filter(|index| responds[usize::from(**index)]).count();
            add_count(&mut counts, copies, *blobs);
        }
        counts
    }

    /// Returns the current number of blobs. `created` and `deleted` are the current counters of this process.
    pub(in crate::store) fn blobs_now(&self, (created, deleted): (u64, u64)) -> u64 {
        let counted = self.blobs_by_holders.values().sum::<u64>() + self.queued;
        let (created_before, deleted_before) = self.counters_at_start;
        (counted + (created - created_before)).saturating_sub(deleted - deleted_before)
    }

    /// Returns the volumes on which the copies of a blob belong.
    fn homes(&self, blob: BlobId) -> Vec<HomeVolume> {
        let index_of = |slot: &Arc<VolumeSlot>| self.volumes.iter().position(|volume| volume.id == slot.id());
        let home =
            |index: usize| HomeVolume { index: index as u16, is_listed: self.volumes[index].is_listed };
        self.placement.members.targets(blob).filter_map(index_of).map(home).collect()
    }

    /// Counts a blob and its copies. `holders` are the indexes of the volumes that have one.
    fn count(&mut self, holders: Vec<u16>, is_queued: bool) {
        holders.iter().for_each(|index| self.volumes[usize::from(*index)].copies += 1);
        if is_queued {
            self.queued += 1;
            return;
        }
        match self.blobs_by_holders.get_mut(&holders[..]) {
            Some(blobs) => *blobs += 1,
            None => drop(self.blobs_by_holders.insert(holders.into_boxed_slice(), 1)),
        }
    }
}

/// Compares the copies of a blob with its home volumes. `holders` are the indexes of the volumes that have a copy,
/// `replicas` is the number of copies that each blob should have, and `queued` is the number of missing copies in the
/// blob's repair row.
fn classify(holders: &[u16], homes: &[HomeVolume], replicas: usize, queued: Option<u8>) -> BlobPlacement {
    let missing = replicas.saturating_sub(holders.len());
    let home_lacks_copy = homes.iter().any(|home| home.is_listed && !holders.contains(&home.index));
    if missing > 0 {
        let is_queued = queued.is_some_and(|queued| usize::from(queued) >= missing);
        return match (home_lacks_copy, is_queued) {
            (false, _) => BlobPlacement::Unconfirmed,
            (true, true) => BlobPlacement::AwaitsRepair,
            (true, false) => BlobPlacement::Degraded { missing },
        };
    }
    let is_home = |holder: u16| homes.iter().any(|home| home.index == holder);
    let wrong_volumes: Vec<u16> = holders.iter().copied().filter(|holder| !is_home(*holder)).collect();
    match home_lacks_copy || !wrong_volumes.is_empty() {
        true => BlobPlacement::Misplaced { wrong_volumes },
        false => BlobPlacement::Complete,
    }
}

/// Adds to the count at `index`, and extends the list if it is too short.
pub(in crate::store) fn add_count(counts: &mut Vec<u64>, index: usize, more: u64) {
    if counts.len() <= index {
        counts.resize(index + 1, 0);
    }
    counts[index] += more;
}

impl<'a> BlobMaintenance<'a> {
    /// Returns the current placement. Reads no disk.
    pub fn placement(self) -> Placement {
        let members = self.store.local_volumes.members();
        let responding = members.slots().iter().filter(|slot| slot.answers()).map(|slot| slot.id()).collect();
        Placement { members, responding }
    }

    /// Starts a census of the current volumes.
    pub fn begin_census(self) -> Census {
        let placement = self.placement();
        let volume = |slot: &Arc<VolumeSlot>| CountedVolume {
            id: slot.id(),
            slot: Arc::clone(slot),
            is_listed: slot.answers(),
            copies: 0,
        };
        Census {
            volumes: placement.members.slots().iter().map(volume).collect(),
            placement,
            began: self.store.clock.now(),
            blobs_by_holders: HashMap::new(),
            queued: 0,
            misplaced: 0,
            misplaced_bytes: 0,
            enqueued: 0,
            counters_at_start: self.created_and_deleted(),
        }
    }

    /// Counts the blobs whose ids begin with the byte `shard`, and adds blobs with missing copies to the repair queue.
    /// Returns the blobs that have enough copies, but not all of them on their home volumes.
    ///
    /// # Errors
    /// Metadata cannot be read or written. A volume that cannot be read is left out and causes no error.
    pub async fn census_shard(self, census: &mut Census, shard: u8) -> Result<Vec<BlobId>, Error> {
        let contents = self.read_shard(census, shard).await?;
        let replicas = census.placement.members.replicas();
        let mut positions = vec![0; census.volumes.len()];
        let mut repairs = Vec::new();
        let mut misplaced_blobs = Vec::new();
        // For each volume, the blobs of which it has a misplaced copy.
        let mut misplaced_copies: Vec<Vec<BlobId>> = vec![Vec::new(); census.volumes.len()];
        for blob in &contents.blobs {
            let holders = contents.holders(*blob, &mut positions);
            let queued = contents.queued_repairs.get(blob).copied();
            let placement = classify(&holders, &census.homes(*blob), replicas, queued);
            let is_queued = queued.is_some() || matches!(placement, BlobPlacement::Degraded { .. });
            census.count(holders, is_queued);
            match placement {
                BlobPlacement::Complete | BlobPlacement::AwaitsRepair | BlobPlacement::Unconfirmed => {}
                BlobPlacement::Degraded { missing } => repairs.push((*blob, missing)),
                BlobPlacement::Misplaced { wrong_volumes } => {
                    misplaced_blobs.push(*blob);
                    wrong_volumes.iter().for_each(|index| misplaced_copies[usize::from(*index)].push(*blob));
                }
            }
        }
        census.enqueued += repairs.len() as u64;
        self.enqueue_repairs(&repairs).await?;
        census.misplaced += misplaced_copies.iter().map(|blobs| blobs.len() as u64).sum::<u64>();
        let copies = misplaced_copies.into_iter().enumerate().filter(|(_, blobs)| !blobs.is_empty());
        let lengths = copies.map(|(index, blobs)| {
            let slot = Arc::clone(&census.volumes[index].slot);
            async move { slot.lengths(blobs).await.unwrap_or(0) }
        });
        census.misplaced_bytes += join_all(lengths).await.iter().sum::<u64>();
        Ok(misplaced_blobs)
    }

    /// Reads the references, the repair rows and the directories of a shard, in this order.
    async fn read_shard(self, census: &mut Census, shard: u8) -> Result<Shard, Error> {
        let blobs = self.referenced_blobs(shard).await?;
        let queued_repairs = self.queued_repairs(shard).await?;
        let list = |volume: &CountedVolume| {
            let (slot, is_listed) = (Arc::clone(&volume.slot), volume.is_listed);
            async move {
                match is_listed && slot.answers() {
                    true => slot.list_shard(shard).await.ok(),
                    false => None,
                }
            }
        };
        let listings = join_all(census.volumes.iter().map(list)).await;
        for (volume, listing) in census.volumes.iter_mut().zip(&listings) {
            volume.is_listed &= listing.is_some();
        }
        Ok(Shard { blobs, listings, queued_repairs })
    }

    /// Returns the referenced blobs of a shard, in order.
    async fn referenced_blobs(self, shard: u8) -> Result<Vec<BlobId>, Error> {
        let mut blobs: Vec<BlobId> = Vec::new();
        let mut after = None;
        loop {
            let rows = self.store.metadata.scan::<Empty>(keys::blobrefs_in(shard), after, BATCH).await?;
            blobs.extend(rows.iter().filter_map(|(key, _)| keys::blob_of_reference(key)));
            let Some((last, _)) = rows.into_iter().last() else { break };
            after = Some(last);
        }
        blobs.dedup();
        Ok(blobs)
    }

    /// Returns the blobs of a shard that are in the repair queue, with their number of missing copies.
    async fn queued_repairs(self, shard: u8) -> Result<HashMap<BlobId, u8>, Error> {
        let mut missing_copies = HashMap::new();
        let mut after = None;
        loop {
            let rows = self.store.metadata.scan::<RepairTask>(keys::repairs_in(shard), after, BATCH).await?;
            missing_copies.extend(rows.iter().map(|(_, row)| (row.record.blob, row.record.missing)));
            let Some((last, _)) = rows.into_iter().last() else { return Ok(missing_copies) };
            after = Some(last);
        }
    }

    /// Adds blobs to the repair queue, with their number of missing copies.
    async fn enqueue_repairs(self, blobs: &[(BlobId, usize)]) -> Result<(), Error> {
        for batch in blobs.chunks(ROWS_MAX) {
            let mut transaction = Transaction::new();
            for (blob, missing) in batch {
                self.store.outbox().enqueue_repair(&mut transaction, *blob, *missing);
            }
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }

    /// Makes a complete census the current one, which [`Self::census`] returns.
    pub fn publish_census(self, mut census: Census) -> Arc<Census> {
        let listed: Vec<VolumeId> =
            census.volumes.iter().filter(|volume| volume.is_listed).map(|volume| volume.id).collect();
        // A volume that could not be read completely counts as one that did not respond. So a new census starts when it
        // responds again.
        census.placement.responding.retain(|volume| listed.contains(volume));
        let census = Arc::new(census);
        *self.store.census.write() = Some(Arc::clone(&census));
        census
    }

    /// Returns the last complete census, or `None` if there was none since the start of the server.
    pub fn census(self) -> Option<Arc<Census>> {
        self.store.census.read().clone()
    }

    /// Returns how many copies of referenced blobs the last census found on a volume. Returns `None` if there was no
    /// census since the last change of the volumes, or if it could not read the volume.
    pub fn copies_on(self, volume: VolumeId) -> Option<u64> {
        let census = self.census()?;
        let now = self.store.local_volumes.members();
        let counted = census.volumes.iter().find(|counted| counted.id == volume && counted.is_listed)?;
        Arc::ptr_eq(&census.placement.members, &now).then_some(counted.copies)
    }
}

impl Shard {
    /// Returns the indexes of the volumes that have a copy. The blobs must be passed in order, because `positions`
    /// contains the position in each listing that the previous call has reached.
    fn holders(&self, blob: BlobId, positions: &mut [usize]) -> Vec<u16> {
        let mut holders = Vec::new();
        for (index, (listing, position)) in self.listings.iter().zip(positions).enumerate() {
            let Some(listing) = listing else { continue };
            while listing.get(*position).is_some_and(|listed| *listed < blob) {
                *position += 1;
            }
            if listing.get(*position) == Some(&blob) {
                holders.push(index as u16);
            }
        }
        holders
    }
}

#[cfg(test)]
#[path = "census_tests.rs"]
mod tests;
