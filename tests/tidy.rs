//! Checks the rules of this repository. ARCHITECTURE.md and CONTRIBUTING.md explain them.
//!
//! A text search is enough, because the style makes all imports visible: one `use crate::…;` per line, no braces
//! after `crate::`, no globs, no `super::super`. Comments and the contents of strings are removed before the search.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

#[path = "tidy/documents.rs"]
mod documents;
#[path = "tidy/gateway.rs"]
mod gateway;
#[path = "tidy/homes.rs"]
mod home_list;
#[path = "tidy/names.rs"]
mod names;
#[path = "tidy/rows.rs"]
mod rows;
#[path = "tidy/security.rs"]
mod security;
#[path = "tidy/terminal.rs"]
mod terminal;
#[path = "tidy/time.rs"]
mod time;
#[path = "tidy/workspace.rs"]
mod workspace;

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::path::PathBuf;

use home_list::HOMES;

/// Rank of each module. A module can only import modules of a lower rank.
const RANKS: &[(&str, u8)] = &[
    ("compat", 18),
    ("cli", 17),
    ("check", 16),
    ("import", 15),
    ("server", 15),
    ("console", 14),
    ("api", 13),
    ("http", 12),
    ("gateway", 11),
    ("brokers", 11),
    ("ops", 10),
    ("jobs", 10),
    ("iam", 9),
    ("recovery", 8),
    ("store", 7),
    ("local", 6),
    ("resources", 5),
    ("client", 4),
    ("meta", 4),
    ("volume", 4),
    ("auth", 3),
    ("policy", 3),
    ("select", 3),
    ("thumbnail", 3),
    ("tls", 3),
    ("crypto", 2),
    ("s3", 2),
    ("config", 2),
    ("sys", 1),
];

/// The module with the lowest rank. All modules can import it, and it imports none.
const BASE: &str = "base";

/// Forbidden imports in spite of a lower rank: importing module, imported module.
const FORBIDDEN_IMPORTS: &[(&str, &str)] = &[
    ("volume", "s3"),
    ("http", "meta"),
    ("http", "volume"),
    ("api", "meta"),
    ("api", "volume"),
    ("console", "meta"),
    ("console", "volume"),
    ("gateway", "meta"),
    ("gateway", "volume"),
    ("ops", "volume"),
    ("iam", "volume"),
    ("auth", "config"),
    ("policy", "config"),
];

/// Modules with blocking code only, which tests can run without an async runtime.
const SYNCHRONOUS: [&str; 10] =
    ["base", "sys", "s3", "config", "crypto", "auth", "policy", "select", "meta", "volume"];

/// Asynchronous code in these modules: the client of a database on other machines, and the timer.
const ASYNCHRONOUS: [&str; 2] = ["meta/sql/", "sys/timer/"];

/// Folder of the released paths.
const COMPAT: &str = "src/compat/";

/// Maximum number of lines in a source file.
const FILE_LINES: usize = 600;

/// Files that can be longer, each with its reason.
const LONGER: [(&str, &str); 1] = [("conformance/boto3/suite.py", "a flat list of checks with one client")];

/// File names that do not describe the content.
const VAGUE_NAMES: [&str; 9] =
    ["util", "utils", "helper", "helpers", "common", "manager", "misc", "shared", "types"];

/// Hosts that can appear in files with pinned dependencies.
const REGISTRIES: [&str; 8] = [
    "github.com",
    "registry.npmjs.org",
    "crates.io",
    "static.crates.io",
    "www.apache.org",
    "maven.apache.org",
    "repo.maven.apache.org",
    "www.w3.org",
];

/// Folders whose comments are checked for plain language.
const PLAIN_LANGUAGE: [&str; 4] = ["benches/", "crates/", "src/", "tests/"];

/// Words that must not begin a comment. A comment on a type begins with a noun, a comment on a function with a verb
/// such as "Returns", and a comment on a boolean field with "`true` if".
const FIRST_WORDS: [&str; 7] = ["What", "Whether", "Who", "Whom", "Whoever", "Somebody", "Nobody"];

/// Words that are hard to read and have no technical meaning. Comments name the client, job or operator instead of
/// "somebody", and write "again" instead of "anew".
const HARD_WORDS: [&str; 8] =
    ["amiss", "anew", "custody", "deeds", "everybody", "somebody", "whoever", "whomever"];

