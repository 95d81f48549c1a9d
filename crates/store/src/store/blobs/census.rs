//! The census: finds out which volumes have a copy of each blob.
//!
//! The ring or a location row says where the copies or shards of a blob belong, and directories show where they are. The
//! census compares both, one of the 256 directories at a time, so it holds only one directory of each volume in memory.
//! It adds blobs with missing copies to the repair queue, and returns blobs with misplaced copies to its caller.
//!
//! References are read before directories, because the files of a blob exist before a row references it. If a blob is
//! deleted in between, it may be added to the repair queue without need. The repair job then removes it from the queue.
//! A pack counts as one blob, in place of its members.

use std::collections::BTreeMap;
use std::collections::HashMap;
use std::sync::Arc;

use futures_util::future::join_all;

use super::balance::Balance;
use super::protection::LOST_SHOWN;
use super::redundancy::BlobCounters;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::local::files_at;
use crate::meta::Transaction;
use crate::meta::records::BlobLocation;
use crate::store::BlobFiles;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::volume::PartName;
use crate::volume::VolumeState;

/// Maximum number of repair rows written in one transaction.
const ROWS_MAX: usize = 512;

/// Maximum number of different sets of volumes that a census remembers. With many volumes, nearly every blob has another.
const HOLDER_SETS_MAX: usize = 50_000;

/// Volumes with the files of a blob.
#[derive(PartialEq, Eq, Hash)]
struct Holders {
    /// Number of files that a read needs.
    needed: u8,
    /// Indexes in [`Census::volumes`]. Beyond [`HOLDER_SETS_MAX`] sets, each of them is [`ANY_VOLUME`].
    volumes: Box<[u16]>,
}

/// Stands for a volume that was not remembered.
const ANY_VOLUME: u16 = u16::MAX;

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
    /// Number of blobs for each set of volumes that have their files. Blobs in the repair queue are not included.
    blobs_by_holders: HashMap<Holders, u64>,
    /// Number of blobs for each number of data and parity shards; `None` for copies.
    blobs_by_scheme: BTreeMap<Option<(u8, u8)>, u64>,
    /// Number of blobs whose copies or parity shards are fewer than the settings ask for, until they are recoded.
    pub(super) weaker: u64,
    /// The first blobs that could not be read, because volumes did not respond.
    unreadable: Vec<BlobId>,
    /// Blobs of the last directory that may be unreadable: they have too few files, are suspect, or wait for repair.
    pub(super) doubtful: Vec<BlobId>,
    /// Moves that this census may choose.
    balance: Balance,
    /// Blobs whose files should move, with their new locations.
    moves: Vec<(BlobId, BlobLocation)>,
    /// Number of blobs in the repair queue.
    queued: u64,
    volumes: Vec<CountedVolume>,
    misplaced: u64,
    misplaced_bytes: u64,
    enqueued: u64,
    /// Number of blobs without a reference that waited for their deletion.
    unreferenced: u64,
    /// For each directory, its value in [`BlobCounters`] when it was read.
    counters: Vec<i64>,
}

/// Volume in a census.
struct CountedVolume {
    id: VolumeId,
    slot: Arc<VolumeSlot>,
    /// `true` if every directory could be read so far.
    is_listed: bool,
    /// Number of copies of referenced blobs.
    copies: u64,
    /// Number of those that belong to a blob with a location.
    located: u64,
}

