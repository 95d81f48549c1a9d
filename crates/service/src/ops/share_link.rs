//! Checks whether a caller may share a file or folder: callers may share what they may use.

use std::borrow::Cow;
use std::sync::Arc;

use super::Error;
use super::RequestContext;
use super::Service;
use super::authorization::Authorizer;
use super::authorization::RequestedChange;
use super::bucket::configured;
use crate::base::Caller;
use crate::base::Identity;
use crate::iam::share_link::PublishingRight;
use crate::iam::share_link::ShareLinkInfo;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::records::BucketFiles;
use crate::store::records::SharedAccess;
use crate::store::sharing::is_folder;

/// The rights that the owner of a link has on its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkStanding {
    Valid,
    /// The owner may use the file, but not publish it.
    Suspended,
    /// The owner may not use it either. The link follows the renames of other people, so its key must stay hidden.
    OutOfReach,
}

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

    /// Returns what the owner of a link into a home or team folder may still do with its file. All other links are valid.
    #[doc(hidden)]
    pub async fn link_standing(
        &self,
        context: &RequestContext<'_>,
        ShareLinkInfo { id, link, .. }: &ShareLinkInfo,
    ) -> Result<LinkStanding, Error> {
        let Ok(bucket) = BucketName::new(link.bucket.as_str()) else { return Ok(LinkStanding::Valid) };
        let buckets = self.request_buckets(Some(&bucket)).await?;
        let Some(row) = buckets.target() else { return Ok(LinkStanding::Valid) };
        if !configured::<BucketFiles>(&row.record)?.is_some_and(|files| files.is_net_disk) {
            return Ok(LinkStanding::Valid);
        }
        let Some((owner, permissions)) = &self.iam().user_of_link(link).await? else {
            return Ok(LinkStanding::Valid);
        };
        let key = link.key.as_str();
        let Ok((operation, object)) = shared_operation(key, link.access) else {
            return Ok(LinkStanding::OutOfReach);
        };
        let listing = Listing { request: context.request, prefix: key };
        let permission = RequiredPermission::new(operation.action(), Some(&bucket), object.as_ref());
        let is_allowed = async |caller: Caller| {
            let identity = &Identity::Authenticated(Arc::new(caller));
            let context = RequestContext { identity, permissions, request: &listing, ..*context };
            Authorizer { service: self, context: &context, buckets: &buckets }.is_allowed(&permission).await
        };
        if !is_allowed(owner.clone()).await? {
            return Ok(LinkStanding::OutOfReach);
        }
        // Policies can depend on the visitor's address, so a refusal alone proves nothing about the owner of a home or share.
        let is_valid = is_allowed(self.iam().as_visitor(owner, id)).await?
            || !matches!(self.iam().publishing_right(owner, link).await?, PublishingRight::Policy);
        Ok(if is_valid { LinkStanding::Valid } else { LinkStanding::Suspended })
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
