//! The server from which a bucket was imported. `holdall import --delete` deletes a bucket only if it came from the same server.

use std::convert::Infallible;

use super::Error;
use super::Service;
use super::bucket::configured;
use crate::store::records;
use crate::store::records::BucketImportSource;

impl Service {
    /// Returns the name of the server from which a bucket was imported.
    #[doc(hidden)]
    pub async fn import_source(&self, bucket: &str) -> Result<Option<String>, Error> {
        let bucket = self.bucket_by_name(bucket).await?;
        Ok(configured::<BucketImportSource>(&bucket.record)?.map(|source| source.0))
    }

    /// Sets or removes this name.
    #[doc(hidden)]
    pub async fn set_import_source(&self, bucket: &str, source: Option<&str>) -> Result<(), Error> {
        let bucket = self.bucket_by_name(bucket).await?;
        let source = source.map(|source| BucketImportSource(source.to_owned()));
        if configured::<BucketImportSource>(&bucket.record)? == source {
            return Ok(());
        }
        let change = |row: &mut records::Bucket| {
            match &source {
                Some(source) => row.configure(source),
                None => row.forget::<BucketImportSource>(),
            }
            Ok::<(), Infallible>(())
        };
        Ok(self.store.buckets().change(&bucket, change).await?)
    }
}
