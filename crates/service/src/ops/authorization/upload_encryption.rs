//! Policies that require encryption headers, and multipart uploads. Clients send these headers only with CreateMultipartUpload, so
//! the parts and the completion are authorized with the encryption of their upload.

use std::borrow::Cow;

use super::Authorizer;
use super::LoadedTarget;
use super::RequestedChange;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::policy::Authorized;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::encryption::AES256;
use crate::s3::encryption::KMS;
use crate::s3::operation::Operation;
use crate::store::records::KeyHolder;

const ALGORITHM: &str = "x-amz-server-side-encryption";
const KEY_ID: &str = "x-amz-server-side-encryption-aws-kms-key-id";

impl Authorizer<'_> {
    /// Returns whether a permission is that to write a part of a multipart upload, or to complete it.
    pub(super) fn continues_upload(&self, permission: &RequiredPermission<'_>) -> bool {
        matches!(self.context.operation, "UploadPart" | "UploadPartCopy" | "CompleteMultipartUpload")
            && permission.action == Operation::PutObject.action()
    }

    /// Evaluates such a permission with each set of headers that can have created the upload. Those of the request have no effect,
    /// so they do not count. `None` is a denial.
    pub(super) async fn evaluate_for_upload(
        &self,
        permission: &RequiredPermission<'_>,
        target: &LoadedTarget<'_>,
        change: RequestedChange<'_>,
    ) -> Result<Option<Authorized>, Error> {
        let evaluate = |algorithm: Option<&str>, key_id: Option<&str>| {
            let request = WithEncryption { request: self.context.request, algorithm, key_id };
            let context = RequestContext { request: &request, ..*self.context };
            Authorizer { context: &context, ..*self }.evaluate(permission, Some(target), change)
        };
        if let Some(authorized) = evaluate(None, None)? {
            return Ok(Some(authorized));
        }
        match self.key_holder_of_upload(target).await? {
            None | Some(KeyHolder::Customer) => Ok(None),
            Some(KeyHolder::Deployment { .. }) => evaluate(Some(AES256), None),
            Some(KeyHolder::KeyService { key_id, .. }) => match evaluate(Some(KMS), None)? {
                None => evaluate(Some(KMS), Some(&key_id)),
                authorized => Ok(authorized),
            },
        }
    }

    /// Returns the holder of the key of the upload that a request continues, if it is encrypted.
    async fn key_holder_of_upload(&self, target: &LoadedTarget<'_>) -> Result<Option<KeyHolder>, Error> {
        let is_completion = self.context.operation == Operation::CompleteMultipartUpload.name();
        let id = self.context.request.parameter("uploadId");
        let (Some(key), Some(Ok(id))) = (target.key, id.map(str::parse)) else { return Ok(None) };
        let (store, bucket) = (&self.service.store, target.bucket.bucket().record.id);
        let encryption = match store.uploads().get(bucket, key, &id).await? {
            Some(upload) => upload.record.encryption,
            // A repeated completion writes nothing. Its upload has become the object.
            None if is_completion => {
                store.objects().get(bucket, key).await?.and_then(|object| object.record.body.encryption)
            }
            None => None,
        };
        Ok(encryption.map(|encryption| encryption.holder))
    }
}

/// The request as if it had these headers of SSE-S3 or SSE-KMS.
struct WithEncryption<'a> {
    request: &'a dyn RequestValues,
    algorithm: Option<&'a str>,
    key_id: Option<&'a str>,
}

impl RequestValues for WithEncryption<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        match name {
            ALGORITHM => self.algorithm.map(Cow::Borrowed),
            KEY_ID => self.key_id.map(Cow::Borrowed),
            _ => self.request.header(name),
        }
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }
}
