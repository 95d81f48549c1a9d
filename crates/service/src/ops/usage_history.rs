//! Sizes of buckets and accounts over time, for the admin API.

use super::Error;
use super::Service;
use crate::base::AccountId;
use crate::base::Caller;
use crate::store::UsageOf;
use crate::store::records::UsagePoint;

impl Service {
    /// Returns the size of everything that this caller looks after: of all accounts for the main account, else of its own.
    ///
    /// # Errors
    /// The store failed.
    pub async fn usage_history(&self, caller: &Caller) -> Result<Vec<UsagePoint>, Error> {
        let of = match caller.account {
            AccountId::MAIN => UsageOf::Deployment,
            _ => UsageOf::Account(&caller.canonical_id),
        };
        Ok(self.store.usage_history().get(of).await?)
    }

    /// Returns the size of a bucket over time. The last point is the present size.
    ///
    /// # Errors
    /// `NoSuchBucket`.
    pub async fn bucket_usage_history(&self, name: &str) -> Result<Vec<UsagePoint>, Error> {
        let bucket = self.bucket_by_name(name).await?.record.id;
        let mut points = self.store.usage_history().get(UsageOf::Bucket(bucket)).await?;
        let usage = self.store.buckets().usage(bucket).await?;
        let [objects, bytes] = [usage.objects, usage.bytes].map(|count| count.max(0).unsigned_abs());
        let today = UsagePoint::day_of(self.clock.now());
        points.retain(|point| point.day < today);
        points.push(UsagePoint { day: today, objects, bytes });
        Ok(points)
    }
}
