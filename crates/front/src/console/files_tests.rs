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

#[test]
fn the_page_describes_each_job_of_the_manual() {
    let read =
        |path: &str| std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap();
    let (manual, texts) = (
        read("../../docs/reference/jobs.md"),
        read("src/console/page/texts/administration-en.js").replace('\'', ""),
    );
    let jobs = Vec::from_iter(
        manual.lines().filter_map(|line| Some(line.strip_prefix("| `")?.split_once("` |")?.0)),
    );
    let missing = Vec::from_iter(jobs.iter().filter(|job| !texts.contains(&format!("job_{job}:"))));
    assert!(jobs.contains(&"scrub") && missing.is_empty(), "{missing:?}");
}

/// As browsers get them. The PDF library is left out: only a browser without a viewer loads it, when it opens such a file.
/// The browser suite has the limit of the first page.
#[test]
fn all_files_together_are_small() {
    let files = FILES.iter().filter(|(name, _)| !name.starts_with("vendor/pdf"));
    let bytes: usize = files.map(|(name, _)| compressed(&content(name).unwrap()).len()).sum();
    assert!(bytes < 300_000, "{bytes} bytes");
}

#[test]
fn scripts_lose_only_their_doc_comments() {
    let script = "/**\n * a\n */\nf('/** b */');\n  /** @type {C} */ (c).d();\n";
    assert_eq!(without_doc_comments(script), "\n\n\nf('/** b */');\n (c).d();\n");
}
