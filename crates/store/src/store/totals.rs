//! Totals of the deployment, at a cost that does not depend on its size. A small deployment is counted on request, and a large one
//! once a day.

use super::Error;
use super::Store;
use crate::base::Timestamp;
use crate::meta::keys::bucket_index;
use crate::meta::keys::identity;
use crate::meta::records::DailyTotals;
use crate::meta::records::TotalCounts;
use crate::meta::records::User;

/// Number of users, or of buckets, above which a deployment is large.
const COUNTED_MAX: u64 = 10_000;

/// Rows that are read at once.
const BATCH: usize = 1000;

/// The totals, and how they were found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KnownTotals {
    pub counts: TotalCounts,
    /// Time of the daily count that they are from; `None` if they were counted now.
    pub counted: Option<Timestamp>,
}

impl Store {
    /// Returns the totals of the deployment.
    #[doc(hidden)]
    pub async fn totals(&self) -> Result<KnownTotals, Error> {
        self.totals_within(COUNTED_MAX).await
    }

    async fn totals_within(&self, limit: u64) -> Result<KnownTotals, Error> {
        let is_large = |counts: &TotalCounts| counts.users.max(counts.buckets) > limit;
        let daily =
            self.metadata.get::<DailyTotals>(&bucket_index::daily_totals()).await?.map(|row| row.record);
        if let Some(DailyTotals { at, counts }) = daily.filter(|daily| is_large(&daily.counts)) {
            return Ok(KnownTotals { counts, counted: Some(at) });
        }
        let counts = self.count_all().await?;
        // The deployment has become large since the last daily count, so this count stands for it.
        if is_large(&counts)
            && let Err(error) = self
                .put_row(bucket_index::daily_totals(), &DailyTotals { at: self.clock.now(), counts })
                .await
        {
            tracing::debug!(%error, "the totals cannot be stored, so the next request counts again");
        }
        Ok(KnownTotals { counts, counted: None })
    }

    async fn count_all(&self) -> Result<TotalCounts, Error> {
        let (mut counts, mut after) =
            (TotalCounts { users: self.count_users().await?, ..TotalCounts::default() }, None);
        loop {
            let (mut buckets, has_more) = self.buckets().list(after.as_deref(), "", BATCH).await?;
            for usage in
                self.buckets().usages(&Vec::from_iter(buckets.iter().map(|bucket| bucket.id))).await?
            {
                counts.buckets += 1;
                counts.objects += usage.objects.max(0).unsigned_abs();
                counts.bytes += usage.bytes.max(0).unsigned_abs();
            }
            if !has_more {
                return Ok(counts);
            }
            after = buckets.pop().map(|bucket| bucket.name);
        }
    }

    /// Counts the users of all accounts.
    pub(super) async fn count_users(&self) -> Result<u64, Error> {
        let (mut count, mut after) = (0, None);
        loop {
            let mut rows =
                self.metadata.scan::<User>(identity::all_of(identity::Kind::User), after, BATCH).await?;
            count += rows.len() as u64;
            if rows.len() < BATCH {
                return Ok(count);
            }
            after = rows.pop().map(|(row, _)| row);
        }
    }
}

#[cfg(test)]
#[path = "totals_tests.rs"]
mod tests;
