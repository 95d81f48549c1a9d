//! Loads a caller and its policies from the rows of its access key, user or role.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use super::Error;
use super::IamService;
use super::aws_managed;
use super::caller_cache::CachedCaller;
use super::caller_cache::LookupError;
use super::entity::Entity as _;
use super::external::is_external;
use super::home_policy;
use super::lineage::earliest;
use super::lineage::fingerprint;
use super::policy::name_in_arn;
use super::share_link::UsableShares;
use crate::auth::CredentialError;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::Identity;
use crate::base::Lineage;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::PrincipalPolicies;
use crate::policy::minio;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::AccessKeyOwner;

/// Permissions boundary that replaces a deleted one.
const DENY_ALL: &str =
    r#"{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*"}}"#;

/// A caller, its policies, and the size of their texts in bytes.
pub(super) struct LoadedCaller {
    pub(super) caller: Caller,
    pub(super) policies: PrincipalPolicies,
    pub(super) policy_bytes: u64,
    /// The credentials that the caller was loaded from, with their sources.
    pub(super) lineage: Lineage,
    /// Time at which the first of these credentials expires.
    pub(super) ends: Option<Timestamp>,
    /// Time at which the sessions of these credentials were last ended.
    pub(super) changed: Option<Timestamp>,
    /// Number of policies at the end of the identity policies that come from a directory or provider.
    pub(super) external_policies: usize,
}

impl LoadedCaller {
    /// Returns a root user, who needs no policies.
    pub(super) fn root(caller: Caller) -> Self {
        Self::new(caller, PrincipalPolicies::default(), 0)
    }

    fn new(caller: Caller, policies: PrincipalPolicies, policy_bytes: u64) -> Self {
        Self {
            caller,
            policies,
            policy_bytes,
            lineage: Lineage::default(),
            ends: None,
            changed: None,
            external_policies: 0,
        }
    }

    /// Returns the caller for the cache.
    pub(super) fn cached(
        mut self,
        secret: Secret,
        token: Option<&str>,
        expires: Option<Timestamp>,
    ) -> CachedCaller {
        self.lineage.sources.shrink_to_fit();
        CachedCaller {
            secret,
            identity: Identity::Authenticated(Arc::new(self.caller)),
            permissions: self.policies,
            token: token.map(str::to_owned),
            expires,
            lineage: self.lineage,
            ends: self.ends,
            policy_bytes: self.policy_bytes + token.map_or(0, str::len) as u64,
            use_recorded_at: AtomicU64::new(0),
            person: None,
        }
    }

    /// Limits the caller to what one of these policies allows.
    pub(super) fn limit(&mut self, policies: PolicySet) {
        self.policy_bytes += policies.bytes;
        self.policies.sessions.push(policies.documents);
    }
}

/// The owner of a share, with its own policies.
pub(super) type Lender = Arc<(Identity, PrincipalPolicies)>;

/// Parsed policies, and the size of their texts in bytes.
#[derive(Default)]
pub(super) struct PolicySet {
    pub(super) documents: Vec<Arc<PolicyDocument>>,
    pub(super) bytes: u64,
}

impl PolicySet {
    /// Returns the set of one stored policy.
    pub(super) fn of(text: &str) -> Result<Self, Error> {
        let mut policies = Self::default();
        policies.add(text)?;
        Ok(policies)
    }

    /// Parses a stored policy. It was valid when it was stored. If it cannot be parsed now, this is an error, because the policy
    /// could contain a Deny that must not be ignored.
    pub(super) fn add(&mut self, text: &str) -> Result<(), Error> {
        if let Some(document) = home_policy::compiled(text) {
            self.documents.push(Arc::new(document));
            self.bytes += home_policy::WEIGHT_BYTES;
            return Ok(());
        }
        self.add_lent(text, None)
    }

    /// Like [`Self::add`], for a policy that allows only what its lender may do.
    pub(super) fn add_lent(&mut self, text: &str, lender: Option<Lender>) -> Result<(), Error> {
        let document = PolicyDocument::parse(text, PolicyType::Identity).map_err(|error| {
            tracing::error!(%error, "a stored policy cannot be read");
            Error::new(ErrorCode::InternalError)
        })?;
        self.documents.push(Arc::new(document.lent_by(lender)));
        self.bytes += text.len() as u64;
        Ok(())
    }
}

