//! Authentication of the admin API. Only the root user is accepted, with Signature Version 4 in the
//! `Authorization` header and a signed SHA-256 of the body.
//!
//! Presigned URLs are refused: they do not sign the body, and a link that removes a volume would be
//! dangerous. Bodies without a signed SHA-256 are refused as well. The body is read after authentication.

use std::sync::Arc;

use actix_web::HttpRequest;

use super::error::AdminError;
use super::error::AdminErrorKind;
use crate::auth::CredentialProvider;
use crate::auth::PayloadVerification;
use crate::auth::Verifier;
use crate::base::Identity;
use crate::base::Sha256Digest;
use crate::base::Timestamp;
use crate::gateway::Arrival;
use crate::gateway::Gateway;
use crate::gateway::request::Request;
use crate::sys::clock::Clock;

/// Checks that requests of the admin API are signed by the root user.
pub struct AdminAuthenticator {
    verifier: Verifier,
    keys: Box<dyn CredentialProvider + Send + Sync>,
    clock: Arc<dyn Clock>,
}

impl AdminAuthenticator {
    /// Creates an authenticator that accepts the access keys of `keys`.
    pub fn new(
        verifier: Verifier,
        keys: Box<dyn CredentialProvider + Send + Sync>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { verifier, keys, clock }
    }

    /// Returns the current time of the clock that signatures are checked with.
    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Authenticates a request. Returns the SHA-256 that its body must have. `gateway` counts and audits wrong
    /// credentials.
    pub(super) fn authenticate(
        &self,
        request: &HttpRequest,
        gateway: Option<&Gateway>,
    ) -> Result<Sha256Digest, AdminError> {
        if !request.headers().contains_key("authorization") {
            return Err(AdminError::new(
                AdminErrorKind::Unsigned,
                "sign the request with the root credentials: Signature Version 4 in the Authorization header, for the \
                 service s3; presigned URLs are not accepted",
            ));
        }
        let head = Request::new(request)?;
        let verified =
            head.with_head(|head| self.verifier.authenticate(head, self.keys.as_ref(), self.now()));
        let authenticated = verified.map_err(|error| match gateway {
            Some(gateway) => {
                let (id, limiter) = (gateway.new_request_id(), &gateway.limiter);
                Arrival::of_call("Admin", &head, id, limiter.client(request)).refuse(
                    limiter,
                    None,
                    error.into(),
                )
            }
            None => error.into(),
        })?;
        match authenticated.identity() {
            Identity::Authenticated(caller) if caller.is_operator() => {}
            Identity::Authenticated(_) => {
                return Err(AdminError::new(
                    AdminErrorKind::Forbidden,
                    "only the root user of the deployment may use the admin API",
                ));
            }
            Identity::Anonymous => return Err(AdminError::unsigned()),
        }
        match authenticated.into_payload() {
            PayloadVerification::Sha256(digest) => Ok(digest),
            PayloadVerification::Unsigned | PayloadVerification::AwsChunked(_) => Err(AdminError::invalid(
                "x-amz-content-sha256 must be the SHA-256 of the body; unsigned and chunked bodies are not accepted",
            )),
        }
    }
}
