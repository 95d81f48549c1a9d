#![allow(clippy::unwrap_used, reason = "tests")]

use super::super::user::PersonFacts;
use super::*;

#[test]
fn a_person_is_gone_after_a_week_without_the_directory_whatever_servers_restart() {
    let began = Timestamp::from_secs(1000);
    let row =
        during_outage(&PersonFacts::default().row("ann", "AIDA"), began, began.plus(RECORDED_AFTER)).unwrap();
    assert!(!row.is_gone);
    let restart = began.plus(UNCONFIRMED_MAX / 2);
    assert_eq!(during_outage(&row, restart, restart.plus(RECORDED_AFTER)), None);
    let gone = during_outage(&row, restart, began.plus(UNCONFIRMED_MAX)).unwrap();
    assert!(gone.is_gone);
    assert_eq!(during_outage(&gone, restart, began.plus(UNCONFIRMED_MAX * 2)), None);
}
