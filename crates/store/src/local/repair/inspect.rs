//! Inspection of all copies of a blob, and the decisions that depend on it.

use std::sync::Arc;

use futures_util::future::join_all;

use super::RepairRequest;
use super::Repaired;
use crate::base::BlobId;
use crate::local::LocalPartFiles;
use crate::local::RepairOutcome;
use crate::local::RepairSummary;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::local::copies::CopyState;
use crate::local::scrub::FileVerdict;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::Throttle;
use crate::sys::failpoint::failpoint;
use crate::volume::Footer;
use crate::volume::PartReader;

/// Volume with its copy of the blob, if it has one.
pub(super) struct VolumeCopy {
    pub(super) slot: Arc<VolumeSlot>,
    /// `true` if a copy belongs on this volume.
    pub(super) is_home: bool,
    /// `true` if the volume accepts new copies.
    pub(super) is_in_pool: bool,
    pub(super) state: CopyState,
    /// Damage that was found in a copy with a valid footer. Its other blocks may still be good.
    pub(super) damage: Option<String>,
    /// `true` if this repair has read or written every byte of the copy.
    pub(super) is_verified: bool,
    /// `true` if this repair has tried to create a copy here.
    pub(super) was_tried: bool,
    /// `true` if this repair has created the copy, from verified blocks, and synced it. The new copy is opened again only if
    /// other copies may be created from it.
    pub(super) is_new: bool,
}

impl VolumeCopy {
    pub(super) const fn is_good(&self) -> bool {
        self.is_new || (matches!(self.state, CopyState::Valid(_)) && self.damage.is_none())
    }

    /// Returns whether the volume has a file of this blob, good or bad.
    pub(super) const fn has_file(&self) -> bool {
        self.is_new || matches!(self.state, CopyState::Valid(_) | CopyState::Bad(_))
    }

    pub(super) const fn reader(&self) -> Option<&Arc<PartReader>> {
        match &self.state {
            CopyState::Valid(reader) => Some(reader),
            CopyState::Bad(_) | CopyState::Missing | CopyState::Unreachable(_) => None,
        }
    }
}

/// Repair of the copies of one blob.
pub(super) struct CopyRepair<'a, P> {
    pub(super) parts: &'a LocalPartFiles,
    /// `None` if the copies follow the ring.
    location: Option<&'a BlobLocation>,
    pub(super) blob: BlobId,
    pub(super) throttle: &'a P,
    pub(super) members: Arc<VolumeMap>,
    /// Number of home volumes.
    replicas: usize,
    /// All volumes: the home volumes, then the other volumes of the pool, then the rest.
    pub(super) copies: Vec<VolumeCopy>,
    /// Work that is done so far. Its outcome is set at the end.
    pub(super) progress: RepairSummary,
}

impl<'a, P: Throttle> CopyRepair<'a, P> {
    /// Inspects the copy on every volume. A `target` replaces the location, and sets the number of copies.
    pub(super) async fn inspect(
        parts: &'a LocalPartFiles,
        blob: BlobId,
        (target, location): (Option<&'a BlobLocation>, Option<&'a BlobLocation>),
        throttle: &'a P,
    ) -> Self {
        let members = parts.members();
        let states = join_all(members.slots().iter().map(|slot| slot.look(blob.into()))).await;
        let found: Vec<_> = members.slots().iter().zip(states).collect();
        let valid = found.iter().filter(|(_, state)| matches!(state, CopyState::Valid(_)));
        let (location, holders) = (target.or(location), valid.map(|(slot, _)| slot.id()).collect::<Vec<_>>());
        let homes = members.homes(blob, location, &holders);
        let replicas = members.stored_copies(location, if target.is_some() { 0 } else { holders.len() });
        let rank =
            |slot: &VolumeSlot| homes.iter().position(|home| home.id() == slot.id()).unwrap_or(usize::MAX);
        let copies = found.into_iter().map(|(slot, state)| VolumeCopy {
            slot: Arc::clone(slot),
            is_home: rank(slot) < replicas,
            is_in_pool: rank(slot) < homes.len(),
            state,
            damage: None,
            is_verified: false,
            was_tried: false,
            is_new: false,
        });
        let mut copies: Vec<VolumeCopy> = copies.collect();
        copies.sort_by_key(|copy| rank(&copy.slot));
        let progress = RepairSummary::unchanged(RepairOutcome::Healthy);
        let mut repair = Self { parts, location, blob, throttle, members, replicas, copies, progress };
        repair.mark_differing_copies();
        repair.log_bad_copies();
        repair
    }

    pub(super) async fn run(
        mut self,
        request: RepairRequest<'_>,
        row: Option<&BlobLocation>,
    ) -> Result<Repaired, Error> {
        // Surplus copies are deleted only after the other copies were read.
        if request.is_suspect || request.queued > self.visibly_missing() || self.has_surplus() {
            self.read_all().await;
        }
        self.create_missing_copies().await;
        let location = self.new_location();
        let outcome = self.outcome();
        // A row that names shards must not stay if only copies are left.
        let replaces_shards = outcome != RepairOutcome::Lost && row.is_some_and(|row| row.code.is_some());
        if (outcome == RepairOutcome::Healthy || replaces_shards) && location.as_ref() != row {
            failpoint!("store::repair::before_location");
            self.parts.commit_location(self.blob, location.as_ref()).await?;
        }
        if outcome == RepairOutcome::Healthy {
            self.remove_surplus().await;
        }
        Ok(Repaired {
            summary: RepairSummary { outcome, ..self.progress },
            has_confirmed_damage: self.has_confirmed_damage(),
            needs_recode: false,
            verified_strength: self.copies.iter().filter(|copy| copy.is_good() && copy.is_verified).count(),
        })
    }

