//! Replication: copies of versions from other servers, and the queues of changes for them.

use proptest::prelude::*;

use super::*;
use crate::base::Identity;
use crate::base::RequestId;
use crate::base::VersionId;
use crate::meta::records::BucketVersioning;
use crate::meta::records::ChangeNotes;
use crate::meta::records::CopyState;
use crate::s3::event::EventType;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::operation::Operation;
use crate::s3::versioning::Versioning;

fn request(operation: Operation, original: Option<Original>) -> ChangeOrigin {
    let original = original.map(Box::new);
    ChangeOrigin::Request {
        operation,
        identity: Identity::Anonymous,
        address: None,
        id: RequestId(7),
        original,
        user_agent: None,
    }
}

fn original(number: u64) -> Original {
    let (version, modified) = (VersionId::new(number, 1), Timestamp::from_secs(number));
    Original { version, modified, etag: None, is_import: false }
}

/// Copies a version, which is a delete marker without a body.
async fn copy(
    fixture: &Fixture,
    bucket: &Bucket,
    original: Original,
    body: Option<&[u8]>,
) -> Result<(), String> {
    let (objects, key) = (fixture.store.objects(), name("key"));
    let Some(body) = body else {
        let cause = request(Operation::DeleteObject, Some(original.clone()));
        let put = objects.put_replica_marker::<Infallible>(bucket, &key, ("owner", &cause), &original).await;
        return put.map(drop).map_err(|error| format!("{error:?}"));
    };
    let cause = request(Operation::PutObject, Some(original));
    let new = NewObject { cause, ..NewObject::default() };
    let put = objects.put_object(bucket, &key, new, fixture.stage(body).await, always).await;
    put.map(drop).map_err(|error| format!("{error:?}"))
}

/// Returns version, whether it is the latest, and size.
async fn listed(fixture: &Fixture, bucket: &Bucket) -> Vec<(u64, bool, u64)> {
    let query = ListVersionsQuery { limit: 100, ..ListVersionsQuery::default() };
    let page = fixture.store.objects().list_versions(bucket.record.id, query).await.unwrap();
    let version = |item| match item {
        VersionItem::Version { head, is_latest, .. } => (head.version.number(), is_latest, head.size),
        VersionItem::CommonPrefix(_) => panic!("there is no delimiter"),
    };
    page.items.into_iter().map(version).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    /// Copies can arrive in any order and more than once. Number 3 is a delete marker.
    #[test]
    fn both_sides_have_the_same_latest_version(order in prop::collection::vec(1_u64..6, 5..15)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let fixture = Fixture::new(1, 1);
            let bucket = versioned(&fixture).await;
            for number in &order {
                let body = vec![7; *number as usize * 20_000];
                copy(&fixture, &bucket, original(*number), (*number != 3).then_some(&body)).await.unwrap();
            }
            let mut numbers = order.clone();
            numbers.sort_unstable();
            numbers.dedup();
            let size = |number: u64| if number == 3 { 0 } else { number * 20_000 };
            let expected: Vec<_> =
                numbers.iter().rev().enumerate().map(|(index, number)| (*number, index == 0, size(*number))).collect();
            assert_eq!(listed(&fixture, &bucket).await, expected);
            let bytes: u64 = numbers.iter().map(|number| size(*number)).sum();
            assert_eq!(fixture.usage(&bucket).await, (numbers.len() as i64, bytes as i64));
        });
    }
}

