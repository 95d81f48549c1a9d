use super::*;
use crate::base::AccountId;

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
    for kind in RowKind::all().filter(|kind| kind.invalidates == DependentCache::Callers) {
        assert_eq!(kind.fates, [RowFate::Copied; 3], "{}", kind.key);
    }
}

#[test]
fn no_row_travels_without_the_rows_that_it_needs() {
    for (kind, name) in RowKind::all().flat_map(|kind| kind.needs.iter().map(move |name| (kind, name))) {
        let needed =
            RowKind::all().find(|other| other.key == *name).unwrap_or_else(|| panic!("{name} is no kind"));
        for (fate, of_needed) in kind.fates.into_iter().zip(needed.fates) {
            assert!(fate == RowFate::Local || of_needed != RowFate::Local, "{} needs {name}", kind.key);
        }
    }
}

#[test]
fn the_manual_has_the_fate_of_each_kind() {
    let mut groups: Vec<([RowFate; 3], Vec<String>)> = Vec::new();
    for kind in RowKind::all() {
        if groups.iter().all(|(known, _)| *known != kind.fates) {
            groups.push((kind.fates, Vec::new()));
        }
        groups.iter_mut().find(|(known, _)| *known == kind.fates).unwrap().1.push(format!("`{}`", kind.key));
    }
    let line = |(fates, keys): &([RowFate; 3], Vec<String>)| {
        format!(
            "| {} | {} |\n",
            keys.join(" "),
            fates.map(|fate| format!("{fate:?}").to_lowercase()).join(" | ")
        )
    };
    let table: String = groups.iter().map(line).collect();
    assert!(
        include_str!("../../../../../../docs/internals/format.md").contains(&table),
        "docs/internals/format.md needs these rows:\n{table}"
    );
}