    /// Returns the location of copies that do not follow the ring. If enough volumes of the pool have a good copy, they
    /// become the home volumes.
    fn new_location(&mut self) -> Option<BlobLocation> {
        let (class, replicas) = (self.location?.class, self.replicas());
        let is_settled = |copy: &VolumeCopy| copy.is_in_pool && copy.is_good();
        if self.copies.iter().filter(|copy| is_settled(copy)).count() >= replicas {
            self.copies.sort_by_key(|copy| !is_settled(copy));
            (0..).zip(&mut self.copies).for_each(|(number, copy)| copy.is_home = number < replicas);
        }
        let volumes =
            self.copies.iter().filter(|copy| copy.is_home).map(|copy| Some(copy.slot.id())).collect();
        Some(BlobLocation { code: None, class, volumes })
    }

    fn log_bad_copies(&self) {
        for copy in &self.copies {
            let (blob, volume) = (self.blob, copy.slot.id());
            match &copy.state {
                CopyState::Bad(why) => tracing::warn!(%blob, %volume, why, "a copy is bad"),
                CopyState::Unreachable(why) => {
                    tracing::debug!(%blob, %volume, why, "a copy cannot be looked at")
                }
                CopyState::Valid(_) | CopyState::Missing => {}
            }
        }
    }

    /// Marks copies as bad whose footer differs from that of most copies. All good copies of a blob are identical.
    fn mark_differing_copies(&mut self) {
        let footers: Vec<Footer> =
            self.copies.iter().filter_map(|copy| Some(copy.reader()?.footer().clone())).collect();
        let count = |footer: &Footer| footers.iter().filter(|other| *other == footer).count();
        let Some(most_frequent) = footers.iter().rev().max_by_key(|footer| count(footer)) else { return };
        for copy in &mut self.copies {
            if copy.reader().is_some_and(|reader| reader.footer() != most_frequent) {
                copy.state = CopyState::Bad("it differs from the other copies".to_owned());
            }
        }
    }

    pub(super) const fn replicas(&self) -> usize {
        self.replicas
    }

    /// Returns the number of home volumes without a copy that looks good. Damaged blocks are visible only after a read.
    fn visibly_missing(&self) -> usize {
        self.copies.iter().filter(|copy| copy.is_home && !copy.is_good()).count()
    }

    /// Returns whether a volume has a copy that does not belong there.
    fn has_surplus(&self) -> bool {
        self.copies.iter().any(|copy| !copy.is_home && copy.has_file())
    }

    /// Returns whether a home volume responds and has no good copy.
    fn has_confirmed_damage(&self) -> bool {
        let is_damaged = |copy: &VolumeCopy| {
            copy.is_home && !copy.is_good() && !matches!(copy.state, CopyState::Unreachable(_))
        };
        self.copies.iter().any(is_damaged)
    }

    /// Reads every copy completely, to find copies with damaged blocks.
    async fn read_all(&mut self) {
        let is_unread = |copy: &VolumeCopy| copy.is_good() && !copy.is_verified;
        let unread: Vec<usize> =
            (0..self.copies.len()).filter(|index| is_unread(&self.copies[*index])).collect();
        let results = join_all(unread.iter().map(|index| self.verify(*index))).await;
        for (index, result) in unread.into_iter().zip(results) {
            let copy = &mut self.copies[index];
            match result {
                FileVerdict::Good | FileVerdict::Absent => copy.is_verified = true,
                FileVerdict::Bad(why) => copy.damage = Some(why),
                FileVerdict::Unread(why) => copy.state = CopyState::Unreachable(why),
            }
        }
    }

    async fn verify(&self, index: usize) -> FileVerdict {
        let copy = &self.copies[index];
        let Some(reader) = copy.reader() else { return FileVerdict::Good };
        copy.slot.verify_all(reader, self.throttle).await.0
    }

    /// Returns the outcome if the repair ends now.
    fn outcome(&self) -> RepairOutcome {
        let good = self.copies.iter().filter(|copy| copy.is_good()).count();
        let homes = self.copies.iter().filter(|copy| copy.is_home);
        match homes.clone().all(VolumeCopy::is_good) && homes.count() == self.replicas() {
            true => RepairOutcome::Healthy,
            false if good == 0 => RepairOutcome::Lost,
            false if good >= self.replicas.min(self.members.replicas()) => RepairOutcome::Misplaced,
            false => RepairOutcome::Degraded(self.members.replicas() - good),
        }
    }

    /// Deletes copies from volumes where they do not belong. Every home volume must have a good copy.
    async fn remove_surplus(&mut self) {
        if self.replicas() == 1 {
            // Afterwards there is only one copy. So every byte of it must be verified before the other is deleted.
            self.read_all().await;
        }
        if self.outcome() != RepairOutcome::Healthy {
            return;
        }
        let blob = self.blob;
        for copy in self.copies.iter_mut().filter(|copy| !copy.is_home && copy.has_file()) {
            // If the volumes have changed since the inspection, this copy may be on a home volume now.
            if !Arc::ptr_eq(&self.members, &self.parts.members()) {
                return;
            }
            let (is_good, volume) = (copy.is_good(), copy.slot.id());
            let removed = match is_good {
                true => copy.slot.remove(blob.into()).await,
                false => copy.slot.quarantine(blob.into()).await,
            };
            match removed {
                Ok(_) if is_good => self.progress.removed += 1,
                Ok(_) => self.progress.quarantined += 1,
                // The next census finds the copy again.
                Err(failure) => tracing::debug!(%blob, %volume, %failure, "a surplus copy is left for now"),
            }
            copy.state = CopyState::Missing;
        }
    }
}
