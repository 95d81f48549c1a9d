//! The accounts in the grant headers of a request. A policy and a request can identify the same account by different names.

use std::borrow::Cow;

use super::Authorizer;
use super::LoadedTarget;
use crate::ops::Error;
use crate::policy;
use crate::policy::PolicyDocument;
use crate::policy::RequestEndpoint;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::acl::GranteeAccount;
use crate::s3::acl::RequestedGrantee;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;

/// The most grants of a request that is compared with a condition on ACLs. Each costs a lookup before the authorization.
const COMPARED_GRANTS_MAX: usize = 1000;

impl Authorizer<'_> {
    /// Returns the accounts in the grant headers, if the decision about a permission can depend on them. `object_owner` is given
    /// if a new object does not belong to the caller.
    pub(super) async fn grantees(
        &self,
        permission: &RequiredPermission<'_>,
        target: Option<&LoadedTarget<'_>>,
        object_owner: Option<&str>,
    ) -> Result<Vec<GranteeAccount>, Error> {
        let can_set_acl =
            permission.action.starts_with("s3:Put") || permission.action == Operation::CreateBucket.action();
        match can_set_acl && self.any_policy(target.map(|target| &target.bucket), PolicyDocument::uses_grants)
        {
            // Boxed, because its future would enlarge that of every request.
            true => Box::pin(self.load_grantees(target, object_owner)).await,
            false => Ok(Vec::new()),
        }
    }

    async fn load_grantees(
        &self,
        target: Option<&LoadedTarget<'_>>,
        object_owner: Option<&str>,
    ) -> Result<Vec<GranteeAccount>, Error> {
        let grants = policy::requested_grants(self.context.request);
        if grants.len() > COMPARED_GRANTS_MAX {
            let message = format!("The request has more than {COMPARED_GRANTS_MAX} grants.");
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        let owners = [
            target.map(|target| target.bucket.owner()),
            object_owner.or_else(|| self.resource_owner(target)),
        ];
        let mut accounts = Vec::<GranteeAccount>::new();
        for (grantee, _) in grants {
            if accounts.iter().any(|account| account.has_name(&grantee)) {
                continue;
            }
            let found = match &grantee {
                RequestedGrantee::Id(id) => self.service.iam.account_by_id(id).await?,
                RequestedGrantee::Email(address) => self.service.iam.account_by_email(address).await?,
                RequestedGrantee::Group(_) => None,
            };
            let Some(canonical_id) = found else { continue };
            let mut names = self.service.store.identities().grantee_names(&canonical_id).await?;
            names.push(grantee);
            accounts.push(GranteeAccount { names, is_owner: owners.contains(&Some(&*canonical_id)) });
        }
        Ok(accounts)
    }

    /// Returns the canonical id of the account that owns a bucket or object. A new one belongs to the caller.
    fn resource_owner<'t>(&'t self, target: Option<&'t LoadedTarget<'_>>) -> Option<&'t str> {
        let existing = target.and_then(|LoadedTarget { key, bucket, state, .. }| match key {
            None => Some(bucket.owner()),
            Some(_) => state.object.as_ref().map(|object| bucket.owner_of(object)),
        });
        existing.or_else(|| self.context.identity.caller().map(|caller| &*caller.canonical_id))
    }
}

/// The request with the accounts in its grant headers.
pub(super) struct WithGrantees<'a> {
    pub(super) request: &'a dyn RequestValues,
    pub(super) grantees: &'a [GranteeAccount],
}

impl RequestValues for WithGrantees<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.request.header(name)
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }

    fn endpoint(&self) -> Option<RequestEndpoint<'_>> {
        self.request.endpoint()
    }

    fn grantees(&self) -> &[GranteeAccount] {
        self.grantees
    }
}