#[tokio::test]
async fn a_copy_has_the_identity_of_its_original_and_no_other_version_can_take_it() {
    let fixture = Fixture::new(1, 1);
    let bucket = versioned(&fixture).await;
    copy(&fixture, &bucket, original(5), Some(b"body")).await.unwrap();
    let object = fixture.object(&bucket, "key").await.unwrap();
    assert_eq!(object.record.head.version, VersionId::new(5, 1));
    assert_eq!(object.record.head.modified, Timestamp::from_secs(5));
    assert_eq!(object.record.body.replication.unwrap().status(), Some("REPLICA"));
    let error = copy(&fixture, &bucket, original(5), Some(b"other")).await.unwrap_err();
    assert!(error.contains("another version has the same id"), "{error}");
    // A write of a user becomes the latest version, although this server has fewer commits.
    fixture.put(&bucket, "key", b"newer").await;
    assert_eq!(listed(&fixture, &bucket).await[0].2, 5);
    let error = copy(&fixture, &bucket, original(u64::MAX >> 2), Some(b"body")).await.unwrap_err();
    assert!(error.contains("from the future"), "{error}");
    let unversioned = fixture.bucket("unversioned").await;
    let error = copy(&fixture, &unversioned, original(5), Some(b"body")).await.unwrap_err();
    assert!(error.contains("no versioning"), "{error}");
}

/// A copy cannot change a version, which may be locked, although its request names the right size and ETag.
#[tokio::test]
async fn the_content_of_a_version_is_never_replaced() {
    let fixture = Fixture::new(1, 1);
    let bucket = versioned(&fixture).await;
    fixture.put(&bucket, "key", b"pay 100").await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    let head = &object.record.head;
    let (version, etag) = (head.version, Some(head.etag));
    let same = Original { version, modified: head.modified, etag, is_import: false };
    copy(&fixture, &bucket, same, Some(b"pay 999")).await.unwrap();
    let now = fixture.object(&bucket, "key").await.unwrap();
    assert_eq!((now.revision, &now.record), (object.revision, &object.record));
}

/// Both servers have an object from the time before versioning was enabled.
#[tokio::test]
async fn the_newer_of_two_null_versions_stays() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", b"here").await;
    let enabled = BucketVersioning(Versioning::Enabled);
    let bucket = fixture.configure(&bucket, |row| row.configure(&enabled)).await;
    let null = |seconds| Original { version: VersionId::NULL, ..original(seconds) };
    copy(&fixture, &bucket, null(1), Some(b"older")).await.unwrap();
    assert_eq!(listed(&fixture, &bucket).await, [(0, true, 4)]);
    copy(&fixture, &bucket, null(u64::from(u32::MAX)), Some(b"newer")).await.unwrap();
    assert_eq!(listed(&fixture, &bucket).await, [(0, true, 5)]);
    fixture.put(&bucket, "key", b"latest").await;
    copy(&fixture, &bucket, null(u64::from(u32::MAX) + 1), Some(b"newest")).await.unwrap();
    let sizes: Vec<_> =
        listed(&fixture, &bucket).await.into_iter().map(|(_, is_latest, size)| (is_latest, size)).collect();
    assert_eq!(sizes, [(true, 6), (false, 6)]);
    assert_eq!(fixture.usage(&bucket).await, (2, 12));
}

const AT_MINIO: &str = "9f6c3be2-463f-4771-a6c7-1204baaa3ff2";

fn imported(number: u64, id: &str) -> Original {
    let version = VersionId::imported(number, id.parse::<VersionId>().unwrap().uuid().unwrap());
    Original { version, is_import: true, ..original(number) }
}