impl IamService {
    /// Loads the caller with long-term credentials.
    pub(super) async fn load_access_key(&self, access_key: &str) -> Result<CachedCaller, LookupError> {
        let key = self.read_active_key(access_key).await?;
        let owner = self.load_owner(access_key, &key).await?;
        Ok(owner.cached(self.decrypt_secret(access_key, &key.secret)?, None, key.expires))
    }

    pub(super) async fn read_active_key(&self, access_key: &str) -> Result<records::AccessKey, LookupError> {
        let row = self.record::<records::AccessKey>(&identity_keys::access_key(access_key)).await?;
        let key = row.filter(|key| key.is_active);
        key.ok_or(LookupError::Credential(CredentialError::InvalidAccessKeyId))
    }

    /// Loads the account or user that owns an access key. The policies of the key limit it.
    pub(super) async fn load_owner(
        &self,
        access_key: &str,
        key: &records::AccessKey,
    ) -> Result<LoadedCaller, LookupError> {
        let deleted = LookupError::Credential(CredentialError::InvalidAccessKeyId);
        let Some(canonical_id) = self.canonical_id(key.account).await? else { return Err(deleted) };
        let mut owner = match &key.holder {
            AccessKeyOwner::Root => LoadedCaller::root(Caller::root(key.account, canonical_id, access_key)),
            AccessKeyOwner::User(name) => {
                let mut user = self.load_user(key.account, canonical_id, name).await?.ok_or(deleted)?;
                access_key.clone_into(&mut user.caller.access_key);
                user
            }
        };
        for policy in &key.policies {
            owner.limit(PolicySet::of(policy)?);
        }
        if owner.caller.is_operator() && owner.policies.has_minio() {
            owner.caller.tags.push((minio::ROOT_NAME.to_owned(), self.root.access_key.clone()));
        }
        let state = self.credential_state(&identity_keys::access_key_state(access_key)).await?;
        let limits = self.check_lineage(&state.lineage).await?.ok_or(CredentialError::InvalidAccessKeyId)?;
        let (id, fingerprint) = (access_key.to_owned(), fingerprint(&key.secret));
        owner.lineage = self.with_generations(state.lineage).await?.with(CredentialSource::AccessKey {
            id,
            fingerprint,
            generation: Some(state.generation),
        });
        owner.ends = earliest(key.expires, limits.expires);
        owner.changed = state.changed.max(Some(key.created));
        Ok(owner)
    }

    /// Loads a user. `canonical_id` is that of its account. A disabled user counts as missing.
    pub(super) async fn load_user(
        &self,
        account: AccountId,
        canonical_id: Arc<str>,
        name: &str,
    ) -> Result<Option<LoadedCaller>, Error> {
        self.load_user_with((account, canonical_id), name, UsableShares::All).await
    }

    /// The same with only some of its shares.
    pub(super) async fn load_user_with(
        &self,
        (account, canonical_id): (AccountId, Arc<str>),
        name: &str,
        usable: UsableShares<'_>,
    ) -> Result<Option<LoadedCaller>, Error> {
        let row = self.record::<records::User>(&identity_keys::user(account, name)).await?;
        let Some(user) = row.filter(|user| !user.is_disabled) else { return Ok(None) };
        let (groups, mut shares) = (self.memberships(account, &user).await?, PolicySet::default());
        self.add_shares(account, &user.id, usable, &mut shares).await?;
        for group in groups.iter().filter(|group| !group.is_disabled) {
            self.add_shares(account, &group.id, usable, &mut shares).await?;
        }
        self.complete_user((account, canonical_id), user, &groups, shares).await
    }

    /// Loads the policies of a user and of its groups, and adds those of these shares.
    pub(super) async fn complete_user(
        &self,
        (account, canonical_id): (AccountId, Arc<str>),
        user: records::User,
        groups: &[records::Group],
        shares: PolicySet,
    ) -> Result<Option<LoadedCaller>, Error> {
        let mut policies = PolicySet::default();
        self.add_policies(account, &user.policies, &mut policies).await?;
        let mut is_in_disabled_group = false;
        for group in groups {
            self.add_policies(account, &self.policies_in_force(account, group).await?, &mut policies).await?;
            is_in_disabled_group |=
                group.is_disabled && user.groups.iter().any(|name| name.eq_ignore_ascii_case(&group.name));
        }
        policies.documents.extend(shares.documents);
        policies.bytes += shares.bytes;
        // On MinIO, the member of a disabled group also loses its other policies.
        if is_in_disabled_group && policies.documents.iter().any(|document| document.is_minio()) {
            policies = PolicySet::default();
        }
        let caller = Caller {
            account,
            canonical_id,
            arn: format!("arn:aws:iam::{account}:user{}{}", user.path, user.name),
            principal: Principal::User { name: user.name, path: user.path, id: user.id },
            access_key: String::new(),
            tags: user.tags,
            session: None,
        };
        let loaded = self.with_boundary(caller, policies, user.boundary.as_deref()).await?;
        match &loaded.caller.principal {
            Principal::User { id, .. } if is_external(id) => {
                Box::pin(self.with_external_rights(loaded)).await
            }
            _ => Ok(Some(loaded)),
        }
    }

