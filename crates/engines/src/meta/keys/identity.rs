//! Keys of the column family `identity`: a kind, an account, and names, each terminated by NUL. Names of
//! users, groups, roles and policies are case-insensitive, so keys contain them in lower case
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html#reference_iam-quotas-names>).

use super::ColumnFamily;
use super::RowKey;
use super::SystemRow;
use super::catalogue::DependentCache;
use super::catalogue::RowKind;
use super::catalogue::RowOwner;
use super::catalogue::row_kind;
use crate::base::AccountId;

macro_rules! kinds {
    ($($kind:ident $byte:literal $($column:ident)* $(($what:literal))? [$($needs:literal)*] $doc:literal;)*) => {
        /// Kind of a row in this column family.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Kind { $(#[doc = $doc] $kind = $byte,)* }

        impl Kind {
            /// All kinds.
            pub const ALL: &[Kind] = &[$(Kind::$kind,)*];

            /// Returns the entry of this kind in the catalogue.
            pub(super) const fn declaration(self) -> &'static RowKind {
                match self {
                    $(Self::$kind => &const { row_kind!(concat!("identity:", stringify!($kind)), $($column)* $(($what))? [$($needs)*]) },)*
                }
            }
        }
    };
}

kinds! {
    // kind, first byte, record           owner      cache   migration, backup, standby, key loss, export, needs
    Account        1  Account             Deployment Callers Copied Copied Copied Stays  Setup []
        "account → Account";
    AccountName    2  AccountName         Deployment Callers Copied Copied Copied Stays  Setup []
        "a name, e-mail address or canonical id → AccountName";
    AccessKey      3  AccessKey           Deployment Callers Copied Copied Copied Goes   Setup ["credential/key/"]
        "access key id → AccessKey";
    AccessKeyUse   4  AccessKeyUse        Deployment Nothing Copied Copied Local  Goes   No    []
        "access key id → AccessKeyUse";
    KeyOf          5  Empty               Account    Callers Copied Copied Copied Goes   Setup []
        "account, user (empty for root), access key id → Empty";
    User           6  User                Account    Callers Copied Copied Copied Stays  Setup ["people/*/profile/"]
        "account, name → User";
    Group          7  Group               Account    Callers Copied Copied Copied Stays  Setup []
        "account, name → Group";
    Member         8  Empty               Account    Callers Copied Copied Copied Stays  Setup []
        "account, group, user → Empty";
    Role           9  Role                Account    Callers Copied Copied Copied Stays  Setup ["principals/*/"]
        "account, name → Role";
    Policy         10 ManagedPolicy       Account    Callers Copied Copied Copied Stays  Setup []
        "account, name → ManagedPolicy";
    Attachment     11 Empty               Account    Callers Copied Copied Copied Stays  Setup []
        "account, policy, kind and name of the entity → Empty";
    OidcProvider   12 OidcProvider        Account    Callers Copied Copied Copied Stays  Setup []
        "account, URL → OidcProvider";
    PublicAccess   13 AccountPublicAccess Deployment Callers Copied Copied Copied Stays  Setup []
        "canonical id of an account → AccountPublicAccess";
    Login          14 Login               Account    Callers Copied Copied Copied Varies Setup []
        "account, unique id of the user (empty for root) → Login";
    PasswordPolicy 15 PasswordPolicy      Account    Callers Copied Copied Copied Stays  Setup []
        "account → PasswordPolicy";
    Invitation     16 Invitation          Account    Callers Copied Copied Copied Goes   Named("invitations") ["credential/invitation/*/"]
        "account, digest of the code → Invitation";
    ShareLink      20 ShareLink           Deployment Callers Copied Copied Copied Goes   Named("share links") ["credential/link/" "shared-path/"]
        "id of a share link → ShareLink";
    ShareLinkUse   21 ShareLinkUse        Deployment Nothing Copied Copied Merged Goes   No    []
        "id of a share link → ShareLinkUse";
    ShareLinkOf    22 Empty               Account    Callers Copied Copied Copied Goes   No    []
        "account, unique id of the owner (empty for root), id of a share link → Empty";
}

/// Offset of the names in keys that contain an account.
const NAMES: usize = 9;

