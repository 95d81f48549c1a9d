//! The sequencer's view of the replicas: which ones take writes, which one leads, and what the others do.
//!
//! Only a replica that follows the leader counts for a majority. It must prove that it has every commit
//! before: it catches up from the leader's log, gets the exact commit to join at, and finds all later commits
//! in its queue.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use std::time::Duration;

use crossbeam_channel::Sender;

use super::Error;
use super::ReplicaPlace;
use super::event::ReplicaCommand;
use super::event::ReplicaEvent;
use super::event::ReplicaRecovery;
use super::event::ReplicatedBatch;
use super::records::Commit;
use super::replica::Activity;
use super::replica::Replica;
use super::replica::ReplicaWorker;
use super::sequencer::CurrentLeader;
use super::sequencer::Sequencer;
use super::vote;
use super::vote::ReplicaPosition;
use crate::sys::timer;

/// Maximum size of the queued writes for one replica. If more are queued, catching up from the log is faster.
const QUEUED_BYTES_MAX: usize = 64 << 20;

/// Minimum time between two changes of the leader that readers request.
const LEAD_MIN: Duration = Duration::from_secs(5);

/// Time to wait for the threads of one replica at the end. A dead disk may block them forever.
const CLOSE_MAX: Duration = Duration::from_secs(5);

/// State of a replica, as the sequencer knows it.
#[derive(Debug)]
pub(super) enum Phase {
    /// The replica has not reported its position yet.
    Opening,
    /// The replica reported its position.
    Opened(ReplicaPosition),
    /// The replica cannot be opened.
    Unopened(Error),
    CatchingUp,
    /// The replica must join at this commit, and gets all later ones.
    Joining(Commit),
    Following,
    Rebuilding,
    /// The replica is repairing itself, and reports when it has finished.
    Failed,
}

pub(super) struct ReplicaMember {
    pub(super) replica: Arc<Replica>,
    pub(super) voter: bool,
    pub(super) phase: Phase,
    /// The last commit that the replica reported as durable.
    pub(super) applied: Commit,
    /// Damage that was found in the replica since it was last built.
    pub(super) damage: Option<Error>,
    queue: Option<Sender<ReplicaCommand>>,
    thread: Option<JoinHandle<()>>,
}

impl ReplicaMember {
    pub(super) fn slot(&self) -> u64 {
        self.replica.slot
    }

    pub(super) fn takes_writes(&self) -> bool {
        matches!(self.phase, Phase::Joining(_) | Phase::Following)
    }

    /// Returns whether the replica is on its way to follow the leader, and needs neither a repair nor a rebuild for that.
    pub(super) fn is_about_to_follow(&self) -> bool {
        matches!(self.phase, Phase::Opening | Phase::Opened(_) | Phase::CatchingUp | Phase::Joining(_))
    }

    /// Returns whether the replica has every commit up to this one.
    pub(super) fn has(&self, commit: Commit) -> bool {
        self.takes_writes() && self.applied == commit
    }

    /// Sends a command. If the thread has stopped, the replica is as silent as one on a dead disk.
    pub(super) fn send(&self, command: ReplicaCommand) {
        if let Some(queue) = &self.queue {
            let _ = queue.send(command);
        }
    }

    /// Queues a write. Returns `false` if too many bytes are queued.
    pub(super) fn send_write(&self, written: &Arc<ReplicatedBatch>) -> bool {
        let bytes = written.batch.len();
        let waiting = self.replica.queued_bytes.fetch_add(bytes, Ordering::Relaxed);
        if waiting > 0 && waiting + bytes > QUEUED_BYTES_MAX {
            self.replica.queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
            return false;
        }
        self.send(ReplicaCommand::Write(Arc::clone(written)));
        true
    }

    /// Excludes the replica from writes until it has caught up.
    pub(super) fn exclude(&mut self, error: &Error) {
        tracing::warn!(
            replica = %self.replica.place.path.display(), %error,
            "a metadata replica is excluded from commits"
        );
        self.phase = Phase::Failed;
        self.replica.set_activity(Activity::Failed(error.to_string()));
    }
}

