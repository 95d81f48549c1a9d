//! A role with its trust policy, for the actions that assume roles.

use std::sync::Arc;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::context::ConditionKeys;
use super::context::authorize;
use super::entity::Entity;
use super::name::Name;
use super::session::SECONDS_MAX_SHORT;
use super::session::SECONDS_MIN;
use super::session::TemporaryCredentials;
use crate::auth::SessionSource;
use crate::base::AccountId;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Role;

/// A role that a caller requests to assume.
pub(super) struct AssumableRole {
    pub(super) account: AccountId,
    /// Canonical id of the account.
    owner: Arc<str>,
    role: Role,
    arn: String,
    trust_policy: PolicyDocument,
}

/// Result of assuming a role.
pub struct AssumedRole {
    /// Temporary credentials.
    pub credentials: TemporaryCredentials,
    /// ARN of the session.
    pub arn: String,
    /// Unique id of the role, with the session name.
    pub id: String,
}

impl AssumableRole {
    /// Returns the role with this ARN, in any account.
    pub(super) async fn find(service: &IamService, arn: &str) -> Result<Option<Self>, Error> {
        let Some((account, name)) = parse_arn(arn) else { return Ok(None) };
        let role = service.record::<Role>(&Role::KEY(account, &name)).await?;
        let Some(role) = role.filter(|role| role.arn(account) == arn) else { return Ok(None) };
        let Some(owner) = service.canonical_id(account).await? else { return Ok(None) };
        let trust_policy = PolicyDocument::parse(&role.trust, PolicyType::Trust).map_err(|error| {
            tracing::error!(arn, %error, "a stored trust policy cannot be read");
            Error::new(ErrorCode::InternalError)
        })?;
        let trust_policy = trust_policy.bound(&service.trusted_ids(account, &role).await?.0);
        Ok(Some(Self { account, owner, role, arn: arn.to_owned(), trust_policy }))
    }

    /// Checks that the trust policy allows all of these actions. Returns the first denied action as error.
    pub(super) fn authorize<'a>(
        &self,
        service: &IamService,
        context: &RequestContext<'_>,
        actions: &[&'a str],
        conditions: &ConditionKeys<'_>,
    ) -> Result<(), &'a str> {
        let is_allowed = |action: &&&str| {
            let (owner, policy) = (&*self.owner, Some(&self.trust_policy));
            let rules = ResourcePolicies { owner, policy, restrict_public: false, acl: false };
            let access = RequiredPermission::named(action, self.arn.clone());
            authorize(service, context, access, &self.role.tags, conditions, Some(rules)).is_ok()
        };
        actions.iter().find(|action| !is_allowed(action)).map_or(Ok(()), |action| Err(action))
    }

    /// Returns the length of the session in seconds. It is at most one hour if the caller's credentials come
    /// from a role (role chaining).
    pub(super) fn seconds(&self, requested: Option<u32>, is_chained: bool) -> Result<u32, Error> {
        let (max, limit) = match is_chained {
            true => (SECONDS_MAX_SHORT, "the 1 hour session limit for roles assumed by role chaining"),
            false => (self.role.session_seconds_max, "the MaxSessionDuration set for this role"),
        };
        match requested.unwrap_or(SECONDS_MAX_SHORT) {
            ..SECONDS_MIN => {
                let message = format!("DurationSeconds must be at least {SECONDS_MIN}");
                Err(Error::with(ErrorCode::ValidationError, message))
            }
            seconds if seconds > max => {
                let message = format!("The requested DurationSeconds exceeds {limit}.");
                Err(Error::with(ErrorCode::ValidationError, message))
            }
            seconds => Ok(seconds),
        }
    }

    /// Returns the source of a session of this role.
    pub(super) fn source(&self, session: &Name) -> SessionSource {
        let (name, id) = (self.role.name.clone(), self.role.id.clone());
        SessionSource::Role { name, id, session: session.to_string() }
    }

    /// Returns the reply for a session of this role.
    pub(super) fn assumed(&self, session: &Name, credentials: TemporaryCredentials) -> AssumedRole {
        let (account, Role { name, id, .. }) = (self.account, &self.role);
        AssumedRole {
            credentials,
            arn: format!("arn:aws:sts::{account}:assumed-role/{name}/{session}"),
            id: format!("{id}:{session}"),
        }
    }
}

/// Returns account and name from the ARN of a role.
pub(super) fn parse_arn(arn: &str) -> Option<(AccountId, Name)> {
    let (account, path) = arn.strip_prefix("arn:aws:iam::")?.split_once(":role/")?;
    Some((account.parse().ok()?, Name::new(path.rsplit('/').next()?, Name::SHORT)?))
}
