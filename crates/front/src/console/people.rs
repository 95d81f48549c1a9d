//! Calls about people: invitations, registration, and the logins and home folders of users.
//! The page manages users, groups and policies through the IAM API.

use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

use super::calls::Call;
use super::calls::json as reply;
use super::sessions;
use super::share_links::present;
use super::site::MailKind;
use crate::auth::Secret;
use crate::http::reply::Reply;
use crate::iam::Name;
use crate::iam::invitation;
use crate::iam::invitation::InvitationInput;
use crate::iam::invitation::Registration;
use crate::iam::login_profile;
use crate::iam::people::email;
use crate::iam::people::profile;
use crate::iam::sign_in;
use crate::iam::user;
use crate::s3::date::iso;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::HomeFolder;
use crate::store::records::Invitation;
use crate::store::records::UserProfile;

/// Days for which an invitation is valid if the request does not say it.
const DAYS: u32 = 7;

pub(super) fn name(text: &str, longest: usize) -> Result<Name, Error> {
    // Only existing users and groups have long names here.
    let name = if longest == Name::LONG { Name::existing(text, longest) } else { Name::new(text, longest) };
    name.ok_or_else(|| {
        let message =
            format!("{text:?} is not a name: up to {longest} letters, digits, and characters of _+=,.@-");
        Error::with(ErrorCode::ValidationError, message)
    })
}

/// Document of a new invitation.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::option_option, reason = "a missing field differs from `null`")]
struct NewInvitation {
    name: Option<String>,
    days: Option<u32>,
    #[serde(default)]
    groups: Vec<String>,
    #[serde(default)]
    policies: Vec<String>,
    /// `true` if the user gets a home folder.
    home: bool,
    /// Quota of the home folder in bytes; `null` for none. Without this field, `console.home_quota` applies.
    #[serde(default, deserialize_with = "present")]
    quota: Option<Option<u64>>,
}

/// Creates an invitation.
pub async fn invite(call: &Call<'_>) -> Result<Reply, Error> {
    let new: NewInvitation = call.document()?;
    let quota = new.quota.unwrap_or(call.settings.home_quota);
    let input = InvitationInput {
        name: new.name.as_deref().map(|text| name(text, Name::SHORT)).transpose()?,
        validity: Duration::from_secs(u64::from(new.days.unwrap_or(DAYS)) * 24 * 60 * 60),
        groups: new.groups.iter().map(|text| name(text, Name::LONG)).collect::<Result<_, _>>()?,
        policies: new.policies,
        home: new.home.then_some(quota),
    };
    if new.home {
        call.iam("iam:PutUserPolicy")?.authorize_new_home(quota, call.settings.home_quota)?;
    }
    let (code, invitation) = invitation::create(&call.iam("iam:CreateUser")?, &input).await?;
    Ok(reply(&json!({ "code": code, "expires": iso(invitation.expires) })))
}

/// Lists the invitations of the account.
pub async fn list_invitations(call: &Call<'_>) -> Result<Reply, Error> {
    let invitations = invitation::list(&call.iam("iam:ListUsers")?).await?;
    let entry = |invitation: &invitation::ListedInvitation| {
        let mut entry = describe(&invitation.record);
        entry["id"] = invitation.id.as_str().into();
        entry
    };
    Ok(reply(&invitations.iter().map(entry).collect::<Vec<Value>>()))
}

fn describe(invitation: &Invitation) -> Value {
    json!({
        "name": invitation.name,
        "created": iso(invitation.created),
        "expires": iso(invitation.expires),
        "creator": invitation.creator,
        "groups": invitation.groups,
        "policies": invitation.policies,
        "home": invitation.has_home,
        "quota": invitation.quota,
    })
}

/// Document that names an invitation.
#[derive(Deserialize)]
struct InvitationId {
    id: String,
}

/// Revokes an invitation.
pub async fn revoke_invitation(call: &Call<'_>) -> Result<Reply, Error> {
    let InvitationId { id } = call.document()?;
    invitation::revoke(&call.iam("iam:CreateUser")?, &id).await?;
    Ok(reply(&json!({})))
}

/// Document with the code of an invitation.
#[derive(Deserialize)]
struct InvitationCode {
    code: String,
}

/// Returns what the invited person needs to know. This does not use up the invitation.
pub async fn read_invitation(call: &Call<'_>) -> Result<Reply, Error> {
    let InvitationCode { code } = call.document()?;
    let invitation = invitation::read_usable(call.service.iam(), &code, call.settings.home_quota).await?;
    Ok(reply(&json!({ "name": invitation.name, "expires": iso(invitation.expires) })))
}

