//! Moves the metadata replicas: up to five volumes have one each, and vote on commits.
//!
//! The number of voters changes in steps of one. There are two lists of voters: the replicas that must
//! acknowledge a commit, and the voters in the roster, which determine how many volumes a start needs. At
//! every moment, the volumes that acknowledged a commit and the volumes that are enough for a start must have
//! one in common.
//!
//! Half of an even number of voters is enough for a start. So while a roster names an even number, commits must need a
//! majority of exactly these voters. On the way to an even number, the commits change first and then the roster. On the
//! way to an odd number, the roster changes first.

use std::sync::Arc;
use std::time::Duration;

use super::METADATA;
use super::Membership;
use super::MembershipError;
use super::VolumeState;
use crate::base::VolumeClass;
use crate::base::VolumeId;
use crate::base::VolumeRole;
use crate::local::VolumeMap;
use crate::local::VolumeSlot;
use crate::meta::ReplicaPlace;
use crate::meta::ReplicaStatus;
use crate::meta::Role;
use crate::sys::timer;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::VOTERS_MAX;
use crate::volume::voters_for;

/// Time for which the other volumes come first after a new replica has failed on one.
const FAILURE_REMEMBERED: Duration = Duration::from_secs(600);

impl Membership {
    /// Takes one step towards a metadata replica on each of up to five volumes. Returns whether another step
    /// is due soon.
    pub(crate) fn adjust_metadata_replicas(&self) -> Result<bool, MembershipError> {
        let mut last_revision = self.last_revision.lock();
        let members = self.parts.members();
        let replicas = self.meta.replicas();
        let out = self.presence.lock().out();
        let is_eligible = |member: &&RosterMember| {
            member.state == VolumeState::Active
                && !out.contains(&member.volume)
                && member.role() != VolumeRole::Data
        };
        let wanted = voters_for(members.roster().belonging().filter(is_eligible).count());
        let remaining = members.roster().voters().filter(is_eligible).count();
        if remaining < wanted {
            return self.add_voter(&mut last_revision, &members, &replicas);
        }
        // A volume that is drained or out still votes. Volumes for metadata take the place of other voters.
        let is_common = |member: &&RosterMember| member.role() == VolumeRole::Both;
        let replaceable = members.roster().voters().filter(is_common).last();
        let leaving = members.roster().voters().find(|member| !is_eligible(member));
        if let Some(leaving) = leaving.or(replaceable.filter(|_| remaining > VOTERS_MAX)) {
            return self.remove_voter(&mut last_revision, &members, leaving.volume);
        }
        let next = self.next_voter(&members, &replicas).map(|volume| members.roster().label(volume).role);
        if next == Some(VolumeRole::Metadata) && replaceable.is_some() {
            return self.add_voter(&mut last_revision, &members, &replicas);
        }
        self.detach_learners(&members, &replicas)
    }

    /// Takes one step towards one more voter.
    fn add_voter(
        &self,
        last_revision: &mut u64,
        members: &VolumeMap,
        replicas: &[ReplicaStatus],
    ) -> Result<bool, MembershipError> {
        let candidate = self.next_voter(members, replicas);
        // The learner of a volume that is absent or has failed would go on trying to write there.
        let is_wanted = |name: &str| {
            members
                .roster()
                .voters()
                .map(|it| it.volume)
                .chain(candidate)
                .any(|volume| volume.to_string() == name)
        };
        for unwanted in replicas.iter().filter(|replica| !replica.voter && !is_wanted(&replica.name)) {
            self.meta.detach(&unwanted.name)?;
        }
        let Some(candidate) = candidate else { return Ok(false) };
        let name = candidate.to_string();
        let Some(replica) = replicas.iter().find(|replica| replica.name == name) else {
            let Some(slot) = members.slot(candidate) else { return Ok(false) };
            tracing::info!(volume = %candidate, "a replica of the metadata is made");
            self.meta.attach(replica_place(slot), false)?;
            return Ok(true);
        };
        match replica.role {
            Role::Follower | Role::Leader => {}
            // The next step tries another volume.
            Role::Failed { .. } | Role::Absent => {
                self.presence.lock().get_mut(candidate).replica_failed = Some(timer::now());
                self.meta.detach(&name)?;
                return Ok(false);
            }
            Role::Lagging { .. } | Role::Rebuilding { .. } => return Ok(true),
        }
        members.slot(candidate).map(|slot| self.give_private_files(slot)).transpose()?;
        let is_roster_first = members.roster().voters().count().is_multiple_of(2);
        if !replica.voter && !is_roster_first {
            self.meta.promote(&name)?;
        }
        let mut roster = Roster::clone(members.roster());
        if let Some(member) = roster.member_mut(candidate) {
            member.metadata = true;
        }
        self.commit(last_revision, members.slots().to_vec(), roster)?;
        if !replica.voter && is_roster_first {
            self.meta.promote(&name)?;
        }
        tracing::info!(volume = %candidate, "the volume votes on commits of metadata");
        Ok(true)
    }

