//! Properties of a request that all of its authorizations and audit records have in common.

use std::net::IpAddr;

use super::Error;
use super::audit;
use super::audit::AuditEntry;
use super::share_link::is_visitor;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
use crate::base::subscriber_address;
use crate::policy::ConditionContext;
use crate::policy::PrincipalPolicies;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;

/// Caller and origin of a request.
#[derive(Clone, Copy)]
pub struct RequestContext<'a> {
    /// The authenticated caller, or anonymous.
    pub identity: &'a Identity,
    /// Policies of the caller.
    pub permissions: &'a PrincipalPolicies,
    /// Headers and parameters of the request.
    pub request: &'a dyn RequestValues,
    /// IP address of the client.
    pub source_ip: Option<IpAddr>,
    /// `true` if the request was sent over TLS.
    pub is_secure: bool,
    /// Properties of the signature. `None` if the request is not signed with one that policies can check.
    pub signed: Option<SignatureInfo>,
    /// Id of the request, for the audit log.
    pub request_id: RequestId,
    /// Name of the operation, such as `PutObject` or `CreateUser`, for the audit log.
    pub operation: &'a str,
}

/// Returns the name under which budgets and queues count a request with this sender.
pub fn budget_holder(identity: &Identity, address: Option<IpAddr>) -> String {
    let Some(caller) = identity.caller() else { return subscriber_address(address).to_string() };
    // The visitors of all links of a user share one budget, which is not that of the user.
    format!("{}{}", caller.user_id(), if is_visitor(caller) { "/visitors" } else { "" })
}

impl<'a> RequestContext<'a> {
    /// Returns the caller of a request that must not be anonymous.
    pub(super) fn require_caller(&self) -> Result<&'a Caller, Error> {
        self.identity.caller().ok_or_else(|| Error::new(ErrorCode::MissingAuthenticationToken))
    }

    /// Returns whether the caller's own policies allow an action for any resource.
    pub(crate) fn may_be_allowed(&self, action: &str) -> bool {
        self.identity.caller().is_some_and(Caller::is_root)
            || self.permissions.identity_policies.iter().any(|policy| policy.may_allow(action))
    }

    /// Returns the name under which budgets count the request: that of a user, a role session or an address.
    #[doc(hidden)]
    pub fn budget_holder(&self) -> String {
        budget_holder(self.identity, self.source_ip)
    }

    /// Returns the values of the condition keys that depend neither on the resource nor on the action.
    #[doc(hidden)]
    pub fn conditions(&self, now: Timestamp) -> ConditionContext<'a> {
        ConditionContext {
            now,
            source_ip: self.source_ip,
            is_secure: self.is_secure,
            signed: self.signed,
            request: self.request,
            existing_tags: &[],
            request_tags: &[],
            resource_tags: &[],
            others: &[],
        }
    }

    /// Returns an audit record for `action` on `resource`. A request can have several.
    pub fn entry(&self, action: &'a str, resource: &'a str) -> AuditEntry<'a> {
        AuditEntry {
            request_id: self.request_id,
            address: self.source_ip,
            caller: self.identity.caller(),
            claimed_key: None,
            operation: self.operation,
            action,
            resource,
        }
    }

    /// Writes a denied access to the audit log.
    #[doc(hidden)]
    pub fn log_denial(&self, access: &RequiredPermission<'_>) {
        if audit::logs_denials() {
            let resource = access.resource.arn();
            self.entry(access.action, &resource).refused(ErrorCode::AccessDenied.as_str(), None);
        }
    }
}
