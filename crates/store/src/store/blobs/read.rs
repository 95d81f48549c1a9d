//! Reads of objects. A read opens the parts that its range needs and verifies all bytes while they are sent. If a copy is
//! damaged, it reads the next one and enqueues a repair.
//!
//! A read registers in [`super::active_reads`] and then reads the object row again. From then on, the reclaimer does not
//! delete the blobs of this version until the read is dropped. Bytes in the page cache are sent in small pieces. Bytes from
//! the disk are read one chunk ahead, so that the disk and the network work at the same time. A download holds at most two
//! chunks. Their size depends on the number of downloads. [`RemoteDownload`] reads from a part store and from the archive.

use std::collections::VecDeque;
use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Context;
use std::task::Poll;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::StreamExt as _;

use super::active_reads::ReadGuard;
use super::compressed_read::CompressedRead;
use super::damage_report::DamageReport;
use super::downloads::Download;
use super::encryption::Decryption;
use super::encryption::EncryptedRange;
use super::reply::ReadProgress;
use crate::base::BlobId;
use crate::crypto::DataKey;
use crate::crypto::sealed_bytes;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Archived;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::meta::records::RepairTask;
use crate::resources::read_cache;
use crate::resources::read_cache::EntryKind;
use crate::resources::read_cache::PIECE_BYTES;
use crate::resources::read_cache::ReadCache;
use crate::resources::throttle::ActivityGuard;
use crate::s3;
use crate::store::BlobStore;
use crate::store::BodyError;
use crate::store::Bucket;
use crate::store::ByteSource;
use crate::store::Error;
use crate::store::ExpectedDigests;
use crate::store::engines::OpenPart;
use crate::store::engines::PartEngine;
use crate::store::objects::object::Object;
use crate::store::remote::PartLocation;
use crate::store::remote::RemoteDownload;

/// Reason why an object could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The object was overwritten or deleted after its row was read. The caller must read the row again.
    #[error("the object has changed")]
    Changed,
    /// The store failed.
    #[error(transparent)]
    Store(#[from] Error),
}

/// Reader of one version of an object, or of a range of it.
pub struct ObjectReader {
    length: u64,
    /// First bytes, if they were read and not returned yet. Without a stream, they are all bytes.
    first: Option<Bytes>,
    stream: Option<ByteStream>,
}

type ByteStream = Pin<Box<dyn Stream<Item = Result<Bytes, Error>>>>;

impl ObjectReader {
    /// Creates a reader of bytes in memory.
    pub const fn from_bytes(bytes: Bytes) -> Self {
        Self { length: bytes.len() as u64, first: Some(bytes), stream: None }
    }

    /// Returns the total number of bytes.
    pub const fn length(&self) -> u64 {
        self.length
    }

    /// Returns all bytes at once if they are already in memory.
    pub fn take_inline(&mut self) -> Option<Bytes> {
        self.first.take_if(|_| self.stream.is_none())
    }

    /// Reads the first bytes, and keeps them for [`Self::poll_next`].
    pub(super) fn poll_begin(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Error>> {
        if let Some(stream) = &mut self.stream {
            self.first = std::task::ready!(stream.as_mut().poll_next(cx)).transpose()?;
            self.stream.take_if(|_| self.first.is_none());
        }
        Poll::Ready(Ok(()))
    }

    /// Returns the next bytes, which are verified. After an error, the remaining bytes cannot be read. The caller must then
    /// break off the reply, so that the client notices it.
    pub fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, Error>>> {
        match (self.first.take().filter(|bytes| !bytes.is_empty()), &mut self.stream) {
            (None, Some(stream)) => stream.as_mut().poll_next(cx),
            (first, _) => Poll::Ready(first.map(Ok)),
        }
    }
}

/// A copy operation stages the bytes of its source like a request body.
impl ByteSource for ObjectReader {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        self.poll_next(cx).map_err(|error| {
            BodyError::new(s3::error::Error::from(error).code, "the source could not be read")
        })
    }

