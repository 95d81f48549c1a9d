//! Sessions with temporary credentials. They have at most the permissions of the credentials that they come
//! from, and expire no later (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_temp.html>).

use std::time::Duration;

use super::Error;
use super::IamService;
use super::context::IamContext;
use super::document;
use super::id;
use crate::auth::Secret;
use crate::auth::SessionSource;
use crate::auth::SessionToken;
use crate::base::AccountId;
use crate::base::Lineage;
use crate::base::Timestamp;
use crate::policy::PolicyType;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::AccessKey;

/// Shortest session, in seconds.
pub(super) const SECONDS_MIN: u32 = 900;

/// Longest session of a user, in seconds: 36 hours.
const SECONDS_MAX: u32 = 129_600;

/// Default length of a user's session, in seconds: 12 hours.
const SECONDS: u32 = 43_200;

/// Longest session of a root user, and of a role that is assumed with the credentials of another role, in
/// seconds.
pub(super) const SECONDS_MAX_SHORT: u32 = 3600;

/// Longest session token in bytes, without its lineage and its claims. Requests send it in a header.
const TOKEN_BYTES_MAX: usize = 8 << 10;

/// Longest session token with its claims in bytes: half of the default limit for all headers of a request.
const WITH_CLAIMS_BYTES_MAX: usize = 32 << 10;

/// Keys, users and roles that one session can derive from.
const SOURCES_MAX: usize = 16;

/// Characters of a session policy, without white space.
const POLICY_CHARS_MAX: usize = 2048;

/// Managed policies that one session can have as session policies.
const POLICY_ARNS_MAX: usize = 10;

/// Temporary credentials. This is the only reply that contains their secret.
pub struct TemporaryCredentials {
    /// Access key id.
    pub access_key: String,
    /// Secret access key.
    pub secret: Secret,
    /// Session token, which every request must contain.
    pub token: String,
    /// End of validity.
    pub expires: Timestamp,
    /// Size of the token in percent of the largest. Policies and tags take most of it.
    pub packed_percent: u64,
}

/// Session policies, which limit the permissions of a session.
#[derive(Debug, Clone, Default)]
pub struct SessionPolicies {
    /// A policy document.
    pub policy: Option<String>,
    /// ARNs of managed policies.
    pub policy_arns: Vec<String>,
}

impl SessionPolicies {
    /// Checks that the policies are valid and exist in the account.
    pub(super) async fn check(&self, service: &IamService, account: AccountId) -> Result<(), Error> {
        if let Some(policy) = &self.policy {
            document::check(policy, PolicyType::Identity, POLICY_CHARS_MAX)?;
        }
        if self.policy_arns.len() > POLICY_ARNS_MAX {
            return Err(document::limit_exceeded("PolicyArns", POLICY_ARNS_MAX));
        }
        for arn in &self.policy_arns {
            if service.managed_policy(account, arn).await?.is_none() {
                let message = format!("The policy {arn} does not exist.");
                return Err(Error::with(ErrorCode::MalformedPolicyDocument, message));
            }
        }
        Ok(())
    }
}

/// Returns a new session without tags and claims.
pub(super) fn new(
    service: &IamService,
    account: AccountId,
    source: SessionSource,
    expires: Timestamp,
    policies: SessionPolicies,
) -> SessionToken {
    SessionToken {
        access_key: id::access_key("ASIA", service.entropy.as_ref()),
        secret_key: id::secret(service.entropy.as_ref()).into(),
        account,
        source,
        issued: service.clock.now(),
        expires,
        policies: policies.policy.into_iter().collect(),
        policy_arns: policies.policy_arns,
        tags: Vec::new(),
        transitive_tags: Vec::new(),
        claims: Vec::new(),
    }
}

/// Issues the credentials of a session, which end with the sources in `lineage`.
pub(super) fn issue(
    service: &IamService,
    contents: SessionToken,
    lineage: Lineage,
) -> Result<TemporaryCredentials, Error> {
    let (master_key, entropy) = (&service.root.master_key, service.entropy.as_ref());
    let packed_bytes =
        SessionToken { claims: Vec::new(), ..contents.clone() }.seal(master_key, entropy).len();
    if packed_bytes > TOKEN_BYTES_MAX {
        return Err(Error::new(ErrorCode::PackedPolicyTooLarge));
    }
    if lineage.sources.len() > SOURCES_MAX {
        return Err(document::limit_exceeded("CredentialsInChain", SOURCES_MAX));
    }
    let token = contents.seal_with(Some(lineage), master_key, entropy);
    if token.len() > WITH_CLAIMS_BYTES_MAX {
        let message =
            "The claims of the identity provider do not fit into a session token. Let it send fewer groups.";
        return Err(Error::with(ErrorCode::PackedPolicyTooLarge, message));
    }
    Ok(TemporaryCredentials {
        packed_percent: (packed_bytes * 100 / TOKEN_BYTES_MAX) as u64,
        secret: contents.secret(),
        access_key: contents.access_key,
        expires: contents.expires,
        token,
    })
}

impl IamService {
    /// Returns the end of an access key's validity, if it has one.
    pub(super) async fn access_key_expiry(&self, access_key: &str) -> Result<Option<Timestamp>, Error> {
        let key = self.record::<AccessKey>(&identity_keys::access_key(access_key)).await?;
        Ok(key.and_then(|key| key.expires))
    }
}

impl IamContext<'_> {
    /// Returns the end of a session of this length. It is no later than the end of the credentials that the
    /// call is signed with.
    pub(super) async fn session_expiry(&self, seconds: u32) -> Result<Timestamp, Error> {
        let end = self.service.clock.now().plus(Duration::from_secs(u64::from(seconds)));
        let own_end = match &self.caller.session {
            Some(session) => Some(session.expires),
            None => self.service.access_key_expiry(&self.caller.access_key).await?,
        };
        Ok(own_end.map_or(end, |own_end| own_end.min(end)))
    }

    /// Returns the length of a session with the caller's own permissions, in seconds.
    pub(super) fn session_seconds(&self, requested: Option<u32>) -> Result<u32, Error> {
        let seconds = requested.unwrap_or(SECONDS);
        if !(SECONDS_MIN..=SECONDS_MAX).contains(&seconds) {
            let message = format!("DurationSeconds must be between {SECONDS_MIN} and {SECONDS_MAX}");
            return Err(Error::with(ErrorCode::ValidationError, message));
        }
        Ok(if self.caller.is_root() { seconds.min(SECONDS_MAX_SHORT) } else { seconds })
    }

    /// Checks that the caller uses long-term credentials. Temporary credentials cannot issue others here.
    pub(super) fn require_long_term_credentials(&self) -> Result<(), Error> {
        match self.caller.session {
            None => Ok(()),
            Some(_) => {
                let message = format!("Cannot call {} with session credentials", self.action);
                Err(Error::with(ErrorCode::AccessDenied, message))
            }
        }
    }
}

/// GetSessionToken: temporary credentials with the caller's own permissions. Needs no permission.
pub async fn issue_for_caller(
    call: &IamContext<'_>,
    seconds: Option<u32>,
) -> Result<TemporaryCredentials, Error> {
    call.require_long_term_credentials()?;
    let source = SessionSource::Holder { access_key: call.caller.access_key.clone() };
    let expires = call.session_expiry(call.session_seconds(seconds)?).await?;
    issue(
        call.service,
        new(call.service, call.account, source, expires, SessionPolicies::default()),
        call.lineage(),
    )
}
