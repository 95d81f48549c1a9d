//! Conditions on the key of SSE-KMS. One key has several ids: its name, an alias, and the ARN that replies contain. A policy that
//! names one of them applies to all.

use super::Value;
use super::matcher::ValueMatcher;
use super::operator::Comparison;
use crate::policy::EvaluationContext;
use crate::s3::encryption::key_name;

/// The condition key.
const CONDITION_KEY: &str = "s3:x-amz-server-side-encryption-aws-kms-key-id";

/// The keys that a condition names.
#[derive(Debug, Clone)]
pub(super) struct NamedKeys {
    /// Names without a wildcard or a variable.
    names: Vec<String>,
    /// Last segments of all names, except those of only wildcards: such a value selects an account or a region, and no key.
    segments: Option<ValueMatcher>,
    ignores_case: bool,
}

impl NamedKeys {
    pub(super) fn of(
        condition_key: &str,
        comparison: Comparison,
        values: &[String],
        variables: bool,
    ) -> Self {
        let compares_ids = condition_key.eq_ignore_ascii_case(CONDITION_KEY) && comparison.compares_text();
        let ids = || values.iter().filter(|_| compares_ids);
        let names = ids().map(|id| name_in(id)).filter(|name| !name.contains(['*', '?', '$']));
        let segments = ids().map(|id| key_name(id)).filter(|name| !name.trim_matches(['*', '?']).is_empty());
        let segments: Vec<String> = segments.map(str::to_owned).collect();
        let as_text = if matches!(comparison, Comparison::Arn) { Comparison::TextLike } else { comparison };
        Self {
            names: names.map(str::to_owned).collect(),
            segments: compares_ids.then(|| ValueMatcher::new(as_text, &segments, variables).ok()).flatten(),
            ignores_case: matches!(comparison, Comparison::TextIgnoringCase),
        }
    }

    /// Returns whether a value of a request is an id of one of the keys.
    ///
    /// The key service reads only the last segment of a name, where AWS has different keys. So names that end alike match if
    /// that `restricts` access, and not if it grants access.
    pub(super) fn contains(&self, id: &Value<'_>, restricts: bool, context: &EvaluationContext<'_>) -> bool {
        let Some(segments) = &self.segments else { return false };
        let id = id.text();
        if restricts {
            return segments.matches(&Value::Text(key_name(&id).into()), context);
        }
        let sent = name_in(&id);
        self.names.iter().any(|name| name == sent || self.ignores_case && name.eq_ignore_ascii_case(sent))
    }
}

/// Returns the name in `name`, `alias/name` or an ARN that ends with `key/name` or `alias/name`. It can contain slashes.
fn name_in(id: &str) -> &str {
    match id.split_once('/') {
        Some((kind, name)) if kind == "alias" || kind.starts_with("arn:") => name,
        _ => id,
    }
}
