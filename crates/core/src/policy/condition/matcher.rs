//! Values in a policy, parsed for the comparison with values of a request.

use std::cmp::Ordering;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::date;
use super::key::ConditionKey;
use super::operator::Comparison;
use super::value::Value;
use crate::base::Network;
use crate::base::Timestamp;
use crate::policy::EvaluationContext;
use crate::policy::arn::Arn;
use crate::policy::arn::ArnPattern;
use crate::policy::document::PolicyError;
use crate::policy::pattern::Pattern;
use crate::policy::pattern::Syntax;

/// Comparison with the values of a policy. One of them must match.
#[derive(Debug, Clone)]
pub(super) enum ValueMatcher {
    Text(Vec<Pattern>),
    TextIgnoringCase(Vec<Pattern>),
    Number(fn(Ordering) -> bool, Vec<f64>),
    Date(fn(Ordering) -> bool, Vec<Timestamp>),
    Binary(Vec<Vec<u8>>),
    Address(Vec<Network>),
    Arn(Vec<ArnPattern>),
    /// `true` requires that the key has no value, `false` that it has one.
    Null(Vec<bool>),
}

impl ValueMatcher {
    /// Parses the values of a policy.
    pub fn new(comparison: Comparison, values: &[String], variables: bool) -> Result<Self, PolicyError> {
        let text = Syntax { wildcards: false, variables };
        let like = Syntax { wildcards: true, variables };
        let patterns =
            |syntax| values.iter().map(|value| Pattern::parse(value, syntax)).collect::<Result<_, _>>();
        Ok(match comparison {
            Comparison::Text => Self::Text(patterns(text)?),
            Comparison::TextLike => Self::Text(patterns(like)?),
            Comparison::TextIgnoringCase | Comparison::Bool => Self::TextIgnoringCase(patterns(text)?),
            Comparison::Number(order) => Self::Number(order, each(values, "a number", number)?),
            Comparison::Date(order) => Self::Date(order, each(values, "a date", date::parse)?),
            Comparison::Binary => Self::Binary(each(values, "Base64", |value| STANDARD.decode(value).ok())?),
            Comparison::Address => {
                Self::Address(each(values, "an IP address or network", |value| value.parse().ok())?)
            }
            Comparison::Arn => {
                let arns = values.iter().map(|value| ArnPattern::parse(value, variables));
                // Values that are not ARNs never match.
                Self::Arn(arns.collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
            }
            Comparison::Null => Self::Null(each(values, "true or false", truth)?),
        })
    }

    /// Returns whether a value of the request matches.
    pub fn matches(&self, value: &Value<'_>, context: &EvaluationContext<'_>) -> bool {
        match self {
            Self::Text(patterns) => {
                let text = value.text();
                patterns.iter().any(|pattern| pattern.matches(&text, context))
            }
            Self::TextIgnoringCase(patterns) => {
                let text = value.text().to_lowercase();
                let mut texts = patterns.iter().filter_map(|pattern| pattern.text(context));
                texts.any(|pattern| pattern.to_lowercase() == text)
            }
            Self::Number(order, numbers) => {
                let value = number(&value.text());
                numbers
                    .iter()
                    .any(|number| value.and_then(|value| value.partial_cmp(number)).is_some_and(order))
            }
            Self::Date(order, times) => {
                value.time().is_some_and(|value| times.iter().any(|time| order(value.cmp(time))))
            }
            Self::Binary(values) => values.iter().any(|bytes| bytes == value.text().as_bytes()),
            Self::Address(networks) => {
                value.address().is_some_and(|value| networks.iter().any(|network| network.contains(value)))
            }
            Self::Arn(patterns) => {
                let text = value.text();
                Arn::parse(&text)
                    .is_some_and(|arn| patterns.iter().any(|pattern| pattern.matches(&arn, context)))
            }
            Self::Null(_) => false,
        }
    }

    /// Returns the condition keys that variables in the values refer to.
    pub fn keys(&self) -> Vec<&ConditionKey> {
        match self {
            Self::Text(patterns) | Self::TextIgnoringCase(patterns) => {
                patterns.iter().flat_map(Pattern::keys).collect()
            }
            Self::Arn(arns) => arns.iter().flat_map(ArnPattern::fields).flat_map(Pattern::keys).collect(),
            _ => Vec::new(),
        }
    }
}

/// Parses every value. The error names the first value that is not `expected`.
fn each<T>(
    values: &[String],
    expected: &str,
    read: impl Fn(&str) -> Option<T>,
) -> Result<Vec<T>, PolicyError> {
    let value = |value: &String| {
        read(value).ok_or_else(|| PolicyError::syntax(format!("'{value}' is not {expected}")))
    };
    values.iter().map(value).collect()
}

fn number(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.is_finite())
}

fn truth(text: &str) -> Option<bool> {
    text.to_ascii_lowercase().parse().ok()
}
