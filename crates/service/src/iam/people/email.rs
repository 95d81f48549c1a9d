//! E-mail addresses of users. An address counts only after its confirmation, and then belongs to one user of an account.

use std::time::Duration;

use super::own_user;
use super::profile;
use super::require_password;
use super::token;
use super::token::UserToken;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::RequestContext;
use crate::iam::lineage;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::MailOwner;
use crate::store::records::User;
use crate::store::records::UserProfile;
use crate::sys::timer;

/// Purpose of the tokens.
const CONFIRMATION: &str = "confirm-email";

/// Validity of a link.
const VALIDITY: Duration = Duration::from_secs(24 * 60 * 60);

/// A token that has to be mailed.
pub struct MailedToken {
    pub to: String,
    pub user: String,
    pub language: String,
    pub token: String,
}

/// Checks an address. Returns `None` for an empty text.
pub fn address(text: &str) -> Result<Option<String>, Error> {
    match text.trim() {
        "" => Ok(None),
        text if crate::config::site::is_mail_address(text) => Ok(Some(text.to_owned())),
        _ => Err(Error::with(ErrorCode::ValidationError, "An e-mail address looks like name@example.com.")),
    }
}

/// Lets a new address of the caller wait for its confirmation. The old address stays until then. `None` removes both.
pub async fn set(
    call: &IamContext<'_>,
    new: Option<String>,
    (password, language): (&Secret, Option<String>),
) -> Result<Option<MailedToken>, Error> {
    require_password(call, password).await?;
    profile::edit_own(call, async |transaction, profile| {
        if let Some(old) = profile.email.take_if(|_| new.is_none()) {
            transaction.delete(identity_keys::mail_owner(call.account, &old));
        }
        profile.pending_email.clone_from(&new);
        profile.language = language.clone().unwrap_or(std::mem::take(&mut profile.language));
        Ok(())
    })
    .await?;
    call.service.confirmation(call.context, (call.account, own_user(call)?.0)).await
}

/// Removes the addresses of a user for an administrator. Links that were sent to them end.
pub async fn remove(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.require_unlimited_key().await?;
    profile::edit(call, name, |profile| (profile.email, profile.pending_email) = (None, None)).await.map(drop)
}

impl IamService {
    /// Returns the token for the address that a user has not confirmed yet.
    #[doc(hidden)]
    pub async fn confirmation(
        &self,
        context: &RequestContext<'_>,
        (account, name): (AccountId, &str),
    ) -> Result<Option<MailedToken>, Error> {
        let UserProfile { pending_email, language, .. } = self.profile(account, name).await?;
        let (Some(to), Some((user, password))) =
            (pending_email, self.load_user_with_password(account, name).await?)
        else {
            return Ok(None);
        };
        self.password_attempts.mail_from(context.source_ip, timer::now())?;
        self.password_attempts.mail_to(&format!("{CONFIRMATION}/{to}"), timer::now())?;
        let expires = self.clock.now().plus(VALIDITY);
        let content = (&to, lineage::fingerprint(&password.hash));
        let token =
            UserToken { account, name: user.name().to_owned(), id: user.caller.user_id(), expires, content };
        Ok(Some(MailedToken {
            token: self.seal_user_token(CONFIRMATION, &token),
            user: token.name,
            to,
            language,
        }))
    }

    /// Confirms the address in a token, and returns it.
    #[doc(hidden)]
    pub async fn confirm_email(&self, context: &RequestContext<'_>, token: &str) -> Result<String, Error> {
        let (user, (email, fingerprint)): (_, (String, u64)) =
            self.open_user_token(CONFIRMATION, token).await?;
        // A stranger who has known an earlier password must not add an address later.
        let password = self.login_of(&user.caller).await?.password;
        password
            .filter(|password| lineage::fingerprint(&password.hash) == fingerprint)
            .ok_or_else(token::ended)?;
        self.as_user((context, "console:ConfirmEmail"), &user, async |call| take(call, &email).await).await?;
        Ok(email)
    }
}

/// Makes the pending address of the caller the confirmed one.
async fn take(call: &IamContext<'_>, email: &str) -> Result<(), Error> {
    let (name, _) = own_user(call)?;
    profile::edit_own(call, async |transaction, profile| {
        profile.pending_email.take().filter(|pending| pending == email).ok_or_else(token::ended)?;
        let row = identity_keys::mail_owner(call.account, email);
        let owner = transaction.read::<MailOwner>(row.clone()).await?;
        // A sign-in with the address would reach the user who has it as a name.
        let namesake = transaction.read::<User>(identity_keys::user(call.account, email)).await?;
        let mut holders = owner.map(|owner| owner.0).into_iter().chain(namesake.map(|user| user.name));
        if holders.any(|holder| !holder.eq_ignore_ascii_case(name)) {
            return Err(Error::with(ErrorCode::EntityAlreadyExists, "Another user has this e-mail address."));
        }
        if let Some(old) =
            profile.email.replace(email.to_owned()).filter(|old| !old.eq_ignore_ascii_case(email))
        {
            transaction.delete(identity_keys::mail_owner(call.account, &old));
        }
        transaction.put_row(row, &MailOwner(name.to_owned()));
        Ok(())
    })
    .await
}
