//! Access that outlasts the handler of its request: an archive that is being sent, a listener, or a trace. It is authorized again
//! and again, with the credentials and policies as they are then.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;

use super::ClaimedCaller;
use super::Error;
use super::OperationContext;
use super::RequestContext;
use super::Service;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::SignatureInfo;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;

/// Headers that policy conditions can read.
const KEPT_HEADERS: [&str; 2] = ["user-agent", "referer"];

/// Sender of a request, with all that policies know about it.
pub struct LastingAccess {
    pub service: Arc<Service>,
    pub identity: Identity,
    pub caller: ClaimedCaller,
    pub source_ip: Option<IpAddr>,
    pub is_secure: bool,
    pub tls_version: Option<&'static str>,
    pub signed: Option<SignatureInfo>,
    pub request_id: RequestId,
    pub headers: Vec<(&'static str, String)>,
}

impl<'a> OperationContext<'a> {
    /// Adds the credentials that the gateway has verified.
    #[doc(hidden)]
    pub const fn sent_by(mut self, service: &'a Arc<Service>, caller: &'a ClaimedCaller) -> Self {
        self.sender = Some((service, caller));
        self
    }

    /// Returns the sender for later authorizations. `None` if the operation did not come through the gateway.
    pub(super) fn lasting_access(&self) -> Option<LastingAccess> {
        let (service, caller) = self.sender?;
        Some(LastingAccess::new(service, caller, self.context))
    }
}

impl LastingAccess {
    /// Keeps the sender of a request. `caller` has the credentials that the gateway has verified.
    pub fn new(service: &Arc<Service>, caller: &ClaimedCaller, context: &RequestContext<'_>) -> Self {
        let header = |name| Some((name, context.request.header(name)?.into_owned()));
        Self {
            service: Arc::clone(service),
            identity: context.identity.clone(),
            caller: caller.clone(),
            source_ip: context.source_ip,
            is_secure: context.is_secure,
            tls_version: context.request.endpoint().and_then(|endpoint| endpoint.tls_version),
            signed: context.signed,
            request_id: context.request_id,
            headers: KEPT_HEADERS.into_iter().filter_map(header).collect(),
        }
    }

    /// Requires that the credentials are still valid, and that their policies allow an action on everything of this owner.
    pub async fn require(&mut self, action: &str, owner: &str, prefix: Option<&str>) -> Result<(), Error> {
        // This fetches the changes of other servers.
        self.service.store.refresh().await?;
        let is_valid = self.refresh().await?;
        let session = self.identity.caller().and_then(|caller| caller.session.as_ref());
        if !is_valid || session.is_some_and(|session| session.expires <= self.service.clock.now()) {
            return Err(Error::new(ErrorCode::AccessDenied));
        }
        let (values, permission) = (self.values(prefix), RequiredPermission::new(action, None, None));
        let context = RequestContext { operation: action, ..self.context(&values, Operation::Iam) };
        self.service.authorize_administration(&context, &permission, owner)
    }

    /// Returns whether the server stops, so that a reply without an end of its own must end.
    pub fn must_end(&self) -> bool {
        self.service.store.has_ended_listening()
    }

    /// Loads the current policies of the sender. Returns `false` if its credentials were revoked.
    pub(super) async fn refresh(&mut self) -> Result<bool, Error> {
        if self.identity == Identity::Anonymous {
            return Ok(true);
        }
        let Some(current) = self.service.iam.reload_caller(&self.caller).await? else { return Ok(false) };
        (self.identity, self.caller) = current;
        Ok(true)
    }

    /// Returns the values of a request with this `prefix`.
    pub(super) fn values<'a>(&'a self, prefix: Option<&'a str>) -> KeptValues<'a> {
        let endpoint = RequestEndpoint { region: self.service.region(), tls_version: self.tls_version };
        KeptValues { headers: &self.headers, prefix, endpoint }
    }

    /// Returns the context of an operation.
    pub(super) fn context<'a>(
        &'a self,
        values: &'a dyn RequestValues,
        operation: Operation,
    ) -> RequestContext<'a> {
        RequestContext {
            identity: &self.identity,
            permissions: self.caller.permissions(&self.identity),
            request: values,
            source_ip: self.source_ip,
            is_secure: self.is_secure,
            signed: self.signed,
            request_id: self.request_id,
            operation: operation.name(),
        }
    }
}

/// Headers and parameters of a request that has been answered.
pub(super) struct KeptValues<'a> {
    headers: &'a [(&'static str, String)],
    prefix: Option<&'a str>,
    endpoint: RequestEndpoint<'a>,
}

impl RequestValues for KeptValues<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.headers.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into())
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.prefix.filter(|_| name == "prefix")
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        Some(self.endpoint)
    }
}
