//! Rules for electing a leader, and for starting an epoch.
//!
//! Each start that commits has an epoch of its own. First, a majority of the voters *promises* the epoch, in
//! a file beside the rows of each replica. Then a row with the epoch is committed. Any two majorities share a
//! voter, so a later start finds the promise and chooses a higher epoch: no two starts commit under the same
//! epoch. The commits of one epoch form a single sequence, because there is one process with one sequencer.
//! Therefore, of two replicas, the one with the higher (epoch, number) has everything that was acknowledged
//! to a majority that contains both. A group that only a minority has loses against the next epoch, which
//! does not contain it.
//!
//! The rows alone do not show whether an empty replica is new or lost its data. The promise does: a voter
//! without rows and without a promise has never taken part, and is ignored.

use std::io;
use std::path::Path;
use std::time::Duration;

use super::Error;
use super::records::Commit;
use crate::sys::disk::Disk;
use crate::sys::disk::read_file;
use crate::sys::disk::replace_file;

/// File in the directory of a replica with the highest epoch it promised, in decimal digits.
pub(super) const PROMISE: &str = "holdall-promise";

/// File that marks a replica as damaged. Such a replica is ignored until it is rebuilt.
pub(super) const DAMAGED: &str = "holdall-damaged";

/// Position of a replica in the history of commits.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct ReplicaPosition {
    /// Epoch of the last start that committed to this replica.
    pub(super) epoch: u64,
    pub(super) commit: Commit,
    /// Highest epoch that the replica promised.
    pub(super) promise: u64,
    /// Numbers of the column families. Replicas with different numbers cannot apply the same batches.
    pub(super) layout: Vec<u8>,
}

impl ReplicaPosition {
    /// Returns whether the replica has never taken part, or lost all its data.
    pub(super) fn is_new(&self) -> bool {
        self.commit.number == 0 && self.promise == 0
    }
}

/// Returns the number of voters that must have a commit to make it durable.
pub(super) const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// Returns the number of voters that a start needs, so that one of them has every acknowledged commit.
pub(super) const fn read_quorum(voters: usize) -> usize {
    voters - voters / 2
}

/// Time to wait for missing voters after a quorum has answered. It is longer at a start, when logs are
/// replayed.
const START_ANSWER_MAX: Duration = Duration::from_secs(10);
const ANSWER_MAX: Duration = Duration::from_secs(2);

/// Time that a start waits for voters if there is no quorum. Replaying a long log on a busy disk takes a
/// while.
const REPLAY_MAX: Duration = Duration::from_secs(600);

/// An election: the answers of the present voters so far.
pub(super) struct Election<'a> {
    /// Number of voters, absent ones included.
    pub(super) voters: usize,
    pub(super) candidates: Vec<Candidate<'a>>,
    /// Time since the voters were asked for their position.
    pub(super) elapsed: Duration,
    /// `true` if the metadata is being opened.
    pub(super) is_start: bool,
}

/// A present voter in an election.
pub(super) struct Candidate<'a> {
    pub(super) slot: u64,
    pub(super) answer: VoterAnswer<'a>,
    /// `true` if damage was found in the replica.
    pub(super) is_damaged: bool,
}

/// Answer of a voter that was asked for its position.
#[derive(Clone, Copy)]
pub(super) enum VoterAnswer<'a> {
    /// There is no answer yet. If the voter `is_ahead`, it has a commit that is newer than the last
    /// acknowledged one.
    Pending {
        is_ahead: bool,
    },
    Position(&'a ReplicaPosition),
    /// The voter cannot take part.
    Unavailable,
}

/// State of an election.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ElectionState {
    /// More voters may answer.
    Wait,
    /// Too few voters have a valid position to determine which commits were acknowledged.
    NoQuorum { valid: usize, needed: usize },
    /// The replica in this slot becomes the leader.
    Elect(u64),
}

