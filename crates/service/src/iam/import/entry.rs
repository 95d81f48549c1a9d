//! Documents of the import of identities. All names are spelled as on MinIO.

use std::fmt;

use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use crate::config::Dn;

/// Policy of an identity whose own policy did not arrive.
pub const NOTHING: &str =
    r#"{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*"}}"#;

/// The difference of a person whom the directory does not have. Nothing is stored for such a person.
pub const NOT_IN_DIRECTORY: &str = "not in the directory";

/// The first difference of an identity that was changed or deleted here since its last import, and not at the source.
pub const CHANGED_HERE: &str = "changed here";

/// The same if the source has changed it, too.
pub const CHANGED_ON_BOTH_SIDES: &str = "changed on both sides";

/// The first difference of a user or access key that was disabled or deleted here since its last import. It stays so.
pub const REVOKED_HERE: &str = "revoked here";

/// Kind of an identity. The two kinds of access keys come first, and each kind before those that it depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IdentityKind {
    ServiceAccount,
    User,
    /// The policies of a person of an LDAP directory.
    DirectoryUser,
    /// The policies of a group of an LDAP directory.
    DirectoryGroup,
    Group,
    Policy,
}

impl IdentityKind {
    pub const fn is_of_directory(self) -> bool {
        matches!(self, Self::DirectoryUser | Self::DirectoryGroup)
    }
}

impl fmt::Display for IdentityKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ServiceAccount => "service account",
            Self::User => "user",
            Self::DirectoryUser => "LDAP user",
            Self::DirectoryGroup => "LDAP group",
            Self::Group => "group",
            Self::Policy => "policy",
        })
    }
}

/// A step of the import for one identity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportStep {
    /// Reports the differences, and changes nothing.
    Compare,
    /// Makes the identity equal to the entry.
    Apply,
    /// The same, unless the identity was changed or deleted here since its last import.
    Merge,
    /// Disables a user or service account that the source has removed.
    Disable,
    /// Deletes an identity that the source has removed.
    Delete,
}

/// The login name with which a person of a directory has made a service account.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyLogin {
    /// The name; empty if the source does not show it.
    pub name: String,
    /// `true` if a policy reads the name, so that its case matters.
    pub is_exact: bool,
}

/// An identity as the source has it. It has no `Debug` implementation, because it contains a secret.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IdentityEntry {
    pub kind: IdentityKind,
    /// The name. For a user or a service account, it is also the id of the access key.
    pub name: String,
    /// The document of a policy, or the one that limits a service account.
    #[serde(default)]
    pub document: String,
    /// Policies of a user or a group.
    #[serde(default)]
    pub policies: Vec<String>,
    /// Groups of a user.
    #[serde(default)]
    pub groups: Vec<String>,
    #[serde(default)]
    pub disabled: bool,
    #[serde(default)]
    pub secret_key: Zeroizing<String>,
    /// User of a service account; `None` for the root user.
    #[serde(default)]
    pub user: Option<String>,
    /// Set if `user` is the distinguished name of a person of the directory.
    #[serde(default)]
    pub login: Option<KeyLogin>,
    /// Name of a service account for people.
    #[serde(default)]
    pub title: String,
    #[serde(default)]
    pub description: String,
    /// End of a service account in RFC 3339.
    #[serde(default)]
    pub expires: Option<String>,
}

impl IdentityEntry {
    /// Returns an entry that has only a name.
    pub fn named(kind: IdentityKind, name: &str) -> Self {
        Self {
            kind,
            name: name.to_owned(),
            document: String::new(),
            policies: Vec::new(),
            groups: Vec::new(),
            disabled: false,
            secret_key: Zeroizing::default(),
            user: None,
            login: None,
            title: String::new(),
            description: String::new(),
            expires: None,
        }
    }

    /// Returns the name as the list of identities has it. That is one spelling for all forms of a distinguished name.
    pub fn listed_name(&self) -> String {
        let dn = self.kind.is_of_directory().then(|| Dn::parse(&self.name)).flatten();
        dn.map_or_else(|| self.name.clone(), |dn| dn.key())
    }
}

/// One step for one identity.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IdentityImport {
    /// Name of the source. Only a later import from the same source removes the identity.
    pub source: String,
    pub step: ImportStep,
    pub entry: IdentityEntry,
}

/// An identity of the main account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedIdentity {
    pub kind: IdentityKind,
    pub name: String,
    pub disabled: bool,
    /// Name of the source that it was imported from.
    pub source: Option<String>,
}

/// All identities of the main account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedIdentities {
    pub identities: Vec<ListedIdentity>,
}
