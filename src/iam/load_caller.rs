//! Loads a caller and its policies from the rows of its access key, or from the token of its session.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use super::Error;
use super::IamService;
use super::aws_managed;
use super::caller_cache::CachedCaller;
use super::caller_cache::LookupError;
use super::policy::name_in_arn;
use super::share_link::visitor_policy;
use crate::auth::CredentialError;
use crate::auth::Secret;
use crate::auth::SessionSource;
use crate::auth::SessionToken;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::Principal;
use crate::base::Session;
use crate::base::SignIn;
use crate::base::SignInMethod;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::PrincipalPolicies;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::AccessKeyOwner;
use crate::store::records::Login;
use crate::store::records::ShareLinkOwner;

/// Permissions boundary that replaces a deleted one.
const DENY_ALL: &str =
    r#"{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*"}}"#;

/// Access keys of one user that are read. There cannot be more.
const KEYS_MAX: usize = 200;

/// A caller, its policies, and the size of their texts in bytes.
pub(super) struct LoadedCaller {
    pub(super) caller: Caller,
    pub(super) policies: PrincipalPolicies,
    policy_bytes: u64,
}

impl LoadedCaller {
    /// Returns a root user, who needs no policies.
    fn root(caller: Caller) -> Self {
        Self { caller, policies: PrincipalPolicies::default(), policy_bytes: 0 }
    }

    /// Limits the caller to what one of these policies allows.
    fn limit(&mut self, policies: PolicySet) {
        self.policy_bytes += policies.bytes;
        self.policies.sessions.push(policies.documents);
    }
}

/// Parsed policies, and the size of their texts in bytes.
#[derive(Default)]
struct PolicySet {
    documents: Vec<Arc<PolicyDocument>>,
    bytes: u64,
}

impl PolicySet {
    /// Returns the set of one stored policy.
    fn of(text: &str) -> Result<Self, Error> {
        let mut policies = Self::default();
        policies.add(text)?;
        Ok(policies)
    }

    /// Parses a stored policy. It was valid when it was stored. If it cannot be parsed now, this is an error, because the policy
    /// could contain a Deny that must not be ignored.
    fn add(&mut self, text: &str) -> Result<(), Error> {
        let document = PolicyDocument::parse(text, PolicyType::Identity).map_err(|error| {
            tracing::error!(%error, "a stored policy cannot be read");
            Error::new(ErrorCode::InternalError)
        })?;
        self.documents.push(Arc::new(document));
        self.bytes += text.len() as u64;
        Ok(())
    }
}

impl IamService {
    /// Loads the caller with long-term credentials.
    pub(super) async fn load_access_key(&self, access_key: &str) -> Result<CachedCaller, LookupError> {
        let key = self.read_active_key(access_key).await?;
        let LoadedCaller { caller, policies, policy_bytes } = self.load_owner(access_key, &key).await?;
        Ok(CachedCaller {
            secret: self.decrypt_secret(access_key, &key.secret)?,
            identity: Identity::Authenticated(Arc::new(caller)),
            permissions: policies,
            token: None,
            expires: key.expires,
            policy_bytes,
            use_recorded_at: AtomicU64::new(0),
        })
    }

