//! MD5 in the eight lanes of AVX2.

use std::arch::x86_64::__m128i;
use std::arch::x86_64::__m256i;
use std::arch::x86_64::_mm_cvtsi32_si128;
use std::arch::x86_64::_mm256_add_epi32;
use std::arch::x86_64::_mm256_and_si256;
use std::arch::x86_64::_mm256_andnot_si256;
use std::arch::x86_64::_mm256_or_si256;
use std::arch::x86_64::_mm256_set_m128i;
use std::arch::x86_64::_mm256_set1_epi32;
use std::arch::x86_64::_mm256_sll_epi32;
use std::arch::x86_64::_mm256_srl_epi32;
use std::arch::x86_64::_mm256_unpackhi_epi32;
use std::arch::x86_64::_mm256_unpackhi_epi64;
use std::arch::x86_64::_mm256_unpacklo_epi32;
use std::arch::x86_64::_mm256_unpacklo_epi64;
use std::arch::x86_64::_mm256_xor_si256;

use super::Block;
use super::rounds::define_advance;
use super::rounds::opaque;

pub(super) type Vector = __m256i;
pub(super) type Words<'a> = [Vector; 16];
pub(super) const LANES: usize = 8;

define_advance!("avx2");

#[inline]
#[target_feature(enable = "avx2")]
pub(super) fn add(left: Vector, right: Vector) -> Vector {
    _mm256_add_epi32(left, right)
}

#[inline]
#[target_feature(enable = "avx2")]
pub(super) fn splat(word: u32) -> Vector {
    _mm256_set1_epi32(word.cast_signed())
}

/// AVX2 needs two shifts for a rotation. The left shift of a sum is the sum of the shifted terms, so it does not have to wait
/// for the addition. That makes a step as short as with a rotate instruction.
#[inline]
#[target_feature(enable = "avx2")]
pub(super) fn add_rotated(b: Vector, (early, late): (Vector, Vector), by: u32) -> Vector {
    let (left, right) = (_mm_cvtsi32_si128(by.cast_signed()), _mm_cvtsi32_si128(32 - by.cast_signed()));
    let sum = add(early, late);
    let low = _mm256_srl_epi32(sum, right);
    if by == 16 {
        // The compiler makes one shuffle of this.
        return add(b, _mm256_or_si256(_mm256_sll_epi32(sum, left), low));
    }
    let with_early = opaque!(ymm_reg, add(b, _mm256_sll_epi32(early, left)));
    add(opaque!(ymm_reg, add(with_early, _mm256_sll_epi32(late, left))), low)
}

/// Returns the two terms that the function in [`super::scalar`] adds.
#[inline]
#[target_feature(enable = "avx2")]
fn add_mixed<const ROUND: usize>(sum: Vector, b: Vector, c: Vector, d: Vector) -> (Vector, Vector) {
    let (early, late) = match ROUND {
        0 => (sum, _mm256_xor_si256(d, _mm256_and_si256(b, opaque!(ymm_reg, _mm256_xor_si256(c, d))))),
        1 => (add(sum, _mm256_andnot_si256(d, c)), _mm256_and_si256(b, d)),
        2 => (sum, _mm256_xor_si256(b, opaque!(ymm_reg, _mm256_xor_si256(c, d)))),
        _ => (sum, _mm256_xor_si256(c, _mm256_or_si256(b, _mm256_xor_si256(d, splat(u32::MAX))))),
    };
    (opaque!(ymm_reg, early), late)
}

#[inline(always)]
pub(super) const fn word(words: &Words<'_>, at: usize) -> Vector {
    words[at]
}

/// Transposes the blocks: each returned vector contains the same word of every lane's block. To load the words one by
/// one would take longer than the compression.
#[inline]
#[target_feature(enable = "avx2")]
pub(super) fn words(blocks: &[&Block; LANES]) -> [Vector; 16] {
    let mut words = [splat(0); 16];
    for (quarter, words) in words.as_chunks_mut().0.iter_mut().enumerate() {
        // Each row has four words of two lanes.
        let mut rows = [splat(0); 4];
        for (lane, row) in rows.iter_mut().enumerate() {
            *row = _mm256_set_m128i(four_words(blocks[lane + 4], quarter), four_words(blocks[lane], quarter));
        }
        let low = (_mm256_unpacklo_epi32(rows[0], rows[1]), _mm256_unpacklo_epi32(rows[2], rows[3]));
        let high = (_mm256_unpackhi_epi32(rows[0], rows[1]), _mm256_unpackhi_epi32(rows[2], rows[3]));
        *words = [
            _mm256_unpacklo_epi64(low.0, low.1),
            _mm256_unpackhi_epi64(low.0, low.1),
            _mm256_unpacklo_epi64(high.0, high.1),
            _mm256_unpackhi_epi64(high.0, high.1),
        ];
    }
    words
}

#[inline(always)]
const fn four_words(block: &Block, quarter: usize) -> __m128i {
    // SAFETY: both types have 64 bytes, and all bit patterns are valid.
    let quarters: [__m128i; 4] = unsafe { std::mem::transmute(*block) };
    quarters[quarter]
}