/// Builds the key of a row with these names. With fewer names than the kind has, it is the prefix of all rows
/// with these first names.
fn key(kind: Kind, account: Option<AccountId>, names: &[&str]) -> RowKey {
    let length = names.iter().map(|name| name.len() + 1).sum::<usize>();
    let mut bytes = Vec::with_capacity(9 + length);
    bytes.push(kind as u8);
    if let Some(account) = account {
        bytes.extend_from_slice(&account.number().to_be_bytes());
    }
    for name in names {
        bytes.extend(name.bytes().map(|byte| byte.to_ascii_lowercase()));
        bytes.push(0);
    }
    RowKey::from_parts(ColumnFamily::Identity, bytes)
}

/// Returns the key of an account.
pub fn account(id: AccountId) -> RowKey {
    key(Kind::Account, Some(id), &[])
}

/// Returns the prefix of all accounts.
pub fn accounts() -> RowKey {
    key(Kind::Account, None, &[])
}

/// Returns the key of the row that maps a name, e-mail address or canonical id to an account.
pub fn account_name(name: &str) -> RowKey {
    key(Kind::AccountName, None, &[name])
}

/// Returns the key of an access key. Its id is case-sensitive.
pub fn access_key(id: &str) -> RowKey {
    by_id(Kind::AccessKey, id)
}

/// Returns the key of the last use of an access key.
pub fn access_key_use(id: &str) -> RowKey {
    by_id(Kind::AccessKeyUse, id)
}

/// Returns the key of the public access block of the account with this canonical id.
pub fn public_access(canonical_id: &str) -> RowKey {
    by_id(Kind::PublicAccess, canonical_id)
}

/// Returns the key of a share link.
pub fn share_link(id: &str) -> RowKey {
    by_id(Kind::ShareLink, id)
}

/// Returns the key of the number of uses of a share link.
pub fn share_link_use(id: &str) -> RowKey {
    by_id(Kind::ShareLinkUse, id)
}

/// Returns the key of the row that assigns a share link to its owner.
pub fn share_link_of(account: AccountId, owner: &str, id: &str) -> RowKey {
    key(Kind::ShareLinkOf, Some(account), &[owner, id])
}

/// Returns the prefix of the share links of one owner.
pub fn share_links_of(account: AccountId, owner: &str) -> RowKey {
    key(Kind::ShareLinkOf, Some(account), &[owner])
}

/// Returns the prefix of the share links of all owners in an account.
pub fn all_share_links_of(account: AccountId) -> RowKey {
    key(Kind::ShareLinkOf, Some(account), &[])
}

fn by_id(kind: Kind, id: &str) -> RowKey {
    RowKey::from_parts(ColumnFamily::Identity, [&[kind as u8], id.as_bytes()].concat())
}

/// Returns the key of the row that assigns the access key `id` to a user, or to the root user if `user` is
/// empty.
pub fn key_of(account: AccountId, user: &str, id: &str) -> RowKey {
    let mut key = keys_of(account, user);
    key.bytes.extend_from_slice(id.as_bytes());
    key
}

/// Returns the prefix of the access keys of a user, or of the root user if `user` is empty.
pub fn keys_of(account: AccountId, user: &str) -> RowKey {
    key(Kind::KeyOf, Some(account), &[user])
}

macro_rules! named {
    ($($one:ident $all:ident $kind:ident $doc:literal;)*) => {
        $(
            #[doc = concat!("Returns the key of the ", $doc, " with this name.")]
            pub fn $one(account: AccountId, name: &str) -> RowKey {
                key(Kind::$kind, Some(account), &[name])
            }

            #[doc = concat!("Returns the prefix of every ", $doc, " of an account.")]
            pub fn $all(account: AccountId) -> RowKey {
                key(Kind::$kind, Some(account), &[])
            }
        )*
    };
}

named! {
    user users User "user";
    group groups Group "group";
    role roles Role "role";
    policy policies Policy "managed policy";
    oidc_provider oidc_providers OidcProvider "identity provider";
}

/// Returns the key of the login of the user with this unique id, or of the root user if it is empty.
pub fn login(account: AccountId, user_id: &str) -> RowKey {
    key(Kind::Login, Some(account), &[user_id])
}

/// Returns the prefix of all logins of an account.
pub fn logins(account: AccountId) -> RowKey {
    key(Kind::Login, Some(account), &[])
}

/// Returns whether a new row of this kind can take access away, as an attached `Deny` does.
#[doc(hidden)]
pub fn may_restrict(row: &RowKey) -> bool {
    row.family == ColumnFamily::Identity
        && matches!(
            kind(&row.bytes),
            Some(Kind::Login | Kind::Policy | Kind::Attachment | Kind::Member | Kind::PublicAccess)
        )
}

