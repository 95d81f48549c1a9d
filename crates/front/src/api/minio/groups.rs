//! Groups. A group is created when its first user is added.

use serde::Deserialize;
use serde::Serialize;

use super::call::Answer;
use super::call::Call;
use super::call::all_pages;
use super::call::done;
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
use crate::iam::group;
use crate::iam::minio_name::original;
use crate::iam::minio_name::stored;
use crate::iam::user;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Group;
use crate::store::records::User;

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
    let (group, mut members) = (stored::<Group>(&iam, &change.group).await?, Vec::new());
    for member in change.members.iter().flatten() {
        let member = stored::<User>(&iam, member).await?;
        user::get(&iam, &member).await.map_err(missing(NO_SUCH_USER))?;
        members.push(member);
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
    let (_, users) = group::get(iam, group, &Paging::all()).await.map_err(missing(NO_SUCH_GROUP))?;
    if !users.items.is_empty() {
        let message = format!("The group {} has users; remove them first.", original(group));
        return Err(CallError::new(GROUP_NOT_EMPTY, ErrorCode::InvalidRequest, message));
    }
    Ok(group::delete_with_attachments(iam, group).await?)
}

pub(super) async fn list(call: &Call<'_>) -> Answer {
    let groups = all(&call.iam("admin:ListGroups")?).await?;
    Ok(Reply::json(&groups.iter().map(|group| original(&group.name)).collect::<Vec<_>>()))
}

/// Returns all groups of the account.
pub(super) async fn all(iam: &IamContext<'_>) -> Result<Vec<Group>, Error> {
    all_pages(async |paging| group::list(iam, "/", paging).await).await
}

pub(super) async fn info(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:GetGroup")?;
    let name = stored::<Group>(&iam, call.parameter("group")).await?;
    let (mut members, mut paging) = (Vec::new(), Paging::all());
    loop {
        let (group, page) = group::get(&iam, &name, &paging).await.map_err(missing(NO_SUCH_GROUP))?;
        members.extend(page.items.iter().map(|user| original(&user.name).into_owned()));
        if let Some(next) = page.next {
            paging = Paging::new(Some(&next), Some(Paging::LIMIT_MAX))?;
            continue;
        }
        let policy = policies::names(&group.policies.attached).join(",");
        let status = users::status(group.is_disabled);
        return Ok(Reply::json(&GroupInfo {
            name: original(&group.name).into_owned(),
            status,
            members,
            policy,
        }));
    }
}

/// Enables or disables a group. As on MinIO, one policy action allows both.
pub(super) async fn set_status(call: &Call<'_>) -> Answer {
    let (iam, is_disabled) = (call.iam("admin:EnableGroup")?, users::is_disabled(call.parameter("status"))?);
    let name = stored::<Group>(&iam, call.parameter("group")).await?;
    group::set_disabled(&iam, &name, is_disabled).await.map_err(missing(NO_SUCH_GROUP))?;
    Ok(done())
}