    fn length(&self) -> Option<u64> {
        Some(self.length)
    }

    fn expected_digests(&self) -> ExpectedDigests {
        ExpectedDigests::default()
    }
}

/// Range of bytes in one part.
pub(in crate::store) struct Segment {
    pub(in crate::store) body: SegmentBody,
    pub(in crate::store) range: Range<u64>,
}

/// Segments to read for a range of an object, and the encrypted ranges among them.
#[derive(Default)]
struct ReadPlan {
    segments: VecDeque<Segment>,
    encrypted_ranges: VecDeque<EncryptedRange>,
    /// Number of bytes of inline parts after the last encrypted range.
    inline_bytes: u64,
}

pub(in crate::store) enum SegmentBody {
    /// Id of a part file, and the length of its payload before compression.
    Blob(BlobId, u64),
    /// Bytes of a part that is stored with its metadata. They are read when the object is opened, because the reclaimer
    /// waits only for reads of part files. In an object with appends, any part can be so small.
    Inline(Bytes),
}

impl<'a> BlobStore<'a> {
    /// Opens a range of an object that is not encrypted. The row of the object was just read, and the range must be inside
    /// the object.
    pub async fn open(self, object: &Object, range: Range<u64>) -> Result<ObjectReader, OpenError> {
        self.open_with(object, range, None).await
    }

    /// Opens a range of an object like [`Self::open`]. `data_key` is the key of the object if it is encrypted.
    pub async fn open_with(
        self,
        object: &Object,
        range: Range<u64>,
        data_key: Option<&DataKey>,
    ) -> Result<ObjectReader, OpenError> {
        self.open_in(None, object, range, data_key).await
    }

    /// Opens a range of an object. If its bucket is given, the errors of the reader name the object.
    pub(super) async fn open_in(
        self,
        bucket: Option<&Arc<Bucket>>,
        object: &Object,
        range: Range<u64>,
        data_key: Option<&DataKey>,
    ) -> Result<ObjectReader, OpenError> {
        if object.record.body.encryption.is_some() != data_key.is_some() {
            return Err(
                Error::internal("open", "an encrypted object is read with its key, others without").into()
            );
        }
        if let Layout::Inline(id) = object.record.body.layout {
            let owner = keys::bucket_of_object(&object.row).filter(|_| !keys::trash::is_entry(&object.row));
            let bytes = self.read_inline((owner, id), object.record.head.size, &range, data_key).await?;
            return Ok(ObjectReader::from_bytes(bytes));
        }
        let read_guard = self.store.guards.active_reads.enter(self.store.metadata.newest_commit());
        // The reclaim job of shared engines waits long enough for this read.
        if !self.store.is_shared() && self.store.objects().has_changed(object).await? {
            return Err(OpenError::Changed);
        }
        let progress = bucket.map(|bucket| ReadProgress::new(self.store, bucket, object, range.start));
        self.open_guarded(read_guard, &object.record, range, data_key, progress).await
    }

    /// Opens a range of content whose rows were current after the guard was taken.
    pub(in crate::store) async fn open_guarded(
        self,
        mut read_guard: ReadGuard,
        object: &records::Object,
        range: Range<u64>,
        data_key: Option<&DataKey>,
        progress: Option<ReadProgress>,
    ) -> Result<ObjectReader, OpenError> {
        let Range { start, end } = range;
        let ReadPlan { segments, encrypted_ranges, .. } = self.plan(object, range, data_key).await?;
        let archived = self.archived_source(object, &segments).await?.map(|archived| archived.id);
        read_guard.pin_blobs(match archived {
            Some(id) => vec![id],
            None => segments.iter().filter_map(Segment::blob).collect(),
        });
        let stream = if archived.is_none() && matches!(*self.store.parts, PartEngine::Local(_)) {
            let stream = self.segment_stream(segments, read_guard);
            content(futures_util::stream::unfold(stream, SegmentStream::step), encrypted_ranges, progress)
        } else {
            content(self.remote_stream(archived, segments, read_guard)?, encrypted_ranges, progress)
        };
        Ok(ObjectReader { length: end - start, first: None, stream: Some(stream) })
    }