/// Returns the key of the password policy of an account.
pub fn password_policy(account: AccountId) -> RowKey {
    key(Kind::PasswordPolicy, Some(account), &[])
}

/// Returns the key of the invitation whose code has this digest.
pub fn invitation(account: AccountId, digest: &str) -> RowKey {
    key(Kind::Invitation, Some(account), &[digest])
}

/// Returns the prefix of all invitations of an account.
pub fn invitations(account: AccountId) -> RowKey {
    key(Kind::Invitation, Some(account), &[])
}

/// Returns the key of a user's membership in a group.
pub fn member(account: AccountId, group: &str, user: &str) -> RowKey {
    key(Kind::Member, Some(account), &[group, user])
}

/// Returns the prefix of the members of a group.
pub fn members(account: AccountId, group: &str) -> RowKey {
    key(Kind::Member, Some(account), &[group])
}

/// Returns the key of the attachment of a managed policy. `holder` is `user`, `group` or `role`.
pub fn attachment(account: AccountId, policy: &str, holder: &str, name: &str) -> RowKey {
    key(Kind::Attachment, Some(account), &[policy, holder, name])
}

/// Returns the prefix of all attachments of a managed policy.
pub fn attachments(account: AccountId, policy: &str) -> RowKey {
    key(Kind::Attachment, Some(account), &[policy])
}

/// Returns the prefix of the access keys of all users in an account.
pub fn all_keys_of(account: AccountId) -> RowKey {
    key(Kind::KeyOf, Some(account), &[])
}

/// Returns the key of the state of an access key. Rows that format 4 has added are in the column family `system`.
pub fn access_key_state(id: &str) -> RowKey {
    SystemRow::KeyState.key(id)
}

/// Returns the key of the state of a share link.
pub fn share_link_state(id: &str) -> RowKey {
    SystemRow::LinkState.key(id)
}

/// Returns the key of the state of an invitation.
pub fn invitation_state(account: AccountId, digest: &str) -> RowKey {
    SystemRow::InvitationState.key_of(account, digest)
}

/// Returns the key of the root credentials as they were at the first start with format 4.
pub fn root_state() -> RowKey {
    SystemRow::RootState.row()
}

/// Returns the key of the source of an imported identity of the main account. The name is spelled as at the source.
pub fn import_origin(kind: &str, name: &str) -> RowKey {
    SystemRow::ImportOrigin.key(format_args!("{kind}/{name}"))
}

/// Returns the key of the last revocation of a user of a directory or provider, by its unique id.
pub fn user_state(user_id: &str) -> RowKey {
    SystemRow::UserState.key(user_id)
}

/// Returns the key of a user name whose credentials were revoked after a leak. The row outlasts the user.
pub fn compromised_user(account: AccountId, name: &str) -> RowKey {
    SystemRow::Compromise.key(format_args!("user/{account}/{}", name.to_ascii_lowercase()))
}

/// Returns the key of such a revocation for a person of a directory or provider. The row outlasts the person's user.
pub fn compromised_person(person: &str) -> RowKey {
    SystemRow::Compromise.key(format_args!("person/{person}"))
}

/// Returns the key of a secret that such a user had.
pub fn compromised_secret(fingerprint: u64) -> RowKey {
    SystemRow::Compromise.key(format_args!("secret/{fingerprint:016x}"))
}

/// Returns the key of a home that was handed over. The row outlasts its bucket and its owners.
pub fn handed_over_home(account: AccountId, bucket: &str) -> RowKey {
    SystemRow::Compromise.key(format_args!("home/{account}/{bucket}"))
}

/// Returns the key of the facts about a person of a directory or provider. With the first character of the id alone, it is
/// the prefix of all people of one kind.
pub fn external_user(person: &str) -> RowKey {
    SystemRow::ExternalUser.key(person)
}

/// Returns the key of the unique ids in the trust policy of the role with this unique id.
pub fn trusted_ids(account: AccountId, role_id: &str) -> RowKey {
    SystemRow::TrustedIds.key_of(account, role_id)
}

/// Returns the key of the unique id for a future user or role. `resource` is the last field of its ARN.
pub fn awaited_id(account: AccountId, resource: &str) -> RowKey {
    SystemRow::AwaitedId.key_of(account, resource)
}

/// Returns the key of the profile of a user. Without a name, it is the prefix of all profiles of the account.
pub fn profile(account: AccountId, user: &str) -> RowKey {
    SystemRow::Profile.key_of(account, user.to_ascii_lowercase())
}

