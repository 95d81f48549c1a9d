//! MD5 with AVX-512, which has one instruction for a rotation and one for the function of a round.

/// Returns the function F, G, H or I of a round (RFC 1321). The binary numbers are their truth tables, for the inputs 111 down
/// to 000.
macro_rules! mix {
    ($ternary:ident, $round:expr, $b:expr, $c:expr, $d:expr) => {
        match $round {
            0 => $ternary::<0b1100_1010>($b, $c, $d),
            1 => $ternary::<0b1110_0100>($b, $c, $d),
            2 => $ternary::<0b1001_0110>($b, $c, $d),
            _ => $ternary::<0b0011_1001>($b, $c, $d),
        }
    };
}

/// Defines `add_mixed` and `add_rotated`.
macro_rules! mix_and_rotate {
    ($feature:literal, $class:ident, $ternary:ident, $rotate:ident) => {
        #[inline]
        #[target_feature(enable = $feature)]
        fn add_mixed<const ROUND: usize>(sum: Vector, b: Vector, c: Vector, d: Vector) -> Vector {
            add(opaque!($class, sum), mix!($ternary, ROUND, b, c, d))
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
    fn words(blocks: &[&Block; LANES]) -> [Vector; 16] {
        // Each vector contains every fourth word of four lanes.
        let mut fours = [[splat(0); 4]; 4];
        for (four, [a, b, c, d]) in blocks.as_chunks().0.iter().enumerate() {
            let (a, b, c, d) = (load(a), load(b), load(c), load(d));
            let low = (_mm512_unpacklo_epi32(a, b), _mm512_unpacklo_epi32(c, d));
            let high = (_mm512_unpackhi_epi32(a, b), _mm512_unpackhi_epi32(c, d));
            fours[four] = [
                _mm512_unpacklo_epi64(low.0, low.1),
                _mm512_unpackhi_epi64(low.0, low.1),
                _mm512_unpacklo_epi64(high.0, high.1),
                _mm512_unpackhi_epi64(high.0, high.1),
            ];
        }
        let mut words = [splat(0); 16];
        for word in 0..4 {
            let (a, b, c, d) = (fours[0][word], fours[1][word], fours[2][word], fours[3][word]);
            let low =
                (_mm512_shuffle_i32x4::<0b01_00_01_00>(a, b), _mm512_shuffle_i32x4::<0b01_00_01_00>(c, d));
            let high =
                (_mm512_shuffle_i32x4::<0b11_10_11_10>(a, b), _mm512_shuffle_i32x4::<0b11_10_11_10>(c, d));
            words[word] = _mm512_shuffle_i32x4::<0b10_00_10_00>(low.0, low.1);
            words[word + 4] = _mm512_shuffle_i32x4::<0b11_01_11_01>(low.0, low.1);
            words[word + 8] = _mm512_shuffle_i32x4::<0b10_00_10_00>(high.0, high.1);
            words[word + 12] = _mm512_shuffle_i32x4::<0b11_01_11_01>(high.0, high.1);
        }
        words
    }

    #[inline(always)]
    const fn load(block: &Block) -> Vector {
        // SAFETY: both types have 64 bytes, and all bit patterns are valid.
        unsafe { std::mem::transmute(*block) }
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

/// Eight lanes that rotate with the shifts of AVX2. On AMD's Zen 4, a rotation takes two cycles and a shift one.
pub(super) mod eight_with_shifts {
    use std::arch::x86_64::__cpuid;
    use std::arch::x86_64::_mm256_ternarylogic_epi32;
    use std::sync::LazyLock;

    use crate::store::blobs::md5::Block;
    use crate::store::blobs::md5::avx2::LANES;
    use crate::store::blobs::md5::avx2::Vector;
    use crate::store::blobs::md5::avx2::Words;
    use crate::store::blobs::md5::avx2::add;
    use crate::store::blobs::md5::avx2::add_rotated;
    use crate::store::blobs::md5::avx2::splat;
    use crate::store::blobs::md5::avx2::word;
    use crate::store::blobs::md5::avx2::words;
    use crate::store::blobs::md5::rounds::define_advance;
    use crate::store::blobs::md5::rounds::opaque;

    /// `true` if the name of the vendor begins like `AuthenticAMD`. It is read once, because this is slow in a virtual machine.
    pub(in crate::store::blobs::md5) static IS_FASTER: LazyLock<bool> =
        LazyLock::new(|| __cpuid(0).ebx.to_le_bytes() == *b"Auth");

    define_advance!("avx2,avx512f,avx512vl");

    #[inline]
    #[target_feature(enable = "avx2,avx512f,avx512vl")]
    fn add_mixed<const ROUND: usize>(sum: Vector, b: Vector, c: Vector, d: Vector) -> (Vector, Vector) {
        (opaque!(ymm_reg, sum), mix!(_mm256_ternarylogic_epi32, ROUND, b, c, d))
    }
}
