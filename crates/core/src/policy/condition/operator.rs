//! Names of condition operators
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html>).

use std::cmp::Ordering;

use crate::policy::document::PolicyError;

/// A parsed operator name, such as `ForAnyValue:StringNotLikeIfExists`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Operator {
    pub quantifier: Option<Quantifier>,
    pub comparison: Comparison,
    /// The condition is true if the comparison is false.
    pub is_negated: bool,
    /// The condition is true if the request does not have the key.
    pub if_exists: bool,
}

/// Number of values of the request that must match.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Quantifier {
    All,
    Any,
}

/// Comparison of a value of the request with the values of the policy.
#[derive(Debug, Clone, Copy)]
pub(super) enum Comparison {
    Text,
    TextIgnoringCase,
    TextLike,
    /// Compares numbers: the function gets the order of the request's value relative to the policy's.
    Number(fn(Ordering) -> bool),
    /// Compares dates in the same way.
    Date(fn(Ordering) -> bool),
    Bool,
    Binary,
    Address,
    Arn,
    /// Existence of a value for the key.
    Null,
}

impl Comparison {
    /// Returns whether values are compared as text, with or without wildcards.
    pub(super) const fn compares_text(self) -> bool {
        matches!(self, Self::Text | Self::TextIgnoringCase | Self::TextLike | Self::Arn)
    }
}

/// Name, comparison, and whether the operator is negated.
const OPERATORS: [(&str, Comparison, bool); 27] = [
    ("StringEquals", Comparison::Text, false),
    ("StringNotEquals", Comparison::Text, true),
    ("StringEqualsIgnoreCase", Comparison::TextIgnoringCase, false),
    ("StringNotEqualsIgnoreCase", Comparison::TextIgnoringCase, true),
    ("StringLike", Comparison::TextLike, false),
    ("StringNotLike", Comparison::TextLike, true),
    ("NumericEquals", Comparison::Number(Ordering::is_eq), false),
    ("NumericNotEquals", Comparison::Number(Ordering::is_eq), true),
    ("NumericLessThan", Comparison::Number(Ordering::is_lt), false),
    ("NumericLessThanEquals", Comparison::Number(Ordering::is_le), false),
    ("NumericGreaterThan", Comparison::Number(Ordering::is_gt), false),
    ("NumericGreaterThanEquals", Comparison::Number(Ordering::is_ge), false),
    ("DateEquals", Comparison::Date(Ordering::is_eq), false),
    ("DateNotEquals", Comparison::Date(Ordering::is_eq), true),
    ("DateLessThan", Comparison::Date(Ordering::is_lt), false),
    ("DateLessThanEquals", Comparison::Date(Ordering::is_le), false),
    ("DateGreaterThan", Comparison::Date(Ordering::is_gt), false),
    ("DateGreaterThanEquals", Comparison::Date(Ordering::is_ge), false),
    ("Bool", Comparison::Bool, false),
    ("BinaryEquals", Comparison::Binary, false),
    ("IpAddress", Comparison::Address, false),
    ("NotIpAddress", Comparison::Address, true),
    ("ArnEquals", Comparison::Arn, false),
    ("ArnNotEquals", Comparison::Arn, true),
    ("ArnLike", Comparison::Arn, false),
    ("ArnNotLike", Comparison::Arn, true),
    ("Null", Comparison::Null, false),
];

impl Operator {
    /// Parses the name of an operator.
    pub fn parse(name: &str) -> Result<Self, PolicyError> {
        let (quantifier, rest) = match name.split_once(':') {
            Some(("ForAllValues", rest)) => (Some(Quantifier::All), rest),
            Some(("ForAnyValue", rest)) => (Some(Quantifier::Any), rest),
            _ => (None, name),
        };
        let (base, if_exists) = rest.strip_suffix("IfExists").map_or((rest, false), |base| (base, true));
        let known = OPERATORS.iter().find(|(known, ..)| *known == base);
        match known {
            // `Null` checks for existence itself, so it has neither a suffix nor a quantifier.
            Some((_, Comparison::Null, _)) if if_exists || quantifier.is_some() => None,
            known => known,
        }
        .map(|(_, comparison, is_negated)| Self {
            quantifier,
            comparison: *comparison,
            is_negated: *is_negated,
            if_exists,
        })
        .ok_or_else(|| PolicyError::syntax(format!("unknown condition operator {name}")))
    }
}
