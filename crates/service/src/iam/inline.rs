//! Inline policies: policy documents that are part of one user, group or role.

use super::Error;
use super::context::IamContext;
use super::document;
use super::entity::HasPolicies;
use super::name::Name;
use super::page::Page;
use super::page::Paging;
use crate::policy::PolicyType;
use crate::s3::error_code::ErrorCode;

/// PutUserPolicy, PutGroupPolicy, PutRolePolicy.
pub async fn put<E: HasPolicies>(
    call: &IamContext<'_>,
    name: &Name,
    policy: &Name,
    text: &str,
) -> Result<(), Error> {
    document::check(text, PolicyType::Identity, E::INLINE_CHARS_MAX)?;
    call.edit(name, |entity: &mut E| {
        let inline = &mut entity.policies_mut().inline;
        inline.insert(policy.to_string(), text.to_owned());
        let chars = inline.values().map(|text| document::chars(text)).sum();
        document::check_size(chars, E::INLINE_CHARS_MAX)
    })
    .await
}

/// GetUserPolicy, GetGroupPolicy, GetRolePolicy. Returns the document.
pub async fn get<E: HasPolicies>(call: &IamContext<'_>, name: &Name, policy: &Name) -> Result<String, Error> {
    let mut entity: E = call.begin().find(name).await?;
    entity.policies_mut().inline.remove(&**policy).ok_or_else(|| no_such::<E>(policy))
}

/// DeleteUserPolicy, DeleteGroupPolicy, DeleteRolePolicy.
pub async fn delete<E: HasPolicies>(call: &IamContext<'_>, name: &Name, policy: &Name) -> Result<(), Error> {
    let remove = |entity: &mut E| entity.policies_mut().inline.remove(&**policy);
    call.edit(name, |entity| remove(entity).map(drop).ok_or_else(|| no_such::<E>(policy))).await
}

/// ListUserPolicies, ListGroupPolicies, ListRolePolicies. Returns names.
pub async fn list<E: HasPolicies>(
    call: &IamContext<'_>,
    name: &Name,
    paging: &Paging,
) -> Result<Page<String>, Error> {
    let entity: E = call.begin().find(name).await?;
    Ok(Page::of(entity.policies().inline.keys().cloned().collect(), paging))
}

fn no_such<E: HasPolicies>(policy: &Name) -> Error {
    let message = format!("The {} policy with name {policy} cannot be found.", E::KIND);
    Error::with(ErrorCode::NoSuchEntity, message)
}
