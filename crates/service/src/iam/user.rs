//! Users.

use super::Error;
use super::access_key;
use super::attachment;
use super::boundary;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::entity::Entity;
use super::entity::arn;
use super::external;
use super::id;
use super::login;
use super::name::Name;
use super::name::Path;
use super::page;
use super::page::Page;
use super::page::Paging;
use super::people::profile;
use super::principal_ids;
use super::share;
use super::share_link;
use super::tag;
use super::transaction::IamTransaction;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::EntityPolicies;
use crate::store::records::Group;
use crate::store::records::RenamedUser;
use crate::store::records::Tags;
use crate::store::records::User;

/// Input of CreateUser.
#[derive(Debug, Clone)]
pub struct CreateUserInput {
    /// Name.
    pub name: Name,
    /// Path.
    pub path: Path,
    /// ARN of the permissions boundary.
    pub boundary: Option<String>,
    /// Tags.
    pub tags: Tags,
    /// ARNs of managed policies that are attached to the new user.
    pub policies: Vec<String>,
}

impl CreateUserInput {
    /// Returns the input for a user with this name and no other properties.
    pub fn named(name: Name) -> Self {
        Self { name, path: Path::default(), boundary: None, tags: Vec::new(), policies: Vec::new() }
    }
}

/// CreateUser.
pub async fn create(call: &IamContext<'_>, new: &CreateUserInput) -> Result<User, Error> {
    tag::check(&new.tags)?;
    let conditions = ConditionKeys::tags(&new.tags).with_boundary(new.boundary.as_deref());
    call.change(async |transaction| {
        transaction.authorize_with(arn(call.account, User::KIND, &new.path, &new.name), &[], &conditions)?;
        transaction.require_absent::<User>(&new.name).await?;
        transaction.does("iam:CreateUser")?;
        let mut user = new_record(call, new);
        principal_ids::take_awaited::<User>(transaction, (&new.path, &new.name), &mut user.id).await?;
        if let Some(arn) = &new.boundary {
            boundary::add_reference::<User>(transaction, &new.name, arn).await?;
        }
        for arn in &new.policies {
            let attach = IamContext { action: "iam:AttachUserPolicy", ..*call };
            let conditions = ConditionKeys::key("iam:PolicyARN", arn).with_boundary(new.boundary.as_deref());
            attach.authorize(&user.arn(call.account), &new.tags, &conditions)?;
            attachment::add(transaction, &mut user, arn).await?;
        }
        transaction.put(&user);
        Ok(user)
    })
    .await
}

/// Returns the row of a new user, without policies and groups.
pub(super) fn new_record(call: &IamContext<'_>, new: &CreateUserInput) -> User {
    User {
        id: id::unique("AIDA", call.service.entropy.as_ref()),
        name: new.name.to_string(),
        path: new.path.to_string(),
        created: call.service.clock.now(),
        tags: new.tags.clone(),
        policies: EntityPolicies::default(),
        boundary: new.boundary.clone(),
        groups: Vec::new(),
        is_disabled: false,
    }
}

/// Disables a user with all of its credentials, or enables it again. Its access keys keep their own state. Its sessions
/// end for good.
pub async fn set_disabled(call: &IamContext<'_>, name: &Name, is_disabled: bool) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut user: User = transaction.find(name).await?;
        if user.is_disabled == is_disabled {
            return Ok(());
        }
        transaction.does("iam:UpdateUser")?;
        user.is_disabled = is_disabled;
        transaction.put(&user);
        if is_disabled {
            end_sessions(transaction, &user).await?;
        }
        Ok(())
    })
    .await
}

async fn end_sessions(transaction: &mut IamTransaction<'_>, user: &User) -> Result<(), Error> {
    for id in access_key::ids(transaction, &user.name).await? {
        transaction.end_sessions_of_key(&id).await?;
    }
    let mut login = login::read(transaction, &user.id).await?;
    if login.password.is_some() || external::is_external(&user.id) {
        login.ended_sessions += 1;
        login::put(transaction, &user.id, &login);
    }
    Ok(())
}

/// GetUser.
pub async fn get(call: &IamContext<'_>, name: &Name) -> Result<User, Error> {
    call.begin().find(name).await
}

/// ListUsers.
pub async fn list(call: &IamContext<'_>, path_prefix: &str, paging: &Paging) -> Result<Page<User>, Error> {
    call.begin().authorize(arn(call.account, User::KIND, path_prefix, ""))?;
    page::entities(call, path_prefix, paging).await
}

