//! Evaluates all policies that apply to a request, as AWS describes it
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html>).
//!
//! An explicit deny in any policy is final. Otherwise the request is allowed if all policies that are marked
//! below allow it:
//!
//! ```text
//!                                           identity-based  boundary  session  resource-based
//!   The request is not signed.                                                       x
//!   Another account owns the resource.             x            x        x           x
//!   The caller's account owns the resource, and the resource-based policy allows
//!     the session of a role or federated user,                                       x
//!     another caller by its own name,                                    x           x
//!     the role or user that a session is for,                   x        x           x
//!     only the account of the caller,              x            x        x
//!     none of them,                                x            x        x
//!     none of them, and it is a trust policy.                                        x
//! ```
//!
//! Access control lists count as resource-based policies. Like a policy that allows everyone, they allow the
//! caller by its own name. A caller without a permissions boundary or without session policies is not limited
//! by them.

use std::fmt;
use std::sync::Arc;

use super::AccessRequest;
use super::EvaluationContext;
use super::PolicyDocument;
use super::PrincipalPolicies;
use super::ResourcePolicies;
use super::document::MatchedStatement;
use super::document::PolicyResult;
use super::document::PrincipalMatch;
use super::evaluation_context::action_and_arn;
use crate::base::Caller;

/// Result of the evaluation, with the reason for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Decision<'a> {
    /// `true` if the request is allowed.
    pub is_allowed: bool,
    /// The policy, access control list or rule that decided.
    pub reason: Reason<'a>,
}

/// Reason for a [`Decision`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason<'a> {
    /// A statement explicitly allows or denies the request.
    Statement {
        /// The policy that contains the statement.
        source: PolicySource,
        /// Position of the statement in its policy, counted from one.
        number: usize,
        /// `Sid` of the statement.
        sid: Option<&'a str>,
    },
    /// The root user of an account is allowed to do everything in it.
    Root,
    /// The access control list of the bucket or object allows the request.
    Acl,
    /// No statement of this policy allows the request, and the policy must allow it.
    ImplicitDeny(PolicySource),
}

/// Policies that take part in an evaluation. Numbers count from one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PolicySource {
    /// An identity-based policy: of the user, its groups, or the role. Zero stands for all of them.
    Identity(usize),
    /// The permissions boundary of the user or role.
    Boundary,
    /// A list of session policies, or the policies of a service account.
    Session(usize),
    /// The bucket policy or trust policy.
    Resource,
}

/// Evaluates all policies that apply to a request. It is denied if their patterns take too many steps.
pub fn evaluate<'a>(request: &AccessRequest<'a>) -> Decision<'a> {
    evaluate_within_limit(request, "").unwrap_or_else(|| all_must_allow(&[]))
}

/// Returns whether no statement denies a request, although none has to allow it.
pub fn is_not_denied(request: &AccessRequest<'_>) -> bool {
    is_not_denied_in(request, "")
}

/// The same for a permission that an operation of S3 needs.
pub fn is_not_denied_in(request: &AccessRequest<'_>, operation: &str) -> bool {
    let decision = evaluate_within_limit(request, operation);
    decision.is_some_and(|decision| decision.is_allowed || matches!(decision.reason, Reason::ImplicitDeny(_)))
}

/// Returns whether a request is not allowed, and its ACL is a reason. Other reasons, such as a missing Allow or a required
/// encryption, do not count.
pub fn forbids_acl(request: &AccessRequest<'_>) -> bool {
    let permission = action_and_arn(&request.permission);
    let context = EvaluationContext::new(request, &permission);
    let PrincipalPolicies { identity_policies, boundary, sessions } = request.permissions;
    let of_caller =
        identity_policies.iter().chain(boundary).chain(sessions.iter().flatten()).map(Arc::as_ref);
    let mut documents =
        of_caller.chain(request.resource_policies.as_ref().and_then(|policies| policies.policy));
    let is_rejected = documents.any(|document| document.rejects_acl(&context)) || context.is_exhausted();
    is_rejected && !evaluate(request).is_allowed
        || context.action == "s3:putobjectacl" && !is_not_denied(request)
}

