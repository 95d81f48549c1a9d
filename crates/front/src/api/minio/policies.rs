//! Policies by name, and the users and groups that have them.

use serde::Deserialize;
use serde_json::Value;

use super::call::Answer;
use super::call::Call;
use super::call::all_pages;
use super::call::done;
use super::canned_policies;
use super::error::CallError;
use super::error::NO_CHANGE;
use super::error::NO_SUCH_GROUP;
use super::error::NO_SUCH_POLICY;
use super::error::NO_SUCH_USER;
use super::error::missing;
use crate::http::reply::Reply;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::attachment;
use crate::iam::entity::HasPolicies;
use crate::iam::minio_name::original;
use crate::iam::minio_name::policy_arn;
use crate::iam::minio_name::stored;
use crate::iam::policy;
use crate::iam::policy::PolicyFilter;
use crate::iam::policy_version;
use crate::policy::minio;
use crate::s3::date;
use crate::s3::error::existing;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::User;

/// Policies to attach to a user or group, or to detach.
#[derive(Deserialize)]
struct Attachments {
    policies: Vec<String>,
    #[serde(default)]
    user: String,
    #[serde(default)]
    group: String,
}

/// Returns the names of policies from their ARNs.
pub(super) fn names(arns: &[String]) -> Vec<String> {
    arns.iter().filter_map(|arn| arn.rsplit('/').next()).map(|name| original(name).into_owned()).collect()
}

/// Creates or replaces a policy. It has MinIO's meaning.
pub(super) async fn put(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:CreatePolicy")?;
    let name = call.parameter("name");
    if name.contains(',') {
        return Err(CallError::invalid(
            "The name of a policy must not contain a comma, which separates names.",
        ));
    }
    policy_version::put(&iam, &stored::<ManagedPolicy>(&iam, name).await?, &minio::adopt(call.text()?))
        .await?;
    Ok(done())
}

pub(super) async fn info(call: &Call<'_>) -> Answer {
    let (iam, name) = (call.iam("admin:GetPolicy")?, call.parameter("name"));
    let found = find(&iam, name).await?;
    let document =
        found.as_ref().and_then(ManagedPolicy::document).or_else(|| canned_policies::document(name));
    let document = document.ok_or_else(|| no_such(name))?;
    if call.parameter("v") != "2" {
        return Ok(Reply::json(&value(document)));
    }
    let mut info = serde_json::json!({ "PolicyName": name, "Policy": value(document) });
    if let Some(record) = &found {
        info["CreateDate"] = date::iso(record.created).into();
        info["UpdateDate"] = date::iso(record.updated).into();
    }
    Ok(Reply::json(&info))
}

/// Returns a stored document, which is valid JSON, without the mark of its dialect.
fn value(document: &str) -> Value {
    let mut document: Value = serde_json::from_str(document).unwrap_or_default();
    if let Some(elements) = document.as_object_mut() {
        elements.remove(minio::DIALECT);
    }
    document
}

fn no_such(name: &str) -> CallError {
    CallError::new(NO_SUCH_POLICY, ErrorCode::NoSuchEntity, format!("The policy {name} does not exist."))
}

async fn find(iam: &IamContext<'_>, name: &str) -> Result<Option<ManagedPolicy>, Error> {
    existing(policy_version::list(iam, &policy_arn(iam, name).await?).await)
}

pub(super) async fn list(call: &Call<'_>) -> Answer {
    let mut documents = canned_policies::documents();
    for policy in all(&call.iam("admin:ListUserPolicies")?).await? {
        let document = value(policy.document().unwrap_or_default());
        documents.insert(original(&policy.name).into_owned(), document);
    }
    Ok(Reply::json(&documents))
}

/// Returns all policies of the account.
pub(super) async fn all(iam: &IamContext<'_>) -> Result<Vec<ManagedPolicy>, Error> {
    let filter = PolicyFilter { local: true, aws: false, attached: false, path_prefix: "/".to_owned() };
    let policies = all_pages(async |paging| policy::list(iam, &filter, paging).await).await?;
    Ok(policies.into_iter().map(|(policy, _)| policy.record).collect())
}

/// Removes a policy that is not attached. As on MinIO, a missing policy is not an error.
pub(super) async fn remove(call: &Call<'_>) -> Answer {
    let (iam, name) = (call.iam("admin:DeletePolicy")?, call.parameter("name"));
    match existing(policy::get(&iam, &policy_arn(&iam, name).await?).await)? {
        Some((_, usage)) if usage.is_used() => {
            let message = format!("The policy {name} is attached to users or groups; detach it first.");
            return Err(CallError::new("XMinioIAMPolicyInUse", ErrorCode::DeleteConflict, message));
        }
        // The built-in document would take the place of a stricter one with its name.
        _ if canned_policies::document(name).is_some() => {
            return Err(CallError::invalid(format!("The policy {name} is built in and cannot be removed.")));
        }
        Some(_) => policy::delete_with_versions(&iam, &stored::<ManagedPolicy>(&iam, name).await?).await?,
        None => {}
    }
    Ok(done())
}

