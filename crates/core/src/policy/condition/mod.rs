//! Conditions of a statement. A key without a value never matches, so a negated operator is true for it.

mod acl;
pub(super) mod date;
mod key;
mod kms_key;
mod matcher;
mod operator;
mod value;

use acl::NamedGrants;
use kms_key::NamedKeys;
use matcher::ValueMatcher;
use operator::Comparison;
use operator::Operator;
use operator::Quantifier;
use value::Values;

use super::EvaluationContext;
use super::document::Effect;
use super::document::PolicyError;

pub use acl::requested_grants;
pub(super) use key::ConditionKey;
pub(super) use value::Value;

/// One operator applied to one key. All conditions of a statement must be true.
#[derive(Debug, Clone)]
pub(super) struct Condition {
    key: ConditionKey,
    quantifier: Option<Quantifier>,
    is_negated: bool,
    if_exists: bool,
    matcher: ValueMatcher,
    kms_keys: NamedKeys,
    grants: Option<NamedGrants>,
}

impl Condition {
    /// Parses `{"operator": {"key": values}}`.
    pub fn parse(operator: &str, key: &str, values: &[String], variables: bool) -> Result<Self, PolicyError> {
        let Operator { quantifier, comparison, is_negated, if_exists } = Operator::parse(operator)?;
        let kms_keys = NamedKeys::of(key, comparison, values, variables);
        let grants = NamedGrants::of(key, comparison, values, variables);
        let (key, matcher) = (ConditionKey::parse(key)?, ValueMatcher::new(comparison, values, variables)?);
        Ok(Self { key, quantifier, is_negated, if_exists, matcher, kms_keys, grants })
    }

    /// Returns whether the condition is true for a request.
    pub fn holds(&self, context: &EvaluationContext<'_>, effect: Effect) -> bool {
        let values = self.key.values(context);
        if let ValueMatcher::Null(expected) = &self.matcher {
            return expected.contains(&values.is_null());
        }
        let restricts = (effect == Effect::Deny) != self.is_negated;
        if restricts && self.grants.as_ref().is_some_and(|named| named.is_requested(context)) {
            return !self.is_negated;
        }
        let is_met = |value| self.matches(value, restricts, context) != self.is_negated;
        match (self.quantifier, &values) {
            // These operators check for missing values themselves, so `IfExists` changes nothing.
            (Some(Quantifier::All), _) => values.is_null() || values.as_slice().iter().all(is_met),
            (Some(Quantifier::Any), _) => !values.is_null() && values.as_slice().iter().any(is_met),
            (None, Values::None) => self.is_negated || self.if_exists,
            (None, Values::One(value)) => is_met(value),
            // AWS requires a quantifier for keys with several values, and does not define the result without
            // one. Here such a condition never allows a request, and can still deny one.
            (None, Values::Many(values)) => effect == Effect::Deny && values.iter().any(is_met),
        }
    }

    fn matches(&self, value: &Value<'_>, restricts: bool, context: &EvaluationContext<'_>) -> bool {
        let text_matches = self.matcher.matches(value, context);
        match &self.grants {
            Some(named) if !restricts => named.covers(value, text_matches, context),
            _ => text_matches || self.kms_keys.contains(value, restricts, context),
        }
    }

    /// Returns the condition key that the values are compared with.
    pub const fn key(&self) -> &ConditionKey {
        &self.key
    }

    /// Returns the condition keys that the condition reads.
    pub fn keys(&self) -> impl Iterator<Item = &ConditionKey> {
        std::iter::once(&self.key).chain(self.matcher.keys())
    }
}

/// Returns whether only the values in the policy match the operator. A missing key must not match either.
pub(super) fn matches_listed_values_only(operator: &str) -> bool {
    Operator::parse(operator).is_ok_and(|operator| {
        (operator.comparison.compares_text() || matches!(operator.comparison, Comparison::Address))
            && !operator.is_negated
            && !operator.if_exists
            && operator.quantifier != Some(Quantifier::All)
    })
}
