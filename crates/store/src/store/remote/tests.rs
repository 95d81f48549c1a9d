#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;

use super::format::Header;
use super::format::last_name;
use super::format::piece_name;
use super::*;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::store::Error;
use crate::store::Settings;
use crate::store::fixture::Memory;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::Tail;

const BLOB: BlobId = BlobId::from_bytes([7; 16]);

impl Memory {
    /// Creates pieces of a part without an upload.
    fn insert_pieces(&self, numbers: impl IntoIterator<Item = usize>) {
        let pieces =
            numbers.into_iter().map(|number| (piece_name(BLOB, number), Bytes::from_static(b"piece")));
        self.objects.lock().extend(pieces);
    }

    fn change(&self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut objects = self.objects.lock();
        let object = objects.get_mut(name).unwrap();
        let mut bytes = object.to_vec();
        change(&mut bytes);
        *object = bytes.into();
    }
}

fn files(storage: &Arc<Memory>) -> RemotePartFiles {
    let settings = Settings {
        replicas: 1,
        inline_limit: 0,
        upload_memory_bytes: 0,
        hot_memory_bytes: 0,
        calendar: crate::s3::lifecycle::Calendar { day: std::time::Duration::from_secs(86_400) },
        threads: 4,
    };
    let storage: Arc<Memory> = Arc::clone(storage);
    RemotePartFiles::new(storage, Arc::new(Metrics::new().unwrap()), &settings).unwrap()
}

/// Returns bytes that differ everywhere.
fn payload(length: usize) -> Vec<u8> {
    (0..length as u64).map(|at| (at.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 56) as u8).collect()
}

fn tail(payload: &[u8], whole: usize) -> Tail {
    let mut sums = BlockSums::new();
    sums.update(payload);
    let created = Timestamp::from_secs(1);
    Tail::new((BLOB, created), payload.len() as u64, &payload[whole..], sums, [3; 16], b"owner")
}

/// Writes a part as an upload does.
async fn write(files: &RemotePartFiles, payload: &[u8]) -> Result<(), Error> {
    let mut sink = files.create(BLOB, Some(payload.len() as u64));
    let whole = payload.len() - payload.len() % BUFFER_BYTES;
    for (number, buffer) in payload[..whole].chunks(BUFFER_BYTES).enumerate() {
        sink.write(Bytes::copy_from_slice(buffer), (number * BUFFER_BYTES) as u64);
        sink.settle().await?;
    }
    sink.finish(tail(payload, whole)).await.map(|missing| assert_eq!(missing, 0))
}

async fn read(files: &RemotePartFiles, range: Range<u64>) -> Result<Bytes, Error> {
    files.open(BLOB).await?.expect("it exists").read(range).await
}

#[tokio::test]
async fn parts_of_every_length_are_read_as_written() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    for (length, objects) in [
        (0, 1),
        (1, 1),
        (BUFFER_BYTES, 1),
        (4 << 20, 1),
        ((4 << 20) + 1, 1),
        (8 << 20, 2),
        ((13 << 20) + 5, 4),
    ] {
        let payload = payload(length);
        write(&files, &payload).await.unwrap();
        assert_eq!(storage.names().len(), objects, "{length} bytes");
        let end = length as u64;
        for range in [0..end, 0..end.min(1), end / 2..end, end.saturating_sub(70_000)..end, end..end] {
            let expected = &payload[range.start as usize..range.end as usize];
            assert!(read(&files, range.clone()).await.unwrap() == expected, "{range:?} of {length} bytes");
        }
        files.remove(BLOB).await.unwrap();
        assert_eq!(storage.names(), Vec::<String>::new());
        assert!(files.open(BLOB).await.unwrap().is_none());
    }
}

