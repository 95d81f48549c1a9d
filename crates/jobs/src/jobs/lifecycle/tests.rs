#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::meta::records::BucketVersioning;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::versioning::Versioning;
use crate::store::ProcessedChange;
use crate::store::fixture::Fixture;
use crate::store::fixture::add_target;
use crate::store::fixture::replicated;
use crate::sys::clock::SystemClock;
use crate::sys::timer;

const DAY: Duration = Duration::from_secs(1);

fn rules(actions: &str) -> BucketLifecycle {
    let text = format!(
        "<LifecycleConfiguration><Rule><ID>r</ID><Filter><Prefix>old/</Prefix></Filter><Status>Enabled</Status>{actions}\
         </Rule></LifecycleConfiguration>"
    );
    BucketLifecycle(lifecycle::read(text.as_bytes(), String::new).unwrap())
}

/// Runs the job for this many days of the shortened calendar.
async fn run_for(fixture: &Fixture, days: u32) {
    let begun = timer::now();
    run_until(fixture, async || timer::since(begun) >= DAY * days).await;
}

/// Makes steps of the job until a condition is true.
async fn run_until(fixture: &Fixture, condition: impl AsyncFn() -> bool) {
    run_job_until(LifecycleJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock)), condition).await;
}

async fn run_job_until(mut job: LifecycleJob, condition: impl AsyncFn() -> bool) {
    let control = JobControl::new("lifecycle", 0, Arc::default(), Arc::new(SystemClock));
    while !condition().await {
        job.step(&control).await.unwrap();
        timer::sleep(Duration::from_millis(20)).await;
    }
}

async fn versions(fixture: &Fixture, bucket: &Bucket) -> Vec<(String, bool)> {
    let query = ListVersionsQuery { limit: 1000, ..ListVersionsQuery::default() };
    let page = fixture.store.objects().list_versions(bucket.record.id, query).await.unwrap();
    let line = |item| match item {
        VersionItem::Version { key, head, .. } => (key, head.is_delete_marker),
        VersionItem::CommonPrefix(_) => unreachable!(),
    };
    page.items.into_iter().map(line).collect()
}

/// The bucket scan finds keys from before the rules. Later commits write a task for each key.
#[tokio::test]
async fn expired_objects_and_old_uploads_are_deleted() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = fixture.bucket("bucket").await;
    for key in ["new/1", "old/1", "old/2"] {
        fixture.put(&bucket, key, b"x").await;
    }
    fixture.begin(&bucket, "old/upload").await;
    fixture.begin(&bucket, "new/upload").await;
    let actions = "<Expiration><Days>1</Days></Expiration><AbortIncompleteMultipartUpload><DaysAfterInitiation>1\
                   </DaysAfterInitiation></AbortIncompleteMultipartUpload>";
    let bucket = fixture.configure(&bucket, |row| row.configure(&rules(actions))).await;
    fixture.put(&bucket, "old/3", b"x").await;
    assert_eq!(versions(&fixture, &bucket).await.len(), 4);
    run_for(&fixture, 3).await;
    assert_eq!(versions(&fixture, &bucket).await, [("new/1".to_owned(), false)]);
    let uploads =
        fixture.store.uploads().list(bucket.record.id, UploadQuery { limit: 9, ..Default::default() });
    let uploads: Vec<String> = uploads.await.unwrap().uploads.into_iter().map(|upload| upload.key).collect();
    assert_eq!(uploads, ["new/upload"]);
    assert!(fixture.store.job_state().due(None, 9).await.unwrap().is_empty());
}

#[test]
fn a_scan_continues_where_its_cursor_is() {
    let cursor = |phase, after: Option<&str>| ScanCursor { phase, after: after.map(str::to_owned) };
    assert_eq!(ScanCursor::parse(""), cursor(ScanPhase::Versions, None));
    assert_eq!(ScanCursor::parse("oold/k"), cursor(ScanPhase::Versions, Some("old/k")));
    assert_eq!(ScanCursor::parse("u"), cursor(ScanPhase::Uploads, None));
    assert_eq!(ScanCursor::parse("uupload"), cursor(ScanPhase::Uploads, Some("upload")));
    let key = "k".to_owned();
    assert_eq!(ScanPhase::Versions.cursor_after(Some(&key)).as_deref(), Some("ok"));
    assert_eq!(ScanPhase::Versions.cursor_after(None).as_deref(), Some("u"), "uploads come after versions");
    assert_eq!(ScanPhase::Uploads.cursor_after(Some(&key)).as_deref(), Some("uk"));
    assert_eq!(ScanPhase::Uploads.cursor_after(None), None);
}

