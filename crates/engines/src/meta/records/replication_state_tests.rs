#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

/// The names of the fields are the format.
#[test]
fn stored_documents_are_read() {
    let text = r#"{"via":["a"],"bypass":{"before":9,"after":null},"lifts_hold":true,"keeps_retention":true,"copy":"c","forces":true,"replaces":true,"upload":"u","reason":"r"}"#;
    let notes: ChangeNotes = serde_json::from_str(text).unwrap();
    assert_eq!(serde_json::to_string(&notes).unwrap(), text);
    assert_eq!(serde_json::to_string(&ChangeNotes::default()).unwrap(), "{}");
    let text = concat!(
        r#"{"error":"e","retries":1,"position":{"site":"s","run":2,"epoch":3,"first_commit":4,"last_commit":5},"#,
        r#""witness":{"key":"k","version":"null","copied":6},"due":["upgrade","copy","rules","compare","repair"],"#,
        r#""pass":{"cause":"copy","error":"p","excluded":7,"differences":8},"differences":9,"was_restored":true,"logged_from":10,"rolled_back":11}"#
    );
    let state: ReplicationState = serde_json::from_str(text).unwrap();
    assert_eq!(serde_json::to_string(&state).unwrap(), text);
    assert_eq!(
        serde_json::from_str::<ReplicationState>(r#"{"later":1}"#).unwrap(),
        ReplicationState::default()
    );
}

#[test]
fn joined_changes_reach_every_site_that_lacks_one_of_them() {
    let via = |sites: &[&str]| ChangeNotes {
        via: Some(sites.iter().map(|site| (*site).to_owned()).collect()),
        ..ChangeNotes::default()
    };
    let mut notes = via(&["a", "b"]);
    notes.join(via(&["b", "c"]));
    assert_eq!(notes, via(&["b"]));
    notes.join(ChangeNotes::default());
    assert_eq!(notes.via, None);
}

#[test]
fn joined_changes_bypass_the_longest_retention_and_leave_the_last() {
    let bypass = |before, after: Option<u64>| {
        Some(RetentionBypass { before: Timestamp::from_secs(before), after: after.map(Timestamp::from_secs) })
    };
    let mut notes = ChangeNotes { bypass: bypass(9, Some(5)), ..ChangeNotes::default() };
    notes.join(ChangeNotes { bypass: bypass(5, None), lifts_hold: true, ..ChangeNotes::default() });
    notes.join(ChangeNotes::default());
    assert_eq!((notes.bypass, notes.lifts_hold), (bypass(9, None), true));
}
