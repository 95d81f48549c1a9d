//! Records of accounts and IAM: users, groups, roles, policies, access keys, identity providers.
//! <https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html> lists their limits.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::s3::public_access::PublicAccessBlock;

/// Names and values of tags, in the order in which they were sent.
pub type Tags = Vec<(String, String)>;

/// An account. The main account always exists and has no row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Id of the account.
    pub id: AccountId,
    /// Name of the account, which is unique.
    pub name: String,
    /// E-mail address, which access control lists can use as a name of the account.
    pub email: Option<String>,
    /// Canonical user id: 64 hexadecimal digits.
    pub canonical_id: String,
    /// Time of creation.
    pub created: Timestamp,
}

impl Record for Account {}

/// Public access block of an account. It also applies to each of its buckets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountPublicAccess(pub PublicAccessBlock);

impl Record for AccountPublicAccess {}

/// Account that a name, an e-mail address or a canonical id refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountName {
    /// Id of the account.
    pub account: AccountId,
}

impl Record for AccountName {}

/// An access key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessKey {
    /// Secret key, sealed with the master key for the id of this access key.
    pub secret: Vec<u8>,
    /// Account of the access key.
    pub account: AccountId,
    /// User of the access key.
    pub holder: AccessKeyOwner,
    /// `true` if requests with this access key are accepted.
    pub is_active: bool,
    /// Time of creation.
    pub created: Timestamp,
    /// Time from which the access key is refused.
    pub expires: Option<Timestamp>,
    /// Description by its creator.
    pub description: String,
    /// Policies of a service account. A request must be allowed by the permissions of the key's user and by
    /// each of these policies. If a service account created the key, the list includes the policies of that
    /// service account.
    pub policies: Vec<String>,
    /// Name that its creator gave it.
    pub name: String,
}

impl Record for AccessKey {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// User of an access key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessKeyOwner {
    /// The root user of the account.
    Root,
    /// The IAM user with this name.
    User(String),
}

/// Last use of an access key. It is only written from time to time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessKeyUse {
    /// Time of the last use.
    pub at: Timestamp,
    /// Service: `s3`, `iam` or `sts`.
    pub service: String,
    /// Region of the request.
    pub region: String,
}

impl Record for AccessKeyUse {}

/// Policies of a user, group or role.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntityPolicies {
    /// Inline policies: documents by name.
    pub inline: BTreeMap<String, String>,
    /// ARNs of the attached managed policies.
    pub attached: Vec<String>,
}

/// An IAM user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// Unique id: `AIDA…`. A later user with the same name has another id.
    pub id: String,
    /// Name as it was written. Comparisons are case-insensitive.
    pub name: String,
    /// Path: `/` or `/…/`.
    pub path: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Tags.
    pub tags: Tags,
    /// Policies.
    pub policies: EntityPolicies,
    /// ARN of the managed policy that is the permissions boundary.
    pub boundary: Option<String>,
    /// Names of the user's groups.
    pub groups: Vec<String>,
    /// `true` if the user cannot sign in, and its access keys are refused.
    pub is_disabled: bool,
}

impl Record for User {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// How a user, or the root user of an account, signs in to the console. Without a row, nothing is set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    /// How often all sessions were ended. Each session contains the number of its sign-in, and is refused when it has
    /// changed.
    pub ended_sessions: u32,
    /// Password: the login profile of IAM.
    pub password: Option<Password>,
    /// Home folder.
    pub home: Option<HomeFolder>,
}

impl Record for Login {}

/// Password of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Password {
    /// Hash in PHC format, with its algorithm, parameters and salt, sealed with the master key for the id of the user.
    pub hash: Vec<u8>,
    /// Time at which the login profile was created.
    pub created: Timestamp,
    /// Time of the last change.
    pub changed: Timestamp,
    /// `true` if the user must choose another one at the next sign-in.
    pub must_change: bool,
    /// Hashes of earlier passwords, the latest first.
    pub previous: Vec<Vec<u8>>,
}

