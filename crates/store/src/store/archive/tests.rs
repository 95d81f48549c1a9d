#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "they play the disk, which loses things")]

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;

use super::*;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::CopyOutcome;
use crate::store::NewObject;
use crate::store::OpenError;
use crate::store::RemoteFuture;
use crate::store::Unthrottled;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::store::fixture::noise;
use crate::store::tests::compression::mixed;
use crate::sys::timer;

/// Archive in memory.
#[derive(Default)]
struct Memory {
    objects: Mutex<BTreeMap<String, Bytes>>,
    asked: AtomicUsize,
    /// Number of the first request that gets no response.
    hangs_at: Mutex<Option<usize>>,
    /// Whether listings ignore the requested prefix.
    ignores_prefix: AtomicBool,
    /// While a test holds this lock, no request gets a response.
    turn: tokio::sync::Mutex<()>,
}

impl Memory {
    async fn answer<T>(&self, answer: impl FnOnce(&mut BTreeMap<String, Bytes>) -> T) -> Result<T, String> {
        let asked = self.asked.fetch_add(1, Ordering::Relaxed);
        if self.hangs_at.lock().is_some_and(|at| asked >= at) {
            std::future::pending::<()>().await;
        }
        let _turn = self.turn.lock().await;
        Ok(answer(&mut self.objects.lock()))
    }

    fn names(&self) -> Vec<String> {
        self.objects.lock().keys().cloned().collect()
    }
}

impl RemoteStorage for Memory {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(self.answer(move |objects| drop(objects.insert(name.to_owned(), body.concat().into()))))
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(self.answer(move |objects| {
            let bytes = objects.get(name)?;
            Some(match range {
                Some(range) => bytes.slice(range.start as usize..range.end as usize),
                None => bytes.clone(),
            })
        }))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        let prefix = if self.ignores_prefix.load(Ordering::Relaxed) { "" } else { prefix };
        Box::pin(self.answer(move |objects| {
            objects.keys().filter(|name| name.starts_with(prefix)).take(2).cloned().collect()
        }))
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(self.answer(move |objects| drop(objects.remove(name))))
    }
}

async fn put(fixture: &Fixture, bucket: &Bucket, key: &str, content: &[u8]) {
    let new = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
    let staged = fixture.stage(content).await;
    fixture.store.objects().put_object(bucket, &name(key), new, staged, always).await.unwrap();
}

/// Runs all tasks that are due, and frees everything that is no longer referenced.
async fn settle(fixture: &Fixture) {
    loop {
        let moves = fixture.store.archive_queue().moves(100).await.unwrap();
        for moving in &moves {
            fixture.store.archive_queue().settle_move(moving, &Unthrottled).await.unwrap();
        }
        if moves.is_empty() {
            break;
        }
    }
    fixture.reclaim_all().await;
    let later = Timestamp::from_secs(u64::MAX / 2000);
    for (key, row) in fixture.store.archive_queue().discards(None, 100).await.unwrap() {
        fixture.store.archive_queue().discard(&key, &row, later).await.unwrap();
    }
}

async fn ask_for_restoration(fixture: &Fixture, bucket: &Bucket, key: &str, days: u32) {
    let mut object = fixture.object(bucket, key).await.unwrap();
    object.record.body.archived.as_mut().unwrap().restoration = Some(Restoration::Asked(days));
    assert!(
        fixture
            .store
            .objects()
            .update_object(bucket, &name(key), &object, &ChangeOrigin::Server)
            .await
            .unwrap()
    );
}

#[tokio::test]
async fn an_archived_object_is_read_from_the_archive_and_deleted_there() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(3, 3).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    let content = body(1, 17 << 20);
    put(&fixture, &bucket, "key", &content).await;
    fixture.put(&bucket, "other", &body(2, LARGE)).await;
    settle(&fixture).await;
    assert_eq!(fixture.files().len(), 3, "those of the other object");
    assert_eq!(remote.names().len(), 3, "two slices and the tail");

    let object = fixture.object(&bucket, "key").await.unwrap();
    assert!(fixture.get(&bucket, "key").await.unwrap() == content);
    let size = content.len() as u64;
    for range in [0..1, 65_535..65_537, (16 << 20) - 1..(16 << 20) + 1, size - 1..size, 5..5] {
        let wanted = &content[range.start as usize..range.end as usize];
        assert!(fixture.read(&object, range.clone()).await.unwrap() == wanted, "{range:?}");
    }

    assert!(fixture.delete(&bucket, "key").await);
    settle(&fixture).await;
    assert_eq!(remote.names(), Vec::<String>::new());
}