/// Rows and files of the blobs in one directory.
struct CensusDirectory {
    /// Blobs whose files rows need, in order.
    blobs: Vec<BlobId>,
    /// Part files on each volume, in order; `None` if the directory could not be read.
    listings: Vec<Option<Vec<PartName>>>,
    locations: HashMap<BlobId, BlobLocation>,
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
        let (failed, mut counts) = (self.failed_volumes(), Vec::new());
        for (Holders { needed, volumes }, blobs) in &self.blobs_by_holders {
            let files = match volumes.contains(&ANY_VOLUME) {
                true => volumes.len().saturating_sub(failed).max(usize::from(*needed)),
                false => volumes.iter().filter(|index| responds[usize::from(**index)]).count(),
            };
            add_count(&mut counts, (files + 1).saturating_sub(usize::from(*needed)), *blobs);
        }
        counts
    }

    /// Returns the number of volumes that were counted, and do not respond now. A drained volume is left out, because it has no
    /// files and gets none.
    pub(super) fn failed_volumes(&self) -> usize {
        let is_used = |volume: &&CountedVolume| {
            volume.copies > 0 || self.placement.members.state(volume.id) == VolumeState::Active
        };
        self.volumes
            .iter()
            .filter(is_used)
            .filter(|volume| volume.is_listed && !volume.slot.answers())
            .count()
    }

    /// Returns the number of blobs outside the repair queue that cannot be read because volumes do not respond.
    pub(super) fn unreachable(&self) -> u64 {
        self.by_copies().first().copied().filter(|_| !self.lacks_returned_volume()).unwrap_or(0)
    }

    /// Returns whether a volume responds now that this census could not list.
    pub(super) fn lacks_returned_volume(&self) -> bool {
        self.volumes.iter().any(|volume| !volume.is_listed && volume.slot.answers())
    }

    /// Returns the first of these blobs.
    pub(super) fn unreadable(&self) -> Vec<BlobId> {
        if self.unreachable() > 0 { self.unreadable.clone() } else { Vec::new() }
    }

    /// Returns the number of blobs for each number of data and parity shards; `None` for copies.
    pub(super) fn by_scheme(&self) -> impl Iterator<Item = (Option<(u8, u8)>, u64)> {
        self.blobs_by_scheme.iter().map(|(scheme, blobs)| (*scheme, *blobs))
    }

    /// Lets this census choose files that should move, from the counts of a complete one. Returns their number.
    #[doc(hidden)]
    pub fn balance_after(&mut self, counted: &Self) -> u64 {
        let listed = counted.volumes.iter().filter(|volume| volume.is_listed);
        self.balance =
            Balance::plan(&self.placement.members, &listed.map(|it| (it.id, it.located)).collect());
        self.balance.moves()
    }

    /// Returns the blobs that should move to other volumes, as far as they were counted since the last call.
    #[doc(hidden)]
    pub fn take_moves(&mut self) -> Vec<(BlobId, BlobLocation)> {
        std::mem::take(&mut self.moves)
    }

    /// Returns the current number of blobs, with those that wait for their deletion.
    pub(super) fn blobs_now(&self, counters: &BlobCounters) -> u64 {
        let counted = self.blobs_by_holders.values().sum::<u64>() + self.queued + self.unreferenced;
        counted.saturating_add_signed(counters.read().iter().sum::<i64>() - self.counters.iter().sum::<i64>())
    }

    fn index_of(&self, id: VolumeId) -> Option<u16> {
        self.volumes.iter().position(|volume| volume.id == id).map(|index| index as u16)
    }

    /// Compares the files of a blob with the volumes on which they belong, and counts them. `queued` is the number of
    /// missing copies in its repair row. Also returns whether the blob has files that its location does not explain.
    fn examine(
        &mut self,
        (blob, files): (BlobId, &BlobFiles),
        location: Option<&BlobLocation>,
        queued: Option<u8>,
    ) -> (BlobPlacement, bool) {
        let (members, recorded) = (Arc::clone(&self.placement.members), location.and_then(|it| it.code));
        let codes = files.codes(recorded);
        // Files of another code count only if they can be read.
        let code = codes.first().copied().filter(|code| files.strength(*code) > 0).unwrap_or(recorded);
        let is_confused = codes.iter().any(|other| *other != recorded);
        let (holders, found) = (files.holders(code), (code != recorded).then(|| files.location(code, None)));
        let copies = members.stored_copies(found.as_ref().or(location), holders.len());
        let width = code.map_or(copies, ErasureCode::width);
        let homes = members.homes(blob, found.as_ref().or(location), &holders);
        let home = |index: u16| HomeVolume { index, is_listed: self.volumes[usize::from(index)].is_listed };
        let homes: Vec<_> =
            homes.iter().take(width).filter_map(|slot| self.index_of(slot.id())).map(home).collect();
        let holders: Vec<u16> = holders.iter().filter_map(|id| self.index_of(*id)).collect();
        let missing = members.missing_copies(files.strength(code));
        // A repair row does not say whether a copy is missing or damaged, and one read may have found only a part of the damage.
        if files.strength(code) == 0 || queued.is_some() {
            self.doubtful.push(blob);
        }
        let is_too_wide =
            code.is_some() && width > members.pool(location.and_then(|it| it.class)).members.len();
        let is_recorded =
            |it: &BlobLocation| files.0.iter().all(|file| files_at(it, blob).any(|other| other == *file));
        let is_untidy = is_confused || location.is_some_and(|location| !is_recorded(location));
        let placement = match classify(&holders, &homes, width) {
            BlobPlacement::Unconfirmed if !is_too_wide => BlobPlacement::Unconfirmed,
            BlobPlacement::Degraded { .. } | BlobPlacement::Unconfirmed => match queued {
                Some(queued) if usize::from(queued) >= missing => BlobPlacement::AwaitsRepair,
                _ => BlobPlacement::Degraded { missing },
            },
            BlobPlacement::Complete if is_untidy => {
                BlobPlacement::Misplaced { wrong_volumes: holders[..1].to_vec() }
            }
            placement => placement,
        };
        for index in files.0.iter().filter_map(|(volume, _)| self.index_of(*volume)).collect::<Vec<_>>() {
            self.volumes[usize::from(index)].copies += 1;
            self.volumes[usize::from(index)].located += u64::from(location.is_some());
        }
        self.weaker +=
            u64::from(code.map_or(copies, |code| usize::from(code.parity) + 1) < members.replicas());
        *self.blobs_by_scheme.entry(code.map(|code| (code.data, code.parity))).or_default() += 1;
        match queued.is_some() || matches!(placement, BlobPlacement::Degraded { .. }) {
            true => self.queued += 1,
            false => self
                .count(blob, Holders { needed: code.map_or(1, |code| code.data), volumes: holders.into() }),
        }
        (placement, is_confused)
    }

    /// Counts a blob that is not in the repair queue.
    fn count(&mut self, blob: BlobId, mut holders: Holders) {
        let is_readable = holders.volumes.len() >= usize::from(holders.needed);
        if !is_readable && self.unreadable.len() < LOST_SHOWN {
            self.unreadable.push(blob);
        }
        if self.blobs_by_holders.len() >= HOLDER_SETS_MAX && !self.blobs_by_holders.contains_key(&holders) {
            holders.volumes =
                if is_readable { vec![ANY_VOLUME; holders.volumes.len()].into() } else { [].into() };
        }
        *self.blobs_by_holders.entry(holders).or_default() += 1;
    }
}

