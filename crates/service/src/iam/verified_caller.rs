//! Finds out whether the credentials of a request in progress have been revoked.

use std::sync::Arc;

use super::ClaimedCaller;
use super::Error;
use super::IamService;
use super::caller_cache::CachedCaller;
use super::lineage::fingerprint;
use crate::base::Caller;
use crate::base::Principal;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::AppPasswords;

/// Credentials that the gateway has verified.
pub struct VerifiedCaller(pub(super) Arc<CachedCaller>);

/// The secret that a person has sent instead of a signature.
pub(super) enum PersonSecret {
    /// The fingerprint of the stored hash.
    Password(u64),
    /// The digest of an app password.
    AppPassword(String),
}

impl IamService {
    /// Requires that credentials are neither deleted, changed nor disabled. A session may have expired, because a transfer that
    /// has begun may end.
    #[doc(hidden)]
    pub async fn require_unrevoked(&self, VerifiedCaller(cached): &VerifiedCaller) -> Result<(), Error> {
        let Some(caller) = cached.identity.caller() else { return Ok(()) };
        // This fetches the changes of other servers.
        self.store.refresh().await?;
        let is_valid = match &cached.person {
            Some(secret) => self.has_secret(caller, secret).await?,
            None => self.reload_caller(&ClaimedCaller::of_key(&caller.access_key, cached)).await?.is_some(),
        };
        let revoked =
            || Error::with(ErrorCode::AccessDenied, "The credentials were revoked during the request.");
        is_valid.then_some(()).ok_or_else(revoked)
    }

    /// Returns whether a person is enabled, and still has a secret.
    async fn has_secret(&self, person: &Caller, secret: &PersonSecret) -> Result<bool, Error> {
        let Principal::User { name, id, .. } = &person.principal else { return Ok(false) };
        if self.load_user_by_name(person.account, name).await?.is_none_or(|user| user.caller.user_id() != *id)
        {
            return Ok(false);
        }
        match secret {
            PersonSecret::Password(known) => Ok(self
                .login_of(person)
                .await?
                .password
                .is_some_and(|password| fingerprint(&password.hash) == *known)),
            PersonSecret::AppPassword(digest) => {
                let all =
                    self.record::<AppPasswords>(&identity_keys::app_passwords(person.account, id)).await?;
                match all.iter().flat_map(|all| &all.0).find(|password| password.digest == *digest) {
                    Some(password) => Ok(self.check_lineage(&password.lineage).await?.is_some()),
                    None => Ok(false),
                }
            }
        }
    }
}
