//! The setting of a bucket that says whether new bodies are compressed. S3 itself has no such setting.

use std::convert::Infallible;

use super::Error;
use super::Service;
use super::bucket::configured;
use crate::store::records;
use crate::store::records::BucketCompression;

impl Service {
    /// Returns whether a bucket compresses new bodies, or `None` if it follows the server.
    #[doc(hidden)]
    pub async fn bucket_compression(&self, bucket: &str) -> Result<Option<bool>, Error> {
        let bucket = self.bucket_by_name(bucket).await?;
        Ok(configured::<BucketCompression>(&bucket.record)?.map(|setting| setting.0))
    }

    /// Changes this setting. Stored objects stay as they are.
    #[doc(hidden)]
    pub async fn set_bucket_compression(&self, name: &str, is_enabled: Option<bool>) -> Result<(), Error> {
        let change = |row: &mut records::Bucket| {
            match is_enabled {
                Some(is_enabled) => row.configure(&BucketCompression(is_enabled)),
                None => row.forget::<BucketCompression>(),
            }
            Ok::<(), Infallible>(())
        };
        let bucket = self.bucket_by_name(name).await?;
        self.store.buckets().change(&bucket, change).await?;
        tracing::info!(bucket = name, is_enabled, "the compression of a bucket was changed");
        Ok(())
    }

    /// Returns whether buckets without a setting compress new bodies.
    #[doc(hidden)]
    pub fn compresses_by_default(&self) -> bool {
        self.store.compresses_by_default()
    }
}
