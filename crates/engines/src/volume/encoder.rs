//! Cuts a payload into shards while it arrives. Only the parity of one stripe stays in memory.

use std::sync::Arc;

use bytes::Bytes;

use super::AlignedBuffer;
use super::BUFFER_BYTES;
use super::BlockSums;
use super::BufferPool;
use super::ShardId;
use super::Tail;
use crate::base::ErasureCode;

/// Bytes that must be written to one shard.
pub struct ShardWrite {
    pub index: usize,
    pub offset: u64,
    pub bytes: Bytes,
}

/// Encoder of one blob.
pub struct ShardEncoder {
    code: ErasureCode,
    /// Number of payload bytes so far.
    length: u64,
    /// Parity cells of the incomplete stripe. The list is empty between two stripes.
    parity: Vec<AlignedBuffer>,
    /// Block checksums of each parity shard. Data shards have the checksums of the payload.
    sums: Vec<BlockSums>,
    pool: Arc<BufferPool>,
}

impl ShardEncoder {
    /// Creates an encoder. Long parity cells use buffers of `pool`.
    pub fn new(code: ErasureCode, pool: Arc<BufferPool>) -> Self {
        let sums = (0..code.parity).map(|_| BlockSums::new()).collect();
        Self { code, length: 0, parity: Vec::new(), sums, pool }
    }

    /// Adds the bytes at `offset`. Returns `None` unless they follow the previous ones.
    pub fn add(&mut self, bytes: &Bytes, offset: u64) -> Option<Vec<ShardWrite>> {
        if offset != self.length {
            return None;
        }
        let (code, mut writes) = (self.code, Vec::new());
        for piece in code.pieces(offset..offset + bytes.len() as u64) {
            let bytes =
                bytes.slice((piece.range.start - offset) as usize..(piece.range.end - offset) as usize);
            if self.parity.is_empty() {
                self.parity = (0..code.parity).map(|_| self.zeroed_cell()).collect();
            }
            let at = (piece.offset % code.cell_bytes()) as usize;
            let cells = self.parity.iter_mut().map(|cell| &mut cell.bytes_mut()[at..at + bytes.len()]);
            code.add_to_parity(piece.index, &bytes, &mut cells.collect::<Vec<_>>())?;
            writes.push(ShardWrite { index: piece.index, offset: piece.offset, bytes });
            self.length = piece.range.end;
            if self.length.is_multiple_of(code.cell_bytes() * u64::from(code.data)) {
                self.close_stripe(&mut writes);
            }
        }
        Some(writes)
    }

    /// Adds the rest of the payload, and returns the tail of each shard.
    pub fn finish(mut self, tail: Tail) -> Option<Vec<Tail>> {
        let (blob, offset) = (tail.footer().id, tail.offset);
        let (rest, whole) = tail.into_rest_and_tail();
        let whole = super::PartTail::decode(blob, &whole).ok()?;
        let mut writes = self.add(&rest, offset)?;
        self.close_stripe(&mut writes);
        let (code, mut parity_sums) = (self.code, self.sums.into_iter());
        let tail = |index: usize| {
            let rest = writes.iter().filter(|write| write.index == index).map(|write| &write.bytes[..]);
            let sums = if index < code.needed() { None } else { parity_sums.next() };
            Tail::of_shard(ShardId::new(code, index), &whole, &rest.collect::<Vec<_>>(), sums)
        };
        Some((0..code.width()).map(tail).collect())
    }

    /// Ends the stripe, and adds its parity to `writes`.
    fn close_stripe(&mut self, writes: &mut Vec<ShardWrite>) {
        let end = self.code.shard_length(0, self.length);
        let offset = end.saturating_sub(1) / self.code.cell_bytes() * self.code.cell_bytes();
        for (number, (mut cell, sums)) in self.parity.drain(..).zip(&mut self.sums).enumerate() {
            cell.truncate((end - offset) as usize);
            sums.update(cell.bytes());
            writes.push(ShardWrite {
                index: self.code.needed() + number,
                offset,
                bytes: Bytes::from_owner(cell),
            });
        }
    }

    fn zeroed_cell(&self) -> AlignedBuffer {
        let length = self.code.cell_bytes() as usize;
        let is_long = length >= BUFFER_BYTES / 2;
        let mut cell = if is_long { self.pool.take() } else { AlignedBuffer::with_capacity(length) };
        cell.extend(length).fill(0);
        cell
    }
}
