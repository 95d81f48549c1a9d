//! Callers who send a name and a secret with every request, as WebDAV clients do: an access key, a password, or an app password.
//!
//! A password is hashed once. After each change of IAM data, and every few minutes, the person is loaded again, and only the
//! fingerprint of the stored hash is compared. The limit on wrong passwords applies to a cached password as to a hashed one.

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
use super::login;
use super::password_policy;
use super::people::app_passwords;
use super::verified_caller::PersonSecret;
use crate::auth::CredentialProvider as _;
use crate::auth::Secret;
use crate::auth::UnverifiedCredentials;
use crate::base::AccountId;
use crate::base::Identity;
use crate::s3::error_code::ErrorCode;
use crate::store::Dependencies;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::sys::timer;

/// Time after which a person is loaded again, because passwords expire without a commit.
const RELOAD: Duration = Duration::from_secs(5 * 60);

/// The result of a check of a name and a secret.
pub struct BasicCaller {
    pub identity: Identity,
    pub caller: ClaimedCaller,
    /// `false` for an access key.
    pub is_person: bool,
}

/// A name and a secret that a client has sent.
struct BasicAttempt<'a> {
    login: &'a str,
    secret: &'a Secret,
    address: Option<IpAddr>,
    /// Digest of the name and the secret, which depends on the master key.
    digest: String,
}

/// A password that has matched its stored hash.
#[derive(Clone)]
struct VerifiedPassword {
    /// The name under which wrong passwords of the person are counted.
    subject: String,
    /// Fingerprint of the stored hash.
    fingerprint: u64,
    /// [`BasicAttempt::digest`] of the request that had the password.
    digest: String,
    /// `true` if an access key has the name of the person. Another secret may then be that of the key.
    is_also_key: bool,
}

struct KnownPerson {
    /// The rows that the caller was loaded from.
    dependencies: Dependencies,
    /// `None` for an app password.
    password: Option<VerifiedPassword>,
    caller: Arc<CachedCaller>,
}

/// Key of a cached person.
#[derive(Clone, PartialEq, Eq, Hash)]
enum PersonKey {
    /// The name that comes with a password. A wrong password finds the entry too, and is counted at once.
    Login(String),
    /// The digest of a name and an app password. App passwords are random, so they need no limit.
    AppPassword(String),
}

#[derive(Clone)]
struct PersonWeight;

impl Weighter<PersonKey, Arc<KnownPerson>> for PersonWeight {
    fn weight(&self, _: &PersonKey, person: &Arc<KnownPerson>) -> u64 {
        CALLER_BYTES + person.caller.policy_bytes
    }
}

/// People who have sent a right password or app password.
pub(super) struct PeopleCache(Cache<PersonKey, Arc<KnownPerson>, PersonWeight>);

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
    #[doc(hidden)]
    pub async fn authenticate_basic(
        &self,
        login: &str,
        secret: &Secret,
        address: Option<IpAddr>,
    ) -> Result<BasicCaller, Error> {
        let salt = self.root.master_key.fingerprint(secret.expose());
        let digest = id::of_secret(&format!("{salt}/{login}:{}", secret.expose()));
        let attempt = BasicAttempt { login, secret, address, digest };
        let entry = match app_passwords::has_form(secret) {
            true => PersonKey::AppPassword(attempt.digest.clone()),
            false => PersonKey::Login(login.to_owned()),
        };
        let (tracker, now) = (self.store.identities().tracker(), self.clock.now());
        let known = self.people.0.get(&entry);
        let verified = known.as_ref().and_then(|known| known.password.as_ref());
        let current = known.as_ref().filter(|known| {
            tracker.is_valid(&known.dependencies) && known.caller.ends.is_some_and(|ends| ends > now)
        });
        if current.is_none() || verified.is_some_and(|password| password.is_also_key) {
            let claimed = UnverifiedCredentials { access_key: login.into(), token: None };
            let caller = self.look_up_caller(Some(claimed)).await?;
            if let Some(key) = caller.find(login, None).ok().filter(|key| key.secret.matches(secret)) {
                return Ok(BasicCaller { identity: key.identity, caller, is_person: false });
            }
        }
        if let Some(known) = current {
            if let Some(password) = verified {
                self.compare_verified(password, &attempt).await?;
            }
            return Ok(person(Arc::clone(&known.caller)));
        }
        let (loaded, dependencies) = Box::pin(tracker.track(self.load_person(&attempt, verified))).await;
        let (mut user, password) = loaded?;
        user.ends = earliest(user.ends, Some(now.plus(RELOAD)));
        // Limits and logs tell callers apart by this field.
        user.caller.access_key = user.caller.user_id();
        let sent = match &password {
            Some(password) => PersonSecret::Password(password.fingerprint),
            None => PersonSecret::AppPassword(id::of_secret(secret.expose())),
        };
        let caller = Arc::new(CachedCaller {
            person: Some(sent),
            ..user.cached(Secret::new(String::new()), None, None)
        });
        self.people
            .0
            .insert(entry, Arc::new(KnownPerson { dependencies, password, caller: Arc::clone(&caller) }));
        Ok(person(caller))
    }

    /// Compares a secret with the password that an earlier request has verified, within the limit on wrong passwords.
    async fn compare_verified(
        &self,
        password: &VerifiedPassword,
        attempt: &BasicAttempt<'_>,
    ) -> Result<(), Error> {
        let compare = || password.digest == attempt.digest;
        if self.password_attempts.try_password(&password.subject, attempt.address, timer::now(), compare)? {
            return Ok(());
        }
        // Without a hash, a fast refusal would show that the person exists.
        let turn = Box::pin(self.passwords.turn_of_stranger(attempt.address)).await?;
        Box::pin(self.verify_password(&turn, attempt.secret, "", &[])).await?;
        Err(wrong(attempt.login, true))
    }

    /// Loads a person, with the password if that was the secret. `verified` is the password of an earlier request.
    async fn load_person(
        &self,
        attempt: &BasicAttempt<'_>,
        verified: Option<&VerifiedPassword>,
    ) -> Result<(LoadedCaller, Option<VerifiedPassword>), Error> {
        let BasicAttempt { login, secret, address, .. } = *attempt;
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
        let (user, password) = match known.zip(verified) {
            Some((known, verified)) if fingerprint(&known.1.hash) == verified.fingerprint => {
                self.compare_verified(verified, attempt).await?;
                known
            }
            _ => self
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
        if profile.second_factor.is_some() || profile.awaits_approval || must_change {
            return Err(wrong(login, true));
        }
        // The read makes the cached person depend on this row, so a new key of that name works at once.
        let key = self.record::<AccessKey>(&identity_keys::access_key(login)).await?;
        let password = VerifiedPassword {
            subject: login::subject(account, &name),
            fingerprint: fingerprint(&password.hash),
            digest: attempt.digest.clone(),
            is_also_key: key.is_some() || login == self.root.access_key,
        };
        Ok((user, Some(password)))
    }
}

fn person(caller: Arc<CachedCaller>) -> BasicCaller {
    BasicCaller {
        identity: caller.identity.clone(),
        caller: ClaimedCaller::of_person(caller),
        is_person: true,
    }
}
