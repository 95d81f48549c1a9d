//! Tests of the invalidation of cached values.

use futures_util::FutureExt as _;

use super::*;
use crate::base::AccountId;
use crate::meta::keys;
use crate::meta::keys::files;
use crate::meta::keys::identity;

impl ReadTracker<'_> {
    fn load(self, read: impl FnOnce()) -> Dependencies {
        self.track(async { read() }).now_or_never().unwrap().1
    }

    fn change(self, key: &RowKey) {
        self.0.invalidate(&invalidation::hashes_of(key).collect::<Vec<_>>());
    }
}

fn user(name: &str) -> RowKey {
    identity::user(AccountId::MAIN, name)
}

#[test]
fn a_change_invalidates_only_the_values_that_have_read_its_row() {
    let changes = ReadTracker(&Invalidations::default());
    let [ada, bob] = ["ada", "bob"].map(|name| changes.load(|| note_read(&user(name))));
    changes.change(&user("ada"));
    assert_eq!((changes.is_valid(&ada), changes.is_valid(&bob)), (false, true));
    assert!(changes.is_valid(&changes.load(|| note_read(&user("ada")))));
    changes.0.invalidate_all();
    assert!(!changes.is_valid(&bob));
}

#[test]
fn a_change_during_the_load_invalidates_the_value() {
    let changes = ReadTracker(&Invalidations::default());
    let value = changes.load(|| {
        changes.change(&user("ada"));
        note_read(&user("ada"));
    });
    assert!(!changes.is_valid(&value));
}

#[test]
fn a_scan_notices_new_rows_with_its_prefix() {
    let changes = ReadTracker(&Invalidations::default());
    let account = AccountId::MAIN;
    let [ada, bob] = ["ada", "bob"].map(|id| changes.load(|| note_scan(&files::shares_for(account, id))));
    let all_buckets = changes.load(|| note_scan(&keys::bucket("team-")));
    changes.change(&files::share(&format!("{account}/ada/new")));
    assert_eq!([&ada, &bob, &all_buckets].map(|value| changes.is_valid(value)), [false, true, false]);
}

#[test]
fn a_value_with_an_unnumbered_row_ends_with_any_change() {
    let changes = ReadTracker(&Invalidations::default());
    let value = changes.load(|| note_read(&keys::system("other")));
    assert!(changes.is_valid(&value));
    changes.change(&user("ada"));
    assert!(!changes.is_valid(&value));
}

#[test]
fn a_value_depends_on_the_rows_of_the_values_that_it_uses() {
    let changes = ReadTracker(&Invalidations::default());
    let cached = changes.load(|| note_read(&user("ada")));
    let of_cached = changes.load(|| assert!(changes.is_valid(&cached)));
    let of_loaded = changes.load(|| drop(changes.load(|| note_read(&user("ada")))));
    changes.change(&user("bob"));
    assert!(changes.is_valid(&of_cached) && changes.is_valid(&of_loaded));
    changes.change(&user("ada"));
    assert!(!changes.is_valid(&of_cached) && !changes.is_valid(&of_loaded));
}
