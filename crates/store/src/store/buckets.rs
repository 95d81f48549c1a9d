//! Buckets. Every request reads the row of one, so rows are cached.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use super::Error;
use super::Store;
use super::UpdateError;
use super::bucket_index::write_bucket;
use crate::base::BucketId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Quota;
use crate::meta::records::Usage;
use crate::s3::name::BucketName;

/// Operations on buckets: their rows, which are cached, and their usage.
#[derive(Clone, Copy)]
pub struct BucketCatalog<'a> {
    pub(in crate::store) store: &'a Store,
}

/// Row of a bucket with its revision.
pub type Bucket = Stored<records::Bucket>;

/// Result of DeleteBucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeleteBucketOutcome {
    /// The bucket was deleted.
    Deleted,
    /// The bucket does not exist.
    NoSuchBucket,
    /// The bucket contains objects or versions.
    NotEmpty,
}

impl<'a> BucketCatalog<'a> {
    /// Returns the bucket with this name.
    pub async fn get(self, name: &BucketName) -> Result<Option<Arc<Bucket>>, Error> {
        self.get_by_name(name.as_str()).await
    }

    /// Returns the cached row of a bucket, which can be outdated.
    pub(super) fn last_known(self, name: &BucketName) -> Option<Arc<Bucket>> {
        self.store.buckets.last_known(name.as_str())
    }

    #[doc(hidden)]
    pub async fn get_by_name(self, name: &str) -> Result<Option<Arc<Bucket>>, Error> {
        let (cache, tracker) = (&self.store.buckets, self.store.metadata.tracker());
        if let Some(row) = cache.get(name, tracker) {
            return Ok(Some(row));
        }
        self.store.metrics.load.bucket_misses.inc();
        let key = keys::bucket(name);
        // Its future would enlarge that of every request.
        let (row, dependencies) =
            Box::pin(tracker.track(self.store.metadata.get::<records::Bucket>(&key))).await;
        let row = row?.map(Arc::new);
        cache.set(name, row.clone(), dependencies);
        Ok(row)
    }

    /// Creates a bucket. The inner error is the existing bucket with the same name. `account` is the key of
    /// the owner's account if the account has a row. The row must still exist and is rewritten, so a
    /// concurrent deletion of the account has a conflict.
    pub async fn create(
        self,
        bucket: records::Bucket,
        account: Option<&RowKey>,
    ) -> Result<Result<(), Bucket>, Error> {
        self.create_with_quota(bucket, account, None).await
    }

