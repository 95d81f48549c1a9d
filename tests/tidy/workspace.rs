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
    let modules: Vec<&str> =
        sources.iter().filter_map(|(path, _)| path.strip_prefix(COMPAT)?.strip_suffix(".rs")).collect();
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