impl Sequencer {
    pub(super) fn add_member(&mut self, place: ReplicaPlace, voter: bool) -> Result<(), Error> {
        let replica = Arc::new(Replica::new(self.next_slot, place, voter));
        self.next_slot += 1;
        let (queue, work) = crossbeam_channel::unbounded();
        let (set, setup) = (Arc::clone(&self.set), Arc::clone(&self.setup));
        let thread = ReplicaWorker::start(Arc::clone(&replica), set, setup, work)?;
        self.set.add(Arc::clone(&replica));
        // If the leader was the only replica, the sequencer wrote to it directly. From now on, its writes go
        // through its queue.
        if let Some(leader) = self.leading.as_ref().and_then(|leading| self.member(leading.slot)) {
            leader.send(ReplicaCommand::Join(self.last));
        }
        self.members.push(ReplicaMember {
            replica,
            voter,
            phase: Phase::Opening,
            applied: Commit::default(),
            damage: None,
            queue: Some(queue),
            thread: Some(thread),
        });
        Ok(())
    }

    pub(super) fn handle_event(&mut self, event: ReplicaEvent) {
        match event {
            ReplicaEvent::Opened(slot, position) => {
                self.epoch = self.epoch.max(position.epoch).max(position.promise);
                self.set_phase(slot, Phase::Opened(position));
                self.assign_work();
            }
            ReplicaEvent::Unopened(slot, error) => {
                tracing::warn!(%error, "a metadata replica cannot be opened");
                self.set_phase(slot, Phase::Unopened(error));
                self.assign_work();
            }
            ReplicaEvent::Promised(slot, epoch) => self.promised(slot, epoch),
            ReplicaEvent::Applied(slot, commit) => self.applied(slot, commit),
            ReplicaEvent::Near(slot) => self.join(slot),
            ReplicaEvent::CaughtUp(slot) => self.caught_up(slot),
            ReplicaEvent::Failed(slot, error, remedy) => self.failed(slot, error, remedy),
            ReplicaEvent::Silent(slot) => {
                let leads =
                    |leading: &CurrentLeader| leading.slot == slot && timer::since(leading.since) >= LEAD_MIN;
                if self.leading.as_ref().is_some_and(leads) {
                    self.transfer_leadership(self.last);
                }
            }
            ReplicaEvent::Damaged(slot, error) => self.damaged(slot, error),
            ReplicaEvent::Attach(place, voter) => self.attach(place, voter),
            ReplicaEvent::Promote(name) => self.promote(&name),
            ReplicaEvent::Detach(name, answer) => {
                let _ = answer.send(self.detach(&name));
            }
        }
    }

    fn set_phase(&mut self, slot: u64, phase: Phase) {
        if let Some(member) = self.member_mut(slot) {
            member.phase = phase;
        }
    }

    /// Elects a leader if there is none, and gives work to the replicas that wait for it.
    pub(super) fn assign_work(&mut self) {
        self.try_elect();
        let Some(leading) = &self.leading else { return self.read_until_elected() };
        let leader = leading.slot;
        let layout = self.layout.clone();
        for member in self.members.iter_mut().filter(|member| member.slot() != leader) {
            let place = || member.replica.place.path.display().to_string();
            let reason = match &member.phase {
                Phase::Opened(position) if member.damage.is_none() && position.layout == layout => {
                    // An empty replica must be rebuilt, unless all are empty.
                    (position.is_new() && self.last.number > 0).then(|| Error::behind(place(), "it is empty"))
                }
                Phase::Opened(_) => {
                    let differs = || Error::behind(place(), "its column families have other numbers");
                    Some(member.damage.clone().unwrap_or_else(differs))
                }
                Phase::Unopened(error) if error.fault() == super::error::ReplicaFault::Damage => {
                    Some(error.clone())
                }
                _ => continue,
            };
            match reason {
                Some(reason) => {
                    member.phase = Phase::Rebuilding;
                    member.damage = None;
                    member.send(ReplicaCommand::Rebuild(reason));
                }
                None => {
                    member.phase = Phase::CatchingUp;
                    member.send(ReplicaCommand::CatchUp);
                }
            }
        }
        self.try_establish();
    }

