//! The headers in which conditions read an ACL that the request has in a document, or inherits.

use crate::s3::acl::CANNED_ACLS;
use crate::s3::acl::Grant;
use crate::s3::acl::Grantee;
use crate::s3::acl::Permission;

type AclHeader = (&'static str, String);

/// Returns the headers of an upload with these grants: the canned ACL if there is one, else the grants.
pub(super) fn of_upload(grants: &[Grant], owner: &str, bucket_owner: &str) -> Vec<AclHeader> {
    canned(grants, owner, bucket_owner).map_or_else(|| listed(grants), |header| vec![header])
}

/// Returns the headers for a document: its grants to others than the owners, and the canned ACL that it equals. Empty if it
/// names only the owners.
pub(super) fn of_document(grants: &[Grant], owner: &str, bucket_owner: &str) -> Vec<AclHeader> {
    let is_to_owner =
        |grant: &Grant| matches!(&grant.grantee, Grantee::Account(id) if id == owner || id == bucket_owner);
    let mut headers = listed(&Vec::from_iter(grants.iter().filter(|grant| !is_to_owner(grant)).cloned()));
    if !headers.is_empty() {
        headers.extend(canned(grants, owner, bucket_owner));
    }
    headers
}

fn canned(grants: &[Grant], owner: &str, bucket_owner: &str) -> Option<AclHeader> {
    let is_equal =
        |other: Vec<Grant>| other.len() == grants.len() && other.iter().all(|grant| grants.contains(grant));
    let (name, _) =
        CANNED_ACLS.into_iter().find(|(_, canned)| is_equal(canned.grants(owner, bucket_owner)))?;
    Some(("x-amz-acl", name.to_owned()))
}

fn listed(grants: &[Grant]) -> Vec<AclHeader> {
    let grantee = |grant: &Grant| match &grant.grantee {
        Grantee::Account(id) => format!("id={id}"),
        Grantee::Group(group) => format!("uri={}", group.uri()),
    };
    let header = |permission: Permission| {
        let grantees = grants.iter().filter(|grant| grant.permission == permission).map(grantee);
        (permission.header(), Vec::from_iter(grantees).join(","))
    };
    Permission::ALL.into_iter().map(header).filter(|(_, grantees)| !grantees.is_empty()).collect()
}
