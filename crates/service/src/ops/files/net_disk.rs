//! Gives homes and team folders their trash, also those of earlier formats.

use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use crate::ops::Error;
use crate::ops::Service;
use crate::ops::bucket::configured;
use crate::s3::error_code::ErrorCode;
use crate::store::Bucket;
use crate::store::Transaction;
use crate::store::file_keys;
use crate::store::records;
use crate::store::records::BucketFiles;
use crate::store::records::BucketTrash;
use crate::store::records::Empty;

/// Time for which a home keeps deleted files and earlier versions.
const KEEP: Duration = Duration::from_secs(30 * 24 * 60 * 60);

impl Service {
    /// Makes a bucket part of the net disk. It gets a trash that is as large as its quota, unless the operator has set one.
    /// `quotas` are the previous and the new limit on bytes.
    pub(in crate::ops) async fn make_net_disk(
        &self,
        bucket: &Bucket,
        quotas: (Option<u64>, Option<u64>),
    ) -> Result<(), Error> {
        Ok(self.store.buckets().change(bucket, |row| self.configure_net_disk(row, quotas)).await?)
    }

    /// Makes the changes of [`Self::make_net_disk`] in the row of a bucket.
    pub(in crate::ops) fn configure_net_disk(
        &self,
        row: &mut records::Bucket,
        (old, new): (Option<u64>, Option<u64>),
    ) -> Result<(), Error> {
        let files = configured::<BucketFiles>(row)?.unwrap_or_default();
        let trash = match configured::<BucketTrash>(row)? {
            None if !files.is_net_disk && self.store.trash().default_keep().is_none() => Some(BucketTrash {
                keep: Some(KEEP),
                bytes_max: new,
                owner_may_empty: true,
                since: self.clock.now(),
            }),
            Some(trash) if trash.owner_may_empty && trash.bytes_max == old => {
                Some(BucketTrash { bytes_max: new, ..trash })
            }
            _ => None,
        };
        if let Some(trash) = trash {
            row.configure(&trash);
        }
        row.configure(&BucketFiles { is_net_disk: true, ..files });
        Ok(())
    }

    /// Brings the homes and links of earlier formats to format 11. Each step can be repeated. A standby gets the results from
    /// its primary.
    pub(in crate::ops) async fn upgrade_files(&self) -> Result<(), Error> {
        let identities = self.store.identities();
        if identities.get::<Empty>(&file_keys::upgraded()).await?.is_some()
            || !self.store.role().current().await?.is_primary()
        {
            return Ok(());
        }
        let upgrade = async |home: String| {
            let bucket = match self.bucket_by_name(&home).await {
                Err(error) if error.code == ErrorCode::NoSuchBucket => return Ok(()),
                found => found?,
            };
            let quota = self.store.buckets().usage(bucket.record.id).await?.quota.bytes;
            self.make_net_disk(&bucket, (quota, quota)).await
        };
        stream::iter(self.iam.home_buckets().await?)
            .map(upgrade)
            .buffer_unordered(64)
            .try_collect::<()>()
            .await?;
        self.iam.bind_old_links(!self.has_old_server()).await?;
        let mut transaction = Transaction::new();
        transaction.put_empty(file_keys::upgraded());
        Ok(identities.commit(transaction).await.map(drop)?)
    }
}
