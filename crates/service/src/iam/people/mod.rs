//! Accounts for the public: profiles, e-mail addresses, the second factor, resets of passwords, app passwords, lists of sessions,
//! colleagues and notices.
//!
//! Invariants:
//! - Whatever could take an account over (its address, its second factor) changes only with its password or by an administrator.
//! - The tokens in links are sealed and not stored. A token names the state that its use changes, so it works once.

pub mod app_passwords;
pub mod colleagues;
pub mod email;
pub mod notices;
pub mod profile;
pub mod reset;
pub mod search;
pub mod second_factor;
pub mod sessions;
mod token;

use std::sync::Arc;

use super::Error;
use super::IamContext;
use super::IamService;
use super::Name;
use super::RequestContext;
use super::load_caller::LoadedCaller;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Identity;
use crate::base::Principal;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::MailOwner;
use crate::store::records::User;

/// Element of an error that tells the page what to ask for.
pub const REASON: &str = "Reason";

fn refusal(reason: &str, message: &'static str) -> Error {
    Error::with(ErrorCode::AccessDenied, message).element(REASON, reason)
}

/// Returns name and unique id of the calling user.
pub(super) fn own_user<'a>(call: &IamContext<'a>) -> Result<(&'a str, &'a str), Error> {
    match &call.caller.principal {
        Principal::User { name, id, .. } => Ok((name, id)),
        _ => Err(Error::with(ErrorCode::AccessDenied, "Only users have a profile.")),
    }
}

/// Checks the password of the caller before a change of how the caller signs in.
async fn require_password(call: &IamContext<'_>, password: &Secret) -> Result<(), Error> {
    call.require_unlimited_key().await?;
    let stored = call.service.login_of(call.caller).await?.password;
    match stored {
        Some(stored) if super::login_profile::is_own(call, password, &stored).await? => Ok(()),
        _ => Err(refusal("WrongPassword", "The password is wrong.")),
    }
}

impl IamService {
    /// Returns the time by which keys and tokens expire.
    #[doc(hidden)]
    pub fn now(&self) -> crate::base::Timestamp {
        self.clock.now()
    }

    /// Runs a call for a user who has proved with a password or a token who they are.
    async fn as_user<T>(
        &self,
        (context, action): (&RequestContext<'_>, &str),
        user: &LoadedCaller,
        run: impl AsyncFnOnce(&IamContext<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let identity = Identity::Authenticated(Arc::new(user.caller.clone()));
        let context = RequestContext { identity: &identity, permissions: &user.policies, ..*context };
        run(&IamContext::new(self, &context, action)?).await
    }

    /// Returns the user who has this name, or else the one who has confirmed it as an e-mail address.
    pub(super) async fn name_for(&self, account: AccountId, text: &str) -> Result<Option<Name>, Error> {
        let name = Name::new(text, Name::SHORT);
        if !crate::config::site::is_mail_address(text) {
            return Ok(name);
        }
        let owner = self.record::<MailOwner>(&identity_keys::mail_owner(account, text)).await?;
        let is_name = self.entity::<User>(account, text).await?.is_some();
        Ok(owner.filter(|_| !is_name).and_then(|owner| Name::existing(&owner.0, Name::LONG)).or(name))
    }
}
