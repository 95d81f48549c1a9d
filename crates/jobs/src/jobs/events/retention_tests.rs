#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::config::EventTarget;
use crate::meta::records::BucketNotifications;
use crate::meta::records::RefusedEvent;
use crate::meta::records::RetryState;
use crate::s3::event::DetailedEvent;
use crate::s3::name::BucketName;
use crate::s3::notification;
use crate::store::EventId;
use crate::store::fixture::Fixture;
use crate::sys::clock::ManualClock;
use crate::sys::clock::SystemClock;

const QUEUE: &str = "arn:aws:sqs:us-east-1:000000000000:q";
const DAY: Duration = Duration::from_secs(86_400);

/// Creates a store with an event for each of these keys, each in its own commit.
async fn fixture(keys: std::ops::Range<u32>) -> Fixture {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let rule = format!(
        "<NotificationConfiguration><QueueConfiguration><Queue>{QUEUE}</Queue><Event>s3:ObjectCreated:*</Event>\
         </QueueConfiguration></NotificationConfiguration>"
    );
    let rule = BucketNotifications(notification::read(rule.as_bytes()).unwrap());
    let bucket = fixture.configure(&bucket, |row| row.configure(&rule)).await;
    for key in keys {
        fixture.put(&bucket, &key.to_string(), b"x").await;
    }
    fixture
}

/// Returns a job with a target for the events of [`fixture`].
fn job(fixture: &Fixture, clock: Arc<dyn Clock>, waiting_max: usize) -> EventRetentionJob {
    let target = EventTarget::parse("q", &format!("http://localhost/#arn={QUEUE}")).unwrap();
    let limits = EventLimits { keep: DAY, waiting_max };
    EventRetentionJob::new(
        Arc::clone(&fixture.store),
        clock,
        Arc::new(EventTargets::of_settings(&[target])),
        limits,
    )
}

async fn waiting(fixture: &Fixture) -> Vec<String> {
    fixture
        .store
        .job_state()
        .events(None, 1000)
        .await
        .unwrap()
        .into_iter()
        .map(|(_, event)| event.record.key)
        .collect()
}

#[tokio::test]
async fn the_newest_events_are_kept() {
    let fixture = fixture(0..12).await;
    let mut job = job(&fixture, Arc::new(SystemClock), 5);
    for _ in 0..2 {
        while job.advance().await.unwrap() == Step::Busy {}
        assert_eq!(waiting(&fixture).await, ["7", "8", "9", "10", "11"]);
    }
    assert_eq!(fixture.store.metrics().events_dropped.get(), 7);
    let lost = fixture.store.job_state().lost_events().await.unwrap();
    assert_eq!((&*lost[0].arn, lost[0].count), ("arn:minio:sqs::q:webhook", 7));
}

#[tokio::test]
async fn old_events_are_dropped() {
    let fixture = fixture(0..3).await;
    let clock = Arc::new(ManualClock::new(SystemClock.now().plus(DAY / 2)));
    let mut job = job(&fixture, Arc::clone(&clock) as Arc<dyn Clock>, 1000);
    job.advance().await.unwrap();
    assert_eq!(waiting(&fixture).await.len(), 3);
    clock.set(clock.now().plus(DAY));
    job.advance().await.unwrap();
    assert!(waiting(&fixture).await.is_empty());
}

#[tokio::test]
async fn old_events_stay_for_a_day_after_their_target_has_gone() {
    let fixture = fixture(0..3).await;
    let clock = Arc::new(ManualClock::new(SystemClock.now().plus(DAY * 2)));
    let (targets, limits) =
        (Arc::new(EventTargets::default()), EventLimits { keep: DAY * 7, waiting_max: 1000 });
    let mut job = EventRetentionJob::new(
        Arc::clone(&fixture.store),
        Arc::clone(&clock) as Arc<dyn Clock>,
        Arc::clone(&targets),
        limits,
    );
    for expected in [3, 3, 0] {
        targets.replace_added(Vec::new());
        job.advance().await.unwrap();
        assert_eq!(waiting(&fixture).await.len(), expected);
        clock.set(clock.now().plus(DAY * 2 / 3));
    }
}

#[tokio::test]
async fn a_full_queue_is_not_counted_again_for_each_new_event() {
    let fixture = fixture(0..25).await;
    let bucket = fixture.store.buckets().get(&BucketName::new("bucket").unwrap()).await.unwrap().unwrap();
    let mut job = job(&fixture, Arc::new(SystemClock), 20);
    while job.advance().await.unwrap() == Step::Busy {}
    // A tenth more than the maximum may wait.
    for (key, waiting_now) in [("25", 21), ("26", 22), ("27", 20), ("28", 21)] {
        fixture.put(&bucket, key, b"x").await;
        while job.advance().await.unwrap() == Step::Busy {}
        let keys = waiting(&fixture).await;
        assert_eq!((keys.len(), keys.last().unwrap().as_str()), (waiting_now, key));
    }
}

#[tokio::test]
async fn events_within_the_limit_stay_if_others_are_delivered_while_they_are_counted() {
    for steps in 1..8 {
        let fixture = fixture(0..13).await;
        let mut job = job(&fixture, Arc::new(SystemClock), 5);
        for _ in 0..steps {
            job.advance().await.unwrap();
        }
        let state = fixture.store.job_state();
        let is_delivered = |event: &Event| event.key.parse::<u32>().unwrap() < 9;
        let delivered = state.events(None, 100).await.unwrap().into_iter();
        let delivered = delivered.filter(|(_, event)| is_delivered(&event.record)).map(|(row, _)| row);
        state.forget_events(delivered).await.unwrap();
        while job.advance().await.unwrap() == Step::Busy {}
        assert_eq!(waiting(&fixture).await, ["9", "10", "11", "12"], "after {steps} steps");
    }
}

#[tokio::test]
async fn refused_events_have_the_same_limits() {
    const ARN: &str = "arn:minio:sqs::q:webhook";
    let (fixture, now) = (fixture(0..12).await, SystemClock.now());
    let state = fixture.store.job_state();
    let queued = state.queued::<DetailedEvent>(QUEUE, None, 100).await.unwrap();
    let refused = |(number, (row, event)): (u64, (RowKey, Stored<DetailedEvent>))| {
        let id = EventId { object: EventId::hash(&event.record.event.key), sequencer: number, number: 0 };
        (
            row,
            id,
            RefusedEvent {
                state: RetryState::new(now.plus(Duration::from_secs(number))),
                event: event.record,
            },
        )
    };
    state.set_events_aside(ARN, &(0..).zip(queued).map(refused).collect::<Vec<_>>()).await.unwrap();
    let clock = Arc::new(ManualClock::new(now));
    let mut job = job(&fixture, Arc::clone(&clock) as Arc<dyn Clock>, 5);
    for (time, expected) in [(now, 7..12), (now.plus(DAY + Duration::from_secs(10)), 10..12)] {
        clock.set(time);
        while job.advance().await.unwrap() == Step::Busy {}
        let rows = state.refused_events(ARN, None, None, 100).await.unwrap();
        let mut left: Vec<u64> = rows.iter().map(|(id, _)| id.sequencer).collect();
        left.sort_unstable();
        assert_eq!(left, expected.collect::<Vec<_>>());
    }
    assert_eq!(fixture.store.metrics().events_dropped.get(), 10);
}
