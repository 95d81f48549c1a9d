//! Policies and condition keys that a user gets from its directory or provider.

use super::user::PersonId;
use super::user::SourceKind;
use crate::auth::SessionSource;
use crate::auth::SessionToken;
use crate::base::AccountId;
use crate::base::Caller;
use crate::config::OpenIdPolicies;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::entity::Entity as _;
use crate::iam::load_caller::LoadedCaller;
use crate::iam::load_caller::PolicySet;
use crate::iam::minio_name;
use crate::policy::minio;
use crate::store::records::EntityPolicies;
use crate::store::records::ExternalUser;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::Tags;

/// Claim of sessions that end at their time, and cannot be renewed.
pub(super) const FIXED_KEY: &str = "holdall:FixedLength";

/// Claim with the name of a policy that the token of the provider has given to this session.
pub(super) const POLICY_KEY: &str = "holdall:TokenPolicy";

/// Returns whether the console may renew a session with these claims.
pub(crate) fn is_renewable(claims: &Tags) -> bool {
    claims.iter().all(|(key, _)| key != FIXED_KEY)
}

/// Returns the values of a claim.
pub(super) fn values<'a>(claims: &'a Tags, key: &'a str) -> impl Iterator<Item = &'a str> {
    claims.iter().filter(move |(other, _)| other == key).map(|(_, value)| value.as_str())
}

/// Returns the policy that lets a person create, list and delete their own access keys, as on MinIO. A Deny overrules it.
fn own_keys(caller: &Caller) -> String {
    let actions = [
        "iam:GetUser",
        "iam:CreateAccessKey",
        "iam:ListAccessKeys",
        "iam:GetAccessKeyLastUsed",
        "iam:DeleteAccessKey",
        "admin:CreateServiceAccount",
        "admin:ListServiceAccounts",
        "admin:RemoveServiceAccount",
    ];
    let statement = serde_json::json!({ "Effect": "Allow", "Action": actions, "Resource": caller.arn });
    serde_json::json!({ "Version": "2012-10-17", "Statement": statement }).to_string()
}

/// Returns the action of MinIO whose Deny also refuses this action of IAM to an external user. Without it, [`own_keys`] would
/// give back what a policy from MinIO has taken away.
pub(in crate::iam) fn minio_key_action(caller: &Caller, action: &str) -> Option<&'static str> {
    let minio = match action {
        "iam:CreateAccessKey" => "admin:CreateServiceAccount",
        "iam:UpdateAccessKey" => "admin:UpdateServiceAccount",
        "iam:DeleteAccessKey" => "admin:RemoveServiceAccount",
        _ => return None,
    };
    super::is_external(&caller.user_id()).then_some(minio)
}

impl IamService {
    /// Returns the row of an external user, if the person may use it.
    async fn active_row(&self, user_id: &str) -> Result<Option<(SourceKind, ExternalUser)>, Error> {
        let Some(person) = PersonId::of_user(user_id) else { return Ok(None) };
        let row = self.record::<ExternalUser>(&person.key()).await?;
        let has_source = |row: &ExternalUser| match person.kind {
            SourceKind::Directory => self.has_directory(),
            SourceKind::Provider => {
                self.sources.providers.iter().any(|provider| provider.source() == row.source)
            }
        };
        let is_active = |row: &ExternalUser| row.user_id == user_id && !row.is_gone && has_source(row);
        Ok(row.filter(is_active).map(|row| (person.kind, row)))
    }

    /// Returns whether a user stands for a person who is gone, or whose source is no longer in the settings.
    pub(in crate::iam) async fn is_gone(&self, user_id: &str) -> Result<bool, Error> {
        Ok(super::is_external(user_id) && Box::pin(self.active_row(user_id)).await?.is_none())
    }

    /// Returns the groups that stand for the groups of the directory or provider in which the person of a user is.
    pub(in crate::iam) async fn external_groups(&self, user_id: &str) -> Result<Vec<Group>, Error> {
        if !super::is_external(user_id) {
            return Ok(Vec::new());
        }
        match Box::pin(self.active_row(user_id)).await? {
            Some((SourceKind::Directory, row)) => Box::pin(self.groups_in(&row.claims)).await,
            Some((SourceKind::Provider, row)) => {
                Box::pin(self.provider_groups(&row.source, &row.claims)).await
            }
            None => Ok(Vec::new()),
        }
    }

