//! Reads and writes a part file in slices, with its payload as it is stored: compressed and encrypted.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use bytes::BytesMut;
use serde::Deserialize;
use serde::Serialize;

use crate::base::BlobId;
use crate::base::VolumeClass;
use crate::local::NewBlob;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::BlobOwner;
use crate::meta::transfer::RawBytes;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::engines::OpenPart;
use crate::store::engines::Sink;
use crate::sys::timer;
use crate::sys::timer::timeout;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::PartTail;
use crate::volume::Tail;

/// Payload bytes of a slice. It is a multiple of the buffers, fits into memory, and can be sent again after an error.
pub(in crate::store) const SLICE_BYTES: u64 = 4 << 20;

/// Time after which a writer that waits for a buffer gives back those that it has.
const BUFFER_WAIT: Duration = Duration::from_millis(50);

/// A piece of a part file.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct BlobSlice {
    pub(in crate::store) blob: BlobId,
    pub(in crate::store) number: u32,
    /// Block table, owner and footer. Only the first slice has them.
    pub(in crate::store) tail: RawBytes,
    pub(crate) payload: RawBytes,
}

/// Reader of the slices of a blob. Like the read of a client, it puts a blob with bad copies into the repair queue.
pub(crate) struct SliceReader<'a> {
    store: &'a Store,
    blob: BlobId,
    part: OpenPart,
    length: u64,
    tail: Bytes,
}

/// Writer of a blob that exists elsewhere. If it is dropped, the sweep deletes its files.
pub(crate) struct BlobWriter {
    guard: BlobGuard,
    sink: Sink,
    tail: PartTail,
    sums: BlockSums,
    written: u64,
    /// The end of the payload that does not fill a buffer.
    rest: Bytes,
}

/// Returns the number of slices of a payload.
pub(crate) fn slice_count(length: u64) -> u32 {
    length.div_ceil(SLICE_BYTES).max(1) as u32
}

impl BlobSlice {
    /// Decodes the tail in the first slice.
    pub(crate) fn part_tail(&self) -> Result<PartTail, Error> {
        PartTail::decode(self.blob, &self.tail.0).map_err(|reason| damaged(self.blob, reason))
    }
}

impl<'a> SliceReader<'a> {
    /// Opens a blob. A blob without a copy is damaged, even if it was only deleted.
    pub(crate) async fn open(store: &'a Store, blob: BlobId) -> Result<Self, Error> {
        let opened = Self::open_part(store, blob).await;
        if let Err(error) = &opened {
            let bad_copies = Box::pin(store.parts.count_bad_copies(blob, error)).await;
            Box::pin(store.blobs().report_bad_copies(blob, bad_copies)).await;
        }
        opened
    }

    async fn open_part(store: &'a Store, blob: BlobId) -> Result<Self, Error> {
        let part = store.parts.open(blob).await?.ok_or_else(|| damaged(blob, "no copy was found"))?;
        let (Some(length), Some(tail)) = (part.length(), part.tail()) else {
            return Err(damaged(blob, "its tail cannot be read"));
        };
        Ok(Self { store, blob, part, length, tail: tail.into() })
    }

    pub(crate) fn count(&self) -> u32 {
        slice_count(self.length)
    }

    pub(crate) const fn length(&self) -> u64 {
        self.length
    }

    pub(crate) fn tail(&self) -> Bytes {
        self.tail.clone()
    }

    /// Starts to read the range that is needed next.
    pub(crate) fn read_ahead(&mut self, range: Range<u64>) {
        self.part.read_ahead(range);
    }

    /// Reads and verifies a range that fits into a buffer.
    pub(crate) async fn read_range(&mut self, range: Range<u64>) -> Result<Bytes, Error> {
        let bytes = self.store.parts.read(&mut self.part, range).await;
        let bad_copies = self.part.take_bad().max(usize::from(matches!(bytes, Err(Error::Damaged { .. }))));
        if bad_copies > 0 {
            Box::pin(self.store.blobs().report_bad_copies(self.blob, bad_copies)).await;
        }
        bytes
    }

    /// Reads and verifies a slice.
    pub(crate) async fn read(&mut self, number: u32) -> Result<BlobSlice, Error> {
        let start = u64::from(number) * SLICE_BYTES;
        let end = self.length.min(start + SLICE_BYTES);
        let mut payload = BytesMut::with_capacity(end.saturating_sub(start) as usize);
        for from in (start..end).step_by(BUFFER_BYTES) {
            payload.extend_from_slice(&self.read_range(from..end.min(from + BUFFER_BYTES as u64)).await?);
        }
        let tail = RawBytes(if number == 0 { self.tail.clone() } else { Bytes::new() });
        Ok(BlobSlice { blob: self.blob, number, tail, payload: RawBytes(payload.freeze()) })
    }
}

