//! Event notifications: each committed change that matches a rule has one event, and nothing else has any.

use futures_util::future::join_all;

use super::*;
use crate::base::Identity;
use crate::base::RequestId;
use crate::meta::records::BucketNotifications;
use crate::meta::records::BucketVersioning;
use crate::meta::records::Event;
use crate::s3::notification;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;

fn asked(operation: Operation) -> ChangeOrigin {
    ChangeOrigin::Request {
        operation,
        identity: Identity::Anonymous,
        address: None,
        id: RequestId(7),
        original: None,
        user_agent: None,
    }
}

/// Returns a rule for these events, for keys like `in/….txt`.
fn rule(events: &[&str]) -> BucketNotifications {
    let events: String = events.iter().map(|event| format!("<Event>{event}</Event>")).collect();
    let filter = |name, value| format!("<FilterRule><Name>{name}</Name><Value>{value}</Value></FilterRule>");
    let (prefix, suffix) = (filter("prefix", "in/"), filter("suffix", ".txt"));
    let text = format!(
        "<NotificationConfiguration><QueueConfiguration><Id>r</Id><Queue>arn:aws:sqs:us-east-1:000000000000:q</Queue>\
         {events}<Filter><S3Key>{prefix}{suffix}</S3Key></Filter></QueueConfiguration></NotificationConfiguration>"
    );
    BucketNotifications(notification::read(text.as_bytes()).unwrap())
}

const ALL: [&str; 5] = [
    "s3:ObjectCreated:*",
    "s3:ObjectRemoved:*",
    "s3:ObjectTagging:*",
    "s3:ObjectAcl:Put",
    "s3:LifecycleExpiration:*",
];

async fn events(fixture: &Fixture) -> Vec<Event> {
    let events = fixture.store.job_state().events(None, 1000).await.unwrap();
    assert!(events.is_sorted_by(|(_, one), (_, next)| one.revision <= next.revision));
    events.into_iter().map(|(_, event)| event.record).collect()
}

/// Returns event types and keys.
async fn told(fixture: &Fixture) -> Vec<(&'static str, String)> {
    events(fixture).await.into_iter().map(|event| (event.kind.name(), event.key)).collect()
}

async fn put(fixture: &Fixture, bucket: &Bucket, key: &str, cause: ChangeOrigin) {
    let (staged, new) = (fixture.stage(b"body").await, NewObject { cause, ..NewObject::default() });
    fixture.store.objects().put_object(bucket, &name(key), new, staged, always).await.unwrap();
}

/// Changes objects in every possible way.
async fn change_everything(fixture: &Fixture, bucket: &Bucket) {
    let store = &fixture.store;
    let (a, b, c) = (name("in/a.txt"), name("in/b.txt"), name("in/c.txt"));
    put(fixture, bucket, "in/a.txt", asked(Operation::PutObject)).await;
    put(fixture, bucket, "in/a.txt", asked(Operation::PostObject)).await;
    let mut object = fixture.object(bucket, "in/a.txt").await.unwrap();
    object.record.body.tags = vec![("a".into(), "b".into())];
    assert!(
        store
            .objects()
            .update_object(bucket, &a, &object, &asked(Operation::PutObjectTagging))
            .await
            .unwrap()
    );
    let object = fixture.object(bucket, "in/a.txt").await.unwrap();
    // S3 has no event for a legal hold.
    let held = asked(Operation::PutObjectLegalHold);
    assert!(store.objects().update_object(bucket, &a, &object, &held).await.unwrap());
    let object = fixture.object(bucket, "in/a.txt").await.unwrap();
    let new = NewObject { cause: asked(Operation::CopyObject), ..NewObject::default() };
    store.objects().copy_object(&object, bucket, &b, new, always).await.unwrap();
    let renamed = RenameInput {
        bucket,
        from: &a,
        source: &object,
        to: &c,
        retention: None,
        owner: "owner",
        cause: &asked(Operation::RenameObject),
    };
    store.objects().rename_object(renamed, always).await.unwrap();
    let id = fixture.begin(bucket, "in/d.txt").await;
    fixture.part(bucket, "in/d.txt", &id, 1, b"part").await;
    let completed = asked(Operation::CompleteMultipartUpload);
    store
        .uploads()
        .complete_upload(bucket, (&name("in/d.txt"), &id), &completed, everything, always)
        .await
        .unwrap();
    store
        .objects()
        .delete_object(bucket, &b, ("owner", &asked(Operation::DeleteObject)), always)
        .await
        .unwrap();
    // A delete without a request, as by a lifecycle rule.
    assert!(fixture.delete(bucket, "in/c.txt").await);
}

