//! Events of reads, which wait in memory and are written in one commit.

use super::*;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;
use crate::s3::name::BucketName;
use crate::store::ChangeOrigin;
use crate::store::ObjectRead;
use crate::sys::clock::SystemClock;

/// Reads an object this often, in a bucket with a rule for reads.
async fn read(fixture: &Fixture, times: usize) {
    let rule = "<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs:eu:one:webhook</Queue>\
                    <Event>s3:ObjectAccessed:*</Event></QueueConfiguration></NotificationConfiguration>";
    let rule = BucketNotifications(notification::read(rule.as_bytes()).unwrap());
    let bucket = fixture.store.buckets().get(&BucketName::new("bucket").unwrap()).await.unwrap().unwrap();
    let bucket = fixture.configure(&bucket, |row| row.configure(&rule)).await;
    fixture.put(&bucket, "key", b"x").await;
    let object = fixture.object(&bucket, "key").await.unwrap().record;
    let read = ObjectRead { name: EventName::Typed(EventType::Get), range: None, length: None };
    for _ in 0..times {
        let noted = fixture.store.job_state().note_object_read(
            (&bucket.record, "key"),
            &read,
            &ChangeOrigin::Server,
            &object,
        );
        noted.unwrap();
    }
}

#[test]
fn reads_without_room_count_as_lost_events() {
    with_targets(async |fixture, _, job| {
        read(&fixture, 20_003).await;
        job.save_lost_reads().await.unwrap();
        let lost = fixture.store.job_state().lost_events().await.unwrap();
        assert_eq!((&*lost[0].arn, lost[0].count), ("arn:minio:sqs::one:webhook", 3));
    });
}

#[test]
fn each_read_of_an_object_has_its_own_message_id() {
    const READS: usize = 5;
    with_targets(async |fixture, [target, _], mut job| {
        read(&fixture, READS).await;
        let control = JobControl::new("job", 0, Arc::default(), Arc::new(SystemClock));
        job.step(&control).await.unwrap();
        until(|| target.got.borrow().len() >= READS).await;
        let got = target.got.borrow();
        let ids: BTreeSet<&str> = got.iter().map(|message| message.id.as_str()).collect();
        assert_eq!(ids.len(), READS, "{ids:?}");
        let commits: BTreeSet<&str> = ids.iter().filter_map(|id| id.split('-').next()).collect();
        assert_eq!(commits.len(), 1, "{ids:?}");
    });
}
