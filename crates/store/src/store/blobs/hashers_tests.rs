#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::time::Duration;

use md5::Digest as _;

use super::*;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::store::blobs::hash_backlog::BUFFERS_MAX;
use crate::store::blobs::hash_backlog::URGENT_BUFFERS;
use crate::sys::timer;
use crate::sys::timer::timeout;

fn hasher() -> Box<BodyHasher> {
    Box::new(BodyHasher::new(ChecksumAlgorithm::Crc32, false))
}

async fn until_idle(hashers: &Hashers) {
    let begun = timer::now();
    while hashers.inner.queue.lock().threads > 0 {
        assert!(timer::since(begun) < Duration::from_secs(30), "a thread did not end");
        tokio::task::yield_now().await;
    }
    assert_eq!(hashers.inner.queue.lock().in_progress, 0);
}

#[tokio::test]
async fn bodies_of_many_uploads_get_their_own_digests() {
    let hashers = Hashers::new(3);
    for round in 0..20 {
        let _uploads: Vec<UploadGuard> = (0..round).map(|_| hashers.enter()).collect();
        let bodies: Vec<Bytes> =
            (0..40 + round).map(|seed| vec![seed; usize::from(seed) * 3001].into()).collect();
        let started: Vec<_> =
            bodies.iter().map(|body| hashers.start(hasher(), body.clone()).unwrap()).collect();
        for (digests, body) in started.into_iter().zip(&bodies) {
            let (digests, _) = digests.finish().await.unwrap().finish();
            assert_eq!(digests.md5, <[u8; 16]>::from(md5::Md5::digest(body)), "{} bytes", body.len());
        }
    }
    until_idle(&hashers).await;
}

/// Waits for the digests without needing them.
async fn result(digests: &mut PendingDigests) {
    timeout(Duration::from_secs(30), &mut digests.answer)
        .await
        .expect("the buffer is not processed")
        .unwrap();
}

#[tokio::test]
async fn a_buffer_waits_for_those_of_other_uploads_unless_it_is_needed() {
    let hashers = Hashers::new(3);
    let start = || hashers.start(hasher(), Bytes::from_static(b"bytes")).unwrap();
    let waiting = || hashers.inner.queue.lock().waiting.len();

    let _first_upload = hashers.enter();
    // A single upload has nothing to wait for.
    result(&mut start()).await;
    until_idle(&hashers).await;

    let second_upload = hashers.enter();
    let mut first = start();
    assert_eq!((waiting(), hashers.inner.queue.lock().needs_thread()), (1, false));
    let mut second = start();
    result(&mut first).await;
    result(&mut second).await;
    until_idle(&hashers).await;

    let mut first = start();
    hashers.flush().unwrap();
    result(&mut first).await;
    until_idle(&hashers).await;
    assert!(!hashers.inner.queue.lock().is_flushing, "later buffers wait again");

    start().finish().await.unwrap();
    until_idle(&hashers).await;
    let cancelled = start();
    assert_eq!(waiting(), 1);
    drop(cancelled);
    assert_eq!(waiting(), 0, "its memory is free");
    drop(second_upload);
    assert_eq!(hashers.inner.queue.lock().uploads, 1);
}

#[tokio::test]
async fn buffers_wait_once_for_the_successor_of_an_upload_that_has_ended() {
    let hashers = Hashers::new(1);
    let start = || hashers.start(hasher(), Bytes::from_static(b"bytes")).unwrap();
    let _upload = hashers.enter();
    drop(hashers.enter());
    let first = start();
    assert_eq!(hashers.inner.queue.lock().waiting.len(), 1);
    assert!(!hashers.inner.queue.lock().needs_thread());
    first.finish().await.unwrap();
    until_idle(&hashers).await;
    result(&mut start()).await;
}

fn add_tasks(queue: &Mutex<Queue>, count: usize, bytes: &'static [u8]) {
    for _ in 0..count {
        let (done, _) = oneshot::channel();
        let task = HashTask { hasher: hasher(), bytes: bytes.into(), done, backlog: CloseOnDrop::default() };
        queue.lock().waiting.push_back(task);
    }
}

#[test]
fn a_thread_with_full_lanes_lets_new_buffers_in_and_asks_for_help_once() {
    let queue = Mutex::new(Queue::default());
    add_tasks(&queue, PARALLEL_BUFFERS, b"long");
    let mut worker = Worker::new(&queue).unwrap();
    assert!(worker.take_tasks() && worker.tasks.len() == PARALLEL_BUFFERS);
    assert!(Worker::new(&queue).is_none(), "a second thread would find no work, and spin");
    add_tasks(&queue, 1, b"new");
    assert!(queue.lock().request_thread());
    assert!(!queue.lock().request_thread());
    assert!(worker.take_tasks() && worker.tasks.iter().any(|task| task.bytes == "new"));
}

#[test]
fn a_further_thread_starts_when_the_others_have_enough_buffers() {
    let queue = Mutex::new(Queue::default());
    let add = |count| add_tasks(&queue, count, b"x");
    assert!(Worker::new(&queue).is_none(), "there is nothing to do");
    add(1);
    let mut first = Worker::new(&queue).expect("the first buffer needs a thread");
    assert!(first.take_tasks());
    add(ENOUGH_BUFFERS - 1);
    assert!(Worker::new(&queue).is_none(), "the first thread can take these too");
    assert!(first.take_tasks());
    add(1);
    assert!(Worker::new(&queue).is_some_and(|mut second| second.take_tasks()));
    drop(first);
    let queue = queue.lock();
    assert_eq!((queue.in_progress, queue.threads), (0, 0), "threads that end are no longer counted");
}

/// The other upload never sends anything, so only the length of the backlog starts the work.
#[tokio::test]
async fn appended_buffers_are_hashed_in_order_and_few_of_them_wait() {
    let hashers = Hashers::new(1);
    let _uploads = [hashers.enter(), hashers.enter()];
    let buffers: Vec<Bytes> = (0..50).map(|seed| vec![seed; 70_001].into()).collect();
    let digests = hashers.start(hasher(), buffers[0].clone()).unwrap();
    for buffer in &buffers[1..] {
        let appended = timeout(Duration::from_secs(30), digests.append(buffer.clone())).await;
        assert!(appended.expect("the backlog stays full").unwrap());
        // The thread has two buffers for a moment, when it continues with the next one.
        assert!(buffers.iter().filter(|buffer| !buffer.is_unique()).count() <= BUFFERS_MAX + 2);
    }
    let (digests, _) = digests.finish().await.unwrap().finish();
    assert_eq!(digests.md5, <[u8; 16]>::from(md5::Md5::digest(buffers.concat())));
}

#[tokio::test]
async fn nothing_is_appended_to_complete_digests() {
    let hashers = Hashers::new(1);
    let mut digests = hashers.start(hasher(), Bytes::from_static(b"first")).unwrap();
    result(&mut digests).await;
    assert!(!digests.append(Bytes::from_static(b"late")).await.unwrap());
}

#[tokio::test]
async fn a_cancelled_upload_frees_its_backlog() {
    let hashers = Hashers::new(1);
    let _uploads = [hashers.enter(), hashers.enter()];
    let buffer = Bytes::from(vec![1; 100]);
    let digests = hashers.start(hasher(), buffer.clone()).unwrap();
    for _ in 1..URGENT_BUFFERS {
        assert!(digests.append(buffer.clone()).await.unwrap());
    }
    assert!(!buffer.is_unique());
    drop(digests);
    assert!(buffer.is_unique());
}
