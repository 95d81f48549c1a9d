//! Policy documents: parsed, validated for their type, and compiled once for many evaluations.

mod action;
pub mod binding;
mod elements;
mod error;
mod json;
pub mod minio;
mod principal;
mod public;
mod reference;
mod resource;
mod s3_actions;
mod s3_condition_keys;
mod statement;

use std::collections::HashSet;
use std::sync::Arc;

use elements::Elements;
use json::Json;
use minio::MinioPolicy;
use resource::Resources;

use super::EvaluationContext;
use super::PrincipalPolicies;
use super::condition::ConditionKey;
use crate::base::Identity;
use crate::s3::name::BucketName;

pub(super) use error::PolicyError;
pub(super) use principal::PrincipalMatch;
pub use reference::IdentityReference;
pub(super) use statement::Effect;
pub(super) use statement::Statement;

/// A policy document, validated and ready to be evaluated.
#[derive(Debug, Clone)]
pub struct PolicyDocument {
    statements: Vec<Arc<Statement>>,
    /// The statements of a document that came from MinIO. It has no others.
    minio: Option<MinioPolicy>,
    is_trust: bool,
    is_public: bool,
    uses_existing_tags: bool,
    uses_resource_account: bool,
    uses_grants: bool,
    /// The user whose permissions the document passes on.
    lender: Option<Arc<(Identity, PrincipalPolicies)>>,
}

/// Type of a policy document. It determines which elements are required and which are forbidden.
#[derive(Debug, Clone, Copy)]
pub enum PolicyType<'a> {
    /// Identity-based policies of users, groups and roles, permissions boundaries, and session policies.
    Identity,
    /// The policy of this bucket.
    Bucket(&'a BucketName),
    /// A trust policy: it allows callers to assume a role.
    Trust,
}

/// The text is not a valid policy document.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct InvalidPolicy {
    /// Description of the error for the client.
    pub message: String,
}

/// Maximum length of a document in bytes, as in the API of IAM. Quotas on stored policies are checked by the
/// caller.
pub const DOCUMENT_BYTES_MAX: usize = 131_072;

/// Versions of the policy language. Variables exist since the second one.
const VERSIONS: [&str; 2] = ["2008-10-17", "2012-10-17"];

impl PolicyDocument {
    /// Parses and validates a document.
    ///
    /// # Errors
    /// The first error in the document, with the message of IAM or S3 if they have one.
    pub fn parse(text: &str, policy_type: PolicyType<'_>) -> Result<Self, InvalidPolicy> {
        Self::read(text, policy_type).map_err(|PolicyError { iam, s3 }| InvalidPolicy {
            message: if matches!(policy_type, PolicyType::Bucket(_)) { s3 } else { iam },
        })
    }

    fn read(text: &str, policy_type: PolicyType<'_>) -> Result<Self, PolicyError> {
        if text.len() > DOCUMENT_BYTES_MAX {
            return Err(PolicyError::syntax(format!(
                "the document is longer than {DOCUMENT_BYTES_MAX} bytes"
            )));
        }
        let document = Json::parse(text).ok().filter(|document| matches!(document, Json::Object(_)));
        let document = document.ok_or_else(|| {
            let why = Json::parse(text)
                .map_or_else(|error| error.to_string(), |_| "the document is not an object".to_owned());
            let s3 = format!("Policies must be valid JSON and the first byte must be '{{' ({why})");
            PolicyError::new(format!("Syntax errors in policy. ({why})"), s3)
        })?;
        let mut elements = Elements::of(document, "a policy")?;
        match elements.take_text(minio::DIALECT)?.as_deref() {
            None => {}
            Some("MinIO") => return MinioPolicy::parse(elements, policy_type).map(Self::of_minio),
            Some(other) => return Err(PolicyError::syntax(format!("unknown Dialect {other}"))),
        }
        let version = elements.take_text("Version")?;
        let version = version.as_deref().unwrap_or(VERSIONS[0]);
        if !VERSIONS.contains(&version) {
            let iam = format!("Syntax errors in policy. (unknown Version {version})");
            return Err(PolicyError::new(iam, "The policy must contain a valid version string"));
        }
        elements.take_text("Id")?;
        let statements = match elements.take("Statement").ok_or_else(|| PolicyError::missing("Statement"))? {
            Json::List(statements) => statements,
            statement => vec![statement],
        };
        elements.finish()?;
        if statements.is_empty() {
            let iam = "Syntax errors in policy. (Statement is empty)";
            return Err(PolicyError::new(iam, "Could not parse the policy: Statement is empty!"));
        }
        let parse = |statement| Statement::parse(statement, policy_type, version == VERSIONS[1]);
        let statements = statements.into_iter().map(parse).collect::<Result<Vec<_>, _>>()?;
        check_sids(&statements, policy_type)?;
        let is_trust = matches!(policy_type, PolicyType::Trust);
        let is_public = statements.iter().any(Statement::is_public);
        let uses = |is_key: fn(&ConditionKey) -> bool| {
            statements.iter().any(|statement| statement.keys().any(is_key))
        };
        let uses_existing_tags = uses(ConditionKey::is_existing_tag);
        let uses_resource_account = uses(ConditionKey::is_resource_account);
        let uses_grants = uses(ConditionKey::is_grant);
        let statements = statements.into_iter().map(Arc::new).collect();
        Ok(Self {
            statements,
            minio: None,
            is_trust,
            is_public,
            uses_existing_tags,
            uses_resource_account,
            uses_grants,
            lender: None,
        })
    }

