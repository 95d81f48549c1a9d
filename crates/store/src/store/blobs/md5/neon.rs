//! MD5 in the four lanes of NEON.

#![expect(asm_sub_register, reason = "`opaque!` names its register only in a comment")]

use std::arch::aarch64::uint32x4_t;
use std::arch::aarch64::vaddq_u32;
use std::arch::aarch64::vbslq_u32;
use std::arch::aarch64::vdupq_n_s32;
use std::arch::aarch64::vdupq_n_u32;
use std::arch::aarch64::veorq_u32;
use std::arch::aarch64::vornq_u32;
use std::arch::aarch64::vorrq_u32;
use std::arch::aarch64::vshlq_u32;
use std::arch::aarch64::vzipq_u32;

use super::Block;
use super::rounds::define_advance;
use super::rounds::opaque;

type Vector = uint32x4_t;
type Words<'a> = [Vector; 16];
const LANES: usize = 4;

define_advance!("neon");

#[inline]
#[target_feature(enable = "neon")]
fn add(left: Vector, right: Vector) -> Vector {
    vaddq_u32(left, right)
}

#[inline]
#[target_feature(enable = "neon")]
fn splat(word: u32) -> Vector {
    vdupq_n_u32(word)
}

#[inline]
#[target_feature(enable = "neon")]
fn add_rotated(b: Vector, sum: Vector, by: u32) -> Vector {
    let by = by.cast_signed();
    // A negative distance shifts to the right.
    add(b, vorrq_u32(vshlq_u32(sum, vdupq_n_s32(by)), vshlq_u32(sum, vdupq_n_s32(by - 32))))
}

#[inline]
#[target_feature(enable = "neon")]
fn add_mixed<const ROUND: usize>(sum: Vector, b: Vector, c: Vector, d: Vector) -> Vector {
    let mixed = match ROUND {
        0 => vbslq_u32(b, c, d),
        1 => vbslq_u32(d, b, c),
        2 => veorq_u32(b, opaque!(vreg, veorq_u32(c, d))),
        _ => veorq_u32(c, vornq_u32(b, d)),
    };
    add(opaque!(vreg, sum), mixed)
}

#[inline(always)]
const fn word(words: &Words<'_>, at: usize) -> Vector {
    words[at]
}

/// Transposes the blocks: each returned vector contains the same word of every lane's block.
#[inline]
#[target_feature(enable = "neon")]
fn words(blocks: &[&Block; LANES]) -> [Vector; 16] {
    // SAFETY: both types have 64 bytes, and all bit patterns are valid.
    let rows: [[Vector; 4]; LANES] =
        std::array::from_fn(|lane| unsafe { std::mem::transmute(*blocks[lane]) });
    let mut words = [splat(0); 16];
    for (quarter, words) in words.as_chunks_mut().0.iter_mut().enumerate() {
        let even = vzipq_u32(rows[0][quarter], rows[2][quarter]);
        let odd = vzipq_u32(rows[1][quarter], rows[3][quarter]);
        let (low, high) = (vzipq_u32(even.0, odd.0), vzipq_u32(even.1, odd.1));
        *words = [low.0, low.1, high.0, high.1];
    }
    words
}
