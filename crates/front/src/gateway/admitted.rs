//! An admitted request, and its three ways to `ops` and `iam`: an operation of S3, a ZIP archive, and a call.
//!
//! Each way applies the limit by key and the overall limit, once for a request. Operations and archives count when
//! they are allowed. A call finds out its permissions while it runs, so it counts if it is signed. So anonymous
//! clients cannot use up the overall limit with requests that are denied.

use std::borrow::Cow;
use std::cell::Cell;

use super::Arrival;
use super::ClientInfo;
use super::Gateway;
use super::proof::VerifiedSender;
use super::rate_limit::ByteAccounts;
use super::rate_limit::RETRY_AFTER;
use super::refusal::denies_access;
use super::request_queue::RequestTurn;
use super::revocation_check::RevocationCheck;
use crate::base::Identity;
use crate::base::Lineage;
use crate::ops::ClaimedCaller;
use crate::ops::LastingAccess;
use crate::ops::OperationContext;
use crate::ops::OperationRequest;
use crate::ops::RequestBuckets;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::object::zip;
use crate::ops::object::zip::ZipStream;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::sys::timer;
use crate::sys::trace;

/// Anonymous calls whose `AccessDenied` is in the audit log already, with the user or role that they name.
const AUDITED_BY_IAM: [&str; 5] = [
    "sign-in",
    "provider-code",
    "AssumeRoleWithWebIdentity",
    "AssumeRoleWithClientGrants",
    "AssumeRoleWithLDAPIdentity",
];

/// Name in metrics and audit records for the limits that `iam` has on passwords and registrations.
const ATTEMPTS_LIMIT: &str = "attempts";

/// A request that has passed [`Gateway::admit`].
pub struct Admitted<'a> {
    pub(super) gateway: &'a Gateway,
    pub(super) arrival: Arrival<'a>,
    sender: VerifiedSender,
    /// Row of the bucket that the request is sent to.
    pub buckets: RequestBuckets,
    /// `None` after the request was counted against the limits.
    byte_accounts: Cell<Option<&'a mut ByteAccounts>>,
    _turn: Option<RequestTurn>,
}

/// An operation of S3 that waits for its authorization.
pub struct PendingOperation<'a, 'r> {
    admitted: &'a Admitted<'r>,
    context: RequestContext<'a>,
}

/// Headers and parameters of a request, with what only the gateway knows about it.
pub struct AdmittedValues<'a> {
    request: &'a dyn RequestValues,
    lineage: Option<&'a Lineage>,
    endpoint: RequestEndpoint<'a>,
}

impl<'a> AdmittedValues<'a> {
    pub(super) fn new(gateway: &'a Gateway, arrival: &Arrival<'a>, caller: &'a ClaimedCaller) -> Self {
        let endpoint = RequestEndpoint { region: gateway.service.region(), tls_version: arrival.tls_version };
        Self { request: arrival.request, lineage: caller.lineage(), endpoint }
    }
}

impl RequestValues for AdmittedValues<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.request.header(name)
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }

    fn lineage(&self) -> Option<&Lineage> {
        self.lineage
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        Some(self.endpoint)
    }
}

impl<'r> Admitted<'r> {
    pub(super) const fn new(
        gateway: &'r Gateway,
        arrival: Arrival<'r>,
        sender: VerifiedSender,
        buckets: RequestBuckets,
        byte_accounts: &'r mut ByteAccounts,
        turn: Option<RequestTurn>,
    ) -> Self {
        Self { gateway, arrival, sender, buckets, byte_accounts: Cell::new(Some(byte_accounts)), _turn: turn }
    }

    /// Returns the sender of the request.
    pub const fn identity(&self) -> &Identity {
        &self.sender.identity
    }

    /// Returns the credentials that were verified.
    pub(crate) const fn caller(&self) -> &ClaimedCaller {
        &self.sender.caller
    }

    /// Returns the check of the credentials for the end of the body. It must be called before the body is read.
    pub(crate) fn revocation_check(&self) -> RevocationCheck {
        RevocationCheck::new(&self.gateway.service, self.sender.verified(), timer::now())
    }

