//! One name for one type. `names.txt` lists the names that several types have, and the list may only shrink.

use std::collections::BTreeMap;

use crate::each_source;
use crate::report;

/// Names whose module says what they mean, by convention: `put::Input`, `store::Error`.
const CONVENTIONS: [&str; 4] = ["Error", "Input", "Output", "Settings"];

/// Number of types in the list. Lower it when the list shrinks; never raise it.
const LISTED_MAX: usize = 391;

/// Returns the names of the structs, enums, traits and type aliases in a file. Associated types and types within
/// functions are indented.
fn defined(path: &str, code: &str) -> Vec<String> {
    // A frozen copy has the name of its internal counterpart.
    if crate::workspace::is_frozen(path) {
        return Vec::new();
    }
    let name = |line: &str| {
        let mut words = line.split(' ').skip_while(|word| word.starts_with("pub") || word.ends_with(')'));
        words.next().filter(|word| ["struct", "enum", "trait", "type"].contains(word))?;
        Some(words.next()?.chars().take_while(|letter| letter.is_alphanumeric()).collect::<String>())
    };
    code.lines().filter_map(name).filter(|name| !CONVENTIONS.contains(&name.as_str())).collect()
}

fn differences(names: Vec<String>, listed: &BTreeMap<&str, usize>) -> Vec<String> {
    let mut counts: BTreeMap<String, usize> = listed.keys().map(|name| ((*name).to_owned(), 0)).collect();
    for name in names {
        *counts.entry(name).or_default() += 1;
    }
    let problem = |(name, count): (String, usize)| match listed.get(name.as_str()).copied().unwrap_or(1) {
        allowed if count > allowed => Some(format!("{name} {count}: give the new type a name of its own")),
        allowed if count < allowed => Some(format!("{name} {count}: lower or remove its line in names.txt")),
        _ => None,
    };
    counts.into_iter().filter_map(problem).collect()
}

#[test]
fn no_further_types_share_a_name() {
    let lines = include_str!("names.txt").lines().map(|line| line.split_once(' ').unwrap());
    let listed: BTreeMap<&str, usize> = lines.map(|(name, count)| (name, count.parse().unwrap())).collect();
    report(differences(each_source(defined), &listed));
    assert_eq!(listed.values().sum::<usize>(), LISTED_MAX);
}

#[test]
fn a_second_type_with_a_name_is_found() {
    let code = "pub(in crate::a) struct Part<T>;\nenum Part {}\n    type Part = u8;\npub struct Input;\ntype Input = u8;";
    assert_eq!(defined("", code), ["Part", "Part"]);
    assert_eq!(differences(defined("", code), &BTreeMap::new()).len(), 1);
    assert_eq!(differences(defined("", code), &BTreeMap::from([("Part", 3)])).len(), 1);
    assert!(differences(defined("", code), &BTreeMap::from([("Part", 2)])).is_empty());
}
