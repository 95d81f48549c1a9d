//! Links with which a user chooses a new password. A link ends when the password changes. The second factor stays.

use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use super::email::MailedToken;
use super::own_user;
use super::token;
use super::token::UserToken;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Lineage;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::RequestContext;
use crate::iam::entity::Entity as _;
use crate::iam::lineage;
use crate::iam::login;
use crate::iam::login_profile;
use crate::iam::password_policy;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Password;
use crate::store::records::TaskOrigin;
use crate::store::records::UserProfile;
use crate::sys::timer;

/// Purpose of the tokens.
const RESET: &str = "reset-password";

/// Validity of a link in a mail.
const BY_MAIL: Duration = Duration::from_secs(60 * 60);

/// Validity of a link from an administrator.
const BY_ADMINISTRATOR: Duration = Duration::from_secs(24 * 60 * 60);

/// Origin of a link, with which the link ends.
#[derive(Serialize, Deserialize)]
enum ResetOrigin {
    Mail(String),
    /// The permission came from a session, and cannot be checked without it.
    Administrator(Lineage),
    /// A user or role whose policies must go on allowing the link.
    Authorized(Box<TaskOrigin>),
}

/// Returns the token of a link for a user, and its end. The caller must be allowed to set the password.
pub async fn link(call: &IamContext<'_>, name: &Name) -> Result<(String, Timestamp), Error> {
    let (user, login) = login::find(&mut call.begin(), name).await?;
    call.require_unlimited_key().await?;
    let missing =
        || Error::with(ErrorCode::InvalidInput, "Only an enabled user who has a password can reset it.");
    let password = login.password.filter(|_| !user.is_disabled).ok_or_else(missing)?;
    call.context.entry("console:CreateResetLink", &user.arn(call.account)).changed();
    let lineage = lineage::with_principal(call.lineage(), call.caller).lasting();
    let creator = TaskOrigin { lineage, ..call.service.task_origin(call.context, call.caller) };
    let origin = match creator.checks_policies && Box::pin(may_reset(call.service, &creator, name)).await? {
        true => ResetOrigin::Authorized(Box::new(creator)),
        false => ResetOrigin::Administrator(creator.lineage),
    };
    let (content, expires) =
        ((lineage::fingerprint(&password.hash), origin), call.service.clock.now().plus(BY_ADMINISTRATOR));
    let token = UserToken { account: call.account, name: user.name, id: user.id, expires, content };
    Ok((call.service.seal_user_token(RESET, &token), expires))
}

/// Returns whether the creator of a link could create it now.
async fn may_reset(service: &IamService, creator: &TaskOrigin, name: &Name) -> Result<bool, Error> {
    let authorize = async |call: &IamContext<'_>| login::find(&mut call.begin(), name).await.map(drop);
    service.authorizes_again(creator, ("CheckResetLink", "iam:UpdateLoginProfile"), authorize).await
}

impl IamService {
    /// Returns the token for the user with this name or address. The caller must not show whether there is one.
    #[doc(hidden)]
    pub async fn reset_by_mail(
        &self,
        context: &RequestContext<'_>,
        (account, text): (Option<&str>, &str),
    ) -> Result<Option<MailedToken>, Error> {
        self.password_attempts.mail_from(context.source_ip, timer::now())?;
        let Some(account) = self.account_to_sign_in(account).await? else { return Ok(None) };
        let Some(name) = self.name_for(account, text.trim()).await? else { return Ok(None) };
        let UserProfile { email, language, .. } = self.profile(account, &name).await?;
        let (Some(to), Some((user, password))) = (email, self.load_user_with_password(account, &name).await?)
        else {
            return Ok(None);
        };
        if self.password_attempts.mail_to(&format!("{RESET}/{to}"), timer::now()).is_err() {
            context
                .entry("console:ResetPassword", &user.caller.arn)
                .refused(ErrorCode::SlowDown.as_str(), None);
            return Ok(None);
        }
        let content = (lineage::fingerprint(&password.hash), ResetOrigin::Mail(to.clone()));
        let (name, id, expires) =
            (user.name().to_owned(), user.caller.user_id(), self.clock.now().plus(BY_MAIL));
        let token = UserToken { account, name, id, expires, content };
        Ok(Some(MailedToken { token: self.seal_user_token(RESET, &token), user: token.name, to, language }))
    }

    /// Checks a token, and sets the password if there is one. Returns account and name of the user.
    #[doc(hidden)]
    pub async fn reset_password(
        &self,
        context: &RequestContext<'_>,
        token: &str,
        new: Option<&Secret>,
    ) -> Result<(AccountId, String), Error> {
        let (user, (fingerprint, origin)): (_, (u64, ResetOrigin)) =
            self.open_user_token(RESET, token).await?;
        let old = self.login_of(&user.caller).await?.password;
        let old =
            old.filter(|old| lineage::fingerprint(&old.hash) == fingerprint).ok_or_else(token::ended)?;
        self.as_user((context, "iam:ChangePassword"), &user, async |call| {
            match &origin {
                ResetOrigin::Administrator(lineage) => {
                    _ = self.check_lineage(lineage).await?.ok_or_else(token::ended)?
                }
                ResetOrigin::Authorized(creator) => {
                    let name = Name::existing(own_user(call)?.0, Name::LONG).ok_or_else(token::ended)?;
                    Box::pin(may_reset(self, creator, &name)).await?.ok_or_else(token::ended)?
                }
                ResetOrigin::Mail(address) => authorize_by_mail(call, address, &old).await?,
            }
            if let Some(new) = new {
                login_profile::set_own(call, &old, new).await?;
            }
            Ok((call.account, own_user(call)?.0.to_owned()))
        })
        .await
    }
}

/// Checks that the user still has the address, and may change the password.
async fn authorize_by_mail(call: &IamContext<'_>, address: &str, old: &Password) -> Result<(), Error> {
    let profile = call.service.profile(call.account, own_user(call)?.0).await?;
    profile.email.filter(|email| email == address).ok_or_else(token::ended)?;
    let policy = call.service.password_policy(call.account).await?;
    password_policy::refuse_hard_expiry(policy.as_ref(), old, call.service.clock.now())?;
    login_profile::authorize_own(call, old).await
}
