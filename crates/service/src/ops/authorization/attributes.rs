//! Requests whose body sets an attribute of a version, or an ACL. Conditions read it there, as they read it in the headers of an upload.

use std::borrow::Cow;

use super::Authorizer;
use super::RequestedChange;
use super::acl_headers;
use super::required_permissions::required_permissions;
use super::required_permissions::sets_acl;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::ops::object::ObjectRef;
use crate::policy;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::acl::Grant;
use crate::s3::acl::grant_headers;
use crate::s3::date;
use crate::s3::encryption::KMS;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::store::Bucket;
use crate::store::Object;

/// A value that conditions read in a header, and that a request has elsewhere.
#[derive(Clone, Copy)]
pub(in crate::ops) enum RequestedAttribute<'a> {
    /// `None` removes the retention.
    Retention(Option<Retention>),
    LegalHold(bool),
    /// The id of a key of SSE-KMS.
    Key(&'a str),
    /// The ETags that the source of a rename must have. `If-Match` is about its destination.
    SourceMatch(Option<&'a str>),
    /// The headers that are equivalent to the document of an ACL.
    Acl(&'a [(&'static str, String)]),
}

impl OperationContext<'_> {
    /// Authorizes the request for an attribute, and lets `change` apply it.
    pub(in crate::ops) async fn set_attribute(
        &self,
        name: &ObjectRef,
        attribute: RequestedAttribute<'_>,
        change: impl AsyncFn(&Bucket, &mut Object) -> Result<(), Error>,
    ) -> Result<(), Error> {
        // A caller without the permission must learn nothing about the version.
        Box::pin(self.authorize_attribute(attribute)).await?;
        let changed = self.update_metadata(name, async |bucket, object| {
            // Its tags may have changed since.
            Box::pin(self.authorize_attribute(attribute)).await?;
            change(bucket.as_ref(), object).await
        });
        changed.await.map(drop)
    }

    /// Returns whether the caller has a permission for a request that sets this retention. A denial is not logged.
    pub(in crate::ops) async fn is_allowed_with(
        &self,
        permission: &RequiredPermission<'_>,
        retention: Option<Retention>,
    ) -> Result<bool, Error> {
        let request = WithAttribute {
            request: self.context.request,
            attribute: RequestedAttribute::Retention(retention),
        };
        let context = RequestContext { request: &request, ..*self.context };
        let buckets = self.buckets.borrow().clone();
        Authorizer { service: self.service, context: &context, buckets: &buckets }
            .is_allowed(permission)
            .await
    }

    /// Authorizes the grants of PutObjectAcl or PutBucketAcl if they came in a document. `None` is the private ACL.
    pub(in crate::ops) async fn authorize_acl(
        &self,
        acl: Option<&[Grant]>,
        owner: &str,
        bucket_owner: &str,
    ) -> Result<(), Error> {
        let Some(grants) = acl.filter(|_| !sets_acl(self.context.request)) else { return Ok(()) };
        let headers = acl_headers::of_document(grants, owner, bucket_owner);
        Box::pin(self.authorize_attribute(RequestedAttribute::Acl(&headers))).await
    }

    /// Refuses grants for access logs that the caller must not make in this request, or in an upload to the key of a log.
    pub(in crate::ops) async fn authorize_log_grants(
        &self,
        target: &BucketName,
        key: &ObjectKey,
        grants: &[Grant],
    ) -> Result<(), Error> {
        let headers = grant_headers(grants, &[self.authorized.canonical_id()]);
        if headers.is_empty() {
            return Ok(());
        }
        let request =
            WithAttribute { request: self.context.request, attribute: RequestedAttribute::Acl(&headers) };
        let context = RequestContext { request: &request, ..*self.context };
        let buckets = self.buckets.borrow().clone();
        let authorizer = Authorizer { service: self.service, context: &context, buckets: &buckets };
        let own = required_permissions(&self.operation_request, self.context.request);
        let on_log = ["s3:PutObject", "s3:PutObjectAcl"]
            .map(|action| RequiredPermission::new(action, Some(target), Some(key)));
        for (permission, is_new) in
            own.iter().map(|own| (own, false)).chain(on_log.iter().map(|on_log| (on_log, true)))
        {
            let change = RequestedChange { is_new, ..RequestedChange::default() };
            let loaded = authorizer.load_target(permission, change).await?;
            let grantees = authorizer.grantees(permission, loaded.as_ref(), None).await?;
            if authorizer.with_request(permission, loaded.as_ref(), change, &grantees, policy::forbids_acl) {
                self.context.log_denial(permission);
                return Err(Error::new(ErrorCode::AccessDenied));
            }
        }
        Ok(())
    }

    async fn authorize_attribute(&self, attribute: RequestedAttribute<'_>) -> Result<(), Error> {
        self.require_with(&required_permissions(&self.operation_request, self.context.request), attribute)
            .await
    }

    /// Requires permissions for a request with this attribute.
    pub(in crate::ops) async fn require_with(
        &self,
        permissions: &[RequiredPermission<'_>],
        attribute: RequestedAttribute<'_>,
    ) -> Result<(), Error> {
        let request = WithAttribute { request: self.context.request, attribute };
        let context = RequestContext { request: &request, ..*self.context };
        let buckets = self.buckets.borrow().clone();
        let authorizer = Authorizer { service: self.service, context: &context, buckets: &buckets };
        authorizer.require(permissions, RequestedChange::default()).await.map(drop)
    }
}

/// The request as if it had an attribute in its headers. Its own such headers have no effect, so they do not count.
struct WithAttribute<'a> {
    request: &'a dyn RequestValues,
    attribute: RequestedAttribute<'a>,
}

impl RequestValues for WithAttribute<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        use RequestedAttribute as A;
        Some(match (name, self.attribute) {
            ("x-amz-object-lock-mode", A::Retention(retention)) => retention?.mode.name().into(),
            ("x-amz-object-lock-retain-until-date", A::Retention(retention)) => {
                date::iso(retention?.until).into()
            }
            ("x-amz-object-lock-legal-hold", A::LegalHold(true)) => "ON".into(),
            ("x-amz-object-lock-legal-hold", A::LegalHold(false)) => "OFF".into(),
            ("x-amz-server-side-encryption", A::Key(_)) => KMS.into(),
            ("x-amz-server-side-encryption-aws-kms-key-id", A::Key(id)) => id.into(),
            ("if-match", A::SourceMatch(tags)) => tags?.into(),
            (_, A::Acl(headers)) if name == "x-amz-acl" || name.starts_with("x-amz-grant-") => {
                headers.iter().find(|(known, _)| *known == name)?.1.as_str().into()
            }
            _ if name.starts_with("x-amz-object-lock-") => return None,
            _ => self.request.header(name)?,
        })
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }
}
