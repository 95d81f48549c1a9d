//! Authentication of the admin API. Only the root user is accepted, with Signature Version 4 in the
//! `Authorization` header and a signed SHA-256 of the body.
//!
//! Presigned URLs are refused: they do not sign the body, and a link that removes a volume would be
//! dangerous. Bodies without a signed SHA-256 are refused as well. The body is read after authentication.

use std::sync::Arc;
use std::time::Duration;

use actix_web::HttpRequest;
use parking_lot::Mutex;

use super::error::AdminError;
use super::error::AdminErrorKind;
use crate::auth::CredentialProvider;
use crate::auth::PayloadVerification;
use crate::auth::RequestHead;
use crate::auth::Verifier;
use crate::base::Identity;
use crate::base::Sha256Digest;
use crate::base::Timestamp;
use crate::sys::clock::Clock;

/// Minimum time between two log lines about refused requests.
const LOG_EVERY: Duration = Duration::from_secs(10);

/// Checks that requests of the admin API are signed by the root user.
pub struct AdminAuthenticator {
    verifier: Verifier,
    keys: Box<dyn CredentialProvider + Send + Sync>,
    clock: Arc<dyn Clock>,
    refused: Mutex<RefusedRequests>,
}

/// Refused requests that are not yet in the log.
#[derive(Default)]
struct RefusedRequests {
    count: u64,
    logged: Option<Timestamp>,
}

impl AdminAuthenticator {
    /// Creates an authenticator that accepts the access keys of `keys`.
    pub fn new(
        verifier: Verifier,
        keys: Box<dyn CredentialProvider + Send + Sync>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { verifier, keys, clock, refused: Mutex::default() }
    }

    /// Returns the current time of the clock that signatures are checked with.
    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Authenticates a request. Returns the SHA-256 that its body must have.
    pub(super) fn authenticate(&self, request: &HttpRequest) -> Result<Sha256Digest, AdminError> {
        self.verify(request).inspect_err(|error| self.log_refusal(request, error))
    }

    fn verify(&self, request: &HttpRequest) -> Result<Sha256Digest, AdminError> {
        if !request.headers().contains_key("authorization") {
            return Err(AdminError::new(
                AdminErrorKind::Unsigned,
                "sign the request with the root credentials: Signature Version 4 in the Authorization header, for the \
                 service s3; presigned URLs are not accepted",
            ));
        }
        let headers: Vec<(&str, &[u8])> =
            request.headers().iter().map(|(name, value)| (name.as_str(), value.as_bytes())).collect();
        let head = RequestHead {
            method: request.method().as_str(),
            path: request.uri().path(),
            query: request.uri().query().unwrap_or_default(),
            headers: &headers,
        };
        let authenticated = self.verifier.authenticate(&head, self.keys.as_ref(), self.now())?;
        match authenticated.identity() {
            Identity::Authenticated(caller) if caller.is_operator() => {}
            Identity::Authenticated(_) => {
                return Err(AdminError::new(
                    AdminErrorKind::Forbidden,
                    "only the root user of the deployment may use the admin API",
                ));
            }
            Identity::Anonymous => {
                return Err(AdminError::new(AdminErrorKind::Unsigned, "the request is not signed"));
            }
        }
        match authenticated.into_payload() {
            PayloadVerification::Sha256(digest) => Ok(digest),
            PayloadVerification::Unsigned | PayloadVerification::AwsChunked(_) => Err(AdminError::invalid(
                "x-amz-content-sha256 must be the SHA-256 of the body; unsigned and chunked bodies are not accepted",
            )),
        }
    }

    /// Logs refused requests, so that operators notice attempts to guess keys. At most one warning per
    /// [`LOG_EVERY`] keeps the log short.
    fn log_refusal(&self, request: &HttpRequest, error: &AdminError) {
        let peer = request.peer_addr();
        tracing::debug!(?peer, path = request.path(), refusal = %error, "refused a request to the admin API");
        let (now, mut refused) = (self.now(), self.refused.lock());
        refused.count += 1;
        if refused.logged.is_none_or(|logged| now.since(logged) >= LOG_EVERY || now < logged) {
            tracing::warn!(?peer, count = refused.count, last = %error, "refused requests to the admin API; check who sends them if this continues");
            *refused = RefusedRequests { count: 0, logged: Some(now) };
        }
    }
}
