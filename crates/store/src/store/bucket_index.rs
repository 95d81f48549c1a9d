//! Finds the buckets of an owner, or those with a setting, without a look at all others.
//!
//! The commit that writes the row of a bucket also writes its entries. A reader checks each entry against the row, so an outdated entry
//! does no harm. Earlier formats have no entries: until the job `bucket-index` has added them, readers scan all buckets.

use super::BucketCatalog;
use super::Error;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::bucket_index;
use crate::meta::records::Bucket;
use crate::meta::records::BucketConfigurations;
use crate::meta::records::BucketNotifications;
use crate::meta::records::Configuration as _;
use crate::meta::records::Empty;

/// First format whose servers write entries.
const FIRST_FORMAT: u32 = 12;

/// Number of buckets up to which one scan of their rows costs less than the index.
const FEW: usize = 32;

/// Buckets that get their entries in one commit.
const BATCH: usize = 1000;

/// A property by which buckets can be found.
#[derive(Debug, Clone, Copy)]
pub enum BucketTerm<'a> {
    /// The bucket belongs to the account with this canonical id.
    Owner(&'a str),
    /// The bucket has configurations, such as those of inventories.
    Configurations,
    /// The bucket has notification rules.
    Notifications,
}

/// Some of the buckets that have a term, in the order of their names.
pub struct BucketPage {
    pub buckets: Vec<Bucket>,
    /// The name after which the next page begins. `None` on the last page; an earlier one can be short or empty.
    pub next: Option<String>,
}

impl BucketTerm<'_> {
    fn text(self) -> String {
        match self {
            Self::Owner(owner) => format!("owner/{owner}"),
            Self::Configurations => "configurations".to_owned(),
            Self::Notifications => "notifications".to_owned(),
        }
    }

    fn matches(self, bucket: &Bucket) -> bool {
        match self {
            Self::Owner(owner) => bucket.owner == owner,
            Self::Configurations => bucket.documents.contains_key(BucketConfigurations::SUB_RESOURCE),
            Self::Notifications => bucket.documents.contains_key(BucketNotifications::SUB_RESOURCE),
        }
    }
}

fn terms_of(bucket: &Bucket) -> impl Iterator<Item = BucketTerm<'_>> {
    let terms = [BucketTerm::Owner(&bucket.owner), BucketTerm::Configurations, BucketTerm::Notifications];
    terms.into_iter().filter(|term| term.matches(bucket))
}

/// Changes the row of a bucket and its entries. `None` stands for a bucket that does not exist before, or afterwards.
pub(crate) fn write_bucket(transaction: &mut Transaction, before: Option<&Bucket>, after: Option<&Bucket>) {
    let Some(name) = before.or(after).map(|bucket| bucket.name.as_str()) else { return };
    let lacks = |bucket: Option<&Bucket>, term: &BucketTerm<'_>| bucket.is_none_or(|row| !term.matches(row));
    for term in before.into_iter().flat_map(terms_of).filter(|term| lacks(after, term)) {
        transaction.delete(bucket_index::entry(&term.text(), name));
    }
    for term in after.into_iter().flat_map(terms_of).filter(|term| lacks(before, term)) {
        transaction.put_empty(bucket_index::entry(&term.text(), name));
    }
    match after {
        Some(bucket) => transaction.put(keys::bucket(name), bucket),
        None => transaction.delete(keys::bucket(name)),
    }
}

impl BucketCatalog<'_> {
    /// Returns up to `limit` buckets that have a term, and whose names begin with `prefix` and follow `after`.
    #[doc(hidden)]
    pub async fn find(
        self,
        term: BucketTerm<'_>,
        (prefix, after): (&str, Option<&str>),
        limit: usize,
    ) -> Result<BucketPage, Error> {
        let (first, has_more) = self.list(after, prefix, limit.min(FEW)).await?;
        let (mut buckets, next) = if !has_more {
            (first, None)
        } else if self.has_index().await? {
            let (metadata, term) = (&self.store.metadata, term.text());
            let after = after.map(|name| bucket_index::entry(&term, name));
            let entries = metadata.scan::<Empty>(bucket_index::entry(&term, prefix), after, limit).await?;
            let names: Vec<&str> =
                entries.iter().filter_map(|(row, _)| bucket_index::bucket_in(row)).collect();
            let rows =
                metadata.get_all::<Bucket>(names.iter().map(|name| keys::bucket(name)).collect()).await?;
            let next = names.last().filter(|_| entries.len() == limit).map(|name| (*name).to_owned());
            (rows.into_iter().flatten().map(|row| row.record).collect(), next)
        } else {
            let (buckets, has_more) = self.list(after, prefix, limit).await?;
            let next = buckets.last().filter(|_| has_more).map(|bucket| bucket.name.clone());
            (buckets, next)
        };
        buckets.retain(|bucket| term.matches(bucket));
        Ok(BucketPage { buckets, next })
    }

    /// Returns whether all buckets have their entries.
    #[doc(hidden)]
    pub async fn has_index(self) -> Result<bool, Error> {
        Ok(self.store.metadata.get::<Empty>(&bucket_index::complete()).await?.is_some())
    }

    /// Records whether all buckets have their entries.
    #[doc(hidden)]
    pub async fn set_has_index(self, has_index: bool) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        match has_index {
            true => transaction.put_empty(bucket_index::complete()),
            false => transaction.delete(bucket_index::complete()),
        }
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Returns whether a server of an earlier release may create buckets without entries.
    #[doc(hidden)]
    pub async fn has_unindexed_writer(self) -> Result<bool, Error> {
        let servers = self.store.engines().servers().await?;
        Ok(servers.iter().any(|server| server.description.as_ref().is_none_or(|it| it.format < FIRST_FORMAT)))
    }

    /// Writes the entries of the next buckets. Returns their number, and the name after which the next call continues.
    #[doc(hidden)]
    pub async fn add_entries(self, after: Option<&str>) -> Result<(u64, Option<String>), Error> {
        let (mut buckets, has_more) = self.list(after, "", BATCH).await?;
        let mut transaction = Transaction::new();
        for bucket in &buckets {
            terms_of(bucket)
                .for_each(|term| transaction.put_empty(bucket_index::entry(&term.text(), &bucket.name)));
        }
        if !buckets.is_empty() {
            self.store.try_commit(transaction).await?;
        }
        Ok((buckets.len() as u64, buckets.pop().filter(|_| has_more).map(|bucket| bucket.name)))
    }
}

#[cfg(test)]
#[path = "bucket_index_tests.rs"]
mod tests;