#[tokio::test]
async fn a_compressed_object_moves_to_the_archive_and_back() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone()).with_compression();
    let (bucket, content) = (fixture.bucket("bucket").await, mixed(1));
    put(&fixture, &bucket, "key", &content).await;
    let stored = fixture.stored_bytes();
    settle(&fixture).await;
    assert_eq!(fixture.stored_bytes(), 0);
    assert_eq!(remote.objects.lock().values().map(Bytes::len).sum::<usize>(), stored);
    fixture.assert_ranges(&bucket, "key", &content).await;

    ask_for_restoration(&fixture, &bucket, "key", 1).await;
    settle(&fixture).await;
    assert!(fixture.stored_bytes() == stored && stored < content.len());
    remote.objects.lock().clear();
    fixture.assert_ranges(&bucket, "key", &content).await;
}

/// Moves a new object to the archive, and asks for its restore.
async fn archive_and_ask(fixture: &Fixture, bucket: &Bucket, key: &str, content: &[u8]) {
    put(fixture, bucket, key, content).await;
    settle(fixture).await;
    ask_for_restoration(fixture, bucket, key, 1).await;
}

#[tokio::test]
async fn a_restored_compressed_object_gets_the_shards_of_its_content() {
    let fixture = Fixture::new(5, 2)
        .with_archive(Arc::new(Memory::default()))
        .with_compression()
        .with_one_parity_shard();
    // The payload alone is too short for shards.
    let (bucket, content) = (fixture.bucket("bucket").await, [noise(1, 400_000), vec![0; 2 << 20]].concat());
    archive_and_ask(&fixture, &bucket, "key", &content).await;
    settle(&fixture).await;
    assert!((400_000..700_000).contains(&fixture.stored_bytes()), "{}", fixture.stored_bytes());
    fixture.assert_ranges(&bucket, "key", &content).await;
}

#[tokio::test]
async fn a_restore_goes_to_the_volumes_of_its_storage_class() {
    let fixture = Fixture::of_ssd_and_hard_disk().await.with_archive(Arc::new(Memory::default()));
    let bucket = fixture.bucket("bucket").await;
    archive_and_ask(&fixture, &bucket, "key", &body(1, LARGE)).await;
    assert!(fixture.files().is_empty());
    settle(&fixture).await;
    assert_eq!(fixture.files().iter().map(|(volume, _)| *volume).collect::<Vec<_>>(), [1]);
}

#[tokio::test]
async fn a_restore_needs_room_for_the_stored_bytes() {
    let fixture =
        Fixture::of_free_bytes(1_300_000).with_archive(Arc::new(Memory::default())).with_compression();
    let (bucket, queue) = (fixture.bucket("bucket").await, fixture.store.archive_queue());
    for (key, noise_bytes, fits) in [("short", 0, true), ("long", 1_600_000, false)] {
        archive_and_ask(&fixture, &bucket, key, &[vec![0; 2 << 20], noise(1, noise_bytes)].concat()).await;
        let restored = queue.settle_move(&queue.moves(1).await.unwrap()[0], &Unthrottled).await;
        assert!(matches!((fits, &restored), (true, Ok(1..)) | (false, Err(Error::NoSpace))), "{restored:?}");
    }
}

#[tokio::test]
async fn an_archive_that_ignores_the_list_prefix_loses_no_files() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    put(&fixture, &bucket, "kept", &body(1, LARGE)).await;
    settle(&fixture).await;
    let kept = remote.names();
    put(&fixture, &bucket, "deleted", &body(2, LARGE)).await;
    settle(&fixture).await;
    assert!(fixture.delete(&bucket, "deleted").await);
    remote.ignores_prefix.store(true, Ordering::Relaxed);
    let later = Timestamp::from_secs(u64::MAX / 2000);
    let discards = fixture.store.archive_queue().discards(None, 100).await.unwrap();
    assert_eq!(discards.len(), 1);
    for (key, row) in discards {
        assert!(fixture.store.archive_queue().discard(&key, &row, later).await.is_err());
    }
    assert!(kept.iter().all(|name| remote.names().contains(name)));
    assert!(fixture.get(&bucket, "kept").await.unwrap() == body(1, LARGE));
}

