//! Operators filter the log by target, so a message keeps the target that it had in a release, wherever its code moves.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::path::Path;

use super::stable_target;

/// A line for each message: the target, and the string in the source.
const RELEASED: &str = include_str!("../../tests/fixtures/released/803f7a82/log-targets.txt");

/// Targets without a message. The sweep reports an orphan that it cannot delete as a failure of its job.
const WITHDRAWN: [&str; 1] = ["holdall::store::blobs::reclaim"];

/// A call of a logging macro.
struct LogCall {
    target: String,
    source: String,
}

/// Returns the target that the arguments of a call name: a string, or a constant of the same file.
fn explicit_target<'a>(arguments: &'a str, file: &'a str) -> Option<&'a str> {
    let (value, _) = arguments.trim_start().strip_prefix("target: ")?.split_once(',')?;
    let declared = file.split_once(&format!("const {value}: &str = ")).map_or(value, |(_, rest)| rest);
    Some(declared.split('"').nth(1).unwrap_or(value))
}

/// Adds the calls in a module and its submodules.
fn collect(path: &Path, module: &str, calls: &mut Vec<LogCall>) {
    if path.is_dir() {
        for entry in std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()) {
            match entry.file_stem().unwrap().to_str().unwrap() {
                name if name.contains("tests") => {}
                "mod" | "lib" => collect(&entry, module, calls),
                name => collect(&entry, &format!("{module}::{name}"), calls),
            }
        }
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        let file = std::fs::read_to_string(path).unwrap();
        for (name, arguments) in file.split("tracing::").skip(1).filter_map(|call| call.split_once("!(")) {
            if ["error", "warn", "info", "debug"].contains(&name) {
                let target = explicit_target(arguments, &file).unwrap_or(module);
                calls.push(LogCall {
                    target: stable_target(target).unwrap_or_else(|| target.to_owned()),
                    source: arguments.split(";\n").next().unwrap().to_owned(),
                });
            }
        }
    }
}

#[test]
fn released_messages_keep_their_targets() {
    let (root, mut calls) = (Path::new(env!("CARGO_MANIFEST_DIR")), Vec::new());
    collect(&root.join("src"), "holdall", &mut calls);
    for folder in std::fs::read_dir(root.join("crates")).unwrap().map(Result::unwrap) {
        collect(&folder.path().join("src"), &format!("holdall_{}", folder.file_name().display()), &mut calls);
    }
    let has_moved = |line: &&str| {
        let (target, message) = line.split_once(' ').unwrap();
        // A message that has another wording now leaves at least some message with its target.
        let is_reworded = !calls.iter().any(|call| call.source.contains(message));
        let is_kept =
            |call: &LogCall| call.target == target && (is_reworded || call.source.contains(message));
        !calls.iter().any(is_kept) && !WITHDRAWN.contains(&target)
    };
    let moved = Vec::from_iter(RELEASED.lines().filter(has_moved));
    assert!(moved.is_empty(), "give these messages their released target: {moved:#?}");
}
