#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::cli::volume::tests::volume;

#[test]
fn unreadable_blobs_and_unavailable_volumes_are_obstacles() {
    let of = |state: &str, queued, lost| {
        let absent = Volume { state: state.to_owned(), health: "absent".to_owned(), ..volume("b", "/b") };
        RepairObstacle::of(
            &[volume("a", "/a"), absent],
            &Redundancy { queued, lost, ..Redundancy::default() },
        )
    };
    assert_eq!(of("active", 3, 0), Some(RepairObstacle::Unavailable(vec!["/b".to_owned()])));
    assert_eq!(of("active", 3, 2), Some(RepairObstacle::Unreadable(2)));
    assert_eq!((of("active", 0, 0), of("draining", 3, 0)), (None, None));
}

#[test]
fn only_a_pass_that_began_after_the_census_has_tried_all_blobs() {
    let job = |name: &str, started: &str, finished: &str| -> Job {
        let document = serde_json::json!({
            "name": name, "state": "idle", "started": started, "last_finished": finished, "rate_bytes_per_second": 0,
            "done_bytes": 0, "total_bytes": 0, "done_items": 0, "total_items": 0
        });
        serde_json::from_value(document).unwrap()
    };
    let mut watch = RepairWatch::default();
    let mut has_tried_all = |started, finished| {
        watch.has_tried_all(&[job("rebalance", "1", "3"), job("repair", started, finished)])
    };
    assert!(!has_tried_all("2", "4"));
    assert!(!has_tried_all("5", "4"));
    assert!(has_tried_all("7", "6"), "the next pass is running already");
}

#[test]
fn the_wait_for_a_replica_ends_if_its_attempts_keep_failing() {
    let mut watch = RepairWatch::default();
    assert!(!(0..10 * IDLE_POLLS_MAX).any(|_| watch.is_replica_stalled("running")));
    for _ in 0..IDLE_POLLS_MAX {
        assert!(!watch.is_replica_stalled("idle") && !watch.is_replica_stalled("running"));
    }
    assert!(watch.is_replica_stalled("paused"));
}