/// Compares the copies of a blob with its home volumes. `holders` are the indexes of the volumes that have a copy,
/// and `replicas` is the number of copies or shards that the blob should have.
fn classify(holders: &[u16], homes: &[HomeVolume], replicas: usize) -> BlobPlacement {
    let missing = replicas.saturating_sub(holders.len());
    let home_lacks_copy = homes.iter().any(|home| home.is_listed && !holders.contains(&home.index));
    if missing > 0 {
        return if home_lacks_copy {
            BlobPlacement::Degraded { missing }
        } else {
            BlobPlacement::Unconfirmed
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
            located: 0,
        };
        Census {
            volumes: placement.members.slots().iter().map(volume).collect(),
            placement,
            began: self.store.clock.now(),
            blobs_by_holders: HashMap::new(),
            blobs_by_scheme: BTreeMap::new(),
            weaker: 0,
            unreadable: Vec::new(),
            doubtful: Vec::new(),
            balance: Balance::default(),
            moves: Vec::new(),
            queued: 0,
            misplaced: 0,
            misplaced_bytes: 0,
            enqueued: 0,
            unreferenced: 0,
            counters: self.store.inspection.blob_counters.read(),
        }
    }

    /// Counts the blobs whose ids begin with the byte `shard`, and adds blobs with missing copies to the repair queue.
    /// Returns the blobs that have enough copies, but not all of them on their home volumes.
    ///
    /// # Errors
    /// Metadata cannot be read or written. A volume that cannot be read is left out and causes no error.
    pub async fn census_shard(self, census: &mut Census, shard: u8) -> Result<Vec<BlobId>, Error> {
        let contents = self.read_directory(census, shard).await?;
        census.doubtful.clone_from(&contents.blobs);
        census.doubtful.retain(|blob| self.store.inspection.suspect_blobs.contains(*blob));
        let mut positions = vec![0; census.volumes.len()];
        let mut repairs = Vec::new();
        let mut misplaced_blobs = Vec::new();
        // For each volume, its misplaced files.
        let mut misplaced_copies: Vec<Vec<PartName>> = vec![Vec::new(); census.volumes.len()];
        for blob in &contents.blobs {
            let files = contents.files(*blob, &census.volumes, &mut positions);
            let (location, queued) =
                (contents.locations.get(blob), contents.queued_repairs.get(blob).copied());
            let (placement, is_confused) = census.examine((*blob, &files), location, queued);
            if is_confused {
                self.store.inspection.suspect_blobs.insert(*blob);
            }
            match placement {
                BlobPlacement::Complete => {
                    let moved =
                        location.and_then(|it| census.balance.next_move(&census.placement.members, it));
                    census.moves.extend(moved.map(|location| (*blob, location)));
                }
                BlobPlacement::AwaitsRepair | BlobPlacement::Unconfirmed => {}
                // The blob may have been deleted or packed since its rows were read.
                BlobPlacement::Degraded { missing } => {
                    repairs.extend(self.needs_files(*blob).await?.then_some((*blob, missing)));
                }
                BlobPlacement::Misplaced { wrong_volumes } => {
                    misplaced_blobs.push(*blob);
                    for index in wrong_volumes.into_iter().map(usize::from) {
                        let file = files.0.iter().find(|(volume, _)| *volume == census.volumes[index].id);
                        misplaced_copies[index].extend(file.map(|(_, name)| *name));
                    }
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

    /// Reads the references, the repair rows, the locations and the directories, in this order.
    async fn read_directory(self, census: &mut Census, shard: u8) -> Result<CensusDirectory, Error> {
        census.counters[usize::from(shard)] = self.store.inspection.blob_counters.read()[usize::from(shard)];
        let (blobs, unreferenced) = self.blobs_with_files(shard).await?;
        census.unreferenced += unreferenced;
        let queued_repairs = self.queued_repairs(shard).await?;
        let locations = self.locations(shard).await?;
        let list = |volume: &CountedVolume| {
            let (slot, is_listed) = (Arc::clone(&volume.slot), volume.is_listed);
            async move {
                match is_listed && slot.answers() {
                    true => slot.list_files(shard).await.ok(),
                    false => None,
                }
            }
        };
        let listings = join_all(census.volumes.iter().map(list)).await;
        for (volume, listing) in census.volumes.iter_mut().zip(&listings) {
            volume.is_listed &= listing.is_some();
        }
        Ok(CensusDirectory { blobs, listings, locations, queued_repairs })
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
        *self.store.inspection.census.write() = Some(Arc::clone(&census));
        census
    }

    /// Returns the last complete census, or `None` if there was none since the start of the server.
    pub fn census(self) -> Option<Arc<Census>> {
        self.store.inspection.census.read().clone()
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

impl CensusDirectory {
    /// Returns the files of a blob. The blobs must be passed in order, because `positions` contains the position in each
    /// listing that the previous call has reached.
    fn files(&self, blob: BlobId, volumes: &[CountedVolume], positions: &mut [usize]) -> BlobFiles {
        let mut files = BlobFiles::default();
        for ((listing, position), volume) in self.listings.iter().zip(positions).zip(volumes) {
            let Some(listing) = listing else { continue };
            while let Some(name) = listing.get(*position).filter(|name| name.blob <= blob) {
                files.0.extend((name.blob == blob).then_some((volume.id, *name)));
                *position += 1;
            }
        }
        files
    }
}

#[cfg(test)]
#[path = "census_tests.rs"]
mod tests;
