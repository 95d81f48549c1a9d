//! Attributes that a write takes from an existing object: in a rename, an append, a copy, or a restore from the trash.
//!
//! The request has no headers for them. So it is authorized once more, as the upload that would create the same object. An
//! attribute that the bucket gives to every upload needs no header, and is left out.

use std::borrow::Cow;

use super::Authorizer;
use super::RequestedChange;
use super::acl_headers;
use super::bucket_access::BucketAccessControl;
use super::required_permissions::attribute_actions;
use super::upload_headers::tagging_header;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::ops::bucket::configured;
use crate::policy;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::date;
use crate::s3::encryption::AES256;
use crate::s3::encryption::KMS;
use crate::s3::encryption::key_name;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::object_lock::Retention;
use crate::s3::operation::Operation;
use crate::store::records;
use crate::store::records::BucketObjectLock;
use crate::store::records::KeyHolder;

type Headers = Vec<(&'static str, String)>;

/// The attributes that a new version takes from its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::ops) enum Inheritance {
    /// CopyObject, which requires the action for its tags itself.
    Tags,
    /// A copy of the file layer: also storage class, encryption and redirect.
    Storage,
    /// A rename, an append or a restore: also ACL and locks.
    All,
}

/// Returns the attributes of [`Inheritance::All`] for a comparison, except the encryption, which the store compares.
pub(in crate::ops) fn inheritable(records::Object { head, body }: &records::Object) -> impl PartialEq {
    (
        &head.owner,
        &head.storage_class,
        &body.tags,
        &body.headers.website_redirect,
        &body.acl,
        body.retention,
        body.legal_hold,
    )
}

impl OperationContext<'_> {
    /// Requires that the caller may write an object with the attributes of `source` to a key.
    pub(in crate::ops) async fn require_inherited(
        &self,
        bucket: &BucketName,
        key: &ObjectKey,
        source: &records::Object,
        inheritance: Inheritance,
    ) -> Result<(), Error> {
        let buckets = self.buckets.borrow().clone();
        Box::pin(self.authorizer(&buckets).require_inherited(bucket, key, source, inheritance)).await
    }
}

impl Authorizer<'_> {
    /// Requires `s3:PutObject` with the attributes of `source`. The actions that set them need no Allow, because the
    /// caller has not chosen them, but a Deny applies.
    pub(in crate::ops) async fn require_inherited(
        &self,
        bucket: &BucketName,
        key: &ObjectKey,
        source: &records::Object,
        inheritance: Inheritance,
    ) -> Result<(), Error> {
        let access = self.service.access_control(&self.bucket(bucket).await?).await?;
        let headers = self.inherited_headers(&access, source, inheritance)?;
        let request = WithInherited { request: self.context.request, headers };
        // Policies from MinIO see the tags of an upload, and not those that CopyObject inherits.
        let operation =
            if inheritance == Inheritance::Tags { Operation::CopyObject } else { Operation::PutObject }
                .name();
        let context = RequestContext { request: &request, operation, ..*self.context };
        let authorizer = Authorizer { context: &context, ..*self };
        let owner = (inheritance == Inheritance::All).then(|| access.owner_of(source));
        let change = RequestedChange { tags: &source.body.tags, is_new: true, of_body: &[], owner };
        let on_key = |action| RequiredPermission::new(action, Some(bucket), Some(key));
        authorizer.require(&[on_key(Operation::PutObject.action())], change).await?;
        for permission in attribute_actions(&request).map(on_key) {
            let target = authorizer.load_target(&permission, change).await?;
            let grantees = authorizer.grantees(&permission, target.as_ref(), owner).await?;
            if !authorizer.is_for_ignored_acl(&permission, target.as_ref(), change)
                && !authorizer.with_request(&permission, target.as_ref(), change, &grantees, |request| {
                    policy::is_not_denied_in(request, operation)
                })
            {
                self.context.log_denial(&permission);
                return Err(Error::new(ErrorCode::AccessDenied));
            }
        }
        Ok(())
    }

    fn inherited_headers(
        &self,
        access: &BucketAccessControl,
        records::Object { head, body }: &records::Object,
        inheritance: Inheritance,
    ) -> Result<Headers, Error> {
        let mut headers = Headers::new();
        if inheritance != Inheritance::Tags {
            headers.push(("x-amz-tagging", tagging_header(&body.tags)));
            headers.push(("x-amz-storage-class", head.storage_class.clone()));
            headers.extend(
                body.headers.website_redirect.clone().map(|to| ("x-amz-website-redirect-location", to)),
            );
            if let Some(encryption) = &body.encryption {
                let default = self.service.default_key_holder(access.bucket(), None)?;
                headers.extend(encryption_headers(&encryption.holder, default.as_ref()));
            }
        }
        if inheritance == Inheritance::All {
            headers.extend(self.lock_headers(access, body)?);
            if let Some(grants) = body.acl.as_ref().filter(|_| access.acls_enabled()) {
                headers.extend(acl_headers::of_upload(grants, &head.owner, access.owner()));
            }
        }
        headers.retain(|(_, value)| !value.is_empty());
        Ok(headers)
    }

    fn lock_headers(
        &self,
        access: &BucketAccessControl,
        body: &records::ObjectBody,
    ) -> Result<Headers, Error> {
        let (mut headers, now) = (Headers::new(), self.service.clock.now());
        if body.legal_hold == Some(true) {
            headers.push(("x-amz-object-lock-legal-hold", "ON".to_owned()));
        }
        let lock = configured::<BucketObjectLock>(&access.bucket().record)?;
        let default = lock.and_then(|lock| lock.0.default).map(|default| default.from(now));
        let retention = Retention::stricter(body.retention, default);
        if let Some(retention) = retention.filter(|kept| kept.until > now && Some(*kept) != default) {
            headers.push(("x-amz-object-lock-mode", retention.mode.name().to_owned()));
            headers.push(("x-amz-object-lock-retain-until-date", date::iso(retention.until)));
        }
        Ok(headers)
    }
}

fn encryption_headers(holder: &KeyHolder, default: Option<&KeyHolder>) -> Headers {
    use KeyHolder as H;
    const METHOD: &str = "x-amz-server-side-encryption";
    match (holder, default) {
        (H::Customer, _) => vec![("x-amz-server-side-encryption-customer-algorithm", AES256.to_owned())],
        (H::Deployment { .. }, Some(H::Deployment { .. })) => Vec::new(),
        (H::Deployment { .. }, _) => vec![(METHOD, AES256.to_owned())],
        (H::KeyService { key_id, .. }, Some(H::KeyService { key_id: default, .. }))
            if key_name(key_id) == key_name(default) =>
        {
            Vec::new()
        }
        (H::KeyService { key_id, .. }, _) => {
            vec![(METHOD, KMS.to_owned()), ("x-amz-server-side-encryption-aws-kms-key-id", key_id.clone())]
        }
    }
}

/// The request with headers for the attributes that it inherits.
struct WithInherited<'a> {
    request: &'a dyn RequestValues,
    headers: Headers,
}

impl RequestValues for WithInherited<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        let inherited =
            self.headers.iter().find(|(known, _)| *known == name).map(|(_, value)| Cow::from(value));
        // An append can repeat the grants and the key of its object, in the spelling that a policy requires.
        match name.starts_with("x-amz-grant-") || name.ends_with("-kms-key-id") {
            true => self.request.header(name).or(inherited),
            false => inherited.or_else(|| self.request.header(name)),
        }
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }
}
