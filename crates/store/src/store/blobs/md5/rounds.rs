//! The 64 steps of MD5 ([RFC 1321](https://www.rfc-editor.org/rfc/rfc1321), section 3.4), for registers of any width.
//!
//! Each step needs the result of the previous one, so the speed depends on the number of instructions between two results.
//! Everything that does not need the newest result is added first. The compiler would reorder this sum and make the chain a
//! third longer, so the sum passes through an empty `asm!` block.

/// Constants of the 64 steps: 2³² × |sin(i + 1)|, rounded down.
pub(super) const SINES: [u32; 64] = [
    0xd76a_a478,
    0xe8c7_b756,
    0x2420_70db,
    0xc1bd_ceee,
    0xf57c_0faf,
    0x4787_c62a,
    0xa830_4613,
    0xfd46_9501,
    0x6980_98d8,
    0x8b44_f7af,
    0xffff_5bb1,
    0x895c_d7be,
    0x6b90_1122,
    0xfd98_7193,
    0xa679_438e,
    0x49b4_0821,
    0xf61e_2562,
    0xc040_b340,
    0x265e_5a51,
    0xe9b6_c7aa,
    0xd62f_105d,
    0x0244_1453,
    0xd8a1_e681,
    0xe7d3_fbc8,
    0x21e1_cde6,
    0xc337_07d6,
    0xf4d5_0d87,
    0x455a_14ed,
    0xa9e3_e905,
    0xfcef_a3f8,
    0x676f_02d9,
    0x8d2a_4c8a,
    0xfffa_3942,
    0x8771_f681,
    0x6d9d_6122,
    0xfde5_380c,
    0xa4be_ea44,
    0x4bde_cfa9,
    0xf6bb_4b60,
    0xbebf_bc70,
    0x289b_7ec6,
    0xeaa1_27fa,
    0xd4ef_3085,
    0x0488_1d05,
    0xd9d4_d039,
    0xe6db_99e5,
    0x1fa2_7cf8,
    0xc4ac_5665,
    0xf429_2244,
    0x432a_ff97,
    0xab94_23a7,
    0xfc93_a039,
    0x655b_59c3,
    0x8f0c_cc92,
    0xffef_f47d,
    0x8584_5dd1,
    0x6fa8_7e4f,
    0xfe2c_e6e0,
    0xa301_4314,
    0x4e08_11a1,
    0xf753_7e82,
    0xbd3a_f235,
    0x2ad7_d2bb,
    0xeb86_d391,
];

/// Number of bits by which the steps of each round rotate. The four values of a round repeat.
pub(super) const ROTATIONS: [[u32; 4]; 4] =
    [[7, 12, 17, 22], [5, 9, 14, 20], [4, 11, 16, 23], [6, 10, 15, 21]];

/// Order in which each round reads the words of a block: the distance between two words, and the first word.
pub(super) const WORDS: [(usize, usize); 4] = [(1, 0), (5, 1), (3, 5), (7, 0)];

/// Loads the eighth block after this one into the cache. The processor does not foresee the reads of many messages, and
/// sixteen lanes then wait for the memory for a seventh of their time.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
pub(super) fn prefetch_after(block: &super::Block) {
    use std::arch::x86_64::_MM_HINT_T0;
    use std::arch::x86_64::_mm_prefetch;

    // SAFETY: every x86-64 processor has the instruction, and it accepts any address.
    unsafe { _mm_prefetch::<_MM_HINT_T0>(std::ptr::from_ref(block).wrapping_add(8).cast()) }
}