/// Returns the key of the row that names the user with a confirmed e-mail address.
pub fn mail_owner(account: AccountId, address: &str) -> RowKey {
    SystemRow::MailOwner.key_of(account, address.to_ascii_lowercase())
}

/// Returns the key of the sessions of the user with this unique id, or of the root user if it is empty.
pub fn sessions(account: AccountId, user_id: &str) -> RowKey {
    SystemRow::Sessions.key_of(account, user_id)
}

/// Returns the key of the app passwords of the user with this unique id.
pub fn app_passwords(account: AccountId, user_id: &str) -> RowKey {
    SystemRow::AppPasswords.key_of(account, user_id)
}

/// Returns the key of the name of the user with this unique id. Only users that were renamed have this row.
pub fn renamed_user(account: AccountId, user_id: &str) -> RowKey {
    SystemRow::RenamedUser.key_of(account, user_id)
}

/// Returns the key of the notices of the user with this unique id.
pub fn notices(account: AccountId, user_id: &str) -> RowKey {
    SystemRow::Notices.key_of(account, user_id)
}

/// Returns the key of the names of the shares in the drive of the user with this unique id.
pub fn share_names(account: AccountId, user_id: &str) -> RowKey {
    SystemRow::PlaceNames.key_of(account, format_args!("{user_id}/shared"))
}

/// Returns the key of the names of the team folders in that drive.
pub fn team_names(account: AccountId, user_id: &str) -> RowKey {
    SystemRow::PlaceNames.key_of(account, format_args!("{user_id}/teams"))
}

/// Returns the key of an app password that waits for its app. Without a digest, it is the prefix of all.
pub fn app_grant(digest: &str) -> RowKey {
    SystemRow::AppGrant.key(digest)
}

/// Returns the prefixes of all rows that belong to an account, except its own row, its names, and its access
/// keys. [`all_keys_of`] returns the prefix of the rows with the ids of the access keys.
pub fn belongings(account: AccountId) -> impl Iterator<Item = RowKey> {
    let kinds = Kind::ALL.iter().filter(|kind| kind.declaration().owner == RowOwner::Account);
    let others = SystemRow::owned_by(RowOwner::Account).map(move |row| row.key_of(account, ""));
    kinds.map(move |kind| key(*kind, Some(account), &[])).chain(others)
}

/// Returns the names in a key that contains an account, in lower case if they are case-insensitive. For a row
/// with the prefix [`keys_of`] these are the user and the access key id, for [`members`] the group and the
/// user, for [`attachments`] the policy, the kind and the name.
pub fn names(key: &RowKey) -> Vec<&str> {
    let names = key.bytes.get(NAMES..).unwrap_or_default();
    let names = names.strip_suffix(&[0]).unwrap_or(names);
    names.split(|byte| *byte == 0).map(|name| std::str::from_utf8(name).unwrap_or_default()).collect()
}

/// Returns the prefix of all rows of a kind, in all accounts.
pub fn all_of(kind: Kind) -> RowKey {
    key(kind, None, &[])
}

/// Returns the key of the login of the user with this row and this unique id.
pub fn login_beside(user: &RowKey, user_id: &str) -> RowKey {
    login(account_of_user(user), user_id)
}

/// Returns the key of the profile of the user with this row and this name.
pub fn profile_beside(user: &RowKey, name: &str) -> RowKey {
    profile(account_of_user(user), name)
}

fn account_of_user(user: &RowKey) -> AccountId {
    let number = user.bytes.get(1..).and_then(<[u8]>::first_chunk).copied().map(u64::from_be_bytes);
    number.and_then(AccountId::new).unwrap_or(AccountId::MAIN)
}

/// Returns the id in the key of an access key or of a share link.
pub fn id_in(key: &RowKey) -> String {
    String::from_utf8_lossy(key.bytes.get(1..).unwrap_or_default()).into_owned()
}

/// Returns whether identities or permissions of callers depend on this row.
pub fn decides(key: &RowKey) -> bool {
    // A prefix of the whole column family has no kind.
    RowKind::of(key)
        .map_or(key.family == ColumnFamily::Identity, |kind| kind.invalidates == DependentCache::Callers)
}

/// Returns the kind of a row. Returns `None` if this release writes no such key.
pub(in crate::meta) fn kind(bytes: &[u8]) -> Option<Kind> {
    Kind::ALL.iter().copied().find(|kind| bytes.first() == Some(&(*kind as u8)))
}

#[cfg(test)]
#[path = "identity_tests.rs"]
mod tests;