    /// Returns the segments from the archived object with this id, or from the part store.
    fn remote_stream(
        self,
        archived: Option<BlobId>,
        segments: VecDeque<Segment>,
        read_guard: ReadGuard,
    ) -> Result<impl Stream<Item = Result<Bytes, Error>> + use<>, Error> {
        let store = self.store;
        let (opener, location, cache) = match (archived, &*store.parts) {
            (Some(id), _) => (store.archive_queue().opener()?, PartLocation::Archive(id), None),
            (None, PartEngine::Remote(parts)) => (
                Arc::clone(&parts.opener),
                PartLocation::PartStore,
                Some(Arc::clone(&store.transfers.read_cache)),
            ),
            (None, PartEngine::Local(_)) => return Err(Error::internal("open", "the parts are on volumes")),
        };
        let download =
            RemoteDownload::new((opener, location), segments, store.transfers.downloads.enter(), cache);
        let report = (self.damage_report(), archived, Arc::clone(&store.metrics));
        let guards = (read_guard, store.requests.client_activity.enter());
        Ok(futures_util::stream::unfold(
            (download, report, guards),
            async |(mut download, report, guards)| {
                let chunk = download.next().await?;
                match (&chunk, &report) {
                    (Err(Error::Damaged { .. }), (report, Some(id), _)) => {
                        report.suspect_archived.insert(*id)
                    }
                    (Err(Error::Damaged { blob, .. }), (report, None, metrics)) => {
                        metrics.copies_bad.inc();
                        report.enqueue_repair(*blob, 1).await;
                    }
                    _ => {}
                }
                Some((chunk, (download, report, guards)))
            },
        ))
    }

    /// Returns the archived content of an object if the segments must be read from the archive: the part files are not on
    /// the volumes, or a blob has no good copy there.
    async fn archived_source<'o>(
        self,
        object: &'o records::Object,
        segments: &VecDeque<Segment>,
    ) -> Result<Option<&'o Archived>, Error> {
        let Some(archived) = &object.body.archived else { return Ok(None) };
        if !object.body.is_on_volumes() {
            return Ok(Some(archived));
        }
        for blob in segments.iter().filter_map(Segment::blob) {
            let container = self.store.local_volumes.container_of(blob).await?;
            let row = self.store.metadata.get::<RepairTask>(&keys::repair(container)).await?;
            if row.is_some_and(|row| usize::from(row.record.missing) >= self.store.replicas()) {
                return Ok(Some(archived));
            }
        }
        Ok(None)
    }

    fn segment_stream(self, segments: VecDeque<Segment>, read_guard: ReadGuard) -> SegmentStream {
        SegmentStream {
            parts: Arc::clone(&self.store.parts),
            report: self.damage_report(),
            segments,
            part: None,
            compressed: None,
            range_ahead: None,
            needs_disk: false,
            read_cache: Arc::clone(&self.store.transfers.read_cache),
            download: self.store.transfers.downloads.enter(),
            _read_guard: read_guard,
            _activity: self.store.requests.client_activity.enter(),
        }
    }

    /// Returns the parts of a multipart object, in order. The list is empty if the object was uploaded in one piece.
    pub async fn parts_of(self, object: &records::Object) -> Result<Vec<PartEntry>, OpenError> {
        self.store.objects().part_entries(&object.body.layout).await?.ok_or(OpenError::Changed)
    }

    /// Returns the segments to read for a range of an object that is not inline.
    async fn plan(
        self,
        object: &records::Object,
        range: Range<u64>,
        data_key: Option<&DataKey>,
    ) -> Result<ReadPlan, OpenError> {
        let mut plan = ReadPlan::default();
        if let Layout::Blob(id) = object.body.layout {
            plan.add_blob(id, object.head.size, range, data_key);
            return Ok(plan);
        }
        let mut part_start = 0;
        for part in self.parts_of(object).await? {
            let overlap = range.start.max(part_start)..range.end.min(part_start + part.size);
            if overlap.start < overlap.end {
                let range = overlap.start - part_start..overlap.end - part_start;
                match part.body {
                    PartBody::Blob(id) => plan.add_blob(id, part.size, range, data_key),
                    PartBody::Inline(id) => {
                        let bytes = self.read_inline((None, id), part.size, &range, data_key).await?;
                        plan.inline_bytes += bytes.len() as u64;
                        plan.segments.push_back(Segment { body: SegmentBody::Inline(bytes), range });
                    }
                    // An empty part needs no segment.
                    PartBody::Empty => {}
                }
            }
            part_start += part.size;
        }
        Ok(plan)
    }
}

