//! Makes the users, groups, policies and service accounts of the main account equal to those of a MinIO server, one at a time.
//!
//! Invariants:
//! - The groups and policies of a user change in one transaction, so it never has a mix of old and new ones.
//! - A key works only after its user has its permissions, and a user that ends disabled is disabled first.
//! - A user or key that was revoked here does not work again through an import.
//! - Each imported identity has a row with its source (`origin`). Only such identities are ever disabled or deleted.
//!
//! The admin API calls this module for `holdall import`. It knows nothing about the source besides the entries.

mod directory;
pub mod entry;
mod key;
mod local_change;
mod origin;

use std::collections::BTreeSet;

use entry::IdentityEntry;
use entry::IdentityImport;
use entry::IdentityKind;
use entry::ImportStep;

use super::Error;
use super::access_key;
use super::access_key::TargetUser;
use super::attachment;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::entity::Entity;
use super::entity::HasPolicies;
use super::entity::arn;
use super::group;
use super::login;
use super::minio_name;
use super::name::Name;
use super::name::Path;
use super::policy;
use super::policy_version;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use super::user;
use crate::auth::Secret;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::User;

pub use origin::list;

/// The action of all calls. As an action of MinIO's admin API, it has the higher quotas of that API.
pub const ACTION: &str = "admin:ImportIAM";

/// Longest address of a source in bytes. It can be a list of folders.
const SOURCE_BYTES_MAX: usize = 16 << 10;

/// The difference of an identity that does not exist here.
const MISSING: &str = "missing";

/// Names of the properties that differ from an entry.
type ChangedProperties = Vec<&'static str>;

/// Does one step. Returns what was different before.
pub async fn run(call: &IamContext<'_>, import: &IdentityImport) -> Result<ChangedProperties, Error> {
    call.authorize("*", &[], &ConditionKeys::default())?;
    let IdentityImport { source, step, entry } = import;
    if source.len() > SOURCE_BYTES_MAX {
        let message = format!("The source has more than {SOURCE_BYTES_MAX} bytes.");
        return Err(Error::with(ErrorCode::ValidationError, message));
    }
    let local_change = match step {
        ImportStep::Compare => None,
        ImportStep::Apply | ImportStep::Merge => origin::local_change(call, entry).await?,
        ImportStep::Disable | ImportStep::Delete => return withdraw(call, import).await,
    };
    let is_revoked =
        *step == ImportStep::Apply && local_change.is_some() && local_change::is_revoked(call, entry).await?;
    let local_change = if is_revoked { Some(entry::REVOKED_HERE) } else { local_change };
    let applies =
        *step == ImportStep::Apply && !is_revoked || *step == ImportStep::Merge && local_change.is_none();
    let mut differences = match entry.kind {
        IdentityKind::Policy => equal_policy(call, entry, applies).await?,
        IdentityKind::Group => equal_group(call, entry, applies).await?,
        IdentityKind::User => equal_user(call, import, applies).await?,
        IdentityKind::DirectoryUser | IdentityKind::DirectoryGroup => {
            directory::equal(call, entry, applies).await?
        }
        IdentityKind::ServiceAccount => key::equal_service_account(call, entry, applies).await?,
    };
    if applies || *step == ImportStep::Merge && differences.is_empty() {
        origin::set(call, entry, Some(source.as_str())).await?;
    }
    if let Some(change) = local_change.filter(|_| !differences.is_empty()) {
        differences.insert(0, change);
    }
    Ok(differences)
}

