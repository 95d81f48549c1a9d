//! Access keys. Users and root users have up to two. Service accounts are access keys with policies of their
//! own (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_access-keys.html>).

use super::Error;
use super::compromise;
use super::context::IamContext;
use super::derived_key;
use super::document;
use super::document::limit_exceeded;
use super::entity::Entity;
use super::entity::root_arn;
use super::id;
use super::lineage::earliest;
use super::name::Name;
use super::policy;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::policy::PolicyType;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::AccessKeyOwner;
use crate::store::records::AccessKeyUse;
use crate::store::records::Account;
use crate::store::records::User;

/// Access keys of one user, without service accounts.
const KEYS_MAX: usize = 2;
/// Service accounts of one user.
const SERVICE_KEYS_MAX: usize = 1000;
/// All access keys of one user.
pub(super) const ALL_KEYS_MAX: usize = KEYS_MAX + SERVICE_KEYS_MAX;
/// Characters of the policy of a service account.
const POLICY_CHARS_MAX: usize = policy::CHARS_MAX;

/// The owner of the access keys that a call is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TargetUser {
    /// The root user of the account.
    Root,
    /// A user.
    User(Name),
}

impl TargetUser {
    /// Returns the user with this name, or the caller if there is no name.
    pub fn named_or_caller(name: Option<Name>, call: &IamContext<'_>) -> Result<Self, Error> {
        let own = || match &call.caller.principal {
            Principal::Root => Some(Self::Root),
            Principal::User { name, .. } => Name::existing(name, Name::LONG).map(Self::User),
            Principal::AssumedRole { .. } | Principal::FederatedUser { .. } => None,
        };
        name.map(Self::User).or_else(own).ok_or_else(|| {
            let message = "Must specify userName when calling with non-User credentials";
            Error::with(ErrorCode::ValidationError, message)
        })
    }

    fn of_row(holder: &AccessKeyOwner) -> Option<Self> {
        match holder {
            AccessKeyOwner::Root => Some(Self::Root),
            AccessKeyOwner::User(name) => Name::existing(name, Name::LONG).map(Self::User),
        }
    }

    /// The name in rows: empty for the root user.
    pub(super) fn row_name(&self) -> &str {
        match self {
            Self::Root => "",
            Self::User(name) => name,
        }
    }

    /// Authorizes the call for the keys of this user, and returns the row of the user. A new key writes this
    /// row again.
    async fn find(&self, transaction: &mut IamTransaction<'_>) -> Result<OwnerRow, Error> {
        let account = transaction.call.account;
        match self {
            Self::User(name) => Ok(OwnerRow::User(transaction.find(name).await?)),
            Self::Root => {
                transaction.authorize(root_arn(account))?;
                match account {
                    AccountId::MAIN => Ok(OwnerRow::Main),
                    _ => {
                        let found = transaction.read(identity_keys::account(account)).await?;
                        found.map(OwnerRow::Account).ok_or_else(|| no_such("account", &account.to_string()))
                    }
                }
            }
        }
    }
}

/// The row that access keys depend on.
enum OwnerRow {
    User(User),
    Account(Account),
    /// The main account, which has no row.
    Main,
}

/// An access key without its secret, for users who are allowed to list it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessKeyMetadata {
    /// Access key id.
    pub id: String,
    /// The stored properties.
    pub record: AccessKey,
}

/// A new access key. This is the only reply that contains its secret.
pub struct CreatedAccessKey {
    /// The key.
    pub key: AccessKeyMetadata,
    /// Secret access key.
    pub secret: Secret,
}

/// Properties of a new access key.
#[derive(Default, Clone)]
pub struct CreateAccessKeyInput {
    /// Id and secret of a key that another server has issued. They are generated if this is `None`.
    pub given: Option<(String, Secret)>,
    /// Name, for people.
    pub name: String,
    /// Description, for people.
    pub description: String,
    /// Makes the key a service account. Its permissions are those of its owner, limited by this policy.
    pub policy: Option<String>,
    /// End of validity.
    pub expires: Option<Timestamp>,
}

