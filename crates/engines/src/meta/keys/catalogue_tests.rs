use super::*;

fn example(row: SystemRow) -> RowKey {
    match row.kind() {
        RowKind { owner: RowOwner::Account, .. } => row.key_of(AccountId::MAIN, "name"),
        kind if kind.key.ends_with('/') => row.key("name"),
        _ => row.row(),
    }
}

#[test]
fn each_key_has_the_kind_that_built_it() {
    for row in SystemRow::all() {
        assert_eq!(SystemRow::of(&example(row)), Some(row));
        assert_eq!(row.kind().key.contains('*'), row.kind().owner == RowOwner::Account, "{row:?}");
    }
    for unknown in ["", "commits", "people/1/other/name", "site/"] {
        assert_eq!(SystemRow::of(&crate::meta::keys::system(unknown)), None, "{unknown}");
    }
}

/// After a failover, the rights of callers must be those that the primary had.
#[test]
fn every_copy_gets_the_rows_that_decide_about_callers() {
    for kind in
        SystemRow::all().map(SystemRow::kind).filter(|kind| kind.invalidates == DependentCache::Callers)
    {
        assert_eq!([kind.migration, kind.backup, kind.standby], [RowFate::Copied; 3], "{}", kind.key);
    }
}

#[test]
fn the_manual_has_the_fate_of_each_kind() {
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for kind in SystemRow::all().map(SystemRow::kind) {
        let fates = format!("{:?} | {:?} | {:?}", kind.migration, kind.backup, kind.standby).to_lowercase();
        if groups.iter().all(|(known, _)| *known != fates) {
            groups.push((fates.clone(), Vec::new()));
        }
        groups.iter_mut().find(|(known, _)| *known == fates).unwrap().1.push(format!("`{}`", kind.key));
    }
    let table: String =
        groups.iter().map(|(fates, keys)| format!("| {} | {fates} |\n", keys.join(" "))).collect();
    assert!(
        include_str!("../../../../../docs/format.md").contains(&table),
        "docs/format.md needs these rows:\n{table}"
    );
}
