//! `mc admin policy entities`: who has which policies.

use serde::Serialize;

use super::call::Answer;
use super::call::Call;
use super::error::CallError;
use super::groups;
use super::policies;
use super::users;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::Paging;
use crate::iam::group;
use crate::iam::minio_name::original;
use crate::iam::minio_name::stored;
use crate::iam::user;
use crate::s3::date;
use crate::s3::error::existing;
use crate::store::records::Group;
use crate::store::records::User;

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Entities {
    timestamp: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    user_mappings: Vec<UserMapping>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    group_mappings: Vec<GroupMapping>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    policy_mappings: Vec<PolicyMapping>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct UserMapping {
    user: String,
    policies: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    member_of_mappings: Vec<GroupMapping>,
}

#[derive(Serialize)]
struct GroupMapping {
    group: String,
    policies: Vec<String>,
}

#[derive(Serialize)]
struct PolicyMapping {
    policy: String,
    users: Vec<String>,
    groups: Vec<String>,
}

/// Lists the policies of the users and groups that the query names, and the users and groups of its policies. Without names, lists all
/// attached policies.
pub(super) async fn list(call: &Call<'_>) -> Answer {
    let iam = super::policies::entities_context(call)?;
    let named = |parameter| -> Vec<&str> {
        call.request.query.all(parameter).filter(|name| !name.is_empty()).collect()
    };
    let (users, groups, policies) = (named("user"), named("group"), named("policy"));
    let mut entities = Entities { timestamp: date::iso(call.service.clock().now()), ..Entities::default() };
    for user in &users {
        entities.user_mappings.extend(user_mapping(&iam, &stored::<User>(&iam, user).await?).await?);
    }
    for group in &groups {
        entities.group_mappings.extend(group_mapping(&iam, &stored::<Group>(&iam, group).await?).await?);
    }
    if !policies.is_empty() || (users.is_empty() && groups.is_empty()) {
        entities.policy_mappings = policy_mappings(&iam, &policies).await?;
    }
    call.encrypted(&entities).await
}

async fn user_mapping(iam: &IamContext<'_>, name: &Name) -> Result<Option<UserMapping>, CallError> {
    let Some(user) = existing(user::get(iam, name).await)? else { return Ok(None) };
    let mut member_of_mappings = Vec::new();
    for group in user.groups.iter().filter_map(|group| Name::existing(group, Name::LONG)) {
        member_of_mappings.extend(group_mapping(iam, &group).await?);
    }
    let policies = policies::names(&user.policies.attached);
    Ok(Some(UserMapping { user: original(&user.name).into_owned(), policies, member_of_mappings }))
}

async fn group_mapping(iam: &IamContext<'_>, name: &Name) -> Result<Option<GroupMapping>, CallError> {
    let Some((group, _)) = existing(group::get(iam, name, &Paging::all()).await)? else { return Ok(None) };
    Ok(Some(GroupMapping {
        policies: policies::names(&group.policies.attached),
        group: original(&group.name).into_owned(),
    }))
}

/// Returns the users and groups of policies; of all attached ones if there are no names.
async fn policy_mappings(iam: &IamContext<'_>, wanted: &[&str]) -> Result<Vec<PolicyMapping>, CallError> {
    let (users, groups): (Vec<User>, Vec<Group>) = (users::all(iam).await?, groups::all(iam).await?);
    let of_users = users.iter().map(|user| (&user.name, &user.policies, false));
    let of_groups = groups.iter().map(|group| (&group.name, &group.policies, true));
    let mut mappings: Vec<PolicyMapping> = Vec::new();
    for (name, of_entity, is_group) in of_users.chain(of_groups) {
        for policy in policies::names(&of_entity.attached) {
            if !wanted.is_empty() && !wanted.contains(&policy.as_str()) {
                continue;
            }
            let at = mappings.iter().position(|mapping| mapping.policy == policy).unwrap_or_else(|| {
                mappings.push(PolicyMapping { policy, users: Vec::new(), groups: Vec::new() });
                mappings.len() - 1
            });
            let names = if is_group { &mut mappings[at].groups } else { &mut mappings[at].users };
            names.push(original(name).into_owned());
        }
    }
    mappings.sort_by(|one, other| one.policy.cmp(&other.policy));
    Ok(mappings)
}