/// Attaches a policy to a user or group, and creates it first if it is a built-in policy of MinIO.
pub(super) async fn attach<E: HasPolicies>(
    iam: &IamContext<'_>,
    entity: &Name,
    policy: &str,
) -> Result<(), CallError> {
    if find(iam, policy).await?.is_none() {
        let document = canned_policies::document(policy).ok_or_else(|| no_such(policy))?;
        policy_version::put(iam, &stored::<ManagedPolicy>(iam, policy).await?, &minio::mark(document))
            .await?;
    }
    Ok(attachment::attach::<E>(iam, entity, &policy_arn(iam, policy).await?).await?)
}

/// Attaches or detaches policies.
pub(super) async fn change_attachments(call: &Call<'_>, attaches: bool) -> Answer {
    let iam = attachment_context(call)?;
    let change: Attachments = call.document().await?;
    let changed = match (change.user.as_str(), change.group.as_str()) {
        (user, "") => set_attached::<User>(&iam, user, &change.policies, attaches, NO_SUCH_USER).await?,
        ("", group) => set_attached::<Group>(&iam, group, &change.policies, attaches, NO_SUCH_GROUP).await?,
        _ => return Err(CallError::invalid("The policies must be for a user or for a group, not for both.")),
    };
    if changed.is_empty() {
        let message = "The user or group has these policies already, or does not have them.";
        return Err(CallError::new(NO_CHANGE, ErrorCode::InvalidRequest, message));
    }
    let field = if attaches { "policiesAttached" } else { "policiesDetached" };
    call.encrypted(&serde_json::json!({ field: changed, "updatedAt": date::iso(call.service.clock().now()) }))
        .await
}

/// Returns the context of a call that changes who has which policies. Either of two actions allows it.
pub(super) fn attachment_context<'a>(call: &'a Call<'a>) -> Result<IamContext<'a>, CallError> {
    let [newer, older] = ["admin:UpdatePolicyAssociation", "admin:AttachUserOrGroupPolicy"];
    call.iam(if call.allows(older) { older } else { newer })
}

/// Returns the context of a call that lists who has which policies. As on MinIO, each of three actions allows it.
pub(super) fn entities_context<'a>(call: &'a Call<'a>) -> Result<IamContext<'a>, CallError> {
    let actions = ["admin:ListUserPolicies", "admin:ListUsers", "admin:ListGroups"];
    call.iam(actions.into_iter().find(|action| call.allows(action)).unwrap_or(actions[0]))
}

/// Attaches or detaches policies. Returns the names of those that changed.
pub(super) async fn set_attached<E: HasPolicies>(
    iam: &IamContext<'_>,
    entity: &str,
    policies: &[String],
    attaches: bool,
    no_such_entity: &'static str,
) -> Result<Vec<String>, CallError> {
    let entity = stored::<E>(iam, entity).await?;
    let arns = attached::<E>(iam, &entity).await.map_err(missing(no_such_entity))?;
    let (attached, mut changed) = (names(&arns), Vec::new());
    for policy in policies {
        let arn = attached.iter().zip(&arns).find(|(name, _)| *name == policy).map(|(_, arn)| arn);
        match (arn, attaches) {
            _ if changed.contains(policy) => continue,
            (None, true) => attach::<E>(iam, &entity, policy).await?,
            (Some(arn), false) => attachment::detach::<E>(iam, &entity, arn).await?,
            _ => continue,
        }
        changed.push(policy.clone());
    }
    Ok(changed)
}

/// Returns the ARNs of all policies of a user or group.
async fn attached<E: HasPolicies>(iam: &IamContext<'_>, entity: &Name) -> Result<Vec<String>, Error> {
    all_pages(async |paging| attachment::list::<E>(iam, entity, "/", paging).await).await
}

/// Replaces the policies of a user or group.
pub(super) async fn set(call: &Call<'_>) -> Answer {
    let (iam, entity) = (attachment_context(call)?, call.parameter("userOrGroup"));
    let wanted: Vec<String> =
        call.parameter("policyName").split(',').filter(|name| !name.is_empty()).map(str::to_owned).collect();
    match call.parameter("isGroup") {
        "true" => replace::<Group>(&iam, entity, &wanted, NO_SUCH_GROUP).await?,
        _ => replace::<User>(&iam, entity, &wanted, NO_SUCH_USER).await?,
    }
    Ok(done())
}

async fn replace<E: HasPolicies>(
    iam: &IamContext<'_>,
    entity: &str,
    wanted: &[String],
    no_such_entity: &'static str,
) -> Result<(), CallError> {
    set_attached::<E>(iam, entity, wanted, true, no_such_entity).await?;
    let attached = attached::<E>(iam, &stored::<E>(iam, entity).await?).await?;
    let others: Vec<String> = names(&attached).into_iter().filter(|name| !wanted.contains(name)).collect();
    set_attached::<E>(iam, entity, &others, false, no_such_entity).await.map(drop)
}
