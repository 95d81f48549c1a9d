//! Cache of access keys with their callers and policies. An entry is valid until a row changes that it was loaded from.
//!
//! Every request is authorized by the rows that were committed when it arrived. If an access key or a role is deleted, or a
//! user loses a policy, this takes effect with the commit.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;

use quick_cache::Weighter;
use quick_cache::sync::Cache;

use super::Error;
use super::IamService;
use super::RootCredentials;
use super::verified_caller::PersonSecret;
use super::verified_caller::VerifiedCaller;
use crate::auth::CredentialError;
use crate::auth::CredentialProvider;
use crate::auth::ResolvedCredentials;
use crate::auth::Secret;
use crate::auth::UnverifiedCredentials;
use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::Identity;
use crate::base::Lineage;
use crate::base::Timestamp;
use crate::policy::PrincipalPolicies;
use crate::store;
use crate::store::Dependencies;
use crate::store::records;

/// Weight of the cache until the server sets its memory: policy texts in bytes, plus [`CALLER_BYTES`] for each caller.
pub(super) const CACHE_BYTES: u64 = 4 << 20;

/// Factor between the weight of a caller and its memory. Compiled policies are larger than their texts.
const MEMORY_FACTOR: u64 = 3;

/// Weight of a caller without policies, in bytes.
pub(super) const CALLER_BYTES: u64 = 512;

/// Shortest time between two records of the use of an access key.
const USE_RECORD_INTERVAL: Duration = Duration::from_secs(15 * 60);

/// A caller, with the secret key and the policies that its access key has.
pub(super) struct CachedCaller {
    pub(super) secret: Secret,
    pub(super) identity: Identity,
    pub(super) permissions: PrincipalPolicies,
    /// Session token that requests with this access key must contain. `None` for long-term credentials.
    pub(super) token: Option<String>,
    /// End of validity.
    pub(super) expires: Option<Timestamp>,
    /// The credentials, with their sources.
    pub(super) lineage: Lineage,
    /// Time at which an access key or share link among the sources expires.
    pub(super) ends: Option<Timestamp>,
    /// Size of all policy texts.
    pub(super) policy_bytes: u64,
    /// Time of the last record of its use, in milliseconds since 1970.
    pub(super) use_recorded_at: AtomicU64,
    /// The secret of a person without an access key.
    pub(super) person: Option<PersonSecret>,
}

impl CachedCaller {
    /// Returns the root user of the main account.
    pub(super) fn root(root: &RootCredentials) -> Self {
        Self {
            secret: root.secret_key.clone(),
            identity: Identity::Authenticated(Arc::new(Caller::main_root(root.access_key.as_str()))),
            permissions: PrincipalPolicies::default(),
            token: None,
            expires: None,
            lineage: root.lineage(),
            ends: None,
            policy_bytes: 0,
            use_recorded_at: AtomicU64::new(0),
            person: None,
        }
    }

    /// Checks the session token of a request, and that the credentials have not expired.
    fn check(&self, token: Option<&str>, now: Timestamp) -> Result<(), CredentialError> {
        let is_expired = self.expires.is_some_and(|expires| expires <= now);
        let has_ended = self.ends.is_some_and(|ends| ends <= now);
        match token {
            // The access key of a session does not exist without its token, whether it is in the cache or not.
            None if self.token.is_some() || is_expired || has_ended => {
                Err(CredentialError::InvalidAccessKeyId)
            }
            Some(_) if self.token.as_deref() != token => Err(CredentialError::InvalidToken),
            Some(_) if is_expired => Err(CredentialError::ExpiredToken),
            Some(_) if has_ended => Err(CredentialError::InvalidToken),
            _ => Ok(()),
        }
    }
}

/// Callers by access key.
pub(super) struct CallerCache {
    callers: Cache<Box<str>, CallerEntry, CallerWeighter>,
}

/// A caller, and the rows that it was loaded from.
type CallerEntry = Arc<(Dependencies, Arc<CachedCaller>)>;

#[derive(Clone)]
struct CallerWeighter;

impl Weighter<Box<str>, CallerEntry> for CallerWeighter {
    fn weight(&self, _: &Box<str>, entry: &CallerEntry) -> u64 {
        CALLER_BYTES + entry.1.policy_bytes
    }
}

impl CallerCache {
    pub(super) fn new() -> Self {
        let estimated = usize::try_from(CACHE_BYTES / CALLER_BYTES).unwrap_or(usize::MAX);
        Self { callers: Cache::with_weighter(estimated, CACHE_BYTES, CallerWeighter) }
    }
}

