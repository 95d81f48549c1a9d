//! Groups of users.
//!
//! Each membership is stored twice: in the row of the user, for authorization, and in a row below the group,
//! to list its users.

use super::Error;
use super::attachment;
use super::context::IamContext;
use super::document::limit_exceeded;
use super::entity::Entity;
use super::entity::arn;
use super::id;
use super::name::Name;
use super::name::Path;
use super::page;
use super::page::Page;
use super::page::Paging;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::EntityPolicies;
use crate::store::records::Group;
use crate::store::records::User;

/// Groups of one user.
const GROUPS_MAX: usize = 10;

/// Groups of one user for MinIO's admin API. The server reads each of them when it loads the user.
const MINIO_GROUPS_MAX: usize = 1000;

/// Users of a group that can be renamed. Renaming writes the rows of all users in one transaction.
const RENAMED_MAX: usize = 5000;

/// CreateGroup.
pub async fn create(call: &IamContext<'_>, name: &Name, path: &Path) -> Result<Group, Error> {
    call.change(async |transaction| {
        transaction.authorize(arn(call.account, Group::KIND, path, name))?;
        transaction.require_absent::<Group>(name).await?;
        transaction.does("iam:CreateGroup")?;
        let group = Group {
            id: id::unique("AGPA", call.service.entropy.as_ref()),
            name: name.to_string(),
            path: path.to_string(),
            created: call.service.clock.now(),
            policies: EntityPolicies::default(),
            is_disabled: false,
        };
        transaction.put(&group);
        Ok(group)
    })
    .await
}

/// Disables a group, or enables it again. The users of a disabled group do not get its policies.
pub async fn set_disabled(call: &IamContext<'_>, name: &Name, is_disabled: bool) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut group: Group = transaction.find(name).await?;
        if group.is_disabled != is_disabled {
            transaction.does("iam:UpdateGroup")?;
            group.is_disabled = is_disabled;
            transaction.put(&group);
        }
        Ok(())
    })
    .await
}

/// GetGroup. Returns the group, and one page of its users.
pub async fn get(call: &IamContext<'_>, name: &Name, paging: &Paging) -> Result<(Group, Page<User>), Error> {
    let mut transaction = call.begin();
    let group: Group = transaction.find(name).await?;
    let after = paging.after().map(|user| identity_keys::member(call.account, name, user));
    let prefix = identity_keys::members(call.account, name);
    let rows = call.service.store.identities().scan::<Empty>(prefix, after, paging.limit() + 1).await?;
    let mut users = Page::new(Vec::new(), None);
    for (key, _) in rows.iter().take(paging.limit()) {
        let user = identity_keys::names(key).get(1).copied().unwrap_or_default().to_owned();
        users.items.extend(transaction.read::<User>(User::KEY(call.account, &user)).await?);
        if rows.len() > paging.limit() {
            users.set_marker(&user);
        }
    }
    Ok((group, users))
}

/// ListGroups.
pub async fn list(call: &IamContext<'_>, path_prefix: &str, paging: &Paging) -> Result<Page<Group>, Error> {
    call.begin().authorize(arn(call.account, Group::KIND, path_prefix, ""))?;
    page::entities(call, path_prefix, paging).await
}

/// UpdateGroup: changes name and path.
pub async fn update(
    call: &IamContext<'_>,
    name: &Name,
    new_name: Option<&Name>,
    new_path: Option<&Path>,
) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut group: Group = transaction.find(name).await?;
        if let Some(path) = new_path {
            group.path = path.to_string();
            transaction.authorize_entity(&group)?;
        }
        if let Some(new) = new_name {
            let old = std::mem::replace(&mut group.name, new.to_string());
            transaction.authorize_entity(&group)?;
            if !new.eq_ignore_ascii_case(&old) {
                transaction.require_absent::<Group>(new).await?;
                transaction.delete(Group::KEY(call.account, &old));
                super::namesakes::record_former_name(transaction, &group.id, &old);
                attachment::rename(transaction, &group, &old, new).await?;
            }
            rename_in_users(transaction, &old, new).await?;
            super::share::rename(transaction, &group.id, new).await?;
        }
        transaction.put(&group);
        Ok(())
    })
    .await
}

