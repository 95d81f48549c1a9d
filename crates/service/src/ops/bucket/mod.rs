//! Operations on buckets.

pub mod accelerate;
pub mod acl;
pub mod at_start;
pub mod configuration;
pub mod cors;
pub mod create;
pub mod delete;
pub mod encryption;
pub mod head;
pub mod lifecycle;
pub mod list;
pub mod listen;
pub mod listen_all;
pub mod logging;
pub mod notification;
pub mod object_lock;
pub mod ownership;
pub mod policy;
pub mod public_access;
pub mod replication;
pub mod request_payment;
pub mod tagging;
pub mod versioning;
pub mod website;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::name::BucketName;
use crate::store::records;

impl OperationContext<'_> {
    /// Changes the configuration documents of a bucket.
    async fn configure(
        &self,
        bucket: &BucketName,
        change: impl Fn(&mut records::Bucket),
    ) -> Result<(), Error> {
        self.try_configure(bucket, |row| {
            change(row);
            Ok(())
        })
        .await
    }

    /// Changes the configuration documents of a bucket, unless `change` refuses the current ones.
    async fn try_configure(
        &self,
        bucket: &BucketName,
        change: impl Fn(&mut records::Bucket) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let bucket = self.bucket(bucket).await?;
        Ok(self.store().buckets().change(&bucket, change).await?)
    }
}

/// Returns a configuration document of a bucket; `None` if it was never set.
pub fn configured<C: records::Configuration>(row: &records::Bucket) -> Result<Option<C>, Error> {
    Ok(row.configuration().map_err(crate::store::Error::from)?)
}
