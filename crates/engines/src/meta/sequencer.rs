//! Group commit: one thread takes the queued transactions, checks and numbers them in order, and merges them
//! into one synced write per replica. It reports the results when the leader and a majority of the voters
//! have the write.
//!
//! A single transaction waits for one sync; a hundred that arrive together share it. Expectations are checked
//! against the leader and the rows of earlier transactions in the group, so the result is the same as with
//! separate writes. Each replica gets the same bytes in the same order. If there is only one replica, this
//! thread writes to it directly.
//!
//! If a group does not reach a majority, its outcome is unknown. Before the next commit, a new leader is
//! elected from what is durable, under a new epoch (see `vote`).

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::mpsc;
use std::time::Duration;
use std::time::Instant;

use crossbeam_channel::Receiver;
use crossbeam_channel::RecvTimeoutError;
use rocksdb::WriteBatch;
use rocksdb::WriteOptions;

use super::CommitError;
use super::Error;
use super::committer::CommitCallback;
use super::committer::PendingCommit;
use super::committer::Start;
use super::db::Database;
use super::db::Setup;
use super::error::ReplicaFault;
use super::event::ReplicaCommand;
use super::event::ReplicaEvent;
use super::event::ReplicaRecovery;
use super::event::ReplicatedBatch;
use super::gathering::Gathering;
use super::keys;
use super::records::Commit;
use super::records::Usage;
use super::replica::hit;
use super::replica_members::ReplicaMember;
use super::replica_set::ReplicaSet;
use super::vote;
use super::write_group::WriteGroup;
use crate::base::BucketId;
use crate::meta::keys::SystemRow;
use crate::sys::failpoint::failpoint;
use crate::sys::metrics::Metrics;
use crate::sys::timer;

/// Maximum number of transactions and bytes in one write. A disk writes four mebibytes in a few milliseconds,
/// about the time of a sync.
const GROUP_MAX: usize = 1024;
const GROUP_BYTES_MAX: usize = 4 << 20;

/// Maximum number of buckets whose counters the sequencer keeps in memory, which is about 4 MiB.
const CACHED_COUNTERS_MAX: usize = 50_000;

/// Time between two checks of deadlines while nothing else happens.
const TICK: Duration = Duration::from_millis(250);

/// Time that a leader has for a commit after which another voter may take over, if a majority already has the
/// commit.
pub(super) const LEADER_SILENT_MAX: Duration = Duration::from_secs(1);

/// Time limit for a majority. It is shorter than the timeout of clients, so a client gets an error for its
/// write. It is longer than a healthy disk ever needs.
const MAJORITY_MAX: Duration = Duration::from_secs(10);

/// Time that a stop waits for replicas that are opening or catching up.
const JOIN_MAX: Duration = Duration::from_secs(5);

/// Progress of a commit in the replicas.
enum CommitProgress {
    /// The leader and a majority of the voters have the commit.
    Done,
    /// A majority has the commit, but the leader has failed or is too slow. Another voter must lead.
    LeaderBehind,
    /// Only this many voters take writes, which is less than a majority.
    TooFew(usize),
    /// Only this many voters have the commit after the longest time allowed.
    TimedOut(usize),
    /// Replicas are still writing. The progress must be checked again after this time, or after the next
    /// event.
    Wait(Duration),
}

/// The leader. Reads are answered and expectations are checked with its data.
pub(super) struct CurrentLeader {
    pub(super) slot: u64,
    pub(super) database: Arc<Database>,
    pub(super) since: Instant,
}

pub(super) struct Sequencer {
    pub(super) set: Arc<ReplicaSet>,
    pub(super) setup: Arc<Setup>,
    pub(super) members: Vec<ReplicaMember>,
    /// Number of voters, absent ones included.
    pub(super) voters: usize,
    pub(super) next_slot: u64,
    events: Receiver<ReplicaEvent>,
    metrics: Arc<Metrics>,
    write: WriteOptions,
    pub(super) leading: Option<CurrentLeader>,
    /// `true` if a majority has committed the epoch, so that commits can be acknowledged.
    pub(super) established: bool,
    /// Highest known epoch.
    pub(super) epoch: u64,
    /// The epoch that the voters must promise, and the slots of those that did.
    pub(super) promising: Option<(u64, Vec<u64>)>,
    /// Time when the current election started to collect positions.
    pub(super) election_began: Instant,
    /// Earliest time of the next election. The pause limits how fast repeated failures follow each other.
    pub(super) elect_at: Instant,
    /// Reason why commits are refused.
    pub(super) reason: Error,
    /// Channel to the caller that waits for the metadata to open.
    pub(super) opening: Option<mpsc::Sender<Result<(), Error>>>,
    gathering: Gathering,
    /// Events to handle after the current group.
    deferred: Vec<ReplicaEvent>,
    pub(super) last: Commit,
    /// Numbers that the leader's batches use for column families.
    pub(super) layout: Vec<u8>,
    /// Counters as of the last commit, for some of the buckets that were read since the leader was elected.
    pub(super) usage: HashMap<BucketId, Usage>,
}

