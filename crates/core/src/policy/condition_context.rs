//! Values that conditions can read.

use std::borrow::Cow;
use std::net::IpAddr;

use crate::base::Lineage;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
use crate::s3::acl::GranteeAccount;

/// Headers and query parameters of a request. Condition keys that the server derives are not read from here,
/// so a request cannot set them.
pub trait RequestValues {
    /// Returns the value of a header. `name` is in lower case.
    fn header(&self, name: &str) -> Option<Cow<'_, str>>;
    /// Returns the value of a query parameter.
    fn parameter(&self, name: &str) -> Option<&str>;
    /// Returns the lineage of the credentials as the gateway has verified them. Policies do not read it.
    #[doc(hidden)]
    fn lineage(&self) -> Option<&Lineage> {
        None
    }
    /// Returns where the request has arrived. A view of another request must return the endpoint of that request.
    #[doc(hidden)]
    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        None
    }
    /// Returns the accounts in the grant headers. Only the view that is passed to the policies needs them.
    #[doc(hidden)]
    fn grantees(&self) -> &[GranteeAccount] {
        &[]
    }
}

/// Properties of the server and the connection on which a request has arrived.
#[derive(Debug, Clone, Copy)]
pub struct RequestEndpoint<'a> {
    /// `aws:RequestedRegion`: the region of the deployment. The region of a signature is the client's choice.
    pub region: &'a str,
    /// `s3:TlsVersion`, such as `1.3`; `None` without TLS.
    pub tls_version: Option<&'static str>,
}

/// For accesses that do not come from an HTTP request: no headers and no parameters.
pub struct NoRequestValues;

impl RequestValues for NoRequestValues {
    fn header(&self, _: &str) -> Option<Cow<'_, str>> {
        None
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        None
    }
}

/// Values of the condition keys for one request.
pub struct ConditionContext<'a> {
    /// `aws:CurrentTime`.
    pub now: Timestamp,
    /// `aws:SourceIp`.
    pub source_ip: Option<IpAddr>,
    /// `aws:SecureTransport`.
    pub is_secure: bool,
    /// Type, version and time of the signature; `None` if the request is not signed.
    pub signed: Option<SignatureInfo>,
    /// Headers and query parameters of the request.
    pub request: &'a dyn RequestValues,
    /// `s3:ExistingObjectTag/…`.
    pub existing_tags: &'a [(String, String)],
    /// `s3:RequestObjectTag/…`, `aws:RequestTag/…`.
    pub request_tags: &'a [(String, String)],
    /// `aws:ResourceTag/…`, `iam:ResourceTag/…`: tags of the user, role or bucket.
    pub resource_tags: &'a [(String, String)],
    /// Other keys by their full names: keys of one service, such as `sts:ExternalId`, and keys that only the
    /// server can set, such as `aws:SourceArn`. They take precedence over values in the request. A name that
    /// occurs several times has several values.
    pub others: &'a [(&'a str, String)],
}
