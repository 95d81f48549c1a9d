//! Compares the rows of two sites, a page at a time. Equal pages cost one number.

use std::collections::HashSet;

use super::message::SiteReply;
use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::records;
use crate::meta::transfer;
use crate::recovery::copier::snapshot::Snapshot;
use crate::recovery::copier::versions::comparable;
use crate::store::Error;
use crate::store::Store;

/// The column families that a standby gets, in the order of a comparison. Keys work first, buckets exist before their objects,
/// and those before the receipts of their requests.
const FAMILIES: [ColumnFamily; 6] = [
    ColumnFamily::Identity,
    ColumnFamily::System,
    ColumnFamily::Bucket,
    ColumnFamily::Current,
    ColumnFamily::Version,
    ColumnFamily::Upload,
];

/// The digests of the rows in a range of one column family.
pub(super) struct DigestPage {
    pub(super) rows: Vec<(RowKey, u64)>,
    /// Last key of the range; `None` for the end of the column family.
    pub(super) until: Option<RowKey>,
}

/// Returns the position at which a comparison begins.
pub(super) fn start() -> RowKey {
    keys::all(FAMILIES[0])
}

/// Returns the position after a page, or `None` after the last page.
pub(super) fn next(after: &RowKey, until: Option<RowKey>) -> Option<RowKey> {
    until
        .or_else(|| FAMILIES.into_iter().skip_while(|family| *family != after.family()).nth(1).map(keys::all))
}

impl DigestPage {
    /// Reads the rows after `after`, at most up to `limit`. The salt is the same on both sites.
    pub(super) async fn read(
        store: &Store,
        (after, limit): (&RowKey, Option<RowKey>),
        salt: u64,
    ) -> Result<Self, Error> {
        let (snapshot, mut page, mut start) =
            (Snapshot::of(store).await?, Self { rows: Vec::new(), until: None }, after.clone());
        // With a limit, a second page covers a few rows that only this site has.
        for _ in 0..if limit.is_some() { 2 } else { 1 } {
            let read = snapshot.rows_after(&start).await?;
            page.until = read.rows.last().filter(|_| !read.is_last).map(|last| last.key.clone());
            for row in read.rows.into_iter().filter(|row| CopyKind::Standby.selects(&row.key)) {
                page.rows.push((row.key.clone(), digest(store, row, salt).await?));
            }
            match &page.until {
                Some(until) if limit.as_ref().is_some_and(|limit| until.order(limit).is_lt()) => {
                    start = until.clone()
                }
                _ => break,
            }
        }
        page.cut(limit);
        Ok(page)
    }

    /// Ends the page at a key, if that is earlier.
    pub(super) fn cut(&mut self, limit: Option<RowKey>) {
        self.until = self.until.take().into_iter().chain(limit).min_by(RowKey::order);
        self.rows.retain(|(row, _)| self.until.as_ref().is_none_or(|until| row.order(until).is_le()));
    }

    pub(super) fn sum(&self) -> u64 {
        self.rows.iter().fold(0, |sum, (_, digest)| sum.wrapping_add(*digest))
    }

    /// Returns the rows that only one of two pages has, or that differ.
    pub(super) fn differences(&self, other: Vec<(RowKey, u64)>) -> HashSet<RowKey> {
        let (own, other) = (HashSet::<_>::from_iter(self.rows.iter().cloned()), HashSet::from_iter(other));
        own.symmetric_difference(&other).map(|(row, _)| row.clone()).collect()
    }
}

/// Answers the comparison of a range on the standby.
pub(super) async fn answer(
    store: &Store,
    (after, until): (&RowKey, Option<RowKey>),
    sum: u64,
    salt: u64,
) -> Result<SiteReply, Error> {
    let page = DigestPage::read(store, (after, until.clone()), salt).await?;
    Ok(match page.until == until && page.sum() == sum {
        true => SiteReply::Done,
        false => SiteReply::Digests { rows: page.rows, until: page.until },
    })
}

/// Returns a digest that is equal on two sites that agree about a row. The quota counts as a part of the bucket.
async fn digest(store: &Store, row: Row, salt: u64) -> Result<u64, Error> {
    let salt = salt.to_be_bytes();
    Ok(match row.key.family() {
        ColumnFamily::Current | ColumnFamily::Version => {
            let object = comparable(row.decode::<records::Object>()?.record);
            Row::of(row.key, &object).digest(&salt)
        }
        ColumnFamily::Bucket => {
            let quota = store.buckets().usage(row.decode::<records::Bucket>()?.record.id).await?.quota;
            row.digest(&transfer::encode(&(salt, quota)))
        }
        _ => row.digest(&salt),
    })
}
