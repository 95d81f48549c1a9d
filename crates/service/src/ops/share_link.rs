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
use crate::iam::share_link;
use crate::iam::share_link::PublishingRight;
use crate::iam::share_link::ShareLinkInfo;
use crate::iam::share_link::ShareLinkSettings;
use crate::iam::share_link::UsableShares;
use crate::policy::PrincipalPolicies;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::store::records::BucketFiles;
use crate::store::records::ShareLinkUse;
use crate::store::records::SharedAccess;
use crate::store::sharing::is_folder;

/// The rights that the owner of a link has on its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkStanding {
    Valid,
    /// The owner may publish the file only through other shares than those of the link, and can renew it.
    Superseded,
    /// The owner may use the file, but not publish it.
    Suspended,
    /// The owner may not use it either. The link follows the renames of other people, so its key must stay hidden.
    OutOfReach,
}

impl LinkStanding {
    /// Returns whether the link would work after a renewal.
    pub const fn allows_renewal(self) -> bool {
        matches!(self, Self::Valid | Self::Superseded)
    }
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
        let Some((owner, rights)) = &self.iam().user_of_link(link, UsableShares::All).await? else {
            return Ok(LinkStanding::Valid);
        };
        let key = link.key.as_str();
        let Ok((operation, object)) = shared_operation(key, link.access) else {
            return Ok(LinkStanding::OutOfReach);
        };
        let listing = Listing { request: context.request, prefix: key };
        let permission = RequiredPermission::new(operation.action(), Some(&bucket), object.as_ref());
        let is_allowed = async |caller: Caller, permissions: &PrincipalPolicies| {
            let identity = &Identity::Authenticated(Arc::new(caller));
            let context = RequestContext { identity, permissions, request: &listing, ..*context };
            Authorizer { service: self, context: &context, buckets: &buckets }.is_allowed(&permission).await
        };
        if !is_allowed(owner.clone(), rights).await? {
            return Ok(LinkStanding::OutOfReach);
        }
        let (iam, lineage) = (self.iam(), self.iam().link_lineage(id).await?);
        let may_publish = async |usable: UsableShares<'_>| {
            Ok::<_, Error>(!matches!(
                iam.publishing_right(owner, link, usable).await?,
                PublishingRight::Policy
            ))
        };
        // Policies can depend on the visitor's address, so they decide only if no home or share allows the link.
        if may_publish(UsableShares::OfLink(link, &lineage)).await? {
            return Ok(LinkStanding::Valid);
        }
        if let Some((_, rights)) = iam.user_of_link(link, UsableShares::OfLink(link, &lineage)).await?
            && is_allowed(iam.as_visitor(owner, id), &rights).await?
        {
            return Ok(LinkStanding::Valid);
        }
        Ok(if may_publish(UsableShares::All).await? {
            LinkStanding::Superseded
        } else {
            LinkStanding::Suspended
        })
    }

    /// Changes a link of the caller, which also renews it.
    ///
    /// # Errors
    /// `AccessDenied` if the link is revoked, and would not work after its renewal.
    #[doc(hidden)]
    pub async fn change_link(
        &self,
        context: &RequestContext<'_>,
        id: &str,
        settings: ShareLinkSettings,
    ) -> Result<(), Error> {
        let link = share_link::own(self.iam(), context, id).await?;
        let info = ShareLinkInfo { id: id.to_owned(), token: None, link, used: ShareLinkUse::default() };
        let standing = self.link_standing(context, &info).await?;
        if !standing.allows_renewal() && self.iam().is_link_revoked(id).await? {
            let message = "You may no longer publish this file or folder. Renew the link once it is shared with you again.";
            return Err(Error::with(ErrorCode::AccessDenied, message));
        }
        share_link::update(self.iam(), context, id, settings, standing == LinkStanding::Superseded).await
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
