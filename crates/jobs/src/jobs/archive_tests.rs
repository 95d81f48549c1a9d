#![allow(clippy::unwrap_used, reason = "tests")]

use std::future::ready;
use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::*;
use crate::jobs::Command;
use crate::store::NewObject;
use crate::store::RemoteFuture;
use crate::store::RemoteStorage;
use crate::store::fixture::Fixture;
use crate::store::fixture::LARGE;
use crate::store::fixture::always;
use crate::store::fixture::body;
use crate::store::fixture::name;
use crate::sys::clock::SystemClock;

/// Empty archive that can be read, but refuses to store anything until it is told to.
#[derive(Default)]
struct ReadOnly {
    is_writable: AtomicBool,
}

impl RemoteStorage for ReadOnly {
    fn put<'a>(&'a self, _name: &'a str, _body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        let is_writable = self.is_writable.load(Ordering::Relaxed);
        Box::pin(ready(if is_writable { Ok(()) } else { Err("it is read-only".to_owned()) }))
    }

    fn get<'a>(&'a self, _name: &'a str, _range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(ready(Ok(None)))
    }

    fn list<'a>(&'a self, _prefix: &'a str) -> RemoteFuture<'a, Vec<String>> {
        Box::pin(ready(Ok(Vec::new())))
    }

    fn delete<'a>(&'a self, _name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(ready(Ok(())))
    }
}

#[tokio::test]
async fn the_job_has_failed_until_the_next_attempt_succeeds() {
    let remote = Arc::new(ReadOnly::default());
    let fixture = Fixture::new(1, 1).with_archive(remote.clone());
    let bucket = fixture.bucket("bucket").await;
    let new = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
    let staged = fixture.stage(&body(1, LARGE)).await;
    fixture.store.objects().put_object(&bucket, &name("key"), new, staged, always).await.unwrap();
    let mut job = ArchiveJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    let control = JobControl::new("archive", 0, Arc::default(), Arc::new(SystemClock));
    for attempt in 0..3 {
        let error = job.step(&control).await.unwrap_err().to_string();
        assert_eq!(error, "unavailable: the archive: it is read-only", "{attempt}");
    }
    remote.is_writable.store(true, Ordering::Relaxed);
    control.command(Command::Start);
    assert_eq!(job.step(&control).await.unwrap(), Step::Idle);
}

#[tokio::test]
async fn the_job_has_failed_also_while_it_has_a_backlog() {
    let fixture = Fixture::new(1, 1).with_archive(Arc::new(ReadOnly::default()));
    let bucket = fixture.bucket("bucket").await;
    for number in 0..2 * MOVES as u64 {
        let new = NewObject { storage_class: "GLACIER".to_owned(), ..NewObject::default() };
        let (key, staged) = (name(&number.to_string()), fixture.stage(&body(number, LARGE)).await);
        fixture.store.objects().put_object(&bucket, &key, new, staged, always).await.unwrap();
    }
    let mut job = ArchiveJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock));
    let control = JobControl::new("archive", 0, Arc::default(), Arc::new(SystemClock));
    assert_eq!(job.step(&control).await.unwrap(), Step::Busy);
    assert_eq!(control.status().state, crate::jobs::State::Failed);
}

#[test]
fn a_failed_move_is_retried_within_minutes_however_long_its_attempt_was() {
    let delay = |seconds| super::retry_delay(Duration::from_secs(seconds)).as_secs();
    assert_eq!([0, 30, 3 * 24 * 3600].map(delay), [60, 300, 600]);
}
