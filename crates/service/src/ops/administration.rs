//! Authorization of the admin API for callers with a policy.
//!
//! The actions are `holdall:…`. Volumes, jobs and targets belong to the main account, so the usual rules deny them to all others,
//! also to an account whose policy allows `*`. No resource has a policy for these actions: a bucket policy never grants one.

use super::Error;
use super::RequestContext;
use super::Service;
use crate::base::MAIN_CANONICAL_ID;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;

use super::authorization::Authorizer;
use super::authorization::RequestedChange;

impl Service {
    /// Returns whether the policies of the caller allow an action on a resource of this owner, a canonical id. A denial is not
    /// logged.
    pub fn may_administer(
        &self,
        context: &RequestContext<'_>,
        permission: &RequiredPermission<'_>,
        owner: &str,
    ) -> bool {
        // The operator owns the deployment, with all accounts in it.
        let is_operator = context.identity.caller().is_some_and(|caller| caller.is_operator());
        let owner = if is_operator { MAIN_CANONICAL_ID } else { owner };
        let conditions = context.conditions(self.clock.now());
        let request = AccessRequest {
            identity: context.identity,
            permissions: context.permissions,
            permission: permission.clone(),
            resource_policies: Some(ResourcePolicies {
                owner,
                policy: None,
                restrict_public: false,
                acl: false,
            }),
            conditions: &conditions,
        };
        policy::authorize(&[request]).is_ok()
    }

    /// Returns texts of which one begins the name of each bucket for which [`Self::may_administer`] allows an action.
    #[doc(hidden)]
    pub fn administered_prefixes(&self, context: &RequestContext<'_>, action: &str) -> Vec<String> {
        policy::bucket_prefixes(&AccessRequest {
            identity: context.identity,
            permissions: context.permissions,
            permission: RequiredPermission::new(action, None, None),
            resource_policies: None,
            conditions: &context.conditions(self.clock.now()),
        })
    }

    /// Requires an action on a resource of this owner.
    ///
    /// # Errors
    /// `AccessDenied`. The denial is in the audit log.
    pub fn authorize_administration(
        &self,
        context: &RequestContext<'_>,
        permission: &RequiredPermission<'_>,
        owner: &str,
    ) -> Result<(), Error> {
        if self.may_administer(context, permission, owner) {
            return Ok(());
        }
        context.log_denial(permission);
        Err(denied(context, permission))
    }

    /// Requires that no policy denies an action, for a call that does the same under another name.
    #[doc(hidden)]
    pub fn require_not_denied(
        &self,
        context: &RequestContext<'_>,
        permission: &RequiredPermission<'_>,
    ) -> Result<(), Error> {
        let (RequestContext { identity, permissions, .. }, conditions) =
            (*context, &context.conditions(self.clock.now()));
        let request = AccessRequest {
            identity,
            permissions,
            permission: permission.clone(),
            resource_policies: None,
            conditions,
        };
        if policy::is_not_denied(&request) {
            return Ok(());
        }
        context.log_denial(permission);
        Err(denied(context, permission))
    }

    /// Requires a permission of S3 on a bucket, in addition to that of the admin API.
    ///
    /// # Errors
    /// `AccessDenied` or `NoSuchBucket`.
    pub async fn authorize_for_bucket(
        &self,
        context: &RequestContext<'_>,
        action: &str,
        bucket: &BucketName,
    ) -> Result<(), Error> {
        let permission = RequiredPermission::new(action, Some(bucket), None);
        let buckets = self.request_buckets(Some(bucket)).await?;
        let authorizer = Authorizer { service: self, context, buckets: &buckets };
        let required =
            authorizer.require(std::slice::from_ref(&permission), RequestedChange::default()).await;
        required.map(drop).map_err(|error| match error.code {
            ErrorCode::AccessDenied => denied(context, &permission),
            _ => error,
        })
    }
}

/// Returns the error of a denied action, with the message of IAM. It contains nothing that the caller did not send.
fn denied(context: &RequestContext<'_>, permission: &RequiredPermission<'_>) -> Error {
    let arn = context.identity.caller().map_or("anonymous", |caller| caller.arn.as_str());
    let (action, resource) = (permission.action, permission.resource.arn());
    let message = format!("User: {arn} is not authorized to perform: {action} on resource: {resource}");
    Error::with(ErrorCode::AccessDenied, message)
}
