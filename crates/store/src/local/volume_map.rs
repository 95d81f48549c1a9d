//! Snapshot of the volumes, which determines where the files of a blob belong.
//!
//! A change of membership creates a new snapshot. A request uses one snapshot from its beginning to its end.

use std::collections::HashSet;
use std::sync::Arc;

use super::open_part::Candidate;
use super::pool::VolumePool;
use super::pool::by_free_space;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::meta::records::BlobLocation;
use crate::volume::Ring;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::VolumeState;
use crate::volume::Weight;
use crate::volume::capacity;

/// Number of copies of a deployment without settings.
const USUAL_COPIES: usize = 3;

/// Choices of the operator that placement follows.
#[derive(Clone, Default)]
pub(crate) struct PlacementRules {
    /// Number of copies of each blob without shards, if there are enough volumes.
    pub(crate) replicas_max: usize,
    /// Number of parity shards; 0 without erasure coding.
    pub(crate) parity: u8,
}

/// Snapshot of the volumes of this machine.
pub(crate) struct VolumeMap {
    /// All volumes of the deployment, also absent ones.
    slots: Vec<Arc<VolumeSlot>>,
    roster: Arc<Roster>,
    /// Ring of the volumes that take new copies, weighted by capacity.
    ring: Ring,
    replicas: usize,
    rules: Arc<PlacementRules>,
    /// All volumes that take part files.
    all: VolumePool,
    /// A pool for each class. The list is empty unless each class has enough volumes for all copies.
    classes: Vec<VolumePool>,
}

impl VolumeMap {
    /// Creates the snapshot of a roster, with a slot for each volume of the deployment. The volumes in `out` have been absent or failed for
    /// so long that their copies go to other volumes.
    pub(crate) fn new(
        slots: Vec<Arc<VolumeSlot>>,
        roster: Arc<Roster>,
        rules: Arc<PlacementRules>,
        out: &HashSet<VolumeId>,
    ) -> Self {
        let active: Vec<&RosterMember> = roster.data_volumes().collect();
        let pool = |class: Option<VolumeClass>| {
            let is_hdd = |class| class == Some(VolumeClass::Hdd);
            let member = |member: &&RosterMember| {
                let slot = slots.iter().find(|slot| slot.id() == member.volume)?;
                let belongs = class.is_none() || is_hdd(class) == is_hdd(member.class());
                belongs.then(|| (Arc::clone(slot), capacity::without_reserve(member.capacity_bytes)))
            };
            VolumePool::new(class, active.iter().filter_map(member).collect(), rules.parity, |id| {
                out.contains(&id)
            })
        };
        let replicas = rules.replicas_max.min(active.len()).max(1);
        let (all, mut classes) =
            (pool(None), vec![pool(Some(VolumeClass::Ssd)), pool(Some(VolumeClass::Hdd))]);
        if classes.iter().any(|pool| pool.members.len() < replicas) {
            classes.clear();
        }
        let weight = |member: &&RosterMember| Weight {
            volume: member.volume,
            place: member.place,
            capacity_bytes: member.capacity_bytes,
        };
        let weights: Vec<Weight> =
            active.iter().filter(|it| all.slot(it.volume).is_some()).map(weight).collect();
        let ring = Ring::new(&weights, roster.point_bytes);
        Self { slots, roster, ring, replicas, rules, all, classes }
    }

    /// Returns the choices of the operator.
    pub(crate) const fn rules(&self) -> &Arc<PlacementRules> {
        &self.rules
    }

    /// Returns the pool of a class, or that of all volumes if there is no class or classes are not in effect.
    pub(crate) fn pool(&self, class: Option<VolumeClass>) -> &VolumePool {
        self.classes.iter().find(|pool| pool.class == class).unwrap_or(&self.all)
    }

    /// Returns the pools that new blobs use.
    pub(crate) fn pools(&self) -> &[VolumePool] {
        if self.classes.is_empty() { std::slice::from_ref(&self.all) } else { &self.classes }
    }

    /// Returns the number of missing copies that stands for a blob of this strength in the repair queue. All copies are
    /// missing only if the blob is lost.
    pub(crate) fn missing_copies(&self, strength: usize) -> usize {
        match strength {
            0 => self.replicas,
            _ => self.replicas.saturating_sub(strength).max(1).min(self.replicas - 1),
        }
    }

    /// Returns the roster of the snapshot.
    pub(crate) const fn roster(&self) -> &Arc<Roster> {
        &self.roster
    }

    /// Returns the volumes that vote on metadata commits.
    pub(crate) fn voters(&self) -> impl Iterator<Item = &Arc<VolumeSlot>> {
        self.roster.voters().filter_map(|member| self.slot(member.volume))
    }

    /// Returns the state of a volume. An unknown volume counts as removed.
    pub(crate) fn state(&self, volume: VolumeId) -> VolumeState {
        self.roster.member(volume).map_or(VolumeState::Removed, |member| member.state)
    }