impl Sequencer {
    pub(super) fn new(start: Start<'_>, opening: mpsc::Sender<Result<(), Error>>) -> Result<Self, Error> {
        let Start { places, voters, setup, metrics, set, events } = start;
        let write = setup.write_options();
        let mut sequencer = Self {
            set,
            setup: Arc::new(setup),
            members: Vec::new(),
            voters: voters.max(places.len()),
            next_slot: 0,
            events,
            metrics,
            write,
            leading: None,
            established: false,
            epoch: 0,
            promising: None,
            election_began: timer::now(),
            elect_at: timer::now(),
            reason: Error::opening(),
            opening: Some(opening),
            gathering: Gathering::default(),
            deferred: Vec::new(),
            last: Commit::default(),
            layout: Vec::new(),
            usage: HashMap::new(),
        };
        for place in places {
            sequencer.add_member(place.clone(), true)?;
        }
        Ok(sequencer)
    }

    pub(super) fn run(mut self, queue: &Receiver<PendingCommit>) {
        let mut group = Vec::with_capacity(GROUP_MAX);
        loop {
            crossbeam_channel::select! {
                recv(queue) -> first => {
                    let Ok(first) = first else { break };
                    group.push(first);
                    self.fill(&mut group, queue);
                    let (size, begun) = (group.len(), timer::now());
                    self.commit(&mut group);
                    self.gathering.written(size, timer::since(begun), queue.len());
                }
                recv(self.events) -> event => {
                    if let Ok(event) = event {
                        self.handle_event(event);
                    }
                }
                default(TICK) => {}
            }
            self.handle_pending_events();
        }
        self.let_replicas_join();
    }

    /// Waits for the replicas that are about to follow the leader. A start needs only a majority, so a stop just after it would
    /// leave a healthy replica without the last commits, which `holdall check` reports as degraded.
    fn let_replicas_join(&mut self) {
        let deadline = timer::now() + JOIN_MAX;
        while self.leading.is_some()
            && self.members.iter().any(ReplicaMember::is_about_to_follow)
            && timer::now() < deadline
            && let Ok(event) = timer::receive_by(&self.events, deadline)
        {
            self.handle_event(event);
            self.handle_pending_events();
        }
    }

    /// Adds the waiting transactions to a group, and those that it is worth waiting for.
    fn fill(&mut self, group: &mut Vec<PendingCommit>, queue: &Receiver<PendingCommit>) {
        let mut bytes: usize = group.iter().map(|pending| pending.transaction.bytes).sum();
        let mut add =
            |group: &mut Vec<PendingCommit>, size: usize, next: &dyn Fn() -> Option<PendingCommit>| {
                while group.len() < size.min(GROUP_MAX)
                    && bytes < GROUP_BYTES_MAX
                    && let Some(next) = next()
                {
                    bytes += next.transaction.bytes;
                    group.push(next);
                }
            };
        add(group, GROUP_MAX, &|| queue.try_recv().ok());
        let size = group.len();
        let Some((expected, patience)) = self.gathering.wait_for(size) else { return };
        let deadline = timer::now() + patience;
        add(group, expected, &|| timer::receive_by(queue, deadline).ok());
        self.gathering.waited(group.len() - size);
    }

    /// Handles events and deadlines after a group, and while the queue is empty.
    fn handle_pending_events(&mut self) {
        loop {
            // Deferred events are older, so they are first. Each event may defer others.
            while !self.deferred.is_empty() {
                for event in std::mem::take(&mut self.deferred) {
                    self.handle_event(event);
                }
            }
            match self.events.try_recv() {
                Ok(event) => self.handle_event(event),
                Err(_) => break,
            }
        }
        self.check_deadlines();
        // The majority can also be lost without an election: the leader stays, and the volumes of other replicas disappear.
        self.set.set_stopped(self.refusal().is_some());
    }