/// Returns whether a policy of the caller may deny the action on a resource whose ARN begins with that of the request.
pub fn may_deny_below(request: &AccessRequest<'_>) -> bool {
    let permission = action_and_arn(&request.permission);
    let context = EvaluationContext::new(request, &permission);
    let PrincipalPolicies { identity_policies, boundary, sessions } = request.permissions;
    let mut documents = identity_policies.iter().chain(boundary).chain(sessions.iter().flatten());
    documents.any(|document| document.may_deny_below(&context)) || context.is_exhausted()
}

/// Returns texts of which one begins the name of each bucket for which the caller's own policies may allow the action of a request.
pub fn bucket_prefixes(request: &AccessRequest<'_>) -> Vec<String> {
    if request.identity.caller().is_some_and(crate::base::Caller::is_root) {
        return vec![String::new()];
    }
    let permission = action_and_arn(&request.permission);
    let context = EvaluationContext::new(request, &permission);
    let prefixes =
        request.permissions.identity_policies.iter().flat_map(|policy| policy.allowed_prefixes(&context));
    prefixes.map(|prefix| prefix.split('/').next().unwrap_or_default().to_owned()).collect()
}

/// Evaluates a permission that an operation of S3 needs. Returns `None` if the patterns take too many steps.
pub(super) fn evaluate_within_limit<'a>(
    request: &AccessRequest<'a>,
    operation: &str,
) -> Option<Decision<'a>> {
    let decision = attempt(request, operation, false)?;
    let has_minio = || {
        let of_bucket = request.resource_policies.as_ref().and_then(|policies| policies.policy);
        request.permissions.has_minio() || of_bucket.is_some_and(PolicyDocument::is_minio)
    };
    // MinIO also lists versions for a caller who may list objects.
    if !decision.is_allowed && request.permission.action == "s3:ListBucketVersions" && has_minio() {
        return attempt(request, operation, true);
    }
    Some(decision)
}

fn attempt<'a>(request: &AccessRequest<'a>, operation: &str, is_second: bool) -> Option<Decision<'a>> {
    let permission = action_and_arn(&request.permission);
    let mut context = EvaluationContext::new(request, &permission);
    (context.operation, context.is_second_attempt) = (operation, is_second);
    let identity = evaluate_identity(request.permissions, &context);
    let boundary = evaluate_boundary(request.permissions, &context);
    let session = evaluate_sessions(request.permissions, &context);
    let was_exhausted = context.is_exhausted();
    let resource = evaluate_resource(request.resource_policies.as_ref(), &context);
    let is_complete = !was_exhausted && (!context.is_exhausted() || can_recover(&context));
    is_complete.then(|| combine(request, &context, [identity, boundary, session], resource))
}

fn combine<'a>(
    request: &AccessRequest<'a>,
    context: &EvaluationContext<'_>,
    [identity, boundary, session]: [SourceResult<'a>; 3],
    (resource, principal_match): (SourceResult<'a>, Option<PrincipalMatch>),
) -> Decision<'a> {
    for result in [identity, boundary, session, resource] {
        if let SourceResult::ExplicitDeny(reason) = result {
            return Decision { is_allowed: false, reason };
        }
    }
    // The rows of the table at the top of this file.
    let Some(caller) = context.caller() else {
        return all_must_allow(&[resource]);
    };
    if !context.is_owner(caller) {
        return all_must_allow(&[identity, boundary, session, resource]);
    }
    match principal_match {
        Some(PrincipalMatch::Caller) if caller.principal.is_session() => all_must_allow(&[resource]),
        // Other callers have session policies only if they are service accounts, which AWS does not have. These
        // policies limit every request.
        Some(PrincipalMatch::Caller) => all_must_allow(&[session, resource]),
        Some(PrincipalMatch::SessionIssuer) => all_must_allow(&[boundary, session, resource]),
        None if request.is_about_trust() => all_must_allow(&[resource]),
        Some(PrincipalMatch::Account) | None => all_must_allow(&[identity, boundary, session]),
    }
}

