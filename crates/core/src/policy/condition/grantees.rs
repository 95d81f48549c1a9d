//! Conditions on `s3:x-amz-grant-…`. The header lists grantees, with or without quotes. A condition that forbids a grantee
//! is compared with each of them, so that neither a second grantee nor another spelling evades it.

use super::Value;
use super::matcher::ValueMatcher;
use crate::policy::EvaluationContext;
use crate::s3::acl::RequestedGrantee;

/// Beginning of the condition keys.
const CONDITION_KEYS: &str = "s3:x-amz-grant-";

/// Returns whether a condition key is a grant header with a grantee that matches. Unless the match `restricts` access, it must
/// be the only grantee.
pub(super) fn matches(
    key: &str,
    header: &Value<'_>,
    matcher: &ValueMatcher,
    restricts: bool,
    context: &EvaluationContext<'_>,
) -> bool {
    if !key.get(..CONDITION_KEYS.len()).is_some_and(|start| start.eq_ignore_ascii_case(CONDITION_KEYS)) {
        return false;
    }
    let grantees = RequestedGrantee::in_header(&header.text()).unwrap_or_default();
    (restricts || grantees.len() == 1)
        && grantees.iter().flat_map(spellings).any(|text| matcher.matches(&Value::Text(text.into()), context))
}

fn spellings(grantee: &RequestedGrantee) -> [String; 2] {
    let (kind, name) = match grantee {
        RequestedGrantee::Id(id) => ("id", id.as_str()),
        RequestedGrantee::Email(address) => ("emailAddress", address.as_str()),
        RequestedGrantee::Group(group) => ("uri", group.uri()),
    };
    [format!("{kind}={name}"), format!("{kind}=\"{name}\"")]
}