/// Directories without tracked files.
const UNTRACKED: [&str; 10] = [
    ".cargo",
    ".git",
    "target",
    "data",
    ".venv",
    "node_modules",
    "__pycache__",
    "corpus",
    "artifacts",
    ".cache",
];

#[test]
fn modules_import_lower_ranks_only() {
    report(each_source(ranks));
}

#[test]
fn dependencies_are_used_in_their_modules_only() {
    report(each_source(homes));
}

#[test]
fn imports_are_visible() {
    report(each_source(imports));
}

#[test]
fn modules_begin_with_a_description() {
    let problems = sources().into_iter().filter_map(|(path, text)| opening(&path, &text)).collect();
    report(problems);
}

#[test]
fn files_are_short_and_have_clear_names() {
    let mut problems = Vec::new();
    for (path, text) in tree(&root(), &["rs", "py", "sh"]) {
        let cap = LONGER.iter().find(|(name, _)| path == *name).map_or(FILE_LINES, |_| usize::MAX);
        let lines = text.lines().count();
        if lines > cap {
            problems.push(format!("{path}: {lines} lines, the cap is {cap}"));
        }
        for part in path.split('/').map(|part| part.split('.').next().unwrap_or(part)) {
            if in_package(&path).starts_with("src/") && VAGUE_NAMES.contains(&part) {
                problems.push(format!("{path}: the name '{part}' does not describe the content"));
            }
        }
    }
    for (path, reason) in LONGER {
        if !root().join(path).exists() || reason.is_empty() {
            problems.push(format!("{path}: on the list of longer files without a reason"));
        }
    }
    report(problems);
}

#[test]
fn files_contain_no_paths_of_a_machine() {
    let mut problems = Vec::new();
    for (path, text) in tree(&root(), &[]) {
        problems.extend(machine_paths(&path, &text));
        problems.extend(foreign_hosts(&path, &text));
    }
    report(problems);
}

/// The image is built from some folders only.
#[test]
fn the_image_has_every_file_that_the_program_contains() {
    let recipe = fs::read_to_string(root().join("docker/Dockerfile")).unwrap();
    let copied = fs::read_to_string(root().join(".dockerignore")).unwrap();
    let mut problems = Vec::new();
    for (path, text) in sources() {
        let to_root = "../".repeat(path.matches('/').count());
        for rest in text.split("include_str!(\"").skip(1).filter_map(|rest| rest.strip_prefix(&to_root)) {
            let file = rest.split('"').next().unwrap_or_default();
            if !recipe.contains(&format!("COPY {file}")) || !copied.contains(&format!("!{file}")) {
                problems.push(format!("{path}: the image lacks {file}"));
            }
        }
    }
    report(problems);
}

#[test]
fn comments_are_in_plain_language() {
    report(sources().iter().flat_map(|(path, text)| language(path, text)).collect());
}

#[test]
fn every_rule_can_fail() {
    let violations = [
        ranks("src/jobs/scrub.rs", "use crate::ops::Error;"),
        ranks("src/meta/db.rs", "fn f() -> crate::store::Error {}"),
        ranks("src/volume/format.rs", "use crate::s3::name::ObjectKey;"),
        ranks("src/server/mod.rs", "use holdall_front::cli::Args;"),
        ranks("src/wardrobe/mod.rs", "fn f() {}"),
        ranks("src/base/id.rs", "use crate::sys::clock::Clock;"),
        homes("src/store/commit.rs", "use rocksdb::DB;"),
        homes("src/store/commit.rs", "let x = std::fs::read(path);"),
        homes("src/ops/object/get.rs", "println!()"),
        homes("src/volume/mod.rs", "async fn f() {}"),
        imports("src/ops/object/get.rs", "use crate::{s3, store};"),
        imports("src/ops/object/get.rs", "use super::super::Error;"),
        imports("src/ops/mod.rs", "use super::store;"),
        imports("src/ops/object/get.rs", "#[allow(dead_code, reason = x)]"),
        imports("src/ops/object/get.rs", "#[cfg(test)]\nmod tests {\n"),
        imports("src/ops/object/get.rs", "use crate::s3::*;"),
        opening("src/ops/mod.rs", "use crate::s3;").into_iter().collect(),
        machine_paths("README.md", &format!("cd {}/x", concat!("/ro", "ot"))),
        foreign_hosts("conformance/package-lock.json", "\"resolved\": \"https://mirror.example.net/a.tgz\""),
        language("src/select/mod.rs", "/// Whether there is a row.\n/// What follows is the same sentence."),
        language("src/select/mod.rs", "    // The row is read\n    // anew."),
    ];
    for (number, problems) in violations.iter().enumerate() {
        assert_eq!(problems.len(), 1, "violation {number}: {problems:?}");
    }
    let valid = "// rocksdb::DB\nlet url = \"crate::store // println!\"; use crate::s3::name::ObjectKey; $crate::ops!()";
    let code = blank(valid);
    assert!(ranks("src/auth/mod.rs", &code).is_empty() && homes("src/auth/mod.rs", &code).is_empty());
    assert!(language("src/select/mod.rs", "//! Somebodys\nlet what = \"What anew\";").is_empty());
    assert!(blank("r#\"a \" // b\"# '\"' \"\\\"\" 'a x").contains("'a x"), "{}", blank("'\"' 'a x"));
}

