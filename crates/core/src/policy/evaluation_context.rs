//! An access request, prepared once for the evaluation of many statements.

use std::borrow::Cow;
use std::cell::Cell;

use super::AccessRequest;
use super::ConditionContext;
use super::RequiredPermission;
use super::Resource;
use super::ResourcePolicies;
use super::arn::Arn;
use crate::base::Caller;
use crate::base::Identity;

/// Steps that all patterns can take for one access. A step compares up to 16 bytes.
pub(crate) const STEPS_MAX: usize = 1_000_000;

/// An access request as statements read it.
pub(super) struct EvaluationContext<'a> {
    pub identity: &'a Identity,
    pub permission: &'a RequiredPermission<'a>,
    pub resource_policies: Option<&'a ResourcePolicies<'a>>,
    pub conditions: &'a ConditionContext<'a>,
    /// Action in lower case.
    pub action: &'a str,
    pub resource: Arn<'a>,
    /// `true` if the caller has a permissions boundary.
    pub has_boundary: bool,
    /// `true` if the caller has session policies, or is a service account.
    pub has_session_policies: bool,
    /// Name of the operation of S3 that needs the permission; empty if there is none.
    pub operation: &'a str,
    /// `true` if policies from MinIO are asked for the other action that can allow the request there.
    pub is_second_attempt: bool,
    /// Steps that patterns have taken.
    steps: Cell<usize>,
}

impl<'a> EvaluationContext<'a> {
    /// Prepares an access request. Action and resource are the result of [`action_and_arn`].
    pub fn new(request: &'a AccessRequest<'a>, (action, resource): &'a (String, Cow<'a, str>)) -> Self {
        Self {
            identity: request.identity,
            permission: &request.permission,
            resource_policies: request.resource_policies.as_ref(),
            conditions: request.conditions,
            action,
            // A policy cannot name a resource without an ARN.
            resource: Arn::parse(resource).unwrap_or(EMPTY_ARN),
            has_boundary: request.permissions.boundary.is_some(),
            has_session_policies: !request.permissions.sessions.is_empty(),
            operation: "",
            is_second_attempt: false,
            steps: Cell::new(0),
        }
    }

    /// Counts steps of a pattern before they are taken. Returns `false` if they exceed [`STEPS_MAX`].
    pub fn spend(&self, steps: usize) -> bool {
        self.steps.set(self.steps.get().saturating_add(steps));
        !self.is_exhausted()
    }

    /// Returns whether a pattern was not compared to its end. The request must then be denied.
    pub fn is_exhausted(&self) -> bool {
        self.steps.get() > STEPS_MAX
    }

    /// Returns the caller; `None` if the request is anonymous.
    pub fn caller(&self) -> Option<&'a Caller> {
        self.identity.caller()
    }

    /// Returns whether the resource belongs to the account of `caller`. This is always true for resources
    /// without [`ResourcePolicies`].
    pub fn is_owner(&self, caller: &Caller) -> bool {
        self.resource_policies
            .is_none_or(|resource_policies| *resource_policies.owner == *caller.canonical_id)
    }

    /// Returns whether the resource is a bucket.
    pub fn is_about_bucket(&self) -> bool {
        self.resource.service == "s3" && !self.resource.resource.contains('/')
    }

    /// Returns whether `account` is the id of the caller's account.
    pub fn is_caller_account(&self, account: &str) -> bool {
        self.caller().is_some_and(|caller| account.parse() == Ok(caller.account))
    }

    /// Returns the id of the account that owns the resource, if it is known: from the ARN, or because the
    /// caller's account owns the resource.
    pub fn resource_account(&self) -> Option<Cow<'a, str>> {
        if !self.resource.account.is_empty() {
            return Some(Cow::Borrowed(self.resource.account));
        }
        let owner = self.caller().filter(|caller| self.is_owner(caller));
        owner.map(|caller| Cow::Owned(caller.account.to_string()))
    }

    /// Returns the identity provider that authenticated the caller: of its session, or of the session that it
    /// requests.
    pub fn identity_provider(&self) -> Option<&'a str> {
        let claims = self.caller().and_then(|caller| caller.session.as_ref());
        let claims = claims.into_iter().flat_map(|session| &session.claims);
        self.other_value(FEDERATED_PROVIDER).or_else(|| {
            claims
                .into_iter()
                .find(|(name, _)| name == FEDERATED_PROVIDER)
                .map(|(_, provider)| provider.as_str())
        })
    }

    /// Returns the service that sends the request in its own name. Such requests never come from the network.
    pub fn service_principal(&self) -> Option<&'a str> {
        self.other_value("aws:PrincipalServiceName").filter(|_| self.caller().is_none())
    }

    fn other_value(&self, name: &str) -> Option<&'a str> {
        self.conditions.others.iter().find(|(key, _)| *key == name).map(|(_, value)| value.as_str())
    }
}

const FEDERATED_PROVIDER: &str = "aws:FederatedProvider";

const EMPTY_ARN: Arn<'_> = Arn { partition: "", service: "", region: "", account: "", resource: "" };

/// Returns the action in lower case and the ARN of the resource. Actions without a resource apply to the
/// service: policies match them with `arn:aws:s3:::*`.
pub(super) fn action_and_arn<'a>(access: &'a RequiredPermission<'_>) -> (String, Cow<'a, str>) {
    let action = access.action.to_ascii_lowercase();
    let resource = match access.resource {
        Resource::Any => {
            let service = action.split_once(':').map_or("", |(service, _)| service);
            Cow::Owned(format!("arn:aws:{service}:::"))
        }
        _ => access.resource.arn(),
    };
    (action, resource)
}