impl ReadPlan {
    /// Adds a range of a body in a part file. `size` is the length of the complete body before encryption.
    fn add_blob(&mut self, id: BlobId, size: u64, range: Range<u64>, data_key: Option<&DataKey>) {
        let length = if data_key.is_some() { sealed_bytes(size) } else { size };
        let segment = |range| Segment { body: SegmentBody::Blob(id, length), range };
        let Some(data_key) = data_key else {
            return self.segments.push_back(segment(range));
        };
        let encrypted = EncryptedRange::new(data_key, id, size, range)
            .after_plain(std::mem::take(&mut self.inline_bytes));
        self.segments.extend(encrypted.ranges_to_read().map(segment));
        self.encrypted_ranges.push_back(encrypted);
    }
}

impl Segment {
    /// Returns the blob of the segment, or `None` if the bytes are in memory.
    pub(in crate::store) const fn blob(&self) -> Option<BlobId> {
        match self.body {
            SegmentBody::Blob(id, _) => Some(id),
            SegmentBody::Inline(_) => None,
        }
    }
}

/// Returns the end of the next chunk of a range. Chunks end at multiples of their size. So no block is read and verified
/// twice if chunks are at least as large as blocks.
pub(in crate::store) fn chunk_end(range: &Range<u64>, chunk_bytes: u64) -> u64 {
    range.end.min((range.start / chunk_bytes + 1) * chunk_bytes)
}

/// Returns the content of an object from the bytes of its segments.
fn content(
    segments: impl Stream<Item = Result<Bytes, Error>> + 'static,
    encrypted_ranges: VecDeque<EncryptedRange>,
    progress: Option<ReadProgress>,
) -> ByteStream {
    if encrypted_ranges.is_empty() {
        return followed(segments, progress);
    }
    let decryption = Decryption::new(segments.boxed_local(), encrypted_ranges);
    followed(futures_util::stream::unfold(decryption, Decryption::step), progress)
}

/// Returns a stream that shows each of its chunks to `progress`.
fn followed(
    chunks: impl Stream<Item = Result<Bytes, Error>> + 'static,
    mut progress: Option<ReadProgress>,
) -> ByteStream {
    Box::pin(chunks.map(move |chunk| match &mut progress {
        Some(progress) => progress.follow(chunk),
        None => chunk,
    }))
}

/// State of a stream of segments from the volumes.
struct SegmentStream {
    parts: Arc<PartEngine>,
    report: DamageReport,
    /// Segments that are not sent yet. The range of the first one begins with the next byte to send.
    segments: VecDeque<Segment>,
    /// Open part of the first segment.
    part: Option<(BlobId, OpenPart)>,
    /// State of the read if the open part is compressed.
    compressed: Option<Box<CompressedRead>>,
    /// Range that is being read ahead. It is requested exactly like this next.
    range_ahead: Option<Range<u64>>,
    /// `true` after bytes of the open part were not in the page cache.
    needs_disk: bool,
    read_cache: Arc<ReadCache>,
    download: Download,
    _read_guard: ReadGuard,
    _activity: ActivityGuard,
}

