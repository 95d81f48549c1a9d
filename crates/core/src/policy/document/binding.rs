//! Binds the users and roles that a policy names to their unique ids, so that a later one of the same name gets nothing
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html#principal-users>).

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

use super::PolicyDocument;
use crate::base::AccountId;
use crate::policy::arn::Arn;

/// Claim of a federated user: the unique id of the user who has issued the session.
pub const ISSUER_ID: &str = "holdall:IssuerId";

/// Characters of a unique id.
const ID_CHARS: usize = 21;

/// Returns the key of a principal in a map of unique ids. `resource` is the last field of its ARN.
pub fn key(account: Option<AccountId>, resource: &str) -> String {
    format!("{}:{resource}", account.map(|account| account.to_string()).unwrap_or_default())
}

/// Returns whether a text is the unique id of a user, of a role, or of a role with the name of a session.
pub(super) fn is_unique_id(text: &str) -> bool {
    let id = text.split(':').next().unwrap_or_default();
    (id.starts_with("AROA") || id.starts_with("AIDA") && id == text)
        && id.len() == ID_CHARS
        && id.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}

impl PolicyDocument {
    /// Binds the principals to these unique ids. Principals without an id are compared by name.
    #[must_use]
    #[doc(hidden)]
    pub fn bound(mut self, ids: &BTreeMap<String, String>) -> Self {
        let principals =
            self.statements.iter_mut().filter_map(|statement| Arc::make_mut(statement).principals.as_mut());
        principals.for_each(|principals| principals.bind(ids));
        self
    }
}

/// Returns a policy in which these principals are written as their unique ids. A client that stores the result again
/// does not give their permissions to the new owners of their names.
pub fn show_ids(text: String, ids: &BTreeMap<String, String>) -> String {
    let Some(mut policy) = serde_json::from_str::<Value>(&text).ok().filter(|_| !ids.is_empty()) else {
        return text;
    };
    for statement in policy.get_mut("Statement").map(one_or_many).unwrap_or_default() {
        let element = if statement["Effect"] == "Allow" { "/Principal/AWS" } else { "/NotPrincipal/AWS" };
        for name in statement.pointer_mut(element).map(one_or_many).unwrap_or_default() {
            let arn = name.as_str().and_then(Arn::parse);
            if let Some(id) = arn.and_then(|arn| ids.get(&key(arn.account.parse().ok(), arn.resource))) {
                *name = id.as_str().into();
            }
        }
    }
    policy.to_string()
}

fn one_or_many(value: &mut Value) -> &mut [Value] {
    match value {
        Value::Array(list) => list,
        one => std::slice::from_mut(one),
    }
}
