use std::pin::Pin;
use std::time::Duration;

use futures_util::future::join_all;
use timer::Sleep;

use super::*;
use crate::sys::timer;

/// Request body that arrives in pieces, with a pause after each.
pub(super) struct Drip {
    rest: Bytes,
    piece: usize,
    every: Duration,
    next: Pin<Box<Sleep>>,
}

impl Drip {
    pub(super) fn new(body: Vec<u8>, piece: usize, every: Duration) -> Self {
        Self { rest: body.into(), piece, every, next: Box::pin(timer::sleep(Duration::ZERO)) }
    }
}

impl ByteSource for Drip {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        std::task::ready!(self.next.as_mut().poll(cx));
        if self.rest.is_empty() {
            return Poll::Ready(None);
        }
        self.next = Box::pin(timer::sleep(self.every));
        let piece = self.piece.min(self.rest.len());
        Poll::Ready(Some(Ok(self.rest.split_to(piece))))
    }

    fn length(&self) -> Option<u64> {
        None
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}

/// Twice as many uploads as there are buffers send a few bytes and then stall. Other uploads must still get
/// buffers.
#[tokio::test]
async fn stalled_uploads_return_their_buffers() {
    let fixture = Fixture::new(1, 1);
    let count = fixture.store.transfers.upload_buffers.free();
    let slow = (0..2 * count).map(|_| {
        let store = Arc::clone(&fixture.store);
        async move {
            let mut source = Drip::new(body(1, 200_001), 100_001, Duration::from_secs(600));
            let _ = store.blobs().stage(&mut source, plan(ExpectedDigests::default())).await;
        }
    });
    let slow = join_all(slow);
    let good = async {
        timer::sleep(Duration::from_millis(500)).await;
        let begun = timer::now();
        for number in 0..20 {
            fixture.stage(&body(number, LARGE)).await;
        }
        timer::since(begun)
    };
    let took = tokio::select! {
        _ = slow => unreachable!("they do not end"),
        took = good => took,
    };
    assert!(took < Duration::from_secs(30), "{took:?}");
}

/// An upload that has returned its buffer after a partial write still stores the bytes that were sent.
#[tokio::test]
async fn an_upload_continues_after_it_has_returned_its_buffer() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    let sent = body(9, 700_123);
    let held = fixture.store.transfers.upload_buffers.hold_all_but(1);
    let mut source = Drip::new(sent.clone(), 100_003, Duration::from_millis(600));
    let staged = fixture.store.blobs().stage(&mut source, plan(ExpectedDigests::default())).await.unwrap();
    drop(held);
    assert_eq!(staged.size, 700_123);
    fixture
        .store
        .objects()
        .put_object(&bucket, &name("key"), NewObject::default(), staged, always)
        .await
        .unwrap();
    assert!(fixture.get(&bucket, "key").await.unwrap() == sent);
}

/// Otherwise uploads that use all buffers would wait for each other.
#[tokio::test]
async fn an_upload_needs_a_single_buffer() {
    let fixture = Fixture::new(1, 1);
    let _other_upload = fixture.store.transfers.hashers.enter();
    let _held = fixture.store.transfers.upload_buffers.hold_all_but(1);
    fixture.stage(&body(4, LARGE)).await;
}

/// With many concurrent readers each gets small chunks, and the right bytes.
#[tokio::test]
async fn many_concurrent_downloads_read_in_small_chunks() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "key", &body(1, LARGE)).await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    let open = || fixture.store.blobs().open(&object, 5..LARGE as u64);
    let mut crowd = Vec::new();
    for _ in 0..1000 {
        crowd.push(open().await.ok().unwrap());
    }
    let mut last = crowd.pop().unwrap();
    let first = std::future::poll_fn(|cx| last.poll_next(cx)).await.unwrap().unwrap();
    assert!(first.len() <= 16 << 10, "{}", first.len());
    let rest = drain(&mut last).await.unwrap();
    assert!([&first[..], &rest].concat() == body(1, LARGE)[5..]);
    drop(crowd);
    let mut alone = open().await.ok().unwrap();
    let first = std::future::poll_fn(|cx| alone.poll_next(cx)).await.unwrap().unwrap();
    assert!(first.len() > 128 << 10, "{}", first.len());
}

#[tokio::test]
async fn uploads_wait_in_turn_and_only_new_ones_are_refused() {
    let settings = Settings { upload_memory_bytes: 8 << 20, ..settings(1) };
    let fixture = Fixture::open_on(tempfile::tempdir().unwrap(), Arc::new(RealDisk), 1, settings);
    let held = fixture.store.transfers.upload_buffers.hold_all_but(0);
    let (sent, ended) = (body(3, 100_000), parking_lot::Mutex::new(Vec::new()));
    let stage = async |holder: &'static str| {
        let (mut source, options) = (Body::new(&sent), plan(ExpectedDigests::default()));
        let staged = fixture.store.blobs().stage_with(&mut source, options, (holder, true)).await;
        ended.lock().push(holder);
        staged
    };
    tokio::time::pause();
    let mut of_ann = Box::pin(join_all((0..200).map(|_| stage("ann"))));
    assert!(timer::timeout(Duration::from_secs(20), &mut of_ann).await.is_err());
    let mut of_bob = Box::pin(stage("bob"));
    assert!(timer::timeout(Duration::from_secs(20), &mut of_bob).await.is_err());
    assert!(matches!(stage("ann").await, Err(StageError::Store(Error::Overloaded))));
    tokio::time::resume();
    drop(held);
    let (of_ann, of_bob) = tokio::join!(of_ann, of_bob);
    assert!(of_bob.is_ok() && of_ann.iter().all(Result::is_ok));
    let place = ended.lock().iter().position(|holder| *holder == "bob");
    assert!(place < Some(100), "{place:?}");
}

/// The third read finds all pieces in memory, for whatever range, also if the part file no longer exists.
#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
async fn content_that_is_read_often_needs_no_file() {
    let fixture = Fixture::new(1, 1).with_read_cache(64 << 20);
    let bucket = fixture.bucket("bucket").await;
    for (key, sent) in [("large", body(1, LARGE)), ("inline", body(2, 1000))] {
        fixture.put(&bucket, key, &sent).await;
        let hits = || fixture.store.metrics().read_cache_hits.get();
        let before = hits();
        for _ in 0..2 {
            assert!(fixture.get(&bucket, key).await.unwrap() == sent);
        }
        assert_eq!(hits(), before, "a first read stores nothing");
        for (_, path) in fixture.files() {
            std::fs::remove_file(path).unwrap();
        }
        let object = fixture.object(&bucket, key).await.unwrap();
        for range in [0..sent.len(), 5..7, sent.len() / 2..sent.len() - 3] {
            let read = fixture.read(&object, range.start as u64..range.end as u64).await.unwrap();
            assert!(read == sent[range]);
        }
    }
    assert!(fixture.store.metrics().read_cache_hits.get() >= 6);
}
