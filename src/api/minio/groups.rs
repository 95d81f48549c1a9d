//! Groups. A group is created when its first user is added.

use serde::Deserialize;
use serde::Serialize;

use super::call::Answer;
use super::call::Call;
use super::call::all_pages;
use super::call::done;
use super::call::name;
use super::error::CallError;
use super::error::GROUP_NOT_EMPTY;
use super::error::NO_SUCH_GROUP;
use super::error::NO_SUCH_USER;
use super::error::missing;
use super::policies;
use super::users;
use crate::http::reply::Reply;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::Paging;
use crate::iam::Path;
use crate::iam::attachment;
use crate::iam::group;
use crate::iam::user;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Group;

/// Users to add to a group, or to remove from it. Without users, the group itself is removed.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct MemberChange {
    group: String,
    #[serde(default)]
    members: Option<Vec<String>>,
    #[serde(default)]
    is_remove: bool,
}

#[derive(Serialize)]
struct GroupInfo {
    name: String,
    status: &'static str,
    members: Vec<String>,
    policy: String,
}

/// Adds or removes users. As on MinIO, one policy action allows both.
pub(super) async fn update_members(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:AddUserToGroup")?;
    let change: MemberChange = call.plain_document()?;
    let group = name(&change.group)?;
    let members = change.members.unwrap_or_default();
    let members = members.iter().map(|member| name(member)).collect::<Result<Vec<_>, _>>()?;
    for member in &members {
        user::get(&iam, member).await.map_err(missing(NO_SUCH_USER))?;
    }
    match (change.is_remove, members.is_empty()) {
        (true, true) => remove(&iam, &group).await?,
        (true, false) => {
            for member in &members {
                group::remove_user(&iam, &group, member).await.map_err(missing(NO_SUCH_GROUP))?;
            }
        }
        (false, _) => {
            let created = group::create(&iam, &group, &Path::default()).await;
            created.map(drop).or_else(|error| match error.code {
                ErrorCode::EntityAlreadyExists => Ok(()),
                _ => Err(error),
            })?;
            for member in &members {
                group::add_user(&iam, &group, member).await?;
            }
        }
    }
    Ok(done())
}

/// Removes a group without users, with its policies.
async fn remove(iam: &IamContext<'_>, group: &Name) -> Result<(), CallError> {
    let (record, users) = group::get(iam, group, &Paging::all()).await.map_err(missing(NO_SUCH_GROUP))?;
    if !users.items.is_empty() {
        let message = format!("The group {group} has users; remove them first.");
        return Err(CallError::new(GROUP_NOT_EMPTY, ErrorCode::InvalidRequest, message));
    }
    for arn in &record.policies.attached {
        attachment::detach::<Group>(iam, group, arn).await?;
    }
    Ok(group::delete(iam, group).await?)
}

pub(super) async fn list(call: &Call<'_>) -> Answer {
    let groups = all(&call.iam("admin:ListGroups")?).await?;
    Ok(Reply::json(&groups.into_iter().map(|group| group.name).collect::<Vec<_>>()))
}

/// Returns all groups of the account.
pub(super) async fn all(iam: &IamContext<'_>) -> Result<Vec<Group>, Error> {
    all_pages(async |paging| group::list(iam, "/", paging).await).await
}

pub(super) async fn info(call: &Call<'_>) -> Answer {
    let (iam, name) = (call.iam("admin:GetGroup")?, call.name("group")?);
    let (mut members, mut paging) = (Vec::new(), Paging::all());
    loop {
        let (group, page) = group::get(&iam, &name, &paging).await.map_err(missing(NO_SUCH_GROUP))?;
        members.extend(page.items.into_iter().map(|user| user.name));
        if let Some(next) = page.next {
            paging = Paging::new(Some(&next), Some(Paging::LIMIT_MAX))?;
            continue;
        }
        let policy = policies::names(&group.policies.attached).join(",");
        let status = users::status(group.is_disabled);
        return Ok(Reply::json(&GroupInfo { name: group.name, status, members, policy }));
    }
}

/// Enables or disables a group. As on MinIO, one policy action allows both.
pub(super) async fn set_status(call: &Call<'_>) -> Answer {
    let (iam, is_disabled) = (call.iam("admin:EnableGroup")?, users::is_disabled(call.parameter("status"))?);
    let changed = group::set_disabled(&iam, &call.name("group")?, is_disabled).await;
    changed.map_err(missing(NO_SUCH_GROUP))?;
    Ok(done())
}
