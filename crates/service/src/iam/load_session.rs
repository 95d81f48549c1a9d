//! Loads the caller of a session from its token, and from the rows that the session derives from.

use super::Error;
use super::IamService;
use super::access_key::ALL_KEYS_MAX;
use super::aws_managed;
use super::caller_cache::CachedCaller;
use super::caller_cache::LookupError;
use super::console_session;
use super::external::is_external;
use super::lineage::earliest;
use super::load_caller::LoadedCaller;
use super::load_caller::PolicySet;
use super::share_link::UsableShares;
use super::share_link::visitor_policy;
use super::web_identity;
use crate::auth::CredentialError;
use crate::auth::SessionSource;
use crate::auth::SessionToken;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Lineage;
use crate::base::Principal;
use crate::base::Session;
use crate::base::SignIn;
use crate::base::SignInMethod;
use crate::base::Timestamp;
use crate::meta::keys::suspended::is_suspended;
use crate::policy::binding::ISSUER_ID;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::CredentialState;
use crate::store::records::Login;
use crate::store::records::ShareLinkOwner;

impl IamService {
    /// Loads the caller with temporary credentials. Its policies are those that the role or access key behind the session has
    /// now, limited by the session policies. An expired session is loaded only if `may_have_expired` is set.
    pub(super) async fn load_session(
        &self,
        access_key: &str,
        token: &str,
        may_have_expired: bool,
    ) -> Result<CachedCaller, LookupError> {
        let now = self.clock.now();
        let (mut session, lineage) =
            SessionToken::open_with_lineage(token, access_key, &self.root.master_key, now)?;
        if session.expires <= now && !may_have_expired {
            return Err(CredentialError::ExpiredToken.into());
        }
        // A session ends when its role or access key is deleted or deactivated.
        let mut loaded = match Box::pin(self.load_source(&mut session)).await {
            Err(LookupError::Credential(_)) => return Err(CredentialError::InvalidToken.into()),
            source => source?,
        };
        self.apply_lineage(&mut loaded, &session, lineage).await?;
        if let Some(session_policies) = self.load_session_policies(&session).await? {
            loaded.limit(session_policies);
        }
        let caller = &mut loaded.caller;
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
        let claims = web_identity::with_jwt_keys(session.account, session.claims.clone());
        loaded.policy_bytes +=
            claims.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum::<u64>();
        caller.session = Some(Session { issued, expires, claims, sign_in });
        if is_external(&caller.user_id()) {
            Box::pin(self.complete_external_session(&mut loaded, &session)).await?;
        }
        Ok(loaded.cached(session.secret(), Some(token), Some(expires)))
    }

    /// Loads the user, role or link whose permissions a session has.
    async fn load_source(&self, session: &mut SessionToken) -> Result<LoadedCaller, LookupError> {
        match &session.source {
            SessionSource::Role { name, id, session: session_name } => {
                self.load_role(session.account, (name, id), session_name).await
            }
            SessionSource::Holder { access_key } => self.load_issuer(access_key).await,
            SessionSource::Federated { name, access_key } => {
                let issuer = self.load_issuer(access_key).await?;
                session.claims.push((ISSUER_ID.to_owned(), issuer.caller.user_id()));
                federate(issuer, name)
            }
            SessionSource::SignIn(sign_in) => self.load_signed_in(session.account, sign_in).await,
            SessionSource::ShareLink { id, download } => self.load_visitor(id, download.as_deref()).await,
        }
    }

    /// Ends a session whose sources have changed, and gives it the limits of those that have not. A token of format 3 has
    /// no lineage: it ends if its source has changed since it was issued.
    async fn apply_lineage(
        &self,
        loaded: &mut LoadedCaller,
        session: &SessionToken,
        lineage: Option<Lineage>,
    ) -> Result<(), LookupError> {
        let Some(lineage) = lineage else {
            let has_ended = loaded.changed.is_some_and(|changed| session.issued < changed);
            return if has_ended { Err(CredentialError::InvalidToken.into()) } else { Ok(()) };
        };
        let limits = self.check_lineage(&lineage).await?.ok_or(CredentialError::InvalidToken)?;
        loaded.ends = earliest(loaded.ends, limits.expires);
        // All other sessions have the policies of their key from its owner.
        if matches!(session.source, SessionSource::Role { .. }) {
            for policy in limits.policies.iter().filter(|policy| !aws_managed::allows_everything(policy)) {
                loaded.limit(PolicySet::of(policy)?);
            }
        }
        loaded.lineage = lineage.sources.into_iter().fold(std::mem::take(&mut loaded.lineage), Lineage::with);
        loaded.lineage.signed_in = lineage.signed_in;
        Ok(())
    }

