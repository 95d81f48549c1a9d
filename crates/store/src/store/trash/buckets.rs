//! Deleted buckets and replaced settings in the trash.

use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::meta::records::BucketListeners;
use crate::meta::records::Configuration as _;
use crate::meta::records::Quota;
use crate::meta::records::TrashedBucket;
use crate::store::Error;
use crate::store::trash::Trash;

/// Rows read at once.
const PAGE: usize = 200;

impl Trash<'_> {
    /// Keeps the settings of a bucket that a transaction replaces. The rules of clients that listen are no settings.
    pub(crate) fn keep_settings(
        self,
        transaction: &mut Transaction,
        old: &records::Bucket,
        new: &records::Bucket,
    ) -> Result<(), Error> {
        let is_setting = |(name, _): &(&String, &Vec<u8>)| *name != BucketListeners::SUB_RESOURCE;
        let is_same = old.documents.iter().filter(is_setting).eq(new.documents.iter().filter(is_setting));
        if let Some(keep) = self.keep_of(old)?.filter(|_| !is_same) {
            let id = self.new_id(TrashKind::Changed);
            transaction.put(trash::bucket(&old.name, id), &trashed(old, id, keep));
        }
        Ok(())
    }

    /// Keeps a bucket that a transaction deletes, if it has a trash or entries from an earlier one. `least` is a time for
    /// which it is kept in any case.
    pub(in crate::store) async fn keep_bucket(
        self,
        transaction: &mut Transaction,
        (bucket, quota): (&records::Bucket, Quota),
        least: Option<Duration>,
    ) -> Result<(), Error> {
        let keep = self.keep_of(bucket)?.max(least);
        if keep.is_none() && self.store.metadata.usage(trash::counters(bucket.id)).await?.is_none() {
            return Ok(());
        }
        let (id, trash_since) = (self.new_id(TrashKind::Removed), self.complete_since(bucket).await?);
        let record = TrashedBucket {
            quota,
            is_deleted: true,
            // With `least`, the caller has just moved all objects to the trash.
            trash_since: trash_since.or(least.map(|_| bucket.created)),
            ..trashed(bucket, id, keep.unwrap_or_default())
        };
        transaction.put(trash::bucket(&bucket.name, id), &record);
        Ok(())
    }

    /// Returns a page of deleted buckets and replaced settings, by name and then oldest first. An empty page is the last.
    pub(crate) async fn bucket_rows(
        self,
        name: Option<&str>,
        after: Option<RowKey>,
    ) -> Result<Vec<(RowKey, Stored<TrashedBucket>)>, Error> {
        self.store.metadata.scan(trash::buckets(name), after, PAGE).await
    }

    /// Calls `visit` for each of these rows.
    pub(crate) async fn visit_buckets(
        self,
        name: Option<&str>,
        mut visit: impl FnMut(TrashedBucket),
    ) -> Result<(), Error> {
        let mut after = None;
        loop {
            let rows = self.bucket_rows(name, after).await?;
            after = rows.get(PAGE - 1).map(|(row, _)| row.clone());
            rows.into_iter().for_each(|(_, row)| visit(row.record));
            if after.is_none() {
                return Ok(());
            }
        }
    }

    /// Returns the deleted buckets with a name, or all, by name and then oldest first. A bucket that was restored is not among them.
    pub async fn deleted_buckets(self, name: Option<&str>) -> Result<Vec<TrashedBucket>, Error> {
        let (mut found, mut deleted) = (Vec::new(), Vec::<TrashedBucket>::new());
        self.visit_buckets(name, |row| found.extend(Some(row).filter(|row| row.is_deleted))).await?;
        for row in found {
            // A bucket that was restored and deleted again has several rows. The last one counts.
            let of_name = deleted.partition_point(|other| other.bucket.name != row.bucket.name);
            if let Some(index) = deleted[of_name..].iter().position(|other| other.bucket.id == row.bucket.id)
            {
                deleted.remove(of_name + index);
            }
            if self.store.metadata.usage(row.bucket.id).await?.is_none() {
                deleted.push(row);
            }
        }
        Ok(deleted)
    }

    /// Returns the row of a bucket as it was at a time. `last` is its newest row.
    pub(crate) async fn settings_at(
        self,
        last: &records::Bucket,
        at: Timestamp,
    ) -> Result<records::Bucket, Error> {
        let mut first_later = None;
        let visit = |row: TrashedBucket| {
            if row.bucket.id == last.id && row.at > at {
                first_later.get_or_insert(row.bucket);
            }
        };
        self.visit_buckets(Some(&last.name), visit).await?;
        Ok(first_later.unwrap_or_else(|| last.clone()))
    }
}

fn trashed(bucket: &records::Bucket, id: TrashId, keep: Duration) -> TrashedBucket {
    TrashedBucket {
        bucket: bucket.clone(),
        quota: Quota::default(),
        at: id.at,
        expires: id.at.plus(keep),
        is_deleted: false,
        trash_since: None,
    }
}
