//! Users. `mc admin user add NAME SECRET` creates the user NAME with an access key that has the same id.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::Serialize;

use super::call::Answer;
use super::call::Call;
use super::call::all_pages;
use super::call::done;
use super::error::CallError;
use super::error::NO_SUCH_USER;
use super::error::missing;
use super::policies;
use crate::auth::Secret;
use crate::http::reply::Reply;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyChange;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::access_key::TargetUser;
use crate::iam::minio_name::original;
use crate::iam::minio_name::stored;
use crate::iam::user;
use crate::s3::error::existing;
use crate::store::records::User;

/// Shortest secret key of a new or changed access key.
const SECRET_LENGTH_MIN: usize = 8;

/// Status of users and groups.
const ENABLED: &str = "enabled";
const DISABLED: &str = "disabled";

/// A user to create or to change.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct NewUser {
    secret_key: String,
    policy: String,
    status: String,
}

impl Default for NewUser {
    fn default() -> Self {
        Self { secret_key: String::new(), policy: String::new(), status: ENABLED.to_owned() }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct UserInfo {
    #[serde(skip_serializing_if = "String::is_empty")]
    policy_name: String,
    status: &'static str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    member_of: Vec<String>,
}

impl UserInfo {
    /// A user whose own access key is inactive counts as disabled.
    async fn new(iam: &IamContext<'_>, user: &User) -> Result<Self, Error> {
        let key = existing(access_key::get(iam, &original(&user.name)).await)?;
        let has_active_key = key.is_none_or(|(_, key)| key.is_active);
        Ok(Self {
            policy_name: policies::names(&user.policies.attached).join(","),
            status: status(user.is_disabled || !has_active_key),
            member_of: user.groups.iter().map(|group| original(group).into_owned()).collect(),
        })
    }
}

pub(super) const fn status(is_disabled: bool) -> &'static str {
    if is_disabled { DISABLED } else { ENABLED }
}

/// Returns whether a status means that the user or group is disabled.
pub(super) fn is_disabled(status: &str) -> Result<bool, CallError> {
    match status {
        ENABLED => Ok(false),
        DISABLED => Ok(true),
        _ => Err(CallError::invalid(format!(
            "The status {status:?} is not valid: it is {ENABLED} or {DISABLED}."
        ))),
    }
}

/// Returns the secret of an access key if it is long enough.
pub(super) fn secret(text: String) -> Result<Secret, CallError> {
    match text.len() >= SECRET_LENGTH_MIN {
        true => Ok(Secret::new(text)),
        false => Err(CallError::invalid(format!(
            "A secret key must have at least {SECRET_LENGTH_MIN} characters."
        ))),
    }
}

/// Creates a user, or gives an existing one another secret key.
pub(super) async fn add(call: &Call<'_>) -> Answer {
    let (iam, id) = (call.iam("admin:CreateUser")?, call.parameter("accessKey"));
    let new: NewUser = call.document().await?;
    let (secret, is_disabled) = (secret(new.secret_key)?, is_disabled(&new.status)?);
    access_key::check_import(&iam, id, &secret)?;
    let name = stored::<User>(&iam, id).await?;
    let attaching = (!new.policy.is_empty()).then(|| policies::attachment_context(call)).transpose()?;
    // Another call may have taken the name in other capitals meanwhile. Then the creation fails.
    let is_new = existing(user::get(&iam, &name).await)?.is_none_or(|user| user.name != *name);
    if is_new {
        user::create(&iam, &user::CreateUserInput::named(name.clone())).await?;
    }
    if let Err(error) = set_key(&iam, &name, secret).await {
        if is_new {
            // The access key belongs to another user. A user without it would be of no use.
            user::delete(&iam, &name, true).await?;
        }
        return Err(error.into());
    }
    user::set_disabled(&iam, &name, is_disabled).await?;
    if let Some(attaching) = attaching {
        for policy in new.policy.split(',').filter(|policy| !policy.is_empty()) {
            policies::attach::<User>(&attaching, &name, policy).await?;
        }
    }
    Ok(done())
}

/// Sets the secret of the access key with the name of the user.
async fn set_key(iam: &IamContext<'_>, name: &Name, secret: Secret) -> Result<(), Error> {
    let (owner, id) = (TargetUser::User(name.clone()), original(name));
    let change =
        AccessKeyChange { secret: Some(secret.clone()), is_active: Some(true), ..AccessKeyChange::default() };
    if existing(access_key::edit(iam, &owner, &id, &change).await)?.is_none() {
        let given = Some((id.into_owned(), secret));
        let new = CreateAccessKeyInput { given, ..CreateAccessKeyInput::default() };
        access_key::create(iam, &owner, &new).await?;
    }
    Ok(())
}

pub(super) async fn list(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:ListUsers")?;
    let users = all(&iam).await?;
    let mut infos = BTreeMap::new();
    for user in &users {
        infos.insert(original(&user.name), UserInfo::new(&iam, user).await?);
    }
    call.encrypted(&infos).await
}

/// Returns all users of the account.
pub(super) async fn all(iam: &IamContext<'_>) -> Result<Vec<User>, Error> {
    all_pages(async |paging| user::list(iam, "/", paging).await).await
}

pub(super) async fn info(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:GetUser")?;
    let name = stored::<User>(&iam, call.parameter("accessKey")).await?;
    let user = user::get(&iam, &name).await.map_err(missing(NO_SUCH_USER))?;
    Ok(Reply::json(&UserInfo::new(&iam, &user).await?))
}

/// Enables or disables a user. As on MinIO, one policy action allows both.
pub(super) async fn set_status(call: &Call<'_>) -> Answer {
    let (iam, is_disabled) = (call.iam("admin:EnableUser")?, is_disabled(call.parameter("status"))?);
    let name = stored::<User>(&iam, call.parameter("accessKey")).await?;
    user::set_disabled(&iam, &name, is_disabled).await.map_err(missing(NO_SUCH_USER))?;
    if !is_disabled {
        // The key may have been deactivated with IAM, or on the server that the user comes from.
        existing(access_key::update(&iam, &TargetUser::User(name.clone()), &original(&name), true).await)?;
    }
    Ok(done())
}

pub(super) async fn remove(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:DeleteUser")?;
    let name = stored::<User>(&iam, call.parameter("accessKey")).await?;
    user::delete(&iam, &name, true).await.map_err(missing(NO_SUCH_USER))?;
    Ok(done())
}