impl SegmentStream {
    /// Returns the next chunk and the state after it, for [`unfold`](futures_util::stream::unfold). The stream ends after an
    /// error.
    async fn step(mut self) -> Option<(Result<Bytes, Error>, Self)> {
        let segment = self.segments.front_mut()?;
        match &segment.body {
            SegmentBody::Blob(id, _) => {
                let id = *id;
                let chunk = self.next_chunk(id).await;
                match chunk.is_ok() {
                    true => self.prepare_next_chunk(id),
                    false => self.segments.clear(),
                }
                Some((chunk, self))
            }
            SegmentBody::Inline(bytes) => {
                let bytes = bytes.clone();
                self.segments.pop_front();
                Some((Ok(bytes), self))
            }
        }
    }

    /// Returns the next bytes of the first segment, from the fastest source that has them.
    async fn next_chunk(&mut self, id: BlobId) -> Result<Bytes, Error> {
        let chunk_bytes = self.download.chunk_bytes();
        if let Some(bytes) = self.read_from_cache(id, chunk_bytes) {
            return Ok(bytes);
        }
        self.open(id).await?;
        if self.compressed.is_some() {
            return Box::pin(self.read_compressed(id)).await;
        }
        if let Some(bytes) = self.read_from_page_cache(chunk_bytes) {
            return Ok(bytes);
        }
        // A short read opens or decodes the shard that was lacking. The next bytes may be in the page cache again.
        let short = self.part.as_ref().filter(|_| !self.needs_disk).map(|(_, part)| part.at_once_bytes());
        self.read_chunk(id, short.map_or(chunk_bytes, |short| short.min(chunk_bytes))).await
    }

    /// Returns the next bytes if they are in the cache, unless they are already being read ahead.
    fn read_from_cache(&mut self, id: BlobId, chunk_bytes: u64) -> Option<Bytes> {
        let segment = self.segments.front_mut().filter(|_| self.range_ahead.is_none())?;
        let bytes = self.read_cache.get(id, &segment.range, chunk_bytes)?;
        segment.range.start += bytes.len() as u64;
        Some(bytes)
    }

    /// Returns the next bytes if they are in the page cache. They are read on this thread and in small pieces, so that the
    /// buffer stays in the core's cache. After the first bytes that are not in the page cache, the rest of the part is read
    /// in large chunks.
    fn read_from_page_cache(&mut self, chunk_bytes: u64) -> Option<Bytes> {
        if self.needs_disk {
            return None;
        }
        if let Some(bytes) = self.keep_piece(chunk_bytes) {
            return Some(bytes);
        }
        let ((id, part), segment) = (self.part.as_mut()?, self.segments.front_mut()?);
        let range = segment.range.start..chunk_end(&segment.range, chunk_bytes.min(part.at_once_bytes()));
        let bytes = self.parts.read_at_once(part, range.clone());
        match bytes.is_some() {
            true => {
                segment.range.start = range.end;
                if range.start.is_multiple_of(PIECE_BYTES) {
                    self.read_cache.record(*id, range.start);
                }
            }
            false => self.needs_disk = !part.lacks_shard(&range),
        }
        bytes
    }

    /// Reads the piece that begins with the next byte and stores it in the cache, if it was read before. Returns its first bytes.
    fn keep_piece(&mut self, chunk_bytes: u64) -> Option<Bytes> {
        let ((id, part), segment) = (self.part.as_mut()?, self.segments.front_mut()?);
        let start = segment.range.start;
        if !start.is_multiple_of(PIECE_BYTES) || !self.read_cache.was_read(*id, start) {
            return None;
        }
        let end = part.length()?.min(start + PIECE_BYTES);
        let piece = self.parts.read_at_once(part, start..end)?;
        self.read_cache.insert(*id, start, &piece);
        let bytes = read_cache::cut(&piece, EntryKind::Piece, &segment.range, chunk_bytes)?;
        segment.range.start += bytes.len() as u64;
        Some(bytes)
    }

