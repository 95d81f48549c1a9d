//! Answers for callers whose policies came from MinIO, where MinIO does more than ask for another action
//! (`docs/reference/minio-policies.md`).

use super::Authorizer;
use super::LoadedTarget;
use super::OtherParameter;
use super::RequestedChange;
use crate::base::Identity;
use crate::iam::share_link::is_visitor;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::PrincipalPolicies;
use crate::policy::RequiredPermission;
use crate::policy::Resource;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;

impl Authorizer<'_> {
    /// Returns whether a policy from MinIO decides about the caller: one of its own, or that of the bucket if it is anonymous.
    pub(super) fn follows_minio(&self, bucket: &BucketName) -> bool {
        if *self.context.identity != Identity::Anonymous {
            return self.context.permissions.has_minio();
        }
        let settings =
            self.buckets.find(bucket).and_then(|row| self.service.bucket_access_cache.get(row).ok());
        settings
            .is_some_and(|settings| settings.policy.as_ref().is_some_and(|policy| policy.document.is_minio()))
    }

    /// Returns whether a permission is for the ACL of an upload, which is ignored as on MinIO because the bucket has no ACLs.
    pub(super) fn is_for_ignored_acl(
        &self,
        permission: &RequiredPermission<'_>,
        target: Option<&LoadedTarget<'_>>,
        change: RequestedChange<'_>,
    ) -> bool {
        change.is_new
            && permission.action == "s3:PutObjectAcl"
            && target
                .is_some_and(|target| !target.bucket.acls_enabled() && self.follows_minio(target.bucket_name))
    }

    /// Replaces `NoSuchBucket` with `AccessDenied` for a caller who would not have the permission if the bucket existed.
    pub(super) fn hide_missing_bucket(&self, error: Error, permission: &RequiredPermission<'_>) -> Error {
        let is_hidden = error.code == ErrorCode::NoSuchBucket
            && self.context.permissions.has_minio()
            && matches!(permission.resource, Resource::Bucket(_) | Resource::Object(..))
            && !matches!(self.evaluate_with(permission, None, RequestedChange::default(), &[]), Ok(Some(_)));
        if !is_hidden {
            return error;
        }
        self.context.log_denial(permission);
        Error::new(ErrorCode::AccessDenied)
    }
}

impl OperationContext<'_> {
    /// Returns whether a policy from MinIO decides about the caller.
    pub(in crate::ops) fn follows_minio(&self, bucket: &BucketName) -> bool {
        self.authorizer(&self.buckets.borrow()).follows_minio(bucket)
    }

    /// Returns whether ListBuckets shows all buckets. `false` if it shows those for which [`Self::may_see_bucket`] holds.
    ///
    /// # Errors
    /// `AccessDenied` if a policy with AWS's meaning denies the list, or the caller is the visitor of a link.
    pub(in crate::ops) fn may_list_all_buckets(&self) -> Result<bool, Error> {
        let RequestContext { identity, permissions, .. } = *self.context;
        let permission = RequiredPermission::new(Operation::ListBuckets.action(), None, None);
        // The others were authorized before the operation began.
        if !permissions.has_minio() || self.allows_without_bucket(self.context, &permission)? {
            return Ok(true);
        }
        let mut of_aws = PrincipalPolicies::clone(permissions);
        for documents in of_aws.sessions.iter_mut().chain([&mut of_aws.identity_policies]) {
            documents.retain(|document| !document.is_minio());
        }
        let conditions = &self.context.conditions(self.service.clock.now());
        let request =
            AccessRequest { identity, permissions: &of_aws, permission, resource_policies: None, conditions };
        match policy::is_not_denied(&request) && !identity.caller().is_some_and(is_visitor) {
            true => Ok(false),
            false => Err(self.deny_bucket_list()),
        }
    }

    /// Returns whether the caller's policies allow it to list the top of a bucket, or to ask for its location.
    pub(in crate::ops) fn may_see_bucket(&self, name: &str) -> Result<bool, Error> {
        let Ok(name) = BucketName::new(name) else { return Ok(false) };
        let top = OtherParameter { request: self.context.request, name: "prefix", value: "" };
        let top = OtherParameter { request: &top, name: "delimiter", value: "/" };
        let context = RequestContext { request: &top, ..*self.context };
        let allows = |operation: Operation| {
            self.allows_without_bucket(
                &context,
                &RequiredPermission::new(operation.action(), Some(&name), None),
            )
        };
        Ok(allows(Operation::ListObjects)? || allows(Operation::GetBucketLocation)?)
    }

    /// Returns texts of which one begins the name of each bucket for which [`Self::may_see_bucket`] holds.
    pub(in crate::ops) fn visible_bucket_prefixes(&self) -> Vec<String> {
        let top = OtherParameter { request: self.context.request, name: "prefix", value: "" };
        let top = OtherParameter { request: &top, name: "delimiter", value: "/" };
        let context = RequestContext { request: &top, ..*self.context };
        let (RequestContext { identity, permissions, .. }, conditions) =
            (context, &context.conditions(self.service.clock.now()));
        let prefixes = |operation: Operation| {
            let permission = RequiredPermission::new(operation.action(), None, None);
            policy::bucket_prefixes(&AccessRequest {
                identity,
                permissions,
                permission,
                resource_policies: None,
                conditions,
            })
        };
        [Operation::ListObjects, Operation::GetBucketLocation].into_iter().flat_map(prefixes).collect()
    }

    /// Logs that ListBuckets is denied, and returns its error.
    pub(in crate::ops) fn deny_bucket_list(&self) -> Error {
        self.context.log_denial(&RequiredPermission::new(Operation::ListBuckets.action(), None, None));
        Error::new(ErrorCode::AccessDenied)
    }

    fn allows_without_bucket(
        &self,
        context: &RequestContext<'_>,
        permission: &RequiredPermission<'_>,
    ) -> Result<bool, Error> {
        let buckets = self.buckets.borrow();
        let authorizer = Authorizer { service: self.service, context, buckets: &buckets };
        Ok(authorizer.evaluate_with(permission, None, RequestedChange::default(), &[])?.is_some())
    }
}
