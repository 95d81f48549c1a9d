//! Disks that fail or hang while the server runs.

use std::time::Duration;

use super::replicas::Places;
use super::replicas::check;
use super::replicas::wait_for;
use super::replicas::wait_for_all;
use super::replicas::write;
use super::*;
use crate::base::BlobId;
use crate::sys::failpoint::Action;
use crate::sys::failpoint::set;

/// A failpoint of one replica, which is active until this value is dropped.
pub(super) struct Fault(String);

impl Fault {
    pub(super) fn new(step: &str, name: &str, action: Action) -> Self {
        let point = format!("meta::replica::{step}::{name}");
        set(&point, Some(action));
        Self(point)
    }
}

impl Drop for Fault {
    fn drop(&mut self) {
        set(&self.0, None);
    }
}

pub(super) const fn delay(millis: u64) -> Action {
    Action::Delay(Duration::from_millis(millis))
}

#[test]
fn a_slow_follower_does_not_delay_commits() {
    let places = Places::new("slow", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    let slow = Fault::new("before_write", "slow2", delay(3000));
    write(&meta, 0..50).unwrap();
    let last = meta.set.replica("slow2").unwrap().database().unwrap().last_commit().unwrap();
    assert!(last.number < meta.newest_commit(), "the writes did not wait for it");
    drop(slow);
    wait_for_all(&meta, 3);
    check(&meta, 0..50);
}

#[test]
fn a_stop_just_after_the_start_leaves_no_replica_behind() {
    let places = Places::new("brief", 3);
    wait_for_all(&places.open(), 3);
    let _slow = Fault::new("before_catch_up", "brief2", delay(500));
    let newest = write(&places.open(), 0..1).unwrap();
    let commit = |which| OfflineDatabase::open(places.path(which), 1 << 20).unwrap().commit().unwrap().number;
    assert_eq!([0, 1, 2].map(commit), [newest; 3]);
}

#[test]
fn a_hanging_leader_is_replaced() {
    let places = Places::new("hang", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    let leader = (0..3).find(|which| places.role(&meta, *which) == Role::Leader).unwrap();
    let hang = Fault::new("before_write", &places.places[leader].name, delay(6000));
    write(&meta, 0..30).unwrap();
    assert_ne!(places.role(&meta, leader), Role::Leader, "the writes did not wait for it");
    check(&meta, 0..30);
    drop(hang);
    wait_for_all(&meta, 3);
}

#[test]
fn a_failed_leader_is_replaced_and_becomes_a_follower() {
    let places = Places::new("fail", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    for step in ["before_write", "after_write"] {
        let leader = meta.replicas().into_iter().find(|one| one.role == Role::Leader).unwrap().name;
        let fault = Fault::new(step, &leader, Action::Error);
        let newest = meta.usage(BUCKET).unwrap().objects as u16;
        write(&meta, newest..newest + 10).unwrap();
        assert!(!meta.has_stopped());
        drop(fault);
        wait_for_all(&meta, 3);
        check(&meta, 0..newest + 10);
    }
}

/// The outcome of a group without a majority is unknown, and the group is not acknowledged. The replicas
/// recover automatically in either case.
#[test]
fn a_lost_majority_recovers_automatically() {
    let places = Places::new("lose", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    write(&meta, 0..10).unwrap();
    for step in ["before_write", "after_write"] {
        let faults = [1, 2].map(|which| Fault::new(step, &format!("lose{which}"), Action::Error));
        let refused = meta.commit(put("doubt", 1)).unwrap_err().to_string();
        assert!(refused.contains("1 of 3 metadata replicas are available"), "{refused}");
        assert!(meta.has_stopped());
        drop(faults);
        wait_for("commits are taken", || !meta.has_stopped());
        write(&meta, 10..12).unwrap();
        let mut gone = Transaction::new();
        (10..12).for_each(|number| gone.delete(keys::current(BUCKET, &format!("k{number}"))));
        gone.count(BUCKET, UsageDelta::new(-2, -21));
        meta.commit(gone).unwrap();
        wait_for_all(&meta, 3);
        check(&meta, 0..10);
    }
}

/// A replica that falls too far behind gets no more writes in its queue, and catches up from the log.
#[test]
fn a_replica_with_a_full_queue_catches_up_from_the_log() {
    let places = Places::new("over", 3);
    let meta = places.open();
    wait_for_all(&meta, 3);
    let hang = Fault::new("before_write", "over2", delay(3000));
    let body = bytes::Bytes::from(vec![5; 3 << 20]);
    for number in 0..26 {
        let mut transaction = Transaction::new();
        transaction.put_inline(BlobId::from_bytes([number; 16]), &body);
        meta.commit(transaction).unwrap();
    }
    let reason = |role| matches!(role, Role::Failed { reason } if reason.contains("fell too far behind"));
    assert!(reason(places.role(&meta, 2)), "{:?}", places.role(&meta, 2));
    drop(hang);
    wait_for_all(&meta, 3);
    write(&meta, 0..5).unwrap();
    wait_for_all(&meta, 3);
}

/// If the only replica fails, no commit is acknowledged, and the replica recovers automatically.
#[test]
fn the_only_replica_recovers_after_a_failed_write() {
    let places = Places::new("only", 1);
    let meta = places.open();
    write(&meta, 0..10).unwrap();
    let fault = Fault::new("before_write", "only0", Action::Error);
    assert!(matches!(meta.commit(put("lost", 1)), Err(CommitError::Unavailable(_))));
    assert!(meta.has_stopped());
    assert!(matches!(meta.commit(put("lost", 1)), Err(CommitError::Unavailable(_))));
    drop(fault);
    wait_for("it is open again", || !meta.has_stopped());
    check(&meta, 0..10);
    write(&meta, 10..20).unwrap();
    check(&meta, 0..20);
    let row = meta.get::<Object>(&keys::current(BUCKET, "lost"), ReadLevel::Any).unwrap();
    assert_eq!(row, Lookup::Absent);
}

#[test]
fn a_stopped_committer_is_detected() {
    let places = Places::new("dead", 1);
    let meta = places.open();
    let ((entered, is_in_callback), (go_on, may_panic)) =
        (std::sync::mpsc::channel(), std::sync::mpsc::channel());
    meta.submit(put("a", 1), move |_| {
        entered.send(()).unwrap();
        may_panic.recv().unwrap();
        panic!("as a bug would")
    });
    is_in_callback.recv().unwrap();
    // This transaction is in the queue when the committer stops.
    let (answer, answered) = std::sync::mpsc::channel();
    meta.submit(put("queued", 1), move |result| answer.send(result).unwrap());
    go_on.send(()).unwrap();
    let refused = answered.recv_timeout(std::time::Duration::from_secs(60));
    assert!(matches!(refused, Ok(Err(CommitError::Unavailable(_)))), "{refused:?}");
    wait_for("it has stopped", || meta.has_stopped());
    assert!(matches!(meta.commit(put("b", 1)), Err(CommitError::Unavailable(_))));
    drop(meta);
    // The lock of the database is free only if the thread of its replica has ended.
    places.open().commit(put("c", 1)).unwrap();
}

#[test]
fn temporary_errors_are_recognized() {
    assert!(Error::stopped("no replica is open").may_pass());
    assert!(!Error::corrupt("row", "cut short").may_pass());
}