/// Result of all policies of one kind.
#[derive(Clone, Copy)]
enum SourceResult<'a> {
    /// A statement denies the request. No other policy can allow it.
    ExplicitDeny(Reason<'a>),
    /// No statement allows the request.
    ImplicitDeny(PolicySource),
    /// The policies grant the permission.
    Allow(Reason<'a>),
    /// The permissions boundary or the session policies do not limit the request: they allow it, or the
    /// caller has none. They never grant a permission.
    NotLimited,
}

/// Allows the request unless one of the policies does not allow it. The reason is the first policy that does
/// not allow the request, or else the last one that grants the permission.
fn all_must_allow<'a>(results: &[SourceResult<'a>]) -> Decision<'a> {
    let mut decision = Decision { is_allowed: false, reason: Reason::ImplicitDeny(PolicySource::Resource) };
    for result in results {
        match *result {
            SourceResult::ExplicitDeny(reason) => return Decision { is_allowed: false, reason },
            SourceResult::ImplicitDeny(source) => {
                return Decision { is_allowed: false, reason: Reason::ImplicitDeny(source) };
            }
            SourceResult::Allow(reason) => decision = Decision { is_allowed: true, reason },
            SourceResult::NotLimited => {}
        }
    }
    decision
}

/// Evaluates the identity-based policies. The root user of an account needs none.
fn evaluate_identity<'a>(
    policies: &'a PrincipalPolicies,
    context: &EvaluationContext<'_>,
) -> SourceResult<'a> {
    let result = evaluate_documents(&policies.identity_policies, PolicySource::Identity, context);
    match result {
        SourceResult::ExplicitDeny(_) => result,
        _ if context.caller().is_some_and(Caller::is_root) => SourceResult::Allow(Reason::Root),
        _ => result,
    }
}

fn evaluate_boundary<'a>(
    policies: &'a PrincipalPolicies,
    context: &EvaluationContext<'_>,
) -> SourceResult<'a> {
    match &policies.boundary {
        Some(boundary) => {
            evaluate_documents(std::slice::from_ref(boundary), |_| PolicySource::Boundary, context).as_limit()
        }
        None => SourceResult::NotLimited,
    }
}

/// Evaluates the lists of session policies. In each list, one policy must allow the request.
fn evaluate_sessions<'a>(
    policies: &'a PrincipalPolicies,
    context: &EvaluationContext<'_>,
) -> SourceResult<'a> {
    let mut combined = SourceResult::NotLimited;
    for (index, documents) in policies.sessions.iter().enumerate() {
        let result = evaluate_documents(documents, |_| PolicySource::Session(index + 1), context).as_limit();
        match (result, combined) {
            (SourceResult::ExplicitDeny(_), _) => return result,
            (SourceResult::ImplicitDeny(_), SourceResult::NotLimited) => combined = result,
            _ => {}
        }
    }
    combined
}

/// Evaluates policies of one kind: an explicit deny wins, otherwise one of them must allow the request.
/// `source` returns the name of a policy by its number, counted from one; zero stands for all of them.
fn evaluate_documents<'a>(
    documents: &'a [Arc<PolicyDocument>],
    source: impl Fn(usize) -> PolicySource,
    context: &EvaluationContext<'_>,
) -> SourceResult<'a> {
    let mut result = SourceResult::ImplicitDeny(source(0));
    for (index, document) in documents.iter().enumerate() {
        match document.evaluate(context) {
            PolicyResult::ExplicitDeny(statement) => {
                return SourceResult::ExplicitDeny(Reason::statement(source(index + 1), statement));
            }
            PolicyResult::Allowed(statement)
                if matches!(result, SourceResult::ImplicitDeny(_))
                    && lender_is_allowed(document, context) =>
            {
                result = SourceResult::Allow(Reason::statement(source(index + 1), statement));
            }
            PolicyResult::Allowed(_) | PolicyResult::NoMatch => {}
        }
    }
    result
}