/// CreateAccessKey.
pub async fn create(
    call: &IamContext<'_>,
    owner: &TargetUser,
    new: &CreateAccessKeyInput,
) -> Result<CreatedAccessKey, Error> {
    put(call, owner, new, None).await
}

/// The replacement of the owner's key with the same id. All that derives from that key ends.
#[derive(Clone, Copy)]
pub(crate) struct SuccessorKey {
    pub(crate) is_active: bool,
}

/// Creates or replaces a key, in one commit.
pub(crate) async fn put(
    call: &IamContext<'_>,
    owner: &TargetUser,
    new: &CreateAccessKeyInput,
    replacement: Option<SuccessorKey>,
) -> Result<CreatedAccessKey, Error> {
    if let Some(policy) = &new.policy {
        document::check(policy, PolicyType::Identity, POLICY_CHARS_MAX)?;
    }
    if let Some((id, secret)) = &new.given {
        check_import(call, id, secret)?;
    }
    call.change(async |transaction| {
        let found = owner.find(transaction).await?;
        transaction.does("iam:CreateAccessKey")?;
        // A new key is limited by the policies of the key that creates it.
        let limits = call.inherited_limits().await?;
        let (mut policies, is_own) = (limits.policies, derived_key::is_own(call, owner).await?);
        policies.extend(new.policy.clone());
        let entropy = call.service.entropy.as_ref();
        let make = || (id::access_key("AKIA", entropy), Secret::new(id::secret(entropy)));
        let (id, secret) = new.given.clone().unwrap_or_else(make);
        let key = identity_keys::access_key(&id);
        let mut others = read_all(transaction, owner).await?;
        others.retain(|other| replacement.is_none() || other.id != id);
        check_count(&others, policies.is_empty())?;
        if replacement.is_some() {
            revoke(transaction, owner, &id, Some(&secret)).await?;
            transaction.delete(identity_keys::access_key_use(&id));
            transaction.end_sessions_of_key(&id).await?;
        } else if transaction.read::<AccessKey>(key.clone()).await?.is_some() {
            let message = format!("The access key {id} already exists.");
            return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
        }
        let record = AccessKey {
            secret: call.service.root.master_key.seal(secret.expose().as_bytes(), &id, entropy),
            account: call.account,
            holder: match owner {
                TargetUser::Root => AccessKeyOwner::Root,
                TargetUser::User(name) => AccessKeyOwner::User(name.to_string()),
            },
            is_active: replacement.is_none_or(|replacement| replacement.is_active),
            created: call.service.clock.now(),
            expires: earliest(new.expires, limits.expires.filter(|_| is_own)),
            description: new.description.clone(),
            policies,
            name: new.name.clone(),
        };
        transaction.put_row(key, &record);
        derived_key::derive(transaction, owner, &id).await?;
        transaction.put_empty(identity_keys::key_of(call.account, owner.row_name(), &id));
        match &found {
            OwnerRow::User(user) => transaction.put(user),
            OwnerRow::Account(account) => transaction.put_row(identity_keys::account(account.id), account),
            OwnerRow::Main => {}
        }
        Ok(CreatedAccessKey { key: AccessKeyMetadata { id, record }, secret })
    })
    .await
}

/// Checks the id and the secret of a key that another server has issued.
pub fn check_import(call: &IamContext<'_>, id: &str, secret: &Secret) -> Result<(), Error> {
    // MinIO accepts every id that can stand in the header of a signature.
    let is_sound = match call.is_of_minio() {
        true => id.trim() == id && !id.chars().any(|char| char.is_control() || char == ','),
        false => id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte)),
    };
    if !is_sound || !(3..=128).contains(&id.len()) {
        let message = match call.is_of_minio() {
            true => {
                "An access key id has 3 to 128 bytes, without commas, control characters, or spaces at its ends."
            }
            false => "An access key id has 3 to 128 letters, digits, and characters of _-.",
        };
        return Err(Error::with(ErrorCode::ValidationError, message));
    }
    if secret.expose().is_empty() {
        let message = format!("The secret key of {id} must not be empty.");
        return Err(Error::with(ErrorCode::ValidationError, message));
    }
    if id == call.service.root.access_key {
        let message = "This is the access key of the root user of the deployment.";
        return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
    }
    Ok(())
}

