#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream;
use parking_lot::Mutex;

use super::*;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::resources::read_cache::ReadCache;
use crate::store::Error;
use crate::store::blobs::downloads::Downloads;
use crate::store::blobs::read::Segment;
use crate::store::blobs::read::SegmentBody;
use crate::store::fixture::Fixture;
use crate::store::fixture::body;
use crate::store::fixture::settings;
use crate::store::fixture::text;
use crate::store::tests::compression::mixed;
use crate::store::tests::compression::ranges;
use crate::sys::metrics::Metrics;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::FRAME_BYTES;
use crate::volume::Tail;
use crate::volume::frames_section;

const MIB: u64 = 1 << 20;

/// Storage in memory that sends its responses in chunks, as an HTTP server does.
#[derive(Default)]
struct ChunkedMemory {
    objects: Mutex<BTreeMap<String, Bytes>>,
    /// Number of requests for chunks, and of the bytes that were taken from their responses.
    sent: Mutex<(usize, u64)>,
    /// Each response breaks off after this number of chunks.
    breaks_after: Mutex<Option<usize>>,
}

impl ChunkedMemory {
    fn range(&self, name: &str, range: Range<u64>) -> Option<Bytes> {
        let object = self.objects.lock().get(name).cloned()?;
        let end = range.end.min(object.len() as u64);
        Some(object.slice(range.start.min(end) as usize..end as usize))
    }
}

impl RemoteStorage for ChunkedMemory {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        self.objects.lock().insert(name.to_owned(), body.concat().into());
        Box::pin(async { Ok(()) })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(async move { Ok(self.range(name, range.unwrap_or(0..u64::MAX))) })
    }

    fn get_chunks<'a>(
        &'a self,
        name: &'a str,
        range: Range<u64>,
        bytes_max: u64,
    ) -> RemoteFuture<'a, Option<RemoteChunks<'a>>> {
        self.sent.lock().0 += 1;
        let chunks = self.range(name, range).map(|bytes| {
            let chunks =
                bytes.chunks(bytes_max.min(100_000) as usize).map(|chunk| Ok(bytes.slice_ref(chunk)));
            let mut chunks: Vec<_> = chunks.collect();
            if let Some(count) = self.breaks_after.lock().filter(|count| *count < chunks.len()) {
                chunks.truncate(count);
                chunks.push(Err("the connection was reset".to_owned()));
            }
            let count = move |chunk: &Result<Bytes, String>| {
                self.sent.lock().1 += chunk.as_ref().map_or(0, |chunk| chunk.len() as u64);
            };
            stream::iter(chunks).inspect(count).boxed_local()
        });
        Box::pin(async { Ok(chunks) })
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        self.objects.lock().remove(name);
        Box::pin(async { Ok(()) })
    }
}

/// A part store with the parts of one object.
struct StoredObject {
    storage: Arc<ChunkedMemory>,
    files: RemotePartFiles,
    downloads: Arc<Downloads>,
    cache: Option<Arc<ReadCache>>,
    parts: Vec<Vec<u8>>,
}

fn blob(number: usize) -> BlobId {
    BlobId::from_bytes([number as u8 + 1; 16])
}

impl StoredObject {
    async fn new(budget: u64, lengths: &[u64]) -> Self {
        Self::with_owner(budget, lengths, b"owner").await
    }

    async fn with_owner(budget: u64, lengths: &[u64], owner: &[u8]) -> Self {
        let storage = Arc::new(ChunkedMemory::default());
        let files =
            RemotePartFiles::new(storage.clone(), Arc::new(Metrics::new().unwrap()), &settings(1)).unwrap();
        let parts: Vec<_> = (1..).zip(lengths).map(|(seed, length)| body(seed, *length as usize)).collect();
        for (number, part) in parts.iter().enumerate() {
            let (mut sink, mut sums) = (files.create(blob(number), None), BlockSums::new());
            let (buffers, rest) = part.split_at(part.len() - part.len() % BUFFER_BYTES);
            for (index, buffer) in buffers.chunks(BUFFER_BYTES).enumerate() {
                sink.write(Bytes::copy_from_slice(buffer), (index * BUFFER_BYTES) as u64);
            }
            sums.update(part);
            let id = (blob(number), Timestamp::from_secs(1));
            sink.finish(Tail::new(id, part.len() as u64, rest, sums, [0; 16], owner)).await.unwrap();
        }
        Self { storage, files, downloads: Arc::new(Downloads::new(budget)), cache: None, parts }
    }

