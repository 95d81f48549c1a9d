//! Sign-in of a user with a password.
//!
//! Guesses reveal nothing: the answer and its duration are the same for a wrong password, a user without
//! one, and a user or account that does not exist. If there is a directory, it gets all passwords that fit no user of the main
//! account.

use std::net::IpAddr;
use std::sync::Arc;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::console_session;
use super::console_session::ConsoleSession;
use super::context::IamContext;
use super::external::directory;
use super::load_caller::LoadedCaller;
use super::login;
use super::login_profile;
use super::name::Name;
use super::password_policy;
use super::people::second_factor;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Identity;
use crate::base::Lineage;
use crate::base::Principal;
use crate::base::SignIn;
use crate::base::SignInMethod;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Login;
use crate::store::records::Password;
use crate::sys::timer;

/// Fields of the sign-in form.
pub struct Credentials {
    /// Name or number of the account. `None` for the main account.
    pub account: Option<String>,
    /// Name of the user.
    pub user: String,
    /// Password.
    pub password: Secret,
    /// A new password that replaces the other one.
    pub new_password: Option<Secret>,
}

/// Signs in a user.
///
/// # Errors
/// `AccessDenied` if anything is wrong, `PasswordResetRequired` if the user has to choose another password.
pub async fn sign_in(
    service: &IamService,
    context: &RequestContext<'_>,
    credentials: &Credentials,
) -> Result<ConsoleSession, Error> {
    sign_in_with(service, context, credentials, SignInOptions::default()).await
}

/// Further fields of the sign-in form.
#[derive(Default, Clone, Copy)]
pub struct SignInOptions<'a> {
    /// Code of the second factor, or a recovery code.
    pub code: Option<&'a str>,
    /// `true` if the person wants to stay signed in.
    pub stays: bool,
}

/// Like [`sign_in`], with all fields of the form.
pub async fn sign_in_with(
    service: &IamService,
    context: &RequestContext<'_>,
    credentials: &Credentials,
    options: SignInOptions<'_>,
) -> Result<ConsoleSession, Error> {
    let account = service.account_to_sign_in(credentials.account.as_deref()).await?;
    let asks_directory =
        service.has_directory() && account == Some(AccountId::MAIN) && credentials.new_password.is_none();
    let wrong = async |user: &str| {
        if asks_directory {
            return Box::pin(directory::sign_in(service, context, &credentials.user, &credentials.password))
                .await;
        }
        context.entry(ACTION, user).refused(ErrorCode::AccessDenied.as_str(), None);
        Err(Error::with(ErrorCode::AccessDenied, "The name or the password is wrong."))
    };
    // A text that is not a user's name may be a password in the wrong field, so it is not logged.
    let name = service.name_for(account.unwrap_or(AccountId::MAIN), &credentials.user).await?;
    let Some(name) = name else { return wrong("*").await };
    let checked =
        service.check_password((account, &name), &credentials.password, context.source_ip, asks_directory);
    let (user, password) = match checked.await {
        Ok(Ok(found)) => found,
        Ok(Err(arn)) => return wrong(arn.as_deref().unwrap_or("*")).await,
        // The right passwords of a person of the directory count as wrong ones of a user with the same name.
        Err(limit) if asks_directory && limit.code == ErrorCode::SlowDown => {
            return wrong("*").await.or(Err(limit));
        }
        Err(error) => return Err(error),
    };
    Box::pin(start_session(service, context, (user, password), credentials.new_password.as_ref(), options))
        .await
}

/// Signs in a person who has registered in this request, if the user still has the hash of that registration. A check of the
/// password would double the CPU time of a registration, and would wait in the queue of the address.
pub async fn after_registration(
    service: &IamService,
    context: &RequestContext<'_>,
    (account, name): (AccountId, &Name),
    hash: &[u8],
    stays: bool,
) -> Result<ConsoleSession, Error> {
    let user = service.load_user_with_password(account, name).await?;
    let Some(user) = user.filter(|(_, password)| password.hash == hash) else {
        context.entry(ACTION, "*").refused(ErrorCode::AccessDenied.as_str(), None);
        return Err(Error::with(ErrorCode::AccessDenied, "An administrator has changed the new user."));
    };
    service.password_attempts.succeeded(&login::subject(Some(account), name), context.source_ip);
    Box::pin(start_session(service, context, user, None, SignInOptions { code: None, stays })).await
}

/// Action of a sign-in in the audit log.
pub(super) const ACTION: &str = "console:SignIn";