fn ranks(path: &str, code: &str) -> Vec<String> {
    let Some(module) = module(path) else { return Vec::new() };
    let Some(own) = rank(module) else {
        return vec![format!("{path}: {module} has no rank")];
    };
    let mut problems = Vec::new();
    // The program names the modules of the internal crates as `holdall_store::store`.
    for (at, start) in code.match_indices("crate::").chain(code.match_indices("holdall_")) {
        if code[..at].ends_with(|before: char| before.is_alphanumeric() || before == '_' || before == '$') {
            continue;
        }
        let rest = if start == "crate::" {
            &code[at + start.len()..]
        } else {
            code[at..].split_once("::").unwrap_or_default().1
        };
        let target = rest.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
        let Some(other) = rank(target) else { continue };
        if target != module && other >= own {
            problems.push(format!("{path}: {module} (rank {own}) may not import {target} (rank {other})"));
        }
        if FORBIDDEN_IMPORTS.contains(&(module, target)) {
            problems.push(format!("{path}: {module} must not import {target}"));
        }
    }
    problems
}

fn homes(path: &str, code: &str) -> Vec<String> {
    let Some(below) = path.strip_prefix("src/") else {
        return Vec::new();
    };
    let mut problems = Vec::new();
    for (word, homes) in HOMES {
        if uses(code, word) && !homes.iter().any(|home| below.starts_with(home)) {
            problems.push(format!(
                "{path}: {word} can only be used in {}",
                if homes.is_empty() { "no module" } else { homes[0] }
            ));
        }
    }
    let asynchronous =
        ["async fn", "async move", ".await"].iter().any(|word| code.contains(word)) || uses(code, "tokio");
    if module(path).is_some_and(|module| SYNCHRONOUS.contains(&module))
        && !ASYNCHRONOUS.iter().any(|folder| below.starts_with(folder))
        && asynchronous
    {
        problems.push(format!("{path}: this module must be synchronous"));
    }
    problems
}

fn imports(path: &str, code: &str) -> Vec<String> {
    let mut problems = Vec::new();
    let mut ban = |found: bool, what: &str| {
        if found {
            problems.push(format!("{path}: {what}"));
        }
    };
    ban(code.contains("use crate::{"), "braces after crate:: hide an import: write one `use` per line");
    ban(code.contains("super::super"), "super::super hides an import: write crate::…");
    ban(code.contains("::*;") && !path.starts_with(COMPAT), "a glob hides an import: list the used names");
    ban(code.contains("[allow("), "write exceptions as #[expect(…, reason = \"…\")]");
    ban(code.contains("mod tests {"), "tests belong in a separate file: #[path = \"x_tests.rs\"] mod tests;");
    let is_module = path.matches('/').count() == 2 && path.ends_with("/mod.rs");
    ban(is_module && uses(code, "super"), "super:: leaves the module: write crate::…");
    problems
}

fn opening(path: &str, text: &str) -> Option<String> {
    let opens = text.starts_with("//! ") && !text.starts_with("//! (") && text.lines().next()?.len() > 20;
    (path.ends_with("/mod.rs") && !opens)
        .then(|| format!("{path}: begin with a `//!` comment that describes the module"))
}

