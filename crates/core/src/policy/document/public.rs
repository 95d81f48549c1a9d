//! Detects public bucket policies: policies that allow callers which they do not name
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html#access-control-block-public-access-policy-status>).

use crate::policy::arn::Arn;
use crate::policy::condition::matches_listed_values_only;

/// Condition keys that identify the caller or its network. A condition with a fixed value of one of these
/// keys makes a statement non-public.
const RESTRICTING_KEYS: [&str; 16] = [
    "aws:PrincipalAccount",
    "aws:PrincipalArn",
    "aws:PrincipalOrgID",
    "aws:PrincipalOrgPaths",
    "aws:PrincipalServiceName",
    "aws:SourceAccount",
    "aws:SourceArn",
    "aws:SourceOrgID",
    "aws:SourceOrgPaths",
    "aws:SourceOwner",
    "aws:SourceVpc",
    "aws:SourceVpce",
    "aws:userid",
    "s3:DataAccessPointAccount",
    "s3:DataAccessPointArn",
    "s3:x-amz-server-side-encryption-aws-kms-key-id",
];

/// Shortest prefixes of IPv4 and IPv6 networks that count as fixed values. Larger networks are public.
const PREFIX_BITS_MIN: (u32, u32) = (8, 32);

/// Returns whether a condition allows only callers that the policy names.
pub(super) fn is_restricting(operator: &str, key: &str, values: &[String]) -> bool {
    let is = |known: &str| key.eq_ignore_ascii_case(known);
    let is_fixed: fn(&String) -> bool = if is("aws:SourceIp") {
        |value| is_narrow_range(value)
    } else if is("s3:DataAccessPointArn") {
        // Any access point of one account is a fixed value.
        |value| Arn::parse(value).is_some_and(|arn| is_fixed_value(arn.account))
    } else if RESTRICTING_KEYS.iter().any(|known| is(known)) {
        |value| is_fixed_value(value)
    } else {
        return false;
    };
    matches_listed_values_only(operator) && !values.is_empty() && values.iter().all(is_fixed)
}

/// Returns whether the value contains neither a wildcard nor a variable. `anonymous` is the value of several
/// keys for unsigned requests, so it identifies no caller.
fn is_fixed_value(value: &str) -> bool {
    let is_open = value.is_empty() || value.contains(['*', '?']) || value.contains("${");
    !is_open && !value.eq_ignore_ascii_case("anonymous")
}

fn is_narrow_range(range: &str) -> bool {
    let Some((address, bits)) = range.split_once('/') else { return true };
    let bits_min = if address.contains(':') { PREFIX_BITS_MIN.1 } else { PREFIX_BITS_MIN.0 };
    bits.parse().is_ok_and(|bits: u32| bits >= bits_min)
}
