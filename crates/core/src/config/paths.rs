//! Paths in settings: ranges of volumes, and syntax that only a shell expands.
//!
//! A file or directory whose name is exactly the text of the setting takes precedence over the meaning of the text, so
//! that a server finds its data again.

use std::path::Path;

use super::Setting;
use super::braces;

/// Returns the paths that a text stands for: several for a volume with a range such as `{1...4}`.
pub(super) fn expand(
    setting: &Setting,
    text: &str,
    warnings: &mut Vec<String>,
) -> Result<Vec<String>, String> {
    let literal = expand_ranges(setting, text, braces::THREE_DOTS)?;
    let meant = expand_ranges(setting, text, braces::TWO_DOTS);
    let unexpanded = unexpanded(text);
    if unexpanded.is_none() && meant.as_ref() == Ok(&literal) {
        return Ok(literal);
    }
    if literal.iter().any(|path| Path::new(path).exists()) {
        warnings.push(format!("{}: {}", setting.key, literal_warning(text)));
        return Ok(literal);
    }
    unexpanded.map_or(meant, Err)
}

/// Returns whether there is a file or directory with exactly this name.
pub(super) fn exists(setting: &Setting, text: &str) -> bool {
    let paths = expand_ranges(setting, text, braces::THREE_DOTS);
    paths.is_ok_and(|paths| paths.iter().any(|path| Path::new(path).exists()))
}

/// Returns the warning about a name that is used although it probably means another path.
pub(super) fn literal_warning(text: &str) -> String {
    format!(
        "{text} is used without any change, because a file or directory with exactly this name exists; if you mean another \
         path, stop the server, move the data there, and write the complete path"
    )
}

fn expand_ranges(setting: &Setting, text: &str, dots: &str) -> Result<Vec<String>, String> {
    if setting.many { braces::expand(text, dots) } else { Ok(vec![text.to_owned()]) }
}

/// Returns an error message if only a shell expands a part of this path: `~` at the beginning, or a variable.
pub(super) fn unexpanded(text: &str) -> Option<String> {
    let is_name = |char: char| char.is_ascii_alphabetic() || matches!(char, '_' | '{' | '(');
    let is_variable = |at: &usize| text[at + 1..].starts_with(is_name);
    let start = match text.starts_with('~') {
        true => 0,
        false => text.match_indices('$').map(|(at, _)| at).find(is_variable)?,
    };
    let syntax = text[start..].split('/').next()?;
    Some(format!("only a shell expands {syntax} in {text}; write the complete path"))
}

#[cfg(test)]
#[path = "paths_tests.rs"]
mod tests;