    /// Lets a replica join that has almost caught up. From the next commit on, it gets the same writes as the
    /// others.
    fn join(&mut self, slot: u64) {
        let (leads, last) = (self.leading.is_some(), self.last);
        let Some(member) = self.member_mut(slot) else { return };
        match member.phase {
            Phase::CatchingUp if leads => {
                member.phase = Phase::Joining(last);
                member.send(ReplicaCommand::Join(last));
            }
            Phase::CatchingUp => {
                member.phase = Phase::Opening;
                member.send(ReplicaCommand::Report);
            }
            _ => {}
        }
    }

    fn caught_up(&mut self, slot: u64) {
        let Some(member) = self.member_mut(slot) else { return };
        if let Phase::Joining(commit) = member.phase {
            member.phase = Phase::Following;
            if member.applied.number < commit.number {
                member.applied = commit;
            }
            tracing::info!(
                replica = %member.replica.place.path.display(),
                "a metadata replica follows the leader"
            );
        }
        self.rebuild_damaged();
        self.try_establish();
    }

    fn failed(&mut self, slot: u64, error: Error, remedy: ReplicaRecovery) {
        let Some(member) = self.member_mut(slot) else { return };
        member.exclude(&error);
        if error.is_new_damage() {
            member.damage = Some(error.clone());
        }
        if let Some((_, promised)) = &mut self.promising {
            promised.retain(|other| *other != slot);
        }
        let led = self.leading.as_ref().is_some_and(|leading| leading.slot == slot);
        if led && !self.transfer_leadership(self.last) {
            self.start_election(error.clone());
        }
        let leads = self.leading.is_some();
        let Some(member) = self.member_mut(slot) else { return };
        match remedy {
            ReplicaRecovery::Rebuild if leads => {
                member.phase = Phase::Rebuilding;
                member.damage = None;
                member.send(ReplicaCommand::Rebuild(error));
            }
            // There is no leader to rebuild it from, and its data may still be good enough.
            ReplicaRecovery::Rebuild | ReplicaRecovery::Reopen => member.send(ReplicaCommand::Reopen),
        }
    }

    /// Handles damage that a reader or the scrub found.
    fn damaged(&mut self, slot: u64, error: Error) {
        let Some(member) = self.member_mut(slot) else { return };
        if matches!(member.phase, Phase::Rebuilding | Phase::Failed | Phase::Unopened(_)) {
            return;
        }
        tracing::error!(%error, "a metadata replica is damaged");
        member.damage = Some(error);
        self.rebuild_damaged();
    }

    /// Rebuilds the damaged replicas that are not needed for a majority. The others still take writes, which
    /// are as durable there as elsewhere. (With two voters both are needed, so commits wait for the rebuild.)
    fn rebuild_damaged(&mut self) {
        let is_damaged = |member: &&ReplicaMember| member.damage.is_some() && member.takes_writes();
        let damaged: Vec<u64> = self.members.iter().filter(is_damaged).map(ReplicaMember::slot).collect();
        for slot in damaged {
            let led = self.leading.as_ref().is_some_and(|leading| leading.slot == slot);
            if self.leading.is_none() || led && !self.transfer_leadership(self.last) {
                continue;
            }
            let others =
                |member: &&ReplicaMember| member.voter && member.slot() != slot && member.takes_writes();
            let others = self.members.iter().filter(others).count();
            let spared = self.voters < 3 || others >= vote::majority(self.voters);
            let Some(member) = self.member_mut(slot) else { continue };
            if member.voter && !spared {
                continue;
            }
            if let Some(error) = member.damage.take() {
                member.exclude(&error);
                member.phase = Phase::Rebuilding;
                member.send(ReplicaCommand::Rebuild(error));
            }
        }
    }

