//! Sends each read to the database of its rows, or to all databases. A read is repeated if the map has changed meanwhile.
//!
//! The routing of rows works on bytes and returns boxed futures. Otherwise it would be compiled again for each kind of record, in each
//! crate that reads one.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::HashMap;
use std::collections::HashSet;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;

use super::Databases;
use super::map::BucketMap;
use super::map::FIRST;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::meta::Stored;
use crate::meta::codec;
use crate::meta::keys::home::RowHome;
use crate::meta::keys::home::home_of;
use crate::meta::records::Record;
use crate::meta::records::Usage;
use crate::meta::sql::SqlMetadataStore;
use crate::meta::sql::decoded;
use crate::meta::sql::decoded_value;
use crate::meta::sql::decoded_values;

/// The undecoded value of a row, if it exists.
type RowValue = Option<Vec<u8>>;

/// The databases that a scan needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coverage {
    /// The read fails if a database is away.
    Complete,
    /// The read leaves out the databases that are away. A job finds their rows in a later pass.
    Reachable,
    /// All rows belong to this bucket, although their keys do not name it.
    Bucket(BucketId),
}

/// Joins pages that several databases have returned for the same range. Returns the rows that count, up to the key at which the
/// shortest page ends, and this key.
pub(super) fn merge(map: &BucketMap, pages: Vec<(u8, RowPage)>) -> (Vec<Row>, Option<RowKey>) {
    let ends = pages.iter().filter(|(_, page)| !page.is_last).filter_map(|(_, page)| page.rows.last());
    let end = ends.map(|last| &last.key).min_by(|one, other| one.order(other)).cloned();
    let mut rows = Vec::new();
    for (number, page) in pages {
        let is_before_end = |row: &Row| end.as_ref().is_none_or(|end| row.key.order(end).is_le());
        rows.extend(
            page.rows.into_iter().take_while(is_before_end).filter(|row| map.counts(&row.key, number)),
        );
    }
    let rank = |row: &Row| Reverse(revision_of(row));
    rows.sort_by(|one, other| one.key.order(&other.key).then_with(|| rank(one).cmp(&rank(other))));
    rows.dedup_by(|older, newest| older.key == newest.key);
    (rows, end)
}

/// Joins the counters that several databases have returned, without the copies of a move.
fn merge_usages(map: &BucketMap, found: Vec<(u8, BTreeMap<u64, Usage>)>) -> BTreeMap<u64, Usage> {
    let mut usages = BTreeMap::new();
    for (number, found) in found {
        usages.extend(found.into_iter().filter(|(id, _)| map.place(BucketId(*id)).database == number));
    }
    usages
}

/// Returns the revision in the value of a row.
pub(super) fn revision_of(row: &Row) -> u64 {
    row.value().get(1..).and_then(|rest| rest.first_chunk()).map_or(0, |bytes| u64::from_be_bytes(*bytes))
}

impl Databases {
    /// Runs a read in one database, and then takes over its copy of the map. With `has_generations`, the answer itself shows
    /// whether this copy has changed.
    async fn read_in<T, F: Future<Output = Result<T, Error>>>(
        &self,
        (map, number): (&BucketMap, u8),
        has_generations: bool,
        read: impl FnOnce(SqlMetadataStore) -> F,
    ) -> Result<T, Error> {
        let database = self.open(map, number).await?;
        let checked = async {
            let found = read(database.store.clone()).await?;
            if !has_generations {
                database.store.refresh().await?;
            }
            self.follow_map(&database).await?;
            Ok(found)
        };
        checked.await.map_err(|error: Error| error.in_database(&map.database(number).name))
    }

    /// Runs a read in the database that has the rows with this home.
    async fn read_at<T, F: Future<Output = Result<T, Error>>>(
        &self,
        home: RowHome,
        has_generations: bool,
        read: impl Fn(SqlMetadataStore) -> F,
    ) -> Result<T, Error> {
        if self.is_single() || home == RowHome::Database(FIRST) {
            return read(self.first().clone()).await;
        }
        loop {
            let map = self.map().await?;
            let found =
                Box::pin(self.read_in((&map, map.owner(home).unwrap_or(FIRST)), has_generations, &read))
                    .await?;
            if self.known_map().version == map.version {
                return Ok(found);
            }
        }
    }

