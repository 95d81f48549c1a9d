//! Ranges such as `{1...4}` and `{1..4}` in the path of a volume.

use std::path::PathBuf;

/// Maximum number of paths from one text. It is more than the number of disks in a machine.
const EXPANSION_MAX: usize = 256;

/// Expands ranges with three dots only.
pub(super) const THREE_DOTS: &str = "...";

/// Expands ranges with two dots, as in a shell, and with three.
pub(super) const TWO_DOTS: &str = "..";

/// Expands every range of numbers: `/mnt/disk{1...3}` gives three paths, `/mnt/{01...12}` keeps the leading
/// zero, and two ranges give every combination. `dots` is the shortest separator of a range. Other braces stay
/// unchanged.
pub(super) fn expand(text: &str, dots: &str) -> Result<Vec<String>, String> {
    let mut paths = Vec::new();
    expand_into(text, dots, &mut paths)?;
    Ok(paths)
}

/// Returns the folders that an operator has named, with the ranges of MinIO's settings expanded.
///
/// # Errors
/// A range is not valid.
pub fn expand_folders(texts: &[String]) -> Result<Vec<PathBuf>, String> {
    let folders = texts.iter().map(|text| expand(text, THREE_DOTS)).collect::<Result<Vec<_>, _>>()?;
    Ok(folders.into_iter().flatten().map(PathBuf::from).collect())
}

fn expand_into(text: &str, dots: &str, paths: &mut Vec<String>) -> Result<(), String> {
    let Some((before, range, after)) = find_range(text, dots) else {
        paths.push(text.to_owned());
        return Ok(());
    };
    let (first, last, width) = parse_range(range)
        .ok_or_else(|| format!("{{{range}}} in {text} is not a range of numbers, such as {{1...4}}"))?;
    for number in first..=last {
        expand_into(&format!("{before}{number:0width$}{after}"), dots, paths)?;
        if paths.len() > EXPANSION_MAX {
            return Err(format!("{{{range}}} in {text} gives more than {EXPANSION_MAX} volumes"));
        }
    }
    Ok(())
}

/// Returns the text before, inside and after the first pair of braces that contains `dots`.
fn find_range<'a>(text: &'a str, dots: &str) -> Option<(&'a str, &'a str, &'a str)> {
    text.match_indices('{').find_map(|(open, _)| {
        let (range, after) = text[open + 1..].split_once('}')?;
        (range.contains(dots) && !range.contains('{')).then_some((&text[..open], range, after))
    })
}

/// Returns the first and last number, and their minimum number of digits.
fn parse_range(range: &str) -> Option<(u32, u32, usize)> {
    let (first, last) = range.split_once(THREE_DOTS).or_else(|| range.split_once(TWO_DOTS))?;
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_number(first) || !is_number(last) {
        return None;
    }
    let width = if first.starts_with('0') { first.len() } else { 1 };
    let (first, last) = (first.parse().ok()?, last.parse().ok()?);
    (first <= last).then_some((first, last, width))
}

#[cfg(test)]
#[path = "braces_tests.rs"]
mod tests;