    /// Stores the part files that compressing uploads write for these parts.
    async fn compressed(parts: Vec<Vec<u8>>) -> Self {
        let mut object = Self::new(512 * MIB, &[]).await;
        for (number, part) in parts.iter().enumerate() {
            let (payload, lengths) = compress(part).await;
            object.store_frames(number, &payload, (part.len(), &lengths)).await;
        }
        object.parts = parts;
        object
    }

    async fn store_frames(&self, number: usize, payload: &[u8], (content_length, lengths): (usize, &[u32])) {
        let (mut sink, mut sums) = (self.files.create(blob(number), None), BlockSums::new());
        for (index, buffer) in payload.chunks(BUFFER_BYTES).enumerate() {
            sink.write(Bytes::copy_from_slice(buffer), (index * BUFFER_BYTES) as u64);
        }
        sums.update(payload);
        let owner = frames_section(content_length as u64, lengths, b"owner");
        let id = (blob(number), Timestamp::from_secs(1));
        sink.finish(Tail::new(id, payload.len() as u64, &[], sums, [0; 16], &owner)).await.unwrap();
    }

    /// Returns all parts with their complete ranges.
    fn all(&self) -> Vec<(usize, Range<u64>)> {
        self.parts.iter().map(|part| 0..part.len() as u64).enumerate().collect()
    }

    fn download(&self, ranges: &[(usize, Range<u64>)]) -> RemoteDownload {
        let segment = |(number, range): &(usize, Range<u64>)| Segment {
            body: SegmentBody::Blob(blob(*number), self.parts[*number].len() as u64),
            range: range.clone(),
        };
        let source = (Arc::clone(&self.files.opener), PartLocation::PartStore);
        RemoteDownload::new(
            source,
            ranges.iter().map(segment).collect(),
            self.downloads.enter(),
            self.cache.clone(),
        )
    }

    /// Reads ranges of parts, and checks all bytes that it gets.
    async fn read(&self, ranges: &[(usize, Range<u64>)]) -> Result<(), Error> {
        let expected = ranges
            .iter()
            .map(|(number, range)| &self.parts[*number][range.start as usize..range.end as usize]);
        let (expected, mut download) = (expected.collect::<Vec<_>>().concat(), self.download(ranges));
        let mut left = &expected[..];
        while let Some(chunk) = download.next().await.transpose()? {
            left = left.strip_prefix(&chunk[..]).unwrap();
        }
        assert!(left.is_empty());
        Ok(())
    }

    /// Returns the requests and bytes since the last call.
    fn take_sent(&self) -> (usize, u64) {
        std::mem::take(&mut self.storage.sent.lock())
    }

    fn pieces(&self) -> usize {
        self.storage.objects.lock().len()
    }
}

#[tokio::test]
async fn each_piece_is_requested_once_with_any_memory() {
    for lengths in [&[9000][..], &[300_000], &[21 * MIB + 5], &[8 * MIB, 8 * MIB, 5 * MIB, 70_000]] {
        let mut object = StoredObject::new(0, lengths).await;
        for budget in [0, 16 * MIB, 512 * MIB] {
            object.downloads = Arc::new(Downloads::new(budget));
            object.read(&object.all()).await.unwrap();
            assert_eq!(object.take_sent().0, object.pieces(), "{lengths:?} with {budget} bytes");
        }
    }
}

#[tokio::test]
async fn the_ranges_of_a_download_open_their_part_once() {
    let object = StoredObject::new(64 * MIB, &[32 * MIB]).await;
    let ranges = [0, 1, 2, 3].map(|number| [(0, number * 8 * MIB..(number + 1) * 8 * MIB)]);
    futures_util::future::try_join_all(ranges[..3].iter().map(|range| object.read(range))).await.unwrap();
    object.read(&ranges[3]).await.unwrap();
    assert_eq!(object.take_sent().0, object.pieces());
}

