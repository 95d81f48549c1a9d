#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::disk::RealDisk;

fn at(epoch: u64, number: u64, chain: u32) -> ReplicaPosition {
    ReplicaPosition { epoch, commit: Commit { number, chain }, ..ReplicaPosition::default() }
}

fn elected(positions: &[ReplicaPosition]) -> Option<usize> {
    elect(&positions.iter().collect::<Vec<_>>())
}

#[test]
fn the_leader_is_chosen_by_epoch_then_number_then_chain() {
    assert_eq!(elected(&[]), None);
    assert_eq!(elected(&[at(1, 5, 1), at(2, 3, 1), at(1, 9, 1)]), Some(1));
    assert_eq!(elected(&[at(2, 3, 1), at(2, 4, 2), at(1, 9, 1)]), Some(1));
    assert_eq!(elected(&[at(2, 4, 1), at(2, 4, 2), at(2, 4, 2)]), Some(1));
    assert_eq!(elected(&[at(2, 4, 1), at(2, 4, 1), at(2, 4, 2)]), Some(0));
    assert_eq!(elected(&[at(2, 4, 1), at(2, 4, 2)]), Some(0));
}

/// A read quorum shares a voter with every majority, so one of its voters has every acknowledged commit.
#[test]
fn read_quorums_and_majorities_share_a_voter() {
    for voters in 1..=5 {
        assert!(read_quorum(voters) + majority(voters) > voters, "{voters}");
        assert!(2 * majority(voters) > voters, "{voters}");
    }
    assert_eq!([1, 2, 3].map(majority), [1, 2, 2]);
    assert_eq!([1, 2, 3].map(read_quorum), [1, 1, 2]);
}

const PENDING: VoterAnswer<'static> = VoterAnswer::Pending { is_ahead: false };

