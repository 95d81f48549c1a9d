//! DeleteBucket (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucket.html>).

use std::time::Duration;

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::DeleteBucketOutcome;
use crate::store::Store;
use crate::store::records;

/// Time within which a working target gets a change. Clients repeat a request for about as long.
const COPY_TIME: Duration = Duration::from_secs(30);

/// Deletes an empty bucket.
pub async fn run(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    match delete_if_empty(call.store(), &call.bucket(bucket).await?.record, bucket).await? {
        DeleteBucketOutcome::Deleted => Ok(()),
        DeleteBucketOutcome::NoSuchBucket => Err(Error::no_such_bucket(bucket.as_str())),
        DeleteBucketOutcome::NotEmpty => {
            Err(Error::new(ErrorCode::BucketNotEmpty).element("BucketName", bucket.as_str()))
        }
    }
}

/// Deletes a bucket if it is empty and its replication targets have its deletions. Their queues end with the bucket.
/// An owner who has deleted the replication configuration has given them up.
pub(in crate::ops) async fn delete_if_empty(
    store: &Store,
    row: &records::Bucket,
    name: &BucketName,
) -> Result<DeleteBucketOutcome, Error> {
    if row.shared::<records::BucketReplication>().map_err(crate::store::Error::from)?.is_some() {
        // This comes first, so that the queues have the deletion of the last version.
        if store.buckets().usage(row.id).await?.objects != 0 {
            return Ok(DeleteBucketOutcome::NotEmpty);
        }
        if let Some((target, oldest)) = store.job_state().uncopied_deletions(row).await? {
            return Err(not_replicated(&target, store.now().since(oldest)));
        }
    }
    Ok(store.buckets().delete(name).await?)
}

/// Returns the error for changes that have waited this long. Clients repeat a request after 503, so one that empties a
/// bucket and deletes it at once succeeds if the target works.
fn not_replicated(target: &str, age: Duration) -> Error {
    let code = if age < COPY_TIME { ErrorCode::ServiceUnavailable } else { ErrorCode::InvalidBucketState };
    let message = format!(
        "The replication target {target} has not received all deletions of this bucket yet. Try again later. To \
         discard them, delete the replication configuration, or run `holdall replication remove {target} --force`."
    );
    Error::with(code, message)
}

#[cfg(test)]
#[path = "delete_tests.rs"]
mod tests;
