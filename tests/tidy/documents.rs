//! Paths, links and anchors that documents and source files name must exist.

use std::fs;
use std::path::Path;

use crate::report;
use crate::root;
use crate::tree;

/// Folders whose paths are checked where a document has them in backquotes.
const TOP_FOLDERS: [&str; 10] = [
    "src/",
    "crates/",
    "tests/",
    "docs/",
    "setup/",
    "conformance/",
    "s3-tests/",
    "benches/",
    "docker/",
    "deploy/",
];

/// Beginning of a page that exists only because the messages of released versions name it.
const POINTER: &str = "This page ";

/// Files that name former or missing pages on purpose: output of released versions, and examples for this rule.
const EXEMPT: [&str; 2] = ["tests/fixtures/", "tests/tidy/documents.rs"];

#[test]
fn documents_refer_to_existing_files_and_headings() {
    let documents = tree(&root(), &["md"]);
    report(documents.iter().flat_map(|(path, text)| dead_names(path, text)).collect());
}

#[test]
fn source_files_refer_to_current_pages() {
    let mut files = tree(&root(), &[]);
    files.retain(|(path, _)| !path.ends_with(".md") && !EXEMPT.iter().any(|start| path.starts_with(start)));
    report(files.iter().flat_map(|(path, text)| dead_pages(path, text)).collect());
}

#[test]
fn the_rules_for_names_can_fail() {
    let violations = [
        dead_names("docs/x.md", "see `src/nowhere.rs` and `src/*.rs`"),
        dead_names("docs/x.md", "see [here](nowhere.md) and [there](https://example.net)"),
        dead_names("docs/x.md", "[a](reference/limits.md#callers) and [b](reference/limits.md#nowhere)"),
        dead_names("docs/x.md", "# Here\n[a](#here) and [b](#nowhere)"),
        dead_names("docs/x.md", "see [the old page](settings.md)"),
        dead_pages("src/x.rs", "see docs/reference/limits.md. Or docs/nowhere.md."),
        dead_pages("src/x.rs", "(docs/reference/limits.md#callers, docs/reference/limits.md#nowhere)"),
        dead_pages("x.sh", "$root/docs/settings.md, docs/{page}.md, https://example.net/docs/nowhere.md"),
    ];
    for (number, problems) in violations.iter().enumerate() {
        assert_eq!(problems.len(), 1, "violation {number}: {problems:?}");
    }
    let text = "# `a_b`: C & [d](e.md)\n## Same\n```\n# comment\n```\n    # code\n#hash\n## Same\n";
    assert_eq!(anchors(text), ["a_b-c--d", "same", "same-1"]);
}

/// Checks the paths in backquotes and the relative links of a document.
fn dead_names(path: &str, text: &str) -> Vec<String> {
    let quoted = text.split('`').skip(1).step_by(2);
    let quoted = quoted.filter(|name| TOP_FOLDERS.iter().any(|top| name.starts_with(top)));
    // Shell commands and patterns are no paths.
    let quoted = quoted.filter(|name| !name.contains([' ', '*', '<', '{', '…', '\n']));
    let mut problems: Vec<String> = quoted.filter_map(|name| problem(&root(), name)).collect();
    let folder = root().join(path).with_file_name("");
    let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    for link in links.filter(|link| !link.is_empty() && !link.contains(':')) {
        problems.extend(match link.strip_prefix('#') {
            Some(anchor) => missing_heading(link, text, anchor),
            None => problem(&folder, link),
        });
    }
    problems.iter().map(|problem| format!("{path}: {problem}")).collect()
}

/// Checks the pages of the manual that a file of any other kind names.
fn dead_pages(path: &str, text: &str) -> Vec<String> {
    let is_part = |char: char| char.is_ascii_alphanumeric() || "/._-#:".contains(char);
    let words = text.split(|char| !is_part(char)).filter(|word| !word.contains("://"));
    let names = words.filter_map(|word| Some(word[word.find("docs/")?..].trim_end_matches(['.', ':'])));
    let pages = names.filter(|name| name.ends_with(".md") || name.contains(".md#"));
    pages.filter_map(|page| problem(&root(), page)).map(|problem| format!("{path}: {problem}")).collect()
}

/// Checks a name that is relative to `folder` and can have an anchor.
fn problem(folder: &Path, name: &str) -> Option<String> {
    let (file, anchor) = name.split_once('#').unwrap_or((name, ""));
    if !folder.join(file).exists() {
        return Some(format!("{file} does not exist"));
    }
    let text = file.ends_with(".md").then(|| fs::read_to_string(folder.join(file)).unwrap())?;
    if text.starts_with(POINTER) {
        return Some(format!("{file} has moved; name its new place"));
    }
    missing_heading(name, &text, anchor)
}

fn missing_heading(name: &str, text: &str, anchor: &str) -> Option<String> {
    let exists = anchor.is_empty() || anchors(text).iter().any(|known| known == anchor);
    (!exists).then(|| format!("{name} is no heading"))
}

/// Returns the anchors that GitHub gives the headings of a document.
fn anchors(text: &str) -> Vec<String> {
    let (mut slugs, mut anchors, mut is_code) = (Vec::new(), Vec::new(), false);
    for line in text.lines() {
        is_code ^= line.starts_with("```");
        let heading = line.strip_prefix('#').and_then(|rest| rest.trim_start_matches('#').strip_prefix(' '));
        let Some(slug) = heading.filter(|_| !is_code).map(slug) else { continue };
        let earlier = slugs.iter().filter(|other| **other == slug).count();
        anchors.push(if earlier == 0 { slug.clone() } else { format!("{slug}-{earlier}") });
        slugs.push(slug);
    }
    anchors
}

fn slug(heading: &str) -> String {
    let mut pieces = heading.trim().split("](");
    let mut shown = pieces.next().unwrap_or_default().to_owned();
    shown.extend(pieces.map(|piece| piece.split_once(')').map_or(piece, |(_, rest)| rest)));
    shown.retain(|char| char.is_alphanumeric() || " _-".contains(char));
    shown.to_lowercase().replace(' ', "-")
}