/// Users have the version ids of their old server in databases.
#[tokio::test]
async fn an_imported_version_keeps_its_id() {
    let fixture = Fixture::new(1, 1);
    let bucket = versioned(&fixture).await;
    copy(&fixture, &bucket, imported(5, AT_MINIO), Some(b"old")).await.unwrap();
    copy(&fixture, &bucket, imported(6, &AT_MINIO.replace('9', "8")), None).await.unwrap();
    copy(&fixture, &bucket, imported(7, &AT_MINIO.replace('9', "7")), Some(b"latest")).await.unwrap();
    let (objects, key) = (fixture.store.objects(), name("key"));
    let id: VersionId = AT_MINIO.parse().unwrap();
    let found = objects.version(bucket.record.id, &key, id).await.unwrap().unwrap();
    assert_eq!((found.record.head.size, found.record.head.version.to_string().as_str()), (3, AT_MINIO));
    let replication = found.record.body.replication.unwrap();
    assert!(replication.is_imported && !replication.is_replica, "it can be copied on");
    let unknown: VersionId = AT_MINIO.replace('9', "6").parse().unwrap();
    assert!(objects.version(bucket.record.id, &key, unknown).await.unwrap().is_none());
    // A listing continues after a version, which may have been deleted.
    let after = async |marker: VersionId| {
        let (key_marker, version_marker) = (Some("key".to_owned()), Some(marker));
        let query =
            ListVersionsQuery { limit: 9, key_marker, version_marker, ..ListVersionsQuery::default() };
        objects.list_versions(bucket.record.id, query).await.unwrap().items.len()
    };
    let latest: VersionId = AT_MINIO.replace('9', "7").parse().unwrap();
    assert_eq!((after(latest).await, after(id).await, after(unknown).await), (2, 0, 3));
    let cause = request(Operation::DeleteObject, None);
    for (id, count) in [(latest, 2), (id, 1), (unknown, 1)] {
        let deleted =
            objects.delete_object_version::<Infallible>(&bucket, &key, id, &cause, |_| Ok(())).await.unwrap();
        assert_eq!((deleted.existed, deleted.version), (id != unknown, Some(id)));
        assert_eq!(listed(&fixture, &bucket).await.len(), count);
    }
}

#[tokio::test]
async fn a_version_that_arrives_late_is_hidden_by_a_client_but_not_by_the_expiry_of_an_older_one() {
    let by_client = request(Operation::DeleteObject, None);
    for (cause, late, is_current) in
        [(&ChangeOrigin::Server, 6, true), (&ChangeOrigin::Server, 4, false), (&by_client, 6, false)]
    {
        let fixture = Fixture::new(1, 1);
        let bucket = versioned(&fixture).await;
        copy(&fixture, &bucket, original(5), Some(b"first")).await.unwrap();
        fixture.store.objects().delete_object(&bucket, &name("key"), ("owner", cause), always).await.unwrap();
        copy(&fixture, &bucket, original(late), Some(b"late")).await.unwrap();
        assert_eq!(fixture.object(&bucket, "key").await.is_some(), is_current, "{late} {cause:?}");
        assert_eq!(listed(&fixture, &bucket).await.len(), if is_current { 2 } else { 3 });
    }
}

#[tokio::test]
async fn the_marker_of_a_rule_knows_the_expired_version_after_that_is_gone() {
    let (fixture, key, rule) = (Fixture::new(1, 1), name("key"), &ChangeOrigin::Server);
    let (bucket, objects) = (versioned(&fixture).await, fixture.store.objects());
    copy(&fixture, &bucket, original(5), Some(b"first")).await.unwrap();
    objects.delete_object(&bucket, &key, ("owner", rule), always).await.unwrap();
    objects
        .delete_object_version::<Infallible>(&bucket, &key, original(5).version, rule, |_| Ok(()))
        .await
        .unwrap();
    for (number, is_current) in [(4, false), (5, false), (6, true)] {
        copy(&fixture, &bucket, Original { is_import: true, ..original(number) }, Some(b"late"))
            .await
            .unwrap();
        assert_eq!(fixture.object(&bucket, "key").await.is_some(), is_current, "{number}");
    }
}

