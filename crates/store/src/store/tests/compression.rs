//! Compressed parts on volumes.

#![allow(
    clippy::disallowed_methods,
    reason = "the tests damage files, and stop the clock with a blocking task"
)]

use std::cell::Cell;
use std::ops::Range;
use std::pin::pin;

use futures_util::future::join_all;
use tokio::task::coop::consume_budget;

use super::memory::Drip;
use super::*;
use crate::base::VolumeClass;
use crate::meta::records::BucketCompression;
use crate::sys::disk::SimDisk;
use crate::sys::timer;
use crate::volume::BLOCK_BYTES;
use crate::volume::BUFFER_BYTES;
use crate::volume::FRAME_BYTES;

const FRAME: u64 = FRAME_BYTES as u64;

/// Returns 3 MB with raw frames before, between and after compressed ones.
pub(crate) fn mixed(seed: u64) -> Vec<u8> {
    let (noise, text) = (|length| noise(seed + length as u64, length), |length| text(seed, length));
    [noise(800_000), text(600_000), noise(700_000), vec![0; 500_000], noise(400_001)].concat()
}

/// Returns ranges that begin and end at, before and after the boundaries of frames and blocks.
pub(crate) fn ranges(length: usize) -> Vec<Range<u64>> {
    let length = length as u64;
    let mut ranges = vec![0..length, 0..1, 1..length - 1, length - 1..length, 5..5, length / 2..length];
    for at in (FRAME..length).step_by(FRAME_BYTES).take(12) {
        ranges.extend([
            at - 1..at,
            at..at + 1,
            at - 1..at + 1,
            at - FRAME..at,
            at - 70_000..at + FRAME + 70_000,
        ]);
    }
    ranges.into_iter().map(|range| range.start..range.end.min(length)).collect()
}

impl Fixture {
    /// Compresses the bodies of all buckets without a setting.
    pub(crate) fn with_compression(self) -> Self {
        let store = Arc::into_inner(self.store).unwrap().with_compression(true);
        Self { store: Arc::new(store), ..self }
    }

    /// Gives long blobs one parity shard. The store must keep two copies.
    pub(crate) fn with_one_parity_shard(self) -> Self {
        let store = Arc::into_inner(self.store).unwrap().with_parity(1);
        Self { store: Arc::new(store), ..self }
    }

    /// Creates a store with two volumes, of which the second is a hard disk for the storage class `GLACIER`.
    pub(crate) async fn of_ssd_and_hard_disk() -> Self {
        let fixture = Self::new(2, 1);
        let store = Arc::into_inner(fixture.store).unwrap().with_hdd_classes(vec!["GLACIER".to_owned()]);
        let label = VolumeLabel { role: VolumeRole::Both, class: Some(VolumeClass::Hdd) };
        store.volumes().set_labels(vec![(fixture.volumes[1].id(), label)]).await.unwrap();
        Self { store: Arc::new(store), ..fixture }
    }

    /// Creates a store on a simulated disk that always has this much room for part files.
    pub(crate) fn of_free_bytes(bytes: u64) -> Self {
        let (directory, disk) = (tempfile::tempdir().unwrap(), SimDisk::default());
        std::fs::create_dir(directory.path().join("disk0")).unwrap();
        disk.set_available(crate::volume::reserve_bytes(u64::MAX) + bytes);
        Self::open_on(directory, Arc::new(disk), 1, settings(1))
    }

    /// Checks all [`ranges`] of an object.
    pub(crate) async fn assert_ranges(&self, bucket: &Bucket, key: &str, content: &[u8]) {
        let object = self.object(bucket, key).await.unwrap();
        assert_eq!(object.record.head.size, content.len() as u64);
        for range in ranges(content.len()) {
            let read = self.read(&object, range.clone()).await.unwrap();
            assert!(read == content[range.start as usize..range.end as usize], "{key}: {range:?}");
        }
    }