fn check_count(keys: &[AccessKeyMetadata], is_plain: bool) -> Result<(), Error> {
    let count = keys.iter().filter(|key| key.record.policies.is_empty() == is_plain).count();
    match is_plain {
        true if count >= KEYS_MAX => Err(limit_exceeded("AccessKeysPerUser", KEYS_MAX)),
        false if count >= SERVICE_KEYS_MAX => Err(limit_exceeded("ServiceAccountsPerUser", SERVICE_KEYS_MAX)),
        _ => Ok(()),
    }
}

/// Returns account and owner of an access key in any account. Only the operator is allowed to see this.
pub async fn owner(call: &IamContext<'_>, id: &str) -> Result<(AccountId, TargetUser), Error> {
    let found = call.begin().read::<AccessKey>(identity_keys::access_key(id)).await?;
    let record = found.filter(|_| call.caller.is_operator()).ok_or_else(|| no_such_key(id))?;
    let owner = TargetUser::of_row(&record.holder);
    Ok((record.account, owner.ok_or_else(|| no_such_key(id))?))
}

/// Returns whether the key has this secret and exactly this policy. Only the operator is allowed to see this.
pub async fn matches(
    call: &IamContext<'_>,
    id: &str,
    secret: &Secret,
    policy: Option<&String>,
) -> Result<bool, Error> {
    let found = call.begin().read::<AccessKey>(identity_keys::access_key(id)).await?;
    let Some(key) = found.filter(|_| call.caller.is_operator()) else { return Ok(false) };
    Ok(call.service.decrypt_secret(id, &key.secret)?.matches(secret) && key.policies.iter().eq(policy))
}

/// ListAccessKeys. The keys are sorted by id.
pub async fn list(call: &IamContext<'_>, owner: &TargetUser) -> Result<Vec<AccessKeyMetadata>, Error> {
    let mut transaction = call.begin();
    owner.find(&mut transaction).await?;
    let mut keys = Vec::new();
    for AccessKeyMetadata { id, record } in read_all(&mut transaction, owner).await? {
        keys.push(derived_key::shown(call, id, record).await?);
    }
    Ok(keys)
}

async fn read_all(
    transaction: &mut IamTransaction<'_>,
    owner: &TargetUser,
) -> Result<Vec<AccessKeyMetadata>, Error> {
    let mut keys = Vec::new();
    for id in ids(transaction, owner.row_name()).await? {
        let found = transaction.read::<AccessKey>(identity_keys::access_key(&id)).await?;
        keys.extend(found.map(|record| AccessKeyMetadata { id, record }));
    }
    Ok(keys)
}

/// Returns the ids of a user's access keys. An empty name means the root user.
pub(super) async fn ids(transaction: &IamTransaction<'_>, name: &str) -> Result<Vec<String>, Error> {
    let prefix = identity_keys::keys_of(transaction.call.account, name);
    transaction.call.service.indexed_ids(prefix, ALL_KEYS_MAX).await
}

/// UpdateAccessKey: activates or deactivates a key.
pub async fn update(
    call: &IamContext<'_>,
    owner: &TargetUser,
    id: &str,
    is_active: bool,
) -> Result<AccessKey, Error> {
    edit(call, owner, id, &AccessKeyChange { is_active: Some(is_active), ..AccessKeyChange::default() }).await
}

/// New properties of an access key. Those without a value stay.
#[derive(Default, Clone)]
pub struct AccessKeyChange {
    /// Secret access key.
    pub secret: Option<Secret>,
    /// `true` if requests with the key are accepted.
    pub is_active: Option<bool>,
    /// Name, for people.
    pub name: Option<String>,
    /// Description, for people.
    pub description: Option<String>,
    /// Policy that limits the key.
    pub policy: Option<String>,
    /// End of validity; `Some(None)` for a key that does not expire.
    pub expires: Option<Option<Timestamp>>,
}