    /// Loads the caller with temporary credentials. Its policies are those that the role or access key behind the session has
    /// now, limited by the session policies.
    pub(super) async fn load_session(
        &self,
        access_key: &str,
        token: &str,
    ) -> Result<CachedCaller, LookupError> {
        let session = SessionToken::open(token, access_key, &self.root.master_key, self.clock.now())?;
        let source = match &session.source {
            SessionSource::Role { name, id, session: session_name } => {
                self.load_role(session.account, (name, id), session_name).await
            }
            SessionSource::Holder { access_key } => self.load_issuer(access_key).await,
            SessionSource::Federated { name, access_key } => {
                self.load_issuer(access_key).await.and_then(|issuer| federate(issuer, name))
            }
            SessionSource::SignIn(sign_in) => self.load_signed_in(session.account, sign_in).await,
            SessionSource::ShareLink { id, download } => self.load_visitor(id, download.as_deref()).await,
        };
        // A session ends when its role or access key is deleted or deactivated.
        let mut loaded = match source {
            Err(LookupError::Credential(_)) => return Err(CredentialError::InvalidToken.into()),
            source => source?,
        };
        if let Some(session_policies) = self.load_session_policies(&session).await? {
            loaded.limit(session_policies);
        }
        let LoadedCaller { mut caller, policies, policy_bytes } = loaded;
        access_key.clone_into(&mut caller.access_key);
        caller.tags.retain(|(key, _)| !session.tags.iter().any(|(session_key, _)| session_key == key));
        caller.tags.extend(session.tags.iter().cloned());
        let sign_in = match &session.source {
            SessionSource::SignIn(sign_in) => Some(sign_in.clone()),
            _ => None,
        };
        let expires = session.expires;
        // Renewed sessions keep the time of their sign-in, so that a policy that denies older sessions ends them too.
        let issued = sign_in.as_ref().map_or(session.issued, |sign_in| sign_in.at);
        caller.session = Some(Session { issued, expires, claims: session.claims.clone(), sign_in });
        Ok(CachedCaller {
            secret: session.secret(),
            identity: Identity::Authenticated(Arc::new(caller)),
            permissions: policies,
            token: Some(token.to_owned()),
            expires: Some(expires),
            policy_bytes: policy_bytes + token.len() as u64,
            use_recorded_at: AtomicU64::new(0),
        })
    }

    async fn read_active_key(&self, access_key: &str) -> Result<records::AccessKey, LookupError> {
        let row = self.record::<records::AccessKey>(&identity_keys::access_key(access_key)).await?;
        let key = row.filter(|key| key.is_active);
        key.ok_or(LookupError::Credential(CredentialError::InvalidAccessKeyId))
    }

    /// Loads the account or user that owns an access key. The policies of the key limit it.
    async fn load_owner(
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
        Ok(owner)
    }