/// Document of a registration.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewUser {
    code: Option<String>,
    name: Option<String>,
    password: String,
    display_name: Option<String>,
    email: Option<String>,
    language: Option<String>,
    #[serde(default)]
    stay: bool,
    /// `true` if shares from strangers wait for the consent of the person.
    #[serde(default)]
    asks_first: bool,
}

/// Creates the user of a person with an invitation, or without one if the settings allow it, and signs in.
pub async fn register(call: &Call<'_>) -> Result<Reply, Error> {
    let NewUser { code, name, password, display_name, email, language, stay, asks_first } =
        call.document()?;
    if code.is_none() && !call.settings.registration {
        return Err(Error::with(ErrorCode::AccessDenied, "A new user needs an invitation."));
    }
    let (iam, password) = (call.service.iam(), Secret::new(password));
    let registration = Registration {
        code: code.as_deref(),
        name: name.as_deref(),
        password: &password,
        quota: call.settings.home_quota,
    };
    let profile = UserProfile {
        display_name: profile::display_name(&display_name.unwrap_or_default())?,
        pending_email: email::address(&email.unwrap_or_default())?,
        language: language.as_deref().map(profile::language).transpose()?.unwrap_or_default(),
        awaits_approval: code.is_none() && call.site.settings.needs_approval,
        asks_first,
        ..UserProfile::default()
    };
    if profile.pending_email.is_some() {
        call.site.mail()?;
    }
    let (account, user, hash) =
        Box::pin(invitation::register_with(iam, &call.context, &registration, &profile)).await?;
    // The user exists now. "My account" shows that the address waits, and sends the mail again.
    let queued = match iam.confirmation(&call.context, (account, &user)).await {
        Ok(Some(token)) => call.send_mail(MailKind::Confirmation, &token).await,
        other => other.map(drop),
    };
    if let Err(error) = queued {
        tracing::warn!(user = &*user, %error, "a new user gets no mail");
    }
    if profile.awaits_approval {
        return Ok(reply(&json!({ "awaits_approval": true })));
    }
    let session = sign_in::after_registration(iam, &call.context, (account, &user), &hash, stay).await?;
    sessions::reply(call, &session).await
}

/// Returns the state, the password and the home folder of the user that the query names.
pub async fn login(call: &Call<'_>) -> Result<Reply, Error> {
    let user = name(call.context.request.parameter("user").unwrap_or_default(), Name::LONG)?;
    let (user, login) = login_profile::user_and_login(&call.iam("iam:GetLoginProfile")?, &user).await?;
    let password = login.password.map(|password| {
        json!({
            "created": iso(password.created),
            "changed": iso(password.changed),
            "must_change": password.must_change,
        })
    });
    let profile = call.service.iam().profile(call.iam("iam:GetLoginProfile")?.account(), &user.name).await?;
    Ok(reply(&json!({
        "disabled": user.is_disabled,
        "password": password,
        "home": describe_home(call, login.home).await?,
        "display_name": profile.display_name,
        "email": profile.email,
        "awaits_approval": profile.awaits_approval,
        "second_factor": profile.second_factor.is_some(),
    })))
}

/// Returns a home folder with its usage. Its bucket does not exist before the first sign-in.
pub(super) async fn describe_home(call: &Call<'_>, home: Option<HomeFolder>) -> Result<Value, Error> {
    let Some(home) = home else { return Ok(Value::Null) };
    let (quota, bytes) = match call.service.holding(&home.bucket).await {
        Ok(usage) => (usage.quota.bytes, usage.bytes),
        Err(error) if error.code == ErrorCode::NoSuchBucket => (home.quota, 0),
        Err(error) => return Err(error),
    };
    Ok(json!({ "bucket": home.bucket, "quota": quota, "bytes": bytes }))
}

/// Document that disables a user, or enables it again.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct UserState {
    user: String,
    disabled: bool,
}

/// Disables a user with all of its credentials, or enables it again.
pub async fn set_disabled(call: &Call<'_>) -> Result<Reply, Error> {
    let UserState { user, disabled } = call.document()?;
    user::set_disabled(&call.iam("iam:UpdateUser")?, &name(&user, Name::LONG)?, disabled).await?;
    Ok(reply(&json!({})))
}

/// Document of a home folder.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Home {
    user: String,
    quota: Option<u64>,
}

/// Gives a user a home folder, or changes its quota.
pub async fn set_home(call: &Call<'_>) -> Result<Reply, Error> {
    let Home { user, quota } = call.document()?;
    let user = name(&user, Name::LONG)?;
    if login_profile::overview(&call.iam("iam:PutUserPolicy")?, &user).await?.home.is_none() {
        call.iam("iam:PutUserPolicy")?.authorize_new_home(quota, call.settings.home_quota)?;
    }
    let bucket = call.service.set_home(&call.context, &user, quota).await?;
    Ok(reply(&json!({ "bucket": bucket, "quota": quota })))
}
