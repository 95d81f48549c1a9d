//! JSON documents about accounts, users and access keys, as `docs/openapi.json` describes them.

use serde::Deserialize;
use serde::Serialize;

/// An account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Account id: twelve digits.
    pub id: String,
    /// Display name.
    pub name: String,
    /// E-mail address of the contact person.
    pub email: Option<String>,
    /// Canonical user id, which owns the buckets and objects of the account.
    pub canonical_id: String,
    /// Creation time; null for the main account, which always exists.
    pub created: Option<String>,
}

/// List of accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Accounts {
    /// Accounts, the main account first.
    pub accounts: Vec<Account>,
}

/// Name and e-mail address of an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccountNames {
    /// Display name.
    pub name: String,
    /// E-mail address of the contact person.
    #[serde(default)]
    pub email: Option<String>,
}

/// An IAM user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// Name of the user.
    pub name: String,
    /// ARN of the user.
    pub arn: String,
    /// Creation time.
    pub created: String,
    /// Names of the user's groups.
    pub groups: Vec<String>,
    /// ARNs of the attached managed policies.
    pub policies: Vec<String>,
    /// Names of the inline policies.
    pub inline_policies: Vec<String>,
    /// True if the user cannot sign in.
    #[serde(default)]
    pub disabled: bool,
}

/// One page of the users of an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Users {
    /// Users in the order of their names.
    pub users: Vec<User>,
    /// Marker of the next page; null if this is the last page.
    pub next: Option<String>,
}

/// A user to create.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewUser {
    /// Name of the user.
    pub name: String,
    /// Names or ARNs of managed policies to attach.
    #[serde(default)]
    pub policies: Vec<String>,
}

/// The result of a handover.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandedOverHomes {
    /// Buckets of the homes that have changed their owner.
    pub buckets: Vec<String>,
}

/// An access key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessKey {
    /// Access key id.
    pub access_key: String,
    /// Secret key. Only the reply to the creation contains it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_key: Option<String>,
    /// User that the key belongs to; null for the root user of the account.
    pub user: Option<String>,
    /// True if requests with this key are accepted.
    pub active: bool,
    /// Creation time.
    pub created: String,
    /// Time from which requests with this key are refused.
    pub expires: Option<String>,
    /// Purpose of the key.
    pub description: String,
    /// True if the key belongs to a service account, whose own policies limit it.
    pub limited: bool,
}

/// List of access keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessKeys {
    /// Access keys in the order of their ids.
    pub keys: Vec<AccessKey>,
}

/// An access key to create.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NewAccessKey {
    /// User that gets the key; null for the root user of the account.
    pub user: Option<String>,
    /// Access key id to import; null to generate one.
    pub access_key: Option<String>,
    /// Secret key to import; null to generate one.
    pub secret_key: Option<String>,
    /// Policy document that limits the key: it must also allow every request.
    pub policy: Option<String>,
    /// Purpose of the key.
    pub description: String,
    /// Time from which requests with this key are refused, such as `2026-01-31T12:00:00Z`.
    pub expires: Option<String>,
}

/// State of an access key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyState {
    /// True if requests with this key are accepted.
    pub active: bool,
}

/// Result of applying a setup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied {
    /// Changes that were made, one line each. Empty if nothing had to change.
    pub changes: Vec<String>,
}
