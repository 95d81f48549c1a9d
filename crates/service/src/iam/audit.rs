//! The audit log: changes of IAM data, and denied requests.
//!
//! A record is a tracing event with a target below `holdall::audit`. The settings `audit.*` select records
//! and their destination (`server::telemetry`). Records contain no headers, queries or bodies, and therefore
//! no secrets, signatures or session tokens.

use std::net::IpAddr;

use crate::base::Caller;
use crate::base::RequestId;

/// Target of records about changes.
pub const CHANGES: &str = crate::store::audit::CHANGES;

/// Target of records about denied requests.
pub const REFUSALS: &str = "holdall::audit::refusals";

/// A record of the audit log. The log adds the time.
#[derive(Debug, Clone, Copy)]
pub struct AuditEntry<'a> {
    /// Id of the request, as in its reply and in the access log.
    pub request_id: RequestId,
    /// IP address of the client.
    pub address: Option<IpAddr>,
    /// The caller, if it is authenticated.
    pub caller: Option<&'a Caller>,
    /// The access key that the request names, if the caller is not authenticated.
    pub claimed_key: Option<&'a str>,
    /// The operation, such as `PutObject` or `CreateUser`.
    pub operation: &'a str,
    /// The action in policies, such as `s3:PutObject` or `iam:CreateUser`.
    pub action: &'a str,
    /// ARN of the resource.
    pub resource: &'a str,
}

/// Writes an event. A macro, because the target of an event must be a constant.
macro_rules! record {
    ($target:expr, $entry:expr, $code:expr, $rule:expr, $message:literal) => {
        let entry: &AuditEntry<'_> = $entry;
        tracing::info!(
            target: $target,
            request_id = %entry.request_id,
            address = entry.address.map(tracing::field::display),
            account = entry.caller.map(|caller| tracing::field::display(caller.account)),
            arn = entry.caller.map(|caller| caller.arn.as_str()),
            access_key = entry.caller.map(|caller| caller.access_key.as_str()).or(entry.claimed_key),
            operation = entry.operation,
            action = entry.action,
            resource = entry.resource,
            code = $code,
            rule = $rule,
            $message
        );
    };
}

impl AuditEntry<'_> {
    /// Writes a change. The commit must be durable.
    pub fn changed(&self) {
        record!(CHANGES, self, "OK", None::<&str>, "changed");
    }

    /// Writes a denied request with its error code. `rule` is the reason, if it is known: a setting or a
    /// statement of a policy.
    pub fn refused(&self, code: &str, rule: Option<&str>) {
        record!(REFUSALS, self, code, rule, "refused");
    }
}

/// Returns whether denied requests are logged. Check this before building a record: anonymous clients can
/// cause many.
pub fn logs_denials() -> bool {
    tracing::enabled!(target: REFUSALS, tracing::Level::INFO)
}

#[cfg(test)]
#[path = "audit_tests.rs"]
mod tests;
