//! Folds a message into 256 bytes with the same CRC64NVME, by carry-less multiplication in 256-bit registers.

#![expect(unsafe_code, reason = "optional processor features can only be used in unsafe code")]

use std::arch::x86_64::__m256i;
use std::arch::x86_64::_mm256_clmulepi64_epi128;
use std::arch::x86_64::_mm256_set_epi64x;
use std::arch::x86_64::_mm256_xor_si256;
use std::mem::transmute;

use crc_fast::CrcAlgorithm;
use crc_fast::Digest;

use super::CRC64_NVME;

const BLOCK_BYTES: usize = 256;

type Block = [u8; BLOCK_BYTES];
type Vectors = [__m256i; 8];

/// Factors that move the first and the second half of 128 bits forward by one block. The product of two reflected values has one
/// more factor x, so the exponents are one less than the distances.
const FIRST_FACTOR: i64 = CRC64_NVME.power_of_x(8 * BLOCK_BYTES as u128 + 63).cast_signed();
const SECOND_FACTOR: i64 = CRC64_NVME.power_of_x(8 * BLOCK_BYTES as u128 - 1).cast_signed();

/// Returns whether [`update`] is faster than the crate.
pub(super) fn is_faster(bytes: &[u8]) -> bool {
    bytes.len() >= 16 * BLOCK_BYTES && !is_x86_feature_detected!("avx512vl")
}

/// Adds the complete blocks to the digest, if the processor has the instructions. Returns the bytes that are not added.
pub(super) fn update<'a>(digest: &mut Digest, bytes: &'a [u8]) -> &'a [u8] {
    let ([first, others @ ..], rest) = bytes.as_chunks() else { return bytes };
    if !is_x86_feature_detected!("avx2") || !is_x86_feature_detected!("vpclmulqdq") {
        return bytes;
    }
    // SAFETY: the processor has both features.
    let folded = unsafe { fold(digest.get_state(), first, others) };
    *digest = Digest::new_with_init_state(CrcAlgorithm::Crc64Nvme, 0);
    digest.update(&folded);
    rest
}

#[target_feature(enable = "avx2,vpclmulqdq")]
fn fold(state: u64, first: &Block, others: &[Block]) -> Block {
    // SAFETY: both types have the same size, and all bit patterns are valid.
    let load = |block: &Block| unsafe { transmute::<Block, Vectors>(*block) };
    let factors = _mm256_set_epi64x(SECOND_FACTOR, FIRST_FACTOR, SECOND_FACTOR, FIRST_FACTOR);
    let mut sums = load(first);
    sums[0] = _mm256_xor_si256(sums[0], _mm256_set_epi64x(0, 0, 0, state.cast_signed()));
    for block in others {
        for (sum, next) in sums.iter_mut().zip(&load(block)) {
            let first_half = _mm256_clmulepi64_epi128::<0x00>(*sum, factors);
            let second_half = _mm256_clmulepi64_epi128::<0x11>(*sum, factors);
            *sum = _mm256_xor_si256(_mm256_xor_si256(first_half, *next), second_half);
        }
    }
    // SAFETY: as above.
    unsafe { transmute::<Vectors, Block>(sums) }
}
