//! Records that tie credentials and policies to unique ids.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::Serialize;

use super::Configuration;
use super::Record;
use super::TaskOrigin;
use crate::base::Lineage;
use crate::base::Timestamp;

/// Origin and history of an access key, share link or invitation. Without this row, all fields have their defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialState {
    /// The credentials that this one derives from.
    pub lineage: Lineage,
    /// Number of times that all sessions of an access key were ended.
    pub generation: u32,
    /// Time at which this was last done. Sessions of format 3 have no generation, and end if they are older.
    pub changed: Option<Timestamp>,
    /// The creator of an invitation, whose policies must go on allowing all that it gives.
    pub creator: Option<Box<TaskOrigin>>,
}

impl Record for CredentialState {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// Last answer of an LDAP directory or an OpenID Connect provider about a person who has a user in the main account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalUser {
    /// Name of the user.
    pub user: String,
    /// Unique id of the user.
    pub user_id: String,
    /// Discovery URL and client id of the provider; empty for the directory.
    pub source: String,
    /// Condition keys and their values.
    pub claims: Vec<(String, String)>,
    /// Names of the policies in the last token.
    pub policies: Vec<String>,
    /// `true` if the directory no longer has the person, or has disabled the account.
    pub is_gone: bool,
}

impl Record for ExternalUser {}

/// Unique ids of the users and roles that a bucket policy or trust policy named when it was stored. The key is the
/// end of the ARN: `account:resource`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrincipalIds(pub BTreeMap<String, String>);

impl Record for PrincipalIds {}

impl Configuration for PrincipalIds {
    const SUB_RESOURCE: &'static str = "principals";
}

/// Unique id for a user or role that a trust policy names and an administrator has not created yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AwaitedId(pub String);

impl Record for AwaitedId {}

/// Source of an imported user, group, policy or service account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportOrigin {
    /// Unique id of the identity. For an access key, the time of its creation in milliseconds.
    pub id: String,
    /// Deployment id or address of the server, or its folders.
    pub source: String,
    /// Digest of the identity as the source had it at the last import.
    pub entry: String,
    /// Digest of the identity as that import has left it here.
    pub state: String,
}

impl Record for ImportOrigin {}

/// Time at which the credentials of a user, or one of its secrets, were revoked after a leak.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compromise(pub Timestamp);

impl Record for Compromise {}
