//! Names and values of environment variables. Compose files, env files and service managers can pass quotation marks on
//! instead of removing them.

use super::SETTINGS;
use super::Setting;
use super::given::Given;
use super::paths;

/// Returns the variable that a key suggests: `HOLDALL_STORAGE_ENGINES_PARTS` for `storage.engines.parts`.
pub fn variable_for_key(key: &str) -> String {
    format!("HOLDALL_{}", key.replace('.', "_").to_ascii_uppercase())
}

/// Returns the names of the variables of a setting, in the order of their precedence. The short name is first, so that an
/// environment keeps the meaning that it had when only this name was read.
pub(super) fn names(setting: &Setting) -> Vec<String> {
    let mut names = vec![setting.variable.to_owned(), variable_for_key(setting.key)];
    names.dedup();
    names
}

/// Returns the setting that has this variable, under either name.
pub(super) fn setting_of(name: &str) -> Option<&'static Setting> {
    SETTINGS.iter().find(|setting| setting.variable == name || variable_for_key(setting.key) == name)
}

/// Returns the name and the unparsed text of the variable that sets the setting `key`, for a command that loads no other
/// settings. `lookup` returns the text of a variable.
pub fn setting_variable(key: &str, lookup: impl Fn(&str) -> Option<String>) -> Option<(String, String)> {
    let setting = SETTINGS.iter().find(|setting| setting.key == key)?;
    names(setting).into_iter().find_map(|name| {
        let text = lookup(&name)?;
        read(setting, &name, &text, &mut Vec::new()).map(|_| (name, text))
    })
}

/// Returns the texts that the variable `name` has for its setting; `None` if it is not set, or if the other variable of the
/// setting takes precedence.
pub(super) fn read_unless_overridden(
    setting: &Setting,
    (name, text): (&str, &str),
    environment: &[(String, String)],
    warnings: &mut Vec<String>,
) -> Option<Given> {
    let short = environment.iter().rev().find(|(other, _)| other != name && other == setting.variable);
    let Some(winner) = short.and_then(|(short, text)| read(setting, short, text, &mut Vec::new())) else {
        return read(setting, name, text, warnings);
    };
    if read(setting, name, text, &mut Vec::new()).is_some_and(|own| own.list() != winner.list()) {
        let Setting { key, variable, .. } = setting;
        warnings.push(format!(
            "{name} is ignored, because {variable} sets {key} to a different value; remove one of them"
        ));
    }
    None
}

/// Returns the texts of a variable without the quotation marks around them; `None` if it is not set.
///
/// A secret stays unchanged, because quotation marks can be a part of it. The same is true for the path of an existing
/// file or directory.
pub(super) fn read(
    setting: &Setting,
    variable: &str,
    text: &str,
    warnings: &mut Vec<String>,
) -> Option<Given> {
    if setting.is_secret {
        warnings.extend(secret_warning(variable, text));
        return (!text.is_empty()).then(|| Given::new(vec![text.to_owned()]));
    }
    let (literal, meant) = (texts(setting, text), texts(setting, unquoted(text.trim())));
    let choose = |(literal, meant): (&str, &str)| {
        let meant = unquoted(meant);
        if !setting.is_path || literal == meant || !paths::exists(setting, literal) {
            return meant.to_owned();
        }
        warnings.push(format!("{variable}: {}", paths::literal_warning(literal)));
        literal.to_owned()
    };
    let chosen: Vec<String> = literal.into_iter().zip(meant).map(choose).collect();
    (chosen != [""]).then(|| Given::new(chosen))
}

/// Returns a warning if there are quotation marks around a secret. It does not contain the secret.
pub(super) fn secret_warning(variable: &str, text: &str) -> Option<String> {
    let warning = || {
        format!(
            "{variable} has quotation marks around its value, and they are part of the secret; remove them if this is not \
             intended"
        )
    };
    (unquoted(text) != text).then(warning)
}

/// Splits the value of a list at its commas.
fn texts<'a>(setting: &Setting, text: &'a str) -> Vec<&'a str> {
    if setting.many { text.split(',').map(str::trim).collect() } else { vec![text] }
}

/// Removes a matching pair of quotation marks around a text. `"a","b"` has two pairs and stays unchanged.
pub fn unquoted(text: &str) -> &str {
    let within = |mark: char| {
        let text = text.strip_prefix(mark)?.strip_suffix(mark)?;
        (!text.contains(mark)).then_some(text)
    };
    within('"').or_else(|| within('\'')).unwrap_or(text)
}

#[cfg(test)]
#[path = "variable_tests.rs"]
mod tests;
