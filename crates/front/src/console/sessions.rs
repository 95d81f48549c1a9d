//! Sessions of the people who use the page: [`console_session`].

use serde::Deserialize;

use super::calls::Call;
use super::calls::json;
use crate::auth::Secret;
use crate::base::Caller;
use crate::http::reply::Reply;
use crate::iam::console_session;
use crate::iam::console_session::ConsoleSession;
use crate::iam::external;
use crate::iam::external::openid;
use crate::iam::external::openid::RedeemedCode;
use crate::iam::home;
use crate::iam::sign_in;
use crate::s3::date::iso;
use crate::s3::error::Error;

/// Document of a sign-in with a password.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SignIn {
    user: String,
    password: String,
    account: Option<String>,
    new_password: Option<String>,
    code: Option<String>,
    #[serde(default)]
    stay: bool,
}

/// Document of a sign-in with an access key.
#[derive(Default, Deserialize)]
#[serde(default)]
struct KeySignIn {
    stay: bool,
}

/// Signs in a user with a password.
pub async fn sign_in(call: &Call<'_>) -> Result<Reply, Error> {
    let SignIn { user, password, account, new_password, code, stay } = call.document()?;
    let (password, new_password) = (Secret::new(password), new_password.map(Secret::new));
    let credentials = sign_in::Credentials { account, user, password, new_password };
    let options = sign_in::SignInOptions { code: code.as_deref(), stays: stay };
    let session = sign_in::sign_in_with(call.service.iam(), &call.context, &credentials, options).await?;
    reply(call, &session).await
}

/// Document that names an identity provider.
#[derive(Deserialize)]
struct ChosenProvider {
    client_id: String,
}

/// Returns the page of an identity provider at which people sign in.
pub async fn authorization_page(call: &Call<'_>) -> Result<Reply, Error> {
    let ChosenProvider { client_id } = call.document()?;
    Ok(json(&openid::authorization_page(call.service.iam(), &client_id).await?))
}

/// Ends a sign-in with an identity provider.
pub async fn redeem_code(call: &Call<'_>) -> Result<Reply, Error> {
    match openid::redeem(call.service.iam(), &call.context, &call.document()?).await? {
        RedeemedCode::Session(session) => reply(call, &session).await,
        RedeemedCode::Token(token) => Ok(json(&serde_json::json!({ "id_token": token }))),
    }
}

/// Starts or renews a session.
pub async fn start(call: &Call<'_>) -> Result<Reply, Error> {
    // Released programs can send any body, because this call had no document.
    let KeySignIn { stay } = call.document().unwrap_or_default();
    let session = console_session::start_with(call.service.iam(), &call.context, stay).await?;
    reply(call, &session).await
}

/// Ends all sessions of the caller.
pub async fn end_all(call: &Call<'_>) -> Result<Reply, Error> {
    console_session::end_all(&call.iam("console:EndSessions")?).await?;
    Ok(json(&serde_json::json!({})))
}

/// Returns the reply with a new session.
pub async fn reply(call: &Call<'_>, session: &ConsoleSession) -> Result<Reply, Error> {
    Ok(json(&describe(call, session).await?))
}

/// Returns the document of a new session. The page measures `seconds` with its own clock, which can be wrong.
pub(super) async fn describe(call: &Call<'_>, session: &ConsoleSession) -> Result<serde_json::Value, Error> {
    let ConsoleSession { credentials, lifetime, caller, is_administrator } = session;
    // A person can work without the home folder, for example when the disks are full.
    let home = Box::pin(home_of(call, caller)).await.unwrap_or_else(|error| {
        tracing::warn!(arn = caller.arn, %error, "cannot create a home folder");
        None
    });
    let started =
        caller.session.as_ref().and_then(|session| session.sign_in.as_ref()).map(|sign_in| sign_in.at);
    Ok(serde_json::json!({
        "session_id": started.map(|started| started.as_millis().to_string()),
        "display_name": call.service.iam().display_name_of(caller).await?,
        "access_key": credentials.access_key,
        "secret_key": credentials.secret.expose(),
        "session_token": credentials.token,
        "expires": iso(credentials.expires),
        "seconds": lifetime.as_secs(),
        "name": external::display_name(caller),
        "arn": caller.arn,
        "account": caller.account.to_string(),
        "home": home,
        "administrator": is_administrator,
    }))
}

/// Returns the bucket of a caller's home folder, and creates the one that is due.
async fn home_of(call: &Call<'_>, caller: &Caller) -> Result<Option<String>, Error> {
    if call.site.settings.external_homes {
        home::give_external(call.service.iam(), caller, call.settings.home_quota).await?;
    }
    call.service.home_folder(caller).await
}
