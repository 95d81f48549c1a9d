//! Applies `BlockPublicAcls` to the objects that the server writes without a request of S3.

use super::Error;
use super::Store;
use super::identity_keys;
use crate::meta::records;
use crate::meta::records::AccountPublicAccess;
use crate::meta::records::BucketPublicAccess;
use crate::s3::acl::Grant;

impl Store {
    /// Returns whether grants are public, and a bucket or its account blocks public ACLs. A bucket whose block was never changed does.
    #[doc(hidden)]
    pub async fn blocks_grants(&self, bucket: &records::Bucket, grants: &[Grant]) -> Result<bool, Error> {
        if !grants.iter().any(Grant::is_public) {
            return Ok(false);
        }
        let of_account = self
            .identities()
            .get::<AccountPublicAccess>(&identity_keys::public_access(&bucket.owner))
            .await?;
        let of_bucket = bucket.configuration::<BucketPublicAccess>()?;
        Ok(of_account.is_some_and(|row| row.record.0.block_acls)
            || of_bucket.is_none_or(|set| set.0.unwrap_or_default().block_acls))
    }
}
