//! Callers who send a name and a secret with every request, as WebDAV clients do: an access key, a password, or an app password.
//!
//! A password is hashed once. After each change of IAM data, and every few minutes, the person is loaded again, and only the
//! fingerprint of the stored hash is compared.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use quick_cache::Weighter;
use quick_cache::sync::Cache;

use super::ClaimedCaller;
use super::Error;
use super::IamService;
use super::caller_cache::CACHE_BYTES;
use super::caller_cache::CALLER_BYTES;
use super::caller_cache::CachedCaller;
use super::id;
use super::lineage::earliest;
use super::lineage::fingerprint;
use super::load_caller::LoadedCaller;
use super::password_policy;
use super::people::app_passwords;
use crate::auth::CredentialProvider as _;
use crate::auth::Secret;
use crate::auth::UnverifiedCredentials;
use crate::base::AccountId;
use crate::base::Identity;
use crate::s3::error_code::ErrorCode;
use crate::store::Dependencies;

/// Time after which a person is loaded again, because passwords expire without a commit.
const RELOAD: Duration = Duration::from_secs(5 * 60);

/// The result of a check of a name and a secret.
pub(crate) struct BasicCaller {
    pub(crate) identity: Identity,
    pub(crate) caller: ClaimedCaller,
    /// `false` for an access key.
    pub(crate) is_person: bool,
}

#[derive(Clone)]
struct KnownPerson {
    /// The rows that the caller was loaded from.
    dependencies: Arc<Dependencies>,
    /// Fingerprint of the stored hash that the password has matched.
    password: Option<u64>,
    caller: Arc<CachedCaller>,
}

#[derive(Clone)]
struct PersonWeight;

impl Weighter<String, KnownPerson> for PersonWeight {
    fn weight(&self, _: &String, person: &KnownPerson) -> u64 {
        CALLER_BYTES + person.caller.policy_bytes
    }
}

/// People by a digest of their name and their secret, which depends on the master key.
pub(super) struct PeopleCache(Cache<String, KnownPerson, PersonWeight>);

impl PeopleCache {
    pub(super) fn new() -> Self {
        Self(Cache::with_weighter(4096, CACHE_BYTES, PersonWeight))
    }

    pub(super) fn set_capacity(&self, weight: u64) {
        self.0.set_capacity(weight);
    }
}

/// Returns the error for wrong credentials, which the limit on failed sign-ins counts as a guess. Its code decides whether the audit
/// log may show the name, and clients do not get it.
fn wrong(login: &str, exists: bool) -> Error {
    let code = if exists { ErrorCode::SignatureDoesNotMatch } else { ErrorCode::InvalidAccessKeyId };
    let message = "The name or the password is wrong. With a second factor, only an app password works here.";
    Error::with(code, message).element("AWSAccessKeyId", login)
}

impl IamService {
    /// Verifies a name and a secret. The name of a user in another account than the main one is `ACCOUNT/USER`.
    pub(crate) async fn authenticate_basic(
        &self,
        login: &str,
        secret: &Secret,
        address: Option<IpAddr>,
    ) -> Result<BasicCaller, Error> {
        let salt = self.root.master_key.fingerprint(secret.expose());
        let digest = id::of_secret(&format!("{salt}/{login}:{}", secret.expose()));
        let (tracker, now) = (self.store.identities().tracker(), self.clock.now());
        let known = self.people.0.get(&digest);
        let is_current = |known: &&KnownPerson| {
            tracker.is_valid(&known.dependencies) && known.caller.ends.is_some_and(|ends| ends > now)
        };
        if let Some(known) = known.as_ref().filter(is_current) {
            return Ok(person(Arc::clone(&known.caller)));
        }
        let claimed = UnverifiedCredentials { access_key: login.into(), token: None };
        let caller = self.look_up_caller(Some(claimed)).await?;
        if let Some(key) = caller.find(login, None).ok().filter(|key| key.secret.matches(secret)) {
            return Ok(BasicCaller { identity: key.identity, caller, is_person: false });
        }
        let verified = known.and_then(|known| known.password);
        let (loaded, dependencies) =
            Box::pin(tracker.track(self.load_person(login, secret, verified, address))).await;
        let (mut user, password) = loaded.inspect_err(|_| drop(self.people.0.remove(&digest)))?;
        user.ends = earliest(user.ends, Some(now.plus(RELOAD)));
        // Limits and logs tell callers apart by this field.
        user.caller.access_key = user.caller.user_id();
        let caller = Arc::new(user.cached(Secret::new(String::new()), None, None));
        self.people.0.insert(
            digest,
            KnownPerson { dependencies: Arc::new(dependencies), password, caller: Arc::clone(&caller) },
        );
        Ok(person(caller))
    }

    /// Loads a person, with the fingerprint of the password if that was the secret. `verified` is that of an earlier request.
    async fn load_person(
        &self,
        login: &str,
        secret: &Secret,
        verified: Option<u64>,
        address: Option<IpAddr>,
    ) -> Result<(LoadedCaller, Option<u64>), Error> {
        let (account, user) =
            login.split_once('/').map_or((None, login), |(account, user)| (Some(account), user));
        let account = self.account_to_sign_in(account).await?;
        let name = self
            .name_for(account.unwrap_or(AccountId::MAIN), user)
            .await?
            .ok_or_else(|| wrong(login, false))?;
        // A device with a revoked app password must not use up the attempts of the person's password.
        if app_passwords::has_form(secret) {
            let found = self
                .load_with_app_password(account.ok_or_else(|| wrong(login, false))?, &name, secret)
                .await?;
            return found.map(|user| (user, None)).ok_or_else(|| wrong(login, false));
        }
        let known = match account.filter(|_| verified.is_some()) {
            Some(account) => self.load_user_with_password(account, &name).await?,
            None => None,
        };
        let (user, password) =
            match known.filter(|(_, password)| Some(fingerprint(&password.hash)) == verified) {
                Some(known) => known,
                None => self
                    .check_password((account, &name), secret, address, false)
                    .await?
                    .map_err(|arn| wrong(login, arn.is_some()))?,
            };
        let (profile, policy) = (
            self.profile(user.caller.account, &name).await?,
            self.password_policy(user.caller.account).await?,
        );
        let must_change =
            password.must_change || password_policy::is_expired(policy.as_ref(), &password, self.clock.now());
        match profile.second_factor.is_some() || profile.awaits_approval || must_change {
            true => Err(wrong(login, true)),
            false => Ok((user, Some(fingerprint(&password.hash)))),
        }
    }
}

fn person(caller: Arc<CachedCaller>) -> BasicCaller {
    BasicCaller {
        identity: caller.identity.clone(),
        caller: ClaimedCaller::of_person(caller),
        is_person: true,
    }
}
