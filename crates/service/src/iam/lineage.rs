//! Ends credentials together with those that they derive from.
//!
//! Every session, share link and invitation, and every access key that a session creates for its own user, has a
//! [`Lineage`]. [`IamService::check_lineage`] compares it with the rows whenever a caller is loaded, so a revocation
//! needs no list of the credentials that it ends.

use sha2::Digest as _;
use sha2::Sha256;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::RootCredentials;
use super::aws_managed;
use super::context::IamContext;
use super::entity::Entity;
use super::transaction::IamTransaction;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::EntityKind;
use crate::base::Lineage;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::AccessKeyOwner;
use crate::store::records::CredentialState;
use crate::store::records::Login;

/// Limits that a credential inherits from the access keys in its lineage.
#[derive(Default)]
pub(super) struct InheritedLimits {
    /// Policies of the keys.
    pub policies: Vec<String>,
    /// Earliest end of the keys.
    pub expires: Option<Timestamp>,
}

/// Returns the earlier of two ends. `None` is no end.
pub(super) fn earliest(one: Option<Timestamp>, other: Option<Timestamp>) -> Option<Timestamp> {
    one.into_iter().chain(other).min()
}

/// Returns the fingerprint of a secret as a row contains it: sealed or hashed, with random bytes.
pub(super) fn fingerprint(stored: &[u8]) -> u64 {
    Sha256::digest(stored).first_chunk().copied().map_or(0, u64::from_be_bytes)
}

impl RootCredentials {
    /// Returns the lineage of requests with the root credentials.
    pub(super) fn lineage(&self) -> Lineage {
        let fingerprint = self.master_key.fingerprint(self.secret_key.expose());
        let id = self.access_key.clone();
        Lineage::default().with(CredentialSource::AccessKey { id, fingerprint, generation: None })
    }
}

/// Returns the source for an entity.
pub(super) fn entity_source(account: AccountId, kind: EntityKind, name: &str, id: &str) -> CredentialSource {
    CredentialSource::Entity { account, kind, name: name.to_owned(), id: id.to_owned() }
}

/// Returns the text that tells an identity provider from an earlier one with its URL.
pub(super) fn provider_id(provider: &records::OidcProvider) -> String {
    provider.created.as_millis().to_string()
}

/// Adds the caller's role or user to a lineage, for credentials that act as another principal. An access key already
/// ends with its user.
pub(super) fn with_principal(lineage: Lineage, caller: &Caller) -> Lineage {
    match &caller.principal {
        Principal::AssumedRole { name, id, .. } => {
            lineage.with(entity_source(caller.account, EntityKind::Role, name, id))
        }
        Principal::User { name, id, .. } if lineage.access_keys().next().is_none() => {
            lineage.with(entity_source(caller.account, EntityKind::User, name, id))
        }
        Principal::User { .. } | Principal::Root | Principal::FederatedUser { .. } => lineage,
    }
}

impl IamService {
    /// Returns the lineage of the credentials of a request.
    pub(super) fn lineage_of(&self, context: &RequestContext<'_>) -> Lineage {
        let cached = || self.cached_lineage(&context.identity.caller()?.access_key);
        context.request.lineage().cloned().or_else(cached).unwrap_or_default()
    }

    /// Reads the state of an access key, share link or invitation.
    pub(super) async fn credential_state(&self, key: &RowKey) -> Result<CredentialState, Error> {
        Ok(self.record(key).await?.unwrap_or_default())
    }

    /// Checks all sources of a credential. Returns `None` if one of them was changed, disabled or deleted.
    pub(super) async fn check_lineage(&self, lineage: &Lineage) -> Result<Option<InheritedLimits>, Error> {
        let mut limits = InheritedLimits::default();
        for source in &lineage.sources {
            if !Box::pin(self.is_unchanged(source, &mut limits)).await? {
                return Ok(None);
            }
            if let CredentialSource::SignIn { account, user, .. } = source
                && Box::pin(self.is_session_ended((*account, user), lineage.signed_in)).await?
            {
                return Ok(None);
            }
        }
        Ok(Some(limits))
    }