    /// Reads the next chunk on a thread of the volume, or waits for it if it is being read ahead.
    async fn read_chunk(&mut self, id: BlobId, chunk_bytes: u64) -> Result<Bytes, Error> {
        let (Some((_, part)), Some(segment)) = (&mut self.part, self.segments.front_mut()) else {
            return Err(Error::internal("read", "no part is open"));
        };
        let next = segment.range.start..chunk_end(&segment.range, chunk_bytes);
        let range = self.range_ahead.take().filter(|ahead| ahead.start == next.start).unwrap_or(next);
        segment.range.start = range.end;
        let chunk = self.parts.read(part, range.clone()).await;
        if let (Ok(chunk), Some(length)) = (&chunk, part.length()) {
            self.read_cache.record_chunk(id, range, chunk, length);
        }
        let bad_copies = part.take_bad();
        if bad_copies > 0 {
            self.report.enqueue_repair(id, bad_copies).await;
        }
        chunk
    }

    /// Reads the next chunk from a compressed part.
    async fn read_compressed(&mut self, id: BlobId) -> Result<Bytes, Error> {
        let (Some((_, part)), Some(compressed), Some(Segment { body: SegmentBody::Blob(_, length), range })) =
            (&mut self.part, &mut self.compressed, self.segments.front_mut())
        else {
            return Err(Error::internal("read", "no part is open"));
        };
        let chunk =
            compressed.read((&self.parts, part), (range, *length), &self.download, &self.read_cache).await;
        range.start += chunk.as_ref().map_or(0, |chunk| chunk.len() as u64);
        let bad_copies = part.take_bad();
        if bad_copies > 0 {
            self.report.enqueue_repair(id, bad_copies).await;
        }
        chunk
    }

    /// Opens a part, unless it is already open.
    async fn open(&mut self, id: BlobId) -> Result<(), Error> {
        if self.part.as_ref().is_some_and(|(open, _)| *open == id) {
            return Ok(());
        }
        let reason = "no copy was found".to_owned();
        let offset = self.segments.front().map_or(0, |it| it.range.start);
        let opened = self.parts.open_at(id, offset, false).await;
        let part = opened.and_then(|part| part.ok_or(Error::Damaged { blob: id, reason }));
        let bad_copies = match &part {
            Ok(_) => 0,
            Err(error) => Box::pin(self.parts.count_bad_copies(id, error)).await,
        };
        if bad_copies > 0 {
            self.report.enqueue_repair(id, bad_copies).await;
        }
        let (_, part) = self.part.insert((id, part?));
        self.compressed = part.compressed_tail().map(CompressedRead::new);
        // The cache is for content, and the blocks of a compressed part are not.
        if self.compressed.is_none() {
            part.cache_slow_reads(&self.read_cache);
        }
        self.needs_disk = false;
        Ok(())
    }

    /// Continues with the next segment if the first one is complete. Otherwise starts to read the next chunk ahead.
    fn prepare_next_chunk(&mut self, id: BlobId) {
        let Some(segment) = self.segments.front() else {
            return;
        };
        if segment.range.is_empty() {
            self.segments.pop_front();
            // The next segment may be in the same part, which then stays open.
            let next = self.segments.front().and_then(Segment::blob);
            if self.part.take_if(|(open, _)| Some(*open) != next).is_some() {
                self.compressed = None;
            }
            return;
        }
        let chunk_bytes = self.download.chunk_bytes();
        if !self.needs_disk || !Download::may_read_ahead(chunk_bytes) {
            return;
        }
        let range = segment.range.start..chunk_end(&segment.range, chunk_bytes);
        if let Some((open, part)) = &mut self.part
            && *open == id
            && !self.read_cache.has_block(id, range.start)
            && part.read_ahead(range.clone())
        {
            self.range_ahead = Some(range);
        }
    }
}
