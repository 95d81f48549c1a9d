//! The store of previews: its encryption, its limits and its sweep.

use std::sync::Arc;
use std::time::Duration;

use holdall_core::crypto::DataKey;
use holdall_core::sys::disk::Disk as _;
use holdall_core::sys::disk::SimDisk;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::PreviewChunk;
use holdall_engines::meta::records::StoredCapture;
use holdall_engines::meta::transfer::RawBytes;
use holdall_store::store::Object;
use holdall_store::store::captures::content_id;
use holdall_store::store::fixture::Fixture;
use holdall_store::store::fixture::body;
use holdall_store::store::fixture::settings;
use holdall_store::store::previews::PreviewName;
use holdall_store::store::previews::PreviewSubject;
use holdall_store::store::previews::excerpt::StoredExcerpt;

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

/// Returns the content of all chunks without their padding.
fn chunks(fixture: &Fixture) -> Vec<u8> {
    let rows = fixture.meta.scan::<PreviewChunk>(&SystemRow::PreviewChunk.row(), None, 1000).unwrap();
    let unpadded = |bytes: &[u8]| bytes[..=bytes.iter().rposition(|byte| *byte != 0).unwrap()].to_vec();
    rows.into_iter().flat_map(|(_, chunk)| unpadded(&chunk.record.0.0)).collect()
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
    let left = fixture.meta.scan::<PreviewChunk>(&SystemRow::PreviewChunk.row(), None, 9).unwrap();
    assert_eq!(left.len(), 1, "a replaced preview leaves no chunk");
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
    assert_eq!((stored.iter().filter(|is_stored| **is_stored).count(), chunks(&fixture).len()), (19, 74_100));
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
async fn an_excerpt_loses_the_names_of_deleted_files_and_leaves_with_its_folder() {
    let fixture = Fixture::new(1, 1);
    let (bucket, previews) = (fixture.bucket("photos").await, fixture.store.previews());
    let names = ["first.jpg", "second.jpg"];
    for key in names {
        fixture.put(&bucket, key, b"photo").await;
    }
    let version = fixture.object(&bucket, names[0]).await.unwrap();
    let id = bucket.record.id;
    let files = names.map(|key| (key.into(), content_id(&version.record.head), ())).to_vec();
    let json = serde_json::to_vec(&StoredExcerpt { state: None, zone: 0, rows: 2, is_complete: true, files });
    previews.put(PreviewName::of_folder(id, ""), &json.unwrap(), None).await.unwrap();
    for (deleted, left) in [("other", [true, true]), (names[0], [false, true]), (names[1], [false, false])] {
        fixture.delete(&bucket, deleted).await;
        // In a home, the deletion writes this row.
        let mut change = Transaction::new();
        change.put_empty(keys::files::folder_mark(id, ""));
        fixture.meta.commit(change).unwrap();
        previews.sweep(None, false).await.unwrap();
        assert_eq!(names.map(|key| String::from_utf8_lossy(&chunks(&fixture)).contains(key)), left);
    }
    assert_eq!(previews.bytes().await.unwrap(), 0);
}

#[tokio::test]
async fn previews_leave_the_last_free_space_to_uploads() {
    for (free_mib, is_stored) in [(1500, false), (2500, true)] {
        let (directory, disk) = (tempfile::tempdir().unwrap(), Arc::new(SimDisk::default()));
        std::fs::create_dir(directory.path().join("disk0")).unwrap();
        disk.set_available(free_mib << 20);
        let directory = Fixture::open_on(directory, disk.clone(), 1, settings(1)).directory;
        // Only the space of a volume with metadata counts, and RocksDB does not use the simulated disk.
        disk.create_dirs(&directory.path().join("disk0/meta")).unwrap();
        let fixture = Fixture::open_on(directory, disk, 1, settings(1));
        let bucket = fixture.bucket("photos").await;
        fixture.put(&bucket, "a", &body(1, 200_000)).await;
        let version = fixture.object(&bucket, "a").await.unwrap();
        assert_eq!(
            fixture.store.previews().put(&subject(&version, 0), b"picture", None).await.unwrap(),
            is_stored
        );
    }
}

fn damage_first_chunk(fixture: &Fixture) {
    let (row, _) =
        fixture.meta.scan::<PreviewChunk>(&SystemRow::PreviewChunk.row(), None, 1).unwrap().remove(0);
    let mut damage = Transaction::new();
    damage.put(row, &PreviewChunk(RawBytes("pixture".into())));
    fixture.meta.commit(damage).unwrap();
}

#[tokio::test]
async fn a_preview_with_a_changed_byte_counts_as_missing() {
    let (fixture, version) = with_file().await;
    let (previews, subject) = (fixture.store.previews(), subject(&version, 0));
    previews.put(&subject, b"picture", None).await.unwrap();
    damage_first_chunk(&fixture);
    assert_eq!(previews.get(&subject).await.unwrap(), None);
    previews.put(&subject, b"picture", None).await.unwrap();
    assert_eq!(chunks(&fixture), b"picture");
}

#[tokio::test]
async fn a_thorough_sweep_deletes_only_the_damaged_preview() {
    let (fixture, version) = with_file().await;
    let previews = fixture.store.previews();
    for variant in 0..2 {
        previews.put(&subject(&version, variant), b"picture", None).await.unwrap();
    }
    damage_first_chunk(&fixture);
    assert_eq!(previews.sweep(None, true).await.unwrap().deleted, 1);
    assert_eq!(chunks(&fixture), b"picture");
}

#[tokio::test]
async fn a_thorough_sweep_frees_the_files_that_few_previews_keep() {
    let (mut fixture, version) = with_file().await;
    let (previews, large) = (fixture.store.previews(), vec![7; 4 << 20]);
    for variant in 0..17 {
        previews.put(&subject(&version, variant), b"small picture", None).await.unwrap();
        previews.put(&subject(&version, 100 + variant), &large, Some(Duration::ZERO)).await.unwrap();
    }
    for (is_thorough, is_fragmented) in [(false, true), (true, false)] {
        fixture = fixture.reopen();
        fixture.store.previews().sweep(None, is_thorough).await.unwrap();
        assert_eq!(fixture.store.previews().is_fragmented().await, is_fragmented);
    }
    // Each start adds a table, and four of them cause a compaction.
    for variant in 0..4 {
        fixture.store.previews().put(&subject(&version, variant), b"small picture", None).await.unwrap();
        fixture = fixture.reopen();
    }
    let blob_bytes = || {
        let files = std::fs::read_dir(fixture.volumes[0].root().join("meta")).unwrap().flatten();
        let files = files.filter(|file| file.path().extension().is_some_and(|kind| kind == "blob"));
        files.flat_map(|file| file.metadata()).map(|file| file.len()).sum::<u64>()
    };
    crate::released::admin::wait_until(blob_bytes, |bytes| (1..1 << 20).contains(bytes));
    assert_eq!(chunks(&fixture), b"small picture".repeat(17));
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
    assert_eq!(stored_captures(&fixture, "photos").await.len(), 178);
    fixture.store.captures().add("photos", captures(0..2), |content| content < 3).await.unwrap();
    assert_eq!(stored_captures(&fixture, "photos").await, captures(0..3));
}

#[tokio::test]
async fn capture_dates_leave_with_their_bucket_and_recover_from_damage() {
    let (fixture, _) = with_file().await;
    let mut damage = Transaction::new();
    damage.put_empty(SystemRow::Captures.key("photos/000"));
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
