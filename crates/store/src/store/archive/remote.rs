//! Names of the files in the archive, and verified reads.
//!
//! ```text
//!   <id of the archived object>/<id of the part file>/00000   the first 16 MiB of the payload
//!                                                     00001   the next 16 MiB
//!                                                     tail    block table, owner, footer
//! ```
//! After the loss of all metadata, part files can be rebuilt from these files: the payload, then the tail.

use std::ops::Range;

use bytes::Bytes;
use bytes::BytesMut;

use super::ArchiveTier;
use crate::base::BlobId;
use crate::store::Error;
use crate::store::RemoteStorage;
use crate::store::remote::ObjectRange;
use crate::volume::PartTail;

/// Payload bytes of one slice. It fits into memory, and can be sent again after an error.
pub(super) const SLICE_BYTES: u64 = 16 << 20;

/// Returns the common prefix of all files of an archived object.
pub(super) fn prefix(archived: BlobId) -> String {
    format!("{archived}/")
}

fn slice(archived: BlobId, blob: BlobId, number: u64) -> String {
    format!("{archived}/{blob}/{number:05}")
}

/// Returns the name of the tail of a part file.
pub(in crate::store) fn tail(archived: BlobId, blob: BlobId) -> String {
    format!("{archived}/{blob}/tail")
}

/// Returns the archived object and the part file that a slice or tail belongs to.
pub(super) fn ids_in(name: &str) -> Option<(BlobId, BlobId)> {
    let (archived, blob) = name.rsplit_once('/')?.0.split_once('/')?;
    archived.parse().ok().zip(blob.parse().ok())
}

/// Returns where a range of the payload of a part file is, in order.
pub(in crate::store) fn locate(archived: BlobId, blob: BlobId, range: &Range<u64>) -> Vec<ObjectRange> {
    let in_slice = |number| {
        let begin = number * SLICE_BYTES;
        let range = range.start.saturating_sub(begin)..(range.end - begin).min(SLICE_BYTES);
        ObjectRange { name: slice(archived, blob, number), range }
    };
    let numbers = range.start / SLICE_BYTES..range.end.div_ceil(SLICE_BYTES);
    numbers.map(in_slice).filter(|located| !located.range.is_empty()).collect()
}

pub(super) fn unavailable(reason: String) -> Error {
    Error::unavailable(format!("the archive: {reason}"))
}

impl ArchiveTier {
    pub(super) async fn put_slice(
        &self,
        (archived, blob): (BlobId, BlobId),
        number: u64,
        pieces: Vec<Bytes>,
    ) -> Result<(), Error> {
        self.remote.put(&slice(archived, blob, number), pieces).await.map_err(unavailable)
    }

    pub(super) async fn put_tail(
        &self,
        (archived, blob): (BlobId, BlobId),
        bytes: Vec<u8>,
    ) -> Result<(), Error> {
        self.remote.put(&tail(archived, blob), vec![bytes.into()]).await.map_err(unavailable)
    }
}

/// Reads and verifies the tail of a part file in the archive.
pub(super) async fn read_tail(
    remote: &dyn RemoteStorage,
    (archived, blob): (BlobId, BlobId),
) -> Result<PartTail, Error> {
    read_encoded_tail(remote, (archived, blob)).await.map(|(tail, _)| tail)
}

/// The same, and also returns its bytes.
pub(super) async fn read_encoded_tail(
    remote: &dyn RemoteStorage,
    (archived, blob): (BlobId, BlobId),
) -> Result<(PartTail, Bytes), Error> {
    let name = tail(archived, blob);
    let bytes = remote.get(&name, None).await.map_err(unavailable)?.ok_or_else(|| missing(blob, &name))?;
    let decoded = PartTail::decode(blob, &bytes)
        .map_err(|reason| damaged(blob, format!("{name} in the archive: {reason}")))?;
    Ok((decoded, bytes))
}

/// Reads and verifies a range of the payload of a part file in the archive.
pub(super) async fn read_range(
    remote: &dyn RemoteStorage,
    (archived, blob): (BlobId, BlobId),
    tail: &PartTail,
    range: Range<u64>,
) -> Result<Bytes, Error> {
    let blocks = tail.blocks_of(&range);
    let mut read = BytesMut::new();
    let mut from = blocks.start;
    for ObjectRange { name, range: within } in locate(archived, blob, &blocks) {
        let end = from + within.end - within.start;
        let bytes = remote.get(&name, Some(within)).await.map_err(unavailable)?;
        let bytes = bytes.ok_or_else(|| missing(blob, &name))?;
        if bytes.len() as u64 != end - from || !tail.is_sound(&bytes, from) {
            return Err(damaged(blob, format!("{name} in the archive is damaged")));
        }
        if from == blocks.start && end == blocks.end {
            return Ok(bytes.slice((range.start - from) as usize..(range.end - from) as usize));
        }
        read.extend_from_slice(&bytes);
        from = end;
    }
    Ok(read.freeze().slice((range.start - blocks.start) as usize..(range.end - blocks.start) as usize))
}

fn missing(blob: BlobId, name: &str) -> Error {
    damaged(blob, format!("{name} is not in the archive"))
}

const fn damaged(blob: BlobId, reason: String) -> Error {
    Error::Damaged { blob, reason }
}
