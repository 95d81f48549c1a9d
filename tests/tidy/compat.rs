//! The server itself does not use the released paths of items that have moved.

use std::fs;

use crate::COMPAT;
use crate::each_source;
use crate::report;
use crate::root;

/// Returns the paths that `src/compat/mod.rs` adds to the modules at the top, such as `crate::http::pipeline`.
fn released_paths(code: &str) -> Vec<String> {
    let (mut paths, mut module) = (Vec::new(), String::new());
    for line in code.lines() {
        let name = line.trim_end_matches([';', '{', ' ']).rsplit([' ', ':']).next().unwrap_or_default();
        if line.starts_with("pub mod ") {
            module = if name == "root" { "crate".to_owned() } else { format!("crate::{name}") };
        } else if line.starts_with("    pub ") {
            paths.push(format!("{module}::{name}"));
        }
    }
    paths
}

#[test]
fn the_server_uses_the_current_paths() {
    let mut paths = released_paths(&fs::read_to_string(root().join(COMPAT).join("mod.rs")).unwrap());
    assert!(
        paths.contains(&"crate::http::pipeline".to_owned()) && paths.contains(&"crate::admin".to_owned())
    );
    // The module has the replies of S3 only as released paths.
    paths.push("crate::http::reply;".to_owned());
    report(each_source(|file, code| {
        let is_used = |path: &&String| {
            let mut rests = code.split(path.as_str()).skip(1);
            rests.any(|rest| !rest.starts_with(|next: char| next.is_alphanumeric() || next == '_'))
        };
        paths.iter().filter(is_used).map(|path| format!("{file}: {path} has moved")).collect()
    }));
}