/// Defines `advance` for registers of one type. A generic function is not possible, because vector instructions can only be
/// used in functions that are compiled for them. The module that uses the macro defines:
///
/// - `Vector` and its number of `LANES`, and `add` and `splat` for it.
/// - `words`, which returns the `Words` of one block in each lane, and `word`, which returns one of the sixteen.
/// - `add_mixed`, which adds the function F, G, H or I of a round to a sum, and `add_rotated`, which rotates that sum
///   and adds it to a vector.
macro_rules! define_advance {
    ($($feature:literal)?) => {
        /// Compresses this number of blocks of each message, in `N` sets of registers that take turns at each step. Lanes without
        /// a message repeat the work of the first.
        $(#[target_feature(enable = $feature)])?
        pub(in crate::store::blobs::md5) fn advance<const N: usize>(
            messages: &mut [$crate::store::blobs::md5::PendingBlocks<'_>],
            blocks: usize,
        ) {
            use std::array::from_fn;

            let message = |set: usize, lane: usize| messages.get(set * LANES + lane).unwrap_or(&messages[0]);
            let input: [[&[Block]; LANES]; N] = from_fn(|set| from_fn(|lane| &message(set, lane).blocks[..blocks]));
            let mut states: [[Vector; 4]; N] =
                from_fn(|set| from_fn(|word| vector_of(from_fn(|lane| message(set, lane).state[word]))));
            // No closures in this loop and in what it calls: without link-time optimisation, as in `make run`, the compiler does
            // not inline those that have processor features, and the loop takes three times as long.
            for block in 0..blocks {
                let mut all_words = [words(&[&[0; 64]; LANES]); N];
                for set in 0..N {
                    let mut rows = [&input[set][0][block]; LANES];
                    for lane in 0..LANES {
                        rows[lane] = &input[set][lane][block];
                        #[cfg(target_arch = "x86_64")]
                        $crate::store::blobs::md5::rounds::prefetch_after(rows[lane]);
                    }
                    all_words[set] = words(&rows);
                }
                compress(&mut states, &all_words);
            }
            for (messages, state) in messages.chunks_mut(LANES).zip(states) {
                for (lane, message) in messages.iter_mut().enumerate() {
                    *message.state = state.map(|vector| lanes_of(vector)[lane]);
                    message.blocks = &message.blocks[blocks..];
                }
            }
        }

        fn vector_of(lanes: [u32; LANES]) -> Vector {
            // SAFETY: both types have the same number of 32-bit lanes, and all bit patterns are valid.
            unsafe { std::mem::transmute(lanes) }
        }

        fn lanes_of(vector: Vector) -> [u32; LANES] {
            // SAFETY: both types have the same number of 32-bit lanes, and all bit patterns are valid.
            unsafe { std::mem::transmute(vector) }
        }

        #[inline]
        $(#[target_feature(enable = $feature)])?
        fn compress<const N: usize>(states: &mut [[Vector; 4]; N], words: &[Words<'_>; N]) {
            let before = *states;
            round::<0, N>(states, words);
            round::<1, N>(states, words);
            round::<2, N>(states, words);
            round::<3, N>(states, words);
            for set in 0..N {
                for at in 0..4 {
                    states[set][at] = add(before[set][at], states[set][at]);
                }
            }
        }

        #[inline]
        $(#[target_feature(enable = $feature)])?
        fn round<const ROUND: usize, const N: usize>(states: &mut [[Vector; 4]; N], words: &[Words<'_>; N]) {
            four_steps::<ROUND, 0, N>(states, words);
            four_steps::<ROUND, 4, N>(states, words);
            four_steps::<ROUND, 8, N>(states, words);
            four_steps::<ROUND, 12, N>(states, words);
        }

        #[inline]
        $(#[target_feature(enable = $feature)])?
        fn four_steps<const ROUND: usize, const FIRST: usize, const N: usize>(
            states: &mut [[Vector; 4]; N],
            words: &[Words<'_>; N],
        ) {
            step::<ROUND, FIRST, 0, N>(states, words);
            step::<ROUND, FIRST, 1, N>(states, words);
            step::<ROUND, FIRST, 2, N>(states, words);
            step::<ROUND, FIRST, 3, N>(states, words);
        }

        /// Runs the step `FIRST + AT` of a round. Its numbers are constants, so that all variables stay in registers.
        #[inline]
        $(#[target_feature(enable = $feature)])?
        fn step<const ROUND: usize, const FIRST: usize, const AT: usize, const N: usize>(
            states: &mut [[Vector; 4]; N],
            words: &[Words<'_>; N],
        ) {
            use $crate::store::blobs::md5::rounds;

            let at = const { (rounds::WORDS[ROUND].0 * (FIRST + AT) + rounds::WORDS[ROUND].1) % 16 };
            let sine = splat(const { rounds::SINES[ROUND * 16 + FIRST + AT] });
            for set in 0..N {
                let [a, b, c, d] = states[set];
                let sum = add_mixed::<ROUND>(add(add(a, sine), word(&words[set], at)), b, c, d);
                states[set] = [d, add_rotated(b, sum, const { rounds::ROTATIONS[ROUND][AT] }), b, c];
            }
        }
    };
}

/// Returns its argument, which must be in a register of this class. The compiler cannot merge the calculation of the argument
/// with that of a later value.
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
macro_rules! opaque {
    ($class:ident, $value:expr) => {{
        let mut value = $value;
        // SAFETY: the block has no instructions.
        unsafe {
            std::arch::asm!("/* {0} */", inout($class) value, options(pure, nomem, nostack, preserves_flags));
        }
        value
    }};
}

#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
macro_rules! opaque {
    ($class:ident, $value:expr) => {
        $value
    };
}

pub(super) use define_advance;
pub(super) use opaque;