/// Objects of buckets without versioning keep their dates, and what a user writes here in the meantime stays.
#[tokio::test]
async fn a_bucket_without_versioning_takes_null_versions() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let null = |seconds| Original { version: VersionId::NULL, is_import: true, ..original(seconds) };
    copy(&fixture, &bucket, null(5), Some(b"old")).await.unwrap();
    let head = fixture.object(&bucket, "key").await.unwrap().record.head;
    assert_eq!((head.version, head.modified), (VersionId::NULL, Timestamp::from_secs(5)));
    copy(&fixture, &bucket, null(4), Some(b"older")).await.unwrap();
    assert_eq!(fixture.object(&bucket, "key").await.unwrap().record.head.size, 3);
    copy(&fixture, &bucket, null(6), Some(b"newer")).await.unwrap();
    assert_eq!(fixture.object(&bucket, "key").await.unwrap().record.head.size, 5);
    copy(&fixture, &bucket, null(7), Some(b"newer")).await.unwrap();
    let head = fixture.object(&bucket, "key").await.unwrap().record.head;
    assert_eq!(head.modified, Timestamp::from_secs(7), "the same content was written again");
    fixture.put(&bucket, "key", b"written here").await;
    copy(&fixture, &bucket, null(8), Some(b"late")).await.unwrap();
    assert_eq!(fixture.object(&bucket, "key").await.unwrap().record.head.size, 12);
    assert_eq!(fixture.usage(&bucket).await, (1, 12));
}

#[test]
fn originals_have_a_text() {
    let id = "0000000000000005a6c71204baaa3ff2";
    for (text, has_id, is_import) in [
        (format!("{id} 9 -"), false, false),
        (format!("{id} 9 07070707070707070707070707070707-3"), false, false),
        (format!("{id} 9 - {AT_MINIO}"), true, false),
        (format!("{id} 9 - {AT_MINIO} import"), true, true),
        (format!("{id} 9 - - import"), false, true),
    ] {
        let original: Original = text.parse().unwrap();
        assert_eq!((original.version.uuid().is_some(), original.is_import), (has_id, is_import));
        assert_eq!(original.to_string(), text);
    }
    for text in [
        id.to_owned(),
        format!("{id} 9 - x"),
        format!("{id} 9 - - copy"),
        format!("{id} 9 - - import 1"),
        format!("{} 9 -", "4".repeat(32)),
    ] {
        assert!(text.parse::<Original>().is_err(), "{text}");
    }
}

/// Metadata that a user has changed here must survive a repeated copy.
#[tokio::test]
async fn a_repeated_copy_keeps_newer_metadata() {
    let fixture = Fixture::new(1, 1);
    let bucket = versioned(&fixture).await;
    copy(&fixture, &bucket, original(5), Some(b"body")).await.unwrap();
    let mut object = fixture.object(&bucket, "key").await.unwrap();
    let before = object.record.clone();
    object.record.body.tags = vec![("a".into(), "b".into())];
    let tagged = request(Operation::PutObjectTagging, None);
    assert!(fixture.store.objects().update_object(&bucket, &name("key"), &object, &tagged).await.unwrap());
    copy(&fixture, &bucket, original(5), Some(b"body")).await.unwrap();
    let now = fixture.object(&bucket, "key").await.unwrap().record;
    assert_eq!(now.body.tags, object.record.body.tags);
    let change = |millis| {
        let original = Original { modified: Timestamp::from_millis(millis), ..original(5) };
        request(Operation::PutObjectTagging, Some(original))
    };
    let changed = now.body.replication.as_ref().unwrap().tags_changed.as_millis();
    assert!(change(changed + 1).supersedes(&now, &before) && !change(changed - 1).supersedes(&now, &before));
    // Of two changes at the same time, the same one wins on both sides.
    assert_ne!(change(changed).supersedes(&now, &before), {
        let mut other = now.clone();
        other.body.tags.clone_from(&before.body.tags);
        change(changed).supersedes(&other, &now)
    });
}

async fn queued(fixture: &Fixture, queue: &str) -> Vec<EventType> {
    let events = fixture.store.job_state().events_for(queue, None, 100).await.unwrap();
    events.into_iter().map(|(_, event)| event.record.kind).collect()
}