    /// Returns all volumes in the order in which they were added.
    pub(crate) fn slots(&self) -> &[Arc<VolumeSlot>] {
        &self.slots
    }

    /// Returns a volume, or `None` if it does not belong to the deployment.
    pub(crate) fn slot(&self, volume: VolumeId) -> Option<&Arc<VolumeSlot>> {
        self.slots.iter().find(|slot| slot.id() == volume)
    }

    /// Returns the number of copies of each blob.
    pub(crate) const fn replicas(&self) -> usize {
        self.replicas
    }

    /// Returns the number of copies that a stored blob keeps, which has `holders` now. A parity changes the copies of new
    /// blobs, but a blob from before it keeps the usual number until it is recoded.
    pub(crate) fn stored_copies(&self, location: Option<&BlobLocation>, holders: usize) -> usize {
        if self.rules.parity == 0 {
            return self.replicas;
        }
        let usual = USUAL_COPIES.min(self.pool(location.and_then(|it| it.class)).slots.len());
        let (least, most) = (self.replicas.min(USUAL_COPIES), self.replicas.max(usual));
        holders.max(location.map_or(0, |it| it.volumes.len())).clamp(least, most)
    }

    /// Returns whether each pool has fewer unreadable volumes than a blob has copies, so that every complete blob can be read.
    pub(crate) fn has_read_quorum(&self) -> bool {
        let lost = |pool: &VolumePool| pool.members.iter().filter(|(slot, _)| !slot.may_read()).count();
        self.pools().iter().all(|pool| lost(pool) < self.replicas.max(1))
    }

    /// Returns whether new copies need a location, because nothing else tells them from the fewer copies of older blobs.
    pub(super) fn records_all_copies(&self) -> bool {
        self.rules.parity > 0 && self.replicas > USUAL_COPIES
    }

    /// Returns the number of copies that must be durable before a write is acknowledged.
    pub(crate) const fn quorum(&self) -> usize {
        self.replicas / 2 + 1
    }

    /// Returns the volumes on the ring in the order in which they take copies of a blob.
    pub(crate) fn order(&self, blob: BlobId) -> impl Iterator<Item = &Arc<VolumeSlot>> {
        self.ring.order(blob).filter_map(|id| self.slot(id))
    }

    /// Returns the volumes on which the files of a blob belong, in order, and then the volumes that can take their place.
    /// A blob with a location stays on the volumes of its pool that have it, or that are among `holders`.
    pub(crate) fn homes(
        &self,
        blob: BlobId,
        location: Option<&BlobLocation>,
        holders: &[VolumeId],
    ) -> Vec<&Arc<VolumeSlot>> {
        let Some(location) = location else { return self.order(blob).collect() };
        let (pool, mut homes) = (self.pool(location.class), Vec::<&Arc<VolumeSlot>>::new());
        for slot in location.volumes.iter().flatten().chain(holders).filter_map(|id| pool.slot(*id)) {
            if !homes.iter().any(|home| home.id() == slot.id()) {
                homes.push(slot);
            }
        }
        let copies = self.stored_copies(Some(location), holders.len());
        let lacking = location.code.map_or(copies, ErasureCode::width).saturating_sub(homes.len());
        let others = pool.slots.iter().filter(|slot| !homes.iter().any(|home| home.id() == slot.id()));
        let others = if lacking == 0 { others.collect() } else { by_free_space(blob, others, lacking) };
        homes.extend(others);
        homes
    }

    /// Returns the volumes that may have a copy, in the order in which a read tries them: first the volumes
    /// that answer, then the suspended ones, then the failed and absent ones. Each group begins with the
    /// volumes of the location, or with those on the ring.
    pub(super) fn candidates(
        &self,
        blob: BlobId,
        location: Option<&BlobLocation>,
    ) -> impl Iterator<Item = Candidate> + use<> {
        let likely: Vec<&Arc<VolumeSlot>> = match location {
            Some(location) => location.volumes.iter().filter_map(|volume| self.slot((*volume)?)).collect(),
            None => self.order(blob).collect(),
        };
        let homes = if location.is_some() { likely.len() } else { self.replicas };
        let others = self.slots.iter().filter(|slot| !likely.iter().any(|other| other.id() == slot.id()));
        let candidates = likely.iter().copied().chain(others).enumerate().map(|(number, slot)| {
            let candidate = Candidate { slot: Arc::clone(slot), is_home: number < homes };
            let group = match slot.may_read() {
                true => u8::from(slot.lag().is_suspended()),
                false => 2,
            };
            (group, candidate)
        });
        let mut candidates: Vec<_> = candidates.collect();
        candidates.sort_by_key(|(group, _)| *group);
        candidates.into_iter().map(|(_, candidate)| candidate)
    }
}
