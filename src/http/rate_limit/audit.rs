//! Audit log entries of requests that were denied before authorization: failed authentication and rate
//! limits.

use super::LIMIT_ELEMENT;
use crate::auth::UnverifiedCredentials;
use crate::base::Identity;
use crate::http::request::Request;
use crate::http::request_log::RequestLog;
use crate::iam::audit;
use crate::iam::audit::AuditEntry;
use crate::policy::RequiredPermission;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::target::Route;

/// Writes the audit log entry of a denied request.
pub(super) fn log_denial(request: &Request<'_>, route: &Route, request_log: &RequestLog, error: &Error) {
    if !audit::logs_denials() {
        return;
    }
    let target = &route.target;
    let permission =
        RequiredPermission::new(route.operation.action(), target.bucket.as_ref(), target.key.as_ref());
    let claimed_key = request.with_head(UnverifiedCredentials::of).map(|credentials| credentials.access_key);
    // The access key of a POST form is among its fields. The error contains it.
    let claimed_key = claimed_key.as_deref().or_else(|| error.element_value("AWSAccessKeyId"));
    let entry = AuditEntry {
        request_id: request_log.id(),
        address: request_log.client.address,
        caller: request_log.identity.as_ref().and_then(Identity::caller),
        claimed_key: claimed_key.filter(|key| is_safe_to_log(key, error.code)),
        operation: route.operation.name(),
        action: permission.action,
        resource: &permission.resource.arn(),
    };
    entry.refused(error.code.as_str(), error.element_value(LIMIT_ELEMENT));
}

/// Returns whether an access key can be logged. An unknown key may be a secret that a user entered in the
/// wrong field. If the signature does not match, the key exists, so it is not a secret. Other keys are logged
/// only if they look like an access key id of AWS or Holdall: twenty capital letters and digits.
fn is_safe_to_log(key: &str, code: ErrorCode) -> bool {
    let is_id_byte = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit();
    code == ErrorCode::SignatureDoesNotMatch || (key.len() == 20 && key.bytes().all(is_id_byte))
}