/// The caller with the access key that a request names. The signature is not verified yet. Implements [`CredentialProvider`]
/// for this one access key.
#[derive(Clone)]
pub struct ClaimedCaller {
    access_key: String,
    caller: Result<Arc<CachedCaller>, CredentialError>,
}

impl CredentialProvider for ClaimedCaller {
    fn find(&self, access_key: &str, _: Option<&str>) -> Result<ResolvedCredentials, CredentialError> {
        if access_key != self.access_key {
            return Err(CredentialError::InvalidAccessKeyId);
        }
        let caller = self.caller.as_ref().map_err(|error| *error)?;
        Ok(ResolvedCredentials { secret: caller.secret.clone(), identity: caller.identity.clone() })
    }
}

/// Policies of anonymous callers.
static NO_POLICIES: PrincipalPolicies =
    PrincipalPolicies { identity_policies: Vec::new(), boundary: None, sessions: Vec::new() };

impl ClaimedCaller {
    /// Returns a person who has sent a password instead of an access key.
    pub(super) const fn of_person(caller: Arc<CachedCaller>) -> Self {
        Self { access_key: String::new(), caller: Ok(caller) }
    }

    /// Returns a caller that was loaded for this access key.
    pub(super) fn of_key(access_key: &str, caller: &Arc<CachedCaller>) -> Self {
        Self { access_key: access_key.to_owned(), caller: Ok(Arc::clone(caller)) }
    }

    /// Returns the credentials for a later check. `identity` is the result of the signature check: anonymous callers have none.
    #[doc(hidden)]
    pub fn verified(&self, identity: &Identity) -> Option<VerifiedCaller> {
        identity.caller().and(self.caller.as_ref().ok()).map(|caller| VerifiedCaller(Arc::clone(caller)))
    }

    /// Returns the secret key that signs the requests of the caller.
    pub fn secret(&self) -> Option<&Secret> {
        self.caller.as_ref().ok().map(|caller| &caller.secret)
    }

    /// Returns the lineage of the credentials.
    #[doc(hidden)]
    pub fn lineage(&self) -> Option<&Lineage> {
        self.caller.as_ref().ok().map(|caller| &caller.lineage)
    }

    /// Returns the policies of the caller. `identity` is the result of the signature check: anonymous callers have none.
    pub fn permissions(&self, identity: &Identity) -> &PrincipalPolicies {
        match (&self.caller, identity) {
            (Ok(caller), Identity::Authenticated(_)) => &caller.permissions,
            _ => &NO_POLICIES,
        }
    }
}

/// Reason why a caller could not be loaded.
pub(super) enum LookupError {
    /// The credentials are invalid: the request is denied.
    Credential(CredentialError),
    /// IAM data could not be read: the request fails.
    Store(Error),
}

impl From<CredentialError> for LookupError {
    fn from(error: CredentialError) -> Self {
        Self::Credential(error)
    }
}

impl From<Error> for LookupError {
    fn from(error: Error) -> Self {
        Self::Store(error)
    }
}

impl From<store::Error> for LookupError {
    fn from(error: store::Error) -> Self {
        Self::Store(error.into())
    }
}

impl IamService {
    /// Records that a request was signed with this access key, for GetAccessKeyLastUsed. Writes at most once every 15 minutes,
    /// and not for temporary credentials.
    pub fn record_key_use(&self, claimed_caller: &ClaimedCaller, service: &str, region: &str) {
        let Ok(caller) = &claimed_caller.caller else { return };
        let now = self.clock.now();
        let recorded_at = Timestamp::from_millis(caller.use_recorded_at.load(Ordering::Relaxed));
        let has_key = caller.token.is_none() && !claimed_caller.access_key.is_empty();
        if !has_key || now.since(recorded_at) < USE_RECORD_INTERVAL {
            return;
        }
        caller.use_recorded_at.store(now.as_millis(), Ordering::Relaxed);
        let (service, region) = (service.to_owned(), region.to_owned());
        let used = records::AccessKeyUse { at: now, service, region };
        self.key_uses.record(&self.store, claimed_caller.access_key.clone(), used);
    }