#[tokio::test]
async fn every_change_of_an_object_has_an_event_in_commit_order() {
    for versioning in [Versioning::Never, Versioning::Enabled] {
        let fixture = Fixture::new(1, 1);
        let bucket = fixture.bucket("bucket").await;
        let change = |row: &mut records::Bucket| {
            row.configure(&rule(&ALL));
            if versioning == Versioning::Enabled {
                row.configure(&BucketVersioning(versioning));
            }
        };
        let bucket = fixture.configure(&bucket, change).await;
        change_everything(&fixture, &bucket).await;
        let (deleted, expired) = match versioning {
            Versioning::Enabled => {
                ("s3:ObjectRemoved:DeleteMarkerCreated", "s3:LifecycleExpiration:DeleteMarkerCreated")
            }
            _ => ("s3:ObjectRemoved:Delete", "s3:LifecycleExpiration:Delete"),
        };
        let expected = [
            ("s3:ObjectCreated:Put", "a"),
            ("s3:ObjectCreated:Post", "a"),
            ("s3:ObjectTagging:Put", "a"),
            ("s3:ObjectCreated:Copy", "b"),
            ("s3:ObjectCreated:Copy", "c"),
            (deleted, "a"),
            ("s3:ObjectCreated:CompleteMultipartUpload", "d"),
            (deleted, "b"),
            (expired, "c"),
        ];
        assert_eq!(told(&fixture).await, expected.map(|(kind, key)| (kind, format!("in/{key}.txt"))));
        // Events are as durable as their changes.
        assert_eq!(told(&fixture.reopen()).await.len(), expected.len());
    }
}

#[tokio::test]
async fn events_contain_the_change_and_the_version() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let change = |row: &mut records::Bucket| {
        row.configure(&rule(&ALL));
        row.configure(&BucketVersioning(Versioning::Enabled));
    };
    let bucket = fixture.configure(&bucket, change).await;
    let (key, put) = (name("in/a.txt"), fixture.put(&bucket, "in/a.txt", b"body").await);
    let removed = asked(Operation::DeleteObject);
    let always = |_: Option<&records::Object>| Ok::<_, Infallible>(());
    fixture
        .store
        .objects()
        .delete_object_version(&bucket, &key, put.version.unwrap(), &removed, always)
        .await
        .unwrap();
    let [written, gone] = events(&fixture).await.try_into().unwrap();
    assert_eq!((written.content, written.version), (Some((4, put.etag)), put.version));
    assert_eq!((written.principal, written.rule.as_str()), (None, "r"));
    assert_eq!(
        (gone.kind.name(), gone.content, gone.version),
        ("s3:ObjectRemoved:Delete", None, put.version)
    );
    assert_eq!((gone.principal.as_deref(), gone.request_id), (Some("anonymous"), Some(RequestId(7))));
}

#[tokio::test]
async fn only_changes_that_match_a_rule_have_events() {
    let fixture = Fixture::new(1, 1);
    let silent = fixture.bucket("silent").await;
    change_everything(&fixture, &silent).await;
    let bucket = fixture.bucket("bucket").await;
    let bucket = fixture.configure(&bucket, |row| row.configure(&rule(&["s3:ObjectCreated:Post"]))).await;
    for key in ["in/a.jpg", "out/a.txt", "in/a.txt"] {
        put(&fixture, &bucket, key, asked(Operation::PostObject)).await;
        put(&fixture, &bucket, key, asked(Operation::PutObject)).await;
        fixture.delete(&bucket, key).await;
    }
    assert_eq!(told(&fixture).await, [("s3:ObjectCreated:Post", "in/a.txt".to_owned())]);
}

/// Only one of the conditional writes succeeds, and deleting a missing object changes nothing.
#[tokio::test]
async fn refused_changes_have_no_events() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let bucket = fixture.configure(&bucket, |row| row.configure(&rule(&ALL))).await;
    let puts = (0..16).map(|_| fixture.put_if_none(&bucket, "in/a.txt", b"body"));
    let done = join_all(puts).await.into_iter().filter(Result::is_ok).count();
    assert_eq!(done, 1);
    assert!(!fixture.delete(&bucket, "in/b.txt").await);
    assert_eq!(told(&fixture).await, [("s3:ObjectCreated:Put", "in/a.txt".to_owned())]);
}

#[tokio::test]
async fn events_are_read_in_pages() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let bucket = fixture.configure(&bucket, |row| row.configure(&rule(&ALL))).await;
    join_all((0..20).map(|n| async move { format!("in/{n}.txt") }).map(|key| async {
        fixture.put(&bucket, &key.await, b"x").await;
    }))
    .await;
    let (mut after, mut seen) = (None, Vec::new());
    loop {
        let page = fixture.store.job_state().events(after.take(), 7).await.unwrap();
        let Some((last, _)) = page.last() else { break };
        after = Some(last.clone());
        seen.extend(page.into_iter().map(|(_, event)| event.record.key));
    }
    seen.sort();
    seen.dedup();
    assert_eq!(seen.len(), 20);
}