    fn of_minio(policy: MinioPolicy) -> Self {
        let (is_public, uses_existing_tags) = (policy.is_public(), policy.uses_tags());
        Self {
            statements: Vec::new(),
            minio: Some(policy),
            is_trust: false,
            is_public,
            uses_existing_tags,
            uses_resource_account: false,
            uses_grants: false,
            lender: None,
        }
    }

    fn statements(&self) -> impl Iterator<Item = &Statement> {
        self.statements.iter().map(Arc::as_ref)
    }

    /// Returns a copy whose first statement applies to this bucket and its objects. Both documents share the memory of the rest.
    #[doc(hidden)]
    pub fn for_bucket(&self, bucket: &BucketName) -> Self {
        let mut document = self.clone();
        if let Some(first) = document.statements.first_mut() {
            Arc::make_mut(first).resources = Some(Resources::of_bucket(bucket));
        }
        document
    }

    /// Limits an identity-based policy to the requests that another user could also make.
    #[doc(hidden)]
    #[must_use]
    pub fn lent_by(mut self, lender: Option<Arc<(Identity, PrincipalPolicies)>>) -> Self {
        if let Some((_, policies)) = lender.as_deref() {
            for policy in policies.identity_policies.iter().chain(&policies.boundary) {
                self.uses_existing_tags |= policy.uses_existing_tags;
                self.uses_resource_account |= policy.uses_resource_account;
                self.uses_grants |= policy.uses_grants;
            }
        }
        Self { lender, ..self }
    }

    pub(super) fn lender(&self) -> Option<&(Identity, PrincipalPolicies)> {
        self.lender.as_deref()
    }

    /// Returns whether the document has the meaning that MinIO gives it.
    #[doc(hidden)]
    pub const fn is_minio(&self) -> bool {
        self.minio.is_some()
    }

    /// Checks a new bucket policy. Policies that are already stored keep their effect without this check.
    ///
    /// # Errors
    /// No action of a statement has one of its condition keys.
    pub fn check_new(&self, bucket: &BucketName) -> Result<(), InvalidPolicy> {
        let check = |statement: &Statement| statement.check_new(bucket);
        self.statements().try_for_each(check).map_err(|error| InvalidPolicy { message: error.s3 })
    }