    /// Returns a stored lineage with the present generations of its access keys, so that sessions end for good with each.
    pub(super) async fn with_generations(&self, mut lineage: Lineage) -> Result<Lineage, Error> {
        for source in &mut lineage.sources {
            if let CredentialSource::AccessKey { id, generation, .. } = source
                && *id != self.root.access_key
            {
                *generation =
                    Some(self.credential_state(&identity_keys::access_key_state(id)).await?.generation);
            }
        }
        Ok(lineage)
    }

    /// Returns whether the credential with the state in this row has ended with one of its sources.
    pub(super) async fn has_ended(&self, state: &RowKey) -> Result<bool, Error> {
        Ok(self.check_lineage(&self.credential_state(state).await?.lineage).await?.is_none())
    }

    async fn is_unchanged(
        &self,
        source: &CredentialSource,
        limits: &mut InheritedLimits,
    ) -> Result<bool, Error> {
        let login =
            async |account, user: &str| self.record::<Login>(&identity_keys::login(account, user)).await;
        Ok(match source {
            CredentialSource::AccessKey { id, .. } if *id == self.root.access_key => {
                self.root_caller.lineage.sources.contains(source)
            }
            CredentialSource::AccessKey { id, fingerprint, generation } => {
                let Some(key) = self.unchanged_key(id, *fingerprint, *generation).await? else {
                    return Ok(false);
                };
                limits.policies.extend(key.policies);
                limits.expires = earliest(limits.expires, key.expires);
                true
            }
            CredentialSource::Password { account, user, fingerprint: expected } => {
                let password = login(*account, user).await?.and_then(|login| login.password);
                password.is_some_and(|password| fingerprint(&password.hash) == *expected)
            }
            CredentialSource::SignIn { account, user, ended_sessions } => {
                login(*account, user).await?.unwrap_or_default().ended_sessions == *ended_sessions
            }
            CredentialSource::ExternalSignIn { user, ended_sessions } => {
                self.credential_state(&identity_keys::user_state(user)).await?.generation <= *ended_sessions
            }
            CredentialSource::Entity { account, kind, name, id } => {
                self.entity_id(*account, *kind, name).await?.as_ref() == Some(id)
            }
            CredentialSource::LinkPassword { link, fingerprint: expected } => {
                let link = self.record::<records::ShareLink>(&identity_keys::share_link(link)).await?;
                link.is_some_and(|link| {
                    link.password.is_none_or(|hash| fingerprint(hash.as_bytes()) == *expected)
                })
            }
            CredentialSource::Bucket { name, .. } => self.bucket_source(name).await?.as_ref() == Some(source),
            CredentialSource::Shares { ids, .. } => self.has_any_share(ids).await?,
        })
    }

    /// Returns an access key if it can be used, and still has this secret and generation.
    async fn unchanged_key(
        &self,
        id: &str,
        expected: u64,
        generation: Option<u32>,
    ) -> Result<Option<records::AccessKey>, Error> {
        let Some(key) = self.record::<records::AccessKey>(&identity_keys::access_key(id)).await? else {
            return Ok(None);
        };
        let has_owner = match &key.holder {
            AccessKeyOwner::Root => self.canonical_id(key.account).await?.is_some(),
            AccessKeyOwner::User(name) => {
                self.entity_id(key.account, EntityKind::User, name).await?.is_some()
            }
        };
        let current = self.credential_state(&identity_keys::access_key_state(id)).await?.generation;
        let is_unchanged = has_owner
            && key.is_active
            && key.expires.is_none_or(|expires| expires > self.clock.now())
            && fingerprint(&key.secret) == expected
            && generation.is_none_or(|generation| generation == current);
        Ok(is_unchanged.then_some(key))
    }

