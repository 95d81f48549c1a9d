//! Format of the objects of a part. `docs/internals/format.md` describes it too.
//!
//! ```text
//!   <blob>.0, <blob>.1, …   payload
//!   <blob>                  header, end of each earlier piece, tail of the part file, rest of the payload
//! ```

use std::ops::Range;

use bytes::Bytes;

use crate::base::BlobId;
use crate::volume::FOOTER_BYTES;
use crate::volume::PartTail;

const MAGIC: &[u8; 8] = b"HOLDHEAD";
/// Newest format that this release reads and writes.
const FORMAT: u32 = 1;

const AT_FORMAT: usize = 8;
const AT_TAIL_LENGTH: usize = AT_FORMAT + 4;
const AT_PIECES: usize = AT_TAIL_LENGTH + 4;
const AT_ENDS_CRC: usize = AT_PIECES + 4;
const AT_CRC: usize = AT_ENDS_CRC + 4;
/// Length of the header in bytes.
pub(super) const HEADER_BYTES: usize = AT_CRC + 4;

const _: () = assert!(HEADER_BYTES == 28, "docs/internals/format.md describes 28 bytes");

/// Name of the last object of a part.
pub(super) fn last_name(blob: BlobId) -> String {
    blob.to_string()
}

/// Name of an earlier piece.
pub(super) fn piece_name(blob: BlobId, number: usize) -> String {
    format!("{blob}.{number}")
}

/// Header of the last object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Header {
    tail_length: u32,
    /// Number of earlier pieces.
    pub(super) pieces: u32,
    ends_crc: u32,
}

impl Header {
    /// Returns the header and the ends of the earlier pieces. The tail of the part file follows.
    pub(super) fn encode(ends: &[u64], tail_length: usize) -> Bytes {
        let ends: Vec<u8> = ends.iter().flat_map(|end| end.to_le_bytes()).collect();
        let mut bytes = Vec::with_capacity(HEADER_BYTES + ends.len());
        bytes.extend_from_slice(MAGIC);
        for number in [FORMAT, tail_length as u32, (ends.len() / 8) as u32, crc32fast::hash(&ends)] {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        bytes.extend_from_slice(&crc32fast::hash(&bytes).to_le_bytes());
        bytes.extend_from_slice(&ends);
        bytes.into()
    }

    /// Decodes the header at the beginning of the last object.
    pub(super) fn decode(object: &[u8]) -> Result<Self, String> {
        let bytes = object.first_chunk::<HEADER_BYTES>().ok_or("the object is too short")?;
        let number = |at: usize| u32::from_le_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]]);
        if !bytes.starts_with(MAGIC) || crc32fast::hash(&bytes[..AT_CRC]) != number(AT_CRC) {
            return Err("the object has no valid header".to_owned());
        }
        match number(AT_FORMAT) {
            FORMAT => Ok(Self {
                tail_length: number(AT_TAIL_LENGTH),
                pieces: number(AT_PIECES),
                ends_crc: number(AT_ENDS_CRC),
            }),
            format => Err(format!("format {format} is newer than this release")),
        }
    }

    /// Returns the position of the tail in the last object.
    const fn tail_at(self) -> usize {
        HEADER_BYTES + self.pieces as usize * 8
    }

    /// Returns the position of the payload in the last object.
    pub(super) const fn payload_at(self) -> usize {
        self.tail_at() + self.tail_length as usize
    }
}

/// Description of a part: its tail, and the pieces of its payload.
pub(super) struct Layout {
    pub(super) tail: PartTail,
    /// End of each earlier piece in the payload.
    ends: Vec<u64>,
    /// Position of the payload in the last object.
    payload_at: u64,
}

/// Range of one object.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::store) struct ObjectRange {
    pub(in crate::store) name: String,
    pub(in crate::store) range: Range<u64>,
}

impl Layout {
    /// Decodes the beginning of the last object, which must contain everything before the payload.
    pub(super) fn decode(blob: BlobId, header: Header, object: &Bytes) -> Result<Self, String> {
        if object.len() < header.payload_at() || (header.tail_length as usize) < FOOTER_BYTES {
            return Err("the object is too short".to_owned());
        }
        let ends = &object[HEADER_BYTES..header.tail_at()];
        if crc32fast::hash(ends) != header.ends_crc {
            return Err("the checksum of the header is wrong".to_owned());
        }
        let (ends, _) = ends.as_chunks::<8>();
        let ends: Vec<u64> = ends.iter().map(|end| u64::from_le_bytes(*end)).collect();
        // This copy releases the memory of the payload that was read together with the tail.
        let tail = Bytes::copy_from_slice(&object[header.tail_at()..header.payload_at()]);
        let tail = PartTail::decode(blob, &tail)?;
        if !ends.is_sorted() || ends.last().is_some_and(|end| *end > tail.footer().length) {
            return Err("the pieces do not match the length of the payload".to_owned());
        }
        Ok(Self { tail, ends, payload_at: header.payload_at() as u64 })
    }

    /// Returns the position of the payload in the last object.
    pub(super) const fn payload_at(&self) -> u64 {
        self.payload_at
    }

    /// Returns the beginning of the last object's part of the payload.
    pub(super) fn last_start(&self) -> u64 {
        self.ends.last().copied().unwrap_or(0)
    }

    /// Returns where a range of the payload is, in order.
    pub(super) fn locate(&self, blob: BlobId, range: &Range<u64>) -> Vec<ObjectRange> {
        let mut located = Vec::new();
        let mut from = range.start;
        let mut number = self.ends.partition_point(|end| *end <= from);
        while from < range.end {
            let start = number.checked_sub(1).map_or(0, |before| self.ends[before]);
            let (name, end, offset) = match self.ends.get(number) {
                Some(end) => (piece_name(blob, number), range.end.min(*end), 0),
                None => (last_name(blob), range.end, self.payload_at),
            };
            located.push(ObjectRange { name, range: offset + from - start..offset + end - start });
            (from, number) = (end, number + 1);
        }
        located
    }
}

#[cfg(test)]
#[path = "format_tests.rs"]
mod tests;