async fn put(fixture: &Fixture, bucket: &Bucket, cause: ChangeOrigin) {
    let (staged, new) = (fixture.stage(b"body").await, NewObject { cause, ..NewObject::default() });
    fixture.store.objects().put_object(bucket, &name("key"), new, staged, always).await.unwrap();
}

async fn state(fixture: &Fixture, bucket: &Bucket) -> Option<&'static str> {
    let object = fixture.object(bucket, "key").await.unwrap().record;
    object.body.replication.and_then(|replication| replication.status())
}

#[tokio::test]
async fn changes_of_users_are_queued_and_copies_are_not() {
    use EventType::Delete;
    use EventType::Put;
    use EventType::PutTagging;
    let deletes = "<DeleteReplication><Status>Enabled</Status></DeleteReplication>";
    for (settings, deleted) in [("", vec![]), (deletes, vec![Delete])] {
        let fixture = Fixture::new(1, 1);
        let (bucket, objects) = (replicated(&fixture, settings).await, fixture.store.objects());
        put(&fixture, &bucket, request(Operation::PutObject, None)).await;
        let object = fixture.object(&bucket, "key").await.unwrap();
        let tagged = request(Operation::PutObjectTagging, None);
        assert!(objects.update_object(&bucket, &name("key"), &object, &tagged).await.unwrap());
        assert_eq!(queued(&fixture, TARGET).await, [Put, PutTagging]);
        let (removed, version) = (request(Operation::DeleteObject, None), object.record.head.version);
        let always = |_: Option<&records::Object>| Ok::<_, Infallible>(());
        objects.delete_object_version(&bucket, &name("key"), version, &removed, always).await.unwrap();
        assert_eq!(queued(&fixture, TARGET).await[2..], deleted);
        // Rules of the lifecycle run on the other side, too. A copy does not go back.
        let before = queued(&fixture, TARGET).await;
        let always = |_: Option<&ObjectHead>| Ok::<_, Infallible>(());
        objects.delete_object(&bucket, &name("key"), ("", &ChangeOrigin::Server), always).await.unwrap();
        let number = SystemClock.now().as_millis() * 1000 + 9_000_000;
        copy(&fixture, &bucket, original(number), Some(b"body")).await.unwrap();
        assert_eq!(queued(&fixture, TARGET).await, before);
        objects.delete_object(&bucket, &name("key"), ("", &removed), always).await.unwrap();
        assert_eq!(queued(&fixture, TARGET).await.len(), before.len() + 1);
    }
}

/// The state in the object must be true, also if it changes while it is copied.
#[tokio::test]
async fn the_state_of_a_copy_follows_its_changes() {
    let fixture = Fixture::new(1, 1);
    let (bucket, jobs) = (replicated(&fixture, "").await, fixture.store.job_state());
    put(&fixture, &bucket, request(Operation::PutObject, None)).await;
    assert_eq!(state(&fixture, &bucket).await, Some("PENDING"));
    let processed = async |object: &Object, copy: Option<&str>| {
        let rows = jobs.events_for(TARGET, None, 1).await.unwrap().into_iter().map(|(row, _)| row).collect();
        let (target, key, copy) = (TARGET, name("key"), copy.map(str::to_owned));
        jobs.finish_copy(ProcessedChange { target, rows, key: &key, object: Some(object), copy })
            .await
            .unwrap()
    };
    let object = fixture.object(&bucket, "key").await.unwrap();
    let tagged = request(Operation::PutObjectTagging, None);
    assert!(fixture.store.objects().update_object(&bucket, &name("key"), &object, &tagged).await.unwrap());
    assert!(processed(&object, Some("theirs")).await);
    assert_eq!(state(&fixture, &bucket).await, Some("PENDING"));
    let object = fixture.object(&bucket, "key").await.unwrap();
    assert!(processed(&object, None).await);
    assert_eq!(state(&fixture, &bucket).await, Some("COMPLETED"));
    assert_eq!(queued(&fixture, TARGET).await, []);
    let object = fixture.object(&bucket, "key").await.unwrap();
    let copies = &object.record.body.replication.as_ref().unwrap().copies;
    assert_eq!((copies[0].state, copies[0].version.as_deref()), (CopyState::Completed, Some("theirs")));
}