    /// Returns the volume that should vote next: one without a recent failure, one for metadata, one that already has a replica, an SSD, or the one
    /// with the most free space.
    fn next_voter(&self, members: &VolumeMap, replicas: &[ReplicaStatus]) -> Option<VolumeId> {
        let is_suitable = |member: &&RosterMember| {
            let slot = members.slot(member.volume);
            let is_usable = slot.is_some_and(|slot| slot.volume().is_some() && slot.health().is_usable());
            let may_vote = member.role() != VolumeRole::Data;
            is_usable && may_vote && !member.metadata && member.state == VolumeState::Active
        };
        let rank = |member: &&RosterMember| {
            let name = member.volume.to_string();
            let space = members.slot(member.volume).and_then(|slot| slot.free_space().last());
            let label = member.label.unwrap_or_default();
            let has_replica = replicas.iter().any(|replica| replica.name == name);
            let (is_for_metadata, is_ssd) =
                (label.role == VolumeRole::Metadata, label.class == Some(VolumeClass::Ssd));
            let failed = self.presence.lock().get(member.volume).replica_failed;
            let failure_age = failed.map_or(FAILURE_REMEMBERED, timer::since).min(FAILURE_REMEMBERED);
            (failure_age, is_for_metadata, has_replica, is_ssd, space.map(|space| space.available_bytes))
        };
        members.roster().belonging().filter(is_suitable).max_by_key(rank).map(|member| member.volume)
    }

    /// Removes a voter if the other voters have every commit.
    pub(super) fn remove_voter(
        &self,
        last_revision: &mut u64,
        members: &VolumeMap,
        volume: VolumeId,
    ) -> Result<bool, MembershipError> {
        if self.check_metadata_elsewhere(members, volume).is_err() {
            return Ok(false);
        }
        let mut roster = Roster::clone(members.roster());
        if let Some(member) = roster.member_mut(volume) {
            member.metadata = false;
        }
        self.commit_without_voter(last_revision, members.slots().to_vec(), roster, volume)?;
        tracing::info!(%volume, "the volume has no vote on metadata any more");
        Ok(true)
    }

    /// Commits a roster in which `volume` does not vote any more, and detaches its replica.
    pub(super) fn commit_without_voter(
        &self,
        last_revision: &mut u64,
        slots: Vec<Arc<VolumeSlot>>,
        roster: Roster,
        volume: VolumeId,
    ) -> Result<(), MembershipError> {
        let name = volume.to_string();
        let is_roster_last = roster.voters().count().is_multiple_of(2);
        if is_roster_last {
            self.meta.detach(&name)?;
        }
        self.commit(last_revision, slots, roster)?;
        if !is_roster_last {
            self.meta.detach(&name)?;
        }
        Ok(())
    }

    /// Detaches the replica of a volume that the roster does not name as a voter yet, if it has one. An open database would
    /// keep a new volume at the same path from opening its own.
    pub(super) fn detach_learner(&self, volume: VolumeId) -> Result<(), MembershipError> {
        let name = volume.to_string();
        if self.meta.replicas().iter().any(|replica| replica.name == name) {
            self.meta.detach(&name)?;
        }
        Ok(())
    }

    /// Detaches the replicas that do not vote and will not. They come from interrupted attempts.
    fn detach_learners(
        &self,
        members: &VolumeMap,
        replicas: &[ReplicaStatus],
    ) -> Result<bool, MembershipError> {
        let votes = |name: &str| members.roster().voters().any(|member| member.volume.to_string() == name);
        for replica in replicas.iter().filter(|replica| !votes(&replica.name)) {
            self.meta.detach(&replica.name)?;
        }
        Ok(false)
    }
}

/// Returns the name and the path of a volume's metadata replica.
pub(super) fn replica_place(slot: &VolumeSlot) -> ReplicaPlace {
    ReplicaPlace::new(slot.id().to_string(), slot.path().join(METADATA))
}
