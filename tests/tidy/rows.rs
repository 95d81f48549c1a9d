//! The keys of system rows come from the catalogue, so that each kind declares what copies, checks and deletions do with it.

use super::each_source;
use super::report;

#[test]
fn system_rows_come_from_the_catalogue() {
    report(each_source(undeclared));
}

#[test]
fn the_rule_can_fail() {
    assert_eq!(undeclared("src/store/site.rs", "let row = keys::system(name);").len(), 1);
    assert_eq!(undeclared("src/meta/keys/files.rs", "    system(name)").len(), 1);
    assert!(undeclared("src/meta/keys/mod.rs", "pub fn system(name: &str) -> RowKey {").is_empty());
}

fn undeclared(path: &str, code: &str) -> Vec<String> {
    let in_keys = path.contains("src/meta/keys/") && code.replace("fn system(", "").contains(" system(");
    let is_undeclared = in_keys || code.contains("keys::system(");
    Vec::from_iter(
        is_undeclared
            .then(|| format!("{path}: declare the row in meta/keys/catalogue/system.rs, and use SystemRow")),
    )
}
