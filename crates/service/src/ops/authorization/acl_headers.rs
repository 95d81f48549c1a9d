//! The headers in which conditions read an ACL that the request has in a document, or inherits.

use crate::s3::acl::CANNED_ACLS;
use crate::s3::acl::Grant;
use crate::s3::acl::grant_headers;

type AclHeader = (&'static str, String);

/// Returns the headers of an upload with these grants: the canned ACL if there is one, else the grants to others than the owners.
pub(super) fn of_upload(grants: &[Grant], owner: &str, bucket_owner: &str) -> Vec<AclHeader> {
    canned(grants, owner, bucket_owner)
        .map_or_else(|| grant_headers(grants, &[owner, bucket_owner]), |header| vec![header])
}

/// Returns the headers for a document: its grants to others than the owners, and the canned ACL that it equals. Empty if it
/// names only the owners.
pub(super) fn of_document(grants: &[Grant], owner: &str, bucket_owner: &str) -> Vec<AclHeader> {
    let mut headers = grant_headers(grants, &[owner, bucket_owner]);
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
