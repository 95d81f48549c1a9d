//! Checks whether a caller may share a file or folder: callers may share what they may use.

use std::borrow::Cow;

use super::Error;
use super::RequestContext;
use super::Service;
use super::authorization::Authorizer;
use super::authorization::RequestedChange;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::records::SharedAccess;

impl Service {
    /// Checks that the caller may read or list what is shared, or upload into it, and that a shared file exists. `key` is the key of
    /// a file, or the prefix of a folder: empty or with a slash at its end.
    ///
    /// # Errors
    /// `AccessDenied`, `NoSuchBucket` or `NoSuchKey`.
    pub async fn check_shareable(
        &self,
        context: &RequestContext<'_>,
        bucket: &BucketName,
        key: &str,
        access: SharedAccess,
    ) -> Result<(), Error> {
        let is_folder = key.is_empty() || key.ends_with('/');
        let invalid = |_| Error::with(ErrorCode::InvalidRequest, "The name is too long.");
        if !key.is_empty() {
            ObjectKey::new(key).map_err(invalid)?;
        }
        let (operation, object) = match (access, is_folder) {
            (SharedAccess::Read, true) => (Operation::ListObjects, None),
            (SharedAccess::Read, false) => {
                (Operation::GetObject, Some(ObjectKey::new(key).map_err(invalid)?))
            }
            (SharedAccess::Upload, true) => {
                // The name of any file in the folder.
                (Operation::PutObject, Some(ObjectKey::new(format!("{key}_")).map_err(invalid)?))
            }
            (SharedAccess::Upload, false) => {
                let message = "Only folders can be shared for uploads.";
                return Err(Error::with(ErrorCode::InvalidRequest, message));
            }
        };
        let buckets = self.request_buckets(Some(bucket)).await?;
        let listing = Listing { request: context.request, prefix: key };
        let context = RequestContext { request: &listing, ..*context };
        let authorizer = Authorizer { service: self, context: &context, buckets: &buckets };
        let permission = RequiredPermission::new(operation.action(), Some(bucket), object.as_ref());
        let change = RequestedChange { is_new: access == SharedAccess::Upload, ..RequestedChange::default() };
        authorizer.require(&[permission], change).await?;
        if let (Operation::GetObject, Some(object)) = (operation, &object) {
            let row = self.bucket(bucket).await?;
            let found = self.find_object(row.record.id, object, None).await?;
            found.ok_or_else(|| Error::no_such_key(key))?;
        }
        Ok(())
    }
}

/// The request as if it listed a prefix.
struct Listing<'a> {
    request: &'a dyn RequestValues,
    prefix: &'a str,
}

impl RequestValues for Listing<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.request.header(name)
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        (name == "prefix").then_some(self.prefix)
    }
}
