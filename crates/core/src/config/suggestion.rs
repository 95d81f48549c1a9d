//! Corrections of misspelled names and values.

use super::Config;
use super::SETTINGS;
use super::Setting;
use super::given::Given;

/// Maximum number of wrong letters in a name. More would suggest unrelated names.
const WRONG_LETTERS_MAX: usize = 2;

/// Words for `true` and `false` in other programs.
const TRUE: [&str; 4] = ["yes", "on", "1", "enabled"];
const FALSE: [&str; 4] = ["no", "off", "0", "disabled"];

/// Returns the name that is most similar to a misspelled one, if one is similar enough.
pub(super) fn nearest<'a>(misspelled: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let misspelled = misspelled.to_ascii_lowercase();
    let rated = names.map(|name| (distance(&name.to_ascii_lowercase(), &misspelled), name));
    let (wrong, name) = rated.min_by_key(|(wrong, _)| *wrong)?;
    // In a short name, two wrong letters are another word.
    (wrong <= WRONG_LETTERS_MAX && wrong * 2 < name.len()).then_some(name)
}

/// Returns the section that has a setting with this name.
pub(super) fn section_of(name: &str) -> Option<&'static str> {
    let sections = SETTINGS.iter().filter_map(|setting| setting.key.rsplit_once('.'));
    sections.into_iter().find(|(_, known)| *known == name).map(|(section, _)| section)
}

/// Returns the edit distance: the number of letters to insert, remove or replace.
fn distance(from: &str, to: &str) -> usize {
    let mut row: Vec<usize> = (0..=to.len()).collect();
    for (number, letter) in from.bytes().enumerate() {
        let mut diagonal = std::mem::replace(&mut row[0], number + 1);
        for (column, other) in to.bytes().enumerate() {
            let replaced = diagonal + usize::from(letter != other);
            diagonal = row[column + 1];
            row[column + 1] = replaced.min(diagonal + 1).min(row[column] + 1);
        }
    }
    row[to.len()]
}

/// Returns a similar text that the setting accepts.
pub(super) fn corrected(config: &Config, setting: &Setting, text: &str) -> Option<String> {
    let is_accepted = |candidate: &String| {
        let mut config = config.clone();
        (setting.apply)(&mut config, &Given::new(vec![candidate.clone()])).is_some()
    };
    candidates(text.trim()).into_iter().find(is_accepted)
}

/// Returns texts that an operator may mean with `text`.
fn candidates(text: &str) -> Vec<String> {
    let lower = text.to_ascii_lowercase();
    let mut candidates = vec![lower.clone()];
    if TRUE.contains(&lower.as_str()) {
        candidates.push("true".to_owned());
    }
    if FALSE.contains(&lower.as_str()) {
        candidates.push("false".to_owned());
    }
    let digits = lower.find(|char: char| !char.is_ascii_digit()).unwrap_or(lower.len());
    let (number, unit) = lower.split_at(digits);
    let unit = unit.trim();
    if !number.is_empty() && unit.is_empty() {
        candidates.push(format!("{number}s"));
    }
    if !number.is_empty() && unit.bytes().all(|byte| byte.is_ascii_alphabetic()) {
        // `64M` and `64Mi` are sizes, `5min` and `5 minutes` are durations.
        if let Some(first) = unit.chars().next() {
            candidates.push(format!("{number}{}iB", first.to_ascii_uppercase()));
            candidates.push(format!("{number}{first}"));
        }
    }
    if let Some((host, port)) = lower.rsplit_once(':') {
        let address = match host {
            "localhost" => "127.0.0.1",
            "" | "*" => "0.0.0.0",
            host => host,
        };
        candidates.push(format!("{address}:{port}"));
    }
    candidates.push(format!("127.0.0.1:{lower}"));
    if let Some((_, rest)) = lower.split_once("://") {
        candidates.push(rest.split(['/', ':']).next().unwrap_or_default().to_owned());
    }
    candidates
}

#[cfg(test)]
#[path = "suggestion_tests.rs"]
mod tests;