/// Checks the first words of comments, and searches for hard words.
fn language(path: &str, text: &str) -> Vec<String> {
    let mut problems = Vec::new();
    if !PLAIN_LANGUAGE.iter().any(|folder| path.starts_with(folder)) {
        return problems;
    }
    let mut is_beginning = true;
    for (index, line) in text.lines().enumerate() {
        let Some(comment) = line.trim_start().strip_prefix("//") else {
            is_beginning = true;
            continue;
        };
        let comment = comment.trim_start_matches(['/', '!']).trim();
        let words: Vec<&str> = comment.split(|c: char| !c.is_alphanumeric()).collect();
        if is_beginning && FIRST_WORDS.contains(&words[0]) {
            problems.push(format!("{path}:{}: a comment must not begin with '{}'", index + 1, words[0]));
        }
        let is_hard = |word: &&&str| HARD_WORDS.contains(&word.to_lowercase().as_str());
        let hard = words.iter().filter(is_hard);
        problems.extend(hard.map(|word| format!("{path}:{}: replace the word '{word}'", index + 1)));
        // An empty line ends a paragraph.
        is_beginning = comment.is_empty();
    }
    problems
}

fn machine_paths(path: &str, text: &str) -> Vec<String> {
    let mut problems = Vec::new();
    for directory in ["root", "work", "home/user", "Users"] {
        let needle = format!("/{directory}/");
        for (number, line) in text.lines().enumerate() {
            // Only absolute paths match, and no parts of URLs, of ~/work or of longer paths.
            let absolute = line.match_indices(&needle).any(|(at, _)| {
                !line[..at].ends_with(|before: char| before.is_alphanumeric() || "_-.~}*)".contains(before))
            });
            if absolute
                || line.ends_with(&format!(" /{directory}"))
                || line.contains(&format!("cd /{directory}"))
            {
                problems.push(format!("{path}:{}: a path of one machine ({needle})", number + 1));
            }
        }
    }
    problems.dedup();
    problems
}

fn foreign_hosts(path: &str, text: &str) -> Vec<String> {
    let name = path.rsplit('/').next().unwrap_or(path);
    let pins = ["lock", "lock.json", "requirements.txt", "go.sum", "go.mod", "pom.xml", ".npmrc", "pip.conf"];
    let pinned = pins.iter().any(|end| name.ends_with(end)) || path.ends_with(".cargo/config.toml");
    if !pinned {
        return Vec::new();
    }
    // Lock files of npm also contain links for donations.
    let lines = text.lines().filter(|line| !name.starts_with("package") || line.contains("\"resolved\""));
    let text: String = lines.collect();
    let hosts = text.match_indices("://").map(|(at, _)| {
        let rest = &text[at + 3..];
        rest.split(|c: char| !c.is_ascii_alphanumeric() && !".-".contains(c)).next().unwrap_or_default()
    });
    let mut foreign: Vec<&str> = hosts.filter(|host| !REGISTRIES.contains(host)).collect();
    foreign.sort_unstable();
    foreign.dedup();
    foreign
        .into_iter()
        .map(|host| format!("{path}: the host {host} is not on the list of registries"))
        .collect()
}

/// Returns whether the code contains this name as a path segment or macro.
fn uses(code: &str, word: &str) -> bool {
    let part = |c: char| c.is_alphanumeric() || c == '_';
    code.match_indices(word).any(|(at, _)| {
        let before = code[..at].chars().next_back();
        let after = &code[at + word.len()..];
        let crate_or_macro = word.contains('!') || word.contains("::") || after.starts_with("::");
        let type_or_call = word.starts_with(char::is_uppercase) || word.starts_with("spawn_");
        let clear = before.is_none_or(|c| !part(c) && c != '.') && !code[..at].ends_with("::");
        match type_or_call {
            true => before.is_none_or(|c| !part(c)) && !after.starts_with(part),
            false => clear && crate_or_macro,
        }
    })
}

fn rank(module: &str) -> Option<u8> {
    let ranked = RANKS.iter().find(|(name, _)| *name == module).map(|(_, rank)| *rank);
    if module == BASE { Some(0) } else { ranked }
}

/// Returns the module of a file below `src/`; `None` for `lib.rs` and `main.rs`.
fn module(path: &str) -> Option<&str> {
    let below = path.strip_prefix("src/")?;
    below.split_once('/').map(|(module, _)| module)
}

