//! Rename and append: operations that change an object without writing its content again.

use super::*;
use crate::meta::records::BucketVersioning;
use crate::s3::object_lock::Retention;
use crate::s3::object_lock::RetentionMode;
use crate::s3::versioning::Versioning;
use crate::sys::timer;

fn rename_input<'a>(
    bucket: &'a Bucket,
    (from, source): (&'a ObjectKey, &'a Object),
    (to, retention): (&'a ObjectKey, Option<Retention>),
) -> RenameInput<'a> {
    RenameInput { bucket, from, source, to, retention, owner: "owner", cause: &ChangeOrigin::Server }
}

async fn rename(
    fixture: &Fixture,
    bucket: &Bucket,
    from: &str,
    to: &str,
) -> Result<CopyOutcome, UpdateError<()>> {
    let source = fixture.object(bucket, from).await.unwrap();
    let check_absent = |current: Option<&ObjectHead>| current.map_or(Ok(()), |_| Err(()));
    fixture
        .store
        .objects()
        .rename_object(rename_input(bucket, (&name(from), &source), (&name(to), None)), check_absent)
        .await
}

#[tokio::test]
async fn a_rename_moves_an_object_without_writing_its_content() {
    let fixture = Fixture::new(1, 1);
    let mut bucket = fixture.bucket("bucket").await;
    for versioning in [Versioning::Never, Versioning::Enabled] {
        if versioning == Versioning::Enabled {
            bucket = fixture.configure(&bucket, |row| row.configure(&BucketVersioning(versioning))).await;
        }
        for (number, length) in [0, 700, LARGE].into_iter().enumerate() {
            let (from, to) = (format!("{versioning:?}-{number}"), format!("new-{versioning:?}-{number}"));
            let content = body(number as u64, length);
            fixture.put(&bucket, &from, &content).await;
            let files = fixture.files().len();
            assert!(matches!(rename(&fixture, &bucket, &from, &to).await, Ok(CopyOutcome::Done(_))));
            fixture.reclaim_all().await;
            assert!(fixture.get(&bucket, &from).await.is_none());
            assert!(fixture.get(&bucket, &to).await.unwrap() == content);
            assert_eq!(fixture.files().len(), files, "nothing was written again");
        }
    }
    let (objects, bytes) = fixture.usage(&bucket).await;
    // The last three keys also have their old versions, which have content, and delete markers.
    assert_eq!((objects, bytes), (12, 3 * (700 + LARGE) as i64));
}

#[tokio::test]
async fn a_rename_can_refuse_an_existing_target() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "a", b"one").await;
    fixture.put(&bucket, "b", b"two").await;
    assert!(matches!(rename(&fixture, &bucket, "a", "b").await, Err(UpdateError::Refused(()))));
    assert_eq!(fixture.get(&bucket, "a").await.unwrap(), b"one");
    assert_eq!(fixture.get(&bucket, "b").await.unwrap(), b"two");
}

#[tokio::test]
async fn appends_extend_an_object_at_its_end() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let append = async |offset: usize, bytes: &[u8]| {
        let staged = fixture.stage(bytes).await;
        let place = (&name("log"), offset as u64);
        fixture
            .store
            .objects()
            .append_object(&bucket, place, NewObject::default(), staged, |_| always(None))
            .await
            .unwrap()
    };
    let mut whole = Vec::new();
    // More parts than fit into a row.
    for number in 0..20 {
        let bytes = body(number, if number % 5 == 1 { LARGE } else { 100 });
        let AppendOutcome::Done(done) = append(whole.len(), &bytes).await else { panic!("{number}") };
        whole.extend(bytes);
        assert_eq!(done.size, whole.len() as u64);
        assert!(done.checksum.is_some(), "it is summed up from those of the parts");
    }
    assert!(fixture.get(&bucket, "log").await.unwrap() == whole);
    assert!(
        matches!(append(5, b"x").await, AppendOutcome::WrongOffset(length) if length == whole.len() as u64)
    );
    assert_eq!(fixture.usage(&bucket).await, (1, whole.len() as i64));
    assert!(fixture.delete(&bucket, "log").await);
    fixture.reclaim_all().await;
    assert!(fixture.files().is_empty());
}

#[tokio::test]
async fn one_of_many_concurrent_appends_succeeds_at_each_offset() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let appends = (0..16).map(|number: u8| {
        let (fixture, bucket) = (&fixture, &bucket);
        async move {
            let staged = fixture.stage(&[number; 10]).await;
            let place = (&name("log"), 0);
            fixture
                .store
                .objects()
                .append_object(bucket, place, NewObject::default(), staged, |_| always(None))
                .await
                .unwrap()
        }
    });
    let ended = futures_util::future::join_all(appends).await;
    assert_eq!(ended.iter().filter(|end| matches!(end, AppendOutcome::Done(_))).count(), 1);
    assert_eq!(fixture.get(&bucket, "log").await.unwrap().len(), 10);
}

/// With versioning, a rename creates a new version: the quota includes it, it gets the default retention of
/// the bucket, and its date is new.
#[tokio::test]
async fn a_rename_with_versioning_creates_a_new_version() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    let versions = BucketVersioning(Versioning::Enabled);
    let bucket = fixture.configure(&bucket, |row| row.configure(&versions)).await;
    fixture.put(&bucket, "a", b"0123456789").await;
    let source = fixture.object(&bucket, "a").await.unwrap();
    let retention = Retention { mode: RetentionMode::Governance, until: Timestamp::from_secs(1 << 40) };
    let rename = async |to: &str| {
        let (from, to) = (name("a"), name(to));
        let input = rename_input(&bucket, (&from, &source), (&to, Some(retention)));
        fixture.store.objects().rename_object(input, always).await
    };
    timer::sleep(std::time::Duration::from_millis(5)).await;
    let quota = records::Quota { objects: None, bytes: Some(15) };
    fixture.store.buckets().set_quota(&bucket, quota).await.unwrap();
    assert!(matches!(rename("b").await, Err(UpdateError::OverQuota)));
    fixture.store.buckets().set_quota(&bucket, records::Quota::default()).await.unwrap();
    assert!(matches!(rename("b").await, Ok(CopyOutcome::Done(_))));
    let renamed = fixture.object(&bucket, "b").await.unwrap().record;
    assert_eq!(renamed.body.retention, Some(retention));
    assert!(renamed.head.modified > source.record.head.modified);
}
