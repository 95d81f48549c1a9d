//! The second factor of a sign-in with a password: time-based one-time passwords (RFC 6238), and recovery codes.

use std::time::Duration;

use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::utf8_percent_encode;
use serde::Serialize;
use totp_rs::Totp;

use super::REASON;
use super::own_user;
use super::profile;
use super::refusal;
use super::require_password;
use super::token;
use super::token::UserToken;
use crate::auth::Secret;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::console_session;
use crate::iam::console_session::ConsoleSession;
use crate::iam::id;
use crate::iam::login;
use crate::s3::error_code::ErrorCode;
use crate::store::records::SecondFactor;
use crate::sys::timer;

/// Purpose of the tokens of a setup.
const SETUP: &str = "second-factor";

/// Time for a setup.
const SETUP_TIME: Duration = Duration::from_secs(30 * 60);

/// Number of recovery codes.
const RECOVERY_CODES: usize = 10;

/// A secret that waits for its first code.
#[derive(Serialize)]
pub struct FactorSetup {
    secret: String,
    /// The secret as the apps read it from a QR code.
    uri: String,
    token: String,
}

/// Returns the generator with the parameters that all apps know: SHA-1, six digits, 30 seconds. It accepts one step more or less.
fn generator(secret: &[u8]) -> Totp {
    totp_rs::Builder::new().with_secret(totp_rs::Secret::new(secret.into())).with_skew(1).build_noncompliant()
}

fn purpose(user_id: &str) -> String {
    format!("{SETUP}/{user_id}")
}

fn wrong_code() -> Error {
    refusal("WrongCode", "The code is wrong, or it was used before.")
}

/// Returns a code without the spaces and hyphens with which people group it.
fn normalized(code: &str) -> String {
    code.chars().filter(|char| !char.is_whitespace() && *char != '-').collect::<String>().to_ascii_lowercase()
}

/// Returns new recovery codes of 80 bits each, and their digests.
fn recovery_codes(service: &IamService) -> (Vec<String>, Vec<String>) {
    let code = |_| {
        let mut bytes = [0; 10];
        service.entropy.fill(&mut bytes);
        let code = bytes.chunks(2).map(hex::encode).collect::<Vec<_>>().join("-");
        let digest = id::of_secret(&normalized(&code));
        (code, digest)
    };
    (0..RECOVERY_CODES).map(code).unzip()
}

/// Makes a secret for the caller. Nothing changes until [`enable`] gets a code of it.
pub async fn begin(call: &IamContext<'_>, password: &Secret, site: &str) -> Result<FactorSetup, Error> {
    require_password(call, password).await?;
    let (service, (name, id)) = (call.service, own_user(call)?);
    let mut content = [0; 20];
    service.entropy.fill(&mut content);
    let secret = totp_rs::Secret::new_stack(content).to_base32();
    let [issuer, user] = [site, name].map(|text| utf8_percent_encode(text, NON_ALPHANUMERIC));
    let (uri, expires) = (
        format!("otpauth://totp/{issuer}:{user}?secret={secret}&issuer={issuer}"),
        service.clock.now().plus(SETUP_TIME),
    );
    let token =
        UserToken { account: call.account, name: name.to_owned(), id: id.to_owned(), expires, content };
    Ok(FactorSetup { secret, uri, token: service.seal_user_token(SETUP, &token) })
}

/// Turns the second factor on, and ends all sessions of the caller. Returns the recovery codes and a new session.
pub async fn enable(
    call: &IamContext<'_>,
    token: &str,
    code: &str,
) -> Result<(Vec<String>, ConsoleSession), Error> {
    let (service, (_, id)) = (call.service, own_user(call)?);
    let (user, secret): (_, [u8; 20]) = service.open_user_token(SETUP, token).await?;
    let sign_in = call.caller.session.as_ref().and_then(|session| session.sign_in.clone());
    let mut sign_in = sign_in.filter(|_| user.caller.user_id() == id).ok_or_else(token::ended)?;
    let last_step =
        generator(&secret).check(&normalized(code), service.clock.now().as_secs()).ok_or_else(wrong_code)?;
    let secret = service.root.master_key.seal(&secret, &purpose(id), service.entropy.as_ref());
    let (codes, recovery_codes) = recovery_codes(service);
    let (factor, lineage) =
        (SecondFactor { secret, last_step, recovery_codes }, call.lineage().without_sign_in());
    sign_in.ended_sessions = profile::edit_own(call, async |transaction, profile| {
        if profile.second_factor.replace(factor.clone()).is_some() {
            return Err(Error::with(
                ErrorCode::EntityAlreadyExists,
                "The second factor is on. Turn it off first.",
            ));
        }
        login::end_sessions(transaction, id).await
    })
    .await?;
    let lineage = console_session::lineage(lineage, call.caller, &sign_in, None);
    Ok((codes, console_session::issue(service, call.context, sign_in, lineage).await?))
}

