//! Input of a policy decision: the caller, the permission, and the policies of both sides.

use std::sync::Arc;

use super::ConditionContext;
use super::PolicyDocument;
use super::RequiredPermission;
use crate::base::Identity;

/// Policies of a caller. By default a caller has none, so nothing is allowed.
#[derive(Debug, Clone, Default)]
pub struct PrincipalPolicies {
    /// Identity-based policies of the user and its groups, or of the role.
    pub identity_policies: Vec<Arc<PolicyDocument>>,
    /// Permissions boundary. It limits the identity-based policies: an action that it does not allow is
    /// denied.
    pub boundary: Option<Arc<PolicyDocument>>,
    /// Session policies, and the policies of service accounts. In each of these lists, at least one document
    /// must allow the request too. An empty list therefore allows nothing.
    pub sessions: Vec<Vec<Arc<PolicyDocument>>>,
}

impl PrincipalPolicies {
    /// Returns whether one of the caller's policies came from MinIO. Such a caller also gets the answers that MinIO gives.
    #[doc(hidden)]
    pub fn has_minio(&self) -> bool {
        self.identity_policies.iter().chain(self.sessions.iter().flatten()).any(|policy| policy.is_minio())
    }
}

/// Policies of the resource, and its owner.
#[derive(Debug, Clone)]
pub struct ResourcePolicies<'a> {
    /// Canonical user id of the account that owns the resource.
    pub owner: &'a str,
    /// Bucket policy or trust policy.
    pub policy: Option<&'a PolicyDocument>,
    /// `true` if the policy is public and the bucket restricts public policies (`RestrictPublicBuckets`). The
    /// policy then allows only callers of the owner's account.
    pub restrict_public: bool,
    /// `true` if an access control list allows this access to this caller. Grants to the owner's own
    /// account do not count for users of that account: they need an identity-based policy.
    pub acl: bool,
}

/// One access to authorize, with everything that the decision depends on.
pub struct AccessRequest<'a> {
    /// Identity that sent the request.
    pub identity: &'a Identity,
    /// Policies of the caller.
    pub permissions: &'a PrincipalPolicies,
    /// Action and resource.
    pub permission: RequiredPermission<'a>,
    /// Policies of the resource. `None` if the resource does not exist yet, or is an IAM resource of the
    /// caller's own account.
    pub resource_policies: Option<ResourcePolicies<'a>>,
    /// Values of the condition keys.
    pub conditions: &'a ConditionContext<'a>,
}

impl AccessRequest<'_> {
    /// Returns whether the request assumes a role, so that a trust policy decides.
    pub(super) fn is_about_trust(&self) -> bool {
        self.resource_policies
            .as_ref()
            .and_then(|resource_policies| resource_policies.policy)
            .is_some_and(PolicyDocument::is_trust)
    }
}