#[tokio::test]
async fn a_refused_change_waits_in_a_queue_of_its_own() {
    let fixture = Fixture::new(1, 1);
    let (bucket, jobs) = (replicated(&fixture, "").await, fixture.store.job_state());
    put(&fixture, &bucket, request(Operation::PutObject, None)).await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    let (row, event) = jobs.events_for(TARGET, None, 1).await.unwrap().remove(0);
    let change = ProcessedChange {
        target: TARGET,
        rows: vec![row],
        key: &name("key"),
        object: Some(&object),
        copy: None,
    };
    jobs.refuse_copy(change, &event.record).await.unwrap();
    assert_eq!(state(&fixture, &bucket).await, Some("FAILED"));
    assert_eq!(queued(&fixture, TARGET).await, []);
    assert_eq!(queued(&fixture, &refused_queue(TARGET)).await, [EventType::Put]);
}

async fn notes(fixture: &Fixture, queue: &str) -> Vec<ChangeNotes> {
    let events = fixture.store.job_state().events_for(queue, None, 100).await.unwrap();
    events.iter().map(|(_, event)| ChangeNotes::of(&event.record)).collect()
}

#[tokio::test]
async fn a_replica_is_queued_with_the_sites_that_it_has_passed() {
    let fixture = Fixture::new(1, 1);
    let settings = "<SourceSelectionCriteria><ReplicaModifications><Status>Enabled</Status></ReplicaModifications>\
                    </SourceSelectionCriteria>";
    let (bucket, sites) = (replicated(&fixture, settings).await, vec!["a".to_owned()]);
    for (number, body) in [(5, Some(&b"body"[..])), (5, Some(b"body")), (6, None)] {
        site::coming_via(sites.clone(), copy(&fixture, &bucket, original(number), body)).await.unwrap();
    }
    copy(&fixture, &bucket, imported(7, AT_MINIO), Some(b"body")).await.unwrap();
    let via: Vec<_> = notes(&fixture, TARGET).await.into_iter().map(|notes| notes.via).collect();
    assert_eq!(
        via,
        [Some(sites.clone()), Some(sites), None],
        "a repeated copy is no change, and an import is one of this site"
    );
}

#[tokio::test]
async fn what_a_rule_cannot_copy_is_listed_with_its_reason() {
    use records::KeyHolder;
    let kms = KeyHolder::KeyService { key_id: "key".to_owned(), context: String::new(), bucket_key: false };
    let deletes = "<DeleteReplication><Status>Disabled</Status></DeleteReplication>";
    let disabled = "<SourceSelectionCriteria><SseKmsEncryptedObjects><Status>Disabled</Status></SseKmsEncryptedObjects>\
                    </SourceSelectionCriteria>";
    for (holder, settings, status, reason) in [
        (KeyHolder::Customer, deletes, Some("FAILED"), Some("SSE-C")),
        (kms.clone(), "", Some("FAILED"), Some("SseKmsEncryptedObjects")),
        (kms.clone(), deletes, Some("PENDING"), None),
        (kms, &format!("{deletes}{disabled}"), None, None),
    ] {
        let fixture = Fixture::new(1, 1);
        let bucket = replicated(&fixture, settings).await;
        let encryption = Some(Box::new(records::Encryption { holder, data_key: Vec::new() }));
        let new = NewObject { encryption, ..NewObject::default() };
        fixture
            .store
            .objects()
            .put_object(&bucket, &name("key"), new, fixture.stage(b"").await, always)
            .await
            .unwrap();
        assert_eq!(state(&fixture, &bucket).await, status, "{settings}");
        let skipped = notes(&fixture, &skipped_queue(TARGET)).await;
        assert_eq!(skipped.len(), usize::from(reason.is_some()), "{settings}");
        assert!(skipped.iter().all(|notes| notes.reason.as_ref().unwrap().contains(reason.unwrap())));
    }
}

