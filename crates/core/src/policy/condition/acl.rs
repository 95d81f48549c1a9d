//! Conditions on `s3:x-amz-acl` and `s3:x-amz-grant-…`. One grant has many notations: with or without quotes, in a list, in a
//! canned ACL, as a part of full control, or with another name of its account. A comparison with the text of one header would
//! miss the others.

use super::Value;
use super::matcher::ValueMatcher;
use super::operator::Comparison;
use crate::policy::EvaluationContext;
use crate::policy::RequestValues;
use crate::s3::acl::CANNED_ACLS;
use crate::s3::acl::CannedAcl;
use crate::s3::acl::Grantee;
use crate::s3::acl::GranteeAccount;
use crate::s3::acl::Permission;
use crate::s3::acl::RequestedGrantee;

const CANNED_HEADER: &str = "x-amz-acl";

/// The grantees or canned ACLs that a condition names.
#[derive(Debug, Clone)]
pub(super) struct NamedGrants {
    /// The permission of a grant header. `None` for `s3:x-amz-acl`.
    permission: Option<Permission>,
    /// The grantees of each value of the condition, except the values that test the form of the header.
    lists: Vec<Vec<GranteePattern>>,
    /// The single grantees in all values.
    grantees: Vec<GranteePattern>,
}

/// One grantee or canned ACL in a value of a condition.
#[derive(Debug, Clone)]
struct GranteePattern {
    matcher: ValueMatcher,
    /// `true` for `emailAddress=*`, which tests how a request names an account, and not which account it is.
    is_notation: bool,
    /// `true` for `*id=…*`, which requires one account in a list of any accounts.
    is_open: bool,
}

impl GranteePattern {
    fn new(text: String, comparison: Comparison, variables: bool) -> Option<Self> {
        let is_notation = matches!(text.trim_matches(['*', '?', '=', '@']), "" | "emailaddress");
        let is_open = text.ends_with('*')
            && text.strip_prefix("*id=").is_some_and(|id| id.starts_with(char::is_alphanumeric));
        Some(Self { matcher: ValueMatcher::new(comparison, &[text], variables).ok()?, is_notation, is_open })
    }

    fn matches(&self, grantee: &RequestedGrantee, context: &EvaluationContext<'_>) -> bool {
        let matches = |text: String| self.matcher.matches(&text.into(), context);
        let account = account_of(grantee, context).filter(|_| !self.is_notation);
        let names = account.map_or(std::slice::from_ref(grantee), |account| account.names.as_slice());
        names.iter().any(|name| match name {
            RequestedGrantee::Id(id) => matches(format!("id={id}")),
            RequestedGrantee::Email(address) => {
                let text = format!("emailaddress={address}");
                matches(text.to_lowercase()) || matches(text)
            }
            RequestedGrantee::Group(group) => matches(format!("uri={}", group.uri())),
        })
    }
}

impl NamedGrants {
    /// Returns `None` for a condition that compares no ACL.
    pub(super) fn of(key: &str, comparison: Comparison, values: &[String], variables: bool) -> Option<Self> {
        let key = key.to_ascii_lowercase();
        let permission = match key.strip_prefix("s3:").filter(|_| comparison.compares_text())? {
            CANNED_HEADER => None,
            header => Some(Permission::ALL.into_iter().find(|permission| permission.header() == header)?),
        };
        let pattern = |text| GranteePattern::new(text, comparison, variables);
        let patterns = |list: Vec<String>| list.into_iter().map(pattern).collect::<Option<Vec<_>>>();
        let lists = values.iter().map(|value| normalized_list(value));
        Some(Self {
            permission,
            lists: lists.clone().filter(|list| !tests_form(list)).filter_map(patterns).collect(),
            grantees: lists.flatten().filter_map(pattern).collect(),
        })
    }

    /// Returns whether the request makes one of the named grants, in any notation. It decides a match that restricts access.
    pub(super) fn is_requested(&self, context: &EvaluationContext<'_>) -> bool {
        let grants = requested_grants(context.conditions.request);
        let holders = |permission| {
            grants.iter().filter(move |grant| confers(grant, permission, context)).map(|(grantee, _)| grantee)
        };
        let is_granted = |canned| {
            // `public-read-write` differs from `public-read` by its write permission, so that grant stands for it.
            let widest = grants_to_groups(canned)
                .into_iter()
                .max_by_key(|(_, permission)| *permission == Permission::Write);
            widest.is_some_and(|(group, permission)| holders(permission).any(|holder| *holder == group))
        };
        self.lists.iter().any(|list| match (self.permission, list.as_slice()) {
            (Some(permission), _) => {
                holders(permission).count() >= list.len()
                    && list
                        .iter()
                        .all(|named| holders(permission).any(|holder| named.matches(holder, context)))
            }
            (None, [named]) => CANNED_ACLS
                .into_iter()
                .any(|(name, canned)| is_granted(canned) && named.matcher.matches(&name.into(), context)),
            (None, _) => false,
        })
    }