    async fn put_from(&self, bucket: &Bucket, key: &str, source: &mut dyn ByteSource) {
        let staged = self.store.blobs().stage(source, plan(ExpectedDigests::default())).await.unwrap();
        self.store
            .objects()
            .put_object(bucket, &name(key), NewObject::default(), staged, always)
            .await
            .unwrap();
    }

    /// Registers so many downloads that each gets the smallest chunks.
    fn crowd(&self) -> Vec<blobs::downloads::Download> {
        (0..1000).map(|_| self.store.transfers.downloads.enter()).collect()
    }
}

/// Changes a byte of the payload of a part file.
fn flip(path: &std::path::Path, offset: usize) {
    let mut bytes = std::fs::read(path).unwrap();
    bytes[offset] ^= 1;
    std::fs::write(path, bytes).unwrap();
}

/// Runs `work` while the clock of all timers stands still, so that a busy machine exceeds no time limit. If it hangs, the
/// limits apply again after five minutes.
async fn without_time_limits<T>(work: impl Future<Output = T>) -> T {
    let (is_running, ended) = std::sync::mpsc::channel::<()>();
    tokio::time::pause();
    // A paused clock jumps to the next timer only while no blocking task runs.
    let watch = tokio::task::spawn_blocking(move || ended.recv_timeout(Duration::from_secs(300)));
    let result = work.await;
    tokio::time::resume();
    drop(is_running);
    watch.await.unwrap().unwrap_err();
    result
}

async fn assert_round_trips(fixture: &Fixture) {
    let bucket = fixture.bucket("bucket").await;
    let bodies =
        [text(1, 40_000), text(2, FRAME_BYTES), text(3, 4 * FRAME_BYTES), text(4, 2 * FRAME_BYTES + 1)];
    let bodies = bodies.into_iter().chain([text(5, 5_000_000), noise(1, LARGE), mixed(1), vec![0; 3 << 20]]);
    for (number, content) in bodies.enumerate() {
        for announced in [Some(content.len() as u64), None] {
            let key = format!("{number}-{announced:?}");
            fixture.put_from(&bucket, &key, &mut Body { announced, ..Body::new(&content) }).await;
            fixture.assert_ranges(&bucket, &key, &content).await;
        }
    }
}

#[tokio::test]
async fn every_range_of_copies_has_the_bytes_that_were_sent() {
    assert_round_trips(&Fixture::new(2, 2).with_compression()).await;
}

#[tokio::test]
async fn every_range_of_shards_has_the_bytes_that_were_sent() {
    let fixture = Fixture::new(5, 2).with_compression().with_one_parity_shard();
    assert_round_trips(&fixture).await;
    let stored = fixture.store.metrics.compression_stored_bytes.get() as usize;
    assert!(fixture.stored_bytes() < stored * 8 / 5, "copies would need twice {stored} bytes");
}

#[tokio::test]
async fn the_digests_are_those_of_the_content() {
    let (plain, compressing) = (Fixture::new(1, 1), Fixture::new(1, 1).with_compression());
    let content = mixed(1);
    let (expected, staged) = (plain.stage(&content).await, compressing.stage(&content).await);
    assert_eq!(staged.size, expected.size);
    assert_eq!(
        (staged.digests.md5, &staged.digests.checksum),
        (expected.digests.md5, &expected.digests.checksum)
    );
    let metrics = compressing.store.metrics();
    let stored = metrics.compression_stored_bytes.get() as usize;
    assert_eq!(metrics.compression_content_bytes.get(), staged.size);
    assert!(stored < 2_300_000 && (stored..stored + 1000).contains(&compressing.stored_bytes()), "{stored}");

    let mut source = Body::new(&content);
    source.expected_digests.md5 = Some([0; 16]);
    let refused = compressing.store.blobs().stage(&mut source, plan(ExpectedDigests::default())).await;
    assert!(matches!(refused, Err(StageError::Md5Mismatch)));
}