    /// Loads the caller with the access key that a request names. The signature must be verified with the result before the
    /// caller counts as authenticated.
    ///
    /// # Errors
    /// IAM data could not be read. Invalid credentials are no error here: the signature check reports them.
    pub async fn look_up_caller(
        &self,
        claimed: Option<UnverifiedCredentials<'_>>,
    ) -> Result<ClaimedCaller, Error> {
        let Some(claimed) = claimed else {
            let caller = Err(CredentialError::InvalidAccessKeyId);
            return Ok(ClaimedCaller { access_key: String::new(), caller });
        };
        let caller = match self.find_caller(&claimed.access_key, claimed.token.as_deref()).await {
            Ok(caller) => Ok(caller),
            Err(LookupError::Credential(error)) => Err(error),
            Err(LookupError::Store(error)) => return Err(error),
        };
        Ok(ClaimedCaller { access_key: claimed.access_key.into_owned(), caller })
    }

    /// Loads a caller again, for a request that lasts long. Returns `None` if its credentials were revoked. A session that
    /// has only expired is returned, because a transfer that has begun may end.
    pub(crate) async fn reload_caller(
        &self,
        claimed: &ClaimedCaller,
    ) -> Result<Option<(Identity, ClaimedCaller)>, Error> {
        let Ok(before) = &claimed.caller else { return Ok(Some((Identity::Anonymous, claimed.clone()))) };
        let (access_key, token) = (claimed.access_key.clone(), before.token.as_deref());
        let found = match (self.find_caller(&access_key, token).await, token) {
            (Err(LookupError::Credential(CredentialError::ExpiredToken)), Some(token)) => {
                Box::pin(self.load_session(&access_key, token, true)).await.map(Arc::new)
            }
            (found, _) => found,
        };
        match found {
            Ok(caller) if caller.secret.matches(&before.secret) => {
                Ok(Some((caller.identity.clone(), ClaimedCaller { access_key, caller: Ok(caller) })))
            }
            Ok(_) | Err(LookupError::Credential(_)) => Ok(None),
            Err(LookupError::Store(error)) => Err(error),
        }
    }

    /// Returns the lineage of the credentials with this access key, if they are in the cache.
    pub(super) fn cached_lineage(&self, access_key: &str) -> Option<Lineage> {
        match access_key == self.root.access_key {
            true => Some(self.root_caller.lineage.clone()),
            false => self.callers.callers.get(access_key).map(|entry| entry.1.lineage.clone()),
        }
    }

    /// Returns the caller with these credentials, from the cache if its rows have not changed since.
    async fn find_caller(
        &self,
        access_key: &str,
        token: Option<&str>,
    ) -> Result<Arc<CachedCaller>, LookupError> {
        if access_key == self.root.access_key {
            return match token {
                None => Ok(Arc::clone(&self.root_caller)),
                Some(_) => Err(CredentialError::InvalidToken.into()),
            };
        }
        let caller = match self.callers.callers.get(access_key) {
            Some(entry) if self.store.identities().tracker().is_valid(&entry.0) => Arc::clone(&entry.1),
            outdated => Box::pin(self.load_into_cache(access_key, token, outdated)).await?,
        };
        caller.check(token, self.clock.now())?;
        // The deletion of a bucket is no change of IAM data.
        for source in &caller.lineage.sources {
            if let CredentialSource::Bucket { name, .. } = source
                && Box::pin(self.bucket_source(name)).await?.as_ref() != Some(source)
            {
                return Err(CredentialError::InvalidToken.into());
            }
        }
        Ok(caller)
    }

    /// Loads a caller, and replaces its outdated entry.
    async fn load_into_cache(
        &self,
        access_key: &str,
        token: Option<&str>,
        outdated: Option<CallerEntry>,
    ) -> Result<Arc<CachedCaller>, LookupError> {
        self.store.metrics().load.caller_misses.inc();
        let load = async {
            match token {
                Some(token) => Box::pin(self.load_session(access_key, token, false)).await,
                None => Box::pin(self.load_access_key(access_key)).await,
            }
        };
        let (caller, dependencies) = self.store.identities().tracker().track(load).await;
        let mut caller = caller?;
        if let Some(outdated) = outdated {
            caller.use_recorded_at = outdated.1.use_recorded_at.load(Ordering::Relaxed).into();
        }
        let caller = Arc::new(caller);
        self.callers.callers.insert(access_key.into(), Arc::new((dependencies, Arc::clone(&caller))));
        Ok(caller)
    }

    /// Sets the memory for callers. People who use WebDAV have a cache of their own, which gets a quarter.
    pub(crate) fn set_caller_cache(&self, bytes: u64) {
        let weight = bytes / MEMORY_FACTOR;
        self.callers.callers.set_capacity(weight / 4 * 3);
        self.people.set_capacity(weight / 4);
    }
}
