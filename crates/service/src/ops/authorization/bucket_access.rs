//! Access control of a bucket: policy, ACL, object ownership and public access block.
//!
//! ```text
//!   permission for                    resource owner   others get access from
//!   the bucket, or to add an object   bucket owner     bucket policy, bucket ACL
//!   an upload in progress             bucket owner     bucket policy, or their account started the upload
//!   the deletion of an object         bucket owner     bucket policy; bucket ACL for their own objects
//!   an existing object                object owner     object ACL; bucket policy if the bucket owner owns the object
//!   tags of an existing object        bucket owner     bucket policy
//!   ACL and tags of a new object      writer           bucket policy if the bucket owner is the writer
//!   object lock of a new object       bucket owner     bucket policy
//! ```
//!
//! Deny statements of the bucket policy apply to all objects, also to those of other accounts. If ownership is enforced,
//! ACLs have no effect and the bucket owner owns all objects
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-auth-workflow-object-operation.html>).

use std::sync::Arc;

use super::bucket_access_cache::BucketAccessSettings;
use crate::base::Caller;
use crate::policy::ANONYMOUS_CANONICAL_ID;
use crate::policy::PolicyDocument;
use crate::policy::ResourcePolicies;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::Permission;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::public_access::PublicAccessBlock;
use crate::s3::tagging::Tags;
use crate::store::Bucket;
use crate::store::records::Object;

/// The kind of resource that a permission is for. It determines the resource owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::ops) enum AccessTarget {
    /// The bucket. Adding an object needs a permission for the bucket.
    Bucket,
    /// Deletion of an object.
    Deletion,
    /// An upload in progress.
    Upload,
    /// An existing object.
    Object,
    /// Tags of an existing object. The bucket owner can always set them, even if another account owns the
    /// object.
    Tags,
    /// ACL, tags or object lock of an object that the request creates.
    NewObject,
}

impl AccessTarget {
    /// Returns the target of an action on an object. `is_new` is `true` if the request creates the object.
    pub(in crate::ops) fn object(action: &str, is_new: bool) -> Self {
        match action {
            "s3:PutObject" => Self::Bucket,
            "s3:DeleteObject" | "s3:DeleteObjectVersion" => Self::Deletion,
            "s3:AbortMultipartUpload" | "s3:ListMultipartUploadParts" => Self::Upload,
            // Also for the source of a copy, although the request creates an object.
            "s3:GetObject" | "s3:GetObjectVersion" => Self::Object,
            _ if is_new => Self::NewObject,
            _ if action.ends_with("Tagging") => Self::Tags,
            _ => Self::Object,
        }
    }
}

/// The object or upload that a decision depends on.
#[derive(Default)]
pub(in crate::ops) struct AccessTargetState {
    /// The existing object.
    pub object: Option<Object>,
    /// Tags of an object that is still on the old server.
    pub tags_elsewhere: Tags,
    /// `true` if the caller's account started the upload.
    pub is_initiator: bool,
}

impl AccessTargetState {
    /// Returns the tags of the existing object.
    pub fn tags(&self) -> &[(String, String)] {
        self.object.as_ref().map_or(&self.tags_elsewhere, |object| &object.body.tags)
    }
}

/// Access settings of one bucket.
pub(in crate::ops) struct BucketAccessControl {
    bucket: Arc<Bucket>,
    settings: Arc<BucketAccessSettings>,
    /// Public access block of the bucket and its account.
    block: PublicAccessBlock,
}

impl BucketAccessControl {
    /// `account_block` is the public access block of the bucket owner's account.
    pub(in crate::ops) fn new(
        bucket: Arc<Bucket>,
        settings: Arc<BucketAccessSettings>,
        account_block: PublicAccessBlock,
    ) -> Self {
        let block = settings.block.or(account_block);
        Self { bucket, settings, block }
    }

    /// Returns the row of the bucket.
    pub(in crate::ops) fn bucket(&self) -> &Arc<Bucket> {
        &self.bucket
    }

    /// Returns the canonical id of the bucket owner.
    pub(in crate::ops) fn owner(&self) -> &str {
        &self.bucket.record.owner
    }

    pub(in crate::ops) fn ownership(&self) -> ObjectOwnership {
        self.settings.ownership
    }

    pub(in crate::ops) fn block(&self) -> PublicAccessBlock {
        self.block
    }

    /// Returns whether ACLs have an effect.
    pub(in crate::ops) fn acls_enabled(&self) -> bool {
        self.settings.ownership != ObjectOwnership::BucketOwnerEnforced
    }

    /// Returns the canonical id of the object owner.
    pub(in crate::ops) fn owner_of<'a>(&'a self, object: &'a Object) -> &'a str {
        if self.acls_enabled() { &object.head.owner } else { self.owner() }
    }

    /// Returns the bucket policy.
    pub(in crate::ops) fn policy(&self) -> Option<&PolicyDocument> {
        self.settings.policy.as_ref().map(|policy| &policy.document)
    }

    /// Returns whether only the bucket owner's account can have access, because there are no policy and no
    /// ACLs.
    pub(in crate::ops) fn is_private(&self) -> bool {
        self.settings.policy.is_none() && !self.acls_enabled()
    }

