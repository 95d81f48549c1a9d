//! MD5 digests of bodies, of a single one or of many at once.
//!
//! MD5 uses most of the CPU time of a large upload. Each step needs the result of the previous one, so the digest of a
//! single body cannot be calculated faster. The digests of many uploads can be calculated together ([`lanes`]).

#![expect(unsafe_code, reason = "optional processor features and `asm!` can only be used in unsafe code")]

#[cfg(target_arch = "x86_64")]
mod avx2;
#[cfg(target_arch = "x86_64")]
mod avx512;
mod lanes;
#[cfg(all(target_arch = "aarch64", target_endian = "little"))]
mod neon;
mod rounds;
mod scalar;

use crate::base::Md5Digest;

use lanes::Block;
use lanes::PendingBlocks;
use lanes::State;

const BLOCK_BYTES: usize = 64;

/// Initial state of a digest (RFC 1321, section 3.3).
const INITIAL_STATE: State = [0x6745_2301, 0xefcd_ab89, 0x98ba_dcfe, 0x1032_5476];

/// Digest of the bytes that have arrived so far.
#[derive(Clone)]
pub(in crate::store) struct Md5 {
    state: State,
    /// Number of bytes so far.
    length: u64,
    /// Bytes of the last block while it is incomplete. Their number is the remainder of `length` by the block size.
    partial_block: Block,
}

impl Md5 {
    pub(in crate::store) const fn new() -> Self {
        Self { state: INITIAL_STATE, length: 0, partial_block: [0; BLOCK_BYTES] }
    }

    /// Adds the next bytes.
    pub(in crate::store) fn update(&mut self, bytes: &[u8]) {
        if let Some(pending) = self.take_blocks(bytes) {
            lanes::compress_one(pending);
        }
    }

    /// Adds the next bytes, except their complete blocks. The caller must compress the returned blocks next.
    fn take_blocks<'a>(&'a mut self, mut bytes: &'a [u8]) -> Option<PendingBlocks<'a>> {
        let filled = (self.length % BLOCK_BYTES as u64) as usize;
        self.length += bytes.len() as u64;
        if filled > 0 {
            let added = bytes.len().min(BLOCK_BYTES - filled);
            self.partial_block[filled..filled + added].copy_from_slice(&bytes[..added]);
            bytes = &bytes[added..];
            if filled + added < BLOCK_BYTES {
                return None;
            }
            md5::block_api::compress(&mut self.state, &[self.partial_block]);
        }
        let (blocks, rest) = bytes.as_chunks();
        self.partial_block[..rest.len()].copy_from_slice(rest);
        Some(PendingBlocks { state: &mut self.state, blocks })
    }

    /// Returns the digest of all bytes.
    pub(in crate::store) fn finish(mut self) -> Md5Digest {
        let bits = self.length.wrapping_mul(8);
        // The padding is a 1 bit, then zeros up to eight bytes before the end of a block, then the length in bits
        // (RFC 1321, sections 3.1 and 3.2).
        let mut padding = [0; 2 * BLOCK_BYTES];
        padding[0] = 0x80;
        let filled = (self.length % BLOCK_BYTES as u64) as usize;
        let zeros_end = if filled < 56 { 56 - filled } else { 120 - filled };
        padding[zeros_end..zeros_end + 8].copy_from_slice(&bits.to_le_bytes());
        self.update(&padding[..zeros_end + 8]);
        let mut digest = [0; 16];
        for (bytes, word) in digest.as_chunks_mut().0.iter_mut().zip(self.state) {
            *bytes = word.to_le_bytes();
        }
        digest
    }
}

/// Adds the next bytes of each message to its digest.
pub(in crate::store) fn update_many<'a>(messages: impl Iterator<Item = (&'a mut Md5, &'a [u8])>) {
    let mut pending = messages.filter_map(|(md5, bytes)| md5.take_blocks(bytes));
    let Some(first) = pending.next() else { return };
    match pending.next() {
        // A server with little load usually has a single message. It needs no list.
        None => lanes::compress_one(first),
        Some(second) => lanes::compress_many([first, second].into_iter().chain(pending).collect()),
    }
}

/// Returns the digests of complete messages. Benchmarks use it to measure [`update_many`].
pub fn of_many<'a>(messages: impl Iterator<Item = &'a [u8]>) -> Vec<Md5Digest> {
    let messages: Vec<&[u8]> = messages.collect();
    let mut running = vec![Md5::new(); messages.len()];
    update_many(running.iter_mut().zip(messages));
    running.into_iter().map(Md5::finish).collect()
}

#[cfg(test)]
#[path = "md5_tests.rs"]
mod tests;
