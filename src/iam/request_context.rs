//! Properties of a request that all of its authorizations and audit records have in common.

use std::net::IpAddr;

use super::Error;
use super::audit;
use super::audit::AuditEntry;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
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

impl<'a> RequestContext<'a> {
    /// Returns the caller of a request that must not be anonymous.
    pub(super) fn require_caller(&self) -> Result<&'a Caller, Error> {
        self.identity.caller().ok_or_else(|| Error::new(ErrorCode::MissingAuthenticationToken))
    }

    /// Returns the values of the condition keys that depend neither on the resource nor on the action.
    pub(crate) fn conditions(&self, now: Timestamp) -> ConditionContext<'a> {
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
    pub(crate) fn log_denial(&self, access: &RequiredPermission<'_>) {
        if audit::logs_denials() {
            let resource = access.resource.arn();
            self.entry(access.action, &resource).refused(ErrorCode::AccessDenied.as_str(), None);
        }
    }
}
