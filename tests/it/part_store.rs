//! Parts in the storage of another system. The S3 endpoint is another Holdall. Other storage needs a URL in the
//! environment, which these commands provide:
//!
//!     setup/ceph.sh cargo test --test it ceph_pool -- --ignored
//!     conformance/fleet/store.py azure cargo test --test it azure -- --ignored
//!     conformance/fleet/store.py hdfs cargo test --features hdfs --test it hdfs -- --ignored

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use futures_util::StreamExt as _;
use holdall::auth::Secret;
use holdall::auth::sign::Credentials;
use holdall::base::BlobId;
use holdall::base::Timestamp;
use holdall::s3::lifecycle::Calendar;
use holdall::server::part_store;
use holdall::store::Error;
use holdall::store::RemotePartFiles;
use holdall::store::RemoteStorage;
use holdall::store::Settings;
use holdall::sys::clock::SystemClock;
use holdall::sys::metrics::Metrics;
use holdall::volume::BUFFER_BYTES;
use holdall::volume::BlockSums;
use holdall::volume::Tail;

use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::rig::body;

/// Connects to the storage that a URL names, with the credentials of the test servers.
fn storage(url: &str) -> Arc<dyn RemoteStorage> {
    let secret = if url.starts_with("az") { BASE64.encode(SECRET_KEY) } else { SECRET_KEY.to_owned() };
    let secret = Secret::new(secret);
    let credentials =
        Credentials { access_key: ACCESS_KEY.to_owned(), secret, region: "us-east-1".to_owned() };
    part_store::parse(url, Some(credentials), Arc::new(SystemClock)).unwrap()
}

fn connect(url: &str) -> RemotePartFiles {
    let settings = Settings {
        replicas: 1,
        inline_limit: 0,
        upload_memory_bytes: 0,
        hot_memory_bytes: 0,
        calendar: Calendar { day: std::time::Duration::from_secs(86_400) },
        threads: 8,
    };
    RemotePartFiles::new(storage(url), Arc::new(Metrics::new().unwrap()), &settings).unwrap()
}

fn run<T>(test: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(test)
}

async fn write(files: &RemotePartFiles, blob: BlobId, payload: &[u8]) -> Result<(), Error> {
    write_with(files, blob, payload, tail_of(blob, payload)).await
}

/// Returns the tail of a part whose full buffers are written before it.
fn tail_of(blob: BlobId, payload: &[u8]) -> Tail {
    let mut sums = BlockSums::new();
    sums.update(payload);
    let rest = &payload[payload.len() - payload.len() % BUFFER_BYTES..];
    Tail::new((blob, Timestamp::from_secs(1)), payload.len() as u64, rest, sums, [0; 16], b"owner")
}

async fn write_with(files: &RemotePartFiles, blob: BlobId, payload: &[u8], tail: Tail) -> Result<(), Error> {
    let mut sink = files.create(blob, Some(payload.len() as u64));
    let buffers = &payload[..payload.len() - payload.len() % BUFFER_BYTES];
    for (number, buffer) in buffers.chunks(BUFFER_BYTES).enumerate() {
        sink.write(buffer.to_vec().into(), (number * BUFFER_BYTES) as u64);
        sink.settle().await?;
    }
    sink.finish(tail).await.map(|_| ())
}

/// Writes, reads and deletes parts of several sizes.
async fn exercise(files: &RemotePartFiles) {
    for (number, length) in (0..).zip([0, 100, 4096, 1 << 20, (13 << 20) + 5]) {
        let (blob, payload) = (BlobId::from_bytes([number; 16]), body(u64::from(number), length));
        assert!(files.open(blob).await.unwrap().is_none());
        write(files, blob, &payload).await.unwrap();
        let mut part = files.open(blob).await.unwrap().unwrap();
        let end = length as u64;
        for range in [0..end, end / 3..end / 2, end.saturating_sub(1)..end] {
            part.read_ahead(range.clone());
            let read = part.read(range.clone()).await.unwrap();
            assert!(read == payload[range.start as usize..range.end as usize], "{range:?} of {length} bytes");
        }
        files.remove(blob).await.unwrap();
        assert!(files.open(blob).await.unwrap().is_none());
        files.remove(blob).await.unwrap();
    }
    // An upload that was broken off leaves pieces without a last object.
    let blob = BlobId::from_bytes([99; 16]);
    let mut sink = files.create(blob, None);
    sink.write(vec![1; 4096].into(), 0);
    sink.release().await.unwrap();
    drop(sink);
    assert!(files.open(blob).await.unwrap().is_none());
    files.remove(blob).await.unwrap();
    files.check().unwrap();
}

/// Lists more objects than one page has.
fn exercise_listing(url: &str) {
    let storage = storage(url);
    let names: BTreeSet<String> = (0..1003).map(|number| format!("abc{number:029x}.7")).collect();
    run(tokio::task::LocalSet::new().run_until(async {
        let all = || futures_util::stream::iter(&names);
        all()
            .for_each_concurrent(32, async |name| storage.put(name, vec![vec![1].into()]).await.unwrap())
            .await;
        let (sender, mut pages) = tokio::sync::mpsc::channel(1);
        let received = futures_util::stream::poll_fn(|context| pages.poll_recv(context)).collect::<Vec<_>>();
        let (ended, received) = tokio::join!(storage.list_all(sender), received);
        ended.unwrap();
        assert!(received.len() > 1);
        assert_eq!(BTreeSet::from_iter(received.concat()), names);
        all().for_each_concurrent(32, async |name| storage.delete(name).await.unwrap()).await;
    }));
}

#[test]
fn parts_are_stored_in_a_bucket_of_an_s3_server() {
    let mut other = Server::start();
    let bucket = other.client_with_bucket("parts");
    let url = format!("s3+http://parts@{}/deep", other.address());
    let files = connect(&url);
    run(exercise(&files));
    exercise_listing(&url);
    assert!(!bucket.get("/parts?list-type=2").text().contains("<Key>"));

    let missing = connect(&format!("s3+http://missing@{}", other.address()));
    let error = run(missing.open(BlobId::from_bytes([1; 16]))).err().unwrap().to_string();
    assert!(error.contains("NoSuchBucket"), "{error}");

    let address = other.address().to_string();
    other.stop();
    let error = run(files.open(BlobId::from_bytes([1; 16]))).err().unwrap();
    assert!(matches!(&error, Error::Unavailable { reason } if reason.contains(&address)), "{error}");
    assert!(files.check().is_err());
}

/// Runs the same test against a storage of another kind. A variable of the environment has its URL.
fn exercise_given(variable: &str) {
    let url = std::env::var(variable).unwrap_or_else(|_| panic!("{variable} has no URL"));
    run(exercise(&connect(&url)));
    exercise_listing(&url);
}

#[test]
#[ignore = "needs a Ceph pool: HOLDALL_TEST_RADOS"]
fn parts_are_stored_in_a_ceph_pool() {
    exercise_given("HOLDALL_TEST_RADOS");
}

#[cfg(feature = "hdfs")]
#[test]
#[ignore = "needs a NameNode: HOLDALL_TEST_HDFS"]
fn parts_are_stored_in_hdfs() {
    exercise_given("HOLDALL_TEST_HDFS");
}

/// The emulator Azurite must have the account `tester` with the secret key of the test servers.
#[test]
#[ignore = "needs Azurite: HOLDALL_TEST_AZURE"]
fn parts_are_stored_in_azure() {
    exercise_given("HOLDALL_TEST_AZURE");
}