    /// Returns whether the condition names all grantees of a header. It decides a match that permits access. A match of the
    /// whole text does not suffice, because a wildcard can span several grantees.
    pub(super) fn covers(
        &self,
        header: &Value<'_>,
        text_matches: bool,
        context: &EvaluationContext<'_>,
    ) -> bool {
        let listed = RequestedGrantee::in_header(&header.text()).unwrap_or_default();
        let single_values = || self.lists.iter().filter(|list| list.len() == 1).flatten();
        let admits_accounts = single_values()
            .any(|named| named.is_open && listed.iter().any(|grantee| named.matches(grantee, context)));
        let is_permitted = |grantee: &RequestedGrantee| {
            single_values().any(|named| named.matches(grantee, context))
                || text_matches && self.grantees.iter().any(|named| named.matches(grantee, context))
                || admits_accounts && !matches!(grantee, RequestedGrantee::Group(_))
        };
        text_matches && listed.len() <= 1 || !listed.is_empty() && listed.iter().all(is_permitted)
    }
}

/// Returns whether a value tests the form of a header and names no grant, as `*` and `id=*,id=*` do.
fn tests_form(list: &[String]) -> bool {
    list.iter().any(|name| name.trim_matches(['*', '?']).is_empty())
        || list.windows(2).any(|pair| pair[0] == pair[1])
}

/// Returns whether a grant counts for a permission. A grantee that may change the ACL can give itself all. Full control for an
/// owner counts only as such, because nearly every ACL has it.
fn confers(
    (grantee, granted): &(RequestedGrantee, Permission),
    permission: Permission,
    context: &EvaluationContext<'_>,
) -> bool {
    let is_other = matches!(grantee, RequestedGrantee::Group(_))
        || account_of(grantee, context).is_some_and(|account| !account.is_owner);
    *granted == permission || is_other && matches!(granted, Permission::FullControl | Permission::WriteAcp)
}

fn account_of<'a>(
    grantee: &RequestedGrantee,
    context: &'a EvaluationContext<'_>,
) -> Option<&'a GranteeAccount> {
    context.conditions.request.grantees().iter().find(|account| account.has_name(grantee))
}

/// Returns the grants in the grant headers of a request, and those to groups in its canned ACL.
pub fn requested_grants(request: &dyn RequestValues) -> Vec<(RequestedGrantee, Permission)> {
    let canned = request.header(CANNED_HEADER).and_then(|name| CannedAcl::from_name(&name));
    let mut grants = canned.map(grants_to_groups).unwrap_or_default();
    for permission in Permission::ALL {
        let listed =
            request.header(permission.header()).and_then(|text| RequestedGrantee::in_header(&text).ok());
        grants.extend(listed.into_iter().flatten().map(|grantee| (grantee, permission)));
    }
    grants
}

fn grants_to_groups(canned: CannedAcl) -> Vec<(RequestedGrantee, Permission)> {
    let grants = canned.grants("", "").into_iter().filter_map(|grant| match grant.grantee {
        Grantee::Group(group) => Some((RequestedGrantee::Group(group), grant.permission)),
        Grantee::Account(_) => None,
    });
    grants.collect()
}

/// Returns the grantees in a value of a policy as `type=name`, without quotes. Types and e-mail addresses are in lower case.
fn normalized_list(value: &str) -> Vec<String> {
    let mut is_in_variable = false;
    let is_separator = |character| {
        is_in_variable = character == '{' || (is_in_variable && character != '}');
        character == ',' && !is_in_variable
    };
    let normalized = |grantee: &str| match grantee.split_once('=') {
        Some((kind, name)) => format!("{}={}", kind.trim().to_ascii_lowercase(), name.trim()),
        None => grantee.trim().replace("emailAddress", "emailaddress"),
    };
    let folded = |grantee: String| {
        if grantee.contains('@') || grantee.starts_with("emailaddress=") {
            grantee.to_lowercase()
        } else {
            grantee
        }
    };
    value.replace('"', "").split(is_separator).map(normalized).map(folded).collect()
}
