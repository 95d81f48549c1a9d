//! Identities of a MinIO server, as its export contains them.

use std::collections::BTreeMap;
use std::io::Read;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zeroize::Zeroizing;

/// Users, groups, policies and service accounts. Each map is a file in `iam-assets/` of the export, and its keys are names. It has no
/// `Debug` implementation, because it contains secrets.
#[derive(Default)]
pub struct Identities {
    /// `policies.json`: policy documents.
    pub policies: BTreeMap<String, Value>,
    /// `users.json`. The name of a user is also the id of its access key.
    pub users: BTreeMap<String, User>,
    /// `groups.json`.
    pub groups: BTreeMap<String, Group>,
    /// `svcaccts.json`.
    pub service_accounts: BTreeMap<String, ServiceAccount>,
    /// `user_mappings.json`: policies of users.
    pub user_policies: BTreeMap<String, PolicyMapping>,
    /// `group_mappings.json`: policies of groups.
    pub group_policies: BTreeMap<String, PolicyMapping>,
    /// `stsuser_mappings.json`: policies of users that an identity provider signs in.
    pub federated_policies: BTreeMap<String, PolicyMapping>,
}

impl Identities {
    /// Reads a file of the export. Files with other names are ignored.
    ///
    /// # Errors
    /// The file is not valid.
    pub fn read(&mut self, name: &str, file: impl Read) -> serde_json::Result<()> {
        match name {
            "policies.json" => self.policies = read(file)?,
            "users.json" => self.users = read(file)?,
            "groups.json" => self.groups = read(file)?,
            "svcaccts.json" => self.service_accounts = read(file)?,
            "user_mappings.json" => self.user_policies = read(file)?,
            "group_mappings.json" => self.group_policies = read(file)?,
            "stsuser_mappings.json" => self.federated_policies = read(file)?,
            _ => {}
        }
        Ok(())
    }
}

/// The login names with which people of a directory have made service accounts, by access key.
pub(crate) type KeyLogins = BTreeMap<String, String>;

/// Returns the login name in the claims of a service account.
pub(super) fn login_in(claims: &Value) -> Option<String> {
    claims.get("ldapUsername")?.as_str().map(str::to_owned)
}

/// Reads the login names from `svcaccts.json`.
pub(super) fn read_logins(file: impl Read) -> serde_json::Result<KeyLogins> {
    #[derive(Deserialize)]
    struct WithClaims {
        #[serde(default)]
        claims: Value,
    }
    let accounts = read::<WithClaims>(file)?.into_iter();
    Ok(accounts.filter_map(|(id, account)| Some((id, login_in(&account.claims)?))).collect())
}

/// Reads a map. MinIO writes `null` for an empty one.
fn read<T: DeserializeOwned>(file: impl Read) -> serde_json::Result<BTreeMap<String, T>> {
    Ok(serde_json::from_reader::<_, Option<BTreeMap<String, T>>>(file)?.unwrap_or_default())
}

/// A user.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct User {
    /// Secret of the access key.
    pub secret_key: Zeroizing<String>,
    /// `enabled` or `disabled`; `on` or `off` in older exports.
    pub status: String,
}

/// A group.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Group {
    /// `enabled` or `disabled`.
    pub status: String,
    /// Names of the users.
    pub members: Vec<String>,
}

/// A service account: an access key of a user, which a policy can limit.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServiceAccount {
    /// Name of the user, or the access key of the root user.
    pub parent: String,
    /// Access key id.
    pub access_key: String,
    /// Secret key.
    pub secret_key: Zeroizing<String>,
    /// Policy that limits the access key.
    pub session_policy: Option<Value>,
    /// `on` or `off`.
    pub status: String,
    /// Name.
    pub name: String,
    /// Description.
    pub description: String,
    /// End of validity in RFC 3339.
    pub expiration: Option<String>,
}

/// Policies of a user or a group.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PolicyMapping {
    /// Names of the policies, with commas between them.
    pub policy: String,
}