/// Removes comments and the contents of strings, but keeps line breaks.
fn blank(text: &str) -> String {
    let mut code = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(next) = rest.chars().next() {
        let skipped = if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            rest.find("*/").map_or(rest.len(), |end| end + 2)
        } else if rest.starts_with("r\"") || rest.starts_with("r#") {
            raw_string(rest)
        } else if next == '"' {
            quoted(rest)
        } else if next == '\'' {
            character(rest)
        } else {
            0
        };
        if skipped == 0 {
            code.push(next);
            rest = &rest[next.len_utf8()..];
        } else {
            code.extend(rest[..skipped].chars().filter(|c| *c == '\n'));
            rest = &rest[skipped..];
        }
    }
    code
}

/// Returns the length of the string literal at the start of `text`, including its quotes.
fn quoted(text: &str) -> usize {
    let mut escaped = false;
    for (at, byte) in text.bytes().enumerate().skip(1) {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = true,
            b'"' => return at + 1,
            _ => {}
        }
    }
    text.len()
}

/// Returns the length of a raw string; 0 for a raw identifier (`r#type`).
fn raw_string(text: &str) -> usize {
    let hashes = text[1..].bytes().take_while(|byte| *byte == b'#').count();
    if text.as_bytes().get(1 + hashes) != Some(&b'"') {
        return 0;
    }
    let close = format!("\"{}", "#".repeat(hashes));
    let body = 2 + hashes;
    text[body..].find(&close).map_or(text.len(), |at| body + at + close.len())
}

/// Returns the length of a character literal; 0 for a lifetime.
fn character(text: &str) -> usize {
    let mut chars = text.char_indices().skip(1);
    match (chars.next(), chars.next()) {
        (Some((_, '\\')), Some((after, _))) => text[after + 1..].find('\'').map_or(0, |at| after + at + 2),
        (Some(_), Some((at, '\''))) => at + 1,
        _ => 0,
    }
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Returns all sources of the product without tests: path from the root, and text.
fn sources() -> Vec<(String, String)> {
    let mut files = tree(&root(), &["rs"]);
    files.retain(|(path, _)| in_package(path).starts_with("src/") && !is_unit_test(path));
    assert!(files.len() > 50, "the walk found {} sources", files.len());
    files
}

/// Returns whether a file has unit tests or their fixtures.
fn is_unit_test(path: &str) -> bool {
    let has_name =
        ["_tests.rs", "/tests.rs", "/fixture.rs", "/fuzzing.rs"].iter().any(|end| path.ends_with(end));
    !path.starts_with("tests/") && (has_name || path.contains("/tests/") || path.contains("/fixture/"))
}

/// Applies a rule to the code of each source. The rule gets the path within the package, such as `src/store/mod.rs`.
fn each_source(rule: impl Fn(&str, &str) -> Vec<String>) -> Vec<String> {
    let apply = |(path, text): &(String, String)| {
        let found = rule(in_package(path), &without_released_paths(&blank(text)));
        found.into_iter().map(|problem| problem.replacen(in_package(path), path, 1)).collect::<Vec<_>>()
    };
    sources().iter().flat_map(apply).collect()
}

/// Returns a path without the folder of an internal crate.
fn in_package(path: &str) -> &str {
    path.strip_prefix("crates/").and_then(|below| below.split_once('/')).map_or(path, |(_, rest)| rest)
}

fn without_released_paths(code: &str) -> String {
    code.lines().filter(|line| !line.starts_with("pub use crate::compat::")).collect::<Vec<_>>().join("\n")
}

/// Returns the text files below `directory` with one of these extensions, or with any: path from the root, and text.
fn tree(directory: &Path, extensions: &[&str]) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).expect("a readable directory") {
        let path = entry.expect("an entry").path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if UNTRACKED.contains(&name.as_str()) || path.is_symlink() {
            continue;
        }
        if path.is_dir() {
            files.extend(tree(&path, extensions));
            continue;
        }
        let extension = path.extension().unwrap_or_default().to_string_lossy().into_owned();
        if !extensions.is_empty() && !extensions.contains(&extension.as_str()) {
            continue;
        }
        let short = path.strip_prefix(root()).expect("below the root").to_string_lossy().into_owned();
        if let Ok(text) = fs::read_to_string(&path) {
            files.push((short, text));
        }
    }
    files
}

fn report(problems: Vec<String>) {
    let mut all = String::new();
    for problem in &problems {
        let _ = writeln!(all, "  {problem}");
    }
    assert!(problems.is_empty(), "{} violations:\n{all}", problems.len());
}
