#![allow(clippy::unwrap_used, reason = "tests")]

use std::sync::Arc;
use std::time::Duration;

use super::entries::write_rows;
use super::expiry::BATCH;
use crate::base::Timestamp;
use crate::meta::Transaction;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records::BucketFiles;
use crate::meta::records::BucketTrash;
use crate::meta::records::TrashExpiry;
use crate::meta::records::TrashSize;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::body;
use crate::sys::timer;

pub(crate) const DAY: Duration = Duration::from_secs(86_400);

/// Changes the trash of a bucket, and returns its new row.
pub(crate) async fn configure(fixture: &Fixture, bucket: &Bucket, setting: BucketTrash) -> Arc<Bucket> {
    fixture.store.trash().configure(bucket, setting).await.unwrap();
    fixture.store.buckets().get_by_name(&bucket.record.name).await.unwrap().unwrap()
}

pub(crate) fn keeping(keep: Duration) -> BucketTrash {
    BucketTrash { keep: Some(keep), ..BucketTrash::default() }
}

/// Returns a store with the bucket `bucket`, whose trash keeps entries for this time.
pub(crate) async fn with_trash(keep: Duration) -> (Fixture, Arc<Bucket>) {
    let fixture = Fixture::new(1, 1);
    let bucket = configure(&fixture, &*fixture.bucket("bucket").await, keeping(keep)).await;
    (fixture, bucket)
}

/// Returns a time after all earlier changes, and before all later ones.
pub(crate) async fn moment(fixture: &Fixture) -> Timestamp {
    let now = fixture.store.now();
    timer::sleep(Duration::from_millis(2)).await;
    now
}

async fn expire(fixture: &Fixture, bucket: &Bucket) -> u64 {
    moment(fixture).await;
    let expired = fixture.store.trash().expire(bucket.record.id, &bucket.record.name).await.unwrap();
    fixture.reclaim_all().await;
    expired.entries
}

#[tokio::test]
async fn a_bucket_has_no_trash_unless_it_is_set() {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    fixture.delete(&bucket, "key").await;
    fixture.reclaim_all().await;
    assert_eq!(fixture.store.trash().size(bucket.record.id).await.unwrap(), TrashSize::default());
    assert!(fixture.files().is_empty());
}

#[tokio::test]
async fn an_entry_keeps_its_file_outside_the_quota_until_it_expires() {
    let (fixture, bucket) = with_trash(Duration::from_millis(1)).await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let (files, before) = (fixture.files(), moment(&fixture).await);
    fixture.put(&bucket, "key", b"new").await;
    fixture.reclaim_all().await;
    let (trash, id) = (fixture.store.trash(), bucket.record.id);
    assert_eq!(trash.size(id).await.unwrap(), TrashSize { entries: 1, bytes: LARGE as u64 });
    assert_eq!(fixture.store.buckets().usage(id).await.unwrap().bytes, 3);
    assert_eq!(fixture.files(), files);

    assert_eq!(expire(&fixture, &bucket).await, 1);
    assert_eq!(trash.size(id).await.unwrap(), TrashSize::default());
    assert!(fixture.files().is_empty());
    assert!(trash.complete_since(&bucket.record).await.unwrap() > Some(before));
}

#[tokio::test]
async fn a_shorter_time_does_not_apply_to_old_entries() {
    let (fixture, bucket) = with_trash(DAY).await;
    fixture.put(&bucket, "key", b"old").await;
    fixture.delete(&bucket, "key").await;
    let bucket = configure(&fixture, &bucket, keeping(Duration::ZERO)).await;
    assert_eq!(expire(&fixture, &bucket).await, 0);
}

#[tokio::test]
async fn a_size_limit_deletes_the_oldest_entries() {
    let (fixture, bucket) = with_trash(DAY).await;
    for key in ["c", "a", "b"] {
        fixture.put(&bucket, key, &[0; 100]).await;
        fixture.delete(&bucket, key).await;
    }
    let bucket = configure(&fixture, &bucket, BucketTrash { bytes_max: Some(250), ..keeping(DAY) }).await;
    assert_eq!(expire(&fixture, &bucket).await, 1);
    let entries = fixture.store.trash().list(bucket.record.id, "", None, 10).await.unwrap();
    assert_eq!(entries.iter().map(|entry| entry.name.key.as_str()).collect::<Vec<_>>(), ["a", "b"]);
}

#[tokio::test]
async fn a_deleted_bucket_stays_as_long_as_it_has_entries() {
    let (fixture, bucket) = with_trash(Duration::from_millis(1)).await;
    fixture.put(&bucket, "key", b"old").await;
    fixture.delete(&bucket, "key").await;
    fixture.store.buckets().delete(&BucketName::new("bucket").unwrap()).await.unwrap();
    let trash = fixture.store.trash();
    for remaining in [1, 0] {
        moment(&fixture).await;
        trash.expire_buckets(None).await.unwrap();
        assert_eq!(trash.deleted_buckets(None).await.unwrap().len(), remaining);
        expire(&fixture, &bucket).await;
    }
}

#[tokio::test]
async fn a_locked_version_that_a_failback_has_removed_outlasts_later_entries() {
    let (fixture, bucket) = with_trash(Duration::from_millis(1)).await;
    let (trash, mut transaction) = (fixture.store.trash(), Transaction::new());
    fixture.put(&bucket, "key", b"").await;
    let mut held =
        fixture.store.objects().all_versions(bucket.record.id, "key").await.unwrap().remove(0).record;
    held.body.legal_hold = Some(true);
    let expiry = TrashExpiry { expires: fixture.store.now(), bucket: bucket.record.name.clone() };
    for _ in 0..=BATCH {
        let id = trash.with_flags(TrashFlags::COMPARED).new_id(TrashKind::Removed);
        write_rows(
            &mut transaction,
            &TrashKey { bucket: bucket.record.id, key: "held".to_owned(), id },
            &held,
            &expiry,
        );
    }
    assert!(fixture.store.try_commit(transaction).await.unwrap());
    moment(&fixture).await;
    fixture.delete(&bucket, "key").await;
    assert_eq!(expire(&fixture, &bucket).await, 1);
    assert_eq!(trash.size(bucket.record.id).await.unwrap().entries, BATCH as u64 + 1);
}

#[tokio::test]
async fn a_history_that_needs_many_rounds_of_thinning_refuses_no_write() {
    let (fixture, plain) = with_trash(DAY).await;
    for number in 0..400_u32 {
        fixture.put(&plain, &(number % 4).to_string(), &number.to_be_bytes()).await;
    }
    let home =
        fixture.configure(&plain, |row| row.configure(&BucketFiles { is_net_disk: true, team: None })).await;
    let home = configure(
        &fixture,
        &home,
        BucketTrash { bytes_max: Some(100), owner_may_empty: true, ..keeping(DAY) },
    )
    .await;
    let (trash, mut left) = (fixture.store.trash(), u64::MAX);
    while left > 100 {
        assert!(trash.make_room(&home.record).await.unwrap());
        let before = std::mem::replace(&mut left, trash.size(home.record.id).await.unwrap().bytes);
        assert!(left < before);
    }
}
