//! Reads a part file in the slices of a backup, from this store or from the archive. Its futures are not `Send`, unlike those
//! of [`SliceReader`].

use bytes::Bytes;

use super::remote::read_encoded_tail;
use super::remote::read_range;
use crate::base::BlobId;
use crate::meta::transfer::RawBytes;
use crate::store::Error;
use crate::store::Store;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::blob::SLICE_BYTES;
use crate::store::transfer::blob::SliceReader;
use crate::store::transfer::blob::slice_count;
use crate::volume::PartTail;

/// An open part file.
pub(crate) enum SliceSource<'a> {
    Stored(Box<SliceReader<'a>>),
    Archived { store: &'a Store, id: BlobId, blob: BlobId, tail: Box<PartTail>, encoded_tail: Bytes },
}

impl<'a> SliceSource<'a> {
    /// Opens a blob of this store, or of the archived version with this id.
    pub(crate) async fn open(
        store: &'a Store,
        archived: Option<BlobId>,
        blob: BlobId,
    ) -> Result<Self, Error> {
        let Some(id) = archived else {
            return Ok(Self::Stored(Box::new(SliceReader::open(store, blob).await?)));
        };
        let read = read_encoded_tail(store.archive()?.remote.as_ref(), (id, blob)).await;
        let (tail, encoded_tail) = read.inspect_err(|error| store.archive_queue().note_error(id, error))?;
        Ok(Self::Archived { store, id, blob, tail: Box::new(tail), encoded_tail })
    }

    pub(crate) fn count(&self) -> u32 {
        match self {
            Self::Stored(reader) => reader.count(),
            Self::Archived { tail, .. } => slice_count(tail.footer().length),
        }
    }

    /// Reads and verifies a slice.
    pub(crate) async fn read(&mut self, number: u32) -> Result<BlobSlice, Error> {
        match self {
            Self::Stored(reader) => reader.read(number).await,
            Self::Archived { store, id, blob, tail, encoded_tail } => {
                let start = u64::from(number) * SLICE_BYTES;
                let range = start..tail.footer().length.min(start + SLICE_BYTES);
                let read = read_range(store.archive()?.remote.as_ref(), (*id, *blob), tail, range).await;
                let payload =
                    RawBytes(read.inspect_err(|error| store.archive_queue().note_error(*id, error))?);
                let tail = RawBytes(if number == 0 { encoded_tail.clone() } else { Bytes::new() });
                Ok(BlobSlice { blob: *blob, number, tail, payload })
            }
        }
    }
}