/// The job bypasses a lock at the target only as far as these notes allow.
#[tokio::test]
async fn a_change_says_which_locks_a_user_has_weakened() {
    let fixture = Fixture::new(1, 1);
    let (bucket, objects) = (replicated(&fixture, "").await, fixture.store.objects());
    put(&fixture, &bucket, request(Operation::PutObject, None)).await;
    let now = SystemClock.now();
    let day = |days: u64| now.plus(std::time::Duration::from_secs(days * 86_400));
    for (days, is_held) in [(5, true), (9, true), (2, true), (2, false)] {
        let mut object = fixture.object(&bucket, "key").await.unwrap();
        object.record.body.retention = Some(Retention { mode: RetentionMode::Governance, until: day(days) });
        object.record.body.legal_hold = Some(is_held);
        let cause = request(Operation::PutObjectRetention, None);
        assert!(objects.update_object(&bucket, &name("key"), &object, &cause).await.unwrap());
    }
    let found: Vec<_> =
        notes(&fixture, TARGET).await.iter().map(|notes| (notes.bypass, notes.lifts_hold)).collect();
    let shortened = Some(records::RetentionBypass { before: day(9), after: Some(day(2)) });
    assert_eq!(found[1..], [(None, false), (None, false), (shortened, false), (None, true)]);
    // The other side does not take the shorter retention in place of its own, so the longer one must win here, although it is older.
    let old = fixture.object(&bucket, "key").await.unwrap().record;
    let earlier = request(Operation::PutObjectRetention, Some(original(5)));
    for (days, wins) in [(3, true), (1, false)] {
        let mut new = old.clone();
        new.body.retention = Some(Retention { mode: RetentionMode::Governance, until: day(days) });
        assert_eq!(earlier.supersedes(&old, &new), wins);
    }
}

#[tokio::test]
async fn a_renamed_object_does_not_keep_the_copies_of_its_source() {
    let fixture = Fixture::new(1, 1);
    let bucket = versioned(&fixture).await;
    copy(&fixture, &bucket, original(5), Some(b"body")).await.unwrap();
    let (source, cause) =
        (fixture.object(&bucket, "key").await.unwrap(), request(Operation::RenameObject, None));
    let (from, to) = (&name("key"), &name("new"));
    let input =
        RenameInput { bucket: &bucket, from, source: &source, to, retention: None, owner: "", cause: &cause };
    fixture.store.objects().rename_object(input, always).await.unwrap();
    assert_eq!(fixture.object(&bucket, "new").await.unwrap().record.body.replication, None);
}

#[tokio::test]
async fn a_comparison_does_not_end_the_copying_of_older_objects() {
    let fixture = Fixture::new(1, 1);
    let jobs = fixture.store.job_state();
    add_target(&fixture).await;
    let pass = |compares, begun| records::ReplicationScan {
        compares,
        begun: Timestamp::from_secs(begun),
        ..Default::default()
    };
    jobs.put_replication_scan("one", &pass(false, 1)).await.unwrap();
    jobs.put_replication_scan("one", &pass(true, 2)).await.unwrap();
    jobs.begin_due_pass("one").await.unwrap();
    assert_eq!(jobs.replication_scan("one").await.unwrap(), Some(pass(true, 2)));
    let ended = records::ReplicationScan { ended: Timestamp::from_secs(3), ..pass(true, 2) };
    jobs.put_replication_scan("one", &ended).await.unwrap();
    jobs.begin_due_pass("one").await.unwrap();
    let next = jobs.replication_scan("one").await.unwrap().unwrap();
    assert!(next.is_running() && next.copies());
    assert_eq!(jobs.replication_state("older").await.unwrap().due, [records::DuePass::Upgrade]);
}