impl Election<'_> {
    /// Decides what happens next.
    pub(super) fn state(&self) -> ElectionState {
        let is_pending =
            self.candidates.iter().any(|candidate| matches!(candidate.answer, VoterAnswer::Pending { .. }));
        if is_pending && self.elapsed < self.answer_max() {
            return ElectionState::Wait;
        }
        let mut valid: Vec<(&Candidate<'_>, &ReplicaPosition)> = self.answered().collect();
        let all_new = !valid.is_empty() && valid.iter().all(|(_, position)| position.is_new());
        valid.retain(|(_, position)| all_new || !position.is_new());
        // If all present replicas are empty, an absent one may have the data that they lost.
        let needed = if all_new { self.voters } else { read_quorum(self.voters) };
        if valid.len() < needed {
            let may_replay = is_pending && self.is_start && self.elapsed < REPLAY_MAX;
            let no_quorum = ElectionState::NoQuorum { valid: valid.len(), needed };
            return if may_replay { ElectionState::Wait } else { no_quorum };
        }
        // `elect` returns the first of equal positions, so undamaged replicas come first.
        valid.sort_by_key(|(candidate, _)| candidate.is_damaged);
        let positions: Vec<&ReplicaPosition> = valid.iter().map(|(_, position)| *position).collect();
        elect(&positions).map_or(ElectionState::Wait, |best| ElectionState::Elect(valid[best].0.slot))
    }

    /// Returns the newest commit that every later leader will have, as far as the answers prove it: a majority has it, in the
    /// highest epoch. A silent voter can be in a higher epoch only if one of that majority has promised it.
    pub(super) fn settled_commit(&self) -> u64 {
        let positions: Vec<&ReplicaPosition> = self.answered().map(|(_, position)| position).collect();
        let epoch = positions.iter().map(|position| position.epoch).max().unwrap_or_default();
        let is_proof = |position: &&&ReplicaPosition| {
            position.epoch == epoch && (position.promise <= epoch || positions.len() == self.voters)
        };
        let mut numbers: Vec<u64> = positions.iter().filter(is_proof).map(|it| it.commit.number).collect();
        numbers.sort_unstable();
        numbers.into_iter().nth_back(majority(self.voters) - 1).unwrap_or_default()
    }

    fn answered(&self) -> impl Iterator<Item = (&Candidate<'_>, &ReplicaPosition)> {
        self.candidates.iter().filter_map(|candidate| match candidate.answer {
            VoterAnswer::Position(position) => Some((candidate, position)),
            VoterAnswer::Pending { .. } | VoterAnswer::Unavailable => None,
        })
    }

    /// Time that voters have for their answer. Readers may have seen commits of a replica that is ahead, so
    /// it gets more time.
    fn answer_max(&self) -> Duration {
        let is_ahead =
            |candidate: &Candidate<'_>| matches!(candidate.answer, VoterAnswer::Pending { is_ahead: true });
        match self.is_start || self.candidates.iter().any(is_ahead) {
            true => START_ANSWER_MAX,
            false => ANSWER_MAX,
        }
    }
}

/// Returns the index of the replica to lead: the highest epoch, then the highest number, then the chain value
/// that most of these replicas have. Of equal replicas, it is the first.
fn elect(positions: &[&ReplicaPosition]) -> Option<usize> {
    let rank = |position: &ReplicaPosition| (position.epoch, position.commit.number);
    let best = positions.iter().map(|position| rank(position)).max()?;
    let count_with_chain = |chain: u32| {
        positions.iter().filter(|other| rank(other) == best && other.commit.chain == chain).count()
    };
    let candidates = positions.iter().enumerate().filter(|(_, position)| rank(position) == best);
    // `max_by_key` returns the last maximum, so the reversed order selects the first one.
    let elected = candidates.rev().max_by_key(|(_, position)| count_with_chain(position.commit.chain));
    elected.map(|(index, _)| index)
}

/// Reads the highest epoch that the replica in this directory promised.
pub(super) fn promised(disk: &dyn Disk, replica: &Path) -> Result<u64, Error> {
    let path = replica.join(PROMISE);
    match read_file(disk, &path) {
        Ok(bytes) => std::str::from_utf8(&bytes)
            .ok()
            .and_then(|text| text.trim().parse().ok())
            .ok_or_else(|| Error::corrupt(path.display().to_string(), "not an epoch")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(0),
        Err(error) => Err(Error::io("read", &path, &error)),
    }
}

/// Promises an epoch. The promise is durable when this returns.
pub(super) fn promise(disk: &dyn Disk, replica: &Path, epoch: u64) -> Result<(), Error> {
    let path = replica.join(PROMISE);
    replace_file(disk, &path, format!("{epoch}\n").as_bytes())
        .map_err(|error| Error::io("write", &path, &error))
}

/// Returns whether the replica in this directory is marked as damaged.
pub(super) fn is_damaged(disk: &dyn Disk, replica: &Path) -> bool {
    disk.stat(&replica.join(DAMAGED)).is_ok()
}

/// Marks the replica in this directory as damaged. If this fails, only a warning is logged.
pub(super) fn mark_damaged(disk: &dyn Disk, replica: &Path, why: &str) {
    if let Err(error) = replace_file(disk, &replica.join(DAMAGED), format!("{why}\n").as_bytes()) {
        tracing::warn!(
            replica = %replica.display(), %error,
            "a damaged metadata replica could not be marked"
        );
    }
}

#[cfg(test)]
#[path = "vote_tests.rs"]
mod tests;
