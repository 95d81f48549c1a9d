//! Permissions boundaries: managed policies that limit the permissions of a user or role
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/access_policies_boundaries.html>).

use super::Error;
use super::attachment;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::entity::Entity;
use super::entity::HasBoundary;
use super::name::Name;
use super::transaction::IamTransaction;

/// PutUserPermissionsBoundary, PutRolePermissionsBoundary.
pub async fn put<E: HasBoundary>(call: &IamContext<'_>, name: &Name, arn: &str) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut entity: E =
            transaction.find_with(name, &ConditionKeys::key("iam:PermissionsBoundary", arn)).await?;
        if let Some(old) = entity.boundary_mut().replace(arn.to_owned()).filter(|old| old != arn) {
            attachment::remove_reference(transaction, &old, &attachment::boundary_kind(E::KIND), name)
                .await?;
        }
        add_reference::<E>(transaction, name, arn).await?;
        transaction.put(&entity);
        Ok(())
    })
    .await
}

/// DeleteUserPermissionsBoundary, DeleteRolePermissionsBoundary.
pub async fn delete<E: HasBoundary>(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut entity: E = transaction.find(name).await?;
        if let Some(old) = entity.boundary_mut().take() {
            attachment::remove_reference(transaction, &old, &attachment::boundary_kind(E::KIND), name)
                .await?;
            transaction.put(&entity);
        }
        Ok(())
    })
    .await
}

/// Adds the reference row of an entity that has the policy as permissions boundary.
pub(super) async fn add_reference<E: Entity>(
    transaction: &mut IamTransaction<'_>,
    name: &Name,
    arn: &str,
) -> Result<(), Error> {
    let policy = attachment::find_attachable(transaction, arn).await?;
    attachment::add_reference(transaction, &policy, &attachment::boundary_kind(E::KIND), name);
    Ok(())
}