    /// Runs a read in each database that `choose` returns. Returns the map that applies to the results.
    pub(super) async fn read_each<T, F: Future<Output = Result<T, Error>>>(
        &self,
        coverage: Coverage,
        choose: impl Fn(&BucketMap) -> Vec<u8>,
        read: impl Fn(SqlMetadataStore) -> F,
    ) -> Result<(Arc<BucketMap>, Vec<(u8, T)>), Error> {
        loop {
            let map = self.map().await?;
            let (numbers, mut found) = (choose(&map), Vec::new());
            let results = join_all(
                numbers.clone().into_iter().map(|number| self.read_in((&map, number), false, &read)),
            )
            .await;
            for (number, result) in numbers.into_iter().zip(results) {
                match result {
                    Ok(result) => found.push((number, result)),
                    // The status reports such a database.
                    Err(_)
                        if coverage == Coverage::Reachable
                            && number != FIRST
                            && !self.is_reachable(&map, number) => {}
                    Err(error) => return Err(error),
                }
            }
            if self.known_map().version == map.version {
                return Ok((map, found));
            }
        }
    }

    /// Runs a listing or a scan in the database of a bucket.
    pub async fn read_bucket<T, F: Future<Output = Result<T, Error>>>(
        &self,
        bucket: BucketId,
        read: impl Fn(SqlMetadataStore) -> F,
    ) -> Result<T, Error> {
        self.read_at(RowHome::Bucket(bucket), false, read).await
    }

    /// Returns whether the rows with this home can be in several databases.
    fn is_spread(&self, home: RowHome) -> bool {
        !self.is_single() && !matches!(home, RowHome::Database(_) | RowHome::Bucket(_))
    }

    /// Reads a row. `bucket` is for a row whose key does not name its bucket.
    pub async fn get<R: Record>(
        &self,
        bucket: Option<BucketId>,
        key: &RowKey,
    ) -> Result<Option<Stored<R>>, Error> {
        decoded_value(key, self.value(bucket, key).await?)
    }