/// Returns the names of the properties that differ.
fn differing<const N: usize>(properties: [(&'static str, bool); N]) -> ChangedProperties {
    properties.into_iter().filter(|(_, differs)| *differs).map(|(name, _)| name).collect()
}

async fn equal_policy(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let (name, current) = minio_name::find::<ManagedPolicy>(call, &entry.name).await?;
    let differences = match current {
        None => vec![MISSING],
        Some(policy) => differing([("document", policy.document() != Some(&entry.document))]),
    };
    if applies && !differences.is_empty() {
        policy_version::put(call, &name, &entry.document).await?;
    }
    Ok(differences)
}

async fn equal_group(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let (name, current) = minio_name::find::<Group>(call, &entry.name).await?;
    let policies = policy_arns(call, entry).await?;
    let differences = match &current {
        None => vec![MISSING],
        Some(group) => differing([
            ("policies", !is_same(&group.policies.attached, &policies)),
            ("status", group.is_disabled != entry.disabled),
        ]),
    };
    if !applies || differences.is_empty() {
        return Ok(differences);
    }
    if current.is_none() {
        group::create(call, &name, &Path::default()).await?;
    }
    call.change(async |transaction| {
        let mut group: Group = transaction.find(&name).await?;
        transaction.does("iam:UpdateGroup")?;
        set_policies(transaction, &mut group, &policies).await?;
        group.is_disabled = entry.disabled;
        transaction.put(&group);
        Ok(())
    })
    .await?;
    Ok(differences)
}

async fn equal_user(
    call: &IamContext<'_>,
    import: &IdentityImport,
    applies: bool,
) -> Result<ChangedProperties, Error> {
    let entry = &import.entry;
    access_key::check_import(call, &entry.name, &Secret::new(entry.secret_key.to_string()))?;
    let (name, current) = minio_name::find::<User>(call, &entry.name).await?;
    if let Some(user) = &current {
        refuse_other_person(call, user, &entry.name).await?;
    }
    let (policies, mut groups) = (policy_arns(call, entry).await?, BTreeSet::new());
    for group in &entry.groups {
        groups.insert(minio_name::stored::<Group>(call, group).await?.to_string());
    }
    let mut differences = match &current {
        None => vec![MISSING],
        Some(user) => differing([
            ("policies", !is_same(&user.policies.attached, &policies)),
            ("groups", !is_same(&user.groups, &groups)),
            ("status", user.is_disabled != entry.disabled),
        ]),
    };
    let changes = applies && !differences.is_empty();
    if changes {
        if current.is_none() {
            user::create(call, &user::CreateUserInput::named(name.clone())).await?;
            origin::begin(call, entry, &import.source).await?;
        }
        if entry.disabled {
            user::set_disabled(call, &name, true).await?;
        }
        set_permissions(call, &name, &policies, &groups).await?;
    }
    let of_key = key::equal(call, entry, &TargetUser::User(name.clone()), applies).await?;
    if changes {
        user::set_disabled(call, &name, entry.disabled).await?;
    }
    if current.is_some() && !of_key.is_empty() {
        differences.push("access key");
    }
    Ok(differences)
}

/// Refuses a user that was created here and is in use. Its password and keys would get the permissions of the source's user. A
/// user whose name is also its access key comes from `mc admin`, or from an import of an earlier release.
async fn refuse_other_person(call: &IamContext<'_>, user: &User, name: &str) -> Result<(), Error> {
    if origin::get(call, IdentityKind::User, name).await?.is_some() {
        return Ok(());
    }
    let mut transaction = call.begin();
    let keys = access_key::ids(&transaction, &user.name).await?;
    let has_password = login::read(&mut transaction, &user.id).await?.password.is_some();
    let is_unused = keys.is_empty() && !has_password && user.policies.inline.is_empty();
    if is_unused || keys.iter().any(|id| id == name) {
        return Ok(());
    }
    Err(Error::with(
        ErrorCode::EntityAlreadyExists,
        format!("Another user {name} exists here; rename it first."),
    ))
}

fn is_same(current: &[String], wanted: &BTreeSet<String>) -> bool {
    current.len() == wanted.len() && current.iter().all(|name| wanted.contains(name))
}

/// Returns the ARNs of the policies of an entry. They are never those of AWS managed policies, which can have the same names.
async fn policy_arns(call: &IamContext<'_>, entry: &IdentityEntry) -> Result<BTreeSet<String>, Error> {
    let mut arns = BTreeSet::new();
    for name in &entry.policies {
        arns.insert(match minio_name::find::<ManagedPolicy>(call, name).await? {
            (_, Some(policy)) => policy.arn(call.account),
            (stored, None) => arn(call.account, ManagedPolicy::KIND, "/", &stored),
        });
    }
    Ok(arns)
}

/// Gives a user exactly these managed policies and groups.
async fn set_permissions(
    call: &IamContext<'_>,
    name: &Name,
    policies: &BTreeSet<String>,
    groups: &BTreeSet<String>,
) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut user: User = transaction.find(name).await?;
        transaction.does("iam:AddUserToGroup")?;
        set_policies(transaction, &mut user, policies).await?;
        for group in user.groups.extract_if(.., |group| !groups.contains(group)) {
            transaction.delete(identity_keys::member(call.account, &group, name));
        }
        for name in groups {
            if !user.groups.contains(name) {
                let group = transaction.read::<Group>(Group::KEY(call.account, name)).await?;
                group::join(transaction, &group.ok_or_else(|| no_such(Group::KIND, name))?, &mut user)?;
            }
        }
        transaction.put(&user);
        Ok(())
    })
    .await
}

