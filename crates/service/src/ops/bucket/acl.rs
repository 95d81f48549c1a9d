//! GetBucketAcl and PutBucketAcl (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketAcl.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketAcl.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::acl::is_account_id;
use crate::ops::acl::visible_grants;
use crate::s3::acl::Grant;
use crate::s3::acl::RequestedAcl;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::records;
use crate::store::records::BucketAcl;

use super::configured;

/// Owner and grants of a bucket or object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Output {
    /// Canonical id of the owner.
    pub owner: String,
    /// Grants of the ACL.
    pub grants: Vec<Grant>,
}

/// The ACL that PutBucketAcl or PutObjectAcl sets.
#[derive(Debug, Clone)]
pub struct NewAcl {
    /// The owner that the XML document names.
    pub owner: Option<String>,
    /// The requested ACL.
    pub acl: RequestedAcl,
}

/// Returns the owner and the ACL of a bucket.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Output, Error> {
    let row = call.bucket(bucket).await?;
    let access_control = call.service.access_control(&row).await?;
    let acl = configured::<BucketAcl>(&row.record)?.map(|acl| acl.0);
    let owner = access_control.owner().to_owned();
    Ok(Output { grants: visible_grants(acl.filter(|_| access_control.acls_enabled()), &owner), owner })
}

/// Replaces the ACL of a bucket.
pub async fn put(call: &OperationContext<'_>, bucket: &BucketName, new_acl: &NewAcl) -> Result<(), Error> {
    let row = call.bucket(bucket).await?;
    let access_control = call.service.access_control(&row).await?;
    let owner = access_control.owner();
    check_owner(new_acl, owner)?;
    let acl = call.checked_acl(&access_control, &new_acl.acl, owner).await?;
    call.authorize_acl(acl.as_deref(), owner, owner).await?;
    let acl = acl.map(BucketAcl);
    call.configure(bucket, |row| set_acl(row, acl.as_ref())).await
}

/// Stores the ACL in the bucket row. A private bucket has none.
pub(super) fn set_acl(row: &mut records::Bucket, acl: Option<&BucketAcl>) {
    match acl {
        Some(acl) => row.configure(acl),
        None => row.forget::<BucketAcl>(),
    }
}

/// Checks that the document names the current owner. An ACL cannot change the owner.
pub(in crate::ops) fn check_owner(new_acl: &NewAcl, owner: &str) -> Result<(), Error> {
    match new_acl.owner.as_deref() {
        Some(named) if named != owner => Err(match is_account_id(named) {
            true => Error::new(ErrorCode::AccessDenied),
            false => Error::invalid_argument("CanonicalUser/ID", named, "Invalid id"),
        }),
        _ => Ok(()),
    }
}
