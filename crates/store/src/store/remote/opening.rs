//! Opens a part for a download: reads its checksums, and finds out which objects contain its payload.
//!
//! In a part store, this is the head of the last object. The rest of the payload follows the head. So a download that needs
//! much of the part reads on, and no object is requested twice.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use bytes::BytesMut;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use futures_util::future::Shared;

use super::RemoteStorage;
use super::connection::Connection;
use super::format::HEADER_BYTES;
use super::format::Header;
use super::format::Layout;
use super::format::ObjectRange;
use super::format::last_name;
use super::health::StorageRole;
use super::recent_parts::RecentParts;
use super::sink::PIECE_BYTES;
use super::transfer::ReadFailure;
use super::transfer::Transfer;
use super::transfer::TransferMemory;
use crate::base::BlobId;
use crate::store::Error;
use crate::store::Settings;
use crate::store::archive;
use crate::volume::BLOCK_BYTES;
use crate::volume::BUFFER_BYTES;
use crate::volume::PartTail;

/// Bytes of a head without its tables. The owner section is rarely longer; if it is, the head is requested again.
const HEAD_BASE_BYTES: u64 = 8 << 10;

/// Maximum of the payload in the last object: a piece, and a buffer that is not full.
const REST_BYTES_MAX: u64 = (PIECE_BYTES + BUFFER_BYTES) as u64;

/// Place of the parts of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum PartLocation {
    PartStore,
    /// The archived object with this id.
    Archive(BlobId),
}

/// Ranges of one part that a download needs, in order.
pub(super) struct WantedPart {
    pub(super) location: PartLocation,
    pub(super) blob: BlobId,
    /// Length of the payload before compression, according to the metadata. The ranges are in these bytes.
    pub(super) length: u64,
    pub(super) ranges: Vec<Range<u64>>,
}

/// Checksums of a part, and the places of its payload.
pub(super) enum PartMap {
    Pieces(Layout),
    /// Id of the archived object, and the tail.
    Slices(BlobId, PartTail),
}

/// Open part, as downloads can share it.
#[derive(Clone)]
pub(super) struct SharedPart {
    pub(super) map: Arc<PartMap>,
    pub(super) rest: Option<SharedRest>,
}

/// Payload of the last object in memory, which may still be arriving.
#[derive(Clone)]
pub(super) struct SharedRest {
    /// Its range in the last object.
    pub(super) range: Range<u64>,
    pub(super) bytes: Shared<BoxFuture<'static, Result<Bytes, ReadFailure>>>,
}

/// An open part, and the transfer of its last object if the download can read on there.
pub(super) type Opening = BoxFuture<'static, Result<(SharedPart, Option<Transfer>), ReadFailure>>;

/// Opens the parts in one remote storage.
pub(in crate::store) struct PartOpener {
    pub(super) connection: Arc<Connection>,
    pub(super) recent: RecentParts,
}

impl WantedPart {
    /// Returns an estimate of the length of the head: a checksum for each block, and the end of a piece for each buffer.
    pub(super) const fn head_bytes(&self) -> u64 {
        HEAD_BASE_BYTES + self.length / BLOCK_BYTES as u64 * 4 + self.length / BUFFER_BYTES as u64 * 8
    }

    /// Returns the number of bytes that are requested to open the part and to read on. `None` if the ranges are so short that
    /// more than half of these bytes may be wasted.
    pub(super) fn bytes_with_rest(&self) -> Option<u64> {
        let rest = self.length.min(REST_BYTES_MAX);
        let block = BLOCK_BYTES as u64;
        let blocks = |range: &Range<u64>| (range.end.div_ceil(block) - range.start / block) * block;
        let is_useful = 2 * self.ranges.iter().map(blocks).sum::<u64>() >= rest;
        (is_useful && self.location == PartLocation::PartStore).then(|| self.head_bytes() + rest)
    }

    /// Returns whether other requests probably need the same part soon. Clients download large objects in many ranges.
    fn is_shared(&self) -> bool {
        let is_whole = self.ranges.iter().map(|range| range.end - range.start).sum::<u64>() >= self.length;
        let is_one_request = self.length <= PIECE_BYTES as u64 && self.bytes_with_rest().is_some();
        !is_whole && !is_one_request
    }
}

impl PartMap {
    pub(super) const fn tail(&self) -> &PartTail {
        match self {
            Self::Pieces(layout) => &layout.tail,
            Self::Slices(_, tail) => tail,
        }
    }

    /// Returns where the blocks of a range of the payload are, in order.
    pub(super) fn locate(&self, range: &Range<u64>) -> Vec<ObjectRange> {
        let (blob, blocks) = (self.tail().footer().id, self.tail().blocks_of(range));
        match self {
            Self::Pieces(layout) => layout.locate(blob, &blocks),
            Self::Slices(archived, _) => archive::remote::locate(*archived, blob, &blocks),
        }
    }
}

impl PartOpener {
    pub(super) fn new(connection: Arc<Connection>) -> Arc<Self> {
        Arc::new(Self { connection, recent: RecentParts::default() })
    }