#[tokio::test]
async fn a_body_that_does_not_shrink_gets_an_ordinary_part_file() {
    let (plain, compressing) = (Fixture::new(1, 1), Fixture::new(1, 1).with_compression());
    let content = noise(1, LARGE);
    let _staged = (plain.stage(&content).await, compressing.stage(&content).await);
    let without_footer = |fixture: &Fixture| {
        let file = std::fs::read(&fixture.files_of(0)[0]).unwrap();
        file[..file.len() - crate::volume::FOOTER_BYTES].to_vec()
    };
    assert!(without_footer(&plain) == without_footer(&compressing));
}

#[tokio::test]
async fn the_setting_of_a_bucket_comes_before_that_of_the_server() {
    for (by_default, setting, expected) in
        [(false, None, false), (false, Some(true), true), (true, None, true), (true, Some(false), false)]
    {
        let fixture = if by_default { Fixture::new(1, 1).with_compression() } else { Fixture::new(1, 1) };
        let bucket = fixture.bucket("bucket").await;
        if let Some(setting) = setting {
            fixture.configure(&bucket, |row| row.configure(&BucketCompression(setting))).await;
        }
        fixture.put(&bucket, "key", &text(1, LARGE)).await;
        assert_eq!(fixture.stored_bytes() < LARGE / 3, expected, "{by_default} {setting:?}");
        let fixture = fixture.reopen();
        assert!(fixture.get(&bucket, "key").await.unwrap() == text(1, LARGE));
    }
}

#[tokio::test]
async fn inline_bodies_follow_the_setting_too() {
    for (by_default, setting, expected) in
        [(false, None, false), (false, Some(true), true), (true, None, true), (true, Some(false), false)]
    {
        let fixture = if by_default { Fixture::new(1, 1).with_compression() } else { Fixture::new(1, 1) };
        let (bucket, content) = (fixture.bucket("bucket").await, text(1, 16 << 10));
        if let Some(setting) = setting {
            fixture.configure(&bucket, |row| row.configure(&BucketCompression(setting))).await;
        }
        fixture.put(&bucket, "key", &content).await;
        let all = (usize::MAX, usize::MAX);
        let rows = fixture.meta.reader().unwrap().rows(meta::ColumnFamily::Inline, None, all).unwrap().rows;
        assert_eq!(rows[0].length() < content.len() / 3, expected, "{by_default} {setting:?}");
        fixture.reopen().assert_ranges(&bucket, "key", &content).await;
    }
}

#[tokio::test]
async fn an_object_can_have_compressed_raw_and_inline_parts() {
    let fixture = Fixture::new(1, 1).with_compression();
    let bucket = fixture.bucket("bucket").await;
    let upload = fixture.begin(&bucket, "key").await;
    let parts = [text(1, 700_001), noise(1, 300_000), text(2, 600_000), text(3, 100), mixed(1)];
    for (number, part) in (1..).zip(&parts) {
        fixture.part(&bucket, "key", &upload, number, part).await;
    }
    fixture.complete(&bucket, "key", &upload).await;
    fixture.assert_ranges(&bucket, "key", &parts.concat()).await;
}

#[tokio::test]
async fn an_upload_needs_a_single_buffer() {
    let fixture = Fixture::new(1, 1).with_compression();
    let bucket = fixture.bucket("bucket").await;
    let _other_upload = fixture.store.transfers.hashers.enter();
    for left in [1, 2] {
        let _held = fixture.store.transfers.upload_buffers.hold_all_but(left);
        for content in [mixed(1), text(1, LARGE), vec![0; LARGE]] {
            fixture.put(&bucket, "key", &content).await;
            assert!(fixture.get(&bucket, "key").await.unwrap() == content);
        }
    }
}