/// Gives an entity exactly these managed policies. The caller writes its row.
async fn set_policies<E: HasPolicies>(
    transaction: &mut IamTransaction<'_>,
    entity: &mut E,
    wanted: &BTreeSet<String>,
) -> Result<(), Error> {
    transaction.does(&attachment::action::<E>("Attach"))?;
    let others: Vec<String> =
        entity.policies_mut().attached.extract_if(.., |arn| !wanted.contains(arn)).collect();
    for arn in &others {
        attachment::remove_reference(transaction, arn, E::KIND, entity.info().name).await?;
    }
    for arn in wanted {
        if !entity.policies().attached.contains(arn) {
            attachment::add(transaction, entity, arn).await?;
        }
    }
    Ok(())
}

/// Disables or deletes an identity that this source has brought here.
async fn withdraw(call: &IamContext<'_>, import: &IdentityImport) -> Result<ChangedProperties, Error> {
    let IdentityImport { source, step, entry } = import;
    if origin::get(call, entry.kind, &entry.listed_name()).await?.as_ref() != Some(source) {
        let message = format!("The {} {} was not imported from this source.", entry.kind, entry.name);
        return Err(Error::with(ErrorCode::NoSuchEntity, message));
    }
    let (name, deletes) = (entry.name.as_str(), *step == ImportStep::Delete);
    match (entry.kind, deletes) {
        (IdentityKind::ServiceAccount, _) => {
            let (owner, _) = access_key::get(call, name).await?;
            match deletes {
                true => access_key::delete(call, &owner, name).await?,
                false => drop(access_key::update(call, &owner, name, false).await?),
            }
        }
        (IdentityKind::User, true) => {
            user::delete(call, &minio_name::stored::<User>(call, name).await?, true).await?
        }
        (IdentityKind::User, false) => {
            user::set_disabled(call, &minio_name::stored::<User>(call, name).await?, true).await?;
        }
        (IdentityKind::Group, true) => {
            group::delete_with_attachments(call, &minio_name::stored::<Group>(call, name).await?).await?;
        }
        (IdentityKind::Policy, true) => {
            policy::delete_with_versions(call, &minio_name::stored::<ManagedPolicy>(call, name).await?)
                .await?;
        }
        (IdentityKind::DirectoryUser | IdentityKind::DirectoryGroup, _) => {
            directory::equal(call, &IdentityEntry::named(entry.kind, name), true).await?;
            origin::set(call, entry, None).await?;
            return Ok(vec!["it has lost its policies"]);
        }
        (IdentityKind::Group | IdentityKind::Policy, false) => {
            return Err(Error::with(
                ErrorCode::ValidationError,
                "Only users and service accounts are disabled.",
            ));
        }
    }
    origin::set(call, entry, (!deletes).then_some(source.as_str())).await?;
    Ok(vec![if deletes { "deleted" } else { "disabled" }])
}
