//! Conditions on the key of SSE-KMS. One key has several ids: its name, an alias, and the ARN that replies contain. A policy that
//! names one of them applies to all.

use super::Value;
use super::operator::Comparison;

/// The condition key.
const CONDITION_KEY: &str = "s3:x-amz-server-side-encryption-aws-kms-key-id";

/// The keys that a condition names without a wildcard or a variable.
#[derive(Debug, Clone)]
pub(super) struct NamedKeys {
    names: Vec<String>,
    ignores_case: bool,
}

impl NamedKeys {
    pub(super) fn of(condition_key: &str, comparison: Comparison, values: &[String]) -> Self {
        let compares_ids = condition_key.eq_ignore_ascii_case(CONDITION_KEY) && comparison.compares_text();
        let names = values.iter().filter(|_| compares_ids).map(|id| name_in(id));
        Self {
            names: names.filter(|name| !name.contains(['*', '?', '$'])).map(str::to_owned).collect(),
            ignores_case: matches!(comparison, Comparison::TextIgnoringCase),
        }
    }

    /// Returns whether a value of a request is an id of one of the keys.
    ///
    /// The key service reads only the last segment of a name, where AWS has different keys. So names that end alike match if
    /// that `restricts` access, and not if it grants access.
    pub(super) fn contains(&self, id: &Value<'_>, restricts: bool) -> bool {
        self.names.iter().any(|name| {
            let id = id.text();
            let (name, sent) = if restricts {
                (last_segment(name), last_segment(&id))
            } else {
                (name.as_str(), name_in(&id))
            };
            name == sent || self.ignores_case && name.eq_ignore_ascii_case(sent)
        })
    }
}

/// Returns the name in `name`, `alias/name` or an ARN that ends with `key/name` or `alias/name`. It can contain slashes.
fn name_in(id: &str) -> &str {
    match id.split_once('/') {
        Some((kind, name)) if kind == "alias" || kind.starts_with("arn:") => name,
        _ => id,
    }
}

fn last_segment(id: &str) -> &str {
    id.rsplit('/').next().unwrap_or(id)
}