/// Turns the caller's second factor off.
pub async fn disable(call: &IamContext<'_>, password: &Secret, code: &str) -> Result<(), Error> {
    require_password(call, password).await?;
    with_code(call, code, |factor| *factor = None).await
}

/// Replaces the caller's recovery codes.
pub async fn renew_codes(call: &IamContext<'_>, password: &Secret, code: &str) -> Result<Vec<String>, Error> {
    require_password(call, password).await?;
    let (codes, digests) = recovery_codes(call.service);
    with_code(call, code, |factor| {
        factor.iter_mut().for_each(|factor| factor.recovery_codes.clone_from(&digests))
    })
    .await?;
    Ok(codes)
}

/// Removes the second factor of a user who has lost it.
pub async fn remove(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.require_unlimited_key().await?;
    profile::edit(call, name, |profile| profile.second_factor = None).await.map(drop)
}

/// Completes a sign-in whose password was right: checks the approval of the user and the code.
pub(in crate::iam) async fn admit(call: &IamContext<'_>, code: Option<&str>) -> Result<(), Error> {
    let profile = call.service.profile(call.account, own_user(call)?.0).await?;
    let admitted = match code.filter(|code| !code.is_empty()) {
        _ if profile.awaits_approval => {
            Err(refusal("AwaitsApproval", "An administrator has not approved this user yet."))
        }
        _ if profile.second_factor.is_none() => Ok(()),
        Some(code) => with_code(call, code, |_| ()).await,
        None => {
            Err(Error::with(ErrorCode::MissingAuthenticationToken, "Enter the code of the second factor.")
                .element(REASON, "SecondFactorRequired"))
        }
    };
    admitted.inspect_err(|error| {
        if error.code == ErrorCode::AccessDenied {
            call.context
                .entry(crate::iam::sign_in::ACTION, &call.caller.arn)
                .refused(error.code.as_str(), None);
        }
    })
}

/// Uses up a code of the caller, and changes the second factor in the same commit.
async fn with_code(
    call: &IamContext<'_>,
    code: &str,
    edit: impl Fn(&mut Option<SecondFactor>),
) -> Result<(), Error> {
    let (service, (_, id), code) = (call.service, own_user(call)?, normalized(code));
    profile::edit_own(call, async |_, profile| {
        let factor = profile.second_factor.as_mut().ok_or_else(wrong_code)?;
        // A recovery code is too long to be guessed, so it also works while wrong codes block those of the app.
        let is_right = use_recovery_code(factor, &code)
            || service
                .password_attempts
                .try_code(id, timer::now(), || use_code(service, factor, id, &code))?;
        edit(&mut profile.second_factor);
        is_right.then_some(()).ok_or_else(wrong_code)
    })
    .await
}

/// Deletes a recovery code. Returns `false` if there is no such code.
fn use_recovery_code(factor: &mut SecondFactor, code: &str) -> bool {
    let digest = id::of_secret(code);
    factor.recovery_codes.extract_if(.., |known| *known == digest).count() > 0
}

/// Marks a code of the app as used. Returns `false` if it is wrong or was used before.
fn use_code(service: &IamService, factor: &mut SecondFactor, user_id: &str, code: &str) -> bool {
    let Ok(secret) = service.root.master_key.open(&factor.secret, &purpose(user_id)) else {
        tracing::error!(
            user_id,
            "the master key does not open a second factor; an administrator can remove it"
        );
        return false;
    };
    let step = generator(&secret).check(code, service.clock.now().as_secs());
    step.filter(|step| *step > factor.last_step).map(|step| factor.last_step = step).is_some()
}

/// Returns the code that an app shows for a secret at a time.
#[cfg(any(test, feature = "testing"))]
#[expect(clippy::unwrap_used, reason = "only tests call it")]
pub fn code_of(secret: &str, seconds: u64) -> String {
    let secret = totp_rs::Secret::try_from_base32(secret).unwrap();
    totp_rs::Builder::new().with_secret(secret).build_noncompliant().generate(seconds).to_string()
}
