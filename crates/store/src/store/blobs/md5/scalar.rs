//! MD5 with ordinary registers, for up to three messages. A core executes several instructions at the same time, so a second
//! message takes little additional time.

#![expect(asm_sub_register, reason = "`opaque!` names its register only in a comment")]

use super::Block;
use super::rounds::define_advance;
use super::rounds::opaque;

type Vector = u32;
type Words<'a> = &'a Block;
const LANES: usize = 1;

define_advance!();

#[inline(always)]
const fn add(left: u32, right: u32) -> u32 {
    left.wrapping_add(right)
}

#[inline(always)]
const fn splat(word: u32) -> u32 {
    word
}

#[inline(always)]
const fn add_rotated(b: u32, sum: u32, by: u32) -> u32 {
    add(b, sum.rotate_left(by))
}

#[inline(always)]
const fn words<'a>([block]: &[&'a Block; LANES]) -> Words<'a> {
    block
}

#[inline(always)]
const fn word(block: &Words<'_>, at: usize) -> u32 {
    u32::from_le_bytes([block[4 * at], block[4 * at + 1], block[4 * at + 2], block[4 * at + 3]])
}

#[inline(always)]
fn add_mixed<const ROUND: usize>(sum: u32, b: u32, c: u32, d: u32) -> u32 {
    let (early, late) = match ROUND {
        0 => (sum, d ^ (b & (c ^ d))),
        // The two terms of G have no bit in common, so their sum is the same as the `or` of the RFC.
        1 => (add(sum, !d & c), b & d),
        2 => (sum, b ^ opaque!(reg, c ^ d)),
        _ => (sum, c ^ (b | !d)),
    };
    add(opaque!(reg, early), late)
}