    /// Returns address and TLS state of the client.
    pub const fn client(&self) -> ClientInfo {
        self.arrival.client
    }

    /// Returns the values that conditions of policies read, with the headers and parameters of `request`.
    pub fn values<'a>(&'a self, request: &'a dyn RequestValues) -> AdmittedValues<'a> {
        AdmittedValues { request, ..AdmittedValues::new(self.gateway, &self.arrival, self.caller()) }
    }

    /// Prepares an operation of S3. Conditions of policies read `values`.
    pub fn operation<'a>(
        &'a self,
        operation: Operation,
        values: &'a AdmittedValues<'a>,
    ) -> PendingOperation<'a, 'r> {
        PendingOperation { admitted: self, context: self.context(operation.name(), values) }
    }

    /// Runs a call of IAM, STS or an admin API. An anonymous call that is denied has sent a wrong password or token,
    /// and counts as a failed authentication.
    pub async fn call<T>(
        &self,
        name: &str,
        run: impl AsyncFnOnce(&Service, RequestContext<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let is_anonymous = self.identity().caller().is_none();
        if !is_anonymous {
            self.count()?;
        }
        let (limiter, arrival) = (&self.gateway.limiter, Arrival { operation: name, ..self.arrival });
        let values = self.values(arrival.request);
        match run(&self.gateway.service, self.context(name, &values)).await {
            Err(error) if is_anonymous && denies_access(error.code) => {
                Err(match error.code == ErrorCode::AccessDenied && AUDITED_BY_IAM.contains(&name) {
                    true => {
                        limiter.count_failure(arrival.request, &arrival.client, error.code).unwrap_or(error)
                    }
                    false => arrival.refuse(limiter, None, error),
                })
            }
            Err(error) if error.element_value(RETRY_AFTER).is_some() => {
                self.gateway.metrics.limited(ATTEMPTS_LIMIT);
                arrival.audit(self.identity().caller(), &error, Some(ATTEMPTS_LIMIT));
                Err(error)
            }
            result => result,
        }
    }

    /// Starts an archive of these keys and folders. The archive authorizes each of its objects.
    pub async fn zip(&self, bucket: BucketName, items: Vec<String>) -> Result<ZipStream, Error> {
        let values = self.values(self.arrival.request);
        let access = LastingAccess::new(&self.gateway.service, self.caller(), &self.context("", &values));
        let archive = zip::start(access, bucket, items).await?;
        self.count()?;
        Ok(archive)
    }

    fn context<'a>(&'a self, operation: &'a str, request: &'a AdmittedValues<'a>) -> RequestContext<'a> {
        let VerifiedSender { identity, caller, signed, .. } = &self.sender;
        RequestContext {
            identity,
            permissions: caller.permissions(identity),
            request,
            source_ip: self.arrival.client.address,
            is_secure: self.arrival.client.is_secure,
            signed: *signed,
            request_id: self.arrival.id,
            operation,
        }
    }

    /// Counts the request against the limit of its key and the overall limit, unless it was counted before.
    fn count(&self) -> Result<(), Error> {
        let Some(byte_accounts) = self.byte_accounts.take() else { return Ok(()) };
        let (limiter, identity) = (&self.gateway.limiter, self.identity());
        let counted = limiter.admit(identity, byte_accounts, timer::now());
        counted.map_err(|error| self.arrival.refuse(limiter, identity.caller(), error))
    }
}

impl PendingOperation<'_, '_> {
    /// Authorizes the operation. Returns its context, and the rows of the buckets that it names.
    pub async fn authorize<'a>(
        &'a self,
        request: OperationRequest<'a>,
    ) -> Result<(OperationContext<'a>, RequestBuckets), Error> {
        let (admitted, _span) = (self.admitted, trace::span("authorize"));
        let (service, source) = (&admitted.gateway.service, request.source.map(|source| source.bucket));
        let buckets = service.with_source(admitted.buckets.clone(), source).await?;
        let operation = service.call(&self.context, request, buckets.clone()).await?;
        admitted.count()?;
        Ok((operation.sent_by(service, &admitted.sender.caller), buckets))
    }
}
