//! Remembers the source of each imported identity, so that a later import can tell what the source has removed from what was
//! created here. A row also has the unique id of its identity, and says nothing about a later one with the same name.

use super::entry::CHANGED_HERE;
use super::entry::CHANGED_ON_BOTH_SIDES;
use super::entry::IdentityEntry;
use super::entry::IdentityKind;
use super::entry::ListedIdentity;
use super::local_change;
use crate::iam::Error;
use crate::iam::context::ConditionKeys;
use crate::iam::context::IamContext;
use crate::iam::entity::Entity;
use crate::iam::external::is_external;
use crate::iam::external::mapping;
use crate::iam::minio_name;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::AccessKeyOwner;
use crate::store::records::Empty;
use crate::store::records::Group;
use crate::store::records::ImportOrigin;
use crate::store::records::ManagedPolicy;
use crate::store::records::User;

fn row_key(kind: IdentityKind, name: &str) -> RowKey {
    let kind = match kind {
        IdentityKind::ServiceAccount => "key",
        IdentityKind::User => User::KIND,
        IdentityKind::DirectoryUser => "ldap-user",
        IdentityKind::DirectoryGroup => "ldap-group",
        IdentityKind::Group => Group::KIND,
        IdentityKind::Policy => ManagedPolicy::KIND,
    };
    identity_keys::import_origin(kind, name)
}

/// Access keys have no unique id. The time of their creation takes its place.
fn id_of_key(key: &AccessKey) -> String {
    key.created.as_millis().to_string()
}

/// Returns the unique id of the identity that has a name now.
async fn unique_id(call: &IamContext<'_>, kind: IdentityKind, name: &str) -> Result<Option<String>, Error> {
    Ok(match kind {
        IdentityKind::ServiceAccount => {
            call.service.record::<AccessKey>(&identity_keys::access_key(name)).await?.as_ref().map(id_of_key)
        }
        IdentityKind::User => minio_name::find::<User>(call, name).await?.1.map(|user| user.id),
        // The distinguished name is all that the source knows.
        IdentityKind::DirectoryUser | IdentityKind::DirectoryGroup => Some(String::new()),
        IdentityKind::Group => minio_name::find::<Group>(call, name).await?.1.map(|group| group.id),
        IdentityKind::Policy => {
            minio_name::find::<ManagedPolicy>(call, name).await?.1.map(|policy| policy.id)
        }
    })
}

async fn source(
    call: &IamContext<'_>,
    kind: IdentityKind,
    name: &str,
    id: &str,
) -> Result<Option<String>, Error> {
    let row = call.service.record::<ImportOrigin>(&row_key(kind, name)).await?;
    Ok(row.filter(|row| row.id == id).map(|row| row.source))
}

/// Returns the source of an identity, if it was imported.
pub(super) async fn get(
    call: &IamContext<'_>,
    kind: IdentityKind,
    name: &str,
) -> Result<Option<String>, Error> {
    match unique_id(call, kind, name).await? {
        Some(id) => source(call, kind, name, &id).await,
        None => Ok(None),
    }
}

/// Returns [`CHANGED_HERE`] or [`CHANGED_ON_BOTH_SIDES`] if an identity was changed or deleted here since its last import.
pub(super) async fn local_change(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
) -> Result<Option<&'static str>, Error> {
    let row = call.service.record::<ImportOrigin>(&row_key(entry.kind, &entry.listed_name())).await?;
    let Some(row) = row.filter(|row| !row.state.is_empty()) else { return Ok(None) };
    let is_changed = row.state != local_change::state_digest(call, entry).await?;
    let change =
        if row.entry == local_change::entry_digest(entry) { CHANGED_HERE } else { CHANGED_ON_BOTH_SIDES };
    Ok(is_changed.then_some(change))
}