#[tokio::test]
async fn a_deletion_that_an_election_has_undone_deletes_nothing_in_the_archive() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let (bucket, queue) = (fixture.bucket("bucket").await, fixture.store.archive_queue());
    put(&fixture, &bucket, "key", &body(1, LARGE)).await;
    settle(&fixture).await;
    let files = remote.names();
    assert!(fixture.delete(&bucket, "key").await && !files.is_empty());
    let [(key, row)] = &queue.discards(None, 9).await.unwrap()[..] else { panic!("not one task") };
    fixture.store.delete_row(key.clone(), Some(row.revision)).await.unwrap();
    assert!(!queue.discard(key, row, Timestamp::from_secs(u64::MAX / 2000)).await.unwrap());
    assert_eq!(remote.names(), files);
}

#[tokio::test]
async fn a_restored_object_is_on_the_volumes_until_it_expires() {
    let remote = Arc::new(Memory::default());
    let day = Duration::from_secs(2);
    let fixture = Fixture::of_short_days(day).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    let upload = fixture.begin(&bucket, "key").await;
    let parts = [body(1, 6 << 20), body(2, LARGE), body(3, 100)];
    for (number, part) in (1..).zip(&parts) {
        fixture.part(&bucket, "key", &upload, number, part).await;
    }
    fixture.complete(&bucket, "key", &upload).await;
    let content = parts.concat();
    let mut object = fixture.object(&bucket, "key").await.unwrap();
    object.record.head.storage_class = "GLACIER".to_owned();
    assert!(
        fixture
            .store
            .objects()
            .update_object(&bucket, &name("key"), &object, &ChangeOrigin::Server)
            .await
            .unwrap()
    );
    settle(&fixture).await;
    assert_eq!(fixture.files().len(), 0);
    assert!(fixture.get(&bucket, "key").await.unwrap() == content);

    ask_for_restoration(&fixture, &bucket, "key", 1).await;
    settle(&fixture).await;
    assert_eq!(fixture.files().len(), 2);
    assert!(remote.names().len() >= 4);
    let asked = remote.asked.load(Ordering::Relaxed);
    assert!(fixture.get(&bucket, "key").await.unwrap() == content);
    assert_eq!(remote.asked.load(Ordering::Relaxed), asked, "it is read from the volumes");

    timer::sleep(day).await;
    let (archive, sound) = (fixture.store.archive_queue(), remote.objects.lock().clone());
    let mut damaged = sound.clone();
    let slice = damaged.values_mut().max_by_key(|slice| slice.len()).unwrap();
    *slice = [&[!slice[0]], &slice[1..]].concat().into();
    for state in [BTreeMap::new(), damaged] {
        *remote.objects.lock() = state;
        let due = archive.moves(100).await.unwrap();
        assert!(archive.settle_move(&due[0], &Unthrottled).await.is_err(), "the last copy stays");
        assert_eq!(archive.take_suspects().len(), 1);
    }
    *remote.objects.lock() = sound;
    settle(&fixture).await;
    assert_eq!(fixture.files().len(), 0);
    assert!(fixture.get(&bucket, "key").await.unwrap() == content);
    assert!(fixture.delete(&bucket, "key").await);
    settle(&fixture).await;
    assert_eq!(remote.names().len(), 0);
}

/// Copies of an object share part files on the volumes, but not in the archive.
#[tokio::test]
async fn archiving_one_copy_keeps_the_content_of_the_others() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    let content = body(1, LARGE);
    fixture.put(&bucket, "stays", &content).await;
    let source = fixture.object(&bucket, "stays").await.unwrap();
    for key in ["one", "two"] {
        let new = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
        let copied =
            fixture.store.objects().copy_object(&source, &bucket, &name(key), new, always).await.unwrap();
        assert!(matches!(copied, CopyOutcome::Done(_)));
    }
    settle(&fixture).await;
    assert_eq!((fixture.files().len(), remote.names().len()), (1, 4));
    ask_for_restoration(&fixture, &bucket, "one", 1).await;
    settle(&fixture).await;
    for key in ["stays", "one"] {
        assert!(fixture.delete(&bucket, key).await);
        settle(&fixture).await;
        assert!(fixture.get(&bucket, "two").await.unwrap() == content);
    }
    assert_eq!((fixture.files().len(), remote.names().len()), (0, 2));
}

