//! Values of environment variables. Compose files, env files and service managers can pass quotation marks on instead of
//! removing them.

use super::Setting;
use super::given::Given;
use super::paths;

/// Returns the texts of a variable without the quotation marks around them; `None` if it is not set.
///
/// A secret stays unchanged, because quotation marks can be a part of it. The same is true for the path of an existing
/// file or directory.
pub(super) fn read(setting: &Setting, text: &str, warnings: &mut Vec<String>) -> Option<Given> {
    let variable = setting.variable;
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
