#![allow(clippy::unwrap_used, reason = "tests")]

use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;

use super::health::StorageFindings;
use super::*;
use crate::client::storage::StorageRefusal;
use crate::store::Error;
use crate::store::fixture::settings;
use crate::sys::metrics::Metrics;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout;

/// Empty storage whose answers a test chooses.
#[derive(Default)]
struct ScriptedStorage {
    read_failure: Mutex<Option<String>>,
    write_failure: Mutex<Option<String>>,
    /// While a test holds this lock, no request gets a response.
    turn: tokio::sync::Mutex<()>,
    writes: AtomicUsize,
    reads: AtomicUsize,
}

impl ScriptedStorage {
    async fn answer(&self, count: &AtomicUsize, failure: &Mutex<Option<String>>) -> Result<(), String> {
        count.fetch_add(1, Ordering::Relaxed);
        let _turn = self.turn.lock().await;
        failure.lock().clone().map_or(Ok(()), Err)
    }
}

impl RemoteStorage for ScriptedStorage {
    fn put<'a>(&'a self, _: &'a str, _: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(self.answer(&self.writes, &self.write_failure))
    }

    fn get<'a>(&'a self, _: &'a str, _: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(async { self.answer(&self.reads, &self.read_failure).await.map(|()| None) })
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        self.put(name, Vec::new())
    }
}

fn connect() -> (Arc<ScriptedStorage>, RemotePartFiles, Arc<Metrics>) {
    let (storage, metrics) = (Arc::new(ScriptedStorage::default()), Arc::new(Metrics::new().unwrap()));
    let files = RemotePartFiles::new(storage.clone(), Arc::clone(&metrics), &settings(1)).unwrap();
    (storage, files, metrics)
}

async fn write(files: &RemotePartFiles) -> Result<(), Error> {
    files.opener.connection.start(async |storage| storage.put("name", Vec::new()).await).wait().await
}

#[tokio::test]
async fn a_full_storage_is_no_outage_and_is_reported_until_a_write_succeeds() {
    let (storage, files, metrics) = connect();
    *storage.write_failure.lock() = Some(StorageRefusal::Full.because("507"));
    assert!(matches!(write(&files).await, Err(Error::NoSpace)));
    files.check().unwrap();
    files.probe().await.unwrap();
    assert_eq!(files.write_failure().as_deref(), Some("it is full: 507"));
    *storage.write_failure.lock() = None;
    write(&files).await.unwrap();
    assert_eq!(files.write_failure(), None);
    for line in [
        "holdall_part_store_requests_total{operation=\"put\",result=\"error\"} 1\n",
        "holdall_part_store_requests_total{operation=\"put\",result=\"ok\"} 1\n",
        "holdall_part_store_request_duration_seconds_count{operation=\"get\"} 2\n",
    ] {
        assert!(metrics.render().contains(line), "{line}");
    }
}

#[tokio::test]
async fn a_storage_that_throttles_is_no_outage() {
    let (storage, files, _) = connect();
    for failure in [&storage.read_failure, &storage.write_failure] {
        *failure.lock() = Some(StorageRefusal::Busy.because("503"));
    }
    assert!(matches!(write(&files).await, Err(Error::Unavailable { .. })));
    files.check().unwrap();
    assert_eq!(files.write_failure(), None);
}

#[test]
fn throttling_without_any_success_becomes_an_outage() {
    let (mut findings, begun) = (StorageFindings::default(), timer::now());
    let mut is_away_at = |seconds| {
        let now = begun + Duration::from_secs(seconds);
        findings.record_probe(Err(StorageRefusal::Busy.because("503")), now, now);
        findings.outage.is_some()
    };
    assert_eq!([0, 20, 3600, 3620, 3640].map(&mut is_away_at), [false, false, false, false, true]);
}

#[tokio::test]
async fn a_frozen_storage_is_noticed_after_one_request_even_if_its_caller_gives_up() {
    for gives_up in [false, true] {
        let (storage, files, _) = connect();
        let frozen = storage.turn.lock().await;
        let patience = Duration::from_millis(if gives_up { 50 } else { 60_000 });
        assert!(!matches!(timeout(patience, write(&files)).await, Ok(Ok(()))));
        let noticed = async {
            while files.check().is_ok() {
                sleep(Duration::from_millis(20)).await;
            }
        };
        timeout(Duration::from_secs(60), noticed).await.unwrap();
        assert!(matches!(write(&files).await, Err(Error::Unavailable { .. })));
        assert_eq!(storage.writes.load(Ordering::Relaxed), 1, "the second write is not sent");
        assert!(files.probe().await.is_err() && files.write_failure().is_none());
        drop(frozen);
        write(&files).await.unwrap();
        files.check().unwrap();
    }
}

#[tokio::test]
async fn a_storage_that_answers_gets_no_probes() {
    let (storage, files, _) = connect();
    write(&files).await.unwrap();
    for _ in 0..5 {
        files.check().unwrap();
        sleep(Duration::from_millis(500)).await;
    }
    assert_eq!(storage.reads.load(Ordering::Relaxed), 0);
}

#[test]
fn ceph_is_full_without_space_and_beyond_a_quota() {
    // ENOSPC, EDQUOT and EPERM.
    for (number, expected) in [(28, Some(StorageRefusal::Full)), (122, Some(StorageRefusal::Full)), (1, None)]
    {
        assert_eq!(
            StorageRefusal::of(&ceph::describe("pool", &io::Error::from_raw_os_error(number))),
            expected
        );
    }
}

#[cfg(feature = "hdfs")]
#[test]
fn hdfs_is_full_beyond_a_quota() {
    for (class, expected) in [
        ("org.apache.hadoop.hdfs.protocol.DSQuotaExceededException", Some(StorageRefusal::Full)),
        ("org.apache.hadoop.hdfs.protocol.NSQuotaExceededException", Some(StorageRefusal::Full)),
        ("org.apache.hadoop.security.AccessControlException", None),
    ] {
        let error = hdfs_native::HdfsError::RPCError(class.to_owned(), "message".to_owned());
        assert_eq!(StorageRefusal::of(&hdfs::describe("hdfs://host", &error)), expected);
    }
}
