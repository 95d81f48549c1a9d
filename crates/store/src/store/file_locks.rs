//! The locks of WebDAV. They last an hour at most, so backups, migrations and the standby leave them out.

use super::Error;
use super::UpdateError;
use super::commit::bucket_transaction;
use super::folder_marks::Folders;
use crate::base::BucketId;
use crate::meta::keys::files;
use crate::meta::records::DriveLock;
use crate::meta::records::DriveLocks;

impl Folders<'_> {
    /// Returns the locks of a bucket that have not expired.
    pub async fn file_locks(self, bucket: BucketId) -> Result<Vec<DriveLock>, Error> {
        Ok(self.read_locks(bucket).await?.0)
    }

    /// Changes the locks of a bucket. After a conflict, `change` is called again with the new locks.
    pub async fn change_file_locks<T, R>(
        self,
        bucket: BucketId,
        change: impl Fn(&mut Vec<DriveLock>) -> Result<T, R>,
    ) -> Result<T, UpdateError<R>> {
        self.store.role().check_primary().await?;
        let row = files::locks(bucket);
        let mut retry = self.store.commit_retry(&row);
        loop {
            retry.next_attempt().await?;
            let (mut locks, revision) = self.read_locks(bucket).await?;
            let outcome = change(&mut locks).map_err(UpdateError::Refused)?;
            let mut transaction = bucket_transaction(bucket);
            transaction.expect_unchanged(row.clone(), revision);
            match locks.is_empty() {
                true => transaction.delete(row.clone()),
                false => transaction.put(row.clone(), &DriveLocks(locks)),
            }
            if self.store.try_commit(transaction).await? {
                return Ok(outcome);
            }
            if self.store.metadata.usage(bucket).await?.is_none() {
                return Err(UpdateError::NoSuchBucket);
            }
        }
    }

    async fn read_locks(self, bucket: BucketId) -> Result<(Vec<DriveLock>, Option<u64>), Error> {
        let Some(row) = self.store.metadata.get::<DriveLocks>(&files::locks(bucket)).await? else {
            return Ok((Vec::new(), None));
        };
        let now = self.store.now();
        Ok((row.record.0.into_iter().filter(|lock| lock.expires > now).collect(), Some(row.revision)))
    }
}
