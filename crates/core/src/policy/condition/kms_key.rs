//! Conditions on the key of SSE-KMS. One key has several ids: its name, an alias, and the ARN that replies contain. A policy that
//! names one of them applies to all.

use super::Value;
use super::operator::Comparison;
use crate::s3::encryption::key_name;

/// The condition key.
const CONDITION_KEY: &str = "s3:x-amz-server-side-encryption-aws-kms-key-id";

/// The keys that a condition names without a wildcard or a variable.
#[derive(Debug, Clone)]
pub(super) struct NamedKeys(Vec<String>);

impl NamedKeys {
    pub(super) fn of(condition_key: &str, comparison: Comparison, values: &[String]) -> Self {
        let compares_ids = condition_key.eq_ignore_ascii_case(CONDITION_KEY) && comparison.compares_text();
        let names = values.iter().filter(|_| compares_ids).map(|id| key_name(id));
        Self(
            names
                .filter(|name| !name.is_empty() && !name.contains(['*', '?', '$']))
                .map(str::to_owned)
                .collect(),
        )
    }

    /// Returns whether a value of a request is an id of one of the keys.
    pub(super) fn contains(&self, id: &Value<'_>) -> bool {
        self.0.iter().any(|name| name == key_name(&id.text()))
    }
}