    /// Checks and writes a group, and reports the results.
    fn commit(&mut self, waiting: &mut Vec<PendingCommit>) {
        let begun = timer::now();
        let refusal = self.refusal();
        let is_paused = self.set.is_paused();
        let mut group = WriteGroup::behind(self.last.number);
        group.recorded = self.set.changed_rows.is_recording().then(Vec::new);
        let mut answers: Vec<(CommitCallback, Result<u64, CommitError>)> = Vec::with_capacity(waiting.len());
        for PendingCommit { transaction, done } in waiting.drain(..) {
            let outcome = match &refusal {
                Some(error) => Err(CommitError::Unavailable(error.clone())),
                None if transaction.is_barrier => Ok(self.last.number),
                None if is_paused && !transaction.ends_migration => {
                    Err(CommitError::Unavailable(Error::moving()))
                }
                None => self.add(&mut group, transaction),
            };
            answers.push((done, outcome));
        }
        let committed = (group.number - self.last.number) as usize;
        let recorded = group.take_recorded();
        let failure = if committed > 0 { self.write(group).err() } else { None };
        if let Some(keys) = recorded {
            self.set.changed_rows.add(keys, failure.is_none());
        }
        if let Some(error) = &failure {
            tracing::error!(
                %error,
                "metadata cannot be written; no commit is acknowledged until it recovers"
            );
            self.start_election(error.clone());
        }
        failpoint!("meta::commit::before_ack");
        self.metrics.commit_group(committed, timer::since(begun).as_secs_f64());
        for (done, outcome) in answers {
            match (&failure, outcome) {
                (Some(error), Ok(_)) => done(Err(CommitError::Unavailable(error.clone()))),
                (_, outcome) => done(outcome),
            }
        }
    }

    /// Returns the reason why commits are refused now, if there is one.
    pub(super) fn refusal(&self) -> Option<Error> {
        if !self.established || self.leading.is_none() {
            return Some(self.reason.clone());
        }
        let writable = self.members.iter().filter(|member| member.voter && member.takes_writes()).count();
        (writable < vote::majority(self.voters)).then(|| self.below_majority(writable))
    }

    pub(super) fn below_majority(&self, available: usize) -> Error {
        let (all, needed) = (self.voters, vote::majority(self.voters));
        Error::quorum(format!(
            "{available} of {all} metadata replicas are available, a commit needs {needed}"
        ))
    }

    /// Writes a group with one sync per replica. Then makes its rows visible and publishes its last number.
    pub(super) fn write(&mut self, mut group: WriteGroup) -> Result<(), Error> {
        for (bucket, usage) in std::mem::take(&mut group.usage) {
            let key = keys::usage(bucket);
            match usage {
                Some(usage) => self.put(&mut group, &key, &usage)?,
                None => group.batch.delete_cf(self.database()?.family(key.family())?, key.bytes()),
            }
            group.counted.push((bucket, usage));
        }
        let mut chain = crc32fast::Hasher::new_with_initial(self.last.chain);
        chain.update(group.batch.data());
        let commit = Commit { number: group.number, chain: chain.finalize() };
        self.put(&mut group, &SystemRow::Commit.row(), &commit)?;
        failpoint!("meta::commit::before_write", error).map_err(|error| Error::stopped(error.to_string()))?;
        let running = self.set.rows.begin_write(group.rows.keys());
        self.replicate(commit, std::mem::take(&mut group.batch))?;
        self.set.rows.end_write(running);
        failpoint!("meta::commit::after_write");
        self.last = commit;
        if self.usage.len() > CACHED_COUNTERS_MAX {
            self.usage.clear();
        }
        for (bucket, usage) in group.counted {
            match usage {
                Some(usage) => self.usage.insert(bucket, usage),
                None => self.usage.remove(&bucket),
            };
        }
        if !group.cached.is_empty() {
            self.set.invalidations.invalidate(&group.cached);
        }
        if group.touches_buckets {
            self.set.buckets_changed();
        }
        if group.touches_identities {
            self.set.identities_changed();
        }
        self.set.settle(commit.number);
        self.set.publish(commit.number);
        Ok(())
    }

    /// Makes a batch durable in the leader and in a majority of the voters.
    fn replicate(&mut self, commit: Commit, batch: WriteBatch) -> Result<(), Error> {
        if self.voters == 1 && self.members.len() == 1 {
            return self.write_here(commit, batch);
        }
        let batch = batch.data().to_vec();
        let written = Arc::new(ReplicatedBatch { previous: self.last, commit, batch });
        for which in 0..self.members.len() {
            if !self.members[which].takes_writes() {
                continue;
            }
            if !self.members[which].send_write(&written) {
                let error = Error::stopped("the replica fell too far behind");
                // The replica first processes its queue, then reports its position and catches up from the
                // log.
                self.members[which].exclude(&error);
                self.members[which].send(ReplicaCommand::Report);
            }
        }
        self.wait_for_majority(commit)
    }

