//! Calls for administrators: the search for users, help with their accounts, access keys, and the figures of the overview.

use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

use super::calls::Call;
use super::calls::json as reply;
use super::calls::unknown_call;
use super::people::describe_home;
use super::people::name as checked_name;
use super::site::MailKind;
use crate::http::reply::Reply;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyMetadata;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::access_key::TargetUser;
use crate::iam::entity::Entity as _;
use crate::iam::people::email;
use crate::iam::people::profile;
use crate::iam::people::reset;
use crate::iam::people::search;
use crate::iam::people::search::FoundUser;
use crate::iam::people::second_factor;
use crate::ops::files::names::fold;
use crate::s3::date::iso;
use crate::s3::date::parse_iso;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// The fields of these calls. Each call reads those that it needs.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct UserFields {
    user: Option<String>,
    name: String,
    expires: Option<String>,
    policy: Option<String>,
}

/// Answers a call. There is one line for each.
pub(super) async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    let user = || checked_name(&call.document::<UserFields>()?.user.unwrap_or_default(), Name::LONG);
    Ok(reply(&match (method, name) {
        ("POST", "users/search") => find(call).await?,
        ("POST", "users/approve") => approve(call, &user()?).await?,
        ("POST", "users/reset-link") => {
            let (token, expires) = reset::link(&call.iam("iam:UpdateLoginProfile")?, &user()?).await?;
            json!({ "token": token, "expires": iso(expires) })
        }
        ("DELETE", "users/second-factor") => {
            second_factor::remove(&call.iam("iam:DeactivateMFADevice")?, &user()?).await?;
            json!({})
        }
        ("DELETE", "users/email") => {
            email::remove(&call.iam("iam:UpdateLoginProfile")?, &user()?).await?;
            json!({})
        }
        ("POST", "keys") => create_key(call).await?,
        ("GET", "keys") => list_keys(call).await?,
        ("GET", "totals") => json!(call.service.totals(&call.context).await?),
        ("GET", "traffic") => json!(call.service.traffic(&call.context)?),
        _ => return Err(unknown_call(method, name)),
    }))
}

async fn find(call: &Call<'_>) -> Result<Value, Error> {
    let iam = call.iam("iam:ListUsers")?;
    let (found, next) = search::search(&iam, &call.optional_document()?, fold).await?;
    let mut users = Vec::new();
    for FoundUser { user, profile, login } in found {
        users.push(json!({
            "id": user.id,
            "name": user.name,
            "arn": user.arn(iam.account()),
            "created": iso(user.created),
            "display_name": profile.display_name,
            "email": profile.email,
            "disabled": user.is_disabled,
            "awaits_approval": profile.awaits_approval,
            "second_factor": login.as_ref().map(|_| profile.second_factor.is_some()),
            "has_password": login.as_ref().map(|login| login.password.is_some()),
            "home": describe_home(call, login.and_then(|login| login.home)).await?,
        }));
    }
    Ok(json!({ "users": users, "next": next }))
}

async fn approve(call: &Call<'_>, user: &Name) -> Result<Value, Error> {
    let before = profile::approve(&call.iam("iam:UpdateUser")?, user).await?;
    if before.awaits_approval
        && let Err(error) = call.notify(MailKind::Approval, user, before).await
    {
        tracing::warn!(user = &**user, %error, "an approved user gets no mail");
    }
    Ok(json!({}))
}

fn owner(user: Option<&str>, iam: &IamContext<'_>) -> Result<TargetUser, Error> {
    let user = user.filter(|user| !user.is_empty()).map(|user| checked_name(user, Name::LONG)).transpose()?;
    TargetUser::named_or_caller(user, iam)
}

async fn create_key(call: &Call<'_>) -> Result<Value, Error> {
    let (UserFields { user, name, expires, policy }, iam) =
        (call.optional_document()?, call.iam("iam:CreateAccessKey")?);
    let invalid = |message| Error::with(ErrorCode::ValidationError, message);
    if name.chars().count() > 64 || name.contains(char::is_control) {
        return Err(invalid("The name of a key has up to 64 characters in one line."));
    }
    let future = |text: String| parse_iso(&text).filter(|time| *time > call.service.iam().now());
    let expires = expires
        .map(|text| future(text).ok_or_else(|| invalid("The expiry date of a key must be in the future.")))
        .transpose()?;
    let input = CreateAccessKeyInput { name, policy, expires, ..CreateAccessKeyInput::default() };
    let created = access_key::create(&iam, &owner(user.as_deref(), &iam)?, &input).await?;
    Ok(json!({ "access_key": created.key.id, "secret_key": created.secret.expose() }))
}

async fn list_keys(call: &Call<'_>) -> Result<Value, Error> {
    let iam = call.iam("iam:ListAccessKeys")?;
    let keys = access_key::list(&iam, &owner(call.context.request.parameter("user"), &iam)?).await?;
    let entry = |AccessKeyMetadata { id, record }| {
        json!({
            "access_key": id,
            "name": record.name,
            "created": iso(record.created),
            "expires": record.expires.map(iso),
            "active": record.is_active,
            "policy": record.policies.last(),
        })
    };
    Ok(json!({ "keys": keys.into_iter().map(entry).collect::<Vec<_>>() }))
}