#[tokio::test]
async fn a_trial_write_notices_damage_and_leaves_nothing() {
    let storage = Arc::new(Memory::default());
    files(&storage).try_write(BLOB).await.unwrap();
    storage.flips.store(true, Ordering::Relaxed);
    let error = files(&storage).try_write(BLOB).await.unwrap_err();
    assert!(error.to_string().contains("does not return what was written"), "{error}");
    assert!(storage.objects.lock().is_empty());
}

#[tokio::test]
async fn a_refused_deletion_fails_the_trial_until_its_object_is_deleted() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    assert!(!files.claim_trial());
    *storage.deletes_left.lock() = Some(0);
    files.remove_objects(vec!["other".to_owned()]).await.unwrap_err();
    assert!(files.claim_trial());
    *storage.deletes_left.lock() = Some(0);
    files.try_write(BLOB).await.unwrap_err();
    assert!(files.trial_failure().is_some());
    *storage.deletes_left.lock() = None;
    files.try_write(BlobId::from_bytes([8; 16])).await.unwrap();
    assert_eq!((files.trial_failure(), storage.objects.lock().len()), (None, 0));
}

#[tokio::test]
async fn a_small_part_is_one_write_and_one_read() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    let payload = payload(100_000);
    write(&files, &payload).await.unwrap();
    let mut part = files.open(BLOB).await.unwrap().unwrap();
    assert!(part.read(0..100_000).await.unwrap() == payload);
    assert!(!part.read_ahead(0..10));
    assert_eq!((storage.puts.load(Ordering::Relaxed), storage.gets.load(Ordering::Relaxed)), (1, 1));
}

#[tokio::test]
async fn buffers_that_are_released_early_become_short_pieces() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    let payload = payload(200_000);
    let mut sink = files.create(BLOB, None);
    for at in (0..196_608).step_by(4096) {
        sink.write(Bytes::copy_from_slice(&payload[at..at + 4096]), at as u64);
        if at % 12_288 == 0 {
            sink.release().await.unwrap();
        }
    }
    sink.finish(tail(&payload, 196_608)).await.unwrap();
    assert_eq!(storage.names().len(), 17);
    assert!(read(&files, 0..200_000).await.unwrap() == payload);
    assert!(read(&files, 65_535..131_073).await.unwrap() == payload[65_535..131_073]);
}

#[tokio::test]
async fn the_last_object_is_written_after_all_others() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    let payload = payload(5 << 20);
    let turn = storage.turn.lock().await;
    let mut written = Box::pin(write(&files, &payload));
    assert!(timer::timeout(std::time::Duration::from_millis(50), &mut written).await.is_err());
    storage.fails.store(true, Ordering::Relaxed);
    drop(turn);
    let error = written.await.unwrap_err();
    assert!(matches!(error, Error::Unavailable { .. }), "{error}");
    assert_eq!(storage.puts.load(Ordering::Relaxed), 1, "the last object is not sent after a failure");
}

#[tokio::test]
async fn damage_is_an_error_and_never_data() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    let payload = payload(9 << 20);
    write(&files, &payload).await.unwrap();
    let names = storage.names();
    let objects = storage.objects.lock().clone();
    for name in &names {
        type Change = fn(&mut Vec<u8>);
        let changes: [Change; 4] =
            [|bytes| bytes[900_000] ^= 1, |bytes| bytes.truncate(900_000), Vec::clear, |bytes| bytes.fill(0)];
        for change in changes {
            storage.change(name, change);
            let damaged = read(&files, 0..9 << 20).await.unwrap_err();
            assert!(matches!(damaged, Error::Damaged { .. }), "{name}: {damaged}");
            storage.objects.lock().clone_from(&objects);
        }
    }
    storage.objects.lock().remove(&names[1]);
    assert!(matches!(read(&files, 0..9 << 20).await, Err(Error::Damaged { .. })));
    assert!(read(&files, 8 << 20..9 << 20).await.is_ok(), "the last object is sound");
    storage.flips.store(true, Ordering::Relaxed);
    assert!(matches!(read(&files, 8 << 20..9 << 20).await, Err(Error::Damaged { .. })));
}