/// Password policy of an account: which passwords its users can choose.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordPolicy {
    /// Characters of the shortest password.
    pub minimum_length: u32,
    /// `true` if a password must contain a symbol.
    pub require_symbols: bool,
    /// `true` if a password must contain a number.
    pub require_numbers: bool,
    /// `true` if a password must contain an uppercase letter.
    pub require_uppercase: bool,
    /// `true` if a password must contain a lowercase letter.
    pub require_lowercase: bool,
    /// `true` if all users can change their own password.
    pub allow_users_to_change: bool,
    /// Days after which a password must be changed.
    pub max_age_days: Option<u32>,
    /// Number of earlier passwords that a user cannot choose again.
    pub reuse_prevention: Option<u32>,
    /// `true` if users cannot change an expired password themselves.
    pub hard_expiry: Option<bool>,
}

impl Record for PasswordPolicy {}

/// An invitation to create a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    /// Name of the new user. `None`: the invited person chooses it.
    pub name: Option<String>,
    /// Time of creation.
    pub created: Timestamp,
    /// Time from which the invitation cannot be used.
    pub expires: Timestamp,
    /// ARN of the caller who has created the invitation.
    pub creator: String,
    /// Groups of the new user.
    pub groups: Vec<String>,
    /// ARNs of managed policies for the new user.
    pub policies: Vec<String>,
    /// `true` if the new user gets a home folder.
    pub has_home: bool,
    /// Quota of the home folder in bytes. `None` for no quota.
    pub quota: Option<u64>,
}

impl Record for Invitation {}

/// Bucket that belongs to one user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HomeFolder {
    /// Name of the bucket.
    pub bucket: String,
    /// Quota in bytes that the bucket gets when it is created. `None` for no quota.
    pub quota: Option<u64>,
    /// `true` if the bucket has been created.
    pub is_created: bool,
}

/// A group of users.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// Unique id: `AGPA…`.
    pub id: String,
    /// Name.
    pub name: String,
    /// Path.
    pub path: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Policies for all users of the group.
    pub policies: EntityPolicies,
    /// `true` if its users do not get these policies.
    pub is_disabled: bool,
}

impl Record for Group {
    const FORMAT: u8 = 2;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2)
    }
}

/// A role that can be assumed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// Unique id: `AROA…`.
    pub id: String,
    /// Name.
    pub name: String,
    /// Path.
    pub path: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Description.
    pub description: String,
    /// Trust policy: the document that allows principals to assume the role.
    pub trust: String,
    /// Maximum duration of a session in seconds: 3,600 to 43,200.
    pub session_seconds_max: u32,
    /// Tags.
    pub tags: Tags,
    /// Policies.
    pub policies: EntityPolicies,
    /// ARN of the managed policy that is the permissions boundary.
    pub boundary: Option<String>,
}

impl Record for Role {}

/// A managed policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManagedPolicy {
    /// Unique id: `ANPA…`.
    pub id: String,
    /// Name.
    pub name: String,
    /// Path.
    pub path: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last change of the default version.
    pub updated: Timestamp,
    /// Description.
    pub description: String,
    /// Tags.
    pub tags: Tags,
    /// Versions, oldest first: one to five.
    pub versions: Vec<PolicyVersion>,
    /// Number of the default version, which is in effect.
    pub default_version: u32,
    /// Highest version number that was ever used.
    pub newest_version: u32,
}

impl Record for ManagedPolicy {}

impl ManagedPolicy {
    /// Returns the document of the default version.
    pub fn document(&self) -> Option<&str> {
        let default = self.versions.iter().find(|version| version.number == self.default_version)?;
        Some(&default.document)
    }
}

/// A version of a managed policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicyVersion {
    /// Number of the version: 1 for `v1`. Numbers are not reused.
    pub number: u32,
    /// The policy document.
    pub document: String,
    /// Time of creation.
    pub created: Timestamp,
}

/// An OpenID Connect provider whose ID tokens allow callers to assume roles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OidcProvider {
    /// URL without `https://`: the issuer, and the end of the provider's ARN.
    pub url: String,
    /// `true` if requests to the provider use no TLS, which is allowed on the same machine.
    pub is_plain: bool,
    /// Accepted audiences.
    pub client_ids: Vec<String>,
    /// SHA-1 digests of certificates, 40 hexadecimal digits each. They are only stored and returned:
    /// certificates are verified with the system's root certificates.
    pub thumbprints: Vec<String>,
    /// Time of creation.
    pub created: Timestamp,
    /// Tags.
    pub tags: Tags,
}

impl Record for OidcProvider {}