    /// Connects to an archive. Sends no request.
    pub(in crate::store) fn of_archive(
        storage: Arc<dyn RemoteStorage>,
        settings: &Settings,
    ) -> Result<Arc<Self>, Error> {
        // There are four store threads for each worker, because they wait for disks. These do not.
        let connection = Connection::new(storage, StorageRole::Archive, (settings.threads / 4).max(1))?;
        Ok(Self::new(Arc::new(connection)))
    }

    /// Starts to open a part. `memory` is for [`WantedPart::bytes_with_rest`].
    pub(super) fn open(self: &Arc<Self>, wanted: &WantedPart, memory: Option<TransferMemory>) -> Opening {
        let is_whole = |memory: &TransferMemory| matches!(memory, TransferMemory::Whole(_));
        if !wanted.is_shared() {
            // The tags of an encrypted part are at its end, and are needed first.
            let keeps_rest = wanted.ranges.len() > 1 && memory.as_ref().is_some_and(is_whole);
            return self.request(wanted, memory, keeps_rest);
        }
        let memory = memory.filter(is_whole);
        let shared = self.recent.get_or_open(wanted, memory.is_some(), || {
            self.request(wanted, memory, true).map(|opened| opened.map(|(part, _)| part)).boxed()
        });
        let (opener, key) = (Arc::clone(self), (wanted.location, wanted.blob));
        let is_last = wanted.ranges.last().is_some_and(|range| range.end == wanted.length);
        Box::pin(async move {
            let part = shared.await?;
            if is_last {
                opener.recent.release_rest(key, &part);
            }
            Ok((part, None))
        })
    }

    /// Sends the request that opens a part. With `keeps_rest`, the payload that is read on goes into shared memory.
    fn request(&self, wanted: &WantedPart, memory: Option<TransferMemory>, keeps_rest: bool) -> Opening {
        let (connection, blob) = (Arc::clone(&self.connection), wanted.blob);
        if let PartLocation::Archive(archived) = wanted.location {
            return open_archived(&connection, archived, blob);
        }
        let length = wanted.bytes_with_rest().filter(|_| memory.is_some());
        let object = ObjectRange { name: last_name(blob), range: 0..length.unwrap_or(wanted.head_bytes()) };
        let mut transfer =
            Transfer::start(&connection, object, memory.unwrap_or(TransferMemory::Whole(None)));
        Box::pin(async move {
            let layout = read_head(&connection, blob, &mut transfer).await?;
            let end = layout.payload_at() + layout.tail.footer().length - layout.last_start();
            let range = layout.payload_at()..end.min(transfer.unread.range.end);
            let map = Arc::new(PartMap::Pieces(layout));
            Ok(match length.filter(|_| !range.is_empty()) {
                None => (SharedPart { map, rest: None }, None),
                Some(_) if keeps_rest => (SharedPart { map, rest: Some(keep(transfer, range)) }, None),
                Some(_) => (SharedPart { map, rest: None }, Some(transfer)),
            })
        })
    }
}

/// Reads everything before the payload of the last object.
async fn read_head(
    connection: &Connection,
    blob: BlobId,
    transfer: &mut Transfer,
) -> Result<Layout, ReadFailure> {
    let mut head = BytesMut::new();
    transfer.read_until(HEADER_BYTES as u64, &mut head).await?;
    let header = Header::decode(&head).map_err(ReadFailure::Damaged)?;
    let end = header.payload_at() as u64;
    if end > transfer.unread.range.end {
        let object = ObjectRange { name: last_name(blob), range: HEADER_BYTES as u64..end };
        *transfer = Transfer::start(connection, object, TransferMemory::Whole(None));
    }
    transfer.read_until(end, &mut head).await?;
    Layout::decode(blob, header, &head.freeze()).map_err(ReadFailure::Damaged)
}

/// Returns the next bytes of a transfer as shared memory.
fn keep(mut transfer: Transfer, range: Range<u64>) -> SharedRest {
    /// Bytes that keep their loan for as long as a slice of them exists.
    struct LentBytes {
        bytes: BytesMut,
        _memory: TransferMemory,
    }
    impl AsRef<[u8]> for LentBytes {
        fn as_ref(&self) -> &[u8] {
            &self.bytes
        }
    }
    let end = range.end;
    let bytes = async move {
        let mut bytes = BytesMut::new();
        transfer.read_until(end, &mut bytes).await?;
        Ok(Bytes::from_owner(LentBytes { bytes, _memory: transfer.memory }))
    };
    SharedRest { range, bytes: bytes.boxed().shared() }
}

/// Sends the request for the tail of a part file in the archive.
fn open_archived(connection: &Connection, archived: BlobId, blob: BlobId) -> Opening {
    let name = move || archive::remote::tail(archived, blob);
    let response = connection.start(async move |storage| storage.get(&name(), None).await);
    Box::pin(async move {
        let bytes = response.wait().await?.ok_or_else(|| ReadFailure::missing(&name()))?;
        let tail = PartTail::decode(blob, &bytes);
        let tail = tail.map_err(|reason| ReadFailure::Damaged(format!("the object {}: {reason}", name())))?;
        Ok((SharedPart { map: Arc::new(PartMap::Slices(archived, tail)), rest: None }, None))
    })
}
