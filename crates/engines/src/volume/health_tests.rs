use super::*;
use crate::sys::timer;

/// Each state with each event, as in the diagram.
#[test]
fn every_event_in_every_state() {
    use CircuitEvent::*;
    let now = timer::now();
    let (due, early) =
        (CircuitState::Failed { until: now }, CircuitState::Failed { until: now + PROBE_AFTER / 2 });
    let failed = CircuitState::Failed { until: now + PROBE_AFTER };
    let (healthy, probing) = (CircuitState::Healthy, CircuitState::Probing);
    let (once, twice) = (CircuitState::Suspect(1), CircuitState::Suspect(2));
    let events = [Success, Failure, Refused, ProbeBegins, ProbePassed, ProbeFailed, Attached];
    let rows = [
        (healthy, [healthy, once, failed, healthy, healthy, healthy, healthy]),
        (once, [healthy, twice, failed, once, once, once, healthy]),
        (twice, [healthy, failed, failed, twice, twice, twice, healthy]),
        (early, [early, early, early, early, early, early, healthy]),
        (due, [due, due, due, probing, due, due, healthy]),
        (probing, [probing, probing, probing, probing, twice, failed, healthy]),
    ];
    for (state, after) in rows {
        for (event, expected) in events.into_iter().zip(after) {
            assert_eq!(next(state, event, now), expected, "{event:?} in {state:?}");
        }
    }
}

fn fail(health: &Health, used: DiskOperation) {
    while health.may(used) {
        health.failed(used, timer::now());
    }
}

#[test]
fn three_failures_in_a_row_open_the_circuit_and_two_do_not() {
    let health = Health::default();
    for _ in 0..2 {
        assert!(!health.failed(DiskOperation::Read, timer::now()));
        assert!(!health.failed(DiskOperation::Look, timer::now()));
        assert!(health.may_read());
        health.succeeded(DiskOperation::Read);
    }
    assert!(!health.failed(DiskOperation::Read, timer::now()));
    assert!(!health.failed(DiskOperation::Read, timer::now()));
    assert!(health.failed(DiskOperation::Read, timer::now()), "the one that opens it says so");
    assert!(!health.failed(DiskOperation::Read, timer::now()));
    assert!(!health.may_read());
    assert!(!health.may_write(), "what cannot be read is not written to");
}

/// A frozen file system can be read, and even opens files. Neither hides that writes fail.
#[test]
fn successful_reads_do_not_close_the_circuit_for_writes() {
    let health = Health::default();
    for _ in 0..3 {
        health.failed(DiskOperation::Sync, timer::now());
        health.succeeded(DiskOperation::Read);
        health.succeeded(DiskOperation::Write);
    }
    assert!(!health.may_write());
    assert!(health.may_read());
}

#[test]
fn a_read_only_file_system_can_be_read() {
    let health = Health::default();
    assert!(health.refused(DiskOperation::Sync));
    assert!(!health.may_write());
    assert!(health.may_read());
}

#[test]
fn only_a_probe_closes_an_open_circuit() {
    let (health, now) = (Health::default(), timer::now());
    fail(&health, DiskOperation::Sync);
    assert!(!health.begin_probe(now), "it is left alone at first");
    let due = now + PROBE_AFTER * 2;
    assert!(health.begin_probe(due));
    assert!(!health.begin_probe(due + PROBE_AFTER * 100), "one that hangs is not followed by another");
    health.succeeded(DiskOperation::Sync);
    assert!(!health.may_write(), "a late answer");
    health.probed(true, false, due);
    assert!(!health.may_write());
    assert!(!health.begin_probe(due));
    assert!(health.begin_probe(due + PROBE_AFTER));
    health.probed(true, true, due);
    assert!(health.may_write());
    health.failed(DiskOperation::Sync, timer::now());
    assert!(!health.may_write(), "it was on probation");
    assert!(health.begin_probe(due + PROBE_AFTER * 9));
    health.probed(true, true, due);
    health.succeeded(DiskOperation::Sync);
    health.failed(DiskOperation::Sync, timer::now());
    assert!(health.may_write(), "it has proved itself");
}

#[test]
fn a_healthy_volume_is_not_probed() {
    let health = Health::default();
    assert!(!health.begin_probe(timer::now() + PROBE_AFTER * 9));
    fail(&health, DiskOperation::Read);
    health.attached();
    assert!(health.may_write());
}

#[test]
fn one_interruption_of_many_requests_is_one_failure() {
    let (health, since) = (Health::default(), timer::now());
    for _ in 0..100 {
        assert!(!health.failed(DiskOperation::Sync, since));
    }
    assert_eq!(health.writes(), CircuitState::Suspect(1));
    health.failed(DiskOperation::Read, since);
    assert_eq!(health.reads(), CircuitState::Suspect(1), "each circuit counts by itself");
    health.failed(DiskOperation::Sync, timer::now());
    assert!(health.failed(DiskOperation::Sync, timer::now()));
}
