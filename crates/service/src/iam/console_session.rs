//! Sessions of people who have signed in to the console.
//!
//! Like all temporary credentials, they are not stored: the session token contains the sign-in. They differ from those of
//! STS in three ways:
//! - They can be used for IAM, because a person has signed in and not a program that was given some permissions. Access keys
//!   that are created with them outlive them, but not the password or key of the sign-in.
//! - They can be renewed, until the sign-in is seven days old. A person who wants to stay signed in gets 30 days at once.
//! - All sessions of a person can be ended at once. This increases a number in the person's [`Login`] that every session
//!   contains. A number needs no clocks, which could differ between servers.

use std::time::Duration;

use super::Error;
use super::IamContext;
use super::IamService;
use super::RequestContext;
use super::context::ConditionKeys;
use super::context::authorize;
use super::entity::Entity as _;
use super::entity::arn;
use super::external::is_renewable;
use super::lineage::fingerprint;
use super::login;
use super::session;
use super::session::SessionPolicies;
use super::session::TemporaryCredentials;
use crate::auth::SessionSource;
use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::Lineage;
use crate::base::Principal;
use crate::base::Session;
use crate::base::SignIn;
use crate::base::SignInMethod;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Login;
use crate::store::records::Password;
use crate::store::records::User;

/// Length of a session. The page renews it early.
pub(super) const SESSION: Duration = Duration::from_secs(12 * 60 * 60);

/// Time after a sign-in from which its session cannot be renewed.
const SIGN_IN: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Length of the session of a person who wants to stay signed in.
pub(super) const STAY: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// A session with the person who it belongs to.
pub struct ConsoleSession {
    /// Temporary credentials.
    pub credentials: TemporaryCredentials,
    /// Time until the credentials expire.
    pub lifetime: Duration,
    /// The person. Everything but the access key is as in requests with the credentials.
    pub caller: Caller,
    /// `true` if the person may list users or see the status of the deployment, so that the page shows its sections for
    /// administrators.
    pub is_administrator: bool,
}

/// Starts a session for a caller with an access key, or renews the session that the caller has.
///
/// # Errors
/// `AccessDenied` for temporary credentials from STS.
pub async fn start(service: &IamService, context: &RequestContext<'_>) -> Result<ConsoleSession, Error> {
    start_with(service, context, false).await
}

/// Like [`start`]. With `stays`, a new session lasts 30 days; a renewal cannot make a session that long.
pub async fn start_with(
    service: &IamService,
    context: &RequestContext<'_>,
    stays: bool,
) -> Result<ConsoleSession, Error> {
    let caller = context.require_caller()?;
    let login = service.login_of(caller).await?;
    let sign_in = match &caller.session {
        None => {
            context.entry("console:SignIn", &caller.arn).changed();
            SignIn {
                method: SignInMethod::AccessKey(caller.access_key.clone()),
                at: service.sign_in_time(caller).await?,
                ended_sessions: login.ended_sessions,
            }
        }
        Some(Session { sign_in: Some(sign_in), claims, .. }) if is_renewable(claims) => sign_in.clone(),
        Some(_) => {
            let message = "Temporary credentials from STS cannot be used to sign in.";
            return Err(Error::with(ErrorCode::AccessDenied, message));
        }
    };
    let lineage = lineage(service.lineage_of(context), caller, &sign_in, None);
    issue_with(service, context, (sign_in, lineage), stays && caller.session.is_none()).await
}

/// Adds a sign-in to a lineage, with the password that was used for it.
pub(super) fn lineage(
    mut lineage: Lineage,
    caller: &Caller,
    sign_in: &SignIn,
    password: Option<&Password>,
) -> Lineage {
    let (account, user) = (caller.account, if caller.is_root() { String::new() } else { caller.user_id() });
    if let Some(password) = password {
        let fingerprint = fingerprint(&password.hash);
        lineage = lineage.with(CredentialSource::Password { account, user: user.clone(), fingerprint });
    }
    lineage.signed_in = Some(sign_in.at);
    lineage.with(CredentialSource::SignIn { account, user, ended_sessions: sign_in.ended_sessions })
}

/// Issues the credentials of a sign-in for the caller in `context`.
pub(super) async fn issue(
    service: &IamService,
    context: &RequestContext<'_>,
    sign_in: SignIn,
    lineage: Lineage,
) -> Result<ConsoleSession, Error> {
    issue_with(service, context, (sign_in, lineage), false).await
}

/// Like [`issue`]. With `stays`, the session lasts 30 days.
pub(super) async fn issue_with(
    service: &IamService,
    context: &RequestContext<'_>,
    (sign_in, lineage): (SignIn, Lineage),
    stays: bool,
) -> Result<ConsoleSession, Error> {
    let caller = context.require_caller()?;
    let now = service.clock.now();
    let mut expires = if stays { now.plus(STAY) } else { now.plus(SESSION).min(sign_in.at.plus(SIGN_IN)) };
    if let Some(renewed) = caller
        .session
        .as_ref()
        .filter(|session| session.sign_in.as_ref().is_some_and(|own| own.at == sign_in.at))
    {
        expires = expires.max(renewed.expires);
    }
    if let SignInMethod::AccessKey(access_key) = &sign_in.method {
        expires = service.access_key_expiry(access_key).await?.map_or(expires, |end| end.min(expires));
    }
    if let Err(error) = Box::pin(service.list_session(context, &sign_in, expires)).await {
        tracing::warn!(arn = caller.arn, %error, "a session is missing in the list of its user");
    }
    let mut caller = caller.clone();
    caller.session = Some(Session {
        issued: sign_in.at,
        expires,
        claims: caller.session.map(|session| session.claims).unwrap_or_default(),
        sign_in: Some(sign_in.clone()),
    });
    let source = SessionSource::SignIn(sign_in);
    let session = session::new(service, caller.account, source, expires, SessionPolicies::default());
    Ok(ConsoleSession {
        credentials: session::issue(service, session, lineage)?,
        lifetime: expires.since(now),
        is_administrator: is_administrator(service, context, &caller),
        caller,
    })
}

/// Returns whether the caller looks after people, or after the deployment.
pub(super) fn is_administrator(service: &IamService, context: &RequestContext<'_>, caller: &Caller) -> bool {
    let users = arn(caller.account, User::KIND, "/", "");
    let permissions = [
        RequiredPermission::named("iam:ListUsers", users),
        RequiredPermission::new("holdall:GetStatus", None, None),
    ];
    permissions.into_iter().any(|permission| {
        authorize(service, context, permission, &[], &ConditionKeys::default(), None).is_ok()
    })
}

/// Ends all console sessions of the caller, this one included. No permission is needed.
pub async fn end_all(call: &IamContext<'_>) -> Result<(), Error> {
    call.change(async |transaction| {
        transaction.authorize_for_self();
        let user = login::own_id(transaction).await?;
        login::end_sessions(transaction, &user).await.map(drop)
    })
    .await
}

impl IamService {
    /// Returns the login of a caller: that of its user, or of its root user.
    pub(super) async fn login_of(&self, caller: &Caller) -> Result<Login, Error> {
        let id = match &caller.principal {
            Principal::Root => "",
            Principal::User { id, .. } => id,
            Principal::AssumedRole { .. } | Principal::FederatedUser { .. } => return Ok(Login::default()),
        };
        Ok(self.record(&identity_keys::login(caller.account, id)).await?.unwrap_or_default())
    }
}
