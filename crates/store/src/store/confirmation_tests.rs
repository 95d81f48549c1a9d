#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests, which also damage files")]
//! Real elections: one of three replicas has a commit and leads, and is lost before another one has caught up.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::ReplicaStatus;
use crate::meta::Role;
use crate::meta::records::BucketNotifications;
use crate::meta::records::Event;
use crate::s3::event::EventType;
use crate::s3::notification;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::sys::failpoint;
use crate::sys::failpoint::Action;
use crate::sys::timer;
use crate::sys::timer::TestClock;

struct ThreeVoters {
    fixture: Fixture,
    bucket: Arc<Bucket>,
}

async fn until(mut holds: impl AsyncFnMut() -> bool) {
    let wait = async {
        while !holds().await {
            timer::sleep(Duration::from_millis(10)).await;
        }
    };
    timer::timeout(Duration::from_secs(120), wait).await.unwrap();
}

impl ThreeVoters {
    /// Returns a store with the object `key`. The clock proves that the test has a process of its own, as its failpoints need.
    async fn new(_alone: &TestClock) -> Self {
        let fixture = Fixture::new(3, 3);
        until(async || {
            let _ = fixture.store.volumes().adjust_metadata_replicas().await;
            fixture.meta.replicas().iter().filter(|replica| replica.voter).count() == 3
        })
        .await;
        let bucket = fixture.bucket("bucket").await;
        fixture.put(&bucket, "key", &body(1, LARGE)).await;
        Self { fixture, bucket }
    }

    fn set_faults(followers: &[ReplicaStatus], action: Option<Action>) {
        for (follower, step) in
            followers.iter().flat_map(|it| [(it, "before_write"), (it, "before_catch_up")])
        {
            failpoint::set(&format!("meta::replica::{step}::{}", follower.name), action);
        }
    }

    /// Deletes `key` in one replica, runs `meanwhile` when that has been elected, and has the next election undo the deletion.
    async fn during_undone_deletion(&self, meanwhile: impl AsyncFnOnce()) {
        let (meta, objects) = (&self.fixture.meta, self.fixture.store.objects());
        until(async || meta.replicas().iter().all(|replica| replica.commit == meta.newest_commit())).await;
        let (acknowledged, (leader, followers)): (_, (Vec<_>, Vec<_>)) =
            (meta.newest_commit(), meta.replicas().into_iter().partition(|it| it.role == Role::Leader));
        Self::set_faults(&followers, Some(Action::Error));
        let (key, always) = (name("key"), |_: Option<&_>| Ok::<_, Infallible>(()));
        assert!(
            objects
                .delete_object(&self.bucket, &key, ("owner", &ChangeOrigin::Server), always)
                .await
                .is_err()
        );
        until(async || meta.newest_commit() > acknowledged).await;
        until(async || self.fixture.object(&self.bucket, "key").await.is_none()).await;
        meanwhile().await;
        std::fs::rename(&leader[0].path, self.fixture.directory.path().join("lost")).unwrap();
        until(async || meta.newest_commit() == acknowledged).await;
        Self::set_faults(&followers, None);
        until(async || !meta.has_stopped()).await;
        assert!(self.fixture.get(&self.bucket, "key").await.unwrap() == body(1, LARGE));
    }
}

#[tokio::test]
async fn without_a_majority_only_acknowledged_deletions_are_reclaimed() {
    let Some(clock) = TestClock::take() else { return };
    let store = ThreeVoters::new(&clock).await;
    let (fixture, maintenance) = (&store.fixture, store.fixture.store.maintenance());
    let files = fixture.files();
    fixture.put(&store.bucket, "deleted", &body(2, LARGE)).await;
    fixture.delete(&store.bucket, "deleted").await;
    let reclaim = async || {
        let rows = maintenance.reclaim_queue(None, 9).await.unwrap();
        assert_eq!(maintenance.reclaim_many(&rows).await.len(), 2);
        assert_eq!(fixture.files(), files);
    };
    store.during_undone_deletion(reclaim).await;
}

#[tokio::test]
async fn no_event_is_sent_for_an_undone_deletion() {
    let Some(clock) = TestClock::take() else { return };
    let mut store = ThreeVoters::new(&clock).await;
    let rule = "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:us-east-1:000000000000:q</Queue>\
                <Event>s3:ObjectCreated:*</Event><Event>s3:LifecycleExpiration:*</Event></QueueConfiguration></NotificationConfiguration>";
    let rule = BucketNotifications(notification::read(rule.as_bytes()).unwrap());
    store.bucket = store.fixture.configure(&store.bucket, |row| row.configure(&rule)).await;
    store.fixture.put(&store.bucket, "other", b"content").await;
    let has_only_the_upload = async || {
        let events = store.fixture.store.job_state().events(None, 9).await.unwrap();
        assert_eq!(Vec::from_iter(events.iter().map(|(_, event)| event.record.kind)), [EventType::Put]);
    };
    store.during_undone_deletion(has_only_the_upload).await;
    has_only_the_upload().await;
}

#[tokio::test]
async fn replication_does_not_give_up_a_version_whose_deletion_is_undone() {
    let Some(clock) = TestClock::take() else { return };
    let store = ThreeVoters::new(&clock).await;
    let version = Some(store.fixture.object(&store.bucket, "key").await.unwrap().record.head.version);
    let (bucket, key) = ("bucket".to_owned(), "key".to_owned());
    let change =
        Event { bucket, key, version, ..Event::without_object(EventType::Put, Timestamp::default()) };
    let read = async || store.fixture.store.job_state().changed_version(&change).await;
    store.during_undone_deletion(async || assert!(read().await.is_err())).await;
    assert!(read().await.unwrap().is_some());
}

#[tokio::test]
async fn the_sweep_deletes_nothing_without_a_majority() {
    let Some(clock) = TestClock::take() else { return };
    let store = ThreeVoters::new(&clock).await;
    let (fixture, volume) = (&store.fixture, &store.fixture.volumes[0]);
    let orphan = volume.path(BlobId::from_bytes([7; 16]));
    std::fs::create_dir_all(orphan.parent().unwrap()).unwrap();
    std::fs::write(&orphan, "the rest of an upload").unwrap();
    let sweep = async || {
        let future = Timestamp::from_secs(u64::MAX / 2000);
        assert!(
            fixture.store.maintenance().sweep_page(volume.id(), None, 9, future).await.is_err()
                && orphan.exists()
        );
    };
    store.during_undone_deletion(sweep).await;
    assert_eq!((fixture.sweep_all().await, orphan.exists()), (1, false));
}
