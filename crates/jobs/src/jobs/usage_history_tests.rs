#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::jobs::Command;
use crate::s3::name::BucketName;
use crate::store::DeleteBucketOutcome;
use crate::store::UsageOf;
use crate::store::fixture::Fixture;
use crate::sys::clock::ManualClock;

/// The job, with a clock that can be set.
struct Counting {
    fixture: Fixture,
    job: UsageHistoryJob,
    control: JobControl,
    clock: Arc<ManualClock>,
}

/// Returns noon of a day.
const fn noon(day: u64) -> Timestamp {
    Timestamp::from_secs(day * 24 * 3600 + 12 * 3600)
}

impl Counting {
    fn new() -> Self {
        let (fixture, clock) = (Fixture::new(1, 1), Arc::new(ManualClock::new(noon(100))));
        let job = UsageHistoryJob::new(Arc::clone(&fixture.store), clock.clone());
        let control = JobControl::new("usage-history", 0, Arc::default(), clock.clone());
        Self { fixture, job, control, clock }
    }

    /// Runs the job until it has nothing to do.
    async fn run(&mut self) {
        while self.job.step(&self.control).await.unwrap() == Step::Busy {}
    }

    async fn bytes(&self, of: UsageOf<'_>) -> Vec<(u32, u64)> {
        let points = self.fixture.store.usage_history().get(of).await.unwrap();
        points.into_iter().map(|point| (point.day, point.bytes)).collect()
    }
}

#[tokio::test]
async fn sizes_are_recorded_once_a_day() {
    let mut counting = Counting::new();
    let first = counting.fixture.bucket("first").await;
    let second = counting.fixture.bucket("second").await;
    counting.fixture.put(&first, "key", b"12345").await;
    counting.run().await;
    // The rest of the day changes nothing, unless an operator asks for it.
    counting.fixture.put(&second, "key", b"123").await;
    counting.run().await;
    assert_eq!(counting.bytes(UsageOf::Deployment).await, [(100, 5)]);
    counting.control.command(Command::Start);
    counting.run().await;
    assert_eq!(counting.bytes(UsageOf::Deployment).await, [(100, 8)]);

    // The server was off on day 101.
    counting.clock.set(noon(102));
    counting.fixture.put(&first, "key", b"1").await;
    counting.run().await;
    assert_eq!(counting.bytes(UsageOf::Deployment).await, [(100, 8), (102, 4)]);
    assert_eq!(counting.bytes(UsageOf::Account("owner")).await, [(100, 8), (102, 4)]);
    assert_eq!(counting.bytes(UsageOf::Bucket(first.record.id)).await, [(100, 5), (102, 1)]);
    assert_eq!(counting.bytes(UsageOf::Bucket(second.record.id)).await, [(100, 3), (102, 3)]);
    assert_eq!(counting.bytes(UsageOf::Account("another")).await, []);
}

#[tokio::test]
async fn the_history_of_a_bucket_is_deleted_with_it() {
    let mut counting = Counting::new();
    let bucket = counting.fixture.bucket("bucket").await;
    counting.fixture.put(&bucket, "key", b"12345").await;
    counting.run().await;
    counting.fixture.delete(&bucket, "key").await;
    let deleted = counting.fixture.store.buckets().delete(&BucketName::new("bucket").unwrap()).await.unwrap();
    assert_eq!(deleted, DeleteBucketOutcome::Deleted);
    assert_eq!(counting.bytes(UsageOf::Bucket(bucket.record.id)).await, []);
    // The account has no bucket any more, and its history ends after 13 months.
    counting.clock.set(noon(101));
    counting.run().await;
    assert_eq!(counting.bytes(UsageOf::Account("owner")).await, [(100, 5), (101, 0)]);
    counting.clock.set(noon(600));
    counting.run().await;
    assert_eq!(counting.bytes(UsageOf::Account("owner")).await, []);
    assert_eq!(counting.bytes(UsageOf::Deployment).await, [(600, 0)]);
}

/// More buckets than one transaction has.
#[tokio::test]
async fn all_buckets_are_counted() {
    let mut counting = Counting::new();
    for number in 0..260 {
        let bucket = counting.fixture.bucket(&format!("bucket-{number}")).await;
        counting.fixture.put(&bucket, "key", b"12").await;
    }
    counting.run().await;
    assert_eq!(counting.bytes(UsageOf::Deployment).await, [(100, 520)]);
    assert_eq!(counting.control.progress().done_items, 260);
}