/// Changes a key. A caller whose own key is limited by a policy can neither change secrets nor policies, because it could use a key
/// with more permissions afterwards. For the same reason, a key that expires cannot extend the keys of its user.
pub async fn edit(
    call: &IamContext<'_>,
    owner: &TargetUser,
    id: &str,
    change: &AccessKeyChange,
) -> Result<AccessKey, Error> {
    if let Some(policy) = &change.policy {
        document::check(policy, PolicyType::Identity, POLICY_CHARS_MAX)?;
    }
    if let Some(secret) = &change.secret {
        check_import(call, id, secret)?;
    }
    call.change(async |transaction| {
        owner.find(transaction).await?;
        let mut record = read(transaction, owner, id).await?;
        authorize_change(call, owner, (id, &record), change).await?;
        let is_other = |secret: &&Secret| {
            !call.service.decrypt_secret(id, &record.secret).is_ok_and(|old| old.matches(secret))
        };
        let secret = change.secret.as_ref().filter(is_other);
        transaction.does("iam:UpdateAccessKey")?;
        if secret.is_some() {
            // The caller can use the key afterwards, as if it had created it.
            transaction.does("iam:CreateAccessKey")?;
        }
        if secret.is_some() || record.is_active && change.is_active == Some(false) {
            derived_key::keep_successors(transaction, owner, id).await?;
            transaction.end_sessions_of_key(id).await?;
        }
        let is_revived = change.is_active == Some(true)
            && call.service.has_ended(&identity_keys::access_key_state(id)).await?;
        if secret.is_some() || is_revived {
            derived_key::derive(transaction, owner, id).await?;
        }
        if let Some(secret) = secret {
            if *owner == TargetUser::Root {
                compromise::record_key(transaction, id, &record);
            }
            let entropy = call.service.entropy.as_ref();
            record.secret = call.service.root.master_key.seal(secret.expose().as_bytes(), id, entropy);
        }
        if let Some(policy) = &change.policy {
            record.policies = vec![policy.clone()];
        }
        record.is_active = change.is_active.unwrap_or(record.is_active);
        record.name = change.name.clone().unwrap_or(record.name);
        record.description = change.description.clone().unwrap_or(record.description);
        record.expires = change.expires.unwrap_or(record.expires);
        transaction.put_row(identity_keys::access_key(id), &record);
        Ok(record)
    })
    .await
}

/// Checks that a change gives the caller nothing that its own access key does not have.
async fn authorize_change(
    call: &IamContext<'_>,
    owner: &TargetUser,
    (id, key): (&str, &AccessKey),
    change: &AccessKeyChange,
) -> Result<(), Error> {
    let limits = call.inherited_limits().await?;
    let expires = change.expires.unwrap_or(key.expires);
    let is_extended = earliest(expires, key.expires) != expires;
    let outlives_caller =
        derived_key::is_own(call, owner).await? && earliest(expires, limits.expires) != expires;
    let gives_access = change.secret.is_some() || change.policy.is_some();
    match gives_access && !limits.policies.is_empty()
        || outlives_caller && (is_extended || change.secret.is_some())
    {
        true => Err(call.deny(call.action, &format!("arn:aws:iam::{}:access-key/{id}", call.account))),
        false => Ok(()),
    }
}

/// DeleteAccessKey.
pub async fn delete(call: &IamContext<'_>, owner: &TargetUser, id: &str) -> Result<(), Error> {
    call.change(async |transaction| {
        owner.find(transaction).await?;
        revoke(transaction, owner, id, None).await?;
        remove(transaction, owner.row_name(), id);
        Ok(())
    })
    .await
}