/// Starts the session of a user whose password has been verified.
async fn start_session(
    service: &IamService,
    context: &RequestContext<'_>,
    (user, mut password): (LoadedCaller, Password),
    new_password: Option<&Secret>,
    options: SignInOptions<'_>,
) -> Result<ConsoleSession, Error> {
    let identity = Identity::Authenticated(Arc::new(user.caller.clone()));
    let context = &RequestContext { identity: &identity, permissions: &user.policies, ..*context };
    let policy = service.password_policy(user.caller.account).await?;
    let is_expired = password_policy::is_expired(policy.as_ref(), &password, service.clock.now());
    password_policy::refuse_hard_expiry(policy.as_ref(), &password, service.clock.now())?;
    // The code works once, so it is checked after everything that the person may have to correct.
    let of_code = IamContext::new(service, context, "console:UseSecondFactor")?;
    match new_password {
        Some(new) => {
            let call = IamContext::new(service, context, "iam:ChangePassword")?;
            if !is_expired {
                login_profile::authorize_own(&call, &password).await?;
            }
            password_policy::check(policy.as_ref(), new, user.name())?;
            second_factor::admit(&of_code, options.code).await?;
            password.hash = login_profile::set_own(&call, &password, new).await?;
        }
        None if is_expired || password.must_change => {
            return Err(Error::new(ErrorCode::PasswordResetRequired));
        }
        None => second_factor::admit(&of_code, options.code).await?,
    }
    let login = service.login_of(&user.caller).await?;
    let sign_in = SignIn {
        method: SignInMethod::Password { user: user.name().to_owned(), id: user.id().to_owned() },
        at: service.sign_in_time(&user.caller).await?,
        ended_sessions: login.ended_sessions,
    };
    let lineage = console_session::lineage(Lineage::default(), &user.caller, &sign_in, Some(&password));
    let session = console_session::issue_with(service, context, (sign_in, lineage), options.stays).await?;
    context.entry(ACTION, &user.caller.arn).changed();
    Ok(session)
}

impl LoadedCaller {
    /// Returns the unique id.
    fn id(&self) -> &str {
        if let Principal::User { id, .. } = &self.caller.principal { id } else { "" }
    }

    pub(super) fn name(&self) -> &str {
        if let Principal::User { name, .. } = &self.caller.principal { name } else { "" }
    }
}

impl IamService {
    /// Verifies the password of a user, within the limits on wrong passwords. The inner error means that it is wrong, and has the
    /// ARN of the user if there is one.
    pub(super) async fn check_password(
        &self,
        (account, name): (Option<AccountId>, &Name),
        password: &Secret,
        address: Option<IpAddr>,
        asks_directory: bool,
    ) -> Result<Result<(LoadedCaller, Password), Option<String>>, Error> {
        let (attempts, subject) = (&self.password_attempts, login::subject(account, name));
        attempts.check(&subject, address, timer::now())?;
        let turn = match attempts.is_known(&subject, address) {
            true => self.passwords.turn_of(&subject).await?,
            false => self.passwords.turn_of_stranger(address).await?,
        };
        // Attempts that had their turn meanwhile have been counted.
        attempts.check(&subject, address, timer::now())?;
        let user = match account {
            Some(account) => self.load_user_with_password(account, name).await?,
            None => None,
        };
        let (id, hashes) = match &user {
            Some((user, password)) => (user.id(), vec![&password.hash]),
            None => ("", Vec::new()),
        };
        let is_right = self.verify_password(&turn, password, id, &hashes).await?;
        let arn = user.as_ref().map(|(user, _)| user.caller.arn.clone());
        // The directory has counts of its own, and a right password of one of its people is no failure.
        let counts = user.is_some() || !asks_directory;
        let Some((user, password)) = user.filter(|_| is_right) else {
            if counts {
                attempts.failed(&subject, address, timer::now());
            }
            drop(turn);
            return Ok(Err(arn));
        };
        attempts.succeeded(&subject, address);
        drop(turn);
        Ok(Ok((user, password)))
    }

    /// Returns the account with this name or number.
    pub(super) async fn account_to_sign_in(&self, account: Option<&str>) -> Result<Option<AccountId>, Error> {
        let Some(text) = account.map(str::trim).filter(|text| !text.is_empty() && *text != "main") else {
            return Ok(Some(AccountId::MAIN));
        };
        if let Ok(id) = text.parse() {
            return Ok(Some(id));
        }
        self.account_named(text).await
    }

    pub(super) async fn load_user_with_password(
        &self,
        account: AccountId,
        name: &str,
    ) -> Result<Option<(LoadedCaller, Password)>, Error> {
        let Some(user) = self.load_user_by_name(account, name).await? else { return Ok(None) };
        let Login { password, .. } = self.login_of(&user.caller).await?;
        Ok(password.map(|password| (user, password)))
    }
}
