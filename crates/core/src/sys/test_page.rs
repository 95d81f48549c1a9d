//! Pages of the manual that tests generate from the code.

use std::path::Path;

/// Line that separates the introduction of a page from its generated part.
pub const MARKER: &str = "<!-- The rest of this page is generated from the code by `make reference`. -->";

/// Checks that `text` follows the [`MARKER`] in the page at `path`, which is relative to the repository. With
/// `HOLDALL_RECORD=1`, rewrites that part of the page instead.
///
/// # Panics
/// The page is out of date, or cannot be written.
#[track_caller]
#[expect(clippy::disallowed_methods, reason = "the page is a file of the source tree, not data")]
pub fn assert_current(path: &str, text: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path);
    let page = std::fs::read_to_string(&file).unwrap_or_default();
    let expected = with_generated(&page, text);
    let Some(difference) = first_difference(&page, &expected) else { return };
    let is_recording = std::env::var_os("HOLDALL_RECORD").is_some_and(|value| value == "1");
    assert!(is_recording, "{path} is out of date; run `make reference`\n{difference}");
    if let Err(error) = std::fs::write(&file, expected) {
        panic!("{path} cannot be written: {error}");
    }
}

/// Returns the page with a new generated part. A page without the marker has no introduction.
fn with_generated(page: &str, text: &str) -> String {
    let introduction = page.split_once(MARKER).map_or("", |(introduction, _)| introduction);
    format!("{introduction}{MARKER}\n\n{}\n", text.trim_matches('\n'))
}

/// Describes the first line in which two texts differ.
fn first_difference(page: &str, expected: &str) -> Option<String> {
    let (page, expected): (Vec<&str>, Vec<&str>) = (page.lines().collect(), expected.lines().collect());
    let index = (0..page.len().max(expected.len())).find(|index| page.get(*index) != expected.get(*index))?;
    let [is, should] = [&page, &expected].map(|lines| lines.get(index).copied().unwrap_or("(the end)"));
    Some(format!("line {} is:\n{is}\nbut should be:\n{should}", index + 1))
}

#[cfg(test)]
#[path = "test_page_tests.rs"]
mod tests;
