//! Conditions as MinIO evaluates them. A negated operator for texts or addresses negates the whole result, also that of a
//! quantifier. Operators for numbers and dates are false without a value, also the negated ones.

use std::borrow::Cow;
use std::cmp::Ordering;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::key::MinioKey;
use super::key::TagList;
use super::key::expand;
use super::wildcard::is_match;
use crate::base::Network;
use crate::base::Timestamp;
use crate::policy::EvaluationContext;
use crate::policy::condition::date;
use crate::policy::document::PolicyError;

#[derive(Debug, Clone)]
pub(super) struct MinioCondition {
    key: MinioKey,
    test: ValueTest,
    is_negated: bool,
}

#[derive(Debug, Clone)]
enum ValueTest {
    Text { comparison: TextComparison, values: Vec<String>, is_for_all: bool },
    Number { order: fn(Ordering) -> bool, value: i64, if_exists: bool },
    Date(fn(Ordering) -> bool, Timestamp),
    Address(Vec<Network>),
    Bool(String),
    Null(bool),
}

#[derive(Debug, Clone, Copy)]
enum TextComparison {
    Exact,
    IgnoringCase,
    Like,
}

impl MinioCondition {
    /// Parses `{"operator": {"key": values}}`.
    pub fn parse(operator: &str, key: &str, values: Vec<String>) -> Result<Self, PolicyError> {
        let unknown =
            || PolicyError::syntax(format!("MinIO has no condition {operator} with these values for {key}"));
        let (name, is_for_all) = match operator.split_once(':') {
            None => (operator, false),
            Some(("ForAnyValue", name)) => (name, false),
            Some(("ForAllValues", name)) => (name, true),
            Some(_) => return Err(unknown()),
        };
        let is_negated = name.starts_with("StringNot") || name == "NotIpAddress";
        let test = ValueTest::parse(name, values, is_for_all).ok_or_else(unknown)?;
        let key = MinioKey::parse(key)
            .ok_or_else(|| PolicyError::syntax(format!("unknown condition key {key}")))?;
        Ok(Self { key, test, is_negated })
    }

    pub const fn uses_tags(&self) -> bool {
        matches!(self.key, MinioKey::Tag(_) | MinioKey::TagKeys)
    }

    /// Returns whether the condition is true for a request. `None` if a variable cannot be replaced.
    pub fn holds(&self, context: &EvaluationContext<'_>, tags: TagList<'_>) -> Option<bool> {
        let given = self.key.values(context, tags);
        let first = given.first().map(|value| &**value);
        let is_met = match &self.test {
            ValueTest::Text { comparison, values, is_for_all } => {
                let values = values.iter().map(|value| expand(value, context)).collect::<Option<Vec<_>>>()?;
                let is_listed =
                    |text: &Cow<'_, str>| values.iter().any(|value| comparison.matches(value, text, context));
                if *is_for_all { given.iter().all(is_listed) } else { given.iter().any(is_listed) }
            }
            ValueTest::Number { order, value, if_exists } => first
                .map_or(*if_exists, |text| text.parse::<i64>().is_ok_and(|number| order(number.cmp(value)))),
            ValueTest::Date(order, value) => {
                first.and_then(date::parse).is_some_and(|time| order(time.cmp(value)))
            }
            ValueTest::Address(networks) => first
                .and_then(|text| text.parse().ok())
                .is_some_and(|address| networks.iter().any(|network| network.contains(address))),
            ValueTest::Bool(value) => first == Some(value.as_str()),
            ValueTest::Null(is_missing) => given.is_empty() == *is_missing,
        };
        Some(is_met != self.is_negated)
    }
}

impl ValueTest {
    fn parse(operator: &str, values: Vec<String>, is_for_all: bool) -> Option<Self> {
        let text = |comparison, values| Self::Text { comparison, values, is_for_all };
        let one = values.first().filter(|_| values.len() == 1);
        Some(match operator {
            "StringEquals" | "StringNotEquals" => text(TextComparison::Exact, values),
            "StringEqualsIgnoreCase" | "StringNotEqualsIgnoreCase" => {
                text(TextComparison::IgnoringCase, values)
            }
            "StringLike" | "StringNotLike" => text(TextComparison::Like, values),
            "BinaryEquals" => {
                let decoded = values.iter().map(|value| String::from_utf8(STANDARD.decode(value).ok()?).ok());
                text(TextComparison::Exact, decoded.collect::<Option<_>>()?)
            }
            "IpAddress" | "NotIpAddress" => {
                Self::Address(values.iter().map(|value| value.parse().ok()).collect::<Option<_>>()?)
            }
            "Bool" => Self::Bool(one?.clone()),
            "Null" => Self::Null(one?.to_ascii_lowercase().parse().ok()?),
            "NumericGreaterThanIfExists" => {
                Self::Number { order: Ordering::is_gt, value: one?.parse().ok()?, if_exists: true }
            }
            _ => match operator.strip_prefix("Numeric") {
                Some(name) => {
                    Self::Number { order: order(name)?, value: one?.parse().ok()?, if_exists: false }
                }
                None => Self::Date(order(operator.strip_prefix("Date")?)?, date::parse(one?)?),
            },
        })
    }
}

impl TextComparison {
    fn matches(self, value: &str, text: &str, context: &EvaluationContext<'_>) -> bool {
        context.spend(1 + text.len() / 16)
            && match self {
                Self::Exact => value == text,
                Self::IgnoringCase => value.to_lowercase() == text.to_lowercase(),
                Self::Like => is_match(value, text, |steps| context.spend(steps)),
            }
    }
}

/// Returns the test for the order of the request's value relative to that of the policy.
fn order(name: &str) -> Option<fn(Ordering) -> bool> {
    Some(match name {
        "Equals" => Ordering::is_eq,
        "NotEquals" => Ordering::is_ne,
        "LessThan" => Ordering::is_lt,
        "LessThanEquals" => Ordering::is_le,
        "GreaterThan" => Ordering::is_gt,
        "GreaterThanEquals" => Ordering::is_ge,
        _ => return None,
    })
}
