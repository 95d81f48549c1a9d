//! Elections and changes of the voters while replicas are slow. The tests judge what a replica has and which one leads,
//! not how long the machine took.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::faults::Fault;
use super::faults::delay;
use super::replicas::Places;
use super::replicas::check;
use super::replicas::flush;
use super::replicas::wait_for;
use super::replicas::wait_for_all;
use super::replicas::write;
use super::*;
use crate::sys::failpoint::Action;

/// Numbers of the replicas: the leader first.
fn by_role(places: &Places, meta: &MetadataStore) -> Vec<usize> {
    let mut numbers: Vec<usize> = (0..places.places.len()).collect();
    numbers.sort_by_key(|which| places.role(meta, *which) != Role::Leader);
    numbers
}

/// The silent replica alone has the last commit, which readers may have seen. The election waits longer for it than for others.
#[test]
fn an_election_waits_for_a_replica_that_is_ahead() {
    let places = Places::new("ahead", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    write(&meta, 0..10).unwrap();
    wait_for_all(&meta, 3);
    let name = |which: usize| places.places[which].name.as_str();
    let [leader, others @ ..] = &by_role(&places, &meta)[..] else { panic!("there are three") };
    let slow = Fault::new("before_report", name(*leader), delay(4000));
    let late = Action::LateError(Duration::from_millis(500));
    let faults: Vec<_> = others.iter().map(|which| Fault::new("before_write", name(*which), late)).collect();
    assert!(meta.commit(put("seen", 1)).is_err());
    drop(faults);
    wait_for("commits are taken", || !meta.has_stopped());
    drop(slow);
    let row = meta.get::<Object>(&keys::current(BUCKET, "seen"), ReadLevel::Any).unwrap();
    assert!(matches!(row, Lookup::Found(_)), "{row:?}");
    wait_for_all(&meta, 3);
}

/// Among equal replicas the first one becomes the leader, unless the election did not wait for it.
#[test]
fn an_election_does_not_wait_for_long_for_a_replica_that_is_not_ahead() {
    // A machine that stops for seconds gives the slow replica the time to report.
    let waited = (0..3).all(|_| {
        let places = Places::new("even", 3);
        let meta = places.open();
        wait_for_all(&meta, 3);
        write(&meta, 0..10).unwrap();
        wait_for_all(&meta, 3);
        let slow = Fault::new("before_report", "even0", delay(8000));
        let faults = ["even0", "even1", "even2"].map(|name| Fault::new("before_write", name, Action::Error));
        assert!(meta.commit(put("gone", 1)).is_err());
        drop(faults);
        wait_for("commits are taken", || !meta.has_stopped());
        let waited = places.role(&meta, 0) == Role::Leader;
        drop(slow);
        check(&meta, 0..10);
        wait_for_all(&meta, 3);
        waited
    });
    assert!(!waited);
}

fn open_two(places: &[ReplicaPlace]) -> MetadataStore {
    let options = Options { durability: Durability::Strict, voters: 2, ..options() };
    MetadataStore::open(places, &options, Arc::new(Metrics::new().unwrap()), &SystemClock).unwrap()
}

/// One of two replicas is enough for a start. So the third one leaves only when both others have every acknowledged commit.
#[test]
fn one_of_three_leaves_when_both_others_have_everything() {
    let places = Places::new("fewer", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    let [_, slow, leaving] = by_role(&places, &meta)[..] else { panic!("there are three") };
    let name = |which: usize| places.places[which].name.as_str();
    let fault = Fault::new("before_write", name(slow), delay(1500));
    write(&meta, 0..1).unwrap();
    meta.detach(name(leaving)).unwrap();
    let last = meta.set.replica(name(slow)).unwrap().database().unwrap().last_commit().unwrap();
    assert_eq!(last.number, meta.newest_commit());
    drop((fault, meta));
    let meta = open_two(&places.places[slow..=slow]);
    check(&meta, 0..1);
    assert!(meta.has_stopped(), "it takes both to commit");
}

#[test]
fn one_of_three_stays_while_another_has_failed() {
    let places = Places::new("stays", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    let fault = Fault::new("before_write", "stays1", Action::Error);
    write(&meta, 0..5).unwrap();
    assert!(meta.detach("stays2").is_err());
    let left = meta.replicas().into_iter().find(|status| status.name == "stays2").unwrap();
    assert!(left.voter);
    write(&meta, 5..10).unwrap();
    drop(fault);
    wait_for_all(&meta, 3);
    meta.detach("stays2").unwrap();
    write(&meta, 10..11).unwrap();
    drop(meta);
    check(&open_two(&places.places[1..2]), 0..11);
}

/// The source of a copy must be closed and opened again after a failure. The copy must not keep it open.
#[test]
fn a_copy_is_given_up_when_its_source_does_not_lead_any_more() {
    let places = Places::new("source", 3);
    let meta = places.open();
    write(&meta, 0..50).unwrap();
    wait_for_all(&meta, 3);
    flush(&meta);
    drop(meta);
    std::fs::remove_dir_all(places.path(2)).unwrap();
    let slow = Fault::new("copying", "source2", delay(3000));
    let meta = places.open();
    wait_for("it is copied", || matches!(places.role(&meta, 2), Role::Rebuilding { .. }));
    wait_for("both follow", || matches!(places.role(&meta, 1), Role::Follower));
    let source = (0..2).find(|which| places.role(&meta, *which) == Role::Leader).unwrap();
    let fault = Fault::new("before_write", &format!("source{source}"), Action::Error);
    assert!(meta.commit(put("doubt", 1)).is_err(), "two are needed");
    drop(fault);
    // Commits need the source, which is opened again although its files are being copied slowly.
    wait_for("commits are taken", || !meta.has_stopped());
    let role = places.role(&meta, 2);
    assert!(!matches!(role, Role::Leader | Role::Follower), "the copy was not finished first: {role:?}");
    drop(slow);
    write(&meta, 50..51).unwrap();
    wait_for_all(&meta, 3);
    check(&meta, 0..51);
}

/// The disk of the last leader may be among the failed ones.
#[test]
fn without_a_quorum_the_remaining_follower_answers_reads() {
    let places = Places::new("remaining", 3);
    let meta = places.open();
    write(&meta, 0..10).unwrap();
    wait_for_all(&meta, 3);
    let (numbers, last_leader) = (by_role(&places, &meta), meta.reader().unwrap().replica());
    let fail = |which: &usize| {
        ["before_write", "before_report"]
            .map(|step| Fault::new(step, &places.places[*which].name, Action::Error))
    };
    let faults: Vec<_> = numbers[..2].iter().map(fail).collect();
    write(&meta, 10..11).unwrap_err();
    wait_for("it has voted", || matches!(places.role(&meta, numbers[2]), Role::Lagging { .. }));
    assert_eq!(meta.set.another(last_leader).unwrap().path, places.path(numbers[2]));
    drop(faults);
    wait_for_all(&meta, 3);
    assert!(meta.set.replicas().iter().all(|replica| !replica.has_followed.load(Ordering::Acquire)));
}

/// The sequencer writes to the only replica directly, and does not wait for its thread.
#[test]
fn the_only_replica_reports_the_commits_that_it_got_while_it_was_joining() {
    let places = Places::new("joins", 1);
    let _slow = Fault::new("before_follow", "joins0", delay(1000));
    let meta = places.open();
    let newest = write(&meta, 0..1).unwrap();
    wait_for("it leads", || places.role(&meta, 0) == Role::Leader);
    assert_eq!(meta.replicas()[0].commit, newest);
}

#[test]
fn reads_expect_a_leader_while_slow_replicas_are_opened_again() {
    let places = Places::new("busy", 1);
    let meta = places.open();
    wait_for_all(&meta, 1);
    let _slow = Fault::new("before_report", "busy0", delay(4000));
    let fault = Fault::new("before_write", "busy0", Action::Error);
    write(&meta, 0..1).unwrap_err();
    drop(fault);
    wait_for("the leader is closed", || meta.reader().is_err());
    wait_for("a replica leads", || {
        let (is_expected, leads) = (meta.expects_leader(), meta.reader().is_ok());
        assert!(is_expected || leads);
        leads
    });
}

/// The sequencer keeps the database of its leader open, so a replica that it has told to close could not do that.
#[test]
fn a_replica_that_fails_during_an_election_is_not_elected_before_it_is_opened_again() {
    let places = Places::new("late", 2);
    let meta = places.open();
    wait_for_all(&meta, 2);
    let elections = || meta.set.elections.load(Ordering::Acquire);
    let (before, _slow) = (elections(), Fault::new("before_report", "late0", delay(2500)));
    // The second failure comes after the pause between two elections.
    let faults = [("late0", Action::Error), ("late1", Action::LateError(Duration::from_millis(1200)))]
        .map(|(name, action)| Fault::new("before_write", name, action));
    write(&meta, 0..1).unwrap_err();
    // A failure that has begun goes on.
    crate::sys::timer::block_for(Duration::from_millis(200));
    drop(faults);
    wait_for("commits are taken", || !meta.has_stopped());
    assert_eq!(elections(), before + 1);
}

#[test]
fn the_only_replica_that_opens_again_answers_reads() {
    let places = Places::new("alone", 3);
    let meta = places.open();
    write(&meta, 0..3).unwrap();
    wait_for_all(&meta, 3);
    let silent = ["alone1", "alone2"].map(|name| Fault::new("before_report", name, Action::Error));
    let (former, epoch) = (std::sync::Arc::downgrade(&meta.set.leader().unwrap()), meta.read_epoch());
    // The first replica fails first, so that it cannot miss its fault.
    let late = || Action::LateError(Duration::from_millis(300));
    let faults = [("alone0", Action::Error), ("alone1", late()), ("alone2", late())]
        .map(|(name, action)| Fault::new("before_write", name, action));
    write(&meta, 3..4).unwrap_err();
    wait_for("the leader is closed", || former.strong_count() == 0);
    wait_for("the first replica answers reads", || {
        meta.set.leader().is_some_and(|database| database.path == places.path(0))
    });
    check(&meta, 0..3);
    assert!(meta.has_stopped());
    assert_ne!(meta.read_epoch(), epoch, "earlier reads may have seen the commit that this replica lacks");
    drop((faults, silent));
    wait_for_all(&meta, 3);
}
