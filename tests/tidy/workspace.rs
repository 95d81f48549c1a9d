//! Rules for the crates of the workspace.

use std::fs;

use crate::COMPAT;
use crate::report;
use crate::root;
use crate::sources;

/// The program would otherwise depend on the frozen paths, which lack everything new.
#[test]
fn the_program_does_not_use_the_released_paths() {
    let sources = sources();
    let modules = sources.iter().filter_map(|(path, _)| path.strip_prefix(COMPAT)?.strip_suffix(".rs"));
    // The program has this module itself.
    let modules: Vec<&str> = modules.filter(|module| *module != "server").collect();
    assert!(modules.contains(&"store"), "{modules:?}");
    let mut problems = Vec::new();
    for (path, text) in
        sources.iter().filter(|(path, _)| path.starts_with("src/") && !path.starts_with(COMPAT))
    {
        let used = modules.iter().filter(|module| text.contains(&format!("crate::{module}::")));
        problems.extend(used.map(|module| format!("{path}: import {module} from its internal crate")));
    }
    report(problems);
}

/// Returns whether a file has only released items.
pub fn is_frozen(path: &str) -> bool {
    path.starts_with(COMPAT) || path.ends_with("/released.rs") || path.ends_with("/released_tests.rs")
}

/// A frozen copy drops the fields that its counterpart has gained.
#[test]
fn the_server_does_not_use_the_frozen_copies() {
    let uses_copy = |(path, text): &(String, String)| !is_frozen(path) && text.contains("::released");
    let users = sources().into_iter().filter(uses_copy);
    report(
        users.map(|(path, _)| format!("{path}: use the internal counterpart of the released type")).collect(),
    );
}

#[test]
fn the_tests_of_all_crates_share_the_builds_of_dependencies() {
    let dependencies = |manifest: &str, table: &str| {
        let text = fs::read_to_string(root().join(manifest)).unwrap();
        let lines =
            text.lines().skip_while(|line| *line != table).skip(1).take_while(|line| !line.starts_with('['));
        let names =
            lines.filter(|line| !line.starts_with('#')).filter_map(|line| line.split([' ', '.']).next());
        let mut names: Vec<String> = names
            .filter(|name| !name.is_empty() && !name.starts_with("holdall-"))
            .map(str::to_owned)
            .collect();
        names.sort();
        names
    };
    assert_eq!(
        dependencies("crates/features/Cargo.toml", "[dependencies]"),
        dependencies("Cargo.toml", "[workspace.dependencies]")
    );
}
