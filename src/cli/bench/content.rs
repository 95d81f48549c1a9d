//! Generator for request bodies: all bodies are random and different, at a low cost.
//!
//! A body repeats one shared random MiB, with 16 unique bytes in every 64 KiB. This prevents block
//! deduplication and compression, and it costs a copy of 16 bytes instead of the generation of all bytes.

use sha2::Digest as _;
use sha2::Sha256;

use holdall_core::base::Sha256Digest;
use holdall_core::sys::entropy::Entropy as _;
use holdall_core::sys::entropy::SeededEntropy;
use holdall_core::sys::entropy::SystemEntropy;

/// Size of the segments that are generated, sent or compared. It fits the second-level cache of current
/// machines.
pub const SEGMENT_BYTES: usize = 1 << 20;
/// Distance between the unique bytes of a body.
const STAMP_INTERVAL: usize = 64 << 10;
/// Seed of the shared bytes. It is constant, so that a later run can verify prepared objects.
const BASE_SEED: u64 = 0x686f_6c64_616c_6c21;

/// Generates the bodies of one worker in a reused buffer.
pub struct Content {
    segment: Vec<u8>,
}

impl Content {
    /// Returns a generator for bodies of up to `length_max` bytes. Smaller bodies need less memory.
    pub fn new(length_max: u64) -> Self {
        let length = usize::try_from(length_max).map_or(SEGMENT_BYTES, |length| length.min(SEGMENT_BYTES));
        let mut segment = vec![0; length];
        SeededEntropy::new(BASE_SEED).fill(&mut segment);
        Self { segment }
    }

    /// Returns the bytes `offset..offset + SEGMENT_BYTES` of the body with this id, or fewer at its end.
    /// `offset` is a multiple of [`SEGMENT_BYTES`].
    pub fn segment(&mut self, body_id: u64, length: u64, offset: u64) -> &[u8] {
        let length = length.saturating_sub(offset).min(self.segment.len() as u64) as usize;
        let segment = &mut self.segment[..length];
        for (index, block) in segment.chunks_mut(STAMP_INTERVAL).enumerate() {
            let place = offset / STAMP_INTERVAL as u64 + index as u64;
            let mut stamp = [0; 16];
            stamp[..8].copy_from_slice(&mix(body_id ^ mix(place)).to_le_bytes());
            stamp[8..].copy_from_slice(&mix(body_id.rotate_left(32) ^ place).to_le_bytes());
            let width = block.len().min(stamp.len());
            block[..width].copy_from_slice(&stamp[..width]);
        }
        segment
    }

    /// Returns the SHA-256 of the complete body with this id.
    pub fn sha256(&mut self, body_id: u64, length: u64) -> Sha256Digest {
        let mut digest = Sha256::new();
        let mut offset = 0;
        while offset < length {
            let segment = self.segment(body_id, length, offset);
            digest.update(segment);
            offset += segment.len() as u64;
        }
        digest.finalize().into()
    }
}

/// Mixes the bits of a number (the finalizer of SplitMix64). Different inputs have different results, and
/// similar inputs have very different results.
pub const fn mix(value: u64) -> u64 {
    let value = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let value = (value ^ (value >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let value = (value ^ (value >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    value ^ (value >> 31)
}

/// Returns a random number that is unique for this run.
pub fn random_number() -> u64 {
    let mut bytes = [0; 8];
    SystemEntropy.fill(&mut bytes);
    u64::from_le_bytes(bytes)
}

/// Fast generator for random object indexes. A call takes a few nanoseconds, and the distribution is good
/// enough for a benchmark.
pub struct Picker(u64);

impl Picker {
    /// Returns a generator with this seed.
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a number below `bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_add(1);
        ((u128::from(mix(self.0)) * u128::from(bound)) >> 64) as u64
    }
}

#[cfg(test)]
#[path = "content_tests.rs"]
mod tests;