/// While an object moves to the archive, its tags or retention can change, and a newer version can be
/// written.
#[tokio::test]
async fn metadata_can_change_while_an_object_is_archived() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    let versions = records::BucketVersioning(Versioning::Enabled);
    let bucket = fixture.configure(&bucket, |row| row.configure(&versions)).await;
    let content = body(1, LARGE);
    put(&fixture, &bucket, "key", &content).await;
    let first = fixture.object(&bucket, "key").await.unwrap();
    let turn = remote.turn.lock().await;
    let changes = async {
        while remote.asked.load(Ordering::Relaxed) == 0 {
            tokio::task::yield_now().await;
        }
        let mut object = first.clone();
        object.record.body.tags = vec![("a".to_owned(), "b".to_owned())];
        assert!(
            fixture
                .store
                .objects()
                .update_object(&bucket, &name("key"), &object, &ChangeOrigin::Server)
                .await
                .unwrap()
        );
        fixture.put(&bucket, "key", b"later").await;
        drop(turn);
    };
    tokio::join!(settle(&fixture), changes);
    let id = first.record.head.version;
    let moved = fixture.store.objects().version(bucket.record.id, &name("key"), id).await.unwrap().unwrap();
    assert!(moved.record.body.archived.is_some() && moved.record.body.tags.len() == 1);
    assert!(fixture.read(&moved, 0..LARGE as u64).await.unwrap() == content);
    assert_eq!((fixture.files().len(), remote.names().len()), (0, 2), "it was sent once");
}

/// If a restored copy on the volumes is damaged, the content still comes from the archive.
#[tokio::test]
async fn a_damaged_restored_copy_is_replaced_by_the_archived_content() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    let content = body(1, LARGE);
    put(&fixture, &bucket, "key", &content).await;
    settle(&fixture).await;
    ask_for_restoration(&fixture, &bucket, "key", 1).await;
    settle(&fixture).await;
    let (_, path) = fixture.files().remove(0);
    let mut bytes = std::fs::read(&path).unwrap();
    bytes[100_000] ^= 1;
    std::fs::write(&path, bytes).unwrap();
    let object = fixture.object(&bucket, "key").await.unwrap();
    assert!(fixture.read(&object, 0..LARGE as u64).await.is_err(), "it was met on the way");
    assert!(fixture.read(&object, 0..LARGE as u64).await.unwrap() == content);
}

#[tokio::test]
async fn damaged_files_in_the_archive_are_never_served() {
    let remote = Arc::new(Memory::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    put(&fixture, &bucket, "key", &body(1, LARGE)).await;
    settle(&fixture).await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    for name in remote.names() {
        let whole = remote.objects.lock()[&name].clone();
        let mut damaged = whole.to_vec();
        damaged[70_000.min(whole.len() - 1)] ^= 1;
        for bad in [Some(damaged.into()), Some(whole.slice(..whole.len() - 1)), None] {
            match bad {
                Some(bad) => remote.objects.lock().insert(name.clone(), bad),
                None => remote.objects.lock().remove(&name),
            };
            if remote.objects.lock().get(&name).is_some_and(|left| left.len() < whole.len()) {
                // S3 returns an error for a range after the end, so this case cannot happen.
                continue;
            }
            let read = fixture.read(&object, 0..LARGE as u64).await;
            assert!(matches!(read, Err(OpenError::Store(Error::Damaged { .. }))), "{name}");
        }
        remote.objects.lock().insert(name, whole);
    }
    assert!(fixture.get(&bucket, "key").await.is_some());
}

/// Stops the server at the first request to the archive, then at the second, and so on, for an upload and for
/// a restore.
#[tokio::test]
async fn a_stop_at_any_archive_request_loses_and_leaks_nothing() {
    let content = body(1, LARGE);
    for restores in [false, true] {
        for stop in 0.. {
            let remote = Arc::new(Memory::default());
            let fixture = Fixture::new(1, 1).with_archive(remote.clone());
            let bucket = fixture.bucket("bucket").await;
            put(&fixture, &bucket, "key", &content).await;
            if restores {
                settle(&fixture).await;
                ask_for_restoration(&fixture, &bucket, "key", 1).await;
            }
            *remote.hangs_at.lock() = Some(remote.asked.load(Ordering::Relaxed) + stop);
            let is_cut_off = timer::timeout(Duration::from_millis(300), settle(&fixture)).await.is_err();
            *remote.hangs_at.lock() = None;
            let fixture = fixture.reopen().with_archive(remote.clone());
            assert!(fixture.get(&bucket, "key").await.unwrap() == content);
            settle(&fixture).await;
            assert!(fixture.get(&bucket, "key").await.unwrap() == content);
            assert_eq!(remote.names().len(), 2, "one slice and the tail");
            assert_eq!(fixture.files().len(), usize::from(restores));
            if !is_cut_off {
                assert!(stop >= 2, "{stop}");
                break;
            }
        }
    }
}
