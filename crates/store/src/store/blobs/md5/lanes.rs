//! Chooses the fastest way to compress several messages on this processor.
//!
//! A single message uses only a small part of a core. So the lanes of a vector take one message each, and several sets of
//! registers take turns.

use super::BLOCK_BYTES;
use super::scalar;

/// State of a digest between two blocks: the words A, B, C and D.
pub(super) type State = [u32; 4];

/// Block of a message.
pub(super) type Block = [u8; BLOCK_BYTES];

/// Blocks of one message that are not compressed yet.
pub(super) struct PendingBlocks<'a> {
    pub(super) state: &'a mut State,
    pub(super) blocks: &'a [Block],
}

/// Compresses all blocks of all messages.
pub(super) fn compress_many(mut messages: Vec<PendingBlocks<'_>>) {
    // Unit tests give the kernels whole messages.
    if cfg!(all(debug_assertions, not(test))) {
        let heads = messages.iter_mut().map(|PendingBlocks { state, blocks }| PendingBlocks {
            state,
            blocks: blocks.split_off(..DEBUG_BLOCKS).unwrap_or_else(|| std::mem::take(blocks)),
        });
        compress_together(heads.collect());
        return messages.into_iter().for_each(|rest| md5::block_api::compress(rest.state, rest.blocks));
    }
    compress_together(messages);
}

fn compress_together(mut messages: Vec<PendingBlocks<'_>>) {
    messages.retain(|message| !message.blocks.is_empty());
    while let Some(kernel) = best_kernel(messages.len()).filter(|kernel| kernel.lanes > 1) {
        let lanes = kernel.lanes.min(messages.len());
        kernel.run(&mut messages[..lanes]);
        messages.retain(|message| !message.blocks.is_empty());
    }
    messages.into_iter().for_each(compress_one);
}

/// Number of blocks at the start of each call that a debug build compresses with our kernels, as a release build
/// does with all of them. Every test that checks an ETag therefore checks the kernel. The crate compresses the
/// rest, because debug builds optimise only the dependencies, and tests upload gigabytes.
const DEBUG_BLOCKS: usize = 16;

/// Compresses all blocks of a single message.
pub(super) fn compress_one(PendingBlocks { state, blocks }: PendingBlocks<'_>) {
    let count = if cfg!(debug_assertions) { blocks.len().min(DEBUG_BLOCKS) } else { blocks.len() };
    scalar::advance::<1>(&mut [PendingBlocks { state, blocks }], count);
    if count < blocks.len() {
        md5::block_api::compress(state, &blocks[count..]);
    }
}

/// Compression function for several messages at once.
pub(super) struct Kernel {
    /// Minimum number of messages for which this kernel is faster than the next ones.
    messages_min: usize,
    /// Maximum number of messages.
    pub(super) lanes: usize,
    /// Returns whether this processor supports the kernel.
    pub(super) is_supported: fn() -> bool,
    /// Compresses this number of blocks of each message.
    advance: fn(&mut [PendingBlocks<'_>], usize),
}

impl Kernel {
    /// Compresses as many blocks of each message as the shortest message has.
    pub(super) fn run(&self, messages: &mut [PendingBlocks<'_>]) {
        let blocks = messages.iter().map(|message| message.blocks.len()).min().unwrap_or_default();
        (self.advance)(messages, blocks);
    }
}

/// All kernels, the fastest first.
pub(super) static KERNELS: &[Kernel] = &[
    #[cfg(target_arch = "x86_64")]
    Kernel {
        // Vectors that are at least half empty take longer than narrower ones.
        messages_min: 9,
        lanes: 16,
        is_supported: || is_x86_feature_detected!("avx512f"),
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe { super::avx512::sixteen::advance::<1>(messages, blocks) },
    },
    #[cfg(target_arch = "x86_64")]
    Kernel {
        messages_min: 2,
        lanes: 8,
        is_supported: || has_narrow_avx512() && *super::avx512::eight_with_shifts::IS_FASTER,
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe {
            super::avx512::eight_with_shifts::advance::<1>(messages, blocks)
        },
    },
    #[cfg(target_arch = "x86_64")]
    Kernel {
        messages_min: 2,
        lanes: 8,
        is_supported: has_narrow_avx512,
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe { super::avx512::eight::advance::<1>(messages, blocks) },
    },
    #[cfg(target_arch = "x86_64")]
    Kernel {
        messages_min: 9,
        lanes: 16,
        is_supported: || is_x86_feature_detected!("avx2"),
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe { super::avx2::advance::<2>(messages, blocks) },
    },
    #[cfg(target_arch = "x86_64")]
    Kernel {
        messages_min: 3,
        lanes: 8,
        is_supported: || is_x86_feature_detected!("avx2"),
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe { super::avx2::advance::<1>(messages, blocks) },
    },
    #[cfg(all(target_arch = "aarch64", target_endian = "little"))]
    Kernel {
        messages_min: 9,
        lanes: 16,
        is_supported: || std::arch::is_aarch64_feature_detected!("neon"),
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe { super::neon::advance::<4>(messages, blocks) },
    },
    #[cfg(all(target_arch = "aarch64", target_endian = "little"))]
    Kernel {
        messages_min: 5,
        lanes: 8,
        is_supported: || std::arch::is_aarch64_feature_detected!("neon"),
        // SAFETY: `is_supported` is checked before this is called.
        advance: |messages, blocks| unsafe { super::neon::advance::<2>(messages, blocks) },
    },
    Kernel { messages_min: 3, lanes: 3, is_supported: || true, advance: scalar::advance::<3> },
    Kernel { messages_min: 2, lanes: 2, is_supported: || true, advance: scalar::advance::<2> },
    Kernel { messages_min: 1, lanes: 1, is_supported: || true, advance: scalar::advance::<1> },
];

/// Returns whether the instructions of AVX-512 work on the registers of AVX2.
#[cfg(target_arch = "x86_64")]
fn has_narrow_avx512() -> bool {
    is_x86_feature_detected!("avx512f")
        && is_x86_feature_detected!("avx512vl")
        && is_x86_feature_detected!("avx2")
}

/// Returns the fastest kernel for this number of messages, or `None` if there are none.
fn best_kernel(messages: usize) -> Option<&'static Kernel> {
    KERNELS.iter().find(|kernel| messages >= kernel.messages_min && (kernel.is_supported)())
}