/// UpdateUser: changes name and path. Access keys, groups and policies stay.
pub async fn update(
    call: &IamContext<'_>,
    name: &Name,
    new_name: Option<&Name>,
    new_path: Option<&Path>,
) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut user: User = transaction.find(name).await?;
        if let Some(path) = new_path {
            user.path = path.to_string();
            transaction.authorize_entity(&user)?;
        }
        if let Some(new) = new_name {
            if external::is_external(&user.id) {
                let message = "A user of a directory or identity provider cannot be renamed.";
                return Err(Error::with(ErrorCode::InvalidInput, message));
            }
            let old = std::mem::replace(&mut user.name, new.to_string());
            transaction.authorize_entity(&user)?;
            if !new.eq_ignore_ascii_case(&old) {
                transaction.require_absent::<User>(new).await?;
                transaction.delete(User::KEY(call.account, &old));
                super::namesakes::record_former_name(transaction, &user.id, &old);
                super::invitation::delete_for(transaction, &old).await?;
                attachment::rename(transaction, &user, &old, new).await?;
                rename_in_groups(transaction, &user, &old).await?;
                access_key::rename(transaction, &old, new).await?;
                share_link::rename(transaction, &user).await?;
                profile::follow(transaction, &old, Some(new)).await?;
                transaction.put_row(
                    identity_keys::renamed_user(call.account, &user.id),
                    &RenamedUser(user.name.clone()),
                );
            }
            share::rename(transaction, &user.id, new).await?;
            share::rename_owner(transaction, &user).await?;
        }
        transaction.put(&user);
        Ok(())
    })
    .await
}

async fn rename_in_groups(transaction: &mut IamTransaction<'_>, user: &User, old: &str) -> Result<(), Error> {
    let account = transaction.call.account;
    for name in &user.groups {
        if let Some(group) = transaction.read::<Group>(Group::KEY(account, name)).await? {
            transaction.delete(identity_keys::member(account, name, old));
            transaction.put_empty(identity_keys::member(account, name, &user.name));
            transaction.put(&group);
        }
    }
    Ok(())
}

/// DeleteUser. Without `force`, fails if the user has access keys, groups or policies.
pub async fn delete(call: &IamContext<'_>, name: &Name, force: bool) -> Result<(), Error> {
    let deleted = call.change(async |transaction| {
        let user: User = transaction.find(name).await?;
        let account = call.account;
        let keys = access_key::ids(transaction, name).await?;
        if !force {
            let login = login::read(transaction, &user.id).await?;
            check_deletable(&user, !keys.is_empty(), login.password.is_some())?;
        }
        let has =
            [true, !keys.is_empty(), !user.policies.inline.is_empty(), !user.policies.attached.is_empty()];
        let actions =
            ["iam:DeleteUser", "iam:DeleteAccessKey", "iam:DeleteUserPolicy", "iam:DetachUserPolicy"];
        for (action, _) in actions.into_iter().zip(has).filter(|(_, has)| *has) {
            transaction.does(action)?;
        }
        for id in keys {
            access_key::remove(transaction, name, &id);
        }
        for group in &user.groups {
            transaction.delete(identity_keys::member(account, group, name));
        }
        for arn in &user.policies.attached {
            attachment::remove_reference(transaction, arn, User::KIND, name).await?;
        }
        if let Some(arn) = &user.boundary {
            attachment::remove_reference(transaction, arn, &attachment::boundary_kind(User::KIND), name)
                .await?;
        }
        transaction.delete(identity_keys::login(account, &user.id));
        if let Some(key) = external::row_key(&user.id) {
            transaction.delete(identity_keys::user_state(&user.id));
            external::claim_index::delete_person(transaction, key).await?;
        }
        let links = share_link::delete_all(transaction, &user, None).await?;
        share::delete_all(transaction, &user.id).await?;
        super::invitation::delete_for(transaction, name).await?;
        profile::follow(transaction, name, None).await?;
        transaction.delete(identity_keys::sessions(account, &user.id));
        transaction.delete(identity_keys::app_passwords(account, &user.id));
        transaction.delete(identity_keys::renamed_user(account, &user.id));
        transaction.delete(identity_keys::notices(account, &user.id));
        transaction.delete(identity_keys::share_names(account, &user.id));
        transaction.delete(identity_keys::team_names(account, &user.id));
        transaction.delete(User::KEY(account, name));
        super::namesakes::record_former_name(transaction, &user.id, &user.name);
        Ok(links)
    });
    // The user is gone, so the call could not be repeated after an error.
    if let Err(error) = deleted.await?.abort_uploads(call.service).await {
        tracing::warn!(%error, %name, "uploads through the links of a deleted user stay open until a lifecycle rule aborts them");
    }
    Ok(())
}

fn check_deletable(user: &User, has_keys: bool, has_password: bool) -> Result<(), Error> {
    let message = if has_keys {
        "Cannot delete entity, must delete access keys first."
    } else if has_password {
        "Cannot delete entity, must delete login profile first."
    } else if !user.groups.is_empty() {
        "Cannot delete entity, must remove users from group first."
    } else if user.policies != EntityPolicies::default() {
        "Cannot delete entity, must delete and detach all policies first."
    } else {
        return Ok(());
    };
    Err(Error::with(ErrorCode::DeleteConflict, message))
}
