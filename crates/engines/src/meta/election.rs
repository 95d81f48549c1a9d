//! Elects a leader from what is durable, and starts an epoch. This happens at a start, and after a write
//! without a majority.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::Error;
use super::event::ReplicaCommand;
use super::records::Epoch;
use super::replica_members::Phase;
use super::replica_members::ReplicaMember;
use super::sequencer::CurrentLeader;
use super::sequencer::Sequencer;
use super::vote;
use super::vote::Candidate;
use super::vote::Election;
use super::vote::ElectionState;
use super::vote::VoterAnswer;
use super::write_group::WriteGroup;
use crate::meta::keys::SystemRow;
use crate::sys::timer;

/// Minimum time between two elections.
const ELECTION_PAUSE: Duration = Duration::from_secs(1);

/// Time that a start waits for a majority after reads already work.
const MAJORITY_MAX: Duration = Duration::from_secs(5);

impl Sequencer {
    /// Starts an election: asks all replicas for their position.
    pub(super) fn start_election(&mut self, reason: Error) {
        if self.set.leader().is_some_and(|leader| leader.is_read_only())
            && let Some(opening) = self.opening.take()
        {
            // Nothing can be written, but the leader still answers reads.
            let _ = opening.send(Ok(()));
        }
        self.leading = None;
        self.established = false;
        self.promising = None;
        self.set.set_stopped(true);
        self.elect_at = timer::now() + ELECTION_PAUSE.saturating_sub(timer::since(self.election_began));
        self.election_began = timer::now();
        self.reason = reason;
        for member in self.members.iter_mut().filter(|member| member.takes_writes()) {
            member.replica.has_followed.store(matches!(member.phase, Phase::Following), Ordering::Release);
            member.phase = Phase::Opening;
            member.send(ReplicaCommand::Report);
        }
    }

    /// Elects a leader if the present replicas can determine which commits were acknowledged.
    pub(super) fn try_elect(&mut self) {
        if self.leading.is_some() || timer::now() < self.elect_at {
            return;
        }
        match self.election().state() {
            ElectionState::Wait => {}
            ElectionState::NoQuorum { valid, needed } => {
                let error = self.no_quorum(valid, needed);
                if let Some(opening) = self.opening.take() {
                    let _ = opening.send(Err(error.clone()));
                }
                if self.reason.is_quorum() {
                    self.reason = error;
                }
            }
            ElectionState::Elect(slot) => self.lead(slot),
        }
    }

    /// Lets a replica answer reads in place of a leader that has closed, if it has exactly the acknowledged commits. No election
    /// can end while most disks are unwritable.
    pub(super) fn read_until_elected(&self) {
        if self.opening.is_some() || self.set.leader().is_some() {
            return;
        }
        let is_current = |member: &&ReplicaMember| {
            matches!(&member.phase, Phase::Opened(position) if position.commit == self.last)
                && member.voter
                && member.damage.is_none()
        };
        if let Some(database) =
            self.members.iter().filter(is_current).find_map(|member| member.replica.database())
        {
            self.set.replace_leader(database);
        }
    }

