use super::*;

const WRITE: Duration = Duration::from_millis(20);

#[test]
fn a_group_waits_for_clients_that_were_just_answered() {
    let mut gathering = Gathering::default();
    assert_eq!(gathering.wait_for(1), None);
    gathering.written(8, WRITE, 8);
    assert_eq!(gathering.wait_for(8), Some((16, WRITE / SHARE)));
    assert_eq!(gathering.wait_for(16), None);
    gathering.written(8, Duration::from_secs(5), 8);
    assert_eq!(gathering.wait_for(8), Some((16, WAIT_MAX)));
}

#[test]
fn a_single_client_never_waits() {
    let mut gathering = Gathering::default();
    gathering.written(1, WRITE, 0);
    assert_eq!(gathering.wait_for(1), None);
}

#[test]
fn fast_writes_are_not_waited_for() {
    let mut gathering = Gathering::default();
    gathering.written(8, SLOW_WRITE / 2, 8);
    assert_eq!(gathering.wait_for(8), None);
}

#[test]
fn waits_that_bring_nothing_are_rare() {
    let mut gathering = Gathering::default();
    gathering.written(8, WRITE, 8);
    gathering.waited(0);
    for _ in 0..GROUPS_WITHOUT_WAIT {
        assert_eq!(gathering.wait_for(8), None);
        gathering.written(8, WRITE, 8);
    }
    assert!(gathering.wait_for(8).is_some());
    gathering.waited(3);
    assert!(gathering.wait_for(8).is_some());
}
