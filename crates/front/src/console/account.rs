//! Calls about a person's own account: profile, e-mail address, second factor, app passwords, sessions, and the reset of the password.

use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

use super::calls::Call;
use super::calls::json as reply;
use super::calls::unknown_call;
use super::sessions::describe;
use super::site::MailKind;
use crate::auth::Secret;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::http::reply::Reply;
use crate::iam::IamContext;
use crate::iam::people::app_passwords;
use crate::iam::people::email;
use crate::iam::people::profile;
use crate::iam::people::second_factor;
use crate::iam::people::sessions;
use crate::s3::date::iso;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::AppPassword;
use crate::store::records::ListedSession;

/// The fields of these calls. Each call reads those that it needs.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct AccountFields {
    display_name: Option<String>,
    language: Option<String>,
    email: Option<String>,
    password: Option<String>,
    code: String,
    token: String,
    id: String,
    user: String,
    account: Option<String>,
    name: String,
    /// Digest of the token of an app that waits for its password.
    grant: Option<String>,
}

/// Answers a call of a person who has signed in. There is one line for each.
pub(super) async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    let fields: AccountFields = call.optional_document()?;
    let (iam, password) =
        (&call.iam("console:UpdateAccount")?, &Secret::new(fields.password.clone().unwrap_or_default()));
    let (code, done) = (&fields.code, |()| json!({}));
    Ok(reply(&match (method, name.trim_start_matches("account")) {
        ("GET", "") => own(iam).await?,
        ("PUT", "") => {
            done(profile::update(iam, fields.display_name.as_deref(), fields.language.as_deref()).await?)
        }
        ("PUT", "/email") => done(set_email(call, &fields, password).await?),
        ("POST", "/second-factor") => {
            json!(second_factor::begin(iam, password, &call.site.settings.name).await?)
        }
        ("PUT", "/second-factor") => {
            let (codes, session) =
                second_factor::enable(&call.iam("console:EnableSecondFactor")?, &fields.token, code).await?;
            json!({ "recovery_codes": codes, "session": describe(call, &session).await? })
        }
        ("DELETE", "/second-factor") => {
            done(second_factor::disable(&call.iam("console:DisableSecondFactor")?, password, code).await?)
        }
        ("POST", "/recovery-codes") => {
            json!({ "recovery_codes": second_factor::renew_codes(iam, password, code).await? })
        }
        ("GET", "/app-passwords") => list_app_passwords(iam).await?,
        ("POST", "/app-passwords") => {
            let iam = call.iam("console:CreateAppPassword")?;
            let password = app_passwords::create(&iam, &fields.name, fields.grant.as_deref()).await?;
            json!({ "login": app_passwords::login_name(iam.caller()), "password": password.expose() })
        }
        ("DELETE", "/app-passwords") => {
            done(app_passwords::revoke(&call.iam("console:RevokeAppPassword")?, &fields.id).await?)
        }
        ("GET", "/sessions") => list_sessions(iam).await?,
        ("DELETE", "/sessions") => {
            let started = Timestamp::from_millis(fields.id.parse().unwrap_or_default());
            done(sessions::end(&call.iam("console:EndSessions")?, started).await?)
        }
        _ => return Err(unknown_call(method, name)),
    }))
}

/// Answers a call that needs no session.
pub(super) async fn answer_visitor(call: &Call<'_>, name: &str) -> Result<Reply, Error> {
    let AccountFields { password, token, user, account, .. } = call.document()?;
    let (iam, context) = (call.service.iam(), &call.context);
    Ok(reply(&match name {
        "confirm-email" => json!({ "email": iam.confirm_email(context, &token).await? }),
        "reset-password" => {
            let (account, user) =
                iam.reset_password(context, &token, password.map(Secret::new).as_ref()).await?;
            json!({ "account": account.to_string(), "user": user })
        }
        _ => {
            call.site.mail()?;
            match iam.reset_by_mail(context, (account.as_deref(), &user)).await? {
                Some(token) => call.send_mail(MailKind::Reset, &token).await?,
                None => call.service.mail_queue().add_nothing().await?,
            }
            json!({})
        }
    }))
}

async fn own(iam: &IamContext<'_>) -> Result<Value, Error> {
    let (profile, has_password) = profile::own(iam).await?;
    Ok(json!({
        "display_name": profile.display_name,
        "email": profile.email,
        "pending_email": profile.pending_email,
        "second_factor": profile.second_factor.is_some(),
        "recovery_codes": profile.second_factor.map_or(0, |factor| factor.recovery_codes.len()),
        "has_password": has_password,
    }))
}

async fn set_email(call: &Call<'_>, fields: &AccountFields, password: &Secret) -> Result<(), Error> {
    let missing = || Error::with(ErrorCode::InvalidRequest, "The document has no email.");
    let address = email::address(fields.email.as_deref().ok_or_else(missing)?)?;
    if address.is_some() {
        call.site.mail()?;
    }
    let language = fields.language.as_deref().map(profile::language).transpose()?;
    let iam = call.iam("console:SetEmail")?;
    let (before, _) = profile::own(&iam).await?;
    let is_change = before.email != address;
    let token = email::set(&iam, address, (password, language)).await?;
    if let (true, Principal::User { name, .. }) = (is_change, &iam.caller().principal) {
        call.notify(MailKind::AddressChange, name, before).await?;
    }
    match token {
        Some(token) => call.send_mail(MailKind::Confirmation, &token).await,
        None => Ok(()),
    }
}

async fn list_sessions(iam: &IamContext<'_>) -> Result<Value, Error> {
    let own =
        iam.caller().session.as_ref().and_then(|session| session.sign_in.as_ref()).map(|sign_in| sign_in.at);
    let entry = |session: ListedSession| {
        json!({
            "id": session.started.as_millis().to_string(),
            "started": iso(session.started),
            "used": iso(session.used),
            "expires": iso(session.expires),
            "address": session.address,
            "user_agent": session.user_agent,
            "current": own == Some(session.started),
        })
    };
    Ok(json!({ "sessions": sessions::list(iam).await?.into_iter().map(entry).collect::<Vec<_>>() }))
}

async fn list_app_passwords(iam: &IamContext<'_>) -> Result<Value, Error> {
    let entry = |AppPassword { id, name, created, used, .. }| json!({ "id": id, "name": name, "created": iso(created), "used": used.map(iso) });
    let passwords: Vec<Value> = app_passwords::list(iam).await?.into_iter().map(entry).collect();
    Ok(json!({ "login": app_passwords::login_name(iam.caller()), "passwords": passwords }))
}
