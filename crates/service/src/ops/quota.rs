//! Usage and quotas of buckets, for the admin API. S3 itself has no quotas.

use std::sync::Arc;

use super::Error;
use super::Service;
use super::bucket::configured;
use super::staging::require_room_in_trash;
use crate::base::Timestamp;
use crate::ops::bucket::list::ranges;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store;
use crate::store::Bucket;
use crate::store::bucket_index::BucketPage;
use crate::store::bucket_index::BucketTerm;
use crate::store::records;
use crate::store::records::BucketFiles;
use crate::store::records::Quota;
use crate::store::records::TrashSize;

/// Maximum number of buckets in one page.
pub const BUCKETS_MAX: usize = 1000;

/// Usage and quota of a bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketUsage {
    /// Name of the bucket.
    pub name: String,
    /// Canonical id of the bucket owner.
    pub owner: String,
    /// Creation time.
    pub created: Timestamp,
    /// Number of objects, including all versions and delete markers.
    pub objects: u64,
    /// Size of all objects in bytes.
    pub bytes: u64,
    /// Maximum number of objects and bytes.
    pub quota: Quota,
}

/// The buckets among which are all that a caller may see.
pub struct BucketScope<'a> {
    /// Canonical id of their owner; `None` for any.
    pub owner: Option<&'a str>,
    /// One of these texts begins each name.
    pub prefixes: Vec<String>,
}

impl Service {
    /// Returns the usage of the buckets after the name `after`, sorted by name, and whether there are more.
    ///
    /// # Errors
    /// The store failed.
    pub async fn list_bucket_usage(&self, after: Option<&str>) -> Result<(Vec<BucketUsage>, bool), Error> {
        let (rows, more) = self.store.buckets().list(after, "", BUCKETS_MAX).await?;
        Ok((self.usages_of(&rows).await?, more))
    }

    /// Like [`Self::list_bucket_usage`], for the buckets with a prefix that a caller may see. If there are more, the page is full.
    #[doc(hidden)]
    pub async fn list_visible_usage(
        &self,
        scope: BucketScope<'_>,
        (wanted, start): (&str, Option<&str>),
        is_visible: impl Fn(&records::Bucket) -> bool,
    ) -> Result<(Vec<BucketUsage>, bool), store::Error> {
        let mut rows = Vec::new();
        for prefix in ranges(scope.prefixes, wanted) {
            let mut after = start.map(str::to_owned);
            while rows.len() <= BUCKETS_MAX {
                let page = self.bucket_page(scope.owner, &prefix, after.as_deref()).await?;
                rows.extend(page.buckets.into_iter().filter(&is_visible));
                let Some(next) = page.next else { break };
                after = Some(next);
            }
        }
        let has_more = rows.len() > BUCKETS_MAX;
        rows.truncate(BUCKETS_MAX);
        Ok((self.usages_of(&rows).await?, has_more))
    }

    /// Reads one bucket more than a reply has.
    async fn bucket_page(
        &self,
        owner: Option<&str>,
        prefix: &str,
        after: Option<&str>,
    ) -> Result<BucketPage, store::Error> {
        let (catalog, limit) = (self.store.buckets(), BUCKETS_MAX + 1);
        Ok(match owner {
            Some(owner) => catalog.find(BucketTerm::Owner(owner), (prefix, after), limit).await?,
            None => {
                let (buckets, has_more) = catalog.list(after, prefix, limit).await?;
                BucketPage {
                    next: buckets.last().filter(|_| has_more).map(|last| last.name.clone()),
                    buckets,
                }
            }
        })
    }

    async fn usages_of(&self, rows: &[records::Bucket]) -> Result<Vec<BucketUsage>, store::Error> {
        let ids: Vec<_> = rows.iter().map(|row| row.id).collect();
        let usages = self.store.buckets().usages(&ids).await?;
        Ok(rows.iter().zip(&usages).map(|(row, usage)| described(row, usage)).collect())
    }

