//! The format of a pack: a blob whose payload is the part files of many small blobs, and an index of them.
//!
//! ```text
//!   payload   member | member | … | index
//!   member    payload, block table, owner section and footer, exactly as in a copy of that blob
//!   index     for each member: id (16) | length of its payload (4) | length of the rest (4)
//!   owner     mark (1) | number of entries in the index (4)
//! ```
//!
//! An entry whose rest is empty describes zeros between two members.

use std::ops::Range;

use bytes::Bytes;

use super::BUFFER_BYTES;
use super::BlockSums;
use super::PartTail;
use super::Tail;
use crate::base::BlobId;
use crate::base::Timestamp;

/// First byte of the owner section of a pack. No record of an owner has this format number.
const PACK_MARK: u8 = 0x81;

/// Length of an entry of the index.
const ENTRY_BYTES: usize = 24;

/// Length of a cell of a large pack, and the longest gap that is left at its end.
const CELL_BYTES: usize = BUFFER_BYTES;
const GAP_BYTES_MAX: usize = CELL_BYTES / 12;

/// Position of a member in the payload of a pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PackEntry {
    pub blob: BlobId,
    pub offset: u64,
    pub payload_bytes: u32,
    /// Length of block table, owner section and footer.
    pub tail_bytes: u32,
}

impl PackEntry {
    /// Returns the length of the member.
    pub const fn bytes(&self) -> u64 {
        self.payload_bytes as u64 + self.tail_bytes as u64
    }

    /// Returns the position of the member's payload.
    pub const fn payload(&self) -> Range<u64> {
        self.offset..self.offset + self.payload_bytes as u64
    }

    /// Returns the position of everything after the member's payload.
    pub const fn tail(&self) -> Range<u64> {
        self.payload().end..self.offset + self.bytes()
    }

    /// Decodes the bytes at [`Self::tail`].
    ///
    /// # Errors
    /// Returns the reason why they are not the tail of this member.
    pub fn decode_tail(&self, bytes: &Bytes) -> Result<PartTail, &'static str> {
        let tail = PartTail::decode(self.blob, bytes)?;
        let has_length = tail.footer().length == u64::from(self.payload_bytes);
        has_length.then_some(tail).ok_or("its footer has another length than its place in the pack")
    }

    /// Decodes an index that begins at `offset` of a pack. Returns `None` unless its entries fill the bytes before it.
    pub fn decode_index(index: &[u8], offset: u64) -> Option<Vec<Self>> {
        let (entries, []) = index.as_chunks::<ENTRY_BYTES>() else { return None };
        let (mut decoded, mut end) = (Vec::with_capacity(entries.len()), 0);
        for entry in entries {
            let (blob, lengths) = entry.split_first_chunk()?;
            let ([payload, tail], []) = lengths.as_chunks() else { return None };
            let entry = Self {
                blob: BlobId::from_bytes(*blob),
                offset: end,
                payload_bytes: u32::from_le_bytes(*payload),
                tail_bytes: u32::from_le_bytes(*tail),
            };
            end = end.checked_add(entry.bytes())?;
            decoded.extend((entry.tail_bytes > 0).then_some(entry));
        }
        (end == offset).then_some(decoded)
    }
}

impl PartTail {
    /// Returns the position of the index in the payload, or `None` if the blob is no pack.
    #[doc(hidden)]
    pub fn pack_index(&self) -> Option<Range<u64>> {
        let entries = u32::from_le_bytes(self.owner().strip_prefix(&[PACK_MARK])?.try_into().ok()?);
        let end = self.footer().length;
        Some(end.checked_sub(u64::from(entries) * ENTRY_BYTES as u64)?..end)
    }
}

/// The members of a new pack, in memory.
#[derive(Default)]
pub struct PackContent {
    pieces: Vec<Bytes>,
    index: Vec<u8>,
    member_bytes: u64,
    gap_bytes: u64,
}

impl PackContent {
    /// Appends a member, which must be shorter than 4 GiB, and returns its position.
    pub fn add(&mut self, blob: BlobId, payload: Bytes, tail: Bytes) -> PackEntry {
        let (payload_bytes, tail_bytes) = (payload.len() as u32, tail.len() as u32);
        let entry = PackEntry { blob, offset: self.member_bytes + self.gap_bytes, payload_bytes, tail_bytes };
        self.index.extend(blob.as_bytes());
        self.index.extend([payload_bytes, tail_bytes].into_iter().flat_map(u32::to_le_bytes));
        self.pieces.extend([payload, tail]);
        *(if tail_bytes > 0 { &mut self.member_bytes } else { &mut self.gap_bytes }) += entry.bytes();
        entry
    }

    /// Skips a short rest of a cell before a payload that fills most of one. A read of it then needs one volume instead of two.
    pub fn align_for(&mut self, payload_bytes: usize) {
        let end = (self.member_bytes + self.gap_bytes) as usize;
        let gap = end.next_multiple_of(CELL_BYTES) - end;
        if (1..=GAP_BYTES_MAX).contains(&gap) && (CELL_BYTES / 2..=CELL_BYTES).contains(&payload_bytes) {
            self.add(BlobId::from_bytes([0; 16]), vec![0; gap].into(), Bytes::new());
        }
    }

    /// Returns the total length of the members.
    pub const fn member_bytes(&self) -> u64 {
        self.member_bytes
    }

    /// Returns the length of the payload.
    pub fn length(&self) -> u64 {
        self.member_bytes + self.gap_bytes + self.index.len() as u64
    }

    /// Returns the payload, in pieces.
    pub fn pieces(&self) -> impl Iterator<Item = &[u8]> {
        self.pieces.iter().map(|piece| &piece[..]).chain([&self.index[..]])
    }

    /// Returns the tail of the pack, which includes the payload after the first `written` bytes.
    pub fn tail(&self, pack: (BlobId, Timestamp), written: u64) -> Tail {
        let (mut sums, mut rest, mut skipped) = (BlockSums::new(), Vec::new(), written as usize);
        for piece in self.pieces() {
            sums.update(piece);
            rest.extend(piece.get(skipped..));
            skipped = skipped.saturating_sub(piece.len());
        }
        let entries = (self.index.len() / ENTRY_BYTES) as u32;
        let owner = [&[PACK_MARK][..], &entries.to_le_bytes()].concat();
        // Each member has its own MD5.
        Tail::of_pieces(pack, self.length(), &rest, sums, [0; 16], &owner)
    }
}

#[cfg(test)]
#[path = "pack_tests.rs"]
mod tests;
