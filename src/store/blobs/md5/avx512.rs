//! MD5 with AVX-512, which has one instruction for a rotation and one for the function of a round.

/// Defines `add_mixed` and `rotate`. The binary numbers are the truth tables of the functions F, G, H and I of RFC 1321, for the
/// inputs 111 down to 000.
macro_rules! mix_and_rotate {
    ($feature:literal, $class:ident, $ternary:ident, $rotate:ident) => {
        #[inline]
        #[target_feature(enable = $feature)]
        fn add_mixed<const ROUND: usize>(sum: Vector, b: Vector, c: Vector, d: Vector) -> Vector {
            let mixed = match ROUND {
                0 => $ternary::<0b1100_1010>(b, c, d),
                1 => $ternary::<0b1110_0100>(b, c, d),
                2 => $ternary::<0b1001_0110>(b, c, d),
                _ => $ternary::<0b0011_1001>(b, c, d),
            };
            add(opaque!($class, sum), mixed)
        }

        #[inline]
        #[target_feature(enable = $feature)]
        fn add_rotated(b: Vector, sum: Vector, by: u32) -> Vector {
            add(b, $rotate(sum, splat(by)))
        }
    };
}

/// Sixteen lanes.
pub(super) mod sixteen {
    use std::arch::x86_64::__m512i;
    use std::arch::x86_64::_mm512_add_epi32;
    use std::arch::x86_64::_mm512_rolv_epi32;
    use std::arch::x86_64::_mm512_set1_epi32;
    use std::arch::x86_64::_mm512_shuffle_i32x4;
    use std::arch::x86_64::_mm512_ternarylogic_epi32;
    use std::arch::x86_64::_mm512_unpackhi_epi32;
    use std::arch::x86_64::_mm512_unpackhi_epi64;
    use std::arch::x86_64::_mm512_unpacklo_epi32;
    use std::arch::x86_64::_mm512_unpacklo_epi64;

    use crate::store::blobs::md5::Block;
    use crate::store::blobs::md5::rounds::define_advance;
    use crate::store::blobs::md5::rounds::opaque;

    type Vector = __m512i;
    type Words<'a> = [Vector; 16];
    const LANES: usize = 16;

    define_advance!("avx512f");

    mix_and_rotate!("avx512f", zmm_reg, _mm512_ternarylogic_epi32, _mm512_rolv_epi32);

    #[inline]
    #[target_feature(enable = "avx512f")]
    fn add(left: Vector, right: Vector) -> Vector {
        _mm512_add_epi32(left, right)
    }

    #[inline]
    #[target_feature(enable = "avx512f")]
    fn splat(word: u32) -> Vector {
        _mm512_set1_epi32(word.cast_signed())
    }

    #[inline(always)]
    const fn word(words: &Words<'_>, at: usize) -> Vector {
        words[at]
    }

    /// Transposes the blocks: each returned vector contains the same word of every lane's block. To load the words one by
    /// one would take longer than the compression.
    #[inline]
    #[target_feature(enable = "avx512f")]
    fn words(blocks: &[&Block; 16]) -> [__m512i; 16] {
        // `blocks.map` would copy the blocks first, which makes the whole compression take half as long again.
        // SAFETY: both types have 64 bytes, and all bit patterns are valid.
        let rows: [__m512i; 16] = std::array::from_fn(|lane| unsafe { std::mem::transmute(*blocks[lane]) });
        let pairs: [__m512i; 16] = std::array::from_fn(|at| {
            let (first, second) = (rows[at & !1], rows[at | 1]);
            match at % 2 {
                0 => _mm512_unpacklo_epi32(first, second),
                _ => _mm512_unpackhi_epi32(first, second),
            }
        });
        // Each vector contains every fourth word of four rows.
        let fours: [__m512i; 16] = std::array::from_fn(|at| {
            let (rows, word) = (at & !3, at % 4);
            let (first, second) = (pairs[rows + word / 2], pairs[rows + word / 2 + 2]);
            match word % 2 {
                0 => _mm512_unpacklo_epi64(first, second),
                _ => _mm512_unpackhi_epi64(first, second),
            }
        });
        std::array::from_fn(|word| {
            let (quarter, word) = (word / 4, word % 4);
            let (upper, lower) = match quarter / 2 {
                0 => (
                    _mm512_shuffle_i32x4::<0b01_00_01_00>(fours[word], fours[4 + word]),
                    _mm512_shuffle_i32x4::<0b01_00_01_00>(fours[8 + word], fours[12 + word]),
                ),
                _ => (
                    _mm512_shuffle_i32x4::<0b11_10_11_10>(fours[word], fours[4 + word]),
                    _mm512_shuffle_i32x4::<0b11_10_11_10>(fours[8 + word], fours[12 + word]),
                ),
            };
            match quarter % 2 {
                0 => _mm512_shuffle_i32x4::<0b10_00_10_00>(upper, lower),
                _ => _mm512_shuffle_i32x4::<0b11_01_11_01>(upper, lower),
            }
        })
    }
}

/// Eight lanes, in the registers of AVX2.
pub(super) mod eight {
    use std::arch::x86_64::_mm256_rolv_epi32;
    use std::arch::x86_64::_mm256_ternarylogic_epi32;

    use crate::store::blobs::md5::Block;
    use crate::store::blobs::md5::avx2::LANES;
    use crate::store::blobs::md5::avx2::Vector;
    use crate::store::blobs::md5::avx2::Words;
    use crate::store::blobs::md5::avx2::add;
    use crate::store::blobs::md5::avx2::splat;
    use crate::store::blobs::md5::avx2::word;
    use crate::store::blobs::md5::avx2::words;
    use crate::store::blobs::md5::rounds::define_advance;
    use crate::store::blobs::md5::rounds::opaque;

    define_advance!("avx2,avx512f,avx512vl");
    mix_and_rotate!("avx2,avx512f,avx512vl", ymm_reg, _mm256_ternarylogic_epi32, _mm256_rolv_epi32);
}
