//! The server from which a bucket was imported. `holdall import --delete` deletes a bucket only if it came from the same server,
//! and removes a setting only if it was imported.

use std::convert::Infallible;

use super::Error;
use super::Service;
use super::bucket::configured;
use crate::store::records;
use crate::store::records::BucketImportSource;
use crate::store::records::BucketImportedSettings;

impl Service {
    /// Returns the name of the server from which a bucket was imported.
    #[doc(hidden)]
    pub async fn import_source(&self, bucket: &str) -> Result<Option<String>, Error> {
        let bucket = self.bucket_by_name(bucket).await?;
        Ok(configured::<BucketImportSource>(&bucket.record)?.map(|source| source.0))
    }

    /// Returns the names of the settings of a bucket that were imported.
    #[doc(hidden)]
    pub async fn imported_settings(&self, bucket: &str) -> Result<Vec<String>, Error> {
        let bucket = self.bucket_by_name(bucket).await?;
        Ok(configured::<BucketImportedSettings>(&bucket.record)?.map(|names| names.0).unwrap_or_default())
    }

    /// Sets or removes the name of the server. With `settings`, it also replaces the names of the imported settings.
    #[doc(hidden)]
    pub async fn set_import_source(
        &self,
        bucket: &str,
        source: Option<&str>,
        settings: Option<Vec<String>>,
    ) -> Result<(), Error> {
        let bucket = self.bucket_by_name(bucket).await?;
        let source = source.map(|source| BucketImportSource(source.to_owned()));
        let old =
            configured::<BucketImportedSettings>(&bucket.record)?.map(|names| names.0).unwrap_or_default();
        let settings = settings.filter(|names| *names != old).map(BucketImportedSettings);
        if configured::<BucketImportSource>(&bucket.record)? == source && settings.is_none() {
            return Ok(());
        }
        let change = |row: &mut records::Bucket| {
            match &source {
                Some(source) => row.configure(source),
                None => row.forget::<BucketImportSource>(),
            }
            if let Some(settings) = &settings {
                row.configure(settings);
            }
            Ok::<(), Infallible>(())
        };
        Ok(self.store.buckets().change(&bucket, change).await?)
    }
}