impl BlobWriter {
    /// Creates the files of a blob that no row references.
    pub(crate) async fn create(store: &Store, blob: BlobId, tail: PartTail) -> Result<Self, Error> {
        let class = BlobOwner::decode(tail.blob_owner()).map(|owner| owner.storage_class).unwrap_or_default();
        Self::create_in(store, blob, tail, store.volume_class(&class)).await
    }

    /// The same on the volumes of a class.
    pub(in crate::store) async fn create_in(
        store: &Store,
        blob: BlobId,
        tail: PartTail,
        class: VolumeClass,
    ) -> Result<Self, Error> {
        let guard = store.blobs().register_copy(blob);
        // An earlier attempt may have left files.
        if let Err(error) = store.parts.remove(blob).await {
            tracing::debug!(%blob, %error, "cannot remove an old copy");
        }
        let sink = store.parts.create_with(blob, NewBlob::copy_of(&tail, class)).await?;
        Ok(Self { guard, sink, tail, sums: BlockSums::new(), written: 0, rest: Bytes::new() })
    }

    /// Returns the number of the next slice, or `None` after the last one.
    pub(crate) fn next_slice(&self) -> Option<u32> {
        (self.written < self.tail.footer().length).then_some((self.written / SLICE_BYTES) as u32)
    }

    /// Verifies and writes the next bytes. They must fill whole buffers, or end the payload.
    pub(crate) async fn write(&mut self, store: &Store, bytes: &Bytes) -> Result<(), Error> {
        let (end, length) = (self.written + bytes.len() as u64, self.tail.footer().length);
        let fits = end == length || end < length && bytes.len().is_multiple_of(BUFFER_BYTES);
        if !fits || !self.tail.is_sound(bytes, self.written) {
            return Err(damaged(self.guard.id(), "its copy does not match its checksums"));
        }
        for chunk in bytes.chunks(BUFFER_BYTES) {
            self.sums.update(chunk);
            if chunk.len() < BUFFER_BYTES {
                self.rest = Bytes::copy_from_slice(chunk);
                break;
            }
            let mut buffer = match timeout(BUFFER_WAIT, store.transfers.upload_buffers.take()).await {
                Ok(buffer) => buffer?,
                Err(_) => {
                    self.sink.release().await?;
                    store.transfers.upload_buffers.take().await?
                }
            };
            buffer.fill_from(chunk);
            let writes = self.sink.write(buffer.share(), self.written);
            self.sink.settle(writes).await?;
            self.written += BUFFER_BYTES as u64;
        }
        self.written = end;
        // The next bytes may take long, and uploads of clients need the buffers.
        if end < length { self.sink.release().await } else { Ok(()) }
    }

    /// Makes the blob durable, and returns its guard.
    pub(crate) async fn finish(self, store: &Store) -> Result<BlobGuard, Error> {
        let Self { guard, sink, tail, sums, written, rest } = self;
        let footer = tail.footer();
        if written != footer.length {
            return Err(damaged(guard.id(), "its copy is incomplete"));
        }
        let end = Tail::new((guard.id(), footer.created), written, &rest, sums, footer.md5, tail.owner());
        store.blobs().finish(guard, sink, end).await
    }
}

impl BlobGuard {
    /// Adds the rows about the files of a copied blob to the transaction that references it.
    pub(crate) fn add_rows_of_copy(&self, store: &Store, transaction: &mut Transaction) {
        self.add_rows(store, transaction);
        // The blob went to the storage class of its upload, and its objects may have another one now.
        if store.has_classes() {
            transaction.put_empty(keys::recode(self.id()));
        }
    }

    /// The same for a blob that had other files before.
    pub(crate) fn replace_rows_of_copy(&self, store: &Store, transaction: &mut Transaction) {
        if !self.has_location() {
            store.local_volumes.put_location(transaction, self.id(), None);
        }
        self.add_rows_of_copy(store, transaction);
    }
}

/// Reads and verifies all bytes of a blob.
pub(crate) async fn read_whole<P: Throttle>(store: &Store, blob: BlobId, throttle: &P) -> Result<(), Error> {
    let mut reader = SliceReader::open(store, blob).await?;
    for number in 0..reader.count() {
        let (begun, slice) = (timer::now(), reader.read(number).await?);
        throttle.spent(slice.payload.0.len() as u64, timer::since(begun)).await;
    }
    Ok(())
}

fn damaged(blob: BlobId, reason: &str) -> Error {
    Error::Damaged { blob, reason: reason.to_owned() }
}
