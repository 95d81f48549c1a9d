//! Creates the buckets of the setting `setup.buckets`, before the listeners start.

use std::collections::HashMap;

use super::Error;
use super::storage;
use holdall_core::config::AnonymousAccess;
use holdall_core::config::DefaultBucket;
use holdall_core::sys::disk::has_temporary_directory;
use holdall_service::ops::Service;
use holdall_service::ops::bucket::at_start;

/// Creates the missing buckets, and returns the failures. A bucket that cannot be created does not stop the start: a server with full disks must start, so that
/// its users can delete objects. Only a temporary server fails, because it has none.
pub(super) fn create(buckets: &[DefaultBucket], service: &Service) -> Result<Vec<String>, Error> {
    let runtime = storage::runtime()?;
    let (mut first_access, mut failures) = (HashMap::new(), Vec::new());
    for DefaultBucket { name: bucket, access: wanted, stays_private } in buckets.iter().cloned() {
        if *first_access.entry(bucket.clone()).or_insert(wanted) != wanted {
            tracing::warn!(
                bucket,
                "setup.buckets names a bucket twice with different access; the first counts"
            );
        }
        let access = if stays_private { AnonymousAccess::Private } else { wanted };
        match runtime.block_on(at_start::create(service, &bucket, access)) {
            Ok(false) => {}
            Ok(true) if access == wanted => {
                tracing::info!(bucket, ?access, "created a bucket of setup.buckets")
            }
            Ok(true) => tracing::warn!(
                bucket,
                "created a bucket of setup.buckets without anonymous access, because s3.block_public_access is set"
            ),
            Err(error) if has_temporary_directory() => {
                return Err(Error::Other(format!("the bucket {bucket} cannot be created: {error}")));
            }
            Err(error) => {
                tracing::error!(bucket, %error, "a bucket of setup.buckets cannot be created");
                failures.push(format!("the bucket {bucket} of setup.buckets could not be created: {error}"));
            }
        }
    }
    Ok(failures)
}