    /// Returns the unique id of an entity. A disabled user has none.
    pub(super) async fn entity_id(
        &self,
        account: AccountId,
        kind: EntityKind,
        name: &str,
    ) -> Result<Option<String>, Error> {
        Ok(match kind {
            EntityKind::User => match self.entity::<records::User>(account, name).await? {
                Some(user) if !user.is_disabled && !self.is_gone(&user.id).await? => Some(user.id),
                _ => None,
            },
            EntityKind::Group => self.entity::<records::Group>(account, name).await?.map(|group| group.id),
            EntityKind::Role => self.entity::<records::Role>(account, name).await?.map(|role| role.id),
            EntityKind::Policy => {
                self.entity::<records::ManagedPolicy>(account, name).await?.map(|policy| policy.id)
            }
            EntityKind::Provider => self.entity(account, name).await?.as_ref().map(provider_id),
        })
    }

    /// Reads an entity by its name.
    pub(super) async fn entity<E: Entity>(&self, account: AccountId, name: &str) -> Result<Option<E>, Error> {
        self.record(&E::KEY(account, name)).await
    }

    /// Returns the source for the bucket that has this name now.
    pub(super) async fn bucket_source(&self, name: &str) -> Result<Option<CredentialSource>, Error> {
        let Ok(bucket) = BucketName::new(name) else { return Ok(None) };
        let found = self.store.buckets().get(&bucket).await?;
        Ok(found.map(|bucket| CredentialSource::Bucket { name: name.to_owned(), id: bucket.record.id }))
    }
}

impl IamContext<'_> {
    /// Returns the lineage of the credentials of the call.
    pub(super) fn lineage(&self) -> Lineage {
        self.service.lineage_of(self.context)
    }

    /// Returns the limits of the access keys that the call is signed with, or that its session derives from.
    pub(super) async fn inherited_limits(&self) -> Result<InheritedLimits, Error> {
        let mut limits = InheritedLimits::default();
        for id in self.lineage().access_keys() {
            if let Some(key) =
                self.service.record::<records::AccessKey>(&identity_keys::access_key(id)).await?
            {
                limits.expires = earliest(limits.expires, key.expires);
                for policy in key.policies {
                    if !limits.policies.contains(&policy) {
                        limits.policies.push(policy);
                    }
                }
            }
        }
        Ok(limits)
    }

    /// Refuses a caller whose access key has a policy, for calls that create a way to sign in without that policy.
    pub(super) async fn require_unlimited_key(&self) -> Result<(), Error> {
        if self.inherited_limits().await?.policies.iter().all(|policy| aws_managed::allows_everything(policy))
        {
            return Ok(());
        }
        self.context.entry(self.action, "*").refused(ErrorCode::AccessDenied.as_str(), None);
        let message =
            format!("An access key that has a policy of its own cannot be used for {}.", self.action);
        Err(Error::with(ErrorCode::AccessDenied, message))
    }
}

impl IamTransaction<'_> {
    /// Changes the state of an access key, share link or invitation. The transaction must also write the row of this
    /// credential or of its user, because that makes the caches load it again.
    pub(super) async fn edit_state(
        &mut self,
        key: RowKey,
        edit: impl FnOnce(&mut CredentialState),
    ) -> Result<(), Error> {
        let written =
            self.states.iter().rev().find(|(written, _)| *written == key).map(|(_, state)| state.clone());
        let before = match written {
            Some(state) => state,
            None => self.read(key.clone()).await?.unwrap_or_default(),
        };
        let mut state = before.clone();
        edit(&mut state);
        if state != before {
            self.put_row(key.clone(), &state);
            self.states.push((key, state));
        }
        Ok(())
    }

    /// Ends all sessions of an access key for good.
    pub(super) async fn end_sessions_of_key(&mut self, id: &str) -> Result<(), Error> {
        let now = self.call.service.clock.now();
        let end = |state: &mut CredentialState| {
            (state.generation, state.changed) = (state.generation + 1, Some(now))
        };
        self.edit_state(identity_keys::access_key_state(id), end).await
    }
}