/// The state of an election among three voters with these answers, in the slots 0, 1 and 2.
fn state(answers: &[VoterAnswer<'_>], elapsed: Duration, is_start: bool) -> ElectionState {
    let candidate =
        |(slot, answer): (usize, &_)| Candidate { slot: slot as u64, answer: *answer, is_damaged: false };
    let candidates = answers.iter().enumerate().map(candidate).collect();
    Election { voters: 3, candidates, elapsed, is_start }.state()
}

#[test]
fn a_commit_is_settled_if_a_majority_has_it_and_no_voter_can_be_in_a_higher_epoch() {
    let settled = |positions: &[ReplicaPosition]| {
        let candidate = |it| Candidate { slot: 0, answer: VoterAnswer::Position(it), is_damaged: false };
        let candidates = positions.iter().map(candidate).collect();
        Election { voters: 3, candidates, elapsed: Duration::ZERO, is_start: true }.settled_commit()
    };
    assert_eq!(settled(&[at(2, 9, 1), at(2, 7, 1), at(2, 8, 1)]), 8);
    assert_eq!(settled(&[at(2, 9, 1), at(2, 7, 1)]), 7);
    assert_eq!(settled(&[at(2, 9, 1), at(2, 9, 1), at(3, 9, 2)]), 0);
    let promised = || ReplicaPosition { promise: 3, ..at(2, 9, 1) };
    assert_eq!(settled(&[at(2, 9, 1), promised()]), 0);
    assert_eq!(settled(&[at(2, 9, 1), promised(), promised()]), 9);
}

#[test]
fn an_election_waits_for_pending_answers() {
    let position = at(1, 5, 1);
    let answers = [VoterAnswer::Position(&position), VoterAnswer::Position(&position), PENDING];
    assert_eq!(state(&answers, Duration::from_secs(1), false), ElectionState::Wait);
    assert_eq!(state(&answers, Duration::from_secs(2), false), ElectionState::Elect(0));
    assert_eq!(state(&answers, Duration::from_secs(9), true), ElectionState::Wait, "logs are replayed");
    assert_eq!(state(&answers, Duration::from_secs(10), true), ElectionState::Elect(0));
}

#[test]
fn an_election_waits_longer_for_a_replica_that_is_ahead() {
    let position = at(1, 5, 1);
    let ahead = VoterAnswer::Pending { is_ahead: true };
    let answers = [ahead, VoterAnswer::Position(&position), VoterAnswer::Position(&position)];
    assert_eq!(state(&answers, Duration::from_secs(9), false), ElectionState::Wait);
    assert_eq!(state(&answers, Duration::from_secs(10), false), ElectionState::Elect(1));
}

#[test]
fn an_election_without_pending_answers_ends_at_once() {
    let (older, newer) = (at(1, 5, 1), at(2, 1, 1));
    let answers = [VoterAnswer::Position(&older), VoterAnswer::Position(&newer), VoterAnswer::Unavailable];
    assert_eq!(state(&answers, Duration::ZERO, true), ElectionState::Elect(1));
}

#[test]
fn an_election_needs_a_read_quorum() {
    let position = at(1, 5, 1);
    let answers = [VoterAnswer::Position(&position), VoterAnswer::Unavailable];
    let no_quorum = ElectionState::NoQuorum { valid: 1, needed: 2 };
    assert_eq!(state(&answers, Duration::ZERO, true), no_quorum);
    assert_eq!(state(&answers, Duration::ZERO, false), no_quorum);
}

#[test]
fn a_start_without_a_quorum_waits_for_the_replay_of_logs() {
    let position = at(1, 5, 1);
    let answers = [VoterAnswer::Position(&position), PENDING];
    let no_quorum = ElectionState::NoQuorum { valid: 1, needed: 2 };
    assert_eq!(state(&answers, Duration::from_secs(599), true), ElectionState::Wait);
    assert_eq!(state(&answers, Duration::from_secs(600), true), no_quorum);
    assert_eq!(state(&answers, Duration::from_secs(599), false), no_quorum, "only a start replays logs");
}

/// An empty replica among others has lost its data. If all are empty, they may be new, but only all of them
/// together.
#[test]
fn an_empty_replica_counts_only_if_all_voters_are_empty() {
    let (new, used) = (at(0, 0, 0), at(1, 5, 1));
    let (new, used) = (VoterAnswer::Position(&new), VoterAnswer::Position(&used));
    assert_eq!(state(&[new, new, new], Duration::ZERO, true), ElectionState::Elect(0));
    let all_needed = ElectionState::NoQuorum { valid: 2, needed: 3 };
    assert_eq!(state(&[new, new], Duration::ZERO, true), all_needed);
    assert_eq!(
        state(&[new, new, used], Duration::ZERO, true),
        ElectionState::NoQuorum { valid: 1, needed: 2 }
    );
    assert_eq!(state(&[new, used, used], Duration::ZERO, true), ElectionState::Elect(1));
}

#[test]
fn an_undamaged_replica_wins_against_an_equal_one() {
    let position = at(1, 5, 1);
    let candidate =
        |slot, is_damaged| Candidate { slot, answer: VoterAnswer::Position(&position), is_damaged };
    let candidates = vec![candidate(0, true), candidate(1, false), candidate(2, true)];
    let election = Election { voters: 3, candidates, elapsed: Duration::ZERO, is_start: false };
    assert_eq!(election.state(), ElectionState::Elect(1));
}

#[test]
fn promises_and_marks_are_stored() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(promised(&RealDisk, directory.path()).unwrap(), 0);
    promise(&RealDisk, directory.path(), 7).unwrap();
    promise(&RealDisk, directory.path(), 18).unwrap();
    assert_eq!(promised(&RealDisk, directory.path()).unwrap(), 18);
    assert!(!is_damaged(&RealDisk, directory.path()));
    mark_damaged(&RealDisk, directory.path(), "a bit");
    assert!(is_damaged(&RealDisk, directory.path()));
}