    fn value<'a>(
        &'a self,
        bucket: Option<BucketId>,
        key: &'a RowKey,
    ) -> BoxFuture<'a, Result<RowValue, Error>> {
        Box::pin(async move {
            let home = bucket.map_or_else(|| home_of(key), RowHome::Bucket);
            let read = |database: SqlMetadataStore| async move { database.value(key).await };
            if !self.is_spread(home) {
                return self.read_at(home, true, read).await;
            }
            // The copy of such a row in a database that is away only matters for the buckets there.
            let coverage =
                if home == RowHome::EachDatabase { Coverage::Reachable } else { Coverage::Complete };
            let (_, copies) = Box::pin(self.read_each(coverage, BucketMap::members, read)).await?;
            // A value without a revision is damaged, and must not hide behind another copy.
            Ok(copies
                .into_iter()
                .filter_map(|(_, copy)| copy)
                .max_by_key(|copy| codec::revision(copy).unwrap_or(u64::MAX)))
        })
    }

    /// Reads the row of a current object, with its inline body if `reads_body`. Afterwards the generations are as new as this call.
    pub async fn refresh_with<R: Record>(
        &self,
        key: &RowKey,
        reads_body: bool,
    ) -> Result<Option<Stored<R>>, Error> {
        decoded_value(key, self.refresh_with_value(key, reads_body).await?)
    }

    fn refresh_with_value<'a>(
        &'a self,
        key: &'a RowKey,
        reads_body: bool,
    ) -> BoxFuture<'a, Result<RowValue, Error>> {
        let read = move |database: SqlMetadataStore| async move {
            let row = async {
                if reads_body { database.value_with_body(key).await } else { database.value(key).await }
            };
            match Arc::ptr_eq(&database.engine, &self.first().engine) {
                true => row.await,
                false => Box::pin(async { tokio::try_join!(row, self.refresh()) }).await.map(|(row, ())| row),
            }
        };
        Box::pin(self.read_at(home_of(key), true, read))
    }

    /// Reads several different rows.
    pub async fn get_all<R: Record>(&self, keys: &[RowKey]) -> Result<Vec<Option<Stored<R>>>, Error> {
        decoded_values(keys, self.values(keys).await?)
    }

    fn values<'a>(&'a self, keys: &'a [RowKey]) -> BoxFuture<'a, Result<Vec<RowValue>, Error>> {
        Box::pin(async move {
            if self.is_single() || keys.iter().all(|key| home_of(key) == RowHome::Database(FIRST)) {
                return self.first().values(keys).await;
            }
            join_all(keys.iter().map(|key| self.value(None, key))).await.into_iter().collect()
        })
    }

    /// Reads an inline body. It never changes, so without its bucket, the first database that has it can answer.
    pub async fn inline(&self, bucket: Option<BucketId>, blob: BlobId) -> Result<Option<Bytes>, Error> {
        let read = |database: SqlMetadataStore| async move { database.inline(blob).await };
        let home = bucket.map_or(RowHome::SomeBucket, RowHome::Bucket);
        if !self.is_spread(home) {
            return self.read_at(home, true, read).await;
        }
        loop {
            let (map, mut missing) = (self.map().await?, Ok(None));
            let mut reads: FuturesUnordered<_> =
                map.members().into_iter().map(|number| self.read_in((&map, number), true, read)).collect();
            while let Some(found) = reads.next().await {
                match found {
                    Ok(Some(body)) => return Ok(Some(body)),
                    found => missing = missing.and(found),
                }
            }
            if self.known_map().version == map.version {
                return missing;
            }
        }
    }

    /// Returns up to `limit` rows whose keys begin with `prefix` and are greater than `after`, in order.
    pub async fn scan<R: Record>(
        &self,
        coverage: Coverage,
        prefix: &RowKey,
        after: Option<RowKey>,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<R>)>, Error> {
        decoded(self.scan_rows(coverage, prefix, after, limit).await?)
    }

    fn scan_rows<'a>(
        &'a self,
        coverage: Coverage,
        prefix: &'a RowKey,
        mut after: Option<RowKey>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Vec<Row>, Error>> {
        Box::pin(async move {
            let home = if let Coverage::Bucket(bucket) = coverage {
                RowHome::Bucket(bucket)
            } else {
                home_of(prefix)
            };
            let mut rows = Vec::new();
            loop {
                let start = after.as_ref();
                let read =
                    |database: SqlMetadataStore| async move { database.page(prefix, start, limit).await };
                if !self.is_spread(home) {
                    return Ok(self.read_at(home, false, read).await?.rows);
                }
                let (map, pages) = Box::pin(self.read_each(coverage, BucketMap::members, read)).await?;
                let (more, end) = merge(&map, pages);
                rows.extend(more);
                if end.is_none() || rows.len() >= limit {
                    rows.truncate(limit);
                    return Ok(rows);
                }
                after = end;
            }
        })
    }

    /// Returns the counters of those of these buckets that exist.
    pub async fn usages(&self, buckets: &[BucketId]) -> Result<BTreeMap<u64, Usage>, Error> {
        if self.is_single() {
            return self.first().usages(buckets).await;
        }
        let owners = |map: &BucketMap| {
            Vec::from_iter(buckets.iter().map(|bucket| map.place(*bucket).database).collect::<HashSet<u8>>())
        };
        let read = |database: SqlMetadataStore| async move { database.usages(buckets).await };
        let (map, found) = self.read_each(Coverage::Complete, owners, read).await?;
        Ok(merge_usages(&map, found))
    }

    /// Returns all counters.
    pub async fn all_usage(&self) -> Result<BTreeMap<u64, Usage>, Error> {
        let read = |database: SqlMetadataStore| async move { database.all_usage().await };
        self.read_each(Coverage::Complete, BucketMap::members, read)
            .await
            .map(|(map, found)| merge_usages(&map, found))
    }

    /// Returns those of the blobs that no row of any database references.
    pub async fn unreferenced(&self, blobs: &[BlobId]) -> Result<Vec<BlobId>, Error> {
        if self.is_single() {
            return self.first().unreferenced(blobs).await;
        }
        let read = |database: SqlMetadataStore| async move { database.unreferenced(blobs).await };
        let (_, found) = self.read_each(Coverage::Complete, BucketMap::members, read).await?;
        let mut counts: HashMap<BlobId, usize> = HashMap::new();
        found.iter().flat_map(|(_, blobs)| blobs).for_each(|blob| *counts.entry(*blob).or_default() += 1);
        Ok(blobs.iter().copied().filter(|blob| counts.get(blob) == Some(&found.len())).collect())
    }
}
