use super::*;

fn bucket_name(name: &str) -> BucketName {
    BucketName::new(name).unwrap()
}

#[tokio::test]
async fn a_bucket_name_is_reserved_until_the_bucket_is_deleted() {
    let fixture = Fixture::new(1, 1);
    let first = fixture.bucket("taken").await;
    let again = records::Bucket { id: fixture.store.new_bucket_id(), ..first.record.clone() };
    assert_eq!(
        fixture.store.buckets().create(again.clone(), None).await.unwrap().unwrap_err().record.id,
        first.record.id
    );
    fixture.put(&first, "key", b"x").await;
    let refused = fixture.store.buckets().delete(&bucket_name("taken")).await.unwrap();
    assert_eq!(refused, DeleteBucketOutcome::NotEmpty);
    fixture.delete(&first, "key").await;
    assert_eq!(
        fixture.store.buckets().delete(&bucket_name("taken")).await.unwrap(),
        DeleteBucketOutcome::Deleted
    );
    assert_eq!(
        fixture.store.buckets().delete(&bucket_name("taken")).await.unwrap(),
        DeleteBucketOutcome::NoSuchBucket
    );
    assert!(fixture.store.buckets().get(&bucket_name("taken")).await.unwrap().is_none());
    fixture.store.buckets().create(again.clone(), None).await.unwrap().unwrap();
    assert_eq!(
        fixture.store.buckets().get(&bucket_name("taken")).await.unwrap().unwrap().record.id,
        again.id
    );
}

#[tokio::test]
async fn writes_to_a_deleted_bucket_are_refused() {
    let fixture = Fixture::new(1, 1);
    let old = fixture.bucket("bucket").await;
    let id = fixture.begin(&old, "up").await;
    let source = fixture.bucket("other").await;
    fixture.put(&source, "key", b"x").await;
    let object = fixture.object(&source, "key").await.unwrap();
    assert_eq!(
        fixture.store.buckets().delete(&bucket_name("bucket")).await.unwrap(),
        DeleteBucketOutcome::Deleted
    );
    // A new bucket with the same name is another bucket.
    fixture.bucket("bucket").await;
    let staged = fixture.stage(b"late").await;
    let put =
        fixture.store.objects().put_object(&old, &name("key"), NewObject::default(), staged, always).await;
    assert!(matches!(put, Err(UpdateError::NoSuchBucket)));
    let copied =
        fixture.store.objects().copy_object(&object, &old, &name("key"), NewObject::default(), always).await;
    assert!(matches!(copied, Err(UpdateError::NoSuchBucket)));
    assert_eq!(fixture.part(&old, "up", &id, 1, b"late").await, PutPartOutcome::NoSuchUpload);
    let completed = fixture
        .store
        .uploads()
        .complete_upload(&old, (&name("up"), &id), &ChangeOrigin::Server, everything, always)
        .await;
    assert!(matches!(completed, Err(UpdateError::NoSuchBucket)));
    assert_eq!(fixture.usage(&old).await, (0, 0));
}

#[tokio::test]
async fn the_sweep_frees_the_uploads_of_a_deleted_bucket() {
    let fixture = Fixture::new(1, 1);
    let (old, kept) = (fixture.bucket("old").await, fixture.bucket("kept").await);
    let gone = fixture.begin(&old, "up").await;
    let stays = fixture.begin(&kept, "up").await;
    fixture.part(&old, "up", &gone, 1, &body(1, LARGE)).await;
    fixture.part(&kept, "up", &stays, 1, &body(2, LARGE)).await;
    assert_eq!(
        fixture.store.buckets().delete(&bucket_name("old")).await.unwrap(),
        DeleteBucketOutcome::Deleted
    );
    let mut after = None;
    while let Some(last) = fixture.store.uploads().sweep(after.take(), 1).await.unwrap() {
        after = Some(last);
    }
    fixture.reclaim_all().await;
    assert_eq!(fixture.files().len(), 1);
    assert!(fixture.store.uploads().parts(&gone, 0, 10).await.unwrap().0.is_empty());
    assert_eq!(fixture.store.uploads().parts(&stays, 0, 10).await.unwrap().0.len(), 1);
}

#[tokio::test]
async fn buckets_are_listed_in_order_by_page_and_prefix() {
    let fixture = Fixture::new(1, 1);
    for name in ["bbb", "aaa", "aab", "ccc", "aa.b"] {
        fixture.bucket(name).await;
    }
    let names = |page: Vec<records::Bucket>| page.into_iter().map(|bucket| bucket.name).collect::<Vec<_>>();
    let (page, more) = fixture.store.buckets().list(None, "", 3).await.unwrap();
    assert_eq!((names(page), more), (vec!["aa.b".into(), "aaa".into(), "aab".into()], true));
    let (page, more) = fixture.store.buckets().list(Some("aab"), "", 3).await.unwrap();
    assert_eq!((names(page), more), (vec!["bbb".into(), "ccc".into()], false));
    let (page, more) = fixture.store.buckets().list(None, "aa", 3).await.unwrap();
    assert_eq!((names(page), more), (vec!["aa.b".into(), "aaa".into(), "aab".into()], false));
}

/// Each of the concurrent writes fits into the quota alone. Only as many succeed as fit together.
#[tokio::test]
async fn a_quota_is_exact_with_concurrent_writers() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture
        .store
        .buckets()
        .set_quota(&bucket, records::Quota { objects: Some(5), bytes: Some(30) })
        .await
        .unwrap();
    let writers = (0..20).map(|number| {
        let (fixture, bucket) = (&fixture, &bucket);
        async move { fixture.put_if_none(bucket, &number.to_string(), b"12345").await }
    });
    let outcomes = futures_util::future::join_all(writers).await;
    let refused = outcomes.iter().filter(|outcome| matches!(outcome, Err(UpdateError::OverQuota)));
    assert_eq!(refused.count(), 15);
    let usage = fixture.store.buckets().usage(bucket.record.id).await.unwrap();
    assert_eq!((usage.objects, usage.bytes), (5, 25));

    let taken = fixture.put_if_none(&bucket, "more", b"").await;
    assert!(matches!(taken, Err(UpdateError::OverQuota)));
    // The bucket already exceeds this quota. It still accepts objects without content.
    let full = records::Quota { objects: None, bytes: Some(20) };
    fixture.store.buckets().set_quota(&bucket, full).await.unwrap();
    fixture.put_if_none(&bucket, "empty", b"").await.unwrap();
}