/// Prepares the deletion of a key, or its replacement by one with `next_secret`. No setup file brings back any other secret of a
/// root user: `holdall user revoke` does not apply to them, so they end a leak this way.
async fn revoke(
    transaction: &mut IamTransaction<'_>,
    owner: &TargetUser,
    id: &str,
    next_secret: Option<&Secret>,
) -> Result<(), Error> {
    let (service, key) = (transaction.call.service, read(transaction, owner, id).await?);
    let stays = |next| service.decrypt_secret(id, &key.secret).is_ok_and(|old| old.matches(next));
    if *owner == TargetUser::Root && !next_secret.is_some_and(stays) {
        compromise::record_key(transaction, id, &key);
    }
    transaction.does("iam:DeleteAccessKey")?;
    derived_key::keep_successors(transaction, owner, id).await
}

/// Returns the key with this id if it belongs to the owner.
async fn read(
    transaction: &mut IamTransaction<'_>,
    owner: &TargetUser,
    id: &str,
) -> Result<AccessKey, Error> {
    let account = transaction.call.account;
    let is_owned = |record: &AccessKey| {
        record.account == account
            && match (&record.holder, owner) {
                (AccessKeyOwner::Root, TargetUser::Root) => true,
                (AccessKeyOwner::User(holder), TargetUser::User(name)) => holder.eq_ignore_ascii_case(name),
                _ => false,
            }
    };
    let found = transaction.read::<AccessKey>(identity_keys::access_key(id)).await?;
    found.filter(is_owned).ok_or_else(|| no_such_key(id))
}

/// Deletes all rows of a key.
pub(super) fn remove(transaction: &mut IamTransaction<'_>, name: &str, id: &str) {
    transaction.delete(identity_keys::access_key(id));
    transaction.delete(identity_keys::access_key_use(id));
    transaction.delete(identity_keys::access_key_state(id));
    transaction.delete(identity_keys::key_of(transaction.call.account, name, id));
}

/// Moves the access keys of a user to its new name.
pub(super) async fn rename(transaction: &mut IamTransaction<'_>, old: &str, new: &str) -> Result<(), Error> {
    let account = transaction.call.account;
    for id in ids(transaction, old).await? {
        let key = identity_keys::access_key(&id);
        if let Some(mut record) = transaction.read::<AccessKey>(key.clone()).await? {
            record.holder = AccessKeyOwner::User(new.to_owned());
            transaction.put_row(key, &record);
            transaction.delete(identity_keys::key_of(account, old, &id));
            transaction.put_empty(identity_keys::key_of(account, new, &id));
        }
    }
    Ok(())
}

/// GetAccessKeyLastUsed: the owner of the key, and its last use.
pub async fn last_used(
    call: &IamContext<'_>,
    id: &str,
) -> Result<(AccessKeyOwner, Option<AccessKeyUse>), Error> {
    let mut transaction = call.begin();
    let record = find(&mut transaction, id).await?;
    Ok((record.holder, transaction.read(identity_keys::access_key_use(id)).await?))
}

/// Returns a key of the account with its owner.
pub async fn get(call: &IamContext<'_>, id: &str) -> Result<(TargetUser, AccessKey), Error> {
    let record = find(&mut call.begin(), id).await?;
    let record = derived_key::shown(call, id.to_owned(), record).await?.record;
    let owner = TargetUser::of_row(&record.holder);
    Ok((owner.ok_or_else(|| no_such_key(id))?, record))
}

/// Returns a key of the account, and authorizes the call for its owner.
async fn find(transaction: &mut IamTransaction<'_>, id: &str) -> Result<AccessKey, Error> {
    let call = transaction.call;
    let found = transaction.read::<AccessKey>(identity_keys::access_key(id)).await?;
    let Some(record) = found.filter(|record| record.account == call.account) else {
        transaction.authorize("*".to_owned())?;
        return Err(no_such_key(id));
    };
    match &record.holder {
        AccessKeyOwner::Root => transaction.authorize(root_arn(call.account))?,
        AccessKeyOwner::User(name) => {
            let user = transaction.read::<User>(User::KEY(call.account, name)).await?;
            let user = user.ok_or_else(|| no_such_key(id))?;
            transaction.authorize_entity(&user)?;
        }
    }
    Ok(record)
}

fn no_such_key(id: &str) -> Error {
    Error::with(ErrorCode::NoSuchEntity, format!("The Access Key with id {id} cannot be found."))
}