/// Returns whether the user whose permissions a document passes on could make the request, if there is such a user.
fn lender_is_allowed(document: &PolicyDocument, context: &EvaluationContext<'_>) -> bool {
    let Some((identity, permissions)) = document.lender() else { return true };
    let request = AccessRequest {
        identity,
        permissions,
        permission: context.permission.clone(),
        resource_policies: context.resource_policies.cloned(),
        conditions: context.conditions,
    };
    evaluate_within_limit(&request, context.operation).is_some_and(|decision| decision.is_allowed)
}

/// Actions on the bucket policy that the root user of the bucket owner's account can always use, even if the
/// policy denies them. Otherwise a policy could lock out every user permanently
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketPolicy.html>).
const POLICY_RECOVERY_ACTIONS: [&str; 3] =
    ["s3:getbucketpolicy", "s3:putbucketpolicy", "s3:deletebucketpolicy"];

fn can_recover(context: &EvaluationContext<'_>) -> bool {
    context.caller().is_some_and(|caller| caller.is_root() && context.is_owner(caller))
        && POLICY_RECOVERY_ACTIONS.contains(&context.action)
}

/// Evaluates the bucket or trust policy and the access control list. Also returns by which name they allow
/// the caller.
fn evaluate_resource<'a>(
    policies: Option<&ResourcePolicies<'a>>,
    context: &EvaluationContext<'_>,
) -> (SourceResult<'a>, Option<PrincipalMatch>) {
    let not_allowed = (SourceResult::ImplicitDeny(PolicySource::Resource), None);
    let Some(policies) = policies else { return not_allowed };
    let owner = context.caller().filter(|caller| context.is_owner(caller));
    let result = policies.policy.map_or(PolicyResult::NoMatch, |policy| policy.evaluate(context));
    let by_policy = match result {
        PolicyResult::ExplicitDeny(statement) if !can_recover(context) => {
            let reason = Reason::statement(PolicySource::Resource, statement);
            return (SourceResult::ExplicitDeny(reason), None);
        }
        PolicyResult::Allowed(statement) => {
            Some((statement.principal_match, Reason::statement(PolicySource::Resource, statement)))
        }
        PolicyResult::ExplicitDeny(_) | PolicyResult::NoMatch => None,
    };
    if policies.restrict_public && owner.is_none() && context.service_principal().is_none() {
        return not_allowed;
    }
    let by_acl = policies.acl.then_some((PrincipalMatch::Caller, Reason::Acl));
    // An Allow that names the caller itself counts most, see the table at the top of this file.
    let names_caller = by_policy.filter(|(matched, _)| *matched == PrincipalMatch::Caller);
    match names_caller.or(by_acl).or(by_policy) {
        Some((matched, reason)) => (SourceResult::Allow(reason), Some(matched)),
        None => not_allowed,
    }
}

impl SourceResult<'_> {
    /// The same result for policies that limit permissions and grant none.
    const fn as_limit(self) -> Self {
        if let Self::Allow(_) = self { Self::NotLimited } else { self }
    }
}

impl<'a> Reason<'a> {
    const fn statement(
        source: PolicySource,
        MatchedStatement { number, sid, .. }: MatchedStatement<'a>,
    ) -> Self {
        Self::Statement { source, number, sid }
    }
}

impl fmt::Display for Decision<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_allowed { "allowed" } else { "denied" })?;
        match self.reason {
            Reason::Statement { source, number, sid: None } => {
                write!(f, " by statement {number} of {source}")
            }
            Reason::Statement { source, number, sid: Some(sid) } => {
                write!(f, " by statement {number} ({sid}) of {source}")
            }
            Reason::Root => f.write_str(" to the root user of the account"),
            Reason::Acl => f.write_str(" by the access control list"),
            Reason::ImplicitDeny(PolicySource::Identity(_)) => {
                f.write_str(": no identity-based policy allows it")
            }
            Reason::ImplicitDeny(source) => write!(f, ": {source} does not allow it"),
        }
    }
}

impl fmt::Display for PolicySource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Identity(number) => write!(f, "identity-based policy {number}"),
            Self::Boundary => f.write_str("the permissions boundary"),
            Self::Session(number) => write!(f, "session policy {number}"),
            Self::Resource => f.write_str("the resource-based policy"),
        }
    }
}

#[cfg(test)]
#[path = "decision_tests.rs"]
mod tests;