    /// Adds the claims of an external user, and the policies from its provider. Returns `None` if the person is gone.
    pub(in crate::iam) async fn with_external_rights(
        &self,
        mut loaded: LoadedCaller,
    ) -> Result<Option<LoadedCaller>, Error> {
        let Some((kind, row)) = self.active_row(&loaded.caller.user_id()).await? else { return Ok(None) };
        let policies = match kind {
            SourceKind::Directory => Vec::new(),
            SourceKind::Provider => vec![self.policies_of_provider(&row.source, &row.policies).await?],
        };
        self.grant(&mut loaded, policies).await?;
        loaded.policy_bytes +=
            row.claims.iter().map(|(key, value)| (key.len() + value.len()) as u64).sum::<u64>();
        loaded.caller.add_lasting_claims(row.claims);
        Ok(Some(loaded))
    }

    /// Replaces the policies that a caller has from its directory or provider.
    async fn grant(&self, loaded: &mut LoadedCaller, policies: Vec<EntityPolicies>) -> Result<(), Error> {
        let mut set = PolicySet::of(&own_keys(&loaded.caller))?;
        for policies in &policies {
            self.add_policies(AccountId::MAIN, policies, &mut set).await?;
        }
        let all = &mut loaded.policies.identity_policies;
        all.truncate(all.len() - loaded.external_policies);
        loaded.external_policies = set.documents.len();
        loaded.policy_bytes += set.bytes;
        all.extend(set.documents);
        Ok(())
    }

    /// Returns the policies of a person of a provider. `named` are those in the token.
    async fn policies_of_provider(&self, source: &str, named: &[String]) -> Result<EntityPolicies, Error> {
        let provider = self.sources.providers.iter().find(|provider| provider.source() == source);
        let names = match provider.map(|provider| &provider.settings.policies) {
            Some(OpenIdPolicies::Fixed(names)) => names,
            Some(OpenIdPolicies::Claim(_)) => named,
            None => &[],
        };
        let mut policies = EntityPolicies::default();
        for name in names {
            self.add_named_policy(name, &mut policies).await?;
        }
        Ok(policies)
    }

    /// Returns whether a provider can give a built-in policy with this name.
    pub(in crate::iam) fn has_built_in_policy(&self, name: &str) -> bool {
        !self.sources.providers.is_empty() && self.sources.built_in.contains_key(name)
    }

    /// Adds the policy that has exactly this name. Returns `false` if there is none.
    pub(super) async fn add_named_policy(
        &self,
        name: &str,
        policies: &mut EntityPolicies,
    ) -> Result<bool, Error> {
        let mut own = None;
        let plain = Name::new(name, Name::LONG).map(|name| name.to_string());
        for stored in plain.into_iter().chain(minio_name::escape(name)) {
            let found = self.entity::<ManagedPolicy>(AccountId::MAIN, &stored).await?;
            own = own.or(found.filter(|policy| policy.name == stored));
        }
        match (own, self.sources.built_in.get(name)) {
            (Some(policy), _) => policies.attached.push(policy.arn(AccountId::MAIN)),
            (None, Some(document)) => drop(policies.inline.insert(name.to_owned(), minio::mark(document))),
            (None, None) => return Ok(false),
        }
        Ok(true)
    }

    /// Completes a session of an external user. A session from a token of a provider keeps the claims and policies of
    /// this token, whatever later tokens say.
    pub(in crate::iam) async fn complete_external_session(
        &self,
        loaded: &mut LoadedCaller,
        token: &SessionToken,
    ) -> Result<(), Error> {
        let mut claims = loaded.caller.take_lasting_claims();
        // Access keys and renewed sessions would not have the limits of this session.
        let mut is_limited = !token.policies.is_empty() || !token.policy_arns.is_empty();
        if matches!(token.source, SessionSource::SignIn(_))
            && !is_renewable(&token.claims)
            && let Some((SourceKind::Provider, row)) = self.active_row(&loaded.caller.user_id()).await?
        {
            claims.clear();
            let named: Vec<String> = values(&token.claims, POLICY_KEY).map(str::to_owned).collect();
            if named != row.policies {
                self.grant(loaded, vec![self.policies_of_provider(&row.source, &named).await?]).await?;
                is_limited = true;
            }
        }
        if let Some(session) = &mut loaded.caller.session {
            session.claims.extend(claims);
            session.sign_in.take_if(|_| is_limited);
        }
        Ok(())
    }
}
