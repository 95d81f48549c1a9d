//! The grants that a logging configuration gives to its log objects. The target bucket restricts them as it restricts the ACL of
//! an upload: with its policy and its public access block.

use std::borrow::Cow;

use crate::meta::records;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::ConditionContext;
use crate::policy::RequestValues;
use crate::policy::RequiredPermission;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::GranteeAccount;
use crate::s3::acl::grant_headers;
use crate::store::Error;
use crate::store::Store;

/// The grants of a report, as the headers of an upload.
pub(super) struct ReportGrants {
    headers: Vec<(&'static str, String)>,
    grantees: Vec<GranteeAccount>,
    /// `true` if a grant is public and the target blocks public ACLs.
    is_blocked: bool,
}

impl ReportGrants {
    pub(super) async fn load(
        store: &Store,
        target: &records::Bucket,
        grants: &[Grant],
    ) -> Result<Self, Error> {
        let mut grantees = Vec::new();
        for grant in grants {
            if let Grantee::Account(id) = &grant.grantee {
                let names = store.identities().grantee_names(id).await?;
                grantees.push(GranteeAccount { names, is_owner: *id == target.owner });
            }
        }
        let is_blocked = store.blocks_grants(target, grants).await?;
        Ok(Self { headers: grant_headers(grants, &[&target.owner]), grantees, is_blocked })
    }

    /// Returns whether the target forbids the grants. `write` is the request for the same report without them.
    pub(super) fn are_forbidden(&self, write: &AccessRequest<'_>) -> bool {
        if self.headers.is_empty() {
            return false;
        }
        // An upload with grant headers has no canned ACL.
        let others = &Vec::from_iter(
            write.conditions.others.iter().filter(|(key, _)| *key != "s3:x-amz-acl").cloned(),
        );
        let conditions = &ConditionContext { request: self, others, ..*write.conditions };
        let is_denied = |action| {
            let permission = RequiredPermission { action, ..write.permission.clone() };
            let resource_policies = write.resource_policies.clone();
            !policy::is_not_denied(&AccessRequest { permission, conditions, resource_policies, ..*write })
        };
        self.is_blocked || ["s3:PutObject", "s3:PutObjectAcl"].into_iter().any(is_denied)
    }
}

impl RequestValues for ReportGrants {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        self.headers.iter().find(|(known, _)| *known == name).map(|(_, value)| Cow::from(value))
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        None
    }

    fn grantees(&self) -> &[GranteeAccount] {
        &self.grantees
    }
}
