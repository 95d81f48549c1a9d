//! Names of files: their parts, their order, and their form for a search.

use unicode_normalization::UnicodeNormalization as _;

/// Splits a key into its folder and its name. The name of a folder keeps its slash.
pub(super) fn split(key: &str) -> (&str, &str) {
    key.split_at(key.strip_suffix('/').unwrap_or(key).rfind('/').map_or(0, |slash| slash + 1))
}

/// Returns the folder that a caller must be allowed to list for a recursive view to name a key: that of a file, or the folder itself.
pub(super) fn listed_by(key: &str) -> &str {
    if key.ends_with('/') { key } else { split(key).0 }
}

/// Returns a name in lower case, in one Unicode form, and without the accents of Latin, Greek and Cyrillic letters.
pub fn fold(name: &str) -> String {
    if name.is_ascii() {
        name.to_ascii_lowercase()
    } else {
        name.nfkd()
            .flat_map(char::to_lowercase)
            .filter(|char| !('\u{300}'..='\u{36f}').contains(char))
            .nfc()
            .collect()
    }
}

/// Returns a text that sorts names as people do: without regard to case, and `2` before `10`.
pub(super) fn natural(name: &str) -> String {
    let (folded, mut key) = (fold(name.trim_end_matches('/')), String::new());
    let mut rest = folded.as_str();
    while let Some(start) = rest.find(|char: char| char.is_ascii_digit()) {
        let (text, tail) = rest.split_at(start);
        let digits;
        (digits, rest) = tail.split_at(tail.find(|char: char| !char.is_ascii_digit()).unwrap_or(tail.len()));
        let number = digits.trim_start_matches('0');
        key.extend([text, &format!("0{:03}", number.len()), number]);
    }
    key + rest
}

/// Returns the name of another copy: `report (2).pdf`, or `photos (2)/`.
pub(super) fn numbered(name: &str, number: usize) -> String {
    let end = name.rfind('/').or_else(|| name.rfind('.').filter(|dot| *dot > 0)).unwrap_or(name.len());
    let (stem, extension) = name.split_at(end);
    format!("{stem} ({number}){extension}")
}

/// Returns whether a person can give a file or folder this name. XML cannot contain U+FFFE or U+FFFF, and a sync client deletes its
/// copy of a file whose name it cannot read.
pub(super) fn is_valid(name: &str) -> bool {
    let is_forbidden = |char: char| matches!(char, '/' | '\u{fffe}' | '\u{ffff}') || char.is_control();
    !matches!(name.trim(), "" | "." | "..") && !name.contains(is_forbidden)
}

#[cfg(test)]
#[path = "names_tests.rs"]
mod tests;