    /// Returns the usage of a bucket.
    ///
    /// # Errors
    /// `NoSuchBucket`.
    pub async fn holding(&self, name: &str) -> Result<BucketUsage, Error> {
        self.bucket_usage(&self.bucket_by_name(name).await?.record).await
    }

    /// Sets the quota of a bucket. If the bucket already exceeds it, all objects stay, but new ones are
    /// refused.
    ///
    /// # Errors
    /// `NoSuchBucket`.
    pub async fn set_quota(&self, name: &str, quota: Quota) -> Result<BucketUsage, Error> {
        let bucket = self.bucket_by_name(name).await?;
        let old = self.store.buckets().usage(bucket.record.id).await?.quota;
        self.store.buckets().set_quota(&bucket, quota).await?;
        if configured::<BucketFiles>(&bucket.record)?.is_some_and(|files| files.is_net_disk) {
            self.make_net_disk(&bucket, (old.bytes, quota.bytes)).await?;
        }
        tracing::info!(
            bucket = name,
            objects = quota.objects,
            bytes = quota.bytes,
            "the quota of a bucket was changed"
        );
        self.bucket_usage(&bucket.record).await
    }

    /// Returns a `QuotaExceeded` error that names the limits of the bucket. It does not name the usage, which a caller who
    /// may only write must not learn. A full disk gets the size of the trash. Other errors stay as they are.
    #[doc(hidden)]
    pub async fn naming_quota(&self, error: Error, bucket: Option<&Arc<Bucket>>) -> Error {
        if error.code == ErrorCode::InsufficientStorage
            && let Ok(TrashSize { bytes: bytes @ 1.., .. }) = self.store.trash().total().await
        {
            let message = format!(
                "The server does not have enough free disk space for this object. Its trash holds {}, and deletes free no space \
                 until an administrator empties it.",
                crate::config::about_size(bytes)
            );
            return Error::with(error.code, message);
        }
        // An error with a reason of its own, such as a full trash, stays as it is.
        let Some(bucket) = bucket
            .filter(|_| error.code == ErrorCode::QuotaExceeded && error.element_value("Reason").is_none())
        else {
            return error;
        };
        // The commit of a copy or a rename refuses a full trash without saying so.
        if let Err(full) = Box::pin(require_room_in_trash(&self.store, bucket)).await {
            return if full.code == error.code { full } else { error };
        }
        let Ok(usage) = self.store.buckets().usage(bucket.record.id).await else { return error };
        let limits = match (usage.quota.bytes, usage.quota.objects_max()) {
            (_, None) => return error,
            (None, Some(objects)) => format!("{objects} objects. Old versions count too"),
            (Some(bytes), Some(objects)) => {
                format!("{bytes} bytes and {objects} objects. Old versions and unfinished uploads count too")
            }
        };
        Error::with(error.code, format!("The request exceeds the bucket's quota of {limits}."))
    }

    /// Returns the present row of a bucket. Requests of operators pass no gateway, which would refresh the cache of a shared database.
    pub(super) async fn bucket_by_name(&self, name: &str) -> Result<Arc<Bucket>, Error> {
        let missing = || Error::new(ErrorCode::NoSuchBucket);
        let name = BucketName::new(name).map_err(|_| missing())?;
        self.store.refresh().await?;
        self.store.buckets().get(&name).await?.ok_or_else(missing)
    }

    async fn bucket_usage(&self, row: &records::Bucket) -> Result<BucketUsage, Error> {
        Ok(described(row, &self.store.buckets().usage(row.id).await?))
    }
}

pub(super) fn described(row: &records::Bucket, usage: &records::Usage) -> BucketUsage {
    BucketUsage {
        name: row.name.clone(),
        owner: row.owner.clone(),
        created: row.created,
        objects: usage.objects.max(0).unsigned_abs(),
        bytes: usage.bytes.max(0).unsigned_abs(),
        quota: usage.quota,
    }
}
