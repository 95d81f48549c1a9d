#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use holdall_core::base::Timestamp;

fn version(id: &str, millis: u64, size: u64) -> SourceVersion {
    SourceVersion {
        key: "key".to_owned(),
        id: id.to_owned(),
        modified: Timestamp::from_millis(millis),
        size,
        ..SourceVersion::default()
    }
}

const IDS: [&str; 3] = [
    "9f6c3be2-463f-4771-a6c7-1204baaa3ff2",
    "1f6c3be2-463f-4771-a6c7-1204baaa3ff2",
    "5f6c3be2-463f-4771-a6c7-1204baaa3ff2",
];

#[test]
fn positions_are_in_the_order_of_versions() {
    // Two versions of the same millisecond, and one whose clock was behind.
    let versions =
        vec![version(IDS[0], 7, 1), version(IDS[1], 9, 1), version(IDS[2], 9, 1), version("null", 1, 1)];
    let changes = compare(versions, Vec::new(), false);
    let positions: Vec<_> = changes.missing.iter().map(|(_, id)| id.position()).collect();
    assert!(positions.is_sorted_by(|left, right| left < right), "{positions:?}");
    let ids: Vec<_> = changes.missing.iter().map(|(_, id)| id.to_string()).collect();
    assert_eq!(ids, ["null", IDS[2], IDS[1], IDS[0]]);
}

#[test]
fn differences_are_found() {
    let source = vec![
        version(IDS[0], 4000, 4),
        version(IDS[1], 3000, 3),
        version(IDS[2], 2000, 2),
        version("null", 1000, 1),
    ];
    let mut target = source.clone();
    target[0].size = 5;
    target[1].modified = Timestamp::from_millis(3999);
    target[2].tags = vec![("a".to_owned(), "b".to_owned())];
    target[3] = version("00000000000000010000000000000002", 1, 1);
    let changes = compare(source, target, false);
    let ids = |list: &[(SourceVersion, VersionId)]| {
        list.iter().map(|(version, _)| version.id.clone()).collect::<Vec<_>>()
    };
    assert_eq!(
        (ids(&changes.missing), ids(&changes.different)),
        (vec!["null".to_owned()], vec![IDS[0].to_owned()])
    );
    assert_eq!(
        (ids(&changes.other_tags), ids(&changes.equal)),
        (vec![IDS[2].to_owned()], vec![IDS[1].to_owned()])
    );
    assert_eq!(changes.extra.len(), 1);
}

/// After the switch, users write here.
#[test]
fn a_newer_null_version_stays() {
    let changes = compare(vec![version("null", 5000, 1)], vec![version("null", 6000, 2)], false);
    assert_eq!((changes.newer.len(), changes.different.len()), (1, 0));
    let changes = compare(vec![version("null", 6000, 1)], vec![version("null", 5000, 2)], false);
    assert_eq!((changes.newer.len(), changes.different.len()), (0, 1));
}

/// Otherwise each pass would copy them again.
#[test]
fn ids_that_cannot_be_kept_get_the_same_id_in_each_pass() {
    let ours = "00000000000000010000000000000002";
    for id in [ours, &"x".repeat(60), "short"] {
        let first = compare(vec![version(id, 5, 1)], Vec::new(), false);
        let given = first.missing[0].1.to_string();
        assert_ne!(given, id);
        let second = compare(vec![version(id, 5, 1)], vec![version(&given, 5, 1)], false);
        assert_eq!(second.equal.len(), 1, "{id}");
    }
    assert_eq!(compare(vec![version(ours, 5, 1)], Vec::new(), true).missing[0].1.to_string(), ours);
}

#[test]
fn a_key_that_the_source_cannot_read_is_not_older_than_its_copy() {
    let changes = compare(vec![version("null", 0, 0)], vec![version("null", 5000, 3)], false);
    assert_eq!((changes.different.len(), changes.newer.len()), (1, 0));
}
