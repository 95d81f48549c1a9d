//! Sizes over time of buckets, accounts and the deployment. The job `usage-history` writes them once a day.
//!
//! A row is written only when the size has changed, so a pass over many idle buckets reads much and writes little.

use std::collections::BTreeMap;
use std::collections::HashSet;

use super::Error;
use super::Store;
use crate::base::BucketId;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Bucket;
use crate::meta::records::DailyTotals;
use crate::meta::records::TotalCounts;
use crate::meta::records::UsageHistory;
use crate::meta::records::UsagePoint;

/// Number of buckets or accounts that one transaction writes.
const BATCH: usize = 250;

/// Operations on the sizes over time.
#[derive(Clone, Copy)]
pub struct UsageHistoryTable<'a> {
    pub(in crate::store) store: &'a Store,
}

/// Owner of a size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UsageOf<'a> {
    /// All buckets of the deployment.
    Deployment,
    /// All buckets of the account with this canonical id.
    Account(&'a str),
    /// One bucket.
    Bucket(BucketId),
}

impl UsageOf<'_> {
    fn key(self) -> RowKey {
        match self {
            Self::Deployment => keys::usage_history("all"),
            Self::Account(canonical_id) => keys::usage_history(&format!("account/{canonical_id}")),
            Self::Bucket(bucket) => keys::bucket_usage_history(bucket),
        }
    }
}

/// Sizes that a pass has counted so far.
#[derive(Debug, Clone, Default)]
pub struct CountedUsage {
    /// Name of the last bucket.
    pub after: Option<String>,
    /// Number of buckets.
    pub buckets: u64,
    /// Objects and bytes by the canonical id of the account.
    pub accounts: BTreeMap<String, (u64, u64)>,
}

