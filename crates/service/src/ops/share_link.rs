//! Checks whether a caller may share a file or folder: callers may share what they may use.

use std::borrow::Cow;

use super::Error;
use super::RequestContext;
use super::Service;
use super::authorization::Authorizer;
use super::authorization::RequestedChange;
use super::bucket::configured;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::records::BucketFiles;
use crate::store::records::ShareLink;
use crate::store::records::SharedAccess;
use crate::store::sharing::is_folder;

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
        let (operation, object) = shared_operation(key, access)?;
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

    /// Returns whether a link leads into a home or team folder in which its owner may no longer use the file. Such a link
    /// follows the renames of other people, so its key must stay hidden.
    #[doc(hidden)]
    pub async fn is_link_out_of_reach(
        &self,
        context: &RequestContext<'_>,
        link: &ShareLink,
    ) -> Result<bool, Error> {
        let Ok(bucket) = BucketName::new(link.bucket.as_str()) else { return Ok(false) };
        let buckets = self.request_buckets(Some(&bucket)).await?;
        let Some(row) = buckets.target() else { return Ok(false) };
        if !configured::<BucketFiles>(&row.record)?.is_some_and(|files| files.is_net_disk) {
            return Ok(false);
        }
        let Some((identity, permissions)) = &self.iam().user_of_link(link).await? else { return Ok(false) };
        let Ok((operation, object)) = shared_operation(&link.key, link.access) else { return Ok(true) };
        let listing = Listing { request: context.request, prefix: &link.key };
        let context = RequestContext { identity, permissions, request: &listing, ..*context };
        let authorizer = Authorizer { service: self, context: &context, buckets: &buckets };
        let permission = RequiredPermission::new(operation.action(), Some(&bucket), object.as_ref());
        Ok(!authorizer.is_allowed(&permission).await?)
    }
}

/// Returns the operation that a link passes on to its visitors, and its object.
fn shared_operation(key: &str, access: SharedAccess) -> Result<(Operation, Option<ObjectKey>), Error> {
    let object = |key: &str| {
        ObjectKey::new(key).map_err(|_| Error::with(ErrorCode::InvalidRequest, "The name is too long."))
    };
    if !key.is_empty() {
        object(key)?;
    }
    match (access, is_folder(key)) {
        (SharedAccess::Read, true) => Ok((Operation::ListObjects, None)),
        (SharedAccess::Read, false) => Ok((Operation::GetObject, Some(object(key)?))),
        // The name of any file in the folder.
        (SharedAccess::Upload, true) => Ok((Operation::PutObject, Some(object(&format!("{key}_"))?))),
        (SharedAccess::Upload, false) => {
            Err(Error::with(ErrorCode::InvalidRequest, "Only folders can be shared for uploads."))
        }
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

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }
}
