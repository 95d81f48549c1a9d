//! Conditions on `s3:x-amz-acl` and `s3:x-amz-grant-…`. One grant has many notations: with or without quotes, in a list, in a
//! canned ACL, or as a part of full control. A comparison with the text of one header would miss the others.

use super::Value;
use super::matcher::ValueMatcher;
use super::operator::Comparison;
use crate::policy::EvaluationContext;
use crate::policy::RequestValues;
use crate::s3::acl::CANNED_ACLS;
use crate::s3::acl::CannedAcl;
use crate::s3::acl::Grantee;
use crate::s3::acl::Permission;
use crate::s3::acl::RequestedGrantee;

const CANNED_HEADER: &str = "x-amz-acl";

type Grants = Vec<(RequestedGrantee, Permission)>;

/// The grantees or canned ACLs that a condition names.
#[derive(Debug, Clone)]
pub(super) struct NamedGrants {
    /// The permission of a grant header. `None` for `s3:x-amz-acl`.
    permission: Option<Permission>,
    /// The values of the condition, except those of only wildcards: these test for the header, and name no grant.
    values: ValueMatcher,
    /// The single grantees in all values.
    grantees: ValueMatcher,
}

impl NamedGrants {
    /// Returns `None` for a condition that compares no ACL.
    pub(super) fn of(key: &str, comparison: Comparison, values: &[String], variables: bool) -> Option<Self> {
        let key = key.to_ascii_lowercase();
        let permission = match key.strip_prefix("s3:").filter(|_| comparison.compares_text())? {
            CANNED_HEADER => None,
            header => Some(Permission::ALL.into_iter().find(|permission| permission.header() == header)?),
        };
        let named = values.iter().filter(|value| !value.trim_matches(['*', '?']).is_empty());
        let matcher = |values: Vec<String>| ValueMatcher::new(comparison, &values, variables).ok();
        Some(Self {
            permission,
            values: matcher(named.map(|value| normalized_list(value).join(",")).collect())?,
            grantees: matcher(values.iter().flat_map(|value| normalized_list(value)).collect())?,
        })
    }

    /// Returns whether the request makes one of the named grants, in any notation. It decides a match that restricts access.
    pub(super) fn is_requested(&self, context: &EvaluationContext<'_>) -> bool {
        let grants = requested_grants(context.conditions.request);
        let holders = |permission| {
            grants.iter().filter(move |grant| confers(grant, permission)).map(|(grantee, _)| grantee)
        };
        let is_granted = |canned| {
            // `public-read-write` differs from `public-read` by its write permission, so that grant stands for it.
            let widest = grants_to_groups(canned)
                .into_iter()
                .max_by_key(|(_, permission)| *permission == Permission::Write);
            widest.is_some_and(|(group, permission)| holders(permission).any(|holder| *holder == group))
        };
        match self.permission {
            Some(permission) => holders(permission).any(|grantee| is_named(&self.values, grantee, context)),
            None => CANNED_ACLS
                .into_iter()
                .any(|(name, canned)| is_granted(canned) && self.values.matches(&name.into(), context)),
        }
    }

    /// Returns whether the condition names all grantees of a header. It decides a match that permits access. A match of the
    /// whole text does not suffice, because a wildcard can span several grantees.
    pub(super) fn covers(
        &self,
        header: &Value<'_>,
        text_matches: bool,
        context: &EvaluationContext<'_>,
    ) -> bool {
        match RequestedGrantee::in_header(&header.text()).unwrap_or_default().as_slice() {
            [only] => text_matches || is_named(&self.values, only, context),
            all => text_matches && all.iter().all(|grantee| is_named(&self.grantees, grantee, context)),
        }
    }
}

/// Returns whether a grant counts for a permission. A group that may change the ACL can give itself all. Full control for an
/// account counts only as such, because nearly every ACL has it for the owner.
fn confers((grantee, granted): &(RequestedGrantee, Permission), permission: Permission) -> bool {
    match grantee {
        RequestedGrantee::Group(_) => granted.includes(permission) || *granted == Permission::WriteAcp,
        _ => *granted == permission,
    }
}

fn requested_grants(request: &dyn RequestValues) -> Grants {
    let canned = request.header(CANNED_HEADER).and_then(|name| CannedAcl::from_name(&name));
    let mut grants = canned.map(grants_to_groups).unwrap_or_default();
    for permission in Permission::ALL {
        let listed =
            request.header(permission.header()).and_then(|text| RequestedGrantee::in_header(&text).ok());
        grants.extend(listed.into_iter().flatten().map(|grantee| (grantee, permission)));
    }
    grants
}

fn grants_to_groups(canned: CannedAcl) -> Grants {
    let grants = canned.grants("", "").into_iter().filter_map(|grant| match grant.grantee {
        Grantee::Group(group) => Some((RequestedGrantee::Group(group), grant.permission)),
        Grantee::Account(_) => None,
    });
    grants.collect()
}

fn is_named(matcher: &ValueMatcher, grantee: &RequestedGrantee, context: &EvaluationContext<'_>) -> bool {
    let text = match grantee {
        RequestedGrantee::Id(id) => format!("id={id}"),
        RequestedGrantee::Email(address) => format!("emailaddress={address}"),
        RequestedGrantee::Group(group) => format!("uri={}", group.uri()),
    };
    matcher.matches(&text.into(), context)
}

/// Returns the grantees in a value of a policy as `type=name`, with the type in lower case and without quotes.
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
    value.replace('"', "").split(is_separator).map(normalized).collect()
}