#[test]
fn skipped_versions_are_checked_again() {
    let refused = |reason| expiration_outcome::<()>(Err(UpdateError::Refused(reason))).unwrap();
    assert_eq!(refused(SkipReason::Locked), ActionOutcome::CheckAgain);
    assert_eq!(refused(SkipReason::Changed), ActionOutcome::CheckAgain);
    assert_eq!(expiration_outcome(Ok(())).unwrap(), ActionOutcome::Done);
    assert_eq!(expiration_outcome::<()>(Err(UpdateError::NoSuchBucket)).unwrap(), ActionOutcome::Done);
    let failed = Error::Internal { operation: "test", reason: String::new() };
    assert!(expiration_outcome::<()>(Err(UpdateError::Store(failed))).is_err());
}

#[tokio::test]
async fn noncurrent_versions_are_deleted_except_the_newest_and_the_locked() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = fixture.bucket("bucket").await;
    let actions = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>1\
                   </NewerNoncurrentVersions></NoncurrentVersionExpiration>";
    let change = |row: &mut records::Bucket| {
        row.configure(&BucketVersioning(Versioning::Enabled));
        row.configure(&rules(actions));
    };
    let bucket = fixture.configure(&bucket, change).await;
    let key = ObjectKey::new("old/k").unwrap();
    fixture.put(&bucket, "old/k", b"locked").await;
    let mut locked = fixture.store.objects().get(bucket.record.id, &key).await.unwrap().unwrap();
    let until = SystemClock.now().plus(Duration::from_secs(600));
    locked.record.body.retention = Some(Retention { mode: RetentionMode::Governance, until });
    assert!(
        fixture.store.objects().update_object(&bucket, &key, &locked, &ChangeOrigin::Server).await.unwrap()
    );
    for number in 0..4 {
        fixture.put(&bucket, "old/k", &[number]).await;
    }
    assert_eq!(versions(&fixture, &bucket).await.len(), 5);
    run_for(&fixture, 3).await;
    assert_eq!(versions(&fixture, &bucket).await.len(), 3, "the current one, one more, and the locked one");
    let kept =
        fixture.store.objects().version(bucket.record.id, &key, locked.record.head.version).await.unwrap();
    assert!(kept.is_some());
}

#[tokio::test]
async fn versions_stay_until_their_target_has_them() {
    let fixture = Fixture::of_short_days(DAY);
    let (bucket, jobs) = (replicated(&fixture, "").await, fixture.store.job_state());
    let target = add_target(&fixture).await;
    let actions = "<Expiration><Days>1</Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>\
                   </NoncurrentVersionExpiration>";
    let bucket = fixture.configure(&bucket, |row| row.configure(&rules(actions))).await;
    for body in [b"1", b"2"] {
        fixture.put(&bucket, "old/k", body).await;
    }
    let (key, queued) = (ObjectKey::new("old/k").unwrap(), jobs.events_for(&target, None, 9).await.unwrap());
    let mut objects = Vec::new();
    for (_, event) in &queued {
        objects.push(jobs.changed_version(&event.record).await.unwrap());
    }
    let change = |index: usize| {
        let (rows, object) = (vec![queued[index].0.clone()], objects[index].as_ref());
        ProcessedChange { target: &target, rows, key: &key, object, copy: None }
    };
    jobs.refuse_copy(change(0), &queued[0].1.record).await.unwrap();
    run_for(&fixture, 3).await;
    assert_eq!(
        versions(&fixture, &bucket).await,
        vec![("old/k".to_owned(), false); 2],
        "one is refused, one waits"
    );
    jobs.finish_copy(change(1)).await.unwrap();
    let set_differences =
        |count| jobs.change_replication_state("one", move |state, _| state.differences = count);
    set_differences(1).await.unwrap();
    assert_eq!(jobs.drop_replication_failures(&target).await.unwrap(), 1);
    run_for(&fixture, 3).await;
    assert_eq!(
        versions(&fixture, &bucket).await,
        vec![("old/k".to_owned(), false); 2],
        "the target may have lost them"
    );
    set_differences(0).await.unwrap();
    for _ in 0..60 {
        run_for(&fixture, 1).await;
        if versions(&fixture, &bucket).await.is_empty() {
            return;
        }
    }
    panic!("the versions stay, although no target waits for them");
}