/// An encrypted part is read like this: its tags follow its content.
#[tokio::test]
async fn the_end_of_a_part_can_be_read_before_its_beginning() {
    let mut object = StoredObject::new(64 * MIB, &[8 * MIB + 2064]).await;
    let ranges = [(0, 8 * MIB..8 * MIB + 2064), (0, 0..8 * MIB)];
    object.read(&ranges).await.unwrap();
    assert_eq!(object.take_sent().0, object.pieces());
    object.downloads = Arc::new(Downloads::new(0));
    object.read(&ranges).await.unwrap();
}

#[tokio::test]
async fn a_short_range_fetches_the_head_once_and_its_block() {
    let object = StoredObject::new(64 * MIB, &[9 * MIB, MIB]).await;
    for (part, start) in [(0, 0), (1, 700_000)] {
        object.read(&[(part, start..start + 1024)]).await.unwrap();
        let (requests, bytes) = object.take_sent();
        assert!(requests == 2 && bytes < 80 << 10, "{requests} requests, {bytes} bytes");
    }
    object.read(&[(0, 9 * MIB - 1024..9 * MIB)]).await.unwrap();
    assert_eq!(object.take_sent(), (1, 64 << 10));
}

#[tokio::test]
async fn ranges_at_all_borders_have_the_right_bytes() {
    let places = [0, 1, 65_536, 3 * MIB + 1, 4 * MIB - 1, 4 * MIB, 4 * MIB + 70_000, 5 * MIB + 9];
    for (budget, owner) in [(0, 5), (64 * MIB, 5), (64 * MIB, 20_000)] {
        let object = StoredObject::with_owner(budget, &[5 * MIB + 9, 200_000], &vec![1; owner]).await;
        for (index, start) in places.into_iter().enumerate() {
            for end in &places[index..] {
                object.read(&[(0, start..*end), (1, start % 200_000..200_000)]).await.unwrap();
            }
        }
    }
}

#[tokio::test]
async fn pieces_and_parts_are_requested_ahead() {
    for lengths in [&[40 * MIB][..], &[8 * MIB; 5]] {
        let object = StoredObject::new(512 * MIB, lengths).await;
        object.download(&object.all()).next().await.unwrap().unwrap();
        let (requests, _) = object.take_sent();
        assert!((8..=10).contains(&requests), "{requests} requests for {lengths:?}");
    }
}

#[tokio::test]
async fn clients_that_stop_reading_hold_at_most_twice_the_budget() {
    let object = StoredObject::new(32 * MIB, &[40 * MIB]).await;
    let mut stopped = Vec::new();
    for _ in 0..50 {
        let mut download = object.download(&object.all());
        download.next().await.unwrap().unwrap();
        stopped.push(download);
    }
    // The only thread of the connection answers this after the transfers have taken all that they can.
    object.files.probe().await.unwrap();
    let (_, bytes) = object.take_sent();
    assert!(bytes < 2 * 32 * MIB + 50 * (256 << 10), "{bytes} bytes, of which each client has taken a chunk");
    object.read(&object.all()).await.unwrap();
    assert!(object.take_sent().0 <= object.pieces(), "another download has long ranges");
}

#[tokio::test]
async fn a_response_that_breaks_off_is_continued() {
    let object = StoredObject::new(64 * MIB, &[5 * MIB]).await;
    *object.storage.breaks_after.lock() = Some(3);
    object.read(&object.all()).await.unwrap();
    assert!(object.take_sent().1 < 5 * MIB + 9000, "no byte is sent twice");
    *object.storage.breaks_after.lock() = Some(0);
    assert!(matches!(object.read(&object.all()).await, Err(Error::Unavailable { .. })));
    assert_eq!(object.take_sent().0, 3);
}

#[tokio::test]
async fn damage_is_an_error_and_a_missing_piece_is_the_first_result() {
    let object = StoredObject::new(128 * MIB, &[9 * MIB, 5 * MIB]).await;
    let sound = object.storage.objects.lock().clone();
    for (name, bytes) in &sound {
        let mut flipped = bytes.to_vec();
        flipped[900_000] ^= 1;
        for damaged in [flipped.into(), bytes.slice(..900_000), Bytes::new()] {
            object.storage.objects.lock().insert(name.clone(), damaged);
            let error = object.read(&object.all()).await.unwrap_err();
            assert!(
                matches!(error, Error::Damaged { blob, .. } if name.starts_with(&blob.to_string())),
                "{error}"
            );
        }
        object.storage.objects.lock().remove(name);
        let mut download = object.download(&object.all());
        assert!(matches!(download.next().await, Some(Err(Error::Damaged { .. }))), "{name}");
        assert!(download.next().await.is_none());
        object.storage.objects.lock().clone_from(&sound);
    }
}