    fn write_here(&mut self, commit: Commit, batch: WriteBatch) -> Result<(), Error> {
        let database = Arc::clone(self.database()?);
        let written = hit("before_write", &self.members[0].replica).and_then(|()| {
            let written = database.db.write_opt(batch, &self.write);
            written.map_err(|error| Error::rocksdb("commit", format!("number {}", commit.number), &error))?;
            hit("after_write", &self.members[0].replica)
        });
        drop(database);
        let Err(error) = written else {
            self.members[0].applied = commit;
            self.members[0].replica.set_applied(commit.number);
            return Ok(());
        };
        let remedy = if error.fault() == ReplicaFault::Damage {
            ReplicaRecovery::Rebuild
        } else {
            ReplicaRecovery::Reopen
        };
        let slot = self.members[0].slot();
        self.members[0].exclude(&error);
        self.deferred.push(ReplicaEvent::Failed(slot, error.clone(), remedy));
        Err(error)
    }

    /// Waits until the leader and a majority of the voters have a commit. If the leader is too slow, another
    /// voter takes over.
    pub(super) fn wait_for_majority(&mut self, commit: Commit) -> Result<(), Error> {
        let sent = timer::now();
        loop {
            let elapsed = timer::since(sent);
            let wait = match self.progress(commit, elapsed) {
                CommitProgress::Done => return Ok(()),
                CommitProgress::LeaderBehind if self.transfer_leadership(commit) => return Ok(()),
                CommitProgress::LeaderBehind if elapsed >= MAJORITY_MAX => {
                    return Err(Error::stopped("the leader does not answer, and no other replica can lead"));
                }
                CommitProgress::LeaderBehind => MAJORITY_MAX - elapsed,
                CommitProgress::TooFew(writable) => return Err(self.below_majority(writable)),
                CommitProgress::TimedOut(durable) => {
                    self.exclude_silent(commit);
                    return Err(self.below_majority(durable));
                }
                CommitProgress::Wait(wait) => wait,
            };
            match timer::receive_within(&self.events, wait) {
                Ok(event) => self.handle_event_in_write(event),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(Error::stopped("the replicas have stopped"));
                }
            }
        }
    }

    /// Returns the progress of a commit that was sent to the replicas this long ago.
    fn progress(&self, commit: Commit, elapsed: Duration) -> CommitProgress {
        let voters = || self.members.iter().filter(|member| member.voter);
        let durable = voters().filter(|member| member.has(commit)).count();
        let writable = voters().filter(|member| member.takes_writes()).count();
        let leader = self.leading.as_ref().and_then(|leading| self.member(leading.slot));
        let is_leader_waiting =
            elapsed < LEADER_SILENT_MAX && leader.is_some_and(ReplicaMember::takes_writes);
        let majority = vote::majority(self.voters);
        if durable >= majority {
            return match leader.is_some_and(|leader| leader.has(commit)) {
                true => CommitProgress::Done,
                false if is_leader_waiting => CommitProgress::Wait(LEADER_SILENT_MAX - elapsed),
                false => CommitProgress::LeaderBehind,
            };
        }
        match MAJORITY_MAX.checked_sub(elapsed) {
            _ if writable < majority => CommitProgress::TooFew(writable),
            Some(left) if !left.is_zero() => CommitProgress::Wait(left),
            _ => CommitProgress::TimedOut(durable),
        }
    }

    /// Excludes the replicas that did not make this commit durable in time.
    fn exclude_silent(&mut self, commit: Commit) {
        for member in self.members.iter_mut().filter(|member| member.takes_writes()) {
            if member.applied != commit {
                member.exclude(&Error::stopped("the replica does not answer"));
                member.send(ReplicaCommand::Report);
            }
        }
    }

    /// Handles an event during a write. Events that do not concern the write are deferred.
    fn handle_event_in_write(&mut self, event: ReplicaEvent) {
        match event {
            ReplicaEvent::Applied(slot, commit) => self.applied(slot, commit),
            ReplicaEvent::Failed(slot, ref error, _) => {
                if let Some(member) = self.member_mut(slot) {
                    member.exclude(error);
                }
                self.deferred.push(event);
            }
            other => self.deferred.push(other),
        }
    }

    /// Returns the database of the leader.
    pub(super) fn database(&self) -> Result<&Arc<Database>, Error> {
        let leading = self.leading.as_ref().ok_or_else(|| self.reason.clone())?;
        Ok(&leading.database)
    }

    pub(super) fn member(&self, slot: u64) -> Option<&ReplicaMember> {
        self.members.iter().find(|member| member.slot() == slot)
    }

    pub(super) fn member_mut(&mut self, slot: u64) -> Option<&mut ReplicaMember> {
        self.members.iter_mut().find(|member| member.slot() == slot)
    }

    pub(super) fn applied(&mut self, slot: u64, commit: Commit) {
        if let Some(member) = self.member_mut(slot)
            && member.takes_writes()
        {
            member.applied = commit;
        }
    }
}

/// Stops all commits and waits for the replicas, also after a panic. RocksDB aborts if a thread closes it while the process ends.
impl Drop for Sequencer {
    fn drop(&mut self) {
        self.close();
    }
}