    /// Makes another voter the leader, which must have every commit up to `commit`. Returns `false` if there
    /// is none.
    pub(super) fn transfer_leadership(&mut self, commit: Commit) -> bool {
        let from = self.leading.as_ref().map(|leading| leading.slot);
        let fit = |member: &&ReplicaMember| {
            member.voter && Some(member.slot()) != from && member.damage.is_none() && member.has(commit)
        };
        let Some(member) = self.members.iter().find(fit) else { return false };
        let Some(database) = member.replica.database() else { return false };
        tracing::warn!(replica = %database.path.display(), "another metadata replica became the leader");
        self.set.lead(Some(Arc::clone(&database)));
        self.leading = Some(CurrentLeader { slot: member.slot(), database, since: timer::now() });
        true
    }

    fn attach(&mut self, place: ReplicaPlace, voter: bool) {
        let known = self.members.iter().filter(|member| member.voter).count() + usize::from(voter);
        self.voters = self.voters.max(known);
        if let Err(error) = self.add_member(place, voter) {
            tracing::error!(%error, "a metadata replica cannot be added");
        }
    }

    fn promote(&mut self, name: &str) {
        let Some(member) = self.members.iter_mut().find(|member| member.replica.place.name == name) else {
            return;
        };
        if !member.voter {
            member.voter = true;
            member.replica.voter.store(true, Ordering::Relaxed);
            self.voters += 1;
        }
    }

    fn detach(&mut self, name: &str) -> Result<Option<JoinHandle<()>>, Error> {
        let known = self.members.iter().filter(|member| member.voter).count();
        let Some(which) = self.members.iter().position(|member| member.replica.place.name == name) else {
            let fewer = self.voters.saturating_sub(1).max(known).max(1);
            self.reduce_voters(fewer)?;
            return Ok(None);
        };
        let slot = self.members[which].slot();
        let led = self.leading.as_ref().is_some_and(|leading| leading.slot == slot);
        if led && !self.transfer_leadership(self.last) {
            return Err(Error::stopped("the only metadata replica that can lead cannot be removed"));
        }
        if self.members[which].voter {
            self.members[which].voter = false;
            if let Err(error) = self.reduce_voters(self.voters.saturating_sub(1).max(1)) {
                self.members[which].voter = true;
                return Err(error);
            }
        }
        let mut member = self.members.remove(which);
        self.set.remove(slot);
        member.replica.leaves.store(true, Ordering::Release);
        member.queue = None;
        Ok(member.thread.take())
    }

    /// Reduces the number of voters. Before it goes from three to two, both remaining voters must have every
    /// commit, because either may be the only one at the next start.
    fn reduce_voters(&mut self, voters: usize) -> Result<(), Error> {
        let before = std::mem::replace(&mut self.voters, voters);
        if (before, voters) != (3, 2) {
            return Ok(());
        }
        let all_have_it = match self.established {
            true => self.wait_for_majority(self.last),
            false => Err(self.reason.clone()),
        };
        if all_have_it.is_err() {
            self.voters = before;
        }
        all_have_it
    }

    pub(super) fn close(&mut self) {
        self.set.close();
        self.leading = None;
        self.set.lead(None);
        for member in &mut self.members {
            member.queue = None;
        }
        for member in &mut self.members {
            if let Some(thread) = member.thread.take() {
                join_within(thread, CLOSE_MAX);
            }
        }
    }
}

/// Waits for a thread for a limited time. Returns `false` if it is still running.
pub(super) fn join_within(thread: JoinHandle<()>, span: Duration) -> bool {
    let begun = timer::now();
    while !thread.is_finished() {
        if timer::since(begun) > span {
            return false;
        }
        timer::block_for(Duration::from_millis(1));
    }
    let _ = thread.join();
    true
}