    /// Creates a bucket like [`Self::create`], and sets its quota in the same commit.
    #[doc(hidden)]
    pub async fn create_with_quota(
        self,
        mut bucket: records::Bucket,
        account: Option<&RowKey>,
        quota: Option<Quota>,
    ) -> Result<Result<(), Bucket>, Error> {
        self.store.check_room()?;
        let key = keys::bucket(&bucket.name);
        self.add_account_listeners(&mut bucket).await?;
        loop {
            let epoch = self.store.read_epoch();
            if let Some(existing) = self.store.metadata.get::<records::Bucket>(&key).await? {
                self.store.confirm_unchanged(epoch, None).await?;
                return Ok(Err(existing));
            }
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Absent(key.clone()));
            write_bucket(&mut transaction, None, Some(&bucket));
            // A restored bucket has rules and objects from the start.
            self.store.outbox().schedule_bucket_scan(&mut transaction, None, &bucket);
            if let Some(account) = account {
                let row = self.store.metadata.get::<records::Account>(account).await?;
                let row = row
                    .ok_or_else(|| Error::unavailable("the account that owns the new bucket was deleted"))?;
                transaction.expect(Expect::Revision(account.clone(), row.revision));
                transaction.put(account.clone(), &row.record);
            }
            // Commits use the counters to check whether a bucket exists, so a new bucket needs them at once.
            transaction.count(bucket.id, UsageDelta::default());
            transaction.set_versioning(bucket.id, bucket.versioning()?);
            quota.into_iter().for_each(|quota| transaction.set_quota(bucket.id, quota));
            if self.store.try_commit(transaction).await? {
                return Ok(Ok(()));
            }
        }
    }

    /// Changes the configuration of a bucket. `change` edits the row or refuses. After a conflict, it is
    /// called again with the new row.
    pub async fn change<R>(
        self,
        bucket: &Bucket,
        change: impl Fn(&mut records::Bucket) -> Result<(), R>,
    ) -> Result<(), UpdateError<R>> {
        let key = keys::bucket(&bucket.record.name);
        let mut retry = self.store.commit_retry(&key);
        loop {
            retry.next_attempt().await?;
            let row = self.store.metadata.get::<records::Bucket>(&key).await?;
            // A new bucket with the same name is not the bucket of the caller.
            let Some(mut row) = row.filter(|row| row.record.id == bucket.record.id) else {
                return Err(UpdateError::NoSuchBucket);
            };
            let before = row.record.clone();
            change(&mut row.record).map_err(UpdateError::Refused)?;
            let may_grow = row.record.documents.len() >= before.documents.len() && row.record != before;
            if may_grow && row.record.has_same_access(&before) {
                self.store.check_room()?;
            }
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Revision(key.clone(), row.revision));
            write_bucket(&mut transaction, Some(&before), Some(&row.record));
            let versioning = row.record.versioning().map_err(Error::from)?;
            if versioning != before.versioning().map_err(Error::from)? {
                transaction.set_versioning(row.record.id, versioning);
            }
            self.store.outbox().schedule_bucket_scan(&mut transaction, Some(&before), &row.record);
            self.store.trash().keep_settings(&mut transaction, &before, &row.record)?;
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Checks that a request may succeed without a commit, because this row of its bucket is durable.
    #[doc(hidden)]
    pub async fn confirm(self, bucket: &Bucket) -> Result<(), Error> {
        let epoch = self.store.read_epoch();
        let now = self.store.metadata.get::<records::Bucket>(&keys::bucket(&bucket.record.name)).await?;
        if now.is_none_or(|now| now.record != bucket.record) {
            return Err(Error::unavailable("the bucket has changed during the request"));
        }
        self.store.confirm_unchanged(epoch, None).await
    }

    /// Sets the quota of a bucket. It also applies to writes that are in progress.
    pub async fn set_quota(self, bucket: &Bucket, quota: Quota) -> Result<(), UpdateError<Infallible>> {
        let key = keys::bucket(&bucket.record.name);
        loop {
            let row = self.store.metadata.get::<records::Bucket>(&key).await?;
            let Some(row) = row.filter(|row| row.record.id == bucket.record.id) else {
                return Err(UpdateError::NoSuchBucket);
            };
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Revision(key.clone(), row.revision));
            transaction.set_quota(row.record.id, quota);
            if self.store.try_commit(transaction).await? {
                if quota.bytes.is_some() {
                    self.store.charges().charge_open_uploads(row.record.id).await?;
                }
                return Ok(());
            }
        }
    }

    /// Returns the exact counters of a bucket, or zeros if it was deleted.
    pub async fn usage(self, bucket: BucketId) -> Result<Usage, Error> {
        Ok(self.store.metadata.usage(bucket).await?.unwrap_or_default())
    }

    /// Returns the counters of several different buckets, in their order. A shared database is asked once.
    #[doc(hidden)]
    pub async fn usages(self, buckets: &[BucketId]) -> Result<Vec<Usage>, Error> {
        self.store.metadata.usages(buckets).await
    }

    /// Deletes a bucket that contains neither objects nor versions. As on AWS, uploads in progress are
    /// deleted with it: the sweep frees their parts. The members of a team folder lose their access in the same commit.
    pub async fn delete(self, name: &BucketName) -> Result<DeleteBucketOutcome, Error> {
        self.delete_with(name.as_str(), Transaction::new, None).await
    }

    /// Deletes a bucket in transactions that `begin` creates. The trash keeps it for at least the time `least`.
    pub(crate) async fn delete_with(
        self,
        name: &str,
        begin: fn() -> Transaction,
        least: Option<Duration>,
    ) -> Result<DeleteBucketOutcome, Error> {
        let key = keys::bucket(name);
        loop {
            let Some(row) = self.store.metadata.get::<records::Bucket>(&key).await? else {
                return Ok(DeleteBucketOutcome::NoSuchBucket);
            };
            let usage = self.usage(row.record.id).await?;
            if usage.objects != 0 {
                return Ok(DeleteBucketOutcome::NotEmpty);
            }
            let mut transaction = begin();
            self.store.trash().keep_bucket(&mut transaction, (&row.record, usage.quota), least).await?;
            transaction.expect(Expect::Revision(key.clone(), row.revision));
            transaction.expect(Expect::NoObjects(row.record.id));
            write_bucket(&mut transaction, Some(&row.record), None);
            transaction.drop_usage(row.record.id);
            transaction.delete(keys::bucket_usage_history(row.record.id));
            transaction.delete(keys::files::locks(row.record.id));
            self.store.sharing().end_with_bucket(&mut transaction, &row.record).await?;
            if self.store.try_commit(transaction).await? {
                return Ok(DeleteBucketOutcome::Deleted);
            }
        }
    }

    /// Lists buckets after `after` whose names begin with `prefix`, in order. The boolean is `true` if there
    /// are more.
    pub async fn list(
        self,
        after: Option<&str>,
        prefix: &str,
        limit: usize,
    ) -> Result<(Vec<records::Bucket>, bool), Error> {
        let after = after.map(keys::bucket);
        let rows =
            self.store.metadata.scan::<records::Bucket>(keys::bucket(prefix), after, limit + 1).await?;
        let more = rows.len() > limit;
        Ok((rows.into_iter().take(limit).map(|(_, row)| row.record).collect(), more))
    }
}