    /// Returns whether the policy or the bucket ACL gives access to the public.
    pub(in crate::ops) fn is_public(&self) -> bool {
        let public_acls_apply = self.acls_enabled() && !self.block().ignore_acls;
        self.settings.policy.as_ref().is_some_and(|policy| policy.document.is_public())
            || public_acls_apply && self.settings.acl.iter().any(Grant::is_public)
    }

    /// Returns the resource policies that apply to an action of `caller`. `None` is an anonymous caller.
    pub(in crate::ops) fn resource_policies<'a>(
        &'a self,
        action: &str,
        target: AccessTarget,
        caller: Option<&'a Caller>,
        state: &'a AccessTargetState,
    ) -> ResourcePolicies<'a> {
        let account = caller.map_or(ANONYMOUS_CANONICAL_ID, |caller| &caller.canonical_id);
        let bucket_acl_allows =
            |permission: Permission| self.acl_allows(&self.settings.acl, permission, self.owner(), caller);
        match (target, &state.object) {
            (AccessTarget::Bucket, _) => {
                self.bucket_owner_policies(bucket_acl_permission(action).is_some_and(bucket_acl_allows))
            }
            (AccessTarget::Upload, _) => self.bucket_owner_policies(state.is_initiator),
            (AccessTarget::Deletion, object) => {
                let is_own = object.as_ref().is_some_and(|object| object.head.owner == account);
                self.bucket_owner_policies(is_own && bucket_acl_allows(Permission::Write))
            }
            (AccessTarget::NewObject, _) if self.writer_decides(action) => {
                self.object_owner_policies(account, caller.is_none())
            }
            (AccessTarget::Object, Some(object)) if self.acls_enabled() => {
                let owner = &object.head.owner;
                let acl = object.body.acl.as_deref().unwrap_or_default();
                let acl_allows = object_acl_permission(action)
                    .is_some_and(|permission| self.acl_allows(acl, permission, owner, caller));
                let is_anonymous_upload = caller.is_none() && owner == account && !self.block().ignore_acls;
                self.object_owner_policies(owner, acl_allows || is_anonymous_upload)
            }
            (AccessTarget::NewObject | AccessTarget::Object | AccessTarget::Tags, _) => {
                self.bucket_owner_policies(false)
            }
        }
    }

    /// Returns whether the writer may set this property of a new object without the bucket owner's
    /// permission. Retention and legal hold are excluded: they would keep the bucket owner from deleting the
    /// object.
    fn writer_decides(&self, action: &str) -> bool {
        match action {
            // If ownership is enforced, the bucket owner owns the object and the ACL grants nothing to
            // others.
            "s3:PutObjectAcl" => true,
            "s3:PutObjectTagging" => self.acls_enabled(),
            _ => false,
        }
    }

    fn bucket_owner_policies(&self, acl: bool) -> ResourcePolicies<'_> {
        let policy = self.policy();
        let restrict_public = self.block().restrict_buckets && policy.is_some_and(PolicyDocument::is_public);
        ResourcePolicies { owner: self.owner(), policy, restrict_public, acl }
    }

    /// If the object belongs to another account, the bucket policy can only deny access. It cannot allow
    /// access.
    fn object_owner_policies<'a>(&'a self, owner: &'a str, acl: bool) -> ResourcePolicies<'a> {
        if owner == self.owner() {
            return self.bucket_owner_policies(acl);
        }
        let deny_statements =
            self.settings.policy.as_ref().and_then(|policy| policy.deny_statements.as_ref());
        ResourcePolicies { owner, policy: deny_statements, restrict_public: false, acl }
    }

    /// Returns whether an ACL of a resource that `owner` owns allows `caller` to do something. Grants to the
    /// owner's own account are ignored: users of that account need a policy.
    fn acl_allows(
        &self,
        acl: &[Grant],
        permission: Permission,
        owner: &str,
        caller: Option<&Caller>,
    ) -> bool {
        let account = caller.map(|caller| &*caller.canonical_id);
        let includes_caller = |grantee: &Grantee| match grantee {
            Grantee::Account(id) => id != owner && account == Some(id),
            Grantee::Group(group) => !self.block().ignore_acls && group.has(account.is_some()),
        };
        self.acls_enabled()
            && acl
                .iter()
                .any(|grant| grant.permission.includes(permission) && includes_caller(&grant.grantee))
    }
}

/// Returns the permission that an action needs in the bucket ACL
/// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html#permissions>).
fn bucket_acl_permission(action: &str) -> Option<Permission> {
    Some(match action {
        "s3:ListBucket" | "s3:ListBucketVersions" | "s3:ListBucketMultipartUploads" => Permission::Read,
        "s3:PutObject" => Permission::Write,
        "s3:GetBucketAcl" => Permission::ReadAcp,
        "s3:PutBucketAcl" => Permission::WriteAcp,
        _ => return None,
    })
}

/// Returns the permission that an action needs in the object ACL.
fn object_acl_permission(action: &str) -> Option<Permission> {
    Some(match action {
        "s3:GetObject" | "s3:GetObjectVersion" => Permission::Read,
        "s3:GetObjectAcl" | "s3:GetObjectVersionAcl" => Permission::ReadAcp,
        "s3:PutObjectAcl" | "s3:PutObjectVersionAcl" => Permission::WriteAcp,
        _ => return None,
    })
}

#[cfg(test)]
#[path = "bucket_access_tests.rs"]
mod tests;
