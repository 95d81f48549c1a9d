#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeSet;
use std::path::Path;

use super::*;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/console/page");

fn add_names(folder: &Path, names: &mut BTreeSet<String>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => add_names(&path, names),
            false => _ = names.insert(path.strip_prefix(PAGE).unwrap().to_str().unwrap().to_owned()),
        }
    }
}

/// Declarations are for the type checker only.
#[test]
fn the_binary_contains_every_file_of_the_page() {
    let mut found = BTreeSet::new();
    add_names(Path::new(PAGE), &mut found);
    found.retain(|name| !name.ends_with(".d.ts"));
    let embedded: BTreeSet<String> = FILES.iter().map(|(name, _)| (*name).to_owned()).collect();
    assert_eq!(embedded, found);
}

/// Compressed, as browsers get them. A browser loads one language, and a library only for a file that needs it.
#[test]
fn the_files_of_a_person_and_those_of_an_administrator_are_small() {
    let is_library = |name: &str| name.starts_with("vendor/") && name != "vendor/preact.js";
    let is_administration = |name: &str| name.contains("administration") || name.starts_with("people/");
    let files = FILES.iter().filter(|(name, _)| !is_library(name) && !name.ends_with("en.js"));
    let (of_administrators, of_people): (Vec<&File>, _) =
        files.partition(|(name, _)| is_administration(name));
    for files in [of_people, of_administrators] {
        let bytes: usize = files.iter().map(|(_, content)| compressed(content).len()).sum();
        assert!(bytes < 150_000, "{bytes} bytes");
    }
}