#[tokio::test]
async fn an_interrupted_removal_is_continued() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    let payload = payload(80 << 20);
    for has_last in [true, false] {
        write(&files, &payload).await.unwrap();
        assert_eq!(storage.names().len(), 20);
        if !has_last {
            storage.objects.lock().remove(&BLOB.to_string());
        }
        *storage.deletes_left.lock() = Some(11);
        assert!(files.remove(BLOB).await.is_err());
        assert!(storage.names().len() > 5);
        *storage.deletes_left.lock() = None;
        files.remove(BLOB).await.unwrap();
        assert_eq!(storage.names(), Vec::<String>::new());
    }
}

#[tokio::test]
async fn pieces_that_arrive_after_an_aborted_upload_are_deleted() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    storage.insert_pieces(0..10);
    files.remove_later(BLOB);
    // The only thread of the connection answers this after the removal.
    assert!(files.open(BLOB).await.unwrap().is_none());
    storage.insert_pieces(10..12);
    files.remove(BLOB).await.unwrap();
    assert_eq!(storage.names(), Vec::<String>::new());
    for complete in 0..40 {
        storage.insert_pieces((0..complete).chain([complete + 2]));
        files.remove(BLOB).await.unwrap();
        assert_eq!(storage.names(), Vec::<String>::new(), "{complete} pieces before the gap");
    }
}

#[tokio::test]
async fn a_complete_part_is_deleted_at_once_after_an_aborted_upload() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    write(&files, &payload(9 << 20)).await.unwrap();
    files.remove_later(BLOB);
    assert!(files.open(BLOB).await.unwrap().is_none());
    assert_eq!(storage.names(), Vec::<String>::new());
}

#[tokio::test]
async fn a_removal_continues_where_the_last_one_stopped() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    for has_last in [true, false] {
        storage.insert_pieces(0..200);
        if has_last {
            storage.objects.lock().insert(last_name(BLOB), Header::encode(&[0; 200], 0));
        }
        let mut attempts = 0;
        while !storage.names().is_empty() {
            *storage.deletes_left.lock() = Some(30);
            let _ = files.remove(BLOB).await;
            attempts += 1;
            assert!(attempts < 20, "{} objects are left", storage.names().len());
        }
    }
}

#[tokio::test]
async fn a_removal_may_take_longer_than_a_request() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    storage.insert_pieces(0..40);
    *storage.delete_time.lock() = Duration::from_millis(500);
    files.remove(BLOB).await.unwrap();
    assert_eq!(storage.names(), Vec::<String>::new());
}

#[tokio::test]
async fn a_storage_that_never_answers_is_an_error_with_its_name() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    let _turn = storage.turn.lock().await;
    let error = write(&files, b"payload").await.unwrap_err();
    assert_eq!(error.to_string(), "unavailable: the part store: memory: no response in time");
}

#[tokio::test]
async fn one_failed_request_does_not_make_the_storage_unavailable() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    write(&files, b"payload").await.unwrap();
    *storage.deletes_left.lock() = Some(0);
    assert!(files.remove(BLOB).await.is_err());
    files.check().unwrap();
}

#[tokio::test]
async fn a_storage_without_answers_is_unavailable_until_it_answers() {
    let storage = Arc::new(Memory::default());
    let files = files(&storage);
    files.check().unwrap();
    storage.fails.store(true, Ordering::Relaxed);
    assert!(matches!(files.open(BLOB).await, Err(Error::Unavailable { .. })));
    assert_eq!(files.check().unwrap_err().to_string(), "unavailable: the part store: connection refused");
    storage.fails.store(false, Ordering::Relaxed);
    let begun = timer::now();
    while files.check().is_err() {
        assert!(timer::since(begun).as_secs() < 20);
        timer::sleep(std::time::Duration::from_millis(100)).await;
    }
    assert_eq!(
        storage.gets.load(Ordering::Relaxed),
        3,
        "one probe confirms the failure, and one the recovery"
    );
}
