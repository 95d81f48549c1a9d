#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::meta::keys;

fn key(number: usize) -> RowKey {
    keys::system(&number.to_string())
}

#[test]
fn changes_are_taken_once() {
    let rows = ChangedRows::default();
    assert!(!rows.is_recording());
    rows.start();
    rows.add(vec![key(1), key(2)], true);
    assert!(rows.is_recording() && rows.may_contain(&key(1)) && !rows.may_contain(&key(3)));
    let changes = rows.take();
    assert_eq!((changes.keys.len(), changes.are_incomplete), (2, false));
    assert!(rows.take().keys.is_empty());
}

#[test]
fn too_many_changes_and_failed_writes_require_a_comparison() {
    let rows = ChangedRows::default();
    rows.add((0..KEYS_MAX).map(key).collect(), true);
    rows.add(vec![key(KEYS_MAX)], true);
    let changes = rows.take();
    assert!(changes.are_incomplete && changes.keys.is_empty());
    rows.add(vec![key(1)], false);
    assert!(rows.may_contain(&key(2)));
    assert!(rows.take().are_incomplete);
}