    /// Loads a user of any account by its name.
    pub(super) async fn load_user_by_name(
        &self,
        account: AccountId,
        name: &str,
    ) -> Result<Option<LoadedCaller>, Error> {
        let Some(canonical_id) = self.canonical_id(account).await? else { return Ok(None) };
        self.load_user(account, canonical_id, name).await
    }

    /// Loads a role for one of its sessions. A role that was deleted and created again has another id.
    pub(super) async fn load_role(
        &self,
        account: AccountId,
        (name, id): (&str, &str),
        session_name: &str,
    ) -> Result<LoadedCaller, LookupError> {
        let deleted = LookupError::Credential(CredentialError::InvalidToken);
        let row = self.record::<records::Role>(&identity_keys::role(account, name)).await?;
        let Some(role) = row.filter(|role| role.id == id) else { return Err(deleted) };
        let Some(canonical_id) = self.canonical_id(account).await? else { return Err(deleted) };
        let mut policies = PolicySet::default();
        self.add_policies(account, &role.policies, &mut policies).await?;
        let caller = Caller {
            account,
            canonical_id,
            arn: format!("arn:aws:sts::{account}:assumed-role/{}/{session_name}", role.name),
            principal: Principal::AssumedRole {
                name: role.name,
                path: role.path,
                id: role.id,
                session: session_name.to_owned(),
            },
            access_key: String::new(),
            tags: role.tags,
            session: None,
        };
        Ok(self.with_boundary(caller, policies, role.boundary.as_deref()).await?)
    }

    /// Adds the inline and managed policies of a user, group or role.
    pub(super) async fn add_policies(
        &self,
        account: AccountId,
        entity: &records::EntityPolicies,
        policies: &mut PolicySet,
    ) -> Result<(), Error> {
        for text in entity.inline.values() {
            policies.add(text)?;
        }
        for arn in &entity.attached {
            if let Some(text) = self.managed_policy(account, arn).await? {
                policies.add(&text)?;
            }
        }
        Ok(())
    }

    /// Completes a user or role with the permissions boundary that has this ARN. If that policy was deleted,
    /// nothing is allowed.
    async fn with_boundary(
        &self,
        caller: Caller,
        identity: PolicySet,
        arn: Option<&str>,
    ) -> Result<LoadedCaller, Error> {
        let mut policies = PrincipalPolicies { identity_policies: identity.documents, ..Default::default() };
        if let Some(arn) = arn {
            let text = self.managed_policy(caller.account, arn).await?;
            policies.boundary = PolicySet::of(text.as_deref().unwrap_or(DENY_ALL))?.documents.pop();
        }
        Ok(LoadedCaller::new(caller, policies, identity.bytes))
    }

    /// Returns the document of a managed policy: an AWS managed policy, or a policy of the account.
    pub(super) async fn managed_policy(
        &self,
        account: AccountId,
        arn: &str,
    ) -> Result<Option<String>, Error> {
        if let Some(text) = aws_managed::document(arn) {
            return Ok(Some(text.to_owned()));
        }
        let Ok(name) = name_in_arn(account, arn) else { return Ok(None) };
        let key = identity_keys::policy(account, &name);
        let row = self.record::<records::ManagedPolicy>(&key).await?.filter(|row| row.arn(account) == arn);
        Ok(row.and_then(|row| row.document().map(str::to_owned)))
    }

    /// Decrypts the secret key of an access key.
    pub(super) fn decrypt_secret(&self, access_key: &str, sealed: &[u8]) -> Result<Secret, Error> {
        let opened = self.root.master_key.open(sealed, access_key).map_err(|error| error.to_string());
        let text = opened
            .and_then(|secret| String::from_utf8(secret.to_vec()).map_err(|_| "it is no UTF-8".to_owned()));
        text.map(Secret::new).map_err(|reason| {
            tracing::error!(access_key, reason, "the secret of an access key cannot be decrypted");
            Error::new(ErrorCode::InternalError)
        })
    }
}