#[tokio::test]
async fn logged_removals_are_sent_again_until_they_are_too_old() {
    let fixture = Fixture::new(1, 1);
    let (bucket, jobs, now) = (replicated(&fixture, "").await, fixture.store.job_state(), SystemClock.now());
    put(&fixture, &bucket, request(Operation::PutObject, None)).await;
    let (row, event) = jobs.events_for(TARGET, None, 1).await.unwrap().remove(0);
    let (log, key) = (removals_queue(TARGET), name("key"));
    for (kind, at) in
        [(EventType::Delete, Timestamp::from_secs(5)), (EventType::PutTagging, now), (EventType::Delete, now)]
    {
        let logged = records::Event { kind, at, receiver: log.clone(), ..event.record.clone() };
        let change =
            ProcessedChange { target: TARGET, rows: vec![row.clone()], key: &key, object: None, copy: None };
        jobs.finish_and_log(change, Some(&logged)).await.unwrap();
    }
    add_target(&fixture).await;
    jobs.prune_removals(TARGET, "one").await.unwrap();
    assert_eq!(jobs.replication_state("one").await.unwrap().logged_from, Timestamp::from_secs(5));
    jobs.repeat_removals(TARGET, now, true).await.unwrap();
    assert_eq!(queued(&fixture, TARGET).await, [], "they are not older than the pass");
    let later = now.plus(std::time::Duration::from_secs(1));
    jobs.repeat_removals(TARGET, later, false).await.unwrap();
    assert_eq!(
        (queued(&fixture, TARGET).await, queued(&fixture, &log).await),
        (vec![EventType::Delete], vec![EventType::PutTagging])
    );
    jobs.repeat_removals(TARGET, later, true).await.unwrap();
    assert_eq!(queued(&fixture, &log).await, []);
}

#[tokio::test]
async fn a_version_waits_for_a_disabled_rule_that_would_copy_it() {
    let fixture = Fixture::new(1, 1);
    let bucket = versioned(&fixture).await;
    add_target(&fixture).await;
    let text = format!(
        "<ReplicationConfiguration><Rule><Status>Disabled</Status><Prefix>copied/</Prefix>\
         <Destination><Bucket>{TARGET}</Bucket></Destination></Rule></ReplicationConfiguration>"
    );
    let rules = records::BucketReplication(crate::s3::replication::read(text.as_bytes()).unwrap());
    let bucket = fixture.configure(&bucket, |row| row.configure(&rules)).await;
    let without = fixture.configure(&bucket, |row| row.forget::<records::BucketReplication>()).await;
    for (key, bucket, waits) in
        [("copied/a", &bucket, true), ("other", &bucket, false), ("copied/b", &without, false)]
    {
        fixture.put(&without, key, b"body").await;
        let object = fixture.object(&without, key).await.unwrap().record;
        let found = fixture.store.job_state().awaits_copy(&bucket.record, key, &object).await.unwrap();
        assert_eq!(found, waits, "{key}");
    }
}

#[tokio::test]
async fn an_object_with_the_key_of_the_probe_is_copied_but_the_probe_is_not() {
    let fixture = Fixture::new(1, 1);
    let forwards = "<SourceSelectionCriteria><ReplicaModifications><Status>Enabled</Status></ReplicaModifications>\
                    </SourceSelectionCriteria>";
    let (bucket, key) = (replicated(&fixture, forwards).await, name(crate::s3::replication::PROBE));
    let probe = Original { version: VersionId::new(5, 0), ..original(5) };
    for (original, count) in [(Some(probe), 0), (Some(original(6)), 1), (None, 2)] {
        let new = NewObject { cause: request(Operation::PutObject, original), ..NewObject::default() };
        fixture
            .store
            .objects()
            .put_object(&bucket, &key, new, fixture.stage(b"").await, always)
            .await
            .unwrap();
        assert_eq!(queued(&fixture, TARGET).await.len(), count);
    }
}
