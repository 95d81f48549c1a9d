use super::*;

fn rules(targets: &[(&str, bool)]) -> Replication {
    let mut replication = Replication::default();
    for &(id, copies_deletes) in targets {
        replication.add(id, &NewRule { id, prefix: "", copies_deletes, copies_existing: false });
    }
    replication
}

#[test]
fn a_target_that_loses_its_deletions_is_named() {
    let before = rules(&[("lost", true), ("kept", true), ("never", false), ("removed", true)]);
    let after = rules(&[("lost", false), ("kept", true), ("never", false)]);
    assert_eq!(losing_deletes(&before, &after), BTreeSet::from(["lost"]));
}