    /// Loads the owner of the access key that has issued a session.
    async fn load_issuer(&self, access_key: &str) -> Result<LoadedCaller, LookupError> {
        if access_key != self.root.access_key {
            let key = self.read_active_key(access_key).await?;
            return self.load_owner(access_key, &key).await;
        }
        let lineage = self.root_caller.lineage.clone();
        let upgraded: Option<CredentialState> = self.record(&identity_keys::root_state()).await?;
        let is_replaced = upgraded.is_some_and(|state| state.lineage != lineage);
        let changed = is_replaced.then_some(Timestamp::from_millis(u64::MAX));
        Ok(LoadedCaller { lineage, changed, ..LoadedCaller::root(Caller::main_root(access_key)) })
    }

    /// Loads a person who has signed in to the console. The sign-in ends with the access key or the password, and with the
    /// next end of all sessions.
    async fn load_signed_in(
        &self,
        account: AccountId,
        sign_in: &SignIn,
    ) -> Result<LoadedCaller, LookupError> {
        let ended = || LookupError::Credential(CredentialError::InvalidToken);
        let mut loaded = match &sign_in.method {
            SignInMethod::AccessKey(access_key) => self.load_issuer(access_key).await?,
            SignInMethod::Password { user, .. } => {
                self.load_user_by_name(account, user).await?.ok_or_else(ended)?
            }
        };
        let login = self.login_of(&loaded.caller).await?;
        let has_password = match (&sign_in.method, &loaded.caller.principal) {
            (SignInMethod::AccessKey(_), _) => true,
            (SignInMethod::Password { id, .. }, Principal::User { id: current, .. }) => {
                id == current && (login.password.is_some() || is_external(id))
            }
            _ => false,
        };
        if !has_password || login.ended_sessions != sign_in.ended_sessions {
            return Err(ended());
        }
        let password = login.password.filter(|_| matches!(sign_in.method, SignInMethod::Password { .. }));
        loaded.lineage = console_session::lineage(loaded.lineage, &loaded.caller, sign_in, password.as_ref());
        Ok(loaded)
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
        if is_suspended(&link.key) || link.expires.is_some_and(|expires| expires <= self.clock.now()) {
            return Err(ended());
        }
        let canonical_id = self.canonical_id(link.account).await?.ok_or_else(ended)?;
        let state = self.credential_state(&identity_keys::share_link_state(id)).await?;
        let mut owner = match &link.owner {
            ShareLinkOwner::Root => {
                let root = LoadedCaller::root(Caller::root(link.account, canonical_id, ""));
                federate(root, &format!("share-link-{id}"))?
            }
            ShareLinkOwner::User { name, id } => {
                let usable = UsableShares::OfLink(&link, &state.lineage);
                let user = self.load_user_with((link.account, canonical_id), name, usable).await?;
                user.filter(|user| user.caller.user_id() == *id).ok_or_else(ended)?
            }
            ShareLinkOwner::Role { name, id, session, .. } => {
                self.load_role(link.account, (name, id), session).await?
            }
        };
        if !self.can_sign_in(link.account, &link.owner).await? {
            return Err(ended());
        }
        let limits = self.check_lineage(&state.lineage).await?.ok_or_else(ended)?;
        (owner.lineage, owner.ends, owner.changed) =
            (state.lineage, earliest(link.expires, limits.expires), state.changed);
        owner.limit(PolicySet::of(&visitor_policy(&link, download))?);
        Ok(owner)
    }

    /// Returns whether the owner of a share link has a password or an active access key. A user without both is deactivated.
    async fn can_sign_in(&self, account: AccountId, owner: &ShareLinkOwner) -> Result<bool, Error> {
        let user = match owner {
            ShareLinkOwner::Role { .. } => return Ok(true),
            ShareLinkOwner::Root if account == AccountId::MAIN => return Ok(true),
            ShareLinkOwner::Root => "",
            ShareLinkOwner::User { id, .. } if is_external(id) => return Ok(true),
            ShareLinkOwner::User { name, .. } => name,
        };
        if let ShareLinkOwner::User { id, .. } = owner
            && let Some(login) = self.record::<Login>(&identity_keys::login(account, id)).await?
            && login.password.is_some()
        {
            return Ok(true);
        }
        for id in self.indexed_ids(identity_keys::keys_of(account, user), ALL_KEYS_MAX).await? {
            match self.read_active_key(&id).await {
                Ok(key) if key.expires.is_none_or(|expires| expires > self.clock.now()) => return Ok(true),
                Ok(_) | Err(LookupError::Credential(_)) => {}
                Err(LookupError::Store(error)) => return Err(error),
            }
        }
        Ok(false)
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
}

/// Turns the issuer of a session into a federated user with this name, who has the policies of the issuer.
fn federate(mut loaded: LoadedCaller, name: &str) -> Result<LoadedCaller, LookupError> {
    let LoadedCaller { caller, policies, .. } = &mut loaded;
    if caller.is_root() {
        // A root user is allowed everything without a policy. The federated user is no root user and needs one.
        policies.identity_policies = PolicySet::of(aws_managed::EVERYTHING)?.documents;
    }
    let arn = format!("arn:aws:sts::{}:federated-user/{name}", caller.account);
    let issuer = std::mem::replace(&mut caller.arn, arn);
    caller.principal = Principal::FederatedUser { name: name.to_owned(), issuer };
    Ok(loaded)
}