    /// Collects the answers of the voters.
    fn election(&self) -> Election<'_> {
        let voters = self.members.iter().filter(|member| member.voter);
        let candidates = voters.map(|member| Candidate {
            slot: member.slot(),
            answer: match &member.phase {
                Phase::Opening => VoterAnswer::Pending { is_ahead: member.applied.number > self.last.number },
                Phase::Opened(position) => VoterAnswer::Position(position),
                _ => VoterAnswer::Unavailable,
            },
            is_damaged: member.damage.is_some(),
        });
        Election {
            voters: self.voters,
            candidates: candidates.collect(),
            elapsed: timer::since(self.election_began),
            is_start: self.opening.is_some(),
        }
    }

    fn no_quorum(&self, valid: usize, needed: usize) -> Error {
        if let ([member], 1) = (&self.members[..], self.voters)
            && let Phase::Unopened(error) = &member.phase
        {
            return error.clone();
        }
        let mut missing: Vec<String> = Vec::new();
        for member in self.members.iter().filter(|member| member.voter) {
            let path = member.replica.place.path.display();
            match &member.phase {
                Phase::Opened(position) if position.is_new() => missing.push(format!("{path} is empty")),
                Phase::Opened(_) => {}
                Phase::Unopened(error) => missing.push(error.to_string()),
                _ => missing.push(format!("{path} does not answer")),
            }
        }
        let known = self.members.iter().filter(|member| member.voter).count();
        match self.voters - known {
            0 => {}
            1 => missing.push("the volume of another one is missing".to_owned()),
            absent => missing.push(format!("the volumes of {absent} others are missing")),
        }
        let all = self.voters;
        let why = missing.join("; ");
        Error::quorum(format!("{valid} of {all} metadata replicas are valid, a start needs {needed}: {why}"))
    }

    /// Makes a replica with a known position the leader, which answers reads and which the others follow.
    fn lead(&mut self, slot: u64) {
        let settled = self.election().settled_commit();
        let Some(member) = self.members.iter_mut().find(|member| member.slot() == slot) else { return };
        let Phase::Opened(position) = &member.phase else { return };
        let position = position.clone();
        let Some(database) = member.replica.database() else { return };
        member.phase = Phase::Following;
        member.applied = position.commit;
        member.send(ReplicaCommand::Join(position.commit));
        tracing::info!(
            replica = %database.path.display(), commit = position.commit.number,
            "metadata leader"
        );
        self.last = position.commit;
        self.layout = position.layout;
        self.usage.clear();
        for member in &self.members {
            member.replica.has_followed.store(false, Ordering::Release);
        }
        self.set.publish(self.last.number);
        self.set.replace_leader(Arc::clone(&database));
        self.set.settle(settled);
        // Caches may contain rows of a group that the new leader does not have.
        self.set.anything_changed();
        self.set.elections.fetch_add(1, Ordering::AcqRel);
        self.leading = Some(CurrentLeader { slot, database, since: timer::now() });
        let majority = self.members.iter().filter(|member| member.voter && member.takes_writes()).count();
        self.reason = self.below_majority(majority);
    }

    /// Starts an epoch if a majority follows the leader.
    pub(super) fn try_establish(&mut self) {
        if self.established || self.leading.is_none() {
            return;
        }
        let following: Vec<u64> = self.voters_following().map(ReplicaMember::slot).collect();
        self.reason = self.below_majority(following.len());
        if following.len() < vote::majority(self.voters) {
            return;
        }
        if self.voters == 1 {
            return self.commit_epoch(self.epoch + 1);
        }
        let epoch = self.promising.as_ref().map_or(self.epoch + 1, |(epoch, _)| *epoch);
        let (_, promised) = self.promising.get_or_insert_with(|| (epoch, Vec::new()));
        let asked: Vec<u64> = following.into_iter().filter(|slot| !promised.contains(slot)).collect();
        for slot in asked {
            if let Some(member) = self.member(slot) {
                member.send(ReplicaCommand::Promise(epoch));
            }
        }
    }

    pub(super) fn promised(&mut self, slot: u64, epoch: u64) {
        let Some((asked, promised)) = &mut self.promising else { return };
        if *asked != epoch {
            return;
        }
        if !promised.contains(&slot) {
            promised.push(slot);
        }
        let promised = promised.clone();
        let following = self.voters_following().filter(|member| promised.contains(&member.slot())).count();
        if following >= vote::majority(self.voters) {
            self.commit_epoch(epoch);
        }
    }

    fn voters_following(&self) -> impl Iterator<Item = &ReplicaMember> {
        self.members.iter().filter(|member| member.voter && matches!(member.phase, Phase::Following))
    }

    fn commit_epoch(&mut self, epoch: u64) {
        self.promising = None;
        self.epoch = epoch;
        let mut group = WriteGroup::behind(self.last.number + 1);
        let row = self.put(&mut group, &SystemRow::Epoch.row(), &Epoch { number: epoch });
        if let Err(error) = row.and_then(|()| self.write(group)) {
            tracing::error!(%error, "the metadata epoch could not be committed");
            return self.start_election(error);
        }
        self.established = true;
        self.set.set_stopped(false);
        tracing::info!(epoch, commit = self.last.number, "metadata accepts commits");
    }

    /// Handles deadlines: an election without silent replicas, and a start without a majority.
    pub(super) fn check_deadlines(&mut self) {
        if self.leading.is_none() {
            self.assign_work();
        }
        let Some(opening) = &self.opening else { return };
        let Some(leading) = &self.leading else { return };
        let may_follow =
            |member: &&ReplicaMember| member.voter && !matches!(member.phase, Phase::Unopened(_));
        let possible = self.members.iter().filter(may_follow).count();
        if self.established
            || possible < vote::majority(self.voters)
            || timer::since(leading.since) >= MAJORITY_MAX
        {
            let _ = opening.send(Ok(()));
            self.opening = None;
        }
    }
}