    /// Returns the identities that the policy names.
    pub fn identities(&self) -> impl Iterator<Item = IdentityReference<'_>> {
        self.statements().flat_map(Statement::identities)
    }

    /// Returns whether a bucket policy allows callers that it does not name
    /// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html#access-control-block-public-access-policy-status>).
    pub fn is_public(&self) -> bool {
        self.is_public
    }

    /// Returns whether a condition or a variable reads the tags of existing objects.
    pub fn uses_existing_tags(&self) -> bool {
        self.uses_existing_tags
    }

    /// Returns whether the policy reads the account that owns the resource.
    #[doc(hidden)]
    pub fn uses_resource_account(&self) -> bool {
        self.uses_resource_account
    }

    /// Returns whether the policy reads the ACL of a request.
    #[doc(hidden)]
    pub fn uses_grants(&self) -> bool {
        self.uses_grants
    }

    /// Returns whether this is a trust policy. A caller needs its permission to assume the role, whatever
    /// other policies allow.
    pub(super) fn is_trust(&self) -> bool {
        self.is_trust
    }

    /// Returns whether a statement allows an action, for any resource and under any condition.
    #[doc(hidden)]
    pub fn may_allow(&self, action: &str) -> bool {
        let action = action.to_ascii_lowercase();
        if let Some(policy) = &self.minio {
            return policy.mentions(Effect::Allow, &action);
        }
        self.statements().any(|statement| statement.effect == Effect::Allow && statement.has_action(&action))
    }

    /// Returns the buckets that statements with an Allow name without wildcards.
    #[doc(hidden)]
    pub fn named_buckets(&self) -> impl Iterator<Item = &str> {
        self.statements()
            .filter(|statement| statement.effect == Effect::Allow)
            .flat_map(Statement::named_buckets)
    }

    /// Returns the policy without the Allow statements that have an action only by a wildcard, unless they also have `or_has`.
    /// Both are in lower case. A policy from MinIO stays as it is.
    #[doc(hidden)]
    #[must_use]
    pub fn naming(&self, action: &str, or_has: Option<&str>) -> Self {
        let mut policy = self.clone();
        policy.statements.retain(|statement| {
            statement.effect == Effect::Deny
                || statement.names_action(action)
                || or_has.is_some_and(|other| statement.has_action(other))
        });
        policy
    }

    /// Returns texts of which one begins the name of each resource for which a statement may allow the action of a request.
    pub(super) fn allowed_prefixes(&self, context: &EvaluationContext<'_>) -> Vec<String> {
        if let Some(policy) = &self.minio {
            return policy.allowed_prefixes(context);
        }
        let allows = |statement: &&Statement| {
            statement.effect == Effect::Allow && statement.has_action(context.action)
        };
        self.statements().filter(allows).flat_map(Statement::literal_prefixes).collect()
    }

    /// Returns whether a statement may deny a request for a resource whose ARN begins with that of the request.
    pub(super) fn may_deny_below(&self, context: &EvaluationContext<'_>) -> bool {
        if let Some(policy) = &self.minio {
            return policy.mentions(Effect::Deny, context.action);
        }
        self.statements()
            .any(|statement| statement.effect == Effect::Deny && statement.may_apply_below(context))
    }

    /// Returns whether a statement rejects the ACL of a request.
    pub(super) fn rejects_acl(&self, context: &EvaluationContext<'_>) -> bool {
        self.statements().any(|statement| statement.rejects_acl(context))
    }

    /// Returns the condition keys that have no value in a request.
    pub(super) fn missing_keys<'a>(&'a self, context: &EvaluationContext<'_>) -> Vec<&'a str> {
        let keys = self.statements().flat_map(Statement::keys);
        keys.filter(|key| !key.has_value(context)).map(ConditionKey::name).collect()
    }

    /// Evaluates all statements for a request.
    pub(super) fn evaluate(&self, context: &EvaluationContext<'_>) -> PolicyResult<'_> {
        if let Some(policy) = &self.minio {
            return policy.evaluate(context);
        }
        let mut allowed: Option<MatchedStatement<'_>> = None;
        for (index, statement) in self.statements().enumerate() {
            // After an `Allow` that names the caller itself, further `Allow` statements change nothing.
            let is_settled =
                allowed.as_ref().is_some_and(|allowed| allowed.principal_match == PrincipalMatch::Caller);
            if statement.effect == Effect::Allow && is_settled {
                continue;
            }
            let Some(principal_match) = statement.applies(context) else { continue };
            let matched =
                MatchedStatement { number: index + 1, sid: statement.sid.as_deref(), principal_match };
            match statement.effect {
                Effect::Deny => return PolicyResult::ExplicitDeny(matched),
                Effect::Allow
                    if allowed.as_ref().is_none_or(|before| before.principal_match < principal_match) =>
                {
                    allowed = Some(matched);
                }
                Effect::Allow => {}
            }
        }
        allowed.map_or(PolicyResult::NoMatch, PolicyResult::Allowed)
    }
}

/// Result of one document.
#[derive(Debug)]
pub(super) enum PolicyResult<'a> {
    /// A statement denies the request. This overrides every `Allow`.
    ExplicitDeny(MatchedStatement<'a>),
    Allowed(MatchedStatement<'a>),
    /// No statement applies. Without an `Allow` in another document, the request is denied.
    NoMatch,
}

/// A statement that applies to the request.
#[derive(Debug, Clone, Copy)]
pub(super) struct MatchedStatement<'a> {
    /// Position in the document, counted from one. Zero stands for a rule that every policy from MinIO includes.
    pub number: usize,
    pub sid: Option<&'a str>,
    pub principal_match: PrincipalMatch,
}

/// Checks that statement ids are unique. In IAM they also consist of letters and digits only
/// (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_sid.html>).
fn check_sids(statements: &[Statement], policy_type: PolicyType<'_>) -> Result<(), PolicyError> {
    let mut sids = HashSet::new();
    for sid in
        statements.iter().filter_map(|statement| statement.sid.as_deref()).filter(|sid| !sid.is_empty())
    {
        if !matches!(policy_type, PolicyType::Bucket(_))
            && !sid.bytes().all(|byte| byte.is_ascii_alphanumeric())
        {
            let iam = "Statement IDs (SID) must be alpha-numeric. Check that your input satisfies the regular expression [0-9A-Za-z]*";
            return Err(PolicyError::with_message(iam));
        }
        if !sids.insert(sid) {
            let message = "Statement IDs (SID) in a single policy must be unique.";
            return Err(PolicyError::with_message(message));
        }
    }
    Ok(())
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