async fn rename_in_users(transaction: &mut IamTransaction<'_>, old: &str, new: &str) -> Result<(), Error> {
    let account = transaction.call.account;
    let members = transaction.scan::<Empty>(identity_keys::members(account, old), RENAMED_MAX + 1).await?;
    if members.len() > RENAMED_MAX {
        return Err(limit_exceeded("UsersOfRenamedGroup", RENAMED_MAX));
    }
    for (key, _) in members {
        let user = identity_keys::names(&key).get(1).copied().unwrap_or_default().to_owned();
        if let Some(mut record) = transaction.read::<User>(User::KEY(account, &user)).await? {
            record.groups.retain(|group| !group.eq_ignore_ascii_case(old));
            record.groups.push(new.to_owned());
            transaction.put(&record);
        }
        transaction.delete(key);
        transaction.put_empty(identity_keys::member(account, new, &user));
    }
    Ok(())
}

/// DeleteGroup.
pub async fn delete(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let group: Group = transaction.find(name).await?;
        let conflict = |message: &'static str| Err(Error::with(ErrorCode::DeleteConflict, message));
        if !transaction.scan::<Empty>(identity_keys::members(call.account, name), 1).await?.is_empty() {
            return conflict("Cannot delete entity, must remove users from group first.");
        }
        if group.policies != EntityPolicies::default() {
            return conflict("Cannot delete entity, must delete and detach all policies first.");
        }
        transaction.does("iam:DeleteGroup")?;
        super::share::delete_all(transaction, &group.id).await?;
        transaction.delete(Group::KEY(call.account, name));
        super::namesakes::record_former_name(transaction, &group.id, &group.name);
        Ok(())
    })
    .await
}

/// Deletes a group without users, and detaches its managed policies.
pub async fn delete_with_attachments(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    let (group, users) = get(call, name, &Paging::new(None, Some(1))?).await?;
    // A group with users keeps its policies, and the deletion fails.
    for arn in group.policies.attached.iter().filter(|_| users.items.is_empty()) {
        attachment::detach::<Group>(call, name, arn).await?;
    }
    delete(call, name).await
}

/// AddUserToGroup. No change if the user is already in the group.
pub async fn add_user(call: &IamContext<'_>, name: &Name, user: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let group: Group = transaction.find(name).await?;
        let mut record = read_user(transaction, user).await?;
        if record.groups.iter().any(|known| known.eq_ignore_ascii_case(&group.name)) {
            return Ok(());
        }
        transaction.does("iam:AddUserToGroup")?;
        join(transaction, &group, &mut record)?;
        transaction.put(&record);
        Ok(())
    })
    .await
}

/// Adds a user to a group. The caller writes the row of the user.
pub(super) fn join(
    transaction: &mut IamTransaction<'_>,
    group: &Group,
    user: &mut User,
) -> Result<(), Error> {
    let groups_max = if transaction.call.is_of_minio() { MINIO_GROUPS_MAX } else { GROUPS_MAX };
    if user.groups.len() >= groups_max {
        return Err(limit_exceeded("GroupsPerUser", groups_max));
    }
    user.groups.push(group.name.clone());
    transaction.put(group);
    transaction.put_empty(identity_keys::member(transaction.call.account, &group.name, &user.name));
    Ok(())
}

/// RemoveUserFromGroup.
pub async fn remove_user(call: &IamContext<'_>, name: &Name, user: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let _: Group = transaction.find(name).await?;
        let mut record = read_user(transaction, user).await?;
        let before = record.groups.len();
        record.groups.retain(|known| !known.eq_ignore_ascii_case(name));
        if record.groups.len() < before {
            transaction.does("iam:RemoveUserFromGroup")?;
            transaction.put(&record);
            transaction.delete(identity_keys::member(call.account, name, user));
        }
        Ok(())
    })
    .await
}

/// ListGroupsForUser.
pub async fn list_for_user(
    call: &IamContext<'_>,
    user: &Name,
    paging: &Paging,
) -> Result<Page<Group>, Error> {
    let mut transaction = call.begin();
    let user: User = transaction.find(user).await?;
    let mut groups = Vec::new();
    for group in &user.groups {
        groups.extend(transaction.read::<Group>(Group::KEY(call.account, group)).await?);
    }
    Ok(Page::of(groups, paging))
}

async fn read_user(transaction: &mut IamTransaction<'_>, name: &Name) -> Result<User, Error> {
    let found = transaction.read::<User>(User::KEY(transaction.call.account, name)).await?;
    found.ok_or_else(|| no_such(User::KIND, name))
}