#[tokio::test]
async fn many_uploads_share_few_buffers() {
    let fixture = Fixture::new(1, 1).with_compression();
    let bucket = fixture.bucket("bucket").await;
    let _held = fixture.store.transfers.upload_buffers.hold_all_but(4);
    let content = [text(1, 700_000), noise(1, 600_000)].concat();
    let keys: Vec<_> = (0..24).map(|number| number.to_string()).collect();
    without_time_limits(join_all(keys.iter().map(|key| fixture.put(&bucket, key, &content)))).await;
    for key in &keys {
        assert!(fixture.get(&bucket, key).await.unwrap() == content);
    }
    assert_eq!(fixture.store.transfers.upload_buffers.free(), 4);
}

/// Body of unknown length. When its upload holds nothing but compressed bytes, it makes the task yield at the next wait.
struct YieldingBody<'a> {
    chunks: Vec<Bytes>,
    holds_only_output: &'a dyn Fn() -> bool,
    has_yielded: &'a Cell<bool>,
}

impl ByteSource for YieldingBody<'_> {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        if self.chunks.len() == 1 {
            if !(self.holds_only_output)() {
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
            // A task of tokio must yield when it has used up its budget of operations.
            let is_used_up = (0..1000).any(|_| pin!(consume_budget()).poll(cx).is_pending());
            self.has_yielded.set(is_used_up);
        }
        Poll::Ready(self.chunks.pop().map(Ok))
    }

    fn length(&self) -> Option<u64> {
        None
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}

/// Other uploads take all free buffers in the moment in which this one needs its next buffer.
#[tokio::test]
async fn an_upload_never_waits_for_a_buffer_while_it_holds_one() {
    let fixture = Fixture::new(1, 1).with_compression();
    let buffers = &fixture.store.transfers.upload_buffers;
    let (all, has_yielded, mut taken) = (buffers.free(), Cell::new(false), None);
    let mut source = YieldingBody {
        chunks: vec![text(1, BUFFER_BYTES).into(); 2],
        holds_only_output: &|| buffers.free() == all - 1,
        has_yielded: &has_yielded,
    };
    let mut upload = pin!(fixture.store.blobs().stage(&mut source, plan(ExpectedDigests::default())));
    let with_others = std::future::poll_fn(|cx| {
        let polled = upload.as_mut().poll(cx);
        if has_yielded.take() {
            taken = buffers.hold_all_but(0);
        }
        polled
    });
    assert_eq!(without_time_limits(with_others).await.unwrap().size, 2 * BUFFER_BYTES as u64);
    assert!(taken.is_some());
}

/// The upload releases its buffer in the middle of frames.
#[tokio::test]
async fn the_body_of_a_slow_client_is_compressed_while_buffers_are_scarce() {
    let fixture = Fixture::new(1, 1).with_compression();
    let bucket = fixture.bucket("bucket").await;
    let content = text(1, 700_123);
    let _held = fixture.store.transfers.upload_buffers.hold_all_but(1);
    fixture
        .put_from(&bucket, "key", &mut Drip::new(content.clone(), 100_003, Duration::from_millis(600)))
        .await;
    assert!(fixture.stored_bytes() < content.len() / 3, "{}", fixture.stored_bytes());
    fixture.assert_ranges(&bucket, "key", &content).await;
}

#[tokio::test]
async fn a_stalled_upload_returns_its_output_buffer() {
    let fixture = Fixture::new(1, 1).with_compression();
    let buffers = &fixture.store.transfers.upload_buffers;
    let all = buffers.free();
    // The body stalls exactly after one buffer, so the upload holds only compressed bytes.
    let mut source = Drip::new(text(1, LARGE), BUFFER_BYTES, Duration::from_secs(600));
    let watch = async {
        timer::sleep(Duration::from_millis(300)).await;
        while buffers.free() != all - 1 {
            timer::sleep(Duration::from_millis(10)).await;
        }
        let _held = buffers.hold_all_but(0);
        assert!(buffers.take().await.is_ok());
    };
    tokio::select! {
        _ = fixture.store.blobs().stage(&mut source, plan(ExpectedDigests::default())) => unreachable!("it stalls"),
        () = watch => {}
    }
}