impl UsageHistoryTable<'_> {
    /// Returns the last day that was counted, as the number of days since 1970.
    ///
    /// # Errors
    /// The store failed.
    pub async fn last_day(self) -> Result<Option<u32>, Error> {
        let all = self.read(UsageOf::Deployment.key()).await?;
        Ok(all.points.last().map(|point| point.day))
    }

    /// Returns the size on each day that was counted.
    ///
    /// # Errors
    /// The store failed.
    pub async fn get(self, of: UsageOf<'_>) -> Result<Vec<UsagePoint>, Error> {
        let all = self.read(UsageOf::Deployment.key()).await?;
        let last = all.points.last().map_or(0, |point| point.day);
        let days = all.points.iter().map(|point| point.day).filter(|day| day + UsageHistory::DAYS > last);
        match of {
            UsageOf::Deployment => Ok(all.on_days(days)),
            _ => Ok(self.read(of.key()).await?.on_days(days)),
        }
    }

    async fn read(self, key: RowKey) -> Result<UsageHistory, Error> {
        let row = self.store.metadata.get::<UsageHistory>(&key).await?;
        Ok(row.map(|row| row.record).unwrap_or_default())
    }

    /// Counts the next buckets and adds their sizes to `counted`. Returns whether there are more.
    ///
    /// # Errors
    /// The store failed. `counted` is unchanged.
    pub async fn count_buckets(self, day: u32, counted: &mut CountedUsage) -> Result<bool, Error> {
        let prefix = keys::bucket("");
        loop {
            let after = counted.after.as_deref().map(keys::bucket);
            let rows = self.store.metadata.scan::<Bucket>(prefix.clone(), after, BATCH).await?;
            let (mut sizes, mut transaction, mut is_changed) = (Vec::new(), Transaction::new(), false);
            let ids = Vec::from_iter(rows.iter().map(|(_, row)| row.record.id));
            let history_keys = ids.iter().copied().map(keys::bucket_usage_history).collect();
            let histories = self.store.metadata.get_all::<UsageHistory>(history_keys).await?;
            let usages = self.store.buckets().usages(&ids).await?.into_iter().zip(histories);
            for ((_, Stored { record: bucket, revision }), (usage, history)) in rows.iter().zip(usages) {
                let [objects, bytes] = [usage.objects, usage.bytes].map(|count| count.max(0).unsigned_abs());
                sizes.push((objects, bytes));
                let key = keys::bucket_usage_history(bucket.id);
                let mut history = history.map(|row| row.record).unwrap_or_default();
                if history.add_change(UsagePoint { day, objects, bytes }) {
                    // The bucket may be deleted meanwhile, together with its history.
                    transaction.expect(Expect::Revision(keys::bucket(&bucket.name), *revision));
                    transaction.put(key, &history);
                    is_changed = true;
                }
            }
            if is_changed && !self.store.try_commit(transaction).await? {
                continue;
            }
            let has_more = rows.len() == BATCH;
            for ((_, row), (objects, bytes)) in rows.into_iter().zip(sizes) {
                let sum = counted.accounts.entry(row.record.owner).or_default();
                *sum = (sum.0 + objects, sum.1 + bytes);
                counted.buckets += 1;
                counted.after = Some(row.record.name);
            }
            return Ok(has_more);
        }
    }

    /// Ends a pass: writes the sizes of the accounts, and the size and the totals of the deployment.
    ///
    /// # Errors
    /// The store failed.
    pub async fn finish(self, day: u32, counted: &CountedUsage) -> Result<(), Error> {
        self.forget_accounts(day, &counted.accounts.keys().map(String::as_str).collect()).await?;
        let mut total = UsagePoint { day, ..UsagePoint::default() };
        let (mut transaction, mut changes) = (Transaction::new(), 0);
        for (canonical_id, &(objects, bytes)) in &counted.accounts {
            (total.objects, total.bytes) = (total.objects + objects, total.bytes + bytes);
            let key = UsageOf::Account(canonical_id).key();
            let mut history = self.read(key.clone()).await?;
            if history.add_change(UsagePoint { day, objects, bytes }) {
                transaction.put(key, &history);
                changes += 1;
            }
            if changes == BATCH {
                self.store.try_commit(std::mem::take(&mut transaction)).await?;
                changes = 0;
            }
        }
        let users = self.store.count_users().await?;
        let counts =
            TotalCounts { users, buckets: counted.buckets, objects: total.objects, bytes: total.bytes };
        transaction
            .put(keys::bucket_index::daily_totals(), &DailyTotals { at: self.store.clock.now(), counts });
        // Last, because this row says that the day is counted.
        let mut all = self.read(UsageOf::Deployment.key()).await?;
        all.add(total);
        transaction.put(UsageOf::Deployment.key(), &all);
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Counts accounts without buckets as empty. Their histories are deleted after 13 months.
    async fn forget_accounts(self, day: u32, with_buckets: &HashSet<&str>) -> Result<(), Error> {
        let (prefix, mut after) = (UsageOf::Account("").key(), None);
        loop {
            let rows = self.store.metadata.scan::<UsageHistory>(prefix.clone(), after, BATCH).await?;
            let (mut transaction, mut is_changed) = (Transaction::new(), false);
            for (key, row) in &rows {
                let Some(ParsedKey::System(name)) = key.parse() else { continue };
                if with_buckets.contains(name.rsplit('/').next().unwrap_or_default()) {
                    continue;
                }
                let mut history = row.record.clone();
                let is_new = history.add_change(UsagePoint { day, ..UsagePoint::default() });
                let is_over = history.is_empty_since((day + 1).saturating_sub(UsageHistory::DAYS));
                match is_over {
                    true => transaction.delete(key.clone()),
                    false if is_new => transaction.put(key.clone(), &history),
                    false => continue,
                }
                is_changed = true;
            }
            if is_changed {
                self.store.try_commit(transaction).await?;
            }
            if rows.len() < BATCH {
                return Ok(());
            }
            after = rows.into_iter().next_back().map(|(key, _)| key);
        }
    }
}