    /// Loads a user. `canonical_id` is that of its account. A disabled user counts as missing.
    async fn load_user(
        &self,
        account: AccountId,
        canonical_id: Arc<str>,
        name: &str,
    ) -> Result<Option<LoadedCaller>, Error> {
        let row = self.record::<records::User>(&identity_keys::user(account, name)).await?;
        let Some(user) = row.filter(|user| !user.is_disabled) else { return Ok(None) };
        let mut policies = PolicySet::default();
        self.add_policies(account, &user.policies, &mut policies).await?;
        for name in &user.groups {
            let group = self.record::<records::Group>(&identity_keys::group(account, name)).await?;
            if let Some(group) = group.filter(|group| !group.is_disabled) {
                self.add_policies(account, &group.policies, &mut policies).await?;
            }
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
        Ok(Some(self.with_boundary(caller, policies, user.boundary.as_deref()).await?))
    }

    /// Loads a person who has signed in to the console. The sign-in ends with the access key or the password, and with the
    /// next end of all sessions.
    async fn load_signed_in(
        &self,
        account: AccountId,
        sign_in: &SignIn,
    ) -> Result<LoadedCaller, LookupError> {
        let ended = || LookupError::Credential(CredentialError::InvalidToken);
        let loaded = match &sign_in.method {
            SignInMethod::AccessKey(access_key) => self.load_issuer(access_key).await?,
            SignInMethod::Password { user, .. } => {
                self.load_user_by_name(account, user).await?.ok_or_else(ended)?
            }
        };
        let login = self.login_of(&loaded.caller).await?;
        let has_password = match (&sign_in.method, &loaded.caller.principal) {
            (SignInMethod::AccessKey(_), _) => true,
            (SignInMethod::Password { id, .. }, Principal::User { id: current, .. }) => {
                id == current && login.password.is_some()
            }
            _ => false,
        };
        match has_password && login.ended_sessions == sign_in.ended_sessions {
            true => Ok(loaded),
            false => Err(ended()),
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

    /// Loads the owner of the access key that has issued a session.
    async fn load_issuer(&self, access_key: &str) -> Result<LoadedCaller, LookupError> {
        if access_key == self.root.access_key {
            return Ok(LoadedCaller::root(Caller::main_root(access_key)));
        }
        let key = self.read_active_key(access_key).await?;
        self.load_owner(access_key, &key).await
    }

    /// Loads a visitor of a share link: the owner of the link, limited to what the link gives. `download` is the key or folder of a
    /// download that was counted.
    pub(super) async fn load_visitor(
        &self,
        id: &str,
        download: Option<&str>,
    ) -> Result<LoadedCaller, LookupError> {
        let ended = || LookupError::Credential(CredentialError::InvalidToken);
        let link: records::ShareLink =
            self.record(&identity_keys::share_link(id)).await?.ok_or_else(ended)?;
        if link.expires.is_some_and(|expires| expires <= self.clock.now()) {
            return Err(ended());
        }
        let canonical_id = self.canonical_id(link.account).await?.ok_or_else(ended)?;
        let mut owner = match &link.owner {
            ShareLinkOwner::Root => {
                let root = LoadedCaller::root(Caller::root(link.account, canonical_id, ""));
                federate(root, &format!("share-link-{id}"))?
            }
            ShareLinkOwner::User { name, id } => {
                let user = self.load_user(link.account, canonical_id, name).await?;
                user.filter(|user| user.caller.user_id() == *id).ok_or_else(ended)?
            }
            ShareLinkOwner::Role { name, id, session, .. } => {
                self.load_role(link.account, (name, id), session).await?
            }
        };
        if !self.can_sign_in(link.account, &link.owner).await? {
            return Err(ended());
        }
        owner.limit(PolicySet::of(&visitor_policy(&link, download))?);
        Ok(owner)
    }

    /// Returns whether the owner of a share link has a password or an active access key. A user without both is deactivated.
    async fn can_sign_in(&self, account: AccountId, owner: &ShareLinkOwner) -> Result<bool, Error> {
        let user = match owner {
            ShareLinkOwner::Role { .. } => return Ok(true),
            ShareLinkOwner::Root if account == AccountId::MAIN => return Ok(true),
            ShareLinkOwner::Root => "",
            ShareLinkOwner::User { name, .. } => name,
        };
        if let ShareLinkOwner::User { id, .. } = owner
            && let Some(login) = self.record::<Login>(&identity_keys::login(account, id)).await?
            && login.password.is_some()
        {
            return Ok(true);
        }
        for id in self.indexed_ids(identity_keys::keys_of(account, user), KEYS_MAX).await? {
            match self.read_active_key(&id).await {
                Ok(key) if key.expires.is_none_or(|expires| expires > self.clock.now()) => return Ok(true),
                Ok(_) | Err(LookupError::Credential(_)) => {}
                Err(LookupError::Store(error)) => return Err(error),
            }
        }
        Ok(false)
    }

    /// Loads a role for one of its sessions. A role that was deleted and created again has another id.
    async fn load_role(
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

    /// Loads the session policies. `None` if the session has none and is not limited. A federated user without session policies
    /// is allowed nothing.
    async fn load_session_policies(&self, session: &SessionToken) -> Result<Option<PolicySet>, Error> {
        let has_policies = !session.policies.is_empty() || !session.policy_arns.is_empty();
        if !has_policies && !matches!(session.source, SessionSource::Federated { .. }) {
            return Ok(None);
        }
        let mut policies = PolicySet::default();
        for text in &session.policies {
            policies.add(text)?;
        }
        for arn in &session.policy_arns {
            if let Some(text) = self.managed_policy(session.account, arn).await? {
                policies.add(&text)?;
            }
        }
        Ok(Some(policies))
    }

    /// Adds the inline and managed policies of a user, group or role.
    async fn add_policies(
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
        Ok(LoadedCaller { caller, policies, policy_bytes: identity.bytes })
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
        let row = self.record::<records::ManagedPolicy>(&key).await?;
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

/// Turns the issuer of a session into a federated user with this name, who has the policies of the issuer.
fn federate(issuer: LoadedCaller, name: &str) -> Result<LoadedCaller, LookupError> {
    let LoadedCaller { mut caller, mut policies, policy_bytes } = issuer;
    if caller.is_root() {
        // A root user is allowed everything without a policy. The federated user is no root user and needs one.
        policies.identity_policies = PolicySet::of(aws_managed::EVERYTHING)?.documents;
    }
    let arn = format!("arn:aws:sts::{}:federated-user/{name}", caller.account);
    let issuer = std::mem::replace(&mut caller.arn, arn);
    caller.principal = Principal::FederatedUser { name: name.to_owned(), issuer };
    Ok(LoadedCaller { caller, policies, policy_bytes })
}
