//! Volumes and contents of the server, for `mc admin info`, `mc stat` and the metrics with the names of MinIO.

use std::sync::Arc;

use super::Error;
use super::Service;
use super::quota::BUCKETS_MAX;
use super::quota::BucketUsage;
use super::quota::described;
use crate::base::BucketId;
use crate::s3::versioning::Versioning;
use crate::store;
use crate::store::ListVersionsQuery;
use crate::store::PoolStatus;
use crate::store::Store;
use crate::store::VersionItem;
use crate::store::VolumeClass;
use crate::store::VolumeStatus;
use crate::store::records::TotalCounts;

/// Volumes and contents of the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerInfo {
    /// Volumes of this server; none if several servers share a part store.
    pub volumes: Vec<VolumeStatus>,
    /// Number of copies that each part has.
    pub copies: usize,
    /// Number of buckets.
    pub buckets: u64,
    /// Number of objects, including all versions and delete markers.
    pub objects: u64,
    /// Size of all objects in bytes.
    pub bytes: u64,
}

impl Service {
    /// Returns the volumes, and the size of all buckets. With more than 10,000 users or buckets, the size is that of the last daily count.
    ///
    /// # Errors
    /// The store failed.
    pub async fn server_info(&self) -> Result<ServerInfo, Error> {
        let TotalCounts { buckets, objects, bytes, .. } = self.store.totals().await?.counts;
        Ok(ServerInfo {
            volumes: self.store.volumes().list(),
            copies: self.store.replicas(),
            buckets,
            objects,
            bytes,
        })
    }

    /// Returns the pools of the volumes; none with shared engines.
    #[doc(hidden)]
    pub fn pools(&self) -> Vec<PoolStatus> {
        self.store.volumes().pools()
    }

    /// Returns the pool that takes objects of the storage class STANDARD.
    #[doc(hidden)]
    pub fn standard_pool(&self) -> Option<PoolStatus> {
        let is_hdd = |class| class == Some(VolumeClass::Hdd);
        let wanted = self.store.volume_class("STANDARD") == VolumeClass::Hdd;
        self.pools().into_iter().find(|pool| pool.class.is_none() || is_hdd(pool.class) == wanted)
    }

    /// Returns whether other servers can have the same data.
    pub fn shares_data(&self) -> bool {
        self.store.is_distributed()
    }
}

/// A bucket with the number of its keys.
pub struct CountedBucket {
    pub usage: BucketUsage,
    pub has_versions: bool,
    /// Number of keys. If the bucket has too many versions to count them, each version counts as a key.
    pub keys: u64,
}

/// Maximum number of versions that a request reads to count keys: of one bucket, and of all buckets.
const COUNTED_OF_BUCKET: u64 = 10_000;
const COUNTED_MAX: u64 = 100_000;

impl Service {
    /// Returns the usage of the first buckets in the order of their names, and whether there are more.
    #[doc(hidden)]
    pub async fn first_bucket_usage(&self, limit: usize) -> Result<(Vec<BucketUsage>, bool), Error> {
        let mut all: Vec<BucketUsage> = Vec::new();
        loop {
            let (buckets, more) = self.list_bucket_usage(all.last().map(|last| last.name.as_str())).await?;
            all.extend(buckets);
            if !more || all.len() >= limit {
                return Ok((all, more));
            }
        }
    }

    /// Begins to count the keys of all buckets.
    #[doc(hidden)]
    pub fn count_keys(&self) -> KeyCounter {
        KeyCounter { store: Arc::clone(&self.store), after: None, versions_left: COUNTED_MAX }
    }
}

/// Counts the keys of all buckets, a page at a time. The counter of a bucket does not tell keys from versions.
pub struct KeyCounter {
    store: Arc<Store>,
    after: Option<String>,
    versions_left: u64,
}

impl KeyCounter {
    /// Returns the next buckets, and whether there are more.
    pub async fn next_page(&mut self) -> Result<(Vec<CountedBucket>, bool), Error> {
        let (rows, has_more) = self.store.buckets().list(self.after.as_deref(), "", BUCKETS_MAX).await?;
        let usages = self.store.buckets().usages(&Vec::from_iter(rows.iter().map(|row| row.id))).await?;
        let mut page = Vec::with_capacity(rows.len());
        for (row, usage) in rows.iter().zip(&usages) {
            let usage = described(row, usage);
            let has_versions = row.versioning().map_err(store::Error::from)? != Versioning::Never;
            let mut keys = usage.objects;
            if has_versions && (2..=COUNTED_OF_BUCKET.min(self.versions_left)).contains(&usage.objects) {
                self.versions_left -= usage.objects;
                keys = self.keys_of(row.id, usage.objects).await?;
            }
            page.push(CountedBucket { usage, has_versions, keys });
        }
        self.after = rows.last().map(|row| row.name.clone());
        Ok((page, has_more))
    }

    /// Counts the keys among the first `versions` versions of a bucket.
    async fn keys_of(&self, bucket: BucketId, versions: u64) -> Result<u64, Error> {
        const PAGE: usize = 1000;
        let (mut keys, mut key_marker) = (0, None);
        for _ in 0..versions.div_ceil(PAGE as u64) {
            let query = ListVersionsQuery {
                prefix: String::new(),
                delimiter: None,
                key_marker,
                version_marker: None,
                limit: PAGE,
            };
            let mut page = self.store.objects().list_versions(bucket, query).await?;
            let is_key = |item: &&VersionItem| matches!(item, VersionItem::Version { is_latest: true, .. });
            keys += page.items.iter().filter(is_key).count() as u64;
            if !page.truncated {
                break;
            }
            key_marker = page.items.pop().and_then(VersionItem::into_key);
        }
        Ok(keys)
    }
}
