//! Conversion of requested ACLs to stored ACLs: grantees become canonical ids, and the ownership and public
//! access settings of the bucket are checked.

use super::Error;
use super::OperationContext;
use super::authorization::bucket_access::BucketAccessControl;
use crate::base::AccountId;
use crate::s3::acl::CannedAcl;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::Permission;
use crate::s3::acl::RequestedAcl;
use crate::s3::acl::RequestedGrantee;
use crate::s3::error_code::ErrorCode;
use crate::s3::ownership::ObjectOwnership;

/// Grants of a stored ACL. `None` is a private bucket or object, which has no ACL row.
pub(super) type Acl = Option<Vec<Grant>>;

/// Returns the grants that replies show, with those of the owner first. Without a stored ACL, this is full control for the owner.
pub(super) fn visible_grants(acl: Acl, owner: &str) -> Vec<Grant> {
    let mut grants = acl.unwrap_or_else(|| CannedAcl::Private.grants(owner, owner));
    grants.sort_by_key(|grant| !matches!(&grant.grantee, Grantee::Account(id) if id == owner));
    grants
}

/// Returns whether a text has the form of the number or the canonical id of an account.
pub(super) fn is_account_id(text: &str) -> bool {
    text.parse::<AccountId>().is_ok() || text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

impl OperationContext<'_> {
    /// Returns the canonical id of the owner of a new object, and the object's ACL.
    pub(super) async fn new_object_acl(
        &self,
        access_control: &BucketAccessControl,
        requested: Option<&RequestedAcl>,
    ) -> Result<(String, Acl), Error> {
        let goes_to_bucket_owner = access_control.ownership() == ObjectOwnership::BucketOwnerPreferred
            && requested == Some(&RequestedAcl::Canned(CannedAcl::BucketOwnerFullControl));
        let owner = match goes_to_bucket_owner || !access_control.acls_enabled() {
            true => access_control.owner(),
            false => self.authorized.canonical_id(),
        };
        // MinIO ignores the ACL of an upload, and programs that were written for it send `public-read`.
        let is_ignored = || {
            !access_control.acls_enabled()
                && self.operation_request.bucket.is_some_and(|name| self.follows_minio(name))
        };
        let acl = match requested {
            Some(requested) if !is_ignored() => self.checked_acl(access_control, requested, owner).await?,
            _ => None,
        };
        Ok((owner.to_owned(), acl))
    }

    /// Converts the ACL of a request, for a resource that `owner` owns.
    ///
    /// # Errors
    /// `AccessControlListNotSupported` if ACLs are disabled and the ACL grants more than full control to the
    /// bucket owner; `AccessDenied` if the ACL is public and the bucket blocks public ACLs.
    pub(super) async fn checked_acl(
        &self,
        access_control: &BucketAccessControl,
        requested: &RequestedAcl,
        owner: &str,
    ) -> Result<Acl, Error> {
        if !access_control.acls_enabled() {
            return match self.matches_enforced_ownership(access_control, requested).await? {
                true => Ok(None),
                false => Err(Error::new(ErrorCode::AccessControlListNotSupported)),
            };
        }
        let acl = self.resolve_acl(requested, owner, access_control.owner()).await?;
        let is_public = acl.iter().flatten().any(Grant::is_public);
        if is_public && access_control.block().block_acls {
            return Err(Error::new(ErrorCode::AccessDenied));
        }
        Ok(acl)
    }

    /// Returns whether the ACL only gives the bucket owner full control. `private` counts if the bucket owner
    /// sends it, as many clients do by default. From another account, `private` means that account.
    async fn matches_enforced_ownership(
        &self,
        access_control: &BucketAccessControl,
        requested: &RequestedAcl,
    ) -> Result<bool, Error> {
        let owner = access_control.owner();
        match requested {
            RequestedAcl::Canned(CannedAcl::BucketOwnerFullControl) => Ok(true),
            RequestedAcl::Canned(CannedAcl::Private) => Ok(self.authorized.canonical_id() == owner),
            RequestedAcl::Canned(_) => Ok(false),
            RequestedAcl::Grants(_) => Ok(self.resolve_acl(requested, owner, owner).await?.is_none()),
        }
    }

    /// Converts canned ACLs and grantees to grants with canonical ids.
    pub(super) async fn resolve_acl(
        &self,
        requested: &RequestedAcl,
        owner: &str,
        bucket_owner: &str,
    ) -> Result<Acl, Error> {
        let mut grants = match requested {
            RequestedAcl::Canned(canned) => canned.grants(owner, bucket_owner),
            RequestedAcl::Grants(requested_grants) => {
                let mut grants = Vec::with_capacity(requested_grants.len());
                for (grantee, permission) in requested_grants {
                    grants.push(Grant {
                        grantee: self.resolve_grantee(grantee).await?,
                        permission: *permission,
                    });
                }
                grants
            }
        };
        // Groups come first, so that equal ACLs are stored in the same order.
        grants.sort_by_key(|grant| matches!(grant.grantee, Grantee::Account(_)));
        let is_private = grants == [Grant::account(owner, Permission::FullControl)];
        Ok((!is_private).then_some(grants))
    }

    async fn resolve_grantee(&self, requested: &RequestedGrantee) -> Result<Grantee, Error> {
        let (name, account) = match requested {
            RequestedGrantee::Group(group) => return Ok(Grantee::Group(*group)),
            RequestedGrantee::Id(id) => (id, self.service.iam.account_by_id(id).await?),
            RequestedGrantee::Email(email) => (email, self.service.iam.account_by_email(email).await?),
        };
        match (account, requested) {
            (Some(account), _) => Ok(Grantee::Account(account.as_ref().to_owned())),
            (None, RequestedGrantee::Email(_)) => {
                Err(Error::new(ErrorCode::UnresolvableGrantByEmailAddress)
                    .element("EmailAddress", name.as_str()))
            }
            (None, _) => Err(Error::invalid_argument("CanonicalUser/ID", name, "Invalid id")),
        }
    }
}
