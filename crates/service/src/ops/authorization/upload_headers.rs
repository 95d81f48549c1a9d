//! Policies that require attributes of new objects, and multipart uploads. Clients send encryption, ACL, storage class, tags and
//! locks only with CreateMultipartUpload, so the parts and the completion are authorized with the headers of that request.

use std::borrow::Cow;

use super::Authorizer;
use super::LoadedTarget;
use super::RequestedChange;
use super::requested_tags;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::policy::Authorized;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::operation::Operation;
use crate::store::records::CreationHeaders;

/// The headers that have an effect only when an upload is created, and that condition keys read. None contains a secret.
const OF_CREATION: [&str; 14] = [
    "x-amz-acl",
    "x-amz-storage-class",
    "x-amz-server-side-encryption",
    "x-amz-server-side-encryption-aws-kms-key-id",
    "x-amz-object-lock-legal-hold",
    "x-amz-object-lock-mode",
    "x-amz-object-lock-retain-until-date",
    "x-amz-grant-full-control",
    "x-amz-grant-read",
    "x-amz-grant-read-acp",
    "x-amz-grant-write",
    "x-amz-grant-write-acp",
    "x-amz-website-redirect-location",
    "x-amz-tagging",
];

/// Maximum length of all stored values. No quota counts them.
const BYTES_MAX: usize = 4096;

/// Returns the headers to store with a new upload. Those that exceed the limit are left out, so they meet no policy later.
pub(in crate::ops) fn creation_headers(request: &dyn RequestValues) -> CreationHeaders {
    let mut room = BYTES_MAX;
    let stored = |name: &str| {
        let value = request.header(name)?;
        room = room.checked_sub(value.len())?;
        Some((name.to_owned(), value.into_owned()))
    };
    OF_CREATION.into_iter().filter_map(stored).collect()
}

impl Authorizer<'_> {
    /// Returns whether a permission is that to write a part of a multipart upload, or to complete it.
    pub(super) fn continues_upload(&self, permission: &RequiredPermission<'_>) -> bool {
        matches!(self.context.operation, "UploadPart" | "UploadPartCopy" | "CompleteMultipartUpload")
            && permission.action == Operation::PutObject.action()
    }

    /// Evaluates such a permission. The upload is read only if the policies deny a request without attributes. `None` is a denial.
    pub(super) async fn evaluate_for_upload(
        &self,
        permission: &RequiredPermission<'_>,
        target: &LoadedTarget<'_>,
        change: RequestedChange<'_>,
    ) -> Result<Option<Authorized>, Error> {
        let evaluate = |headers: &[(String, String)]| {
            let request = AsCreated { request: self.context.request, headers };
            let (context, tags) =
                (RequestContext { request: &request, ..*self.context }, requested_tags(&request));
            let change = RequestedChange { tags: &tags, ..change };
            Authorizer { context: &context, ..*self }.evaluate(permission, Some(target), change)
        };
        if let Some(authorized) = evaluate(&[])? {
            return Ok(Some(authorized));
        }
        let id = self.context.request.parameter("uploadId");
        let (Some(key), Some(Ok(id))) = (target.key, id.map(str::parse)) else { return Ok(None) };
        let bucket = target.bucket.bucket().record.id;
        match self.service.store.uploads().creation_headers(bucket, key, &id).await? {
            Some(headers) => evaluate(&headers),
            // An upload that was open during the upgrade goes on under the rule of its release.
            None => self.evaluate(permission, Some(target), change),
        }
    }
}

/// The request with the attributes of its upload. Its own have no effect, so they do not count.
struct AsCreated<'a> {
    request: &'a dyn RequestValues,
    headers: &'a [(String, String)],
}

impl RequestValues for AsCreated<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        if !OF_CREATION.contains(&name) {
            return self.request.header(name);
        }
        self.headers.iter().find(|(stored, _)| stored == name).map(|(_, value)| Cow::Borrowed(value.as_str()))
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }
}