#[tokio::test]
async fn many_downloads_get_small_chunks_of_their_own() {
    let fixture = Fixture::new(1, 1).with_compression();
    let (bucket, content) = (fixture.bucket("bucket").await, mixed(1));
    fixture.put(&bucket, "key", &content).await;
    let object = fixture.object(&bucket, "key").await.unwrap();
    let mut reader = fixture.store.blobs().open(&object, 0..content.len() as u64).await.unwrap();
    let (mut read, mut crowd) = (Vec::new(), Vec::new());
    while let Some(chunk) = std::future::poll_fn(|cx| reader.poll_next(cx)).await {
        let chunk = chunk.unwrap();
        assert!(crowd.is_empty() || chunk.len() <= 16 << 10, "{}", chunk.len());
        read.extend_from_slice(&chunk);
        // The other downloads come and go in the middle of frames.
        crowd = if read.len() / 400_000 % 2 == 0 { fixture.crowd() } else { Vec::new() };
    }
    assert!(read == content);
    let _crowd = fixture.crowd();
    fixture.assert_ranges(&bucket, "key", &content).await;
}

#[tokio::test]
async fn the_read_cache_holds_content() {
    let fixture = Fixture::new(1, 1).with_compression().with_read_cache(32 << 20);
    let (bucket, content) = (fixture.bucket("bucket").await, mixed(1));
    fixture.put(&bucket, "key", &content).await;
    for _ in 0..2 {
        fixture.assert_ranges(&bucket, "key", &content).await;
    }
    let before = fixture.store.metrics.read_cache_hits.get();
    assert!(fixture.get(&bucket, "key").await.unwrap() == content);
    assert_eq!(
        fixture.store.metrics.read_cache_hits.get() - before,
        content.len().div_ceil(FRAME_BYTES) as u64
    );
}

#[tokio::test]
async fn a_range_reads_only_its_frame_and_damage_is_an_error() {
    let fixture = Fixture::new(1, 1).with_compression();
    let (bucket, content) = (fixture.bucket("bucket").await, text(1, 40 * FRAME_BYTES));
    fixture.put(&bucket, "key", &content).await;
    let (file, object) = (&fixture.files_of(0)[0], fixture.object(&bucket, "key").await.unwrap());
    let records::Layout::Blob(blob) = object.record.body.layout else { unreachable!("it has a part file") };
    let tail = fixture.store.parts.open(blob).await.unwrap().unwrap().compressed_tail().unwrap();
    let needed = tail.blocks_of(&tail.frames().unwrap().frame_at(20 * FRAME).unwrap().stored);
    let others = (0..tail.footer().length).step_by(BLOCK_BYTES).filter(|block| !needed.contains(block));
    others.for_each(|block| flip(file, block as usize));

    let start = 20 * FRAME_BYTES + 1000;
    let read = fixture.read(&object, start as u64..start as u64 + 4096).await.unwrap();
    assert!(read == content[start..start + 4096]);
    for frame in [0, 10, 30] {
        let read = fixture.read(&object, frame * FRAME..frame * FRAME + 1).await;
        assert!(matches!(read, Err(OpenError::Store(Error::Damaged { .. }))));
    }
}

#[tokio::test]
async fn a_damaged_copy_is_skipped_and_reported() {
    let fixture = Fixture::new(2, 2).with_compression();
    let (bucket, content) = (fixture.bucket("bucket").await, text(1, 3 << 20));
    fixture.put(&bucket, "key", &content).await;
    // Each copy has a damaged block, so one of the reads finds damage, whichever copy they begin with.
    flip(&fixture.files_of(0)[0], 0);
    flip(&fixture.files_of(1)[0], fixture.store.metrics.compression_stored_bytes.get() as usize - 1);
    let object = fixture.object(&bucket, "key").await.unwrap();
    for range in [0..10, content.len() - 10..content.len()] {
        let read = fixture.read(&object, range.start as u64..range.end as u64).await.unwrap();
        assert!(read == content[range]);
    }
    assert_eq!(fixture.repairs().len(), 1);
}
