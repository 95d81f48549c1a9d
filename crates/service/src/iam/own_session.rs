//! AssumeRole as MinIO has it. MinIO has no roles: the call returns temporary credentials with the caller's own permissions,
//! limited by a session policy. Its SDKs send no role, and those of AWS need a placeholder.

use super::Error;
use super::context::IamContext;
use super::session;
use super::session::SessionPolicies;
use super::session::TemporaryCredentials;
use crate::auth::SessionSource;
use crate::policy::minio;
use crate::s3::error_code::ErrorCode;

/// Default length of a session in seconds, as on MinIO.
const SECONDS: u32 = 3600;

/// Longest session in seconds, as on MinIO: 365 days.
const SECONDS_MAX: u32 = 31_536_000;

/// Returns whether AssumeRole with this ARN asks for a session of the caller itself. An ARN of IAM is a placeholder only for
/// callers from MinIO, and only if its account does not exist. A role that was deleted must not give way to the caller's own
/// permissions.
pub async fn is_meant(call: &IamContext<'_>, role_arn: Option<&str>) -> Result<bool, Error> {
    let Some(arn) = role_arn.filter(|arn| arn.starts_with("arn:aws:iam:")) else { return Ok(true) };
    let is_from_minio = call.caller.is_operator() || call.context.permissions.has_minio();
    let Some(account) = arn.split(':').nth(4).and_then(|account| account.parse().ok()) else {
        return Ok(is_from_minio);
    };
    Ok(is_from_minio && call.service.canonical_id(account).await?.is_none())
}

/// Issues the credentials. They need no permission, but a Deny for `sts:AssumeRole` refuses them. As on MinIO, a service account
/// gets none.
pub async fn issue(
    call: &IamContext<'_>,
    seconds: Option<u32>,
    mut policies: SessionPolicies,
) -> Result<TemporaryCredentials, Error> {
    call.require_long_term_credentials()?;
    if !call.allows_unless_denied(&call.caller.arn, &[]) {
        return Err(call.deny(call.action, &call.caller.arn));
    }
    if !call.inherited_limits().await?.policies.is_empty() {
        return Err(Error::with(
            ErrorCode::AccessDenied,
            "A service account cannot call AssumeRole without a role.",
        ));
    }
    let seconds = seconds.unwrap_or(SECONDS);
    if !(session::SECONDS_MIN..=SECONDS_MAX).contains(&seconds) {
        let message = format!("DurationSeconds must be between {} and {SECONDS_MAX}", session::SECONDS_MIN);
        return Err(Error::with(ErrorCode::ValidationError, message));
    }
    policies.policy = policies.policy.as_deref().map(minio::adopt);
    policies.check(call.service, call.account).await?;
    let source = SessionSource::Holder { access_key: call.caller.access_key.clone() };
    let expires = call.session_expiry(seconds).await?;
    session::issue(
        call.service,
        session::new(call.service, call.account, source, expires, policies),
        call.lineage(),
    )
}