#[tokio::test]
async fn content_that_is_read_often_needs_no_request() {
    let mut object = StoredObject::new(64 * MIB, &[5 * MIB, 300_000]).await;
    object.cache = Some(Arc::new(ReadCache::new(1 << 30, 0, Arc::new(Metrics::new().unwrap()))));
    for expected in [3, 3, 0] {
        object.read(&object.all()).await.unwrap();
        assert_eq!(object.take_sent().0, expected);
    }
}

/// Returns the payload that an upload stores for this content, and the stored lengths of its frames.
async fn compress(content: &[u8]) -> (Vec<u8>, Vec<u32>) {
    let fixture = Fixture::new(1, 1).with_compression();
    let _staged = fixture.stage(content).await;
    let path = fixture.files().remove(0).1;
    let id = path.file_name().unwrap().to_str().unwrap().parse().unwrap();
    let tail = fixture.store.parts.open(id).await.unwrap().unwrap().compressed_tail().unwrap();
    let frames =
        (0..content.len() as u64).step_by(FRAME_BYTES).map(|at| tail.frames().unwrap().frame_at(at).unwrap());
    let lengths = frames.map(|frame| (frame.stored.end - frame.stored.start) as u32).collect();
    (std::fs::read(path).unwrap()[..tail.footer().length as usize].to_vec(), lengths)
}

#[tokio::test]
async fn compressed_parts_are_read_with_any_memory_and_each_piece_once() {
    let parts = vec![[mixed(1), mixed(2), mixed(3)].concat(), text(1, 40_000), vec![0; 3 << 20], mixed(4)];
    let mut object = StoredObject::compressed(parts).await;
    for budget in [0, MIB / 2, 512 * MIB] {
        object.downloads = Arc::new(Downloads::new(budget));
        object.take_sent();
        object.read(&object.all()).await.unwrap();
        assert_eq!(object.take_sent().0, object.pieces(), "{budget}");
        object.read(&[(0, 5_000_000..9_000_003), (1, 0..40_000), (1, 7..9), (2, 0..300_000)]).await.unwrap();
        for range in ranges(object.parts[3].len()) {
            object.read(&[(3, range)]).await.unwrap();
        }
    }
    let metrics = Arc::new(Metrics::new().unwrap());
    object.cache = Some(Arc::new(ReadCache::new(64 * MIB, 0, Arc::clone(&metrics))));
    for _ in 0..3 {
        object.read(&object.all()).await.unwrap();
    }
    assert!(metrics.read_cache_hits.get() > 0);
}

#[tokio::test]
async fn a_range_of_a_compressed_part_requests_only_its_frame() {
    let object = StoredObject::compressed(vec![text(1, 8 << 20)]).await;
    object.read(&[(0, 5 * MIB + 1000..5 * MIB + 5096)]).await.unwrap();
    let (requests, bytes) = object.take_sent();
    assert!(requests == 2 && bytes < 140 << 10, "the head and at most two blocks: {requests} {bytes}");
}

#[tokio::test]
async fn a_frame_that_does_not_decode_to_its_length_is_an_error() {
    let (payload, lengths) = compress(&text(1, 100_000)).await;
    let garbage = vec![7; payload.len()];
    for (payload, length) in [(&payload, 99_999), (&payload, 100_001), (&garbage, 100_000)] {
        let mut object = StoredObject::new(512 * MIB, &[]).await;
        object.parts = vec![text(1, length)];
        object.store_frames(0, payload, (length, &lengths)).await;
        let error = object.read(&[(0, 0..10)]).await.unwrap_err();
        assert!(
            matches!(&error, Error::Damaged { reason, .. } if reason.contains("compressed frame")),
            "{error}"
        );
    }
}
