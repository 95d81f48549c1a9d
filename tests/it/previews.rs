//! The store of previews: its encryption, its limits and its sweep.

use std::time::Duration;

use holdall_core::crypto::DataKey;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::PreviewChunk;
use holdall_engines::meta::records::StoredCapture;
use holdall_store::store::Object;
use holdall_store::store::fixture::Fixture;
use holdall_store::store::fixture::body;
use holdall_store::store::previews::PreviewSubject;

fn subject(version: &Object, variant: usize) -> PreviewSubject<'_> {
    PreviewSubject { version, data_key: None, variant: variant.to_string() }
}

async fn with_file() -> (Fixture, Object) {
    let fixture = Fixture::new(1, 1);
    let bucket = fixture.bucket("photos").await;
    fixture.put(&bucket, "a", b"photo").await;
    let version = fixture.object(&bucket, "a").await.unwrap();
    (fixture, version)
}

fn chunks(fixture: &Fixture) -> Vec<u8> {
    let rows = fixture.meta.scan::<PreviewChunk>(&SystemRow::PreviewChunk.row(), None, 1000).unwrap();
    rows.into_iter().flat_map(|(_, chunk)| chunk.record.0).collect()
}

#[tokio::test]
async fn only_the_data_key_of_the_file_opens_its_preview() {
    let (fixture, version) = with_file().await;
    let (previews, keys) = (fixture.store.previews(), [1, 2].map(|byte| DataKey::from_bytes(&[byte; 32])));
    let [right, wrong] =
        keys.each_ref().map(|key| PreviewSubject { data_key: key.as_ref(), ..subject(&version, 0) });
    for length in [200_000, 65_536, 65_535, 16] {
        let content = body(1, length);
        assert!(previews.put(&right, &content, None).await.unwrap());
        assert!(!chunks(&fixture).windows(16).any(|bytes| bytes == &content[..16]));
        assert_eq!(previews.get(&right).await.unwrap(), Some(content));
        assert_eq!(previews.get(&wrong).await.unwrap(), None);
    }
    assert_eq!(chunks(&fixture).len(), 16 + 32, "a replaced preview leaves no chunk");
}

#[tokio::test]
async fn the_sweep_deletes_the_previews_of_replaced_and_deleted_files() {
    let fixture = Fixture::new(1, 1);
    let (bucket, previews) = (fixture.bucket("photos").await, fixture.store.previews());
    for key in ["kept", "replaced", "deleted"] {
        fixture.put(&bucket, key, b"photo").await;
        let version = fixture.object(&bucket, key).await.unwrap();
        previews.put(&subject(&version, 0), key.as_bytes(), None).await.unwrap();
    }
    fixture.put(&bucket, "replaced", b"other").await;
    fixture.delete(&bucket, "deleted").await;
    let new = fixture.object(&bucket, "replaced").await.unwrap();
    assert_eq!(previews.get(&subject(&new, 0)).await.unwrap(), None);
    previews.sweep(None, false).await.unwrap();
    assert_eq!(chunks(&fixture), b"kept");
    fixture.delete(&bucket, "kept").await;
    previews.sweep(None, false).await.unwrap();
    assert_eq!((previews.bytes().await.unwrap(), chunks(&fixture).len()), (0, 0));
}

#[tokio::test]
async fn previews_expire_page_by_page_and_bad_files_are_forgotten_on_request() {
    let (fixture, version) = with_file().await;
    let (previews, bad) = (fixture.store.previews(), subject(&version, 0));
    previews.put(&bad, b"", Some(Duration::from_secs(86_400))).await.unwrap();
    for variant in 1..=300 {
        previews.put(&subject(&version, variant), b"large", Some(Duration::ZERO)).await.unwrap();
    }
    let first = previews.sweep(None, false).await.unwrap();
    assert!(first.next.is_some());
    let second = previews.sweep(first.next, false).await.unwrap();
    assert_eq!((first.deleted + second.deleted, second.next), (300, None));
    assert_eq!(previews.get(&bad).await.unwrap(), Some(Vec::new()));
    previews.sweep(None, true).await.unwrap();
    assert_eq!(previews.get(&bad).await.unwrap(), None);
}