/// Records the source of an identity, or forgets it.
pub(super) async fn set(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    source: Option<&str>,
) -> Result<(), Error> {
    let id = unique_id(call, entry.kind, &entry.name).await?;
    let wanted = match id.zip(source) {
        Some((id, source)) => Some(ImportOrigin {
            id,
            source: source.to_owned(),
            entry: local_change::entry_digest(entry),
            state: local_change::state_digest(call, entry).await?,
        }),
        None => None,
    };
    write(call, entry, wanted).await
}

/// Records the source of an identity that is not complete yet. It has no state, so what it lacks is no local change.
pub(super) async fn begin(call: &IamContext<'_>, entry: &IdentityEntry, source: &str) -> Result<(), Error> {
    let origin =
        |id| ImportOrigin { id, source: source.to_owned(), entry: String::new(), state: String::new() };
    write(call, entry, unique_id(call, entry.kind, &entry.name).await?.map(origin)).await
}

async fn write(
    call: &IamContext<'_>,
    entry: &IdentityEntry,
    wanted: Option<ImportOrigin>,
) -> Result<(), Error> {
    let key = row_key(entry.kind, &entry.listed_name());
    call.change(async |transaction| {
        transaction.authorize("*".to_owned())?;
        transaction.does(call.action)?;
        if transaction.read::<ImportOrigin>(key.clone()).await? != wanted {
            match &wanted {
                Some(origin) => transaction.put_row(key.clone(), origin),
                None => transaction.delete(key.clone()),
            }
        }
        Ok(())
    })
    .await
}

/// Returns all users, groups, policies and service accounts of the account. Further access keys of a user count as service
/// accounts. People and groups of the directory are listed if they have policies.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<ListedIdentity>, Error> {
    call.authorize("*", &[], &ConditionKeys::default())?;
    let (service, account) = (call.service, call.account);
    let (mut found, mut keys) = (Vec::new(), Vec::new());
    let mut add = |kind, name: &str, id, disabled| {
        found.push((kind, minio_name::original(name).into_owned(), id, disabled));
    };
    let user = |_: &RowKey, user: User| {
        if !is_external(&user.id) {
            add(IdentityKind::User, &user.name, user.id, user.is_disabled);
        }
    };
    service.for_each_row(User::ALL(account), user).await?;
    let mapped = mapping::groups(call).await?;
    let group = |_: &RowKey, group: Group| {
        if !mapped.iter().any(|entry| *entry.name == *group.name) {
            add(IdentityKind::Group, &group.name, group.id, group.is_disabled);
        }
    };
    service.for_each_row(Group::ALL(account), group).await?;
    let policy =
        |_: &RowKey, policy: ManagedPolicy| add(IdentityKind::Policy, &policy.name, policy.id, false);
    service.for_each_row(ManagedPolicy::ALL(account), policy).await?;
    let key =
        |key: &RowKey, _: Empty| keys.extend(identity_keys::names(key).get(1).map(|id| (*id).to_owned()));
    service.for_each_row(identity_keys::all_keys_of(account), key).await?;
    for (kind, entries) in
        [(IdentityKind::DirectoryUser, mapping::people(call).await?), (IdentityKind::DirectoryGroup, mapped)]
    {
        let used = entries.iter().filter(|entry| entry.has_policies);
        found.extend(used.map(|entry| (kind, entry.dn.key(), String::new(), false)));
    }
    for id in keys {
        let Some(key) = service.record::<AccessKey>(&identity_keys::access_key(&id)).await? else { continue };
        if !matches!(&key.holder, AccessKeyOwner::User(name) if minio_name::original(name) == id) {
            found.push((IdentityKind::ServiceAccount, id, id_of_key(&key), !key.is_active));
        }
    }
    let mut identities = Vec::with_capacity(found.len());
    for (kind, name, id, disabled) in found {
        let source = source(call, kind, &name, &id).await?;
        identities.push(ListedIdentity { kind, name, disabled, source });
    }
    Ok(identities)
}