#[tokio::test]
async fn a_delete_marker_without_versions_is_deleted() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = fixture.bucket("bucket").await;
    let actions = "<Expiration><Days>1</Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>1\
                   </NoncurrentDays></NoncurrentVersionExpiration>";
    let change = |row: &mut records::Bucket| {
        row.configure(&BucketVersioning(Versioning::Enabled));
        row.configure(&rules(actions));
    };
    let bucket = fixture.configure(&bucket, change).await;
    fixture.put(&bucket, "old/k", b"x").await;
    run_until(&fixture, async || versions(&fixture, &bucket).await != [("old/k".to_owned(), false)]).await;
    let marked = [("old/k".to_owned(), true), ("old/k".to_owned(), false)];
    assert!(
        versions(&fixture, &bucket).await.starts_with(&marked[..1]),
        "the object is noncurrent or already deleted"
    );
    let job = LifecycleJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock)).with_import_source(true);
    let begun = timer::now();
    run_job_until(job, async || timer::since(begun) >= DAY * 5).await;
    assert_eq!(
        versions(&fixture, &bucket).await,
        marked[..1],
        "it hides the object on the source of an import"
    );
    run_until(&fixture, async || versions(&fixture, &bucket).await.is_empty()).await;
}

/// A preview changes nothing, and lists the actions that the job then takes.
#[tokio::test]
async fn a_preview_lists_the_actions() {
    let fixture = Fixture::of_short_days(DAY);
    let bucket = fixture.bucket("bucket").await;
    for key in ["new/1", "old/1", "old/2"] {
        fixture.put(&bucket, key, b"123").await;
    }
    fixture.begin(&bucket, "old/upload").await;
    let actions = "<Expiration><Days>2</Days></Expiration><AbortIncompleteMultipartUpload><DaysAfterInitiation>1\
                   </DaysAfterInitiation></AbortIncompleteMultipartUpload>";
    let name = BucketName::new("bucket").unwrap();
    let preview_days = async |days| {
        let options =
            PreviewOptions { rules: Some(rules(actions).0), now: SystemClock.now(), days, after: None };
        preview(&fixture.store, &name, options).await.unwrap().unwrap()
    };
    // Uploads of the fixture have an old start date.
    assert!(preview_days(0).await.planned.iter().all(|planned| planned.action == "abort"));
    let planned = preview_days(9).await;
    let planned: Vec<_> =
        planned.planned.iter().map(|it| (&*it.key, it.action, it.bytes, &*it.rule)).collect();
    assert_eq!(
        planned,
        [("old/1", "expire", 3, "r"), ("old/2", "expire", 3, "r"), ("old/upload", "abort", 0, "r")]
    );
    assert_eq!(versions(&fixture, &bucket).await.len(), 3);
    let own = PreviewOptions { now: SystemClock.now(), days: 9, ..PreviewOptions::default() };
    assert_eq!(preview(&fixture.store, &name, own).await.unwrap(), Some(Preview::default()));
}

#[tokio::test]
async fn a_rule_that_was_removed_deletes_no_further_key_of_its_page() {
    let fixture = Fixture::new(1, 1);
    let due = rules("<Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>");
    let bucket = fixture.configure(&*fixture.bucket("bucket").await, |row| row.configure(&due)).await;
    for key in ["old/1", "old/2"] {
        fixture.put(&bucket, key, b"x").await;
    }
    let keys = bucket.record.key_expirations(&due.0).unwrap();
    let loaded = BucketWithRules { bucket: Arc::clone(&bucket), rules: due.0, keys };
    let job = LifecycleJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    job.apply_rules(&loaded, "old/1").await.unwrap();
    fixture.configure(&bucket, |row| row.forget::<BucketLifecycle>()).await;
    assert!(job.apply_rules(&loaded, "old/2").await.unwrap().is_some(), "it is checked again");
    assert_eq!(versions(&fixture, &bucket).await, [("old/2".to_owned(), false)]);
}
