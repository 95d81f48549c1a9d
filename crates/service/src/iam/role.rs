//! Roles and their trust policies.

use super::Error;
use super::attachment;
use super::boundary;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::document;
use super::entity::Entity;
use super::entity::arn;
use super::id;
use super::name::Name;
use super::name::Path;
use super::page;
use super::page::Page;
use super::page::Paging;
use super::principal_ids;
use super::tag;
use crate::policy::PolicyType;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::EntityPolicies;
use crate::store::records::Role;
use crate::store::records::Tags;

/// Characters of a trust policy: the maximum quota of AWS.
const TRUST_CHARS_MAX: usize = 8192;

/// Input of CreateRole.
#[derive(Debug, Clone)]
pub struct CreateRoleInput {
    /// Name.
    pub name: Name,
    /// Path.
    pub path: Path,
    /// Description, for people.
    pub description: String,
    /// Trust policy: the document that allows callers to assume the role.
    pub trust: String,
    /// Longest session in seconds.
    pub session_seconds_max: u32,
    /// ARN of the permissions boundary.
    pub boundary: Option<String>,
    /// Tags.
    pub tags: Tags,
}

/// CreateRole.
pub async fn create(call: &IamContext<'_>, new: &CreateRoleInput) -> Result<Role, Error> {
    document::check(&new.trust, PolicyType::Trust, TRUST_CHARS_MAX)?;
    tag::check(&new.tags)?;
    let conditions = ConditionKeys::tags(&new.tags).with_boundary(new.boundary.as_deref());
    call.change(async |transaction| {
        transaction.authorize_with(arn(call.account, Role::KIND, &new.path, &new.name), &[], &conditions)?;
        transaction.require_absent::<Role>(&new.name).await?;
        let mut role = Role {
            id: id::unique("AROA", call.service.entropy.as_ref()),
            name: new.name.to_string(),
            path: new.path.to_string(),
            created: call.service.clock.now(),
            description: new.description.clone(),
            trust: new.trust.clone(),
            session_seconds_max: new.session_seconds_max,
            tags: new.tags.clone(),
            policies: EntityPolicies::default(),
            boundary: new.boundary.clone(),
        };
        if let Some(arn) = &new.boundary {
            boundary::add_reference::<Role>(transaction, &new.name, arn).await?;
        }
        principal_ids::take_awaited::<Role>(transaction, (&new.path, &new.name), &mut role.id).await?;
        principal_ids::bind_trust(transaction, &role).await?;
        transaction.put(&role);
        Ok(role)
    })
    .await
}

/// GetRole.
pub async fn get(call: &IamContext<'_>, name: &Name) -> Result<Role, Error> {
    call.service.show_role(call.account, call.begin().find(name).await?).await
}

/// ListRoles.
pub async fn list(call: &IamContext<'_>, path_prefix: &str, paging: &Paging) -> Result<Page<Role>, Error> {
    call.begin().authorize(arn(call.account, Role::KIND, path_prefix, ""))?;
    let mut page: Page<Role> = page::entities(call, path_prefix, paging).await?;
    for role in &mut page.items {
        *role = call.service.show_role(call.account, role.clone()).await?;
    }
    Ok(page)
}

/// UpdateRole, UpdateRoleDescription.
pub async fn update(
    call: &IamContext<'_>,
    name: &Name,
    description: Option<&str>,
    session_seconds_max: Option<u32>,
) -> Result<Role, Error> {
    call.edit(name, |role: &mut Role| {
        if let Some(description) = description {
            description.clone_into(&mut role.description);
        }
        if let Some(seconds) = session_seconds_max {
            role.session_seconds_max = seconds;
        }
        Ok(role.clone())
    })
    .await
}

/// UpdateAssumeRolePolicy.
pub async fn update_trust(call: &IamContext<'_>, name: &Name, trust: &str) -> Result<(), Error> {
    document::check(trust, PolicyType::Trust, TRUST_CHARS_MAX)?;
    call.change(async |transaction| {
        let mut role: Role = transaction.find(name).await?;
        trust.clone_into(&mut role.trust);
        principal_ids::bind_trust(transaction, &role).await?;
        transaction.put(&role);
        Ok(())
    })
    .await
}

/// DeleteRole. Also ends all sessions of the role.
pub async fn delete(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let role: Role = transaction.find(name).await?;
        if role.policies != EntityPolicies::default() {
            let message = "Cannot delete entity, must delete and detach all policies first.";
            return Err(Error::with(ErrorCode::DeleteConflict, message));
        }
        if let Some(arn) = &role.boundary {
            attachment::remove_reference(transaction, arn, &attachment::boundary_kind(Role::KIND), name)
                .await?;
        }
        transaction.delete(identity_keys::trusted_ids(call.account, &role.id));
        transaction.delete(Role::KEY(call.account, name));
        super::namesakes::record_former_name(transaction, &role.id, &role.name);
        Ok(())
    })
    .await
}
