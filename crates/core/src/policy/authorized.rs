//! Proof that a caller is authorized.

use std::sync::Arc;

use super::AccessRequest;
use super::decision::evaluate_within_limit;
use super::evaluate;
use super::evaluation_context::STEPS_MAX;
use crate::base::Caller;
use crate::base::Identity;

/// The request is not allowed. The error contains no reason, because clients must not learn which policy
/// denied them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("access denied")]
pub struct Denied;

/// Proof that a caller is authenticated, and that [`authorize`] allowed its access requests. Only
/// [`authorize`] and [`defer_authorization`] create one; the latter proves less.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authorized {
    caller: Option<Arc<Caller>>,
}

/// Canonical user id of anonymous callers, as on AWS.
pub const ANONYMOUS_CANONICAL_ID: &str = "65a011a29cdf8ec533ec3d1ccaae921c";

impl Authorized {
    /// Returns the caller; `None` if the request is anonymous.
    pub fn caller(&self) -> Option<&Caller> {
        self.caller.as_deref()
    }

    /// Returns the canonical user id of the caller's account, which owns what the caller creates: 64
    /// hexadecimal digits.
    pub fn canonical_id(&self) -> &str {
        self.caller().map_or(ANONYMOUS_CANONICAL_ID, |caller| &caller.canonical_id)
    }

    fn for_identity(identity: &Identity) -> Self {
        match identity {
            Identity::Authenticated(caller) => Self { caller: Some(Arc::clone(caller)) },
            Identity::Anonymous => Self { caller: None },
        }
    }
}

/// Authorizes all access requests, which must have the same identity. An empty list is denied, so an
/// operation without required permissions cannot run by mistake.
///
/// # Errors
/// [`Denied`] if one of the requests is not allowed.
pub fn authorize(requests: &[AccessRequest<'_>]) -> Result<Authorized, Denied> {
    let identity = requests.first().ok_or(Denied)?.identity;
    let is_allowed =
        |request: &AccessRequest<'_>| request.identity == identity && evaluate(request).is_allowed;
    if requests.iter().all(is_allowed) { Ok(Authorized::for_identity(identity)) } else { Err(Denied) }
}

/// The patterns of the policies take more steps for a request than one access may.
#[derive(Debug, thiserror::Error)]
#[error("Access Denied: the patterns of the policies take more than {STEPS_MAX} steps for this request")]
pub struct TooManySteps;

/// Authorizes one access request of an operation of S3. `None` is a denial.
pub fn authorize_one(
    request: &AccessRequest<'_>,
    operation: &str,
) -> Result<Option<Authorized>, TooManySteps> {
    let decision = evaluate_within_limit(request, operation).ok_or(TooManySteps)?;
    Ok(decision.is_allowed.then(|| Authorized::for_identity(request.identity)))
}

/// Returns a proof of the identity alone. It is for operations on many items, each of which [`authorize`]
/// checks separately.
pub fn defer_authorization(identity: &Identity) -> Authorized {
    Authorized::for_identity(identity)
}
