//! Requests that the gateway refuses: the audit log has all of them, and failed authentications are counted.

use super::Arrival;
use super::rate_limit::LIMIT_ELEMENT;
use super::rate_limit::RateLimiter;
use crate::auth::UnverifiedCredentials;
use crate::base::Caller;
use crate::iam::audit;
use crate::iam::audit::AuditEntry;
use crate::policy::RequiredPermission;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

impl Arrival<'_> {
    /// Records a request that exceeds a limit or fails to authenticate. `caller` is the sender, if it is
    /// authenticated. Returns the error to send. Other errors are returned unchanged.
    pub(crate) fn refuse(&self, limiter: &RateLimiter, caller: Option<&Caller>, error: Error) -> Error {
        let is_failure = caller.is_none() && denies_access(error.code);
        let slow_down =
            is_failure.then(|| limiter.count_failure(self.request, &self.client, error.code)).flatten();
        let limit = slow_down.as_ref().unwrap_or(&error).element_value(LIMIT_ELEMENT);
        if is_failure || limit.is_some() {
            self.audit(caller, &error, limit);
        }
        slow_down.unwrap_or(error)
    }

    /// Writes the audit record. `rule` is the limit that the request exceeds.
    pub(super) fn audit(&self, caller: Option<&Caller>, error: &Error, rule: Option<&str>) {
        if !audit::logs_denials() {
            return;
        }
        let (bucket, key) = (self.target.bucket.as_ref(), self.target.key.as_ref());
        let permission = RequiredPermission::new(self.action, bucket, key);
        let claimed_key = self.request.with_head(UnverifiedCredentials::of).map(|claimed| claimed.access_key);
        // The access key of a POST form is among its fields. The error contains it.
        let claimed_key = claimed_key.as_deref().or_else(|| error.element_value("AWSAccessKeyId"));
        let entry = AuditEntry {
            request_id: self.id,
            address: self.client.address,
            caller,
            claimed_key: claimed_key.filter(|key| is_safe_to_log(key, error.code)),
            operation: self.operation,
            action: permission.action,
            resource: &permission.resource.arn(),
        };
        entry.refused(error.code.as_str(), rule);
    }
}

/// Returns whether an error rejects a key, a password or a token, if the sender is not authenticated. `NoSuchEntity`
/// rejects the token of a share link or the code of an invitation.
pub(super) fn denies_access(code: ErrorCode) -> bool {
    use ErrorCode as E;
    match code {
        E::InvalidToken | E::ExpiredToken | E::InvalidIdentityToken | E::ExpiredTokenException => true,
        E::NoSuchEntity => true,
        // The password was right, or the request had no credentials at all.
        E::PasswordResetRequired | E::MissingAuthenticationToken => false,
        _ => code.status() == 403,
    }
}

/// Returns whether an access key can be logged. An unknown key may be a secret that a user entered in the
/// wrong field. If the signature does not match, the key exists, so it is not a secret. Other keys are logged
/// only if they look like an access key id of AWS or Holdall: twenty capital letters and digits.
fn is_safe_to_log(key: &str, code: ErrorCode) -> bool {
    let is_id_byte = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit();
    code == ErrorCode::SignatureDoesNotMatch || (key.len() == 20 && key.bytes().all(is_id_byte))
}
