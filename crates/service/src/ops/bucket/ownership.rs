//! GetBucketOwnershipControls, PutBucketOwnershipControls and DeleteBucketOwnershipControls
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketOwnershipControls.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketOwnershipControls.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketOwnershipControls.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::ownership::ObjectOwnership;
use crate::store::records::BucketAcl;
use crate::store::records::BucketOwnership;

use super::configured;

/// Returns the object ownership setting.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<ObjectOwnership, Error> {
    let missing =
        || Error::new(ErrorCode::OwnershipControlsNotFoundError).element("BucketName", bucket.as_str());
    match configured::<BucketOwnership>(&call.bucket(bucket).await?.record)? {
        None => Ok(ObjectOwnership::default()),
        Some(configured) => configured.0.ok_or_else(missing),
    }
}

/// Sets the object ownership. `BucketOwnerEnforced` requires a private bucket ACL, because the grants of
/// another ACL would end without notice.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    ownership: ObjectOwnership,
) -> Result<(), Error> {
    call.try_configure(bucket, |row| {
        let has_acl = configured::<BucketAcl>(row)?.is_some();
        if ownership == ObjectOwnership::BucketOwnerEnforced && has_acl {
            return Err(Error::new(ErrorCode::InvalidBucketAclWithObjectOwnership));
        }
        row.configure(&BucketOwnership(Some(ownership)));
        Ok(())
    })
    .await
}

/// Removes the setting. Each object then belongs to the account that writes it.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| row.configure(&BucketOwnership(None))).await
}