#[tokio::test]
async fn concurrent_previews_keep_the_limit_and_the_sweep_makes_room() {
    let (fixture, version) = with_file().await;
    assert!(
        !fixture.store.previews().put(&subject(&version, 0), &vec![0; (4 << 20) + 1], None).await.unwrap()
    );
    let previews = fixture.store.previews().limited_to(100_000);
    let put = async |variant| previews.put(&subject(&version, variant), &[7; 3900], None).await.unwrap();
    let stored = futures_util::future::join_all((0..30).map(|variant| Box::pin(put(variant)))).await;
    assert_eq!((stored.iter().filter(|is_stored| **is_stored).count(), chunks(&fixture).len()), (20, 78_000));
    for _ in 0..50 {
        previews.sweep(None, false).await.unwrap();
    }
    assert!((1..=87_500).contains(&previews.bytes().await.unwrap()));
    assert!(put(30).await);
}

#[tokio::test]
async fn a_damaged_row_keeps_no_preview_from_its_deletion() {
    let (fixture, version) = with_file().await;
    let (previews, subject) = (fixture.store.previews(), subject(&version, 0));
    for row in [SystemRow::Preview.key(subject.id()), SystemRow::PreviewTotal.row()] {
        assert!(previews.put(&subject, b"picture", None).await.unwrap());
        let mut damage = Transaction::new();
        damage.put_empty(row);
        fixture.meta.commit(damage).unwrap();
        previews.sweep(None, false).await.unwrap();
        assert_eq!((previews.bytes().await.unwrap(), chunks(&fixture).len()), (0, 0));
    }
}

#[tokio::test]
async fn a_preview_with_a_changed_byte_counts_as_missing() {
    let (fixture, version) = with_file().await;
    let (previews, subject) = (fixture.store.previews(), subject(&version, 0));
    previews.put(&subject, b"picture", None).await.unwrap();
    let (row, _) =
        fixture.meta.scan::<PreviewChunk>(&SystemRow::PreviewChunk.row(), None, 1).unwrap().remove(0);
    let mut damage = Transaction::new();
    damage.put(row, &PreviewChunk(b"pixture".to_vec()));
    fixture.meta.commit(damage).unwrap();
    assert_eq!(previews.get(&subject).await.unwrap(), None);
    previews.put(&subject, b"picture", None).await.unwrap();
    assert_eq!(chunks(&fixture), b"picture");
}

fn captures(contents: std::ops::Range<u64>) -> Vec<StoredCapture> {
    contents
        .map(|content| StoredCapture { content, time: Some(-5), is_local: true, duration: None })
        .collect()
}

async fn stored_captures(fixture: &Fixture, bucket: &str) -> Vec<StoredCapture> {
    fixture.store.captures().get(bucket, [0].into_iter()).await.unwrap()
}

#[tokio::test]
async fn capture_dates_are_bounded_and_leave_with_their_content() {
    let (fixture, _) = with_file().await;
    fixture.store.captures().add("photos", captures(1..3000), |_| true).await.unwrap();
    assert_eq!(stored_captures(&fixture, "photos").await.len(), 2048);
    fixture.store.captures().add("photos", captures(0..2), |content| content < 3).await.unwrap();
    assert_eq!(stored_captures(&fixture, "photos").await, captures(0..3));
}

#[tokio::test]
async fn capture_dates_leave_with_their_bucket_and_recover_from_damage() {
    let (fixture, _) = with_file().await;
    let mut damage = Transaction::new();
    damage.put_empty(SystemRow::Captures.key("photos/00"));
    fixture.meta.commit(damage).unwrap();
    let buckets = [("gone", 0), ("photos", 1), ("photos-2", 0), ("removed", 0)];
    for (bucket, _) in buckets {
        fixture.store.captures().add(bucket, captures(0..1), |_| true).await.unwrap();
    }
    fixture.store.captures().sweep().await.unwrap();
    for (bucket, left) in buckets {
        assert_eq!(stored_captures(&fixture, bucket).await.len(), left, "{bucket}");
    }
}
